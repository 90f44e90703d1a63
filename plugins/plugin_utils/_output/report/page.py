# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Renders the report as one HTML file without scripts, which embeds the data that it was generated from."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import cache
from pathlib import Path

from jinja2 import Environment, FileSystemLoader, StrictUndefined, Template
from jinja2.utils import htmlsafe_json_dumps
from markupsafe import Markup

from . import existing, state, topics, words
from .model import ERROR, OK, UNKNOWN, WARNING, Concern, Part
from .topics import Section

HERE = Path(__file__).parent


@dataclass(frozen=True)
class Page:
    """What the template shows. unknown: subjects that have not been checked."""

    cluster: str
    written_at: str
    written: str
    level: str
    headline: str
    unknown: tuple[str, ...]
    concerns: tuple[Concern, ...]
    sections: tuple[Section, ...]
    failures: tuple[tuple[str, str, Sequence[Part]], ...]


def page(cluster: str, parts: Mapping[str, Part], now: datetime) -> Page:
    """Build the page, with the most important items first."""
    sections = topics.sections(parts, now)
    found = topics.concerns(parts, sections)
    unknown = tuple(section.title.lower() for section in sections if section.topic.level == UNKNOWN)
    level, headline = verdict(found, unknown)
    failed = (parts.get("failures") or {}).items()
    return Page(
        cluster=cluster,
        written_at=state.text(now),
        written=words.minute(now),
        level=level,
        headline=headline,
        unknown=unknown,
        concerns=tuple(found),
        sections=tuple(sections),
        failures=tuple((name, words.minute(state.moment(run["at"])), run["failures"]) for name, run in failed),
    )


def verdict(found: Sequence[Concern], unknown: Sequence[str]) -> tuple[str, str]:
    """The level and the headline of the page."""
    urgent = sum(concern.level == ERROR for concern in found)
    if urgent:
        return ERROR, f"{urgent} {'problem needs' if urgent == 1 else 'problems need'} attention now"
    if found:
        return WARNING, f"Nothing urgent, {words.count(len(found), 'warning')}"
    return (UNKNOWN, "No known problems") if unknown else (OK, "Nothing needs attention")


@cache
def template(name: str = "page.html.j2") -> Template:
    """A template that escapes all values by default."""
    environment = Environment(
        loader=FileSystemLoader(HERE), autoescape=True, undefined=StrictUndefined, trim_blocks=True, lstrip_blocks=True
    )
    return environment.get_template(name)


def style() -> Markup:
    """The style sheet of all pages."""
    return Markup((HERE / "style.css").read_text(encoding="utf-8"))


def render(cluster: str, parts: Mapping[str, Part], now: datetime) -> str:
    """The whole file."""
    kept = {"format": existing.FORMAT, "cluster": cluster, "written_at": state.text(now), "parts": parts}
    text: str = template().render(
        page=page(cluster, parts, now),
        data=htmlsafe_json_dumps(kept),
        day=words.day,
        style=style(),
    )
    return text.strip() + "\n"
