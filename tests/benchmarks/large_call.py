# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs one subject of the benchmark large in a process of its own: large_call.py ROOT SUBJECT, with options on stdin.

The paths of a node are moved below ROOT, and the costs are written to ROOT/costs.json.
"""

from __future__ import annotations

import atexit
import http.client
import importlib
import json
import re
import resource
import sys
import time
from pathlib import Path
from typing import Any

PLUGINS = "ansible_collections.kubeops.cluster.plugins"
CPU_LIMIT_SECONDS = 90


def load(name: str) -> Any:
    return importlib.import_module(f"{PLUGINS}.{name}")


def move_paths(root: Path) -> None:
    paths = load("module_utils._core.paths")
    for name, value in list(vars(paths).items()):
        if name.isupper() and isinstance(value, str) and value.startswith("/"):
            setattr(paths, name, f"{root}{value}")
    paths.CRI_SOCKETS = {name: f"{root}{value}" for name, value in paths.CRI_SOCKETS.items()}


def count_bytes() -> list[int]:
    sizes: list[int] = []
    read = http.client.HTTPResponse.read

    def counted(response: http.client.HTTPResponse, amount: int | None = None) -> bytes:
        sizes.append(len(body := read(response, amount)))
        return body

    http.client.HTTPResponse.read = counted  # type: ignore[method-assign, assignment]
    return sizes


def simulation() -> dict[str, Any]:
    """As the plan of an upgrade that drains one node after the other."""
    facts, predict = (load(f"module_utils._kube.drain.{name}") for name in ("facts", "predict"))
    seen = facts.seen(json.load(sys.stdin)["ANSIBLE_MODULE_ARGS"])
    found = predict.blockers(seen, [[node.name] for node in seen.nodes], predict.Accepted())
    return {"blockers": [(blocker.rule, blocker.pod) for blocker in found]}


def rotate_ca(client: Any) -> None:
    """Its four lists of all pods. The nodes' keys and the times of publication are made up."""
    publish, tokens, model, operated = (
        load(f"module_utils._operations.ca_rotation.{name}") for name in ("publish", "tokens", "model", "operator_pods")
    )
    published = {item["metadata"]["name"]: publish.NEVER for item in client.items("/api/v1/namespaces")}
    load("modules.ca_publish")._refusals(client, "all", operated.Restart(client, published, 0, 1).observe())
    publish.left_behind(client, "all", published)
    tokens.legacy([], client.each(tokens.LIVE_PODS), model.SigningKey())


def migrate_cluster(client: Any) -> None:
    sides = {"old": "10.1.0.0/16", "new": "10.200.0.0/14"}
    entry = {name: {"plugin": "bridge", "subnets": [subnet]} for name, subnet in sides.items()}
    settings = {"entry": entry, "forward": True, "masks": {}}
    load("module_utils._operations.migration.network_cluster").require_unused(None, client, settings)


def runtime_classes(client: Any) -> None:
    changes = load("module_utils._host.runtime.classes").Changes(unused=["gvisor"])
    load("module_utils._modules.runtime_classes")._require_unused(client, changes)


def check_fleet(client: Any) -> None:
    load("plugin_utils._operations.fleet.probe")._budgets(client)


# The parts of playbooks that list all pods, in modules that need more of a node than this benchmark has.
PARTS = {part.__name__: part for part in (rotate_ca, migrate_cluster, runtime_classes, check_fleet)}


def main(root: Path, subject: str) -> None:
    resource.setrlimit(resource.RLIMIT_CPU, (CPU_LIMIT_SECONDS, CPU_LIMIT_SECONDS))
    move_paths(root)
    sizes = count_bytes()

    def report() -> None:
        # ru_maxrss would include the parent's memory before exec.
        (kib,) = re.findall(r"VmHWM:\s*(\d+)", Path("/proc/self/status").read_text())
        costs = {"MiB": int(kib) / 1024, "CPU s": time.process_time(), "MB read": sum(sizes) / 1e6}
        (root / "costs.json").write_text(json.dumps(costs))

    atexit.register(report)
    if subject == "simulation":
        print(json.dumps(simulation()))
    elif subject in PARTS:
        with load("module_utils._kube.api").admin() as client:
            PARTS[subject](client)
        print("{}")
    elif subject == "diagnosis":  # the part of node_evidence that reads the API
        print(json.dumps(load("module_utils._health.diagnosis.api_server").collect()))
    else:
        load(f"modules.{subject}").main()


if __name__ == "__main__":
    main(Path(sys.argv.pop(1)), sys.argv.pop(1))  # AnsibleModule reads the arguments that are left
