# SPDX-License-Identifier: GPL-3.0-or-later
"""Benchmarks that print ratios with their goals. Both sides are measured in one run on one machine.

    make bench ARGS="NAME..."

certificates  cert_check of a control plane against kubeadm's own check and a loop of x509_certificate_info, and
              of up to 10,000 files: processor time and memory
changes       a changed flag and a new etcd image against the sum of the restarts that they cause, and failed requests
create        create_cluster on bare nodes against a shell script with the same steps (create.sh)
etcd          etcd_snapshot of 1.2 GiB against etcdctl snapshot save, and its test restore against etcdutl
growth        create_cluster, fresh and with nothing to do, by the number of workers
idle          create_cluster with nothing to do against `ansible all -m ping`; also with Ansible's default settings
              and 100 ms of round-trip time
node_facts    one node_facts call per node against `command: true` and `setup`
preflight     the inventory phase of preflight for 1,000 hosts against 100: processor time
rotate_ca     rotate_ca against the sum of the restarts that it causes, and failed requests
scale         create_cluster on hosts that answer with recorded results, against a play of two pings: processor time
              and memory of the controller, with nothing to do and to add one worker
upgrade       upgrade_cluster through the minors of the bundle against the bare kubeadm, drain and kubelet steps
              (upgrade.sh), and its failed requests; plan_upgrade on five nodes against one
version_skew  verdicts and upgrade path of up to 10,000 nodes: processor time and memory

KUBEOPS_BENCH_LAB        changes, idle, rotate_ca: use and change the cluster of this lab instead of creating one
KUBEOPS_BENCH_VARIABLES  changes, idle, rotate_ca: extra variables of that cluster, as JSON
KUBEOPS_BENCH_ROUNDS     create, idle: rounds, of which the median counts (3)
KUBEOPS_BENCH_WORKERS    growth: numbers of workers (2,8,25)
KUBEOPS_BENCH_HOSTS      scale: numbers of hosts (10,100,1000)
"""

from __future__ import annotations

import sys

from tests.e2e.conftest import why_not

from . import certificates, changes, create, etcd, growth, idle, node_facts, preflight, scale, upgrade, version_skew

BENCHMARKS = {
    "certificates": certificates.main,
    "changes": changes.settings,
    "create": create.main,
    "etcd": etcd.main,
    "growth": growth.main,
    "idle": idle.main,
    "node_facts": node_facts.main,
    "preflight": preflight.main,
    "rotate_ca": changes.rotation,
    "scale": scale.main,
    "upgrade": upgrade.main,
    "version_skew": version_skew.main,
}
NEED_A_CLUSTER = ("changes", "create", "growth", "idle", "rotate_ca", "upgrade")


def main(names: list[str]) -> int:
    if set(names) - set(BENCHMARKS):
        print(__doc__)
        return 0 if names == ["--help"] else 2
    for name in names or list(BENCHMARKS):
        if name in NEED_A_CLUSTER and (reason := why_not()):
            print(f"{name}: skipped, {reason}")
        else:
            BENCHMARKS[name]()
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
