# SPDX-License-Identifier: GPL-3.0-or-later
"""Controllers that die at random moments. KUBEOPS_E2E_SEED repeats the moments of an earlier run."""

from __future__ import annotations

import os
import random

from .cluster import Cluster

SEED = int(os.environ.get("KUBEOPS_E2E_SEED", "0")) or random.SystemRandom().randrange(1, 10**6)
MOMENTS = random.Random(SEED)


def killed_and_completed(cluster: Cluster, playbook: str, kills: int, latest: float = 60.0, /, **extra: object) -> None:
    """Each run is killed somewhere and followed by the next; the last one is let through, and has to need no help."""
    for __ in range(kills):
        moment = round(MOMENTS.uniform(5.0, latest), 1)
        finished = cluster.run_killed(moment, playbook, extra)
        print(f"{playbook} killed after {moment} s (seed {SEED}){'' if finished is None else ': it had ended'}")
        assert finished is None or finished.rc == 0, finished.tail()
    run = cluster.run(playbook=playbook, extra=extra)
    assert run.rc == 0, run.tail()
