# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Swap stays off after a reboot, whatever turns it on."""

from __future__ import annotations

from dataclasses import replace

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._host.kernel.swap import (
    DROP_IN,
    DROP_IN_TEXT,
    FSTAB,
    TARGET,
    Swap,
    parse_swaps,
    stops_kubelet,
    tolerate,
    turn_off,
    without_swap,
)

LINE = "/dev/vda2 none swap sw 0 0\n"
MASK, GUARD = ("mask", TARGET), ("write", DROP_IN)
OFF = Swap(fstab=without_swap(LINE), generated=("dev-vda2.swap",), target_masked=True, drop_in=DROP_IN_TEXT)


@pytest.mark.parametrize(
    ("seen", "steps"),
    [
        pytest.param(Swap(fstab="/dev/vda1 / ext4 defaults 0 1\n"), [], id="no swap"),
        pytest.param(OFF, [], id="second run"),
        pytest.param(
            Swap(("/dev/vda2",), LINE), [MASK, GUARD, ("write", FSTAB), ("swapoff", "/dev/vda2")], id="partition"
        ),
        pytest.param(Swap(fstab=OFF.fstab, generated=OFF.generated), [MASK, GUARD], id="only fstab was edited"),
        pytest.param(
            Swap(("/var/swap",), enabled=("dphys-swapfile.service",)),
            [MASK, ("disable", "dphys-swapfile.service"), GUARD, ("swapoff", "/var/swap")],
            id="service",
        ),
        pytest.param(replace(OFF, target_masked=False), [MASK], id="unmasked by hand"),
    ],
)
def test_turn_off(seen, steps):
    assert [(step.action, step.target) for step in turn_off(seen)] == steps


def test_the_drift_report_names_the_unit_and_the_consequence():
    first = next(turn_off(Swap(generated=OFF.generated)))
    assert "dev-vda2.swap would turn swap on at the next boot" in first.reason


def test_tolerate_undoes_only_our_own_changes():
    assert [(step.action, step.target) for step in tolerate(OFF)] == [("unmask", TARGET), ("remove", DROP_IN)]
    assert not list(tolerate(Swap(("/dev/vda2",), LINE, target_masked=True)))


def test_fstab_keeps_everything_but_swap():
    text = "# <file system>\nUUID=1 / ext4 defaults 0 1\nUUID=2 none\tswap sw 0 0\n#/old none swap sw 0 0\n"
    changed = without_swap(text)
    assert changed.splitlines()[2] == "# swap off (kubeops.cluster): UUID=2 none\tswap sw 0 0"
    assert without_swap(changed) == changed
    assert [line for index, line in enumerate(changed.splitlines()) if index != 2] == [
        line for index, line in enumerate(text.splitlines()) if index != 2
    ]


def test_proc_swaps():
    header = "Filename\t\t\t\tType\t\tSize\t\tUsed\t\tPriority\n"
    assert parse_swaps(header) == ()
    assert parse_swaps(header + "/dev/sda2   partition\t100\t0\t-2\n/a\\040b  file 1 0 -3\n") == ("/dev/sda2", "/a b")


@pytest.mark.parametrize(
    ("seen", "kubelet", "expected"),
    [
        (Swap(generated=("dev-vda2.swap",)), "kind: KubeletConfiguration\n", ("dev-vda2.swap",)),
        (Swap(fstab="/swapfile none swap sw 0 0\n"), "failSwapOn: true\n", ("/swapfile",)),
        (Swap(fstab="/swapfile none swap sw,noauto 0 0\n"), "", ()),
        (Swap(generated=("dev-vda2.swap",)), "a: b\nfailSwapOn: false\n", ()),
        (Swap(generated=("dev-vda2.swap",)), "KUBELET_EXTRA_ARGS=--fail-swap-on=false\n", ()),
        (Swap(enabled=("zramswap.service",)), "#KUBELET_EXTRA_ARGS=--fail-swap-on=false\n", ("zramswap.service",)),
        (Swap(enabled=("zramswap.service",), drop_in=DROP_IN_TEXT), "", ()),
    ],
)
def test_swap_that_stops_the_kubelet_after_a_reboot(seen: Swap, kubelet: str, expected: tuple[str, ...]) -> None:
    assert stops_kubelet(seen, kubelet) == expected
