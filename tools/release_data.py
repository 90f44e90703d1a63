# SPDX-License-Identifier: GPL-3.0-or-later
"""Updates the pinned versions and checksums, and what the collection knows of upstream's releases.

    python3 -m tools.release_data                       # over the network
    python3 -m tools.release_data --check               # change nothing, and fail if the data is behind
    python3 -m tools.release_data --from DIR --as-of D  # from copies: DIR/kubernetes/website/main/data/releases/...
    python3 -m tools.release_data --binaries DIR        # also ask the binaries in DIR/1.36.3/bin and so on

tools/pins.py lists the pins. Of Kubernetes: dates and patches (the website's schedule), kubeadm's images and own
feature gates (its source), feature gates that went or are locked (the versioned feature list) and APIs that are served
no more (the discovery documents), each by comparing a release branch with the one before. Of etcd: the upgrade guides'
oldest release to come from. Removed flags and admission plugins come from the binaries of consecutive minor versions.
What can't be read is named and stays as it was. The oldest kernels (kubernetes/system-validators), etcd's flags and
flags that --help hides are entered by hand.
"""

from __future__ import annotations

import argparse
import json
import re
import subprocess
import sys
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Callable, Iterable, Iterator, Mapping
from datetime import date, datetime, timezone
from pathlib import Path
from typing import Any

import yaml

from tools import collection_data, paths, pins, release_binaries
from tools.collection_data import numbers

TARGET = paths.ROOT / "plugins" / "module_utils" / "_version" / "release_data.py"
TIMEOUT = 60
KUBERNETES, WEBSITE, ETCD = "kubernetes/kubernetes", "kubernetes/website/main", "etcd-io/website/main"
SCHEDULE = f"{WEBSITE}/data/releases/schedule.yaml"
CONSTANTS = "cmd/kubeadm/app/constants/constants.go"
KUBEADM_FEATURES = "cmd/kubeadm/app/features/features.go"
FEATURES = "test/compatibility_lifecycle/reference/versioned_feature_list.yaml"
DISCOVERY = "api/discovery/aggregated_v2.json"
HEADER = '''# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pinned versions and checksums, and upstream's releases as of a day. tools/release_data.py writes this file."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

DATA: Mapping[str, Any] = '''
# Feature lists before 1.36 call these as Go does, not as --feature-gates takes them.
GO_NAMES = {"CPUCFSQuotaPeriod": "CustomCPUCFSQuotaPeriod", "RuntimeClassInImageCriAPI": "RuntimeClassInImageCriApi"}

_GUIDE = re.compile(r"updated to (?:\[)?v?(\d+\.\d+\.\d+) or later")

Read = Callable[[str], "str | None"]
Gates = Mapping[str, Mapping[str, Any]]


def from_network(url: str) -> bytes | None:
    """The content at a URL; None where there is none."""
    try:
        with urllib.request.urlopen(url, timeout=TIMEOUT) as answer:
            return bytes(answer.read())
    except urllib.error.HTTPError as error:
        if error.code == 404:
            return None
        raise


def from_directory(root: Path) -> pins.Download:
    """The same of copies below a directory, each at the path of its URL."""

    def download(url: str) -> bytes | None:
        copy = root / urllib.parse.urlsplit(url).path.lstrip("/")
        return copy.read_bytes() if copy.exists() else None

    return download


def minor_of(version: str) -> str:
    """1.36 of 1.36.3."""
    return ".".join(version.split(".")[:2])


def schedule(text: str) -> dict[str, dict[str, str]]:
    """Dates and the newest patch of every minor that the website's schedule has."""
    found = {}
    for entry in yaml.safe_load(text)["schedules"]:
        minor = str(entry["release"])
        patches = [str(patch["release"]) for patch in entry.get("previousPatches") or []]
        found[minor] = {
            "released": str(entry["releaseDate"]),
            "maintenance": str(entry["maintenanceModeStartDate"]),
            "end_of_life": str(entry["endOfLifeDate"]),
            "latest": max([f"{minor}.0", *patches], key=numbers),
        }
    return found


def constants(text: str) -> dict[str, str]:
    """What kubeadm runs and accepts, without the images' build numbers."""
    names = {
        "bundled_etcd": "DefaultEtcdVersion",
        "etcd": "MinExternalEtcdVersion",
        "coredns": "CoreDNSVersion",
        "pause": "PauseVersion",
    }
    found = {key: re.search(rf'^\s*{name}\s*=\s*"v?([\d.]+)', text, re.MULTILINE) for key, name in names.items()}
    return {key: match[1] for key, match in found.items() if match}


def gates(text: str, minor: str) -> Gates:
    """Feature gates of a minor by name, each as it is in that minor."""
    found = {}
    for entry in yaml.safe_load(text):
        specs = [spec for spec in entry["versionedSpecs"] if numbers(str(spec["version"])) <= numbers(minor)]
        if specs:
            found[GO_NAMES.get(entry["name"], entry["name"])] = specs[-1]
    return found


def kubeadm_gates(text: str) -> set[str]:
    """The keys of InitFeatureGates."""
    return set(re.findall(r"^\t(\w+): +\{", text, re.MULTILINE))


def locked(now: Gates, before: Gates) -> dict[str, bool]:
    """Gates that accept one value only, and did not before."""
    return {
        name: bool(spec["default"])
        for name, spec in sorted(now.items())
        if spec["lockToDefault"] and not before.get(name, {}).get("lockToDefault")
    }


def kinds(text: str) -> set[tuple[str, str]]:
    """Group with version, and kind, of all that is served."""
    return {
        (f"{group['metadata'].get('name', '')}/{version['version']}", resource["responseKind"]["kind"])
        for group in json.loads(text)["items"]
        for version in group["versions"]
        for resource in version["resources"]
    }


def by_group(served: Iterable[tuple[str, str]]) -> dict[str, list[str]]:
    """Kinds by group and version."""
    found: dict[str, list[str]] = {}
    for group, kind in sorted(served):
        found.setdefault(group, []).append(kind)
    return found


def merged(old: Any, new: Any) -> Any:
    """New data over the old: mappings and lists grow, everything else is replaced."""
    if isinstance(old, Mapping) and isinstance(new, Mapping):
        return {key: merged(old.get(key), new.get(key, old.get(key))) for key in sorted({*old, *new}, key=_order)}
    if isinstance(old, list) and isinstance(new, list):
        return sorted({*old, *new})
    return new


def _order(key: str) -> tuple[Any, ...]:
    return (0, numbers(key)) if re.fullmatch(r"[\d.]+", key) else (1, key)


class Update:
    """One update: reads file after file, and keeps the names of those that are not there."""

    def __init__(self, read: Read, known: Mapping[str, Any], today: date) -> None:
        self._read, self._known, self._today = read, known, today
        self.unknown: list[str] = []

    def data(self) -> dict[str, Any]:
        """What is known now."""
        text = self._get(SCHEDULE)
        dates = schedule(text) if text else {}
        releases = {minor: {**dates.get(minor, {}), **self._kubeadm(minor)} for minor in self._minors(dates)}
        new: dict[str, Any] = {"releases": releases, "removed": self._removed(list(releases))}
        if text:
            new["as_of"] = str(self._today)
        found: dict[str, Any] = {**self._known, **{key: merged(self._known.get(key), new[key]) for key in new}}
        for minor, release in found["releases"].items():
            before = found["releases"].get(_plus(minor, -1), {})
            release.setdefault("kernel", before.get("kernel", ""))
        found["etcd_upgrades"] = {**found["etcd_upgrades"], **self._etcd(found["releases"].values())}
        return found

    def _get(self, path: str) -> str | None:
        text = self._read(path)
        if text is None:
            self.unknown.append(path)
        return text

    def _minors(self, dates: Mapping[str, Any]) -> list[str]:
        oldest = min(self._known["releases"], key=numbers)
        return sorted((m for m in {*self._known["releases"], *dates} if numbers(m) >= numbers(oldest)), key=numbers)

    def _kubeadm(self, minor: str) -> dict[str, str]:
        return constants(self._get(f"{KUBERNETES}/release-{minor}/{CONSTANTS}") or "")

    def _removed(self, minors: list[str]) -> dict[str, Any]:
        new: dict[str, Any] = {"gates": {}, "locked_gates": {}, "apis": {}}
        features = {minor: self._get(f"{KUBERNETES}/release-{minor}/{FEATURES}") for minor in minors}
        served = {minor: self._get(f"{KUBERNETES}/release-{minor}/{DISCOVERY}") for minor in minors}
        own = {minor: self._get(f"{KUBERNETES}/release-{minor}/{KUBEADM_FEATURES}") for minor in minors}
        for before, minor in zip(minors, minors[1:]):
            if (old := own[before]) and (now := own[minor]) and (gone := kubeadm_gates(old) - kubeadm_gates(now)):
                new.setdefault("kubeadm_gates", {})[minor] = sorted(gone)
            if (old := features[before]) and (now := features[minor]):
                was, has = gates(old, before), gates(now, minor)
                new["gates"][minor], new["locked_gates"][minor] = sorted({*was} - {*has}), locked(has, was)
                new["known_up_to"] = minor
            if (old := served[before]) and (now := served[minor]):
                new["apis"][minor] = by_group(kinds(old) - kinds(now))
        return new

    def _etcd(self, releases: Iterable[Mapping[str, str]]) -> dict[str, str]:
        """By minor of etcd, the oldest release of the one before from which its guide lets members come."""
        found = {}
        for minor in sorted({minor_of(each["bundled_etcd"]) for each in releases if each.get("bundled_etcd")}):
            if numbers(minor) >= (3, 6):
                text = self._get(f"{ETCD}/content/en/docs/v{minor}/upgrades/upgrade_{minor.replace('.', '_')}.md")
                match = _GUIDE.search(text or "")
                found.update({minor: match[1]} if match else {})
        return found


def with_binaries(data: Mapping[str, Any], root: Path) -> Mapping[str, Any]:
    """The data with what the binaries in root/VERSION/bin no longer accept."""
    found = {minor_of(path.parent.name): release_binaries.Binaries(path) for path in root.glob("*/bin")}
    for minor in sorted(found, key=numbers):
        if before := found.get(_plus(minor, -1)):
            data = merged(data, {"removed": release_binaries.removed(before, found[minor], minor, data["removed"])})
    return data


def _plus(minor: str, steps: int) -> str:
    major, number = minor.split(".")
    return f"{major}.{int(number) + steps}"


def differences(old: Any, new: Any, path: str = "") -> Iterator[str]:
    """One line for each value that an update changes, except its date."""
    if isinstance(old, Mapping) and isinstance(new, Mapping):
        for key in (key for key in new if key != "as_of"):
            yield from differences(old.get(key), new[key], f"{path} {key}".lstrip())
    elif old != new:
        yield f"{path}: {old or 'nothing'} -> {new}"


def rendered(data: Mapping[str, Any]) -> str:
    """The data as a module, in the project's format."""
    done = subprocess.run(
        [sys.executable, "-m", "ruff", "format", "--stdin-filename", str(TARGET), "-"],
        input=f"{HEADER}{data!r}\n", capture_output=True, text=True, check=True, cwd=paths.ROOT,
    )  # fmt: skip
    return done.stdout


def main(arguments: list[str] | None = None) -> int:
    """Update or check the data. Returns 1 if it is behind afterwards, or may be."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--from", dest="directory", type=Path, help="read copies below this directory")
    parser.add_argument(
        "--as-of", type=date.fromisoformat, default=datetime.now(timezone.utc).date(), help="the day of the copies"
    )
    parser.add_argument("--binaries", type=Path, help="a directory with VERSION/bin for each release")
    parser.add_argument("--check", action="store_true", help="change nothing, and fail if the data is behind")
    options = parser.parse_args(arguments)
    download = from_directory(options.directory) if options.directory else from_network
    known = collection_data.release_data()
    update = Update(lambda path: (download(f"{pins.RAW}/{path}") or b"").decode() or None, known, options.as_of)
    pinned = pins.Update(download, known)
    data = {**update.data(), **pinned.data()}
    data = dict(with_binaries(data, options.binaries)) if options.binaries else data
    changes = list(differences(known, data))
    stale = [*pinned.stale, *([f"Kubernetes: {SCHEDULE} is not there"] if SCHEDULE in update.unknown else [])]
    print(*(f"unknown, since it is not there: {path}" for path in update.unknown), *changes, *stale, sep="\n")
    if options.check:
        print("The data is behind: run python3 -m tools.release_data" if changes or stale else "The data is up to date")
        return int(bool(changes or stale))
    TARGET.write_text(rendered(data), encoding="utf-8")
    pins.update_copies(paths.ROOT, known["pins"], data["pins"])
    print(f"wrote {TARGET.relative_to(paths.ROOT)}; for hidden flags and kernels, read the changelog of a new minor")
    return int(bool(stale))


if __name__ == "__main__":
    sys.exit(main())
