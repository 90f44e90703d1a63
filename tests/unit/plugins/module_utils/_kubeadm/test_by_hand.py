# SPDX-License-Identifier: GPL-3.0-or-later
"""Manual edits of a manifest are distinguished from kubeadm's output, and are never removed silently."""

from __future__ import annotations

from typing import Any

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import by_hand, drift, live_settings_probe
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm.by_hand import Settings
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm.drift import Live
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm.generate import Generated

MANIFEST = """\
apiVersion: v1
kind: Pod
metadata:
  labels:
    component: kube-apiserver
    tier: control-plane
  name: kube-apiserver
  namespace: kube-system
spec:
  containers:
  - command:
    - kube-apiserver
    - --advertise-address=10.0.0.{node}
    - --enable-admission-plugins={plugins}
{flags}    image: registry.k8s.io/kube-apiserver:v1.36.3
    name: kube-apiserver
    volumeMounts:
    - mountPath: /etc/kubernetes/pki
      name: k8s-certs
      readOnly: true
{mounts}  hostNetwork: true
  volumes:
  - hostPath:
      path: /etc/kubernetes/pki
      type: DirectoryOrCreate
    name: k8s-certs
{volumes}status: {{}}
"""
MOUNT = "    - mountPath: /etc/oidc\n      name: oidc\n      readOnly: true\n"
VOLUME = "  - hostPath:\n      path: /etc/oidc\n    name: oidc\n"
OIDC = {"name": "oidc", "hostPath": "/etc/oidc", "mountPath": "/etc/oidc", "readOnly": True, "pathType": ""}


def manifest(*flags: str, node: int = 1, plugins: str = "NodeRestriction", oidc: bool = False) -> str:
    lines = "".join(f"    - --{flag}\n" for flag in flags)
    volume = (MOUNT, VOLUME) if oidc else ("", "")
    return MANIFEST.format(node=node, plugins=plugins, flags=lines, mounts=volume[0], volumes=volume[1])


def found(*live: str, generated: tuple[str, ...] = (manifest(),)) -> dict[str, Any]:
    pods = []
    for number, text in enumerate(live, 1):
        pod = yaml.safe_load(text)
        pod["spec"]["nodeName"] = f"cp{number}"
        pods.append(pod)
    return live_settings_probe.manual_settings(pods, [{"kube-apiserver": text} for text in generated], "v1.36.3")


@pytest.mark.parametrize(
    ("live", "flags", "volumes"),
    [
        pytest.param(manifest(), {}, {}, id="as kubeadm writes it"),
        pytest.param(manifest(node=2), {}, {}, id="another node has another address"),
        pytest.param(manifest("client-ca-file=/etc/kubernetes/ssl/ca-signing.crt"), {}, {}, id="a CA rotation"),
        pytest.param(manifest("event-ttl=3h"), {"event-ttl": ["3h"]}, {}, id="a flag more"),
        pytest.param(
            manifest(plugins="NodeRestriction,AlwaysPullImages"),
            {"enable-admission-plugins": ["NodeRestriction,AlwaysPullImages"]},
            {},
            id="another value",
        ),
        pytest.param(manifest("v=1", "v=2"), {"v": ["1", "2"]}, {}, id="a flag twice"),
        pytest.param(
            manifest("oidc-ca-file=/etc/oidc/ca.crt", oidc=True),
            {"oidc-ca-file": ["/etc/oidc/ca.crt"]},
            {"oidc": OIDC},
            id="a volume",
        ),
    ],
)
def test_what_was_written_by_hand(live: str, flags: dict[str, Any], volumes: dict[str, Any]) -> None:
    expected = {"cp1": {"kube-apiserver": {"flags": flags, "volumes": volumes}}} if flags or volumes else {}
    assert found(live) == expected


def test_a_flag_that_patches_set_is_not_by_hand() -> None:
    patched = manifest("v=4")
    assert found(patched, generated=(manifest(), patched)) == {}


def test_another_version_cannot_be_compared() -> None:
    assert found(manifest("gone=1").replace("v1.36.3", "v1.35.6")) == {}


TTL = {"cp1": {"kube-apiserver": Settings({"event-ttl": ["3h"]})}}


@pytest.mark.parametrize(
    ("wanted", "live", "node", "refused", "steps"),
    [
        pytest.param(manifest(), manifest("event-ttl=3h"), "cp1", False, 0, id="nothing else changes"),
        pytest.param(manifest("v=2"), manifest("event-ttl=3h"), "cp1", True, 1, id="something else changes"),
        pytest.param(manifest("v=2"), manifest(), "cp2", True, 1, id="it changes on another node first"),
        pytest.param(manifest(), manifest(), "cp2", False, 0, id="another node has it and nothing changes"),
        pytest.param(manifest("event-ttl=3h"), manifest("event-ttl=3h"), "cp1", False, 0, id="it became a setting"),
    ],
)
def test_a_manifest_with_more(wanted: str, live: str, node: str, refused: bool, steps: int) -> None:
    now = Live(manifests={"kube-apiserver": live})
    kept = drift.leave_manual(Generated(manifests={"kube-apiserver": wanted}), now, TTL, node)
    planned = drift.plan(kept, now)
    assert len(planned.steps) == steps
    refusals = drift.refuse_losing(planned, TTL)
    assert bool(refusals) is refused
    if refusals:
        assert "kube-apiserver on cp1: --event-ttl=3h" in refusals[0].evidence


def test_the_order_of_flags_is_no_difference() -> None:
    one, other = manifest("a=1", "b=2"), manifest("b=2", "a=1")
    assert not drift.plan(Generated(manifests={"kube-apiserver": one}), Live({"kube-apiserver": other})).changed
    twice, turned = manifest("a=1", "a=2"), manifest("a=2", "a=1")
    assert drift.plan(Generated(manifests={"kube-apiserver": twice}), Live({"kube-apiserver": turned})).changed


def test_all_control_planes_together() -> None:
    other = {"cp2": {"kube-apiserver": Settings({"v": ["2"]}, {"oidc": OIDC})}}
    assert by_hand.together({**TTL, **other}) == {
        "kube-apiserver": Settings({"event-ttl": ["3h"], "v": ["2"]}, {"oidc": OIDC})
    }


@pytest.mark.parametrize(
    ("runs", "gets", "refused"),
    [
        ("pki/ca-signing", "pki/ca", True),
        ("ssl/ca-signing", "ssl/ca", True),
        ("pki/ca-signing", "pki/ca-signing", False),
        ("pki/own-ca-signing", "pki/ca", False),
        ("pki/own/ca-signing", "pki/ca", False),
        ("pki/ca", "pki/ca", False),
    ],
)
def test_the_flags_of_an_unfinished_rotation_stay(runs: str, gets: str, refused: bool) -> None:
    live, wanted = (
        {"kube-controller-manager": manifest(f"cluster-signing-cert-file=/etc/kubernetes/{name}.crt")}
        for name in (runs, gets)
    )
    found = drift.refuse_rotation(Generated(manifests=wanted), Live(manifests=live))
    assert [one.rule for one in found] == (["rotation.unfinished"] if refused else [])


ENV = "    env:\n    - name: {}\n      value: secret\n    image:"


@pytest.mark.parametrize(
    ("old", "new", "others"),
    [
        ("    image:", ENV.format("GODEBUG"), ["env GODEBUG"]),
        ("    image:", ENV.format("HTTPS_PROXY"), []),
        ("  hostNetwork:", "  - image: kms:1\n    name: kms\n  hostNetwork:", ["container kms"]),
        ("  volumes:\n", "  volumes:\n  - emptyDir: {}\n    name: socket\n", ["volume socket"]),
        ("    image:", "    securityContext:\n      runAsUser: 9\n    image:", ["securityContext.runAsUser"]),
        ("  hostNetwork:", "  dnsPolicy: ClusterFirst\n  securityContext: {}\n  hostNetwork:", []),
    ],
)
def test_edits_that_only_a_patch_can_keep(old: str, new: str, others: list[str]) -> None:
    edited = manifest().replace(old, new)
    manual, live = by_hand.read(found(edited)), Live({"kube-apiserver": edited})
    assert by_hand.lines(manual) == [f"kube-apiserver on cp1: {name}" for name in others]
    kept = by_hand.read(by_hand.not_keepable(manual))
    refusals = drift.refuse_losing(drift.plan(Generated({"kube-apiserver": manifest()}), live), kept)
    assert ["kubeops_patches" in refused.fix for refused in refusals] == [True] * len(others)
    patched = Generated({"kube-apiserver": manifest("v=2").replace(old, new)})
    assert not drift.refuse_losing(drift.plan(patched, live), kept)


KMS = "  - image: kms:1\n    name: kms\n    volumeMounts:\n" + MOUNT + "  hostNetwork: true\n  volumes:\n" + VOLUME


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("    image:", ENV.format("GODEBUG")),
        ("  hostNetwork: true\n  volumes:\n", KMS),
        ("  volumes:\n", "  volumes:\n  - emptyDir: {}\n    name: socket\n"),
        ("    image:", "    securityContext:\n      runAsUser: 9\n    image:"),
        ("  hostNetwork:", "  hostAliases:\n  - ip: 10.0.0.9\n  hostNetwork:"),
    ],
)
@pytest.mark.parametrize("flags", [(), ("v=2",)])
def test_such_edits_stop_only_a_run_that_changes_the_component(old: str, new: str, flags: tuple[str, ...]) -> None:
    edited = manifest().replace(old, new)
    manual, live = by_hand.read(found(edited)), Live({"kube-apiserver": edited})
    planned = drift.plan(drift.leave_manual(Generated({"kube-apiserver": manifest(*flags)}), live, manual, "cp1"), live)
    assert len(planned.steps) == len(drift.refuse_losing(planned, manual)) == len(flags)


def test_a_patch_changes_the_value_of_a_manual_variable() -> None:
    edited = manifest().replace("    image:", ENV.format("GODEBUG"))
    assert not by_hand.same(edited, edited.replace("secret", "other"), Settings(others=["env GODEBUG"]))
