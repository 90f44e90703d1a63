# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which proxy variables of the login session, such as those of /etc/environment, the cluster's tools may see.

kubeadm copies every variable whose name ends in _proxy into three static pods and kube-proxy (GetProxyEnvVars in
cmd/kubeadm/app/util/env.go). The API server then uses the proxy for kubelets, webhooks and aggregated APIs. So kubeadm
gets only the variables that the control plane has inherited before, because it may rely on them.
"""

from __future__ import annotations

import os
import re
from collections.abc import Collection
from pathlib import Path

from . import paths

COMPONENTS = ("kube-apiserver", "kube-controller-manager", "kube-scheduler")
NO_PROXY = ("NO_PROXY", "no_proxy")
_NAME = re.compile(r"^[ -]+name: [\"']?(\w*_proxy)\b", re.IGNORECASE | re.MULTILINE)


def names() -> set[str]:
    """The session's proxy variables. Their values may contain passwords."""
    return {name for name, value in os.environ.items() if value and name.lower().endswith("_proxy")}


def inherited() -> set[str]:
    """Those that all of this node's components have. A variable in only some of them is from extraEnvs or a patch."""
    session = names()
    manifests = [Path(paths.MANIFESTS, f"{name}.yaml") for name in COMPONENTS if session]
    texts = [path.read_text(encoding="utf-8", errors="replace") for path in manifests if os.access(path, os.R_OK)]
    return session.intersection(*map(_NAME.findall, texts)) if texts else set()


def hidden_from(program: str, of_cluster: Collection[str] = ()) -> set[str]:
    """The variables to remove for a program. of_cluster: what the control plane that this node joins has inherited."""
    name = Path(program).name
    if name == "kubeadm":
        kept = {*inherited(), *of_cluster}
        return names().difference(kept, NO_PROXY if kept else ())
    # Kubelets and API servers connect directly, too. Outside a control plane, kubectl may need the proxy.
    direct = name == "etcdctl" or (name == "kubectl" and os.access(paths.ADMIN_CONF, os.R_OK))
    return names() if direct else set()
