# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the charts and manifests that other projects publish. A test is skipped if one is not available.

The directory in KUBEOPS_TEST_CHARTS is searched first. It has archives (NAME-VERSION.tgz), chart directories
(NAME-VERSION), and manifests with the file name of their URL. Then comes the bundle, and last a download.
"""

from __future__ import annotations

import json
import os
import subprocess
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any
from urllib.request import urlopen

import pytest

from tests.e2e.cluster import BUNDLE

VARIABLE = "KUBEOPS_TEST_CHARTS"
SECONDS = 60


def local(entry: Mapping[str, Any], downloads: Path) -> dict[str, Any]:
    """The entry with a path instead of its URL. The checksum stays, unless the chart is a directory."""
    if "manifest" in entry and "://" in entry["manifest"]:
        return {**entry, "manifest": str(_manifest(entry["manifest"], downloads))}
    if "chart" not in entry:
        return dict(entry)
    path = _chart(entry, downloads)
    dropped = ("repository", "sha256") if path.is_dir() else ("repository",)
    return {**{key: value for key, value in entry.items() if key not in dropped}, "chart": str(path)}


def bundled(kind: str, name: str) -> dict[str, Path]:
    """The bundle's files of this kind and name, by version."""
    index = BUNDLE / "manifest.json"
    files = json.loads(index.read_text())["files"] if index.is_file() else []
    return {one["version"]: BUNDLE / one["path"] for one in files if (one["kind"], one["name"]) == (kind, name)}


def _given(*names: str) -> Iterator[Path]:
    directory = os.environ.get(VARIABLE)
    return (path for name in names if directory and (path := Path(directory, name).resolve()).exists())


def _chart(entry: Mapping[str, Any], downloads: Path) -> Path:
    name, version = entry["chart"].rpartition("/")[2], entry["version"]
    archive = f"{name}-{version}.tgz"
    found = next(_given(archive, f"{name}-{version}"), None) or bundled("chart", name).get(version)
    if found:
        return found
    repository = [f"--repo={entry['repository']}"] if "repository" in entry else []
    pull = ["helm", "pull", entry["chart"], *repository, f"--version={version}", f"--destination={downloads}"]
    done = subprocess.run(["timeout", str(SECONDS), *pull], capture_output=True, text=True, check=False)
    if done.returncode:
        _skip(archive, done.stderr.strip() or "timed out")
    return downloads / archive


def _manifest(url: str, downloads: Path) -> Path:
    name = url.rpartition("/")[2]
    if found := next(_given(name), None):
        return found
    try:
        with urlopen(url, timeout=SECONDS) as answer:
            (downloads / name).write_bytes(answer.read())
    except OSError as error:
        _skip(name, str(error))
    return downloads / name


def _skip(name: str, error: str) -> None:
    pytest.skip(f"{name} is not in {VARIABLE} or the bundle, and cannot be downloaded: {error[:200]}")
