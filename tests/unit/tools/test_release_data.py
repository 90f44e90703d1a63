# SPDX-License-Identifier: GPL-3.0-or-later
"""Release data out of files that have the form of upstream's, over a network that is a mapping."""

from __future__ import annotations

import json
from datetime import date
from importlib.util import find_spec
from typing import Any

import pytest

from tools import collection_data, release_data

DAY = date(2027, 1, 5)
SCHEDULE = """\
schedules:
- endOfLifeDate: "2028-02-28"
  maintenanceModeStartDate: "2027-12-28"
  next: {release: 1.38.1, targetDate: "2027-01-12"}
  release: "1.38"
  releaseDate: "2026-12-16"
- endOfLifeDate: "2027-10-28"
  maintenanceModeStartDate: "2027-08-28"
  next: {release: 1.37.11, targetDate: "2027-01-12"}
  previousPatches:
  - {release: 1.37.9, targetDate: "2026-11-10"}
  - {release: 1.37.10, targetDate: "2026-12-15"}
  release: "1.37"
  releaseDate: "2026-08-26"
upcoming_releases:
- {targetDate: "2027-01-12"}
"""
CONSTANTS = """\
const (
\t// MinExternalEtcdVersion is commented with DefaultEtcdVersion = "9.9.9"
\tMinExternalEtcdVersion = "3.6.11-0"
\tDefaultEtcdVersion = "{etcd}-0"
\tCoreDNSVersion = "v1.14.7"
)
"""
GUIDE = "Before upgrading to 3.8, make sure that all of your 3.7 members are updated to [3.7.4 or later](https://x)."


def feature(name: str, *specs: tuple[str, bool, bool]) -> dict[str, Any]:
    versioned = [{"version": since, "default": default, "lockToDefault": lock} for since, default, lock in specs]
    return {"name": name, "versionedSpecs": versioned}


def served(*kinds: tuple[str, str, str]) -> str:
    items = [
        {
            "metadata": {"name": group},
            "versions": [{"version": version, "resources": [{"responseKind": {"kind": kind}}]}],
        }
        for group, version, kind in kinds
    ]
    return json.dumps({"items": items})


STEADY = feature("Steady", ("1.30", True, False))
SOON = feature("Soon", ("1.35", False, False), ("1.38", True, True), ("1.39", True, False))
KUBEADM_GATES = """
var InitFeatureGates = FeatureList{
\tPublicKeysECDSA: {
\t\tFeatureSpec: featuregate.FeatureSpec{Default: false, PreRelease: featuregate.Deprecated},
\t},
\tRootlessControlPlane:    {FeatureSpec: featuregate.FeatureSpec{Default: false, PreRelease: featuregate.Alpha}},
}
"""
FILES = {
    f"{release_data.WEBSITE}/data/releases/schedule.yaml": SCHEDULE,
    f"{release_data.KUBERNETES}/release-1.37/{release_data.CONSTANTS}": CONSTANTS.replace("{etcd}", "3.7.0"),
    f"{release_data.KUBERNETES}/release-1.38/{release_data.CONSTANTS}": CONSTANTS.replace("{etcd}", "3.8.1"),
    f"{release_data.KUBERNETES}/release-1.37/{release_data.FEATURES}": json.dumps(
        [STEADY, SOON, feature("Gone", ("1.20", True, True)), feature("CPUCFSQuotaPeriod", ("1.12", False, False))]
    ),
    f"{release_data.KUBERNETES}/release-1.38/{release_data.FEATURES}": json.dumps(
        [STEADY, SOON, feature("CustomCPUCFSQuotaPeriod", ("1.12", False, False))]
    ),
    f"{release_data.KUBERNETES}/release-1.37/{release_data.DISCOVERY}": served(
        ("apps", "v1", "Deployment"), ("old.k8s.io", "v1beta1", "Thing")
    ),
    f"{release_data.KUBERNETES}/release-1.38/{release_data.DISCOVERY}": served(("apps", "v1", "Deployment")),
    f"{release_data.KUBERNETES}/release-1.37/{release_data.KUBEADM_FEATURES}": KUBEADM_GATES,
    f"{release_data.KUBERNETES}/release-1.38/{release_data.KUBEADM_FEATURES}": KUBEADM_GATES.replace("\tPublic", "// "),
    f"{release_data.ETCD}/content/en/docs/v3.8/upgrades/upgrade_3_8.md": GUIDE,
}
KNOWN: dict[str, Any] = {
    "as_of": "2026-09-15",
    "etcd_upgrades": {"3.7": "3.6.11"},
    "releases": {"1.37": {"latest": "1.37.1", "bundled_etcd": "3.7.0", "kernel": "5.4"}},
    "removed": {
        "known_up_to": "1.37",
        "gates": {"1.37": ["Older"], "1.38": ["OfTheNotes"]},
        "locked_gates": {},
        "flags": {"kubelet": {"1.37": ["old-flag"]}},
        "apis": {},
    },
}


def updated(files: dict[str, str]) -> tuple[dict[str, Any], list[str]]:
    update = release_data.Update(files.get, KNOWN, DAY)
    return update.data(), update.unknown


def test_a_new_minor_comes_with_all_that_is_published() -> None:
    found, unknown = updated(FILES)
    assert found["as_of"] == "2027-01-05"
    assert found["releases"]["1.37"]["latest"] == "1.37.10"
    assert found["releases"]["1.38"] == {
        "released": "2026-12-16",
        "maintenance": "2027-12-28",
        "end_of_life": "2028-02-28",
        "latest": "1.38.0",
        "bundled_etcd": "3.8.1",
        "etcd": "3.6.11",
        "coredns": "1.14.7",
        "kernel": "5.4",
    }
    assert found["etcd_upgrades"] == {"3.7": "3.6.11", "3.8": "3.7.4"}
    removed = found["removed"]
    assert removed["gates"] == {"1.37": ["Older"], "1.38": ["Gone", "OfTheNotes"]}
    assert removed["locked_gates"] == {"1.38": {"Soon": True}}
    assert removed["apis"] == {"1.38": {"old.k8s.io/v1beta1": ["Thing"]}}
    assert (removed["known_up_to"], removed["flags"]) == ("1.38", KNOWN["removed"]["flags"])
    assert removed["kubeadm_gates"] == {"1.38": ["PublicKeysECDSA"]}
    assert unknown == [f"{release_data.ETCD}/content/en/docs/v3.7/upgrades/upgrade_3_7.md"]


def test_what_cannot_be_read_is_named_and_stays() -> None:
    found, unknown = updated({})
    assert found == KNOWN
    assert len(unknown) == 6 and f"{release_data.WEBSITE}/data/releases/schedule.yaml" in unknown


def test_a_list_of_features_that_is_missing_does_not_count_as_known() -> None:
    missing = f"{release_data.KUBERNETES}/release-1.38/{release_data.FEATURES}"
    found, unknown = updated({path: text for path, text in FILES.items() if path != missing})
    assert found["removed"]["known_up_to"] == "1.37"
    assert missing in unknown


@pytest.mark.skipif(not find_spec("ruff"), reason="release data is written in the newest environment alone")
def test_the_file_is_as_the_program_writes_it() -> None:
    assert release_data.rendered(collection_data.release_data()) == release_data.TARGET.read_text("utf-8")


@pytest.mark.parametrize("minor", collection_data.release_data()["releases"])
def test_every_minor_has_all_dates(minor: str) -> None:
    known = collection_data.release_data()["releases"][minor]
    assert known["released"] < known["maintenance"] < known["end_of_life"]
