# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs a function in the background during a test."""

from __future__ import annotations

import threading
from collections.abc import Callable
from contextlib import AbstractContextManager

from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock


def in_background(loop: Callable[[threading.Event], None]) -> AbstractContextManager[None]:
    """Run loop(stop) in a thread until the block ends; loop returns soon after stop is set."""
    return clock.meanwhile(loop, None)
