# SPDX-License-Identifier: GPL-3.0-or-later
"""The kubelet's flags are read as systemd passes them."""

from __future__ import annotations

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._health.upgrade import settings
from ansible_collections.kubeops.cluster.plugins.module_utils._host.systemd import environment
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import kubelet_flags

UNIT = """ExecStart={ path=/usr/bin/kubelet ; argv[]=/usr/bin/kubelet $KUBELET_KUBEADM_ARGS $EXTRA ; pid=1 }
Environment="EXTRA=--feature-gates=Overridden=true --v=2"
EnvironmentFiles=/var/lib/kubelet/kubeadm-flags.env (ignore_errors=yes)
EnvironmentFiles=/etc/default/kubelet (ignore_errors=yes)
"""


@pytest.mark.parametrize(
    "text",
    [
        "EXTRA=--feature-gates=CPUManager=true",
        'EXTRA=--node-ip=192.0.2.21 --feature-gates="CPUManager=true"\n',
        "EXTRA=--feature-gates 'CPUManager=true'\r\n",
        'EXTRA="--feature-gates=\\"CPUManager=true\\""',
        "  EXTRA = '--v=2\n  --feature_gates=\"CPUManager=1\"'",
        'EXTRA="--v=2 " --feature-gates=CPU\\\nManager=true',
        "EXTRA=--feature-gates=A=true\nEXTRA=--feature-gates=CPUManager=true\n; EXTRA=\n# it's off\nexport EXTRA=\n",
    ],
)
def test_gates_however_they_are_written(text):
    assert settings.kubelet_gates([], settings.kubelet_options("", [UNIT, text])) == {"CPUManager": True}


def test_written_flags_are_read_back():
    flags = ["--node-labels=a=b c", '--x="it\'s"', "--y=back\\slash $HOME", "--switch"]
    assert environment.flags_in(kubelet_flags.as_file(flags)) == flags


@pytest.mark.parametrize("value", ["=pause:3", '=\\"pause:3\\"', " 'pause:3'"])
def test_a_flag_is_removed_with_its_quotes(value):
    text = f'KUBELET_KUBEADM_ARGS="--image{value} --v=2"\n'
    assert kubelet_flags.without(text, ["image"]) == 'KUBELET_KUBEADM_ARGS="--v=2"\n'
