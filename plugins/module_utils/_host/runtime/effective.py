# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides which settings a container runtime ignores, from the configuration that it prints (pure)."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ..._core.mappings import merge
from .handlers import RUNC_SHIM

Keys = tuple[str, ...]
Config = Mapping[str, Any]

OLD_CRI = "io.containerd.grpc.v1.cri"
IMAGES, RUNTIME = "io.containerd.cri.v1.images", "io.containerd.cri.v1.runtime"
# What containerd 2 still reads from OLD_CRI: ServerConfig in internal/cri/config/config.go.
STREAMING = ("disable_tcp_service", "stream_", "enable_tls_streaming", "x509_key_pair_streaming")
# containerd prints any key of a handler's options. runc's shim reads these: api/types/runc/options/oci.proto.
RUNC_OPTIONS: Mapping[str, type] = {
    **dict.fromkeys(("nopivotroot", "nonewkeyring", "systemdcgroup"), bool),
    **dict.fromkeys(("iouid", "iogid", "taskapiversion"), int),
    **dict.fromkeys(("shimcgroup", "binaryname", "root", "taskapiaddress"), str),
    **dict.fromkeys(("criupath", "criuimagepath", "criuworkpath"), str),
}
# containerd does not print these if they are zero or false: omitempty in pkg/tracing/plugin/otlp.go.
OMITTED = (
    ("io.containerd.tracing.processor.v1.otlp", "insecure"),
    ("io.containerd.internal.v1.tracing", "sampling_ratio"),
)
# CRI-O reads these, but some versions of its template lack them: pkg/config/config.go and template.go.
CRIO_UNPRINTED = (("network", "plugin_dir"), ("image", "namespaced_auth_dir"), ("stats", "included_pod_metrics"))
CRIO_DEFAULT = ("crio", "runtime", "default_runtime")
_PLUGIN = re.compile(r"io\.containerd\.[\w.-]+")


def leaves(table: Config, above: Keys = ()) -> Iterator[Keys]:
    """The keys of each setting. A list counts as one setting."""
    for key, value in table.items():
        if isinstance(value, Mapping):
            yield from leaves(value, (*above, str(key)))
        else:
            yield (*above, str(key))


def value_at(config: Config, keys: Sequence[str]) -> Any:
    """None if there is no such setting. containerd's TOML parsers ignore the case of field names."""
    found: Any = config
    for key in keys:
        if not isinstance(found, Mapping):
            return None
        found = found[key] if key in found else {name.lower(): value for name, value in found.items()}.get(key.lower())
    return found


def dotted(keys: Sequence[str]) -> str:
    """A setting's name as in TOML."""
    return ".".join(f'"{key}"' if "." in key else key for key in keys)


def handler_names(config: Config) -> set[str]:
    """The runtime handlers in a configuration of containerd or CRI-O."""
    places = [("plugins", plugin, "containerd", "runtimes") for plugin in (OLD_CRI, RUNTIME)]
    return {name for keys in (*places, ("crio", "runtime", "runtimes")) for name in value_at(config, keys) or ()}


def of_other_version(settings: Sequence[Keys], major: int) -> list[Keys]:
    """The CRI settings in a section that this major version of containerd does not read."""
    cri = [keys for keys in settings if len(keys) > 2 and keys[0] == "plugins"]
    if major < 2:
        return [keys for keys in cri if keys[1] in (IMAGES, RUNTIME)]
    return [keys for keys in cri if keys[1] == OLD_CRI and not keys[2].startswith(STREAMING)]


def misplaced(settings: Sequence[Keys], major: int) -> list[Keys]:
    """Those of another version that are not also given for this one, as they are while nodes have both versions."""
    other = of_other_version(settings, major)
    own = {_short(keys) for keys in settings if keys not in other}
    return [keys for keys in other if _short(keys) not in own]


def _short(keys: Keys) -> Keys:
    """What a setting's name has in common in both versions."""
    renamed = {"sandbox_image": "sandbox", "bin_dirs": "bin_dir"}
    return keys[keys.index("runtimes") :] if "runtimes" in keys else (renamed.get(keys[-1], keys[-1]),)


def section_fix(major: int) -> str:
    """Where CRI settings belong."""
    sections = f"{RUNTIME} and {IMAGES}" if major >= 2 else OLD_CRI
    return (
        f"containerd {major}.x reads CRI settings below {sections}; while nodes have both versions, give a setting "
        "for each. For extra runtimes, use kubeops_node_runtimes, which suits every version"
    )


def ignored_by_containerd(settings: Sequence[Keys], version: int, loaded: Config, defaults: Config) -> list[Keys]:
    """version: the file's. loaded, defaults: the output of `containerd config dump` and `containerd config default`.

    The dump lacks the keys that a plugin does not know, but repeats the sections of plugins that do not exist.
    """
    major = 2 if loaded["version"] >= 3 else 1
    converted = loaded["version"] > version
    spare = set(of_other_version(settings, major)) - set(misplaced(settings, major))
    last_keys = {keys[-1].lower() for keys in leaves(loaded)}

    def read(keys: Keys) -> bool:
        plugin = keys[1] if keys[0] == "plugins" and len(keys) > 1 else ""
        if plugin and plugin not in defaults["plugins"]:
            return False
        if value_at(loaded, keys) is not None:
            return _is_known_option(loaded, keys)
        if keys[1:] in OMITTED:
            return True
        # Converting a file to a newer version moves settings. Those of CRI have stayed in place since version 3.
        # Version 4 drops the prefix of grpc.tcp_*: serviceMigrate in cmd/containerd/server/config/config.go.
        name = keys[-1].lower().removeprefix("tcp_" if keys[0] == "grpc" else "")
        return converted and (version < 3 or not plugin) and name in last_keys

    return [keys for keys in settings if keys not in spare and keys != ("imports",) and not read(keys)]


def _is_known_option(loaded: Config, keys: Keys) -> bool:
    if keys[-4:-3] != ("runtimes",) or keys[-2] != "options":
        return True
    return value_at(loaded, (*keys[:-2], "runtime_type")) != RUNC_SHIM or keys[-1].lower() in RUNC_OPTIONS


def replaced(settings: Sequence[Keys], alone: Config, loaded: Config) -> list[Keys]:
    """The settings that imported files replace. alone: the dump without imports. Imports extend top-level lists."""
    values = {keys: (value_at(alone, keys), value_at(loaded, keys)) for keys in settings}
    return [
        keys for keys, (own, final) in values.items() if own != final and not (len(keys) == 1 and isinstance(own, list))
    ]


def ignored_by_crio(settings: Sequence[Keys], printed: str) -> list[Keys]:
    """printed: the output of `crio config`, in which settings with their default value are comments."""
    parts = ["", *re.split(r"^\[crio\.(\w+)\]$", printed, flags=re.MULTILINE)]
    known = {
        (section, name.lower())
        for section, text in zip(parts[::2], parts[1::2])
        for name in re.findall(r'^[#\s]*"?([\w./-]+)"?\s*=', text, re.MULTILINE)
    }
    known.update(CRIO_UNPRINTED)

    def read(keys: Keys) -> bool:
        section = keys[1].lower() if len(keys) > 2 else ""
        # Its template does not print every key of a runtime handler or a workload.
        return section in parts[::2] if len(keys) > 3 else (section, keys[-1].lower()) in known

    return [keys for keys in settings if keys[0] != "crio" or not read(keys)]


def crio_default(printed: str) -> str:
    """The default handler in the output of `crio config`; empty if it names none."""
    found = re.search(r'^(?:# )?default_runtime = "(.*)"$', printed, re.MULTILINE)
    return found[1] if found else ""


def isolated(loaded: Config, defaults: Config, directory: str) -> dict[str, Any]:
    """The configuration of a second containerd that has the same CRI settings, and all of its data in the directory.

    All other plugins get their defaults. With the node's snapshotter, proxy plugins or NRI socket, it would remove the
    snapshots that it does not know, and take over NRI plugins.
    """
    names = (OLD_CRI, IMAGES, RUNTIME) if loaded["version"] >= 3 else (OLD_CRI,)
    images, runtime = names[-2:] if len(names) > 1 else names * 2
    snapshotter = ("snapshotter",) if len(names) > 1 else ("containerd", "snapshotter")
    plugins = {name: loaded["plugins"].get(name) or {} for name in names}
    chosen = value_at(plugins[images], snapshotter)
    if f"io.containerd.snapshotter.v1.{chosen}" in defaults["plugins"] or chosen in (loaded.get("proxy_plugins") or ()):
        native = {"snapshotter": "native"}
        plugins = merge(plugins, {images: native if len(names) > 1 else {"containerd": native}})
    plugins = merge(plugins, {runtime: {"cni": {"conf_dir": f"{directory}/cni"}}})
    plugins = merge(plugins, {OLD_CRI: {"stream_server_address": "127.0.0.1", "stream_server_port": "0"}})
    plugins["io.containerd.internal.v1.opt"] = {"path": f"{directory}/opt"}
    plugins["io.containerd.nri.v1.nri"] = {"disable": True}
    return {
        "version": min(loaded["version"], 3),
        "root": f"{directory}/root",
        "state": f"{directory}/state",
        "disabled_plugins": list(loaded.get("disabled_plugins") or ()),
        "grpc": {"address": f"{directory}/cri"},
        "ttrpc": {"address": f"{directory}/ttrpc"},
        "plugins": plugins,
    }


def cri_failure(log: str) -> str:
    """Why a CRI plugin failed to load, from containerd's log; empty if none did."""
    for line in log.splitlines():
        if "failed to load plugin" in line and any(
            name in (OLD_CRI, IMAGES, RUNTIME) for name in _PLUGIN.findall(line)
        ):
            found = re.search(r'error="((?:[^"\\]|\\.)*)"', line)
            return found[1].replace('\\"', '"') if found else line
    return ""
