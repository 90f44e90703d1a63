# SPDX-License-Identifier: GPL-3.0-or-later
"""Figures of the benchmark of large clusters."""

from __future__ import annotations

import json

from tests.benchmarks.scale import Run, inventory, read, verdicts


def test_figures_against_goals() -> None:
    tasks = [["kubeops.cluster.preflight", 3.0], ["ansible.builtin.setup", 9.0], ["kubeops.cluster.preflight", 4.0]]
    many = read(json.dumps({"tasks": tasks, "mib": 401}), 450.0)
    assert many.preflight == 7.0
    few, slow = Run(8.0, {}, 70), Run(17.0, {}, 90)
    lines = verdicts({10: few, 1000: many}, {10: few, 1000: slow}, Run(300.0, {}, 90))
    assert [line.rpartition(" ")[2] for line in lines] == ["met", "MISSED", "met", "MISSED"]


def test_every_host_has_an_address_of_its_own() -> None:
    groups = inventory(1000, new=True)["all"]["children"]
    addresses = [host["ansible_host"] for group in groups.values() for host in group["hosts"].values()]
    assert len(addresses) == len(set(addresses)) == 1001
