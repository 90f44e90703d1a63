# SPDX-License-Identifier: GPL-3.0-or-later
"""What the last steps of a take-over would lose is refused by its plan."""

from __future__ import annotations

from contextlib import nullcontext
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import paths
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm.by_hand import Settings
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm.generate import Generated
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.endpoint.plan import Wanted
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.take_over import settings
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.take_over.model import Request

ENV = "    env:\n    - name: GODEBUG\n      value: x\n"
PROXY = "mode: ipvs\n"


def pod(*flags: str, more: str = "") -> str:
    command = "".join(f"    - --{flag}\n" for flag in flags)
    return f"spec:\n  containers:\n  - command:\n    - kube-apiserver\n{command}{more}    name: kube-apiserver\n"


THEIRS, OURS = "etcd-certfile=/etc/ssl/etcd/node.pem", "etcd-certfile=/etc/kubernetes/pki/client.crt"
CASES: dict[str, tuple[str, str, dict[str, Any], str]] = {
    "only the way to etcd": (pod(THEIRS), pod(OURS), {}, ""),
    "a protective flag": (pod(THEIRS, "profiling=false"), pod(OURS), {}, "removes --profiling"),
    "its accepted loss": (pod(THEIRS, "profiling=false"), pod(OURS), {"accepted": True}, ""),
    "a ConfigMap": (pod(THEIRS), pod(OURS), {"proxy": "nodePortAddresses:\n- primary\n"}, "nodePortAddresses"),
    "other patches": (pod(THEIRS, more=ENV), pod(OURS), {"accepted": True}, "on cp1: env GODEBUG"),
    "a flag that the patches lack": (pod(THEIRS, "v=4"), pod(OURS, "v=2"), {}, "on cp1: --v=4"),
    "a patched flag": (pod(THEIRS, "v=4"), pod(OURS, "v=4"), {}, ""),
    "a patch that keeps it": (pod(THEIRS, more=ENV), pod(OURS, more=ENV), {}, ""),
}


@pytest.mark.parametrize(("live", "wanted", "given", "refusal"), CASES.values(), ids=CASES)
def test_losses(
    live: str, wanted: str, given: dict[str, Any], refusal: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "kube-apiserver.yaml").write_text(live)
    generated = Generated({"kube-apiserver": wanted, "etcd": pod()}, config_maps={"kube-proxy": {"config.conf": PROXY}})
    for name in ("MANIFESTS", "KUBEOPS"):
        monkeypatch.setattr(paths, name, str(tmp_path))
    monkeypatch.setattr(settings.generate, "control_plane", lambda *_arguments: generated)
    monkeypatch.setattr(settings, "admin", nullcontext)
    monkeypatch.setattr(settings, "config_map_data", lambda *_arguments: {"config.conf": given.get("proxy", PROXY)})
    edits = Settings({"v": ["4"]} if "v=4" in live else {}, others=["env GODEBUG"] if ENV in live else [])
    request, manual = Request(Runner(Programs()), Wanted("127.0.0.1:8443", ())), {"cp1": {"kube-apiserver": edits}}
    with pytest.raises(Refusal, match=refusal) if refusal else nullcontext():
        settings.require_kept(request, ["kube-proxy"], manual, accepted=given.get("accepted", False))
