# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which of the collection's variables exist, and which of them a playbook reads.

Both are derived from the playbooks, roles and plugins themselves. If in doubt, a variable counts as read.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from fnmatch import fnmatchcase
from functools import cache
from pathlib import Path

from . import playbook_variables
from .schema import BY_NAME, PREFIX

ROOT = Path(__file__).parents[3]
PLAYBOOKS, ROLES = ROOT / "playbooks", ROOT / "roles"
# The main role of each playbook that is not named after it.
MAIN_ROLES = {
    "approve_kubelet_certificates": "kubelet_serving",
    "backup_etcd": "etcd_backup",
    "build_bundle": "bundle",
    "install_addons": "addons",
    "list_backups": "etcd_fetch",
    "recover_certificates": "renew_certificates",
    "replace_control_plane": "remove_node",
    "rescue_etcd": "etcd_rescue",
    "reset_cluster": "reset_node",
    "restore_etcd": "etcd_restore",
    "ship_backup": "etcd_backup",
}
_CLUSTER_SETTINGS = ("*_extra_args", "*_feature_gates", "*_kubelet_config", "*_kube_proxy_config", "node_prep_*")
# Variables of roles that a playbook uses only in part, or that it sets itself.
NOT_READ = {
    "patch_nodes": (
        "upgrade_cluster_reboot", "upgrade_cluster_reboot_if_required", "upgrade_cluster_os_packages",
        "upgrade_cluster_runtime", "upgrade_cluster_hops", "upgrade_cluster_etcd", "upgrade_cluster_snapshot*",
        "upgrade_cluster_certificate_renewal", "upgrade_cluster_manifests_timeout", "plan_upgrade_version",
        "upgrade_cluster_mode", "upgrade_cluster_unpin_etcd", "upgrade_cluster_ignore_preflight", "kubeops_version",
    ),
    "renew_certificates": (*_CLUSTER_SETTINGS, "control_plane_api_server_extra_sans"),
    "upgrade_cluster": ("*_extra_args", "*_extra_sans"),
}  # fmt: skip
# Top-level keys of a role's defaults, and options in its argument specs.
_DEFAULT = re.compile(r"^([a-z]\w*):", re.MULTILINE)
_OPTION = re.compile(r"^ {6}([a-z]\w*):", re.MULTILINE)
_WORD = re.compile(r"\w+")
_COMMENT = re.compile(r"^\s*#.*", re.MULTILINE)
_ROLE = re.compile(r"""(?:name:|role:|-) ["']?kubeops\.cluster\.(\w+)(?![\w:])""")
_IMPORT = re.compile(r"import_playbook: (\S+)\.yml")
# The methods of Host with which plugins read a variable whose role may not be part of the play.
READERS = ("get", "setting", "in_inventory")
_OPTIONAL_READ = re.compile(rf'\.(?:{"|".join(READERS)})\(\s*"(\w+)"')
# Code that any playbook may run. Every collection-wide variable that it names counts as read.
SHARED_CODE = ("action", "plugin_utils/_run")
_QUOTED = re.compile(rf'"({PREFIX}\w+)"')


def _text(path: Path) -> str:
    return path.read_text(encoding="utf-8") if path.is_file() else ""


@cache
def playbooks() -> frozenset[str]:
    """Names of the collection's playbooks."""
    return frozenset(path.stem for path in PLAYBOOKS.glob("*.yml"))


@cache
def roles() -> frozenset[str]:
    """Names of the collection's roles."""
    return frozenset(path.name for path in ROLES.iterdir() if not path.name.startswith("_"))


def own_prefixes(playbook: str) -> tuple[str, ...]:
    """The names of the playbook and of its main role."""
    return tuple(dict.fromkeys((MAIN_ROLES.get(playbook, playbook), playbook)))


def prefix_of(name: str) -> str:
    """The role or playbook whose name the variable starts with, kubeops, or "". etcd_backup_x is not of etcd."""
    prefixes = (PREFIX.rstrip("_"), *roles(), *playbooks(), *MAIN_ROLES.values())
    return max((prefix for prefix in prefixes if name.startswith(f"{prefix}_")), key=len, default="")


@cache
def role_variables(role: str) -> frozenset[str]:
    """The variables that users can set for a role."""
    defaults = _DEFAULT.findall(_text(ROLES / role / "defaults" / "main.yml"))
    options = _OPTION.findall(_text(ROLES / role / "meta" / "argument_specs.yml"))
    return frozenset(name for name in (*defaults, *options) if name.startswith(f"{role}_"))


@cache
def known() -> frozenset[str]:
    """All variables that users can set."""
    of_playbooks = {
        word
        for playbook in playbooks()
        for prefix in {*own_prefixes(playbook)} - roles()
        for word in re.findall(rf"(?<![\w./])(?<!register: )(?<!name: ){prefix}_\w+", _source(playbook))
    }
    of_roles = {name for role in roles() for name in role_variables(role)}
    return frozenset({*BY_NAME, *playbook_variables.BY_NAME, *of_playbooks, *of_roles})


@cache
def header_words(playbook: str) -> frozenset[str]:
    """Variable names in the playbook's header comment, from which its AWX survey is generated."""
    header = _text(PLAYBOOKS / f"{playbook}.yml").partition("\n---\n")[0]
    return frozenset("".join(groups) for groups in re.findall(r"-e (\w+)=|\b([a-z]+_\w+)", header))


@cache
def _source(playbook: str) -> str:
    """The text of the playbook and of those it imports, without comments."""
    own = _COMMENT.sub("", _text(PLAYBOOKS / f"{playbook}.yml"))
    return "\n".join([own, *map(_source, _IMPORT.findall(own))])


@cache
def _role_source(role: str) -> str:
    paths = (path for part in ("tasks", "defaults", "vars") for path in (ROLES / role / part).glob("*.yml"))
    return _COMMENT.sub("", "\n".join(map(_text, paths)))


@cache
def roles_of(playbook: str) -> frozenset[str]:
    """The roles that the playbook can reach."""
    found: set[str] = set()
    waiting = [_source(playbook)]
    while waiting:
        new = {name for name in _ROLE.findall(waiting.pop()) if (ROLES / name).is_dir()} - found
        found |= new
        waiting += map(_role_source, new)
    return frozenset(found)


def _words(texts: Iterable[str]) -> frozenset[str]:
    return frozenset(word for text in texts for word in _WORD.findall(text))


@cache
def _read_by_plugins() -> frozenset[str]:
    """Variables that any playbook may read: those that plugins look up, and those that no role mentions."""
    sources = (path for part in ("action", "plugin_utils") for path in (ROOT / "plugins" / part).rglob("*.py"))
    optional = {name for path in sources for name in _OPTIONAL_READ.findall(_text(path))}
    shared = (path for part in SHARED_CODE for path in (ROOT / "plugins" / part).glob("*.py"))
    optional.update(name for path in shared for name in _QUOTED.findall(_text(path)))
    return frozenset({*optional, *(BY_NAME.keys() - _words(map(_role_source, roles())))})


@cache
def _mentioned(playbook: str) -> frozenset[str]:
    own = {name for role in roles_of(playbook) for name in role_variables(role)}
    return _words([_source(playbook), *map(_role_source, roles_of(playbook))]) | own


def reads(playbook: str, name: str) -> bool:
    """Whether a known variable can have an effect on the playbook."""
    if name in header_words(playbook) or prefix_of(name) in own_prefixes(playbook):
        return True
    if "_" not in name or any(fnmatchcase(name, pattern) for pattern in NOT_READ.get(playbook, ())):
        return False
    return name in _mentioned(playbook) or name in _read_by_plugins()
