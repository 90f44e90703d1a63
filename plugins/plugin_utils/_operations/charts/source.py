# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Gets a chart from the bundle, a file, a repository or an OCI registry, and verifies its checksum."""

from __future__ import annotations

import base64
import hashlib
import json
import tarfile
import tempfile
from collections.abc import Callable, Mapping
from pathlib import Path

import yaml
from ansible.errors import AnsibleError

from ....module_utils._core import files
from ....module_utils._core.errors import KubeopsError, Refusal
from ..._run.api_session import write_private
from ..create import bundle_files
from . import helm
from .chart import BUNDLE, OCI, Chart
from .redact import Redactor
from .release import Package

CACHE = Path("~/.cache/kubeops/charts")
KIND = "chart"
Find = Callable[[str], str]


class Unpinned(Refusal):
    """Charts without a checksum. archives: the download of each release, which is named by its checksum."""

    def __init__(self, archives: Mapping[str, Path]) -> None:
        self.archives = archives
        super().__init__(
            f"These charts are not pinned by a checksum: {', '.join(archives)}",
            f"downloaded to {', '.join(map(str, archives.values()))}",
            "review each, and " + "; ".join(f"add sha256: {path.stem} to {name}" for name, path in archives.items()),
            rule="addons.checksum",
        )


def package(chart: Chart, bundle: str, find: Find, offline: bool = False) -> Package:
    """The verified chart. find: resolves a path on the controller. offline: nodes install from the bundle."""
    path, checksum = _locate(chart, Path(bundle).expanduser(), find, offline)
    found = Package(path, *_metadata(path), digest(path))
    for expected in filter(None, (chart.sha256, checksum)):
        _require_checksum(chart, found.sha256, expected)
    if chart.version and chart.version.lstrip("v") != found.version.lstrip("v"):
        seen = f"{path} has version {found.version}, and the inventory has {chart.version}"
        raise Refusal(f"The chart of {chart.release} has another version", seen, "update version and sha256 together")
    return found


def digest(path: Path) -> str:
    """The SHA-256 of an archive, or of the names and contents of a directory's files."""
    if not path.is_dir():
        return files.sha256(str(path)) or ""
    listed = sorted(
        (str(file.relative_to(path)), files.sha256(str(file))) for file in path.rglob("*") if file.is_file()
    )
    return hashlib.sha256(json.dumps([pair for pair in listed if not pair[0].startswith(".git/")]).encode()).hexdigest()


def _locate(chart: Chart, bundle: Path, find: Find, offline: bool) -> tuple[Path, str]:
    """The chart's path, and the checksum that the bundle has for it."""
    bundled = [entry for entry in bundle_files.manifest(str(bundle)).get("files", ()) if entry.get("kind") == KIND]
    if chart.chart.startswith(BUNDLE):
        wanted = chart.chart.removeprefix(BUNDLE)
        found = [entry for entry in bundled if entry["name"] == wanted and chart.version in ("", entry["version"])]
        found = [entry for entry in found if chart.sha256 in ("", entry["sha256"])]
    elif chart.remote:
        found = [entry for entry in bundled if entry["sha256"] == chart.sha256][:1]
        if not found and not (offline and chart.sha256):
            return _download(chart, find), ""
    else:
        return _local(chart, chart.chart, find), ""
    if len(found) != 1:
        raise Refusal(
            f"The bundle {bundle} has {len(found)} matching charts for {chart.release}",
            f"{' '.join(filter(None, (chart.chart, chart.version)))} is needed, and it contains these charts: "
            f"{', '.join(row['name'] + ' ' + row['version'] for row in bundled) or 'none'}",
            "set version, check chart and sha256, and run build_bundle with the same inventory",
            rule="addons.bundle",
        )
    return bundle / found[0]["path"], found[0]["sha256"]


def _local(chart: Chart, path: str, find: Find) -> Path:
    try:
        return Path(find(path)).absolute()
    except AnsibleError as error:
        fix = "correct the path. For a chart from a repository, set repository to its URL"
        raise Refusal(f"A file of {chart.release} is missing", f"{path} is not on the controller", fix) from error


def _download(chart: Chart, find: Find) -> Path:
    """Pinned content never changes, so one download serves every later run."""
    cache = CACHE.expanduser()
    if chart.sha256 and files.sha256(str(cache / f"{chart.sha256}.tgz")) == chart.sha256:
        return cache / f"{chart.sha256}.tgz"
    cache.mkdir(mode=0o700, parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory() as scratch:
        _pull(chart, Path(scratch), str(_local(chart, chart.ca_file, find)) if chart.ca_file else "")
        content = next(Path(scratch).glob("*.tgz")).read_bytes()
    found = hashlib.sha256(content).hexdigest()
    if chart.sha256:
        _require_checksum(chart, found, chart.sha256)
    files.write_atomic(str(cache / f"{found}.tgz"), content)
    if not chart.sha256:
        raise Unpinned({chart.release: cache / f"{found}.tgz"})
    return cache / f"{found}.tgz"


def _pull(chart: Chart, scratch: Path, ca_file: str) -> None:
    """helm pull takes a password only as an argument, so credentials go into its configuration files."""
    repositories = [{"name": "kubeops", "url": chart.repository}] if chart.repository else []
    for repository in repositories:
        repository.update(username=chart.username, password=chart.password, caFile=ca_file)
    listed = write_private(
        scratch / "repositories.yaml", json.dumps({"repositories": repositories}, ensure_ascii=False)
    )
    env = {"HELM_REPOSITORY_CONFIG": str(listed), "HELM_REPOSITORY_CACHE": str(scratch / "cache")}
    env["HELM_CONTENT_CACHE"] = str(scratch / "content")
    if chart.chart.startswith(OCI) and chart.username:
        login = {"auth": base64.b64encode(f"{chart.username}:{chart.password}".encode()).decode("ascii")}
        logins = {"auths": {chart.chart.removeprefix(OCI).partition("/")[0]: login}}
        env["HELM_REGISTRY_CONFIG"] = str(write_private(scratch / "registry.json", json.dumps(logins)))
    failure, redact = f"the controller cannot download the chart of {chart.release}", Redactor(chart.password)
    reference = f"kubeops/{chart.chart}" if chart.repository else chart.chart
    pull = ["pull", reference, f"--version={chart.version}", f"--destination={scratch}", f"--ca-file={ca_file}"]
    try:
        for arguments in ([["repo", "update"]] if chart.repository else []) + [pull]:
            helm.run(arguments, failure, redact=redact, env=env)
    except KubeopsError as error:
        fix = "check chart, version, repository and credentials, set https_proxy on the controller, or use a bundle"
        raise KubeopsError(error.what, error.seen, error.fix or fix) from error


def _require_checksum(chart: Chart, found: str, expected: str) -> None:
    if found != expected:
        raise Refusal(
            f"The chart of {chart.release} has the wrong checksum",
            f"SHA-256 {found}, expected {expected}",
            "if you changed version, update sha256 too. Otherwise find out why the chart has changed",
            rule="addons.checksum",
        )


def _metadata(path: Path) -> tuple[str, str]:
    """Name and version in Chart.yaml."""
    try:
        described = yaml.safe_load(_chart_yaml(path))
        return str(described["name"]), str(described["version"])
    except (OSError, EOFError, tarfile.TarError, yaml.YAMLError, KeyError, TypeError) as error:
        fix = "use an archive from helm package, or a directory with a Chart.yaml"
        raise Refusal(f"{path} is not a Helm chart", f"{type(error).__name__}: {error}", fix) from error


def _chart_yaml(path: Path) -> bytes:
    if path.is_dir():
        return (path / "Chart.yaml").read_bytes()
    with tarfile.open(path) as archive:
        member = next((entry for entry in archive if entry.name.partition("/")[2] == "Chart.yaml"), None)
        content = archive.extractfile(member) if member else None
        if content is None:
            raise KeyError("Chart.yaml")
        return content.read()
