# SPDX-License-Identifier: GPL-3.0-or-later
"""Every handler of runc's type gets the cgroup driver, however its options are written."""

from __future__ import annotations

import sys

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.migration import runtime_settings

if sys.version_info >= (3, 11):
    import tomllib
else:
    import tomli as tomllib

CRI = "io.containerd.grpc.v1.cri"
AT = f'plugins."{CRI}".containerd.runtimes'
TYPE = 'runtime_type = "io.containerd.runc.v2"'
RUNC = f"[{AT}.runc]\n  {TYPE}\n[{AT}.runc.options]\n  SystemdCgroup = false\n"
KATA = f'[{AT}.kata]\n  runtime_type = "io.containerd.kata.v2"\n'
BINARY = 'BinaryName = "/usr/bin/nvidia-container-runtime"'
NVIDIA = [
    f"[{AT}.nvidia]\n  {TYPE}\n[{AT}.nvidia.options]\n  {BINARY}\n",
    f"[{AT}.'nvidia'] # GPUs\n  {TYPE}\n  [{AT}.nvidia.options]\n  # SystemdCgroup = false\n  {BINARY}",
    f"[{AT}.nvidia]\n  {TYPE}\n  options = {{ {BINARY} }}\n",
    f"[{AT}.nvidia]\n  {TYPE}\n  options = {{ {BINARY}, SystemdCgroup = false }}\n",
    f"[{AT}.nvidia]\n  {TYPE}\n  options = {{}}\n",
    f"[{AT}.nvidia]\n  {TYPE}\n  options.{BINARY}\n",
    f"[{AT}.nvidia]\n  {TYPE}",
]


def handlers(text):
    return tomllib.loads(text)["plugins"][CRI]["containerd"]["runtimes"]


@pytest.mark.parametrize("nvidia", NVIDIA)
def test_there_and_back(nvidia):
    text = f"version = 2\n{RUNC}{KATA}{nvidia}"
    assert runtime_settings.has_driver("containerd", [text])
    for driver in ("systemd", "cgroupfs"):
        expected = handlers(text)
        for name in ("runc", "nvidia"):
            expected[name].setdefault("options", {})["SystemdCgroup"] = driver == "systemd"
        text = runtime_settings.runtime_with_driver("containerd", text, driver)
        assert handlers(text) == expected
        assert runtime_settings.runtime_with_driver("containerd", text, driver) == text


@pytest.mark.parametrize("text", [NVIDIA[0], f"[{AT}]\n  nvidia = {{ {TYPE} }}\n{RUNC}"])
def test_a_handler_that_would_keep_cgroupfs_is_noticed(text):
    assert not runtime_settings.has_driver("containerd", [text])


def test_another_spelling_of_the_key_is_changed_and_not_repeated():
    text = runtime_settings.runtime_with_driver("containerd", RUNC.replace("Systemd", "systemd"), "systemd")
    assert handlers(text)["runc"]["options"] == {"systemdCgroup": True}
