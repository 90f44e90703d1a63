# SPDX-License-Identifier: GPL-3.0-or-later
"""Benchmarks that print ratios with their goals. Both sides are measured in one run on one machine.

    make bench ARGS="NAME..."

certificates  cert_check of a control plane against kubeadm's own check and a loop of x509_certificate_info, and
              of up to 10,000 files: processor time and memory
changes       a changed flag and a new etcd image against the sum of the restarts that they cause, and failed requests
create        create_cluster on bare nodes against a shell script with the same steps (create.sh)
diagnosis     diagnose_cluster against that of an earlier commit, on a healthy cluster and with three faults
etcd          etcd_snapshot of 1.2 GiB against etcdctl snapshot save, and its test restore against etcdutl
fleet         check_fleet with 50 contexts against one, and its memory for a cluster with 5,000 Nodes
growth        create_cluster, fresh and with nothing to do, by the number of workers
idle          create_cluster with nothing to do against `ansible all -m ping`; also with Ansible's default settings
              and 100 ms of round-trip time
large         the modules that read pods, against a real API server with 50 and 500 busy nodes: memory, processor time,
              bytes read and wall time (pass "healthy"). It needs 4 GiB of memory. Then the same with a worker that is
              down and with API errors ("outage"), and the controller's processor time for each batch, with 30 and 200
              simulated hosts ("hosts")
migrate       migrate_cluster to another pod subnet and to Calico against patch_nodes with reboots, and failed requests
node_facts    one node_facts call per node against `command: true` and `setup`
preflight     the inventory phase of preflight for 1,000 hosts against 100: processor time
plan_upgrade  plan_upgrade on five nodes against one
rebuild       rebuild_cluster on three new machines against the creation of the same control plane
rotate_ca     rotate_ca against the sum of the restarts that it causes, and failed requests
scale         create_cluster on hosts that answer with recorded results, against a play of two pings: processor time
              and memory of the controller, with nothing to do and to add one worker
upgrade       upgrade_cluster by one minor version on four nodes against the bare kubeadm, drain and kubelet steps
              (upgrade.sh), and failed requests
upgrade_old   the same by up to five minor versions, on two nodes. It needs a bundle with these versions and crictl
version_skew  verdicts and upgrade path of up to 10,000 nodes: processor time and memory

They run in the given order, and a failure does not stop the next one. Name "create idle changes rotate_ca" in a row:
they then share one cluster. The output of each run on a cluster is kept in .build/benchmarks.

KUBEOPS_E2E_VERSIONS     the Kubernetes version, which is the target of an upgrade (the newest of the bundle)
KUBEOPS_E2E_KEEP         leave the last nodes in the lab "bench"
KUBEOPS_BENCH_LAB        changes, diagnosis, idle, migrate, rotate_ca: use and change this lab's cluster, not a new one
KUBEOPS_BENCH_VARIABLES  changes, diagnosis, idle, migrate, rotate_ca: extra variables of that cluster, as JSON
KUBEOPS_BENCH_ROUNDS     create, idle, plan_upgrade: rounds, of which the median counts (3)
KUBEOPS_BENCH_WORKERS    growth: numbers of workers (2,8,25)
KUBEOPS_BENCH_NODES      large: numbers of nodes, multiples of 50 (50,500)
KUBEOPS_BENCH_PASSES     large: the passes to run (healthy,outage,hosts)
KUBEOPS_BENCH_COMMIT     large: also measure this commit
KUBEOPS_BENCH_HOSTS      scale, large: numbers of hosts (10,100,1000 and 30,200)
"""

from __future__ import annotations

import contextlib
import io
import sys
import time
import traceback

from tests.e2e.conftest import why_not

from . import (
    certificates,
    changes,
    create,
    diagnosis,
    etcd,
    fleet,
    growth,
    idle,
    large,
    migrate,
    node_facts,
    preflight,
    rebuild,
    scale,
    upgrade,
    version_skew,
)
from .nodes import Lab

ON_A_CLUSTER = {
    "create": create.main,
    "diagnosis": diagnosis.main,
    "idle": idle.main,
    "changes": changes.settings,
    "rotate_ca": changes.rotation,
    "migrate": migrate.main,
    "upgrade": upgrade.main,
    "upgrade_old": upgrade.whole_way,
    "plan_upgrade": upgrade.plan,
    "growth": growth.main,
    "rebuild": rebuild.main,
}
OTHERS = {
    "certificates": certificates.main,
    "etcd": etcd.main,
    "fleet": fleet.main,
    "large": large.main,
    "node_facts": node_facts.main,
    "preflight": preflight.main,
    "scale": scale.main,
    "version_skew": version_skew.main,
}


def run(name: str, lab: Lab) -> None:
    if name in OTHERS:
        lab.close()
        OTHERS[name]()
    elif reason := why_not():
        print(f"{name}: skipped, {reason}")
    else:
        ON_A_CLUSTER[name](lab)


def main(names: list[str]) -> int:
    known = [*OTHERS, *ON_A_CLUSTER]
    if set(names) - set(known):
        print(__doc__)
        return 0 if names == ["--help"] else 2
    failed = []
    with contextlib.closing(Lab()) as lab:
        for name in names or known:
            print(f"\n== {name}, at {time.strftime('%H:%M:%S')}")
            try:
                run(name, lab)
            except Exception:
                traceback.print_exc()
                failed.append(name)
                lab.close()
    if failed:
        print(f"failed: {', '.join(failed)}")
    return 1 if failed else 0


if __name__ == "__main__":
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(line_buffering=True)
    sys.exit(main(sys.argv[1:]))
