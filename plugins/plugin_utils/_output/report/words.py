# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Formats times, sizes and numbers for the report (pure)."""

from __future__ import annotations

from datetime import date, datetime, timezone

from ....module_utils._core import duration

# strftime would use the controller's locale.
MONTHS = ("Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec")
span = duration.describe
MIB = 1024 * 1024


def count(number: int, noun: str) -> str:
    """1 host, 5 hosts, 1,200 hosts."""
    return f"{number:,} {noun}{'' if number == 1 else 's'}"


def day(moment: date) -> str:
    """23 Dec 2026."""
    return f"{moment.day} {MONTHS[moment.month - 1]} {moment.year}"


def minute(moment: datetime) -> str:
    """23 Dec 2026, 05:12 UTC."""
    there = moment.astimezone(timezone.utc)
    return f"{day(there)}, {there:%H:%M} UTC"


def size(octets: int) -> str:
    """12 MiB; less than one is 0.4 MiB."""
    return f"{octets / MIB:,.0f} MiB" if octets >= 10 * MIB else f"{octets / MIB:.1f} MiB"


def percent(part: int, whole: int) -> str:
    """100 % means all of them."""
    share = 100 * part / whole
    return "100 %" if part == whole else f"{min(share, 99.99):.2f} %"
