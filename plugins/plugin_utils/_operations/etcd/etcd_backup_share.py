# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Gives the hosts what backups need and only their peers have: the cluster's backup key, settings and credentials.

The files pass through the controller's memory, and appear in no result.
"""

from __future__ import annotations

import base64
import re
import shlex
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ansible.utils.display import Display

from ....module_utils._core import paths
from ....module_utils._core.errors import KubeopsError
from ....module_utils._etcd import age_reader
from ....module_utils._etcd.ship import settings, unit
from ....module_utils._etcd.ship.settings import Settings
from ....module_utils._operations.rebuild.needs import EXTERNAL_CA
from ..._run.control_plane import ControlPlanes
from ..._run.host import Host, unique
from ..._run.inputs import Result
from ..._run.step import COLLECTION, Steps, procedure
from . import backup_key, decrypted, etcd_backup
from .etcd_backup import ROLE, VARIABLES

MODULE = f"{COLLECTION}etcd_backup"
FILES = (unit.SETTINGS, unit.TIMER, unit.KEYS_SERVICE, unit.RECIPIENTS, unit.KEY, unit.PUBLIC_KEY)
# The lines that describe an etcd that another tool has installed.
_OTHER_ETCD = (
    "grep -s -H -E '^ETCD_(NAME|ADVERTISE_CLIENT_URLS)=|^ETCDCTL_(CA|CERT|KEY)|- --(name|advertise-client-urls)=' "
    f"/etc/etcd/etcd.env /etc/etcd.env {paths.MANIFESTS}/etcd.yaml"
)
_TRAITS = {
    "node": f"[ -e {paths.CA_CERT} ]",
    "etcd_ca": f"[ -e {EXTERNAL_CA[1]} ]",
    "age": "command -v age",
    "cryptography": "python3 -c 'import cryptography'",
}

# In the key's file on the nodes, so that it follows the key to new and rebuilt nodes.
SAVED = "# A controller has saved this key.\n"
_LISTS = ("reached", "etcd_ca_hosts", "without_age", "recipients", "cluster_recipients", "guests")
NOTHING: Result = {**{name: [] for name in _LISTS}, "installed": {}, "unsaved": "", "timer_has_targets": False}

display = Display()


@dataclass(frozen=True)
class Seen:
    """One host. files: content by path. traits: those of _TRAITS that apply."""

    files: Mapping[str, bytes]
    traits: Sequence[str]
    other_etcd: Sequence[str]

    def text(self, path: str) -> str:
        """Empty if the file is missing."""
        return self.files.get(path, b"").decode(errors="replace")

    @property
    def timer(self) -> dict[str, Any]:
        """Its timer's settings; empty if it has none."""
        return settings.installed(self.text)

    @property
    def uploads_encrypted(self) -> bool:
        """Older timers, which upload what they store, lack the setting external."""
        return bool(self.timer.get("targets")) and "external" in self.timer


def _script(wanted: Sequence[str]) -> str:
    """A shell command takes a tenth of the time of a module."""
    quoted = [f"~/{shlex.quote(path[2:])}" if path.startswith("~/") else shlex.quote(path) for path in wanted]
    reads = [f'[ -f {path} ] && echo "file {at} $(base64 -w0 <{path})"' for at, path in enumerate(quoted)]
    tests = [f"{test} >/dev/null 2>&1 && echo trait {name}" for name, test in _TRAITS.items()]
    return shlex.join(["sh", "-c", "; ".join([*reads, *tests, _OTHER_ETCD, "true"])])


def _observe(nodes: ControlPlanes, names: Iterable[str], wanted: Sequence[str]) -> dict[str, Seen]:
    """Unreachable hosts are left out."""
    found = {}
    for name in names:
        try:
            output = nodes.shell(name, _script(wanted)).replace("\r", "")
        except KubeopsError:
            continue
        contents = re.findall(r"^file (\d+) (\S+)$", output, re.MULTILINE)
        found[name] = Seen(
            {wanted[int(at)]: base64.b64decode(text) for at, text in contents},
            re.findall(r"^trait (\w+)$", output, re.MULTILINE),
            re.findall("^/etc/.*", output, re.MULTILINE),
        )
    return found


def _hosts(host: Host) -> list[str]:
    """Without those that this play has lost, which would cost another timeout."""
    lost = {*host["ansible_play_hosts_all"]} - {*host["ansible_play_hosts"]}
    return [name for name in unique(host.group("control_plane"), host.group("etcd")) if name not in lost]


def _identities(seen: Mapping[str, Seen]) -> list[str]:
    """Normally one. Two runs that could not reach each other's hosts make two, and both are kept."""
    return sorted({key for found in seen.values() for key in age_reader.identities(found.text(unit.KEY))})


def _key_files(
    host: Host, seen: Mapping[str, Seen], keys: Sequence[str], *, saved: bool
) -> dict[str, dict[str, bytes]]:
    """By host. Hosts of an external etcd get the private key only if there is no control plane node."""
    holders = [name for name in host.group("control_plane") if name in seen and "node" in seen[name].traits]
    members = [name for name in host.group("etcd") if name in seen]
    private = "".join(f"{key}\n" for key in keys).encode() + (SAVED.encode() if saved else b"")
    public = "".join(sorted(f"{age_reader.recipient(key)}\n" for key in keys)).encode()
    wanted = {name: {unit.PUBLIC_KEY: public} for name in members}
    wanted.update({name: {unit.KEY: private, unit.PUBLIC_KEY: public} for name in holders or members})
    return wanted if keys else {}


def _timer_files(
    nodes: ControlPlanes, host: Host, seen: Mapping[str, Seen], effective: Mapping[str, Settings]
) -> dict[str, dict[str, bytes]]:
    """By host of this play: the settings and credentials that it lacks and a peer has."""
    named = unique(*(settings.credentials(found) for found in effective.values()))
    has = _observe(nodes, seen, named) if named else {}
    known = {path: content for found in has.values() for path, content in found.files.items()}
    wanted: dict[str, dict[str, bytes]] = {name: {} for name in seen if name in host["ansible_play_hosts"]}
    for name, lacking in wanted.items():
        for path in settings.credentials(effective[name]):
            if path not in known:
                display.warning(f"Backups need {path}, which no host has. Fix: copy it to {name}, and run backup_etcd.")
            elif name in has and path not in has[name].files:
                lacking[path] = known[path]
        if not seen[name].timer and any(found.timer for found in seen.values()):
            lacking[unit.SETTINGS] = settings.text(effective[name]).encode()
    return wanted


def _write(nodes: ControlPlanes, name: str, contents: Mapping[str, bytes]) -> str:
    """Returns the error, if any."""
    encoded = {path: base64.b64encode(content).decode() for path, content in contents.items()}
    done = nodes.run_on(name, MODULE, {"state": "written", "options": {"files": encoded}})
    return f"{name}: {done.get('msg')}" if done.get("failed") else ""


def _save(nodes: ControlPlanes, host: Host, keys: Sequence[str]) -> bool:
    """Returns whether the controller keeps the keys beyond this job."""
    if backup_key.is_lost(host) or nodes.check_mode:
        return not backup_key.is_lost(host)
    try:
        written = backup_key.save(backup_key.directory(host), host["etcd_backup_cluster_name"], keys)
    except OSError as error:
        display.warning(f"The cluster's backup key could not be saved: {error}")
        return False
    for path in filter(written.get, written):
        display.display(f"Saved the cluster's backup key as {path}. Keep a copy apart from the backups.")
    return True


def _refuse_first_uploads(host: Host, seen: Mapping[str, Seen]) -> None:
    """For an unsaved key. The present timers stay, whose copies may need no key. A lost node can still be replaced."""
    if host.joining is None and not any(found.uploads_encrypted for found in seen.values()):
        raise backup_key.unsaved(host)


def _guests(host: Host) -> list[str]:
    """A key with which this run can restore its own copies."""
    if not host.get("__etcd_backup_for_this_run"):
        return []
    key = age_reader.generate()
    backup_key.save(decrypted.directory(), "run", [key])
    return [age_reader.recipient(key)]


def _share(nodes: ControlPlanes, host: Host) -> dict[str, Any]:
    etcd_backup.refuse(host)
    for_timer, seen = bool(host.get("__etcd_backup_for_timer")), _observe(nodes, _hosts(host), FILES)
    installed = {name: {"stdout_lines": found.other_etcd} for name, found in seen.items()}
    of_peer = max((found.timer for found in seen.values()), key=len, default={})
    effective = {}
    for name, found in seen.items():
        other = etcd_backup.as_host(host, name)
        wanted = etcd_backup.settings(other, installed)
        effective[name] = settings.merged(wanted, found.timer or of_peer, etcd_backup.kept(other, VARIABLES))
    recipients = unique(*(found["recipients"] for found in effective.values()))
    copies = not for_timer and host.passed("etcd_backup_controller_directory") and not recipients
    needs_key = bool(copies) or any(map(settings.needs_cluster_key, effective.values()))
    # Hosts of an external etcd have only the public key, which must stay while no control plane node responds.
    has_node = any("node" in found.traits for found in seen.values())
    public = [] if has_node else unique(*(settings.lines(found.text(unit.PUBLIC_KEY)) for found in seen.values()))
    keys = _identities(seen) or ([age_reader.generate()] if needs_key and seen and not public else [])
    saved = any(SAVED in found.text(unit.KEY) for found in seen.values())
    saved = (needs_key and bool(keys) and _save(nodes, host, keys)) or saved
    # With a passphrase or a key file of the user, a copy can be restored without the cluster's key.
    exposed = [found for found in effective.values() if "targets" in found and (found["targets"] or copies)]
    unsaved = keys and not (saved or recipients) and any(not found.get("encryption_file") for found in exposed)
    if unsaved and for_timer:
        _refuse_first_uploads(host, seen)
    if needs_key and keys and not saved:
        display.warning(f"Only the control plane nodes have the key for a rebuild. Fix: {backup_key.FIX}.")
    due = _timer_files(nodes, host, seen, effective) if for_timer else {}
    for name, contents in _key_files(host, seen, keys, saved=saved).items():
        due.setdefault(name, {}).update(
            {path: data for path, data in contents.items() if seen[name].files.get(path) != data}
        )
    due = {name: contents for name, contents in due.items() if contents}
    errors = {} if nodes.check_mode else {name: error for name in due if (error := _write(nodes, name, due[name]))}
    has_key = _identities(seen) or any(unit.KEY in due[name] for name in due if name not in errors)
    if errors and (for_timer or not has_key):
        what = "The backup key or credentials could not be written"
        raise KubeopsError(what, "; ".join(errors.values()), "fix that error")
    tools = {"age"} if any(not re.fullmatch(r"age1\w{58}", key) for key in recipients) else {"age", "cryptography"}
    return {
        "changed": bool(due),
        "reached": list(seen),
        "installed": installed,
        "etcd_ca_hosts": [name for name, found in seen.items() if "etcd_ca" in found.traits],
        "without_age": [name for name in seen if (recipients or needs_key) and not tools & {*seen[name].traits}],
        "retention": {name: found.timer.get("retention") for name, found in seen.items()},
        "timer_has_targets": bool(of_peer.get("targets")),
        "recipients": recipients,
        "unsaved": str(backup_key.unsaved(host)) if unsaved else "",
        "cluster_recipients": sorted(map(age_reader.recipient, keys)) or sorted(public),
        "guests": _guests(host),
    }


def share(nodes: ControlPlanes, host: Host, _options: Result) -> Result:
    """Generate the cluster's backup key if one is needed, and copy what hosts lack from their peers.

    recipients: the user's. unsaved: the error for copies whose only key is on the nodes; empty if there is none.
    retention: that of each host's timer.
    """
    if host.get("__etcd_backup_for_timer") and etcd_backup.timer_state(host) != "present":
        return NOTHING
    try:
        return _share(nodes, host)
    except KubeopsError as error:
        if host.get("__etcd_backup_required", True):
            raise
        return {**NOTHING, "failed_with": str(error)}


def borrow(nodes: ControlPlanes, host: Host, _options: Result) -> Result:
    """Let this run use the cluster's backup key, which its controller may not have saved."""
    keys = _identities(_observe(nodes, _hosts(host), [unit.KEY]))
    backup_key.save(decrypted.directory(), "borrowed", keys)
    return {}


STEPS: Steps = {"backup_share": procedure(ROLE, share), "backup_borrow": procedure(ROLE, borrow)}
