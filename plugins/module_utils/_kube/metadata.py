# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Node labels and taints: which to set, and which managed ones to remove (pure).

Two Node annotations record what this collection set, so a label that is removed from the inventory is removed from the
node. Other labels and taints are left alone, including those that existed before the inventory listed them. kubeadm's
control plane taint is managed as soon as a list of taints is given, even an empty one.
"""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from typing import Any

from .._core.errors import Refusal

LABELS_ANNOTATION = "kubeops.io/managed-labels"
TAINTS_ANNOTATION = "kubeops.io/managed-taints"
# https://kubernetes.io/docs/reference/labels-annotations-taints/#node-role-kubernetes-io-control-plane-taint
CONTROL_PLANE_TAINT = "node-role.kubernetes.io/control-plane:NoSchedule"


def patch(
    node: Mapping[str, Any],
    labels: Mapping[str, Any],
    taints: Sequence[Mapping[str, str]] | None,
    unmanaged: Sequence[Mapping[str, str]] = (),
) -> dict[str, Any]:
    """Return a JSON merge patch that gives the Node the desired metadata; empty if it already has it.

    A Node that already got all of it from elsewhere is not annotated. unmanaged: taints to add without recording them,
    so that a later call does not remove them.
    """
    taints = None if taints is None else [_clean(taint) for taint in taints]
    metadata = _metadata_patch(node, {name: _text(name, value) for name, value in labels.items()}, taints or [])
    wanted = _taints(node, taints)
    wanted += [taint for taint in unmanaged if _key(taint) not in _by_key(wanted)]
    spec = {"taints": wanted} if _by_key(wanted) != _by_key(_present(node)) else {}
    if not spec and "labels" not in metadata and not _managed(node, LABELS_ANNOTATION, TAINTS_ANNOTATION):
        return {}
    return {**({"metadata": metadata} if metadata else {}), **({"spec": spec} if spec else {})}


def managed(node: Mapping[str, Any]) -> tuple[dict[str, str], list[Mapping[str, str]]]:
    """Return the labels and the taints that this collection has set."""
    labels, taints = _managed(node, LABELS_ANNOTATION), _managed(node, TAINTS_ANNOTATION)
    return (
        {name: value for name, value in node["metadata"].get("labels", {}).items() if name in labels},
        [taint for taint in _present(node) if _key(taint) in taints],
    )


def summary(node: Mapping[str, Any]) -> dict[str, Any]:
    """Return the part of a Node that this module manages, for diffs."""
    return {"labels": dict(node["metadata"].get("labels", {})), "taints": [_label(taint) for taint in _present(node)]}


def applied(node: Mapping[str, Any], change: Mapping[str, Any]) -> dict[str, Any]:
    """Return the summary the Node would have after the patch."""
    labels = {**node["metadata"].get("labels", {}), **change.get("metadata", {}).get("labels", {})}
    taints = change.get("spec", {}).get("taints", _present(node))
    return {
        "labels": {name: value for name, value in labels.items() if value is not None},
        "taints": [_label(taint) for taint in taints],
    }


def _metadata_patch(
    node: Mapping[str, Any], labels: Mapping[str, str], taints: Sequence[Mapping[str, str]]
) -> dict[str, Any]:
    present = node["metadata"].get("labels", {})
    changed: dict[str, str | None] = {name: value for name, value in labels.items() if present.get(name) != value}
    changed.update({name: None for name in _managed(node, LABELS_ANNOTATION) if name not in labels and name in present})
    on, wanted = _by_key(_present(node)), _by_key(taints)
    annotations = {
        **_annotation(node, LABELS_ANNOTATION, _ours(labels, present, _managed(node, LABELS_ANNOTATION))),
        **_annotation(node, TAINTS_ANNOTATION, _ours(wanted, on, _managed(node, TAINTS_ANNOTATION))),
    }
    return {
        **({"labels": changed} if changed else {}),
        **({"annotations": annotations} if annotations else {}),
    }


def _ours(wanted: Mapping[str, str], present: Mapping[str, str], managed: Sequence[str]) -> list[str]:
    """The names that this collection sets now or set earlier."""
    return sorted(name for name, value in wanted.items() if name in managed or present.get(name) != value)


def _annotation(node: Mapping[str, Any], name: str, entries: Sequence[str]) -> dict[str, str | None]:
    if list(entries) == _managed(node, name):
        return {}
    return {name: json.dumps(list(entries)) if entries else None}


def _taints(node: Mapping[str, Any], given: Sequence[Mapping[str, str]] | None) -> list[Mapping[str, str]]:
    """The unmanaged taints in their order, followed by the desired ones."""
    wanted = given or []
    ours = {_key(taint) for taint in wanted} | set(_managed(node, TAINTS_ANNOTATION))
    ours |= set() if given is None else {CONTROL_PLANE_TAINT}
    return [taint for taint in _present(node) if _key(taint) not in ours] + list(wanted)


def _managed(node: Mapping[str, Any], *annotations: str) -> list[str]:
    texts = [node["metadata"].get("annotations", {}).get(annotation, "[]") for annotation in annotations]
    return [str(entry) for text in texts for entry in json.loads(text)]


def _present(node: Mapping[str, Any]) -> list[Mapping[str, str]]:
    return list(node.get("spec", {}).get("taints", []))


def _by_key(taints: Sequence[Mapping[str, str]]) -> dict[str, str]:
    return {_key(taint): taint.get("value", "") for taint in taints}


def _clean(taint: Mapping[str, Any]) -> dict[str, str]:
    texts = {name: _text(taint.get("key"), taint.get(name)) for name in ("key", "value", "effect")}
    return {name: text for name, text in texts.items() if text}


def _text(key: Any, value: Any) -> str:
    """A YAML scalar as Kubernetes users write it, not as Python prints it."""
    if isinstance(value, float):
        raise Refusal(
            f"the value of the label or taint {key} is a decimal number, from which YAML drops trailing zeros",
            seen=f"it was read as {value}",
            fix="put the value in quotes",
            rule="variables.label",
        )
    return "" if value is None else str(value).lower() if isinstance(value, bool) else str(value)


def _key(taint: Mapping[str, str]) -> str:
    return f"{taint['key']}:{taint['effect']}"


def _label(taint: Mapping[str, str]) -> str:
    value = f"={taint['value']}" if taint.get("value") else ""
    return f"{taint['key']}{value}:{taint['effect']}"
