# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The archive of diagnose_cluster: the findings, with the logs, configuration and events of every node."""

from __future__ import annotations

import io
import os
import tarfile
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleError

from ....module_utils._core import clock, files
from ....module_utils._core.errors import KubeopsError, Refusal
from ....module_utils._core.finding import some
from ....module_utils._health.diagnosis import redaction
from ..._inventory.schema import BY_NAME
from ..._run import controller_file, observed, output_path
from ..._run.host import Host
from ..._run.inputs import PerHost
from ..._run.step import SHOWN, Steps, on_demand
from ..._run.vault import Vault
from .diagnosis import Diagnosis

VARIABLE = "diagnose_cluster_archive"
# The controller holds the files of all hosts in memory.
NODE_BYTES, TOTAL_BYTES = 2 * 2**20, 64 * 2**20
TOP = "diagnosis"
FINDINGS = "findings.txt"


def records(host: Host, *, diagnosed: Mapping[str, Diagnosis]) -> dict[str, Any]:
    """Options of node_records."""
    limit = min(NODE_BYTES, TOTAL_BYTES // len(host["ansible_play_hosts_all"]))
    return {"limit": limit, "findings": _findings(host, diagnosed)}


def _findings(host: Host, diagnosed: Mapping[str, Diagnosis]) -> str:
    return "".join(f"{line}\n" for line in diagnosed[host.name]["shown"])


def save(host: Host, *, diagnosed: Mapping[str, Diagnosis], collected: PerHost) -> dict[str, Any]:
    """Write the archive, except in check mode."""
    path, hosts = _destination(str(host[VARIABLE])), list(host["ansible_play_hosts_all"])
    if host.get("ansible_check_mode"):
        return {SHOWN: [f"Without --check, the archive is written to {path}."]}
    _write(path, _packed(_contents(_findings(host, diagnosed), hosts, collected, _secrets(host, hosts))))
    lines = [f"Archive: {path}. Known secrets were removed; read it before you share it."]
    if missing := [name for name in hosts if "files" not in collected[name]]:
        lines.append(f"It has no files from {some(missing)}.")
    return {SHOWN: lines}


def _destination(given: str) -> Path:
    path = Path(given).expanduser().absolute()
    if not given.endswith((".tar.gz", ".tgz")):
        raise Refusal(f"{VARIABLE} must end in .tar.gz or .tgz", repr(given), "name a file such as diagnosis.tar.gz")
    if os.path.lexists(path) and not _is_earlier_archive(path):
        raise Refusal(f"{VARIABLE} names something that is not an earlier diagnosis", str(path), "choose another name")
    return path


def _is_earlier_archive(path: Path) -> bool:
    try:
        with tarfile.open(path) as archive:
            first = archive.next()
    except (OSError, EOFError, tarfile.TarError):
        return False
    return first is not None and first.name == f"{TOP}/{FINDINGS}"


def _secrets(host: Host, hosts: Iterable[str]) -> set[str]:
    """Values from Ansible Vault, and passwords in other variables. A node need not have them in any file."""
    vault, found = Vault(host), set()
    for name in hosts:
        given = [key for key in observed.raw(host.hostvars, name) if not key.startswith("__")]
        found |= {form for text in vault.texts(name, given) for form in redaction.forms(text)}
        for variable in (key for key in given if key in BY_NAME or "proxy" in key or redaction.SECRET_NAME.search(key)):
            with suppress(AnsibleError):  # a value that cannot be templated has not reached a node
                lines = _assignments(variable, host.hostvars[name][variable])
                found |= redaction.secrets_in("\n".join(lines))
    return found


def _assignments(name: str, value: Any) -> Iterator[str]:
    if isinstance(value, Mapping):
        for key, inner in value.items():
            yield from _assignments(str(value.get("name", key) if key == "value" else key), inner)
    elif isinstance(value, (list, tuple)):
        for inner in value:
            yield from _assignments(name, inner)
    else:
        yield f"{name}={value}"


def _contents(findings: str, hosts: list[str], collected: PerHost, known: set[str]) -> Iterator[tuple[str, str]]:
    on_nodes = [span for name in hosts for span in collected[name].get("hidden", ())]
    yield FINDINGS, redaction.without(findings, [*on_nodes, *redaction.spans(findings, known)])
    for host in hosts:
        result = collected[host]
        if "files" not in result:
            reason = f"{result.get('msg') or 'the host returned no evidence; see the findings'}\n"
            yield f"{host}/not-collected.txt", redaction.without(reason, redaction.spans(reason, known))
        for name, text in sorted(result.get("files", {}).items()):
            yield f"{host}/{name}", redaction.without(text, redaction.occurrences(text, known))


def _packed(contents: Iterable[tuple[str, str]]) -> bytes:
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w:gz", compresslevel=6) as archive:
        for name, text in contents:
            # The names come from the nodes.
            member, data = tarfile.TarInfo(f"{TOP}/{name.replace('..', '__')}"), text.encode(errors="replace")
            member.size, member.mode, member.mtime = len(data), controller_file.PRIVATE, int(clock.now().timestamp())
            archive.addfile(member, io.BytesIO(data))
    return packed.getvalue()


def _write(path: Path, data: bytes) -> None:
    output_path.warn_if_lost(path)
    try:
        path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        files.write_atomic(str(path), data, controller_file.PRIVATE, os.geteuid(), os.getegid())
    except OSError as error:
        fix = f"set {VARIABLE} to a path in a directory that this user can write to"
        raise KubeopsError(f"{path} cannot be written", str(error), fix) from error


STEPS: Steps = {"records": on_demand("diagnose_cluster", "node_records", records)}
