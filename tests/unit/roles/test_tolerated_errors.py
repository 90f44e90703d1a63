# SPDX-License-Identifier: GPL-3.0-or-later
"""A task that lets errors pass says why, in the line above."""

from __future__ import annotations

import re

from tools import paths

WITHOUT_REASON = re.compile(r"^(?! *#).*\n +(?:failed_when: false|ignore_errors: true)$", re.MULTILINE)


def test_every_tolerated_error_has_a_reason() -> None:
    files = [file for folder in ("roles", "playbooks") for file in (paths.ROOT / folder).rglob("*.yml")]
    assert files and not [file for file in files if WITHOUT_REASON.search(file.read_text())]
