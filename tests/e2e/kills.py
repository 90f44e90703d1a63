# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs whose controller is killed at named tasks, so that a failure can be repeated."""

from __future__ import annotations

from .cluster import Cluster

# The task is then running on the nodes.
SECONDS_INTO_TASK = 1.0
# Playbook -> words in the names of tasks, in the order of a run. A unit test checks that these tasks exist.
TASKS = {
    "create_cluster": (
        "Binaries, CNI plugins and images",
        "Initialise the cluster",
        "Join as a control plane",
        "Join as a worker",
        "Start test pods on each node",
    ),
    "add_nodes": ("Binaries, CNI plugins and images", "Join as a control plane"),
    "upgrade_cluster": ("Upgrade the control plane", "Drain the node", "Uncordon the node"),
    "patch_nodes": ("Drain the node", "Install the newest packages", "Reboot", "Uncordon the node"),
    "migrate_cluster": (
        "Apply its manifest beside the old network",
        "Restart the node's remaining pods",
        "Delete the old pod network's objects",
    ),
    "remove_node": ("Drain the node", "Remove the etcd member", "Delete the Node object"),
    "replace_control_plane": ("Remove the etcd member", "Delete the Node object", "Join as a control plane"),
    "take_over_cluster": ("Restart the kubelet with", "Replace the etcd service", "Point the API server"),
    "reset_cluster": ("Remove Kubernetes",),
}


def killed_and_completed(cluster: Cluster, playbook: str, /, *options: str, **extra: object) -> None:
    """Kill one run at each of the playbook's TASKS. The run after them must succeed without help."""
    killed = []
    for task in TASKS[playbook]:
        finished = cluster.run_killed_in(task, SECONDS_INTO_TASK, playbook, extra, options)
        print(f"{playbook} at {task!r}: {'killed' if finished is None else 'the run ended first'}")
        assert finished is None or finished.rc == 0, finished.tail()
        killed.append(finished is None)
    assert any(killed), f"No run of {playbook} reached one of these tasks: {TASKS[playbook]}"
    run = cluster.run(*options, playbook=playbook, extra=extra)
    assert run.rc == 0, run.tail()
