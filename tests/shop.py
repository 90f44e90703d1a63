# SPDX-License-Identifier: GPL-3.0-or-later
"""A small application, for tests that delete and restore objects."""

from __future__ import annotations

import base64
from typing import Any

PASSWORD = "correct-horse-battery"
ENCODED = base64.b64encode(PASSWORD.encode()).decode()
IMAGE = "registry.k8s.io/e2e-test-images/agnhost:2.53"
STORAGE = {"accessModes": ["ReadWriteOnce"], "storageClassName": ""}

Body = dict[str, Any]


def manifest(version: str, kind: str, name: str, namespace: str = "", **content: Any) -> Body:
    metadata = {"name": name, **({"namespace": namespace} if namespace else {}), **content.pop("metadata", {})}
    return {"apiVersion": version, "kind": kind, "metadata": metadata, **content}


def definition(namespace: str, *versions: str) -> Body:
    """Widgets in an API group of their own. The last version is stored."""
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    spec = {
        "group": f"{namespace}.test",
        "scope": "Namespaced",
        "names": {"kind": "Widget", "plural": "widgets"},
        "versions": [
            {"name": one, "served": True, "storage": one == versions[-1], "schema": schema} for one in versions
        ],
    }
    return manifest("apiextensions.k8s.io/v1", "CustomResourceDefinition", f"widgets.{namespace}.test", spec=spec)


def objects(namespace: str) -> list[Body]:
    """Its volume has the namespace's name. The last object is a custom resource."""
    container = {
        "name": "web",
        "image": IMAGE,
        "args": ["netexec", "--http-port=8080"],
        "envFrom": [{"secretRef": {"name": "login"}}],
        "volumeMounts": [{"name": "data", "mountPath": "/data"}],
    }
    pod = {
        "containers": [container],
        "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}],
        "tolerations": [{"operator": "Exists"}],
        "terminationGracePeriodSeconds": 0,
    }
    labels, size = {"app": "web"}, {"storage": "1Mi"}
    deployment = {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}}
    volume = {**STORAGE, "capacity": size, "hostPath": {"path": f"/srv/{namespace}", "type": "DirectoryOrCreate"}}
    claim = {**STORAGE, "resources": {"requests": size}, "volumeName": namespace}
    service = {"type": "NodePort", "selector": labels, "ports": [{"port": 8080}]}
    return [
        definition(namespace, "v1"),
        manifest("v1", "Namespace", namespace),
        manifest("v1", "PersistentVolume", namespace, spec=volume),
        manifest("v1", "PersistentVolumeClaim", "data", namespace, spec=claim),
        manifest("v1", "Secret", "login", namespace, data={"password": ENCODED}),
        manifest("v1", "Service", "web", namespace, spec=service),
        manifest("apps/v1", "Deployment", "web", namespace, spec=deployment),
        manifest(f"{namespace}.test/v1", "Widget", "blue", namespace, spec={"text": "{{ 1 + 1 }}", "y": "1e3"}),
    ]


def owned_by(owner: Body) -> Body:
    """Metadata with a controller reference."""
    named = {name: owner["metadata"][name] for name in ("name", "uid")}
    return {
        "ownerReferences": [{"apiVersion": owner["apiVersion"], "kind": owner["kind"], "controller": True, **named}]
    }
