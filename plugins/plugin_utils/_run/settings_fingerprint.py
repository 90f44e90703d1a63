# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A fingerprint of a run's variables, so that a signed plan is valid only for these values."""

from __future__ import annotations

import hashlib
import json
import os
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleError

from .._inventory.schema import FACTS, PLAN_VARIABLES, PREFIX
from .host import ROLES
from .templating import leaves

# Variables may contain passwords, so the hash must be slow to brute-force.
ROUNDS = 600_000
SALT_BYTES = 16
# The variables that identify a host's machine.
MACHINE = ("ansible_host", "ansible_port")
# Suffixes of variables that name output files on the controller.
WRITTEN = ("_dest", "_directory")
# Only the content of these files counts: AWX gives the files of a credential new names in every job.
BY_CONTENT = ("kubeops_encryption_config", "rebuild_cluster_keys_archive")
# The largest pod network manifests are a few MiB.
LARGEST = 16 * 1024 * 1024


def fingerprint(hostvars: Mapping[str, Mapping[str, Any]], hosts: Iterable[str], salt: str = "") -> str:
    """SALT:HASH of the collection's variables of these hosts, and of the controller's files that they name."""
    salt = salt or os.urandom(SALT_BYTES).hex()
    digest, paths = hashlib.sha256(), set[tuple[str, str]]()
    for host in hosts:
        settings = dict(_settings(hostvars[host]))
        directory = str(hostvars[host].get("playbook_dir", ""))
        for name in filter(settings.get, BY_CONTENT):
            hashes = [hashlib.sha256(content).hexdigest() for content in _contents(str(settings[name]), directory)]
            settings[name] = hashes or settings[name]
        digest.update(json.dumps([host, settings], sort_keys=True).encode())
        values = [value for name, value in settings.items() if not name.endswith(WRITTEN)]
        paths.update((leaf, directory) for leaf in leaves(values) if isinstance(leaf, str))
    for path in sorted(paths):
        for content in _contents(*path):
            digest.update(hashlib.sha256(content).digest())
    slow = hashlib.pbkdf2_hmac("sha256", digest.digest(), bytes.fromhex(salt), ROUNDS)
    return f"{salt}:{slow.hex()}"


def same(recorded: str, hostvars: Mapping[str, Mapping[str, Any]], hosts: Iterable[str]) -> bool:
    """Whether the variables match a fingerprint."""
    return recorded == fingerprint(hostvars, hosts, recorded.partition(":")[0])


def _settings(variables: Mapping[str, Any]) -> Iterator[tuple[str, Any]]:
    prefixes = (PREFIX, *(f"{role.name}_" for role in ROLES.iterdir()))
    for name in variables:
        ours = name.startswith(prefixes) and name not in FACTS and name not in PLAN_VARIABLES
        if ours or name in MACHINE:
            value = _value(variables, name)
            # Skip task results, which some roles register under their own prefix.
            if not (isinstance(value, dict) and "changed" in value):
                yield name, value


def _value(variables: Mapping[str, Any], name: str) -> Any:
    try:
        return _plain(variables[name])
    except AnsibleError:
        return None  # roles refuse undefined variables that they need


def _plain(value: Any) -> Any:
    """The value in JSON types, with the same text in each run."""
    if isinstance(value, Mapping):
        return {str(key): _plain(item) for key, item in value.items()}
    if isinstance(value, (list, tuple)):
        return [_plain(item) for item in value]
    return value if value is None or isinstance(value, (bool, int, float)) else str(value)


def _contents(name: str, directory: str) -> Iterator[bytes]:
    """The content of the small files at a path on the controller: one file, or those in a directory.

    Paths of manifests and hooks may be relative to the working directory or to the playbook's directory.
    """
    whole = name.startswith(("/", "~/"))
    try:
        for path in [Path(name).expanduser()] if whole else [Path(name), Path(directory, name)]:
            for file in sorted(path.iterdir()) if whole and path.is_dir() else [path]:
                if file.is_file() and file.stat().st_size <= LARGEST:
                    yield file.read_bytes()
    except (OSError, ValueError):
        return  # preflight reports unreadable files
