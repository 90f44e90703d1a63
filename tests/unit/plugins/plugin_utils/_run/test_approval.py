# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans signed with real SSH keys."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
from collections.abc import Callable, Mapping
from dataclasses import replace
from datetime import timedelta
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.action import submit_plan
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError, Refusal
from ansible_collections.kubeops.cluster.plugins.plugin_utils._plan.decide import Change
from ansible_collections.kubeops.cluster.plugins.plugin_utils._plan.document import Document
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import approval, settings_fingerprint
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

VARIABLES = {"kubeops_version": "1.36.3", "kubeops_patches": "", "ansible_user": "root"}
CHANGE = Change("worker", "w1", "write /etc/a", "it differs", 5)


def key(directory: Path, name: str) -> str:
    """Make a key and return its public part."""
    path = directory / name
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", name, "-f", path], check=True)
    return path.with_suffix(".pub").read_text().strip()


@pytest.fixture(scope="module")
def keys(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Keys of alice, bob and mallory, of whom the file of approvers does not know the last."""
    directory = tmp_path_factory.mktemp("keys")
    known = [f"{name}@example.com {key(directory, name)}" for name in ("alice", "bob")]
    directory.joinpath("approvers").write_text("\n".join(known) + "\n")
    key(directory, "mallory")
    return directory


@pytest.fixture
def people(tmp_path: Path, keys: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A directory for one test."""
    monkeypatch.setattr(settings_fingerprint, "ROUNDS", 10)
    monkeypatch.setattr(os, "getuid", lambda: 0)
    monkeypatch.delenv("SUDO_USER", raising=False)
    shutil.copytree(keys, tmp_path, dirs_exist_ok=True)
    return tmp_path


def plan(age: timedelta = timedelta(), variables: Mapping[str, Any] | None = None) -> Document:
    made_at = f"{clock.now() - age:%Y-%m-%dT%H:%M:%SZ}"
    settings = settings_fingerprint.fingerprint({"w1": variables or VARIABLES}, ["w1"])
    return Document("create_cluster", "production", made_at, ("w1",), (CHANGE,), settings)


def signed(people: Path, by: str, document: Document) -> Path:
    path = people / "plan.json"
    path.write_text(document.as_json())
    path.with_name("plan.json.sig").unlink(missing_ok=True)
    subprocess.run(["ssh-keygen", "-q", "-Y", "sign", "-n", "kubeops-plan", "-f", people / by, path], check=True)
    return path


def require(people: Path, present: Document | None = None, variables: Mapping[str, Any] | None = None) -> str:
    """As a run by bob."""
    found = {
        "kubeops_approvers": str(people / "approvers"),
        "kubeops_approved_plan": str(people / "plan.json"),
        "kubeops_run_by": "bob",
        "hostvars": {"w1": variables or VARIABLES},
    }
    return approval.require(Host(found), present or plan())


def test_a_plan_that_somebody_else_signed_is_carried_out(people: Path) -> None:
    signed(people, "alice", plan(timedelta(hours=23)))
    assert require(people) == "alice@example.com"
    later = replace(CHANGE, reason="it differs since yesterday", seconds=9)
    assert require(people, replace(plan(), changes=(later,))) == "alice@example.com"


def refused(people: Path, *arguments: Any) -> tuple[str, str]:
    with pytest.raises(Refusal) as caught:
        require(people, *arguments)
    assert caught.value.fix
    return caught.value.rule, caught.value.seen


def test_own_signature(people: Path) -> None:
    signed(people, "bob", plan())
    assert refused(people) == ("approval.own", "signed by bob@example.com, run by bob")


SAVED = {
    "byte order mark": lambda text: b"\xef\xbb\xbf" + text.encode(),
    "Windows": lambda text: b"\xef\xbb\xbf" + text.replace("\n", "\r\n").encode(),
    "carriage returns": lambda text: text.replace("\n", "\r").encode(),
    "concatenated": lambda text: "".join(f"\ufeff{line}" for line in text.splitlines(keepends=True)).encode(),
    "pasted": lambda text: ("\n  " + text.replace(" ", "\u00a0").rstrip()).encode(),
}


@pytest.mark.parametrize("save", SAVED.values(), ids=SAVED)
def test_files_as_editors_save_them_give_the_same_result(people: Path, save: Callable[[str], bytes]) -> None:
    approvers, signature = people / "approvers", people / "plan.json.sig"
    approvers.write_bytes(save("".join(reversed(approvers.read_text().splitlines(keepends=True)))))
    signed(people, "bob", plan())
    assert refused(people)[0] == "approval.own"
    signed(people, "alice", plan())
    signature.write_bytes(save(signature.read_text()))
    assert require(people) == "alice@example.com"


@pytest.mark.parametrize("name", ["approvers", "plan.json", "plan.json.sig"])
def test_a_file_in_another_encoding_is_refused_by_name(people: Path, name: str) -> None:
    signed(people, "alice", plan())
    (people / name).write_bytes((people / name).read_text().encode("utf-16"))
    with pytest.raises(KubeopsError, match=f"/{name}[: ].*encoded in UTF-16; save the file as UTF-8"):
        require(people)


@pytest.mark.parametrize("saved_as", ["byte order mark", "Windows"])
def test_a_signature_is_for_the_exact_bytes_of_the_plan(people: Path, saved_as: str) -> None:
    path = signed(people, "alice", plan())
    path.write_bytes(SAVED[saved_as](path.read_text()))
    assert refused(people)[0] == "approval.signature"
    path.with_name("plan.json.sig").unlink()
    subprocess.run(["ssh-keygen", "-q", "-Y", "sign", "-n", "kubeops-plan", "-f", people / "alice", path], check=True)
    assert require(people) == "alice@example.com"


@pytest.mark.parametrize(
    "lines",
    [
        "operations {key}\nbob@example.com {key}",
        'operations {key}\n"Bob Smith,bob" namespaces="git" {key}',
        'operations {key}\nbob valid-before="20200101" {key}',
        "operations,BOB {key}",
    ],
)
def test_every_name_of_a_key_counts(people: Path, lines: str) -> None:
    (people / "approvers").write_text(lines.format(key=(people / "bob.pub").read_text().strip()))
    signed(people, "bob", plan())
    assert refused(people)[0] == "approval.own"


@pytest.mark.parametrize(
    ("by", "name", "own"), [("alice", "alice", False), ("alice", "bob", True), ("bob", "ops", True)]
)
def test_a_certificate_counts_with_its_principal_and_its_key(people: Path, by: str, name: str, own: bool) -> None:
    subprocess.run(["ssh-keygen", "-q", "-s", people / "mallory", "-I", "a", "-n", name, people / by], check=True)
    with (people / "approvers").open("a") as file:
        file.write(f"* cert-authority {(people / 'mallory.pub').read_text()}")
    signed(people, f"{by}-cert.pub", plan())
    assert refused(people)[0] == "approval.own" if own else require(people) == "alice, alice@example.com"


@pytest.mark.parametrize(
    ("name", "content", "cause"),
    [
        ("approvers", "", "it is empty"),
        ("approvers", "# alice\n\n", "has only comments"),
        ("approvers", "# keys\n{key}", "line 2 does not have the form NAME KEY-TYPE KEY"),
        ("approvers", "alice ssh-ed25519 AAAAC3Nza...", "the key in line 1 is incomplete"),
        ("approvers", 'alice namespaces="git" {key}', "not allowed for the namespace kubeops-plan"),
        ("plan.json.sig", "", "plan.json.sig is empty"),
        ("plan.json.sig", "-----BEGIN SSH SIGNATURE-----\nU1NI", "not a complete SSH signature"),
    ],
)
def test_an_unusable_file_is_named_with_its_cause(people: Path, name: str, content: str, cause: str) -> None:
    signed(people, "alice", plan())
    (people / name).write_text(content.format(key=(people / "alice.pub").read_text()))
    assert cause in refused(people)[1]


def test_unknown_signer(people: Path) -> None:
    signed(people, "mallory", plan())
    assert refused(people)[0] == "approval.unknown"


def test_changed_after_it_was_signed(people: Path) -> None:
    path = signed(people, "alice", plan())
    found = json.loads(path.read_text())
    found["changes"] = []
    path.write_text(json.dumps(found))
    assert refused(people)[0] == "approval.signature"


def test_signed_for_another_purpose(people: Path) -> None:
    path = signed(people, "alice", plan())
    path.with_name("plan.json.sig").unlink()
    subprocess.run(["ssh-keygen", "-q", "-Y", "sign", "-n", "git", "-f", people / "alice", path], check=True)
    assert refused(people)[0] == "approval.signature"


@pytest.mark.parametrize("age", [timedelta(hours=25), timedelta(hours=-1)])
def test_too_old_or_of_the_future(people: Path, age: timedelta) -> None:
    signed(people, "alice", plan(age))
    assert refused(people)[0] == "approval.age"


@pytest.mark.parametrize(
    ("different", "seen"),
    [
        ({"changes": (CHANGE, replace(CHANGE, change="restart kubelet"))}, "not signed: restart kubelet on w1"),
        (
            {"changes": (replace(CHANGE, host="w2"),)},
            "not signed: write /etc/a on w2; in the signed plan, but no longer needed: ",
        ),
        ({"playbook": "restore_etcd"}, "playbook restore_etcd, signed for create_cluster"),
        ({"cluster": "test"}, "cluster test, signed for production"),
        ({"hosts": ()}, "signed for hosts that are not part of this run: w1"),
        ({"hosts": ("w1", "w2")}, "not in the signed plan: w2"),
    ],
)
def test_another_plan(people: Path, different: dict[str, Any], seen: str) -> None:
    signed(people, "alice", plan())
    rule, found = refused(people, replace(plan(), **different))
    assert rule == "approval.changed"
    assert found.startswith(seen)


@pytest.mark.parametrize("different", [{"kubeops_version": "1.36.4"}, {"ansible_host": "192.0.2.9"}])
def test_other_settings_or_another_machine(people: Path, different: dict[str, str]) -> None:
    signed(people, "alice", plan())
    assert refused(people, plan(), {**VARIABLES, **different})[0] == "approval.changed"


def test_a_plan_with_a_time_that_nobody_can_read(people: Path) -> None:
    signed(people, "alice", replace(plan(), made_at="yesterday"))
    with pytest.raises(KubeopsError, match=r"plan.json is not a valid plan file. Seen: .*yesterday"):
        require(people)


@pytest.mark.parametrize("check_mode", [True, False])
def test_a_signed_plan_stays_as_it_is_when_it_is_carried_out(tmp_path: Path, check_mode: bool) -> None:
    """Both variables may be in the inventory."""
    path = tmp_path / "plan.json"
    path.write_text("signed")
    variables = dict.fromkeys(("kubeops_plan_file", "kubeops_approved_plan"), str(path))
    submit_plan.write(Host({**variables, "ansible_check_mode": check_mode}), plan())
    assert (path.read_text() == "signed") is not check_mode


def test_other_content_of_a_file_that_a_variable_names(people: Path) -> None:
    patches = people / "patches"
    patches.mkdir()
    patches.joinpath("kubeletconfiguration.yaml").write_text("maxPods: 100")
    variables = {**VARIABLES, "kubeops_patches": str(patches)}
    signed(people, "alice", plan(variables=variables))
    assert require(people, plan(), variables) == "alice@example.com"
    patches.joinpath("kubeletconfiguration.yaml").write_text("maxPods: 900")
    assert refused(people, plan(), variables)[0] == "approval.changed"


@pytest.mark.parametrize("from_playbook", [False, True])
def test_other_content_of_a_hook_that_is_named_from_a_directory(
    people: Path, monkeypatch: pytest.MonkeyPatch, from_playbook: bool
) -> None:
    hook = people / "drained.yml"
    hook.write_text("[]")
    monkeypatch.chdir("/" if from_playbook else people)
    variables = {**VARIABLES, "upgrade_cluster_hooks": {"drained_node": hook.name}, "playbook_dir": str(people)}
    signed(people, "alice", plan(variables=variables))
    assert require(people, plan(), variables) == "alice@example.com"
    hook.write_text("[{command: reboot}]")
    assert refused(people, plan(), variables)[0] == "approval.changed"


def test_a_plan_is_needed(people: Path) -> None:
    with pytest.raises(Refusal) as caught:
        approval.require(Host({"kubeops_approvers": str(people / "approvers")}), plan())
    assert caught.value.rule == "approval.missing"
    with pytest.raises(KubeopsError, match=r"plan.json cannot be read"):
        require(people)


@pytest.mark.parametrize(
    ("variables", "environment", "user", "expected"),
    [
        ({"kubeops_run_by": "carol"}, {"SUDO_USER": "dave"}, 0, "carol dave"),
        ({"awx_user_name": "erin", "kubeops_run_by": "carol"}, {}, 1, "erin"),
        ({"awx_user_name": "e17", "awx_user_email": "erin@example.com"}, {}, 1, "e17 erin@example.com"),
        ({}, {"SUDO_USER": "dave"}, 0, "dave"),
        ({}, {}, 0, ""),
        ({"kubeops_run_by": "carol"}, {}, 4294967290, "carol"),
        ({}, {}, 4294967290, ""),
    ],
)
def test_who_runs_it(
    monkeypatch: pytest.MonkeyPatch, variables: dict[str, str], environment: dict[str, str], user: int, expected: str
) -> None:
    monkeypatch.setattr(os, "getuid", lambda: user)
    assert approval.runners(variables, environment) == expected.split()


@pytest.mark.parametrize(
    ("environment", "playbook", "approvers", "required"),
    [
        ("", "reset_cluster", "", False),
        ("test", "reset_cluster", "", False),
        ("production", "create_cluster", "", False),
        ("production", "reset_cluster", "", None),
        ("production", "remove_node", "", None),
        ("production", "reset_cluster", "approvers", True),
        ("", "create_cluster", "approvers", True),
    ],
)
def test_nobody_removes_anything_alone_in_production(
    environment: str, playbook: str, approvers: str, required: bool | None
) -> None:
    host = Host({"kubeops_environment": environment, "kubeops_approvers": approvers})
    if required is None:
        with pytest.raises(Refusal, match="second person in production"):
            approval.is_required(host, playbook)
    else:
        assert approval.is_required(host, playbook) is required


def test_a_fingerprint_ties_a_run_to_its_dry_run(people: Path) -> None:
    def run(fingerprint: str, present: Document, variables: Mapping[str, Any] | None = None) -> str:
        try:
            host = Host({"kubeops_plan_fingerprint": fingerprint, "hostvars": {"w1": variables or VARIABLES}})
            approval.require_fingerprint(host, present)
        except Refusal as refusal:
            return refusal.rule
        return ""

    given = plan().fingerprint
    assert run(given, plan(), {**VARIABLES, "kubeops_plan_result": {"fingerprint": given}}) == run("", plan()) == ""
    assert run(given, plan(), {**VARIABLES, "kubeops_version": "1.36.4"}) == "approval.changed"
    assert run(given, replace(plan(), changes=(replace(CHANGE, host="w2"),))) == "approval.changed"
    assert run("none", plan()) == "approval.missing"


@pytest.mark.parametrize(
    "given", [{"kubeops_fail_on_drift": True, "ansible_check_mode": True}, {"ansible_check_mode": False}]
)
def test_other_jobs_leave_a_signed_plan_alone(tmp_path: Path, given: dict[str, bool]) -> None:
    path = tmp_path / "kubernetes/plans/create_cluster.json"
    path.parent.mkdir(parents=True)
    for file in (path, path.with_suffix(".json.sig")):
        file.write_text("signed")
    submit_plan.write(Host({"kubeops_output_directory": str(tmp_path), "kubeops_approvers": "a", **given}), plan())
    assert path.read_text() == "signed"
