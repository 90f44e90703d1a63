# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Settings that were added manually to a control plane's static pod manifests (pure).

They are in the running pods, but not in what kubeadm generates from the cluster configuration.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import asdict, dataclass, field
from typing import Any

from .._core import losses, paths, simple_yaml

Volume = dict[str, Any]

# These flags differ between nodes.
PER_NODE = (
    "advertise-address",
    "name",
    "advertise-client-urls",
    "initial-advertise-peer-urls",
    "initial-cluster",
    "initial-cluster-state",
    "listen-client-urls",
    "listen-peer-urls",
)
# Fields of a pod or a container that are compared as a whole.
_WHOLE_FIELDS = ("hostAliases", "dnsConfig", "lifecycle", "envFrom")


@dataclass(frozen=True)
class Settings:
    """Flags of a component by name without dashes, and its volumes as kubeadm's extraVolumes have them.

    others: the names of what only a kubeadm patch can add, such as a sidecar.
    """

    flags: Mapping[str, Sequence[str]] = field(default_factory=dict)
    volumes: Mapping[str, Volume] = field(default_factory=dict)
    others: Sequence[str] = ()

    def as_dict(self) -> dict[str, Any]:
        """Return plain data for results."""
        return {name: value for name, value in asdict(self).items() if value or name != "others"}

    def __bool__(self) -> bool:
        """Whether there are any."""
        return bool(self.flags or self.volumes or self.others)


# By node and component.
Manual = Mapping[str, Mapping[str, Settings]]
# etcd reads these only when it has no data.
INITIAL_FLAGS = Settings({"initial-cluster": (), "initial-cluster-state": ()})


def settings(pod: Mapping[str, Any]) -> Settings:
    """Read a pod's settings, from the API or from a manifest."""
    container = pod["spec"]["containers"][0]
    flags: dict[str, list[str]] = {}
    for word in [*container.get("command", []), *container.get("args", [])]:
        name, _equals, value = str(word).partition("=")
        if name.startswith("--"):
            flags.setdefault(name[2:], []).append(value)
    mounts = {mount["name"]: mount for mount in container.get("volumeMounts", [])}
    volumes = {
        volume["name"]: _volume(volume, mounts[volume["name"]])
        for volume in pod["spec"].get("volumes", [])
        if volume["name"] in mounts and volume.get("hostPath")
    }
    return Settings(flags, volumes, _others(pod["spec"]))


def _others(spec: Mapping[str, Any]) -> list[str]:
    """Only fields that the API server does not fill in for a mirror pod. kubeadm copies its session's proxy."""
    container, *sidecars = spec["containers"]
    variables = [entry["name"] for entry in container.get("env") or ()]
    return [
        *(f"container {sidecar['name']}" for sidecar in (*sidecars, *(spec.get("initContainers") or ()))),
        *(f"env {name}" for name in variables if not name.lower().endswith("_proxy")),
        *(f"volume {volume['name']}" for volume in spec.get("volumes") or () if not volume.get("hostPath")),
        *(name for name in _WHOLE_FIELDS if spec.get(name) or container.get(name)),
        *losses.settings(spec.get("securityContext") or {}, "spec.securityContext"),
        *losses.settings(container.get("securityContext") or {}, "securityContext"),
    ]


def _volume(volume: Mapping[str, Any], mount: Mapping[str, Any]) -> Volume:
    return {
        "name": volume["name"],
        "hostPath": volume["hostPath"]["path"],
        "mountPath": mount["mountPath"],
        "readOnly": str(mount.get("readOnly", False)).lower() == "true",
        "pathType": volume["hostPath"].get("type", ""),
    }


def is_of_rotation(text: str) -> bool:
    """Whether a flag, manifest or diff names the file that only exists during a CA rotation."""
    return any(f"{directory}/{paths.CA_SIGNING_NAME}" in text for directory in (paths.PKI, paths.KUBESPRAY_PKI))


def added(live: Settings, generated: Iterable[Settings]) -> Settings:
    """Return the settings that a pod has and that none of kubeadm's generated variants has."""
    others = list(generated)
    return Settings(
        {
            name: values
            for name, values in live.flags.items()
            if name not in PER_NODE and all(list(values) != list(other.flags.get(name, ())) for other in others)
        },
        {name: volume for name, volume in live.volumes.items() if all(name not in other.volumes for other in others)},
        [name for name in live.others if all(name not in other.others for other in others)],
    )


def same(live: str, wanted: str, manual: Settings) -> bool:
    """Tell whether two manifests are equal apart from these settings, ignoring the order of flags and volumes."""
    try:
        if live == wanted:
            return True
        old, new = _without(live, manual), _without(wanted, manual)
        if manual.others:
            # What a patch sets is compared, because its value may be new.
            unpatched = {*manual.others} - {*_others(new["spec"])}
            for pod in (old, new):
                _remove_others(pod["spec"], unpatched)
        return bool(old == new)
    except (simple_yaml.NotRead, LookupError, TypeError):
        return False


def _without(manifest: str, manual: Settings) -> Any:
    pod: Any = simple_yaml.parse(manifest)
    container = pod["spec"]["containers"][0]
    program, *words = container["command"]
    names = {f"--{name}" for name in manual.flags}
    # Keep the order of a repeated flag: the last one wins, or the values add up.
    kept = sorted(
        (word for word in words if word.partition("=")[0] not in names), key=lambda word: word.partition("=")[0]
    )
    container["command"] = [program, *kept]
    for owner, key in ((container, "volumeMounts"), (pod["spec"], "volumes")):
        items = [item for item in owner.get(key, []) if item["name"] not in manual.volumes]
        owner[key] = sorted(items, key=lambda item: str(item["name"]))
    return pod


def _remove_others(spec: dict[str, Any], names: Collection[str]) -> None:
    """Remove what _others has named, and the volumes that only those containers mount."""

    def remove(owner: dict[str, Any], key: str, kind: str, unwanted: Collection[str] = names) -> None:
        owner[key] = [item for item in owner.get(key) or () if f"{kind} {item['name']}" not in unwanted]

    def mounted() -> set[str]:
        containers = (*spec["containers"], *(spec.get("initContainers") or ()))
        return {f"volume {mount['name']}" for container in containers for mount in container.get("volumeMounts") or ()}

    main, mounted_before = spec["containers"][0], mounted()
    remove(spec, "containers", "container")
    remove(spec, "initContainers", "container")
    remove(main, "env", "env")
    remove(main, "volumeMounts", "volume")
    remove(spec, "volumes", "volume", {*names, *(mounted_before - mounted())})
    for owner, path in ((spec, "spec.securityContext"), (main, "securityContext")):
        for name in {*_WHOLE_FIELDS}.intersection(names):
            owner.pop(name, None)
        if any(name.startswith(path) for name in names):
            context = losses.settings(owner.get("securityContext") or {}, path)
            owner["securityContext"] = {name: value for name, value in context.items() if name not in names}


def lines(manual: Manual) -> list[str]:
    """One line for each node and component."""
    return [
        f"{component} on {node}: {' '.join(_words(found))}"
        for node, components in sorted(manual.items())
        for component, found in sorted(components.items())
    ]


def _words(found: Settings) -> list[str]:
    flags = [f"--{name}={value}" for name, values in sorted(found.flags.items()) for value in values]
    return [*flags, *(f"volume {name}" for name in sorted(found.volumes)), *found.others]


def not_keepable(manual: Manual) -> dict[str, dict[str, dict[str, Any]]]:
    """Those settings that kubeadm's configuration has no place for, as plain data."""
    found = {
        node: {name: Settings(others=edits.others).as_dict() for name, edits in components.items() if edits.others}
        for node, components in manual.items()
    }
    return {node: components for node, components in found.items() if components}


def together(manual: Manual) -> dict[str, Settings]:
    """Merge the settings of all control planes by component. Raises ValueError if two of them conflict."""
    found: dict[str, Settings] = {}
    for node in sorted(manual):
        for component, own in manual[node].items():
            others = found.get(component, Settings())
            for name, values in own.flags.items():
                if list(others.flags.get(name, values)) != list(values):
                    raise ValueError(f"{component} has a different --{name} on {node} than on other control planes")
            found[component] = Settings({**others.flags, **own.flags}, {**others.volumes, **own.volumes})
    return found


def read(plain: Mapping[str, Mapping[str, Mapping[str, Any]]]) -> dict[str, dict[str, Settings]]:
    """The inverse of as_dict, by node and component."""
    return {
        node: {component: Settings(**found) for component, found in components.items()}
        for node, components in plain.items()
    }
