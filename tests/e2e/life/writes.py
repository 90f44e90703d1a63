# SPDX-License-Identifier: GPL-3.0-or-later
"""The users' data: a Deployment, and numbered ConfigMaps and Secrets."""

from __future__ import annotations

import base64
import threading
from collections.abc import Iterator
from contextlib import suppress
from functools import partial

import yaml

from tests.e2e.fault_generator.access import ClusterError, retried
from tests.e2e.replicas import deployment
from tests.lab.errors import LabError

from .site import Client, Site
from .state import Writes

NAMESPACE = "life"
CORE = f"/api/v1/namespaces/{NAMESPACE}"
DEPLOYMENTS = f"/apis/apps/v1/namespaces/{NAMESPACE}/deployments"
COLLECTIONS = (f"{CORE}/configmaps", f"{CORE}/secrets")
LABEL = "e2e/write"
INTERVAL_SECONDS = 3


def name(number: int) -> str:
    return f"write-{number}"


def collection(number: int) -> str:
    return COLLECTIONS[number % len(COLLECTIONS)]


def _data(number: int) -> dict[str, str]:
    return {"value": base64.b64encode(f"value {number}".encode()).decode()}


def set_up(client: Client) -> None:
    """Also removes the writes of an earlier test on this cluster."""
    objects = {"/api/v1/namespaces": {"metadata": {"name": NAMESPACE}}, DEPLOYMENTS: yaml.safe_load(deployment("web"))}
    for path, item in objects.items():
        retried(partial(client.api, "POST", path, item, ignore=409))
    for path in COLLECTIONS:
        client.delete(f"{path}?labelSelector={LABEL}")


def _send(client: Client, writes: Writes) -> None:
    number = writes.sent
    writes.sent += 1
    metadata = {"name": name(number), "labels": {LABEL: "true"}}
    client.api("POST", collection(number), {"metadata": metadata, "data": _data(number)})
    writes.present.append(number)


def send_one_of_each(client: Client, writes: Writes) -> None:
    for _path in COLLECTIONS:
        retried(partial(_send, client, writes))


def keep_sending(site: Site, writes: Writes, stop: threading.Event) -> None:
    client = Client(site)
    while not stop.wait(INTERVAL_SECONDS):
        # Credentials change, and machines disappear.
        with suppress(ClusterError, LabError, OSError):
            _send(client, writes)
            continue
        client = Client(site)


def problems(client: Client, writes: Writes) -> Iterator[str]:
    """Every API server is asked, because each has its own cache and encryption keys."""
    for host in client.control_planes:
        items = [item for path in COLLECTIONS for item in client.api_of(host, "GET", path)["items"]]
        found = {item["metadata"]["name"]: item.get("data") for item in items}
        if lost := [number for number in writes.present if found.get(name(number)) != _data(number)]:
            yield f"{host} has lost {len(lost)} of {len(writes.present)} acknowledged writes, first {lost[:10]}"
        if kept := [number for number in writes.absent if name(number) in found]:
            yield f"{host} has {len(kept)} writes that the restored backup cannot have, first {kept[:10]}"
    web = client.api("GET", f"{DEPLOYMENTS}/web")
    if web["status"].get("readyReplicas") != web["spec"]["replicas"]:
        yield f"the Deployment {NAMESPACE}/web has {web['status'].get('readyReplicas', 0)} ready replicas"
