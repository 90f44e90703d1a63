# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs apt with separate package lists, so that a question changes nothing on the node, and takes no lock."""

from __future__ import annotations

import shutil
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from ..._core import workdir
from ..._core.runner import Programs, Result, Runner

CONNECT_SECONDS = 15
# These hooks update the node's own records, such as the time of the last refresh, and take seconds on Ubuntu.
HOOKS = ("Pre-Invoke", "Post-Invoke", "Post-Invoke-Success", "Post-Invoke-Stats")


class Apt(Runner):
    """A runner whose apt-get and apt-cache keep their lists in a directory. settings: more of apt.conf(5)."""

    def __init__(self, place: Path, settings: Mapping[str, object]) -> None:
        super().__init__(Programs())
        self._configuration = place / "apt.conf"
        common = {
            "Dir::State::Lists": place / "lists",
            "Dir::Cache::pkgcache": place / "pkgcache.bin",
            "Dir::Cache::srcpkgcache": "",
            "Acquire::Languages": "none",
            "Acquire::http::Timeout": CONNECT_SECONDS,
            "Acquire::https::Timeout": CONNECT_SECONDS,
        }
        lines = [f'{name} "{value}";\n' for name, value in {**common, **settings}.items()]
        self._configuration.write_text(
            "".join([*lines, *(f"#clear APT::Update::{name};\n" for name in HOOKS)]), "utf-8"
        )

    def run(self, argv: Sequence[str], **options: Any) -> Result:
        """As Runner.run."""
        if argv[0] in ("apt-get", "apt-cache"):
            argv = [argv[0], f"--config-file={self._configuration}", *argv[1:]]
        return super().run(argv, **options)


@contextmanager
def directory() -> Iterator[Path]:
    """A temporary directory with empty package lists."""
    with workdir.work_directory(workdir.room(), "apt-") as name:
        Path(name, "lists/partial").mkdir(parents=True)
        yield Path(name)


@contextmanager
def copied(runner: Runner) -> Iterator[Runner]:
    """A runner with a copy of apt's lists, so that a refresh downloads only what has changed."""
    own = runner.run(["apt-config", "shell", "LISTS", "Dir::State::Lists/d"]).stdout.split("'")[1]
    with directory() as place:
        place.chmod(0o711)  # apt downloads as the user _apt
        for path in Path(own).glob("*_*"):
            shutil.copy2(path, place / "lists")
        yield Apt(place, {})
