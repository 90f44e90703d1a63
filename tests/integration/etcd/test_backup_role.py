# SPDX-License-Identifier: GPL-3.0-or-later
"""The role etcd_backup, with Ansible and a real etcd. Each host is a mount namespace with its own /etc."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import paths
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd import age_reader
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.ship import unit
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.rebuild import stored

from tests.ansible_module import REPOSITORY
from tests.e2e.cluster import FULL_ONLY
from tests.embedded_etcd import EtcdCluster, binaries
from tests.integration.etcd.test_complete_backup import CA, CONFIGURATION, FILES, encoded, opened, pair

pytestmark = [FULL_ONLY, pytest.mark.skipif(os.geteuid() != 0, reason="mount namespaces need root")]

MOUNTS = """
mount -t tmpfs tmpfs "$0"
for lower in /etc /var/lib /usr/local/lib; do
  mkdir -p "$0$lower/upper" "$0$lower/work"
  mount -t overlay overlay -o "lowerdir=$lower,upperdir=$0$lower/upper,workdir=$0$lower/work" $lower
done
mount --bind "$1" "$(command -v systemctl)"
echo ready; exec cat
"""
# There is no systemd: a unit runs as soon as it is enabled.
SYSTEMCTL = """#!/bin/sh
case $1 in
enable) shift; for unit; do touch /etc/enabled-${unit%.service}; done;;
show) shift 4; for unit; do
  if [ -e /etc/enabled-${unit%.service} ]; then state="enabled active running"; else state="disabled inactive dead"; fi
  echo ActiveEnterTimestampMonotonic=9000000000000000
  printf 'Id=%s\\nLoadState=loaded\\nUnitFileState=%s\\nActiveState=%s\\nSubState=%s\\n\\n' $unit $state; done;;
esac
"""
API_SERVER = """apiVersion: v1
kind: Pod
spec:
  containers:
  - name: kube-apiserver
    image: registry.k8s.io/kube-apiserver:v1.36.3
    command:
    - kube-apiserver
    - --encryption-provider-config={encryption}
    - --etcd-servers={url}
    - --etcd-cafile={ca_file}
    - --etcd-certfile={cert_file}
    - --etcd-keyfile={key_file}
"""
DEAD = {"type": "s3", "endpoint": "http://127.0.0.1:1", "bucket": "b", "access_key": "AKIA", "secret_key": "hush hush"}
SNAPSHOTS = "/var/lib/kubeops/etcd-snapshots"


def included(tasks: str) -> dict[str, Any]:
    role = {"name": "kubeops.cluster.etcd_backup", "tasks_from": tasks, "public": True}
    return {"ansible.builtin.include_role": role}


@dataclass
class Site:
    """cp1 and cp2 have a control plane's files."""

    etcd: EtcdCluster
    folder: Path
    processes: dict[str, subprocess.Popen[bytes]]

    def path(self, host: str, path: str) -> Path:
        return Path(f"/proc/{self.processes[host].pid}/root{path}")

    def backups(self, host: str) -> list[Path]:
        return sorted(self.path(host, SNAPSHOTS).glob("*.db"))

    def timer(self, host: str) -> str:
        argv = [self.folder / f"enter-{host}", sys.executable, unit.PROGRAM, unit.SETTINGS]
        done = subprocess.run(argv, capture_output=True, text=True, check=False)
        return done.stdout + done.stderr

    def run(
        self, what: str, *words: str, external: bool = False, then: Sequence[Any] = (), **more: Any
    ) -> tuple[int, str]:
        """what: a playbook, or the role's task file."""
        names = ["e1"] if external else ["cp1", "cp2"]
        hosts = {host: {"ansible_become_exe": str(self.folder / f"enter-{host}")} for host in self.processes}
        for host, member in zip(names, self.etcd.members, strict=False):
            port = int(member.url.rpartition(":")[2])
            hosts[host].update(kubeops_node_name=member.name)
            hosts[host].update(etcd_name=member.name, etcd_address="127.0.0.1", etcd_client_port=port)
        groups = {"control_plane": ["cp1", "cp2"], **({"etcd": names} if external else {})}
        variables = {
            "ansible_connection": "local",
            "ansible_python_interpreter": sys.executable,
            "ansible_become": True,
            "kubeops_cluster_name": "prod",
            "kubeops_output_directory": "",
            "etcd_backup_bin_dir": str(binaries()[-1].parent),
            "__etcd_client": self.etcd.authority.options(),
            **({} if external else {"__etcd_backup_connection": self.connection()}),
            **more,
        }
        inventory = {group: {"hosts": {host: hosts[host] for host in members}} for group, members in groups.items()}
        play = [{"hosts": "all", "gather_facts": False, "tasks": [included(what), *then]}]
        for name, content in {"hosts": inventory, "extra": variables, "play": play}.items():
            (self.folder / f"{name}.json").write_text(json.dumps(content))
        program = str(Path(sys.executable).with_name("ansible-playbook"))
        argv = [program, "-i", "hosts.json", "-e", "@extra.json", what if "." in what else "play.json", *words]
        environment = {
            **os.environ,
            "HOME": str(self.folder),
            "ANSIBLE_CONFIG": str(REPOSITORY / "ansible.cfg"),
            "ANSIBLE_NOCOLOR": "1",
            "ANSIBLE_BECOME_ALLOW_SAME_USER": "1",
            "ANSIBLE_BECOME_FLAGS": " ",
            "ANSIBLE_INVENTORY_ENABLED": "ansible.builtin.yaml",
        }
        done = subprocess.run(argv, cwd=self.folder, env=environment, capture_output=True, text=True, check=False)
        said = " ".join((done.stdout + done.stderr).split())
        assert not any(secret in said for secret in ("very secret", "hush hush", "AGE-SECRET-KEY-1")), said
        (self.folder / "output").write_text(done.stdout + done.stderr)
        return done.returncode, said

    def connection(self) -> dict[str, Any]:
        return {"endpoints": [self.etcd.members[0].url], **self.etcd.authority.options()}


@pytest.fixture
def site(make_cluster: Callable[..., EtcdCluster], tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Site]:
    monkeypatch.setenv("HOME", str(tmp_path))
    found = Site(make_cluster(), tmp_path, {})
    for (key, name), text in {stored.CLUSTER: CONFIGURATION, stored.ROOT_CA: CA}.items():
        found.etcd.put(key, encoded(pair(2, name, text)))
    found.etcd.put(b"/registry/secrets/default/a", b"k8s:enc:secretbox:v1:one:data")
    (tmp_path / "systemctl").write_text(SYSTEMCTL)
    (tmp_path / "systemctl").chmod(0o755)
    for host in ("cp1", "cp2", "e1"):
        (tmp_path / host).mkdir()
        argv = ["unshare", "--mount", "sh", "-ec", MOUNTS, tmp_path / host, tmp_path / "systemctl"]
        process = found.processes[host] = subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert process.stdout and process.stdout.readline() == b"ready\n"
        enter = tmp_path / f"enter-{host}"
        enter.write_text(f'#!/bin/sh\n[ "$1" = -u ] && shift 2\nexec nsenter --mount --target {process.pid} "$@"\n')
        enter.chmod(0o755)
    server = API_SERVER.format(encryption=paths.ENCRYPTION, url=found.etcd.members[0].url, **found.connection())
    for host in ("cp1", "cp2"):
        for path, text in {**FILES, f"{paths.MANIFESTS}/kube-apiserver.yaml": server}.items():
            found.path(host, path).parent.mkdir(parents=True, exist_ok=True)
            found.path(host, path).write_text(str(text))
    yield found
    for process in found.processes.values():
        process.communicate()


def test_a_timer_backup_rebuilds_without_a_key(site: Site) -> None:
    code, said = site.run("timer", "--check")
    assert code == 0 and "changed=1" in said and not site.path("cp1", "/etc/kubeops").exists(), said
    code, said = site.run("timer", "-vvv")
    assert code == 0 and "test restore took" in said and "with the keys for a rebuild" in said, said
    (first,) = site.backups("cp1") + site.backups("cp2")
    assert Path(f"{first}.keys").stat().st_mode & 0o777 == 0o600
    assert "very secret" not in Path(f"{first}.json").read_text()
    assert opened(str(first))["encryption_keys"] == ["secretbox:one"]
    assert not site.path("cp1", unit.KEY).exists() and not (site.folder / ".kubeops").exists()
    assert site.run("timer")[1].count("changed=0") == 2
    planned = "{{ lookup('kubeops.cluster.module_options', 'etcd/etcd_backup.py:timer') }}"
    compare = {
        "kubeops.cluster.node_compare": {"parts": [{"name": "timer", "module": "etcd_backup", "options": planned}]}
    }
    code, said = site.run("variables", then=[{**compare, "register": "seen", "failed_when": "seen.differs != []"}])
    assert code == 0, said
    assert "(the member of this host)" in site.timer("cp1"), "the leader's host takes its own"
    site.path("cp1", "/etc/kubeops/rebuild").touch()
    assert "skipped, because a rebuild is unfinished" in site.timer("cp1")
    assert len(site.backups("cp1")) == 1
    assert site.run("timer", etcd_backup_timer="absent")[0] == 0 and not site.path("cp2", unit.TIMER).exists()


def test_a_joining_node_gets_what_only_the_timer_of_its_peer_has(site: Site) -> None:
    site.path("cp1", "/etc/phrase").write_bytes(b"\xffvery secret\r\n")
    once = {"etcd_backup_encryption": "openssl", "etcd_backup_encryption_file": "/etc/phrase"}
    code, said = site.run("timer", "--limit=cp1", etcd_backup_targets=[DEAD], etcd_backup_timer_interval="1h", **once)
    assert code == 0 and "1 of 1 backup targets failed" in said and "Saved the cluster's backup key" in said, said
    code, said = site.run("timer", "-vvv", etcd_backup_targets="{{ of_another_job }}")
    assert code == 0 and "test restore took" not in said, said
    for path in ("/etc/phrase", unit.KEY, unit.TIMER):
        assert site.path("cp2", path).read_bytes() == site.path("cp1", path).read_bytes()
    assert "OnUnitActiveSec=1h" in site.path("cp2", unit.TIMER).read_text()
    for host in ("cp1", "cp2"):
        settings = json.loads(site.path(host, unit.SETTINGS).read_text())
        assert (settings["host"], settings["targets"][0]["secret_key"]) == (host, "hush hush")
    assert site.run("timer", etcd_backup_targets=[])[0] == 0
    assert json.loads(site.path("cp2", unit.SETTINGS).read_text())["targets"] == []


@pytest.mark.parametrize("external", [False, True])
def test_copies_are_encrypted_for_a_key_that_the_controller_finds(site: Site, *, external: bool) -> None:
    copies = site.folder / "copies"
    given = {"etcd_backup_controller_directory": str(copies), "etcd_backup_retention": {"manual": {"count": 1}}}
    for what in ("take", "main"):
        code, said = site.run(what, external=external, **given)
        assert code == 0 and "with the keys for a rebuild, on the controller as" in said, said
    copy, manifest = sorted(copies.iterdir())
    assert copy.name.endswith(".db.age") and b"/registry/" not in copy.read_bytes()
    assert "very secret" not in manifest.read_text() and json.loads(manifest.read_text())["cluster_key"]
    assert unit.KEY in opened(str(copy))["files"]
    (key,) = (site.folder / ".kubeops/backup-keys").iterdir()
    assert key.stat().st_mode & 0o777 == 0o600 and key.read_text() in site.path("cp2", unit.KEY).read_text()
    assert not site.path("e1", unit.KEY).exists()
    subprocess.run(["age", "--decrypt", "--identity", key, "--output", os.devnull, copy], check=True)


def test_no_job_succeeds_with_copies_whose_only_key_is_on_the_nodes(
    site: Site, monkeypatch: pytest.MonkeyPatch
) -> None:
    copies = site.folder / "copies"
    given = {
        "etcd_backup_controller_directory": str(copies),
        "etcd_backup_controller_retention": {"manual": {"count": 1}},
    }
    with monkeypatch.context() as job:
        job.setenv("AWX_ISOLATED_DATA_DIR", "/runner/artifacts/7")
        in_job = {**given, "kubeops_output_directory": "/dev/shm/kubeops-never-written"}
        code, said = site.run("timer", etcd_backup_targets=[DEAD], **in_job)
        assert code != 0 and "only they have the key" in said and not site.path("cp1", "/etc/kubeops").exists(), said
        for __ in range(2):
            code, said = site.run("main", etcd_backup_timer="unchanged", **in_job)
            assert code != 0 and "only they have the key" in said, said
        assert len([*copies.glob("*.age")]) == 2, "backups go on, and displace none"
    assert site.run("take", **given)[0] == 0
    assert opened(str(min(copies.iterdir())))["endpoint"] == "api:6443", "the saved key opens the job's copies"
    monkeypatch.setenv("AWX_ISOLATED_DATA_DIR", "/runner/artifacts/8")
    code, said = site.run("main", **in_job)
    assert code == 0 and len([*copies.glob("*.age")]) == 1, said
    assert not Path(in_job["kubeops_output_directory"]).exists()


def test_a_run_keeps_what_the_timer_keeps_and_with_approvers_leaves_it_alone(site: Site) -> None:
    code, said = site.run("timer", external=True, etcd_backup_retention={"hourly": {"count": 48}})
    assert code == 0, said
    for __ in range(6):
        site.timer("e1")
    before = site.backups("e1")
    assert len(before) == 7 and json.loads(Path(f"{before[-1]}.json").read_text())["timer_host"] == "e1"
    code, said = site.run("kubeops.cluster.backup_etcd", external=True)
    assert code == 0 and {*before} < {*site.backups("e1")}, said
    lowered = {"etcd_backup_timer": "present", "etcd_backup_retention": {"hourly": {"count": 1}}}
    code, said = site.run("kubeops.cluster.backup_etcd", external=True, kubeops_approvers="/signers", **lowered)
    assert code != 0 and "would change retention" in said, said
    assert len(site.backups("e1")) == len(before) + 2, "the backup was taken, and displaced none"


def test_recipients_replace_the_key_of_the_cluster(site: Site) -> None:
    key, copies = site.folder / "key", site.folder / "copies"
    key.write_text(age_reader.generate())
    given = {"etcd_backup_recipients": [age_reader.recipient(key.read_text())]}
    assert site.run("take", **given)[0] == 0
    code, said = site.run("ship", "--limit=cp1", etcd_backup_controller_directory=str(copies), **given)
    assert code == 0, said
    assert opened(str(min(copies.iterdir())), identity_file=str(key))["endpoint"] == "api:6443"
    assert not site.path("cp1", unit.KEY).exists() and not [*site.path("cp1", SNAPSHOTS).glob("*.keys")]


def test_a_rescue_can_open_its_own_copy_without_the_key_of_the_recipients(site: Site) -> None:
    copy = {
        **included("to_controller"),
        "vars": {"__etcd_backup_source": "{{ __etcd_backup_result.snapshot }}"},
    }
    inputs = {"path": "{{ __etcd_backup_copied.file }}"}
    key = {"kubeops.cluster.role_plan": {"function": "etcd/etcd_restore.py:find_key", "inputs": inputs}}
    borrow = {"kubeops.cluster.node_step": {"function": "etcd/etcd_backup_share.py:borrow"}}
    code, said = site.run(
        "take_own",
        "--limit=e1",
        external=True,
        then=[copy, borrow, key],
        __etcd_backup_for_this_run=True,
        kubeops_backup_key="",
        etcd_backup_encryption="age",
        etcd_backup_recipients=[age_reader.recipient(age_reader.generate())],
        etcd_backup_controller_directory=str(site.folder / "copies"),
    )
    assert code == 0 and not [*site.folder.rglob("*.key")], said


def test_a_failed_step_stops_no_other_and_fails_the_run(site: Site) -> None:
    metrics = site.folder / "metrics"
    given = {
        "etcd_backup_controller_directory": str(site.folder / "systemctl/copies"),
        "etcd_backup_targets": [DEAD],
        "etcd_backup_bin_dir": str(site.folder),
        "etcd_backup_metric_directory": str(metrics),
    }
    code, said = site.run("kubeops.cluster.backup_etcd", external=True, **given)
    end = said.rpartition("Fail if the test restore could not run")[2]
    assert code != 0, said
    assert all(part in end for part in ("etcd and etcdutl are not", "1 of 1 backup targets", "systemctl/copies")), said
    assert [path.name for path in metrics.iterdir()] == ["kubeops_etcd_backup_last.prom"]
    assert not site.path("e1", unit.TIMER).exists(), "the playbook changes the timer only on request"
    assert site.run("take", __etcd_backup_strict=False, **given)[0] == 0
    site.etcd.members[0].kill()
    code, said = site.run("take", "-v", __etcd_backup_required=False)
    assert code == 0 and "No host can get the etcd member list" in said, said
