# SPDX-License-Identifier: GPL-3.0-or-later
"""Ends an outage as an operator would: runs diagnose_cluster, and pastes what it prints into a shell."""

from __future__ import annotations

import json
import os
import re
import shlex
import subprocess
import sys
import time
from pathlib import Path

from .cluster import REPO, Cluster
from .faults import KUBECTL
from .outages import AGNHOST, Outage, until

MAX_COMMANDS = 2
LOOKUP = "until nslookup kubernetes.default.svc.cluster.local; do sleep 1; done"


def pasted(cluster: Cluster, line: str, log: Path) -> str:
    """Run a line in a shell on the controller, and return its output."""
    environment = {**cluster.environment, "PATH": f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}"}
    started = time.monotonic()
    with log.open("w") as output:
        done = subprocess.run(
            ["bash", "-c", line], cwd=REPO, env=environment, check=False,
            stdin=subprocess.DEVNULL, stdout=output, stderr=subprocess.STDOUT,
        )  # fmt: skip
    print(f"{time.monotonic() - started:4.0f} s  {line}")
    assert done.returncode == 0, f"{line}\n{log.read_text()[-4000:]}"
    return log.read_text()


def printed(output: str, label: str) -> list[str]:
    """The commands after this label. The last screen may repeat them."""
    return re.findall(rf"^   {label}: (.*)$", output.partition("\nRESULT *")[0], re.MULTILINE)


def require_new_pod(cluster: Cluster) -> None:
    """A Job needs the API, the controller manager, the scheduler and a kubelet. Its pod needs a Service and DNS."""
    name = f"lookup-{time.monotonic_ns()}"
    until(cluster, "cp1", f"{KUBECTL} create job {name} --image={AGNHOST} -- sh -c {shlex.quote(LOOKUP)}")
    until(cluster, "cp1", f"{KUBECTL} wait --for=condition=Complete job/{name}", 180)
    cluster.kubectl("cp1", f"delete job {name}")


def require_healthy(cluster: Cluster) -> None:
    """Components are asked directly, because the status of a mirror pod can lag by 90 s."""
    for node in cluster.inventory_data()["all"]["children"]["control_plane"]["hosts"]:
        servers = [f"https://{cluster.address(node)}:6443", "https://127.0.0.1:10257", "https://127.0.0.1:10259"]
        for server in servers:
            until(cluster, node, f"{KUBECTL} --insecure-skip-tls-verify --server {server} get --raw /healthz")
    until(cluster, "cp1", f"{KUBECTL} wait --for=condition=Ready nodes --all")
    until(cluster, "cp1", f"{KUBECTL} -n kube-system wait --for=condition=Ready pods -l k8s-app")


def end(cluster: Cluster, outage: Outage, directory: Path) -> None:
    """Cause the outage, and end it with the printed commands alone. What can be undone is undone and done again."""
    require_healthy(cluster)
    steps = outage.steps(cluster)
    time.sleep(next(steps))
    variables, dest = directory / "variables.json", directory / "causes.json"
    variables.write_text(json.dumps({**cluster.variables(), "etcd_rescue_directory": str(directory)}))
    diagnose = ["ansible-playbook", "-i", str(cluster.inventory), "kubeops.cluster.diagnose_cluster"]
    line = shlex.join([*diagnose, "-e", f"@{variables}", "-e", f"diagnose_cluster_dest={dest}"])
    output = pasted(cluster, line, directory / "diagnosis.log")
    shown = output.partition("Result - show the causes")[2]
    print(shown.partition("PLAY RECAP")[0])
    assert not re.search(r"changed=[1-9]", output)
    roots = [cause for cause in json.loads(dest.read_text()) if cause["commands"] or cause["inspect"]]
    assert tuple(cause["rule"] for cause in roots)[: len(outage.rules)] == outage.rules
    assert outage.names in " ".join(shown.split())
    commands = printed(shown, "Run")
    assert len(commands) <= MAX_COMMANDS and bool(commands) != bool(outage.by_hand)
    if outage.by_hand:
        pasted(cluster, printed(shown, "Inspect")[0], directory / "inspect.log")
        for node, script in outage.by_hand.items():
            cluster.sh(node, script)
    for number, command in enumerate(commands):
        pasted(cluster, command, directory / f"command-{number}.log")
    require_new_pod(cluster)
    for cause in (cause for cause in roots if cause["undo"]):
        for command in (cause["undo"], *cause["commands"]):
            pasted(cluster, command, directory / "undo.log")
    next(steps, None)
    require_healthy(cluster)
