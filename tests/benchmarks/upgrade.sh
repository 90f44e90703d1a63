#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-3.0-or-later
# The measure of upgrade_cluster.yml: the bare kubeadm, drain and kubelet steps to the next minor version as a plain
# ssh script, in the same order. No plan, no gates, no snapshot, no verification, no load balancer. Images are a stage
# of their own, and no part of the measure.
#
#   KUBERNETES_VERSION=1.36.3, and what nodes.sh needs
set -euo pipefail

version=${KUBERNETES_VERSION:?}
# shellcheck source=tests/benchmarks/nodes.sh
source "$(dirname "$0")/nodes.sh"

first=$(tr ' ' '\n' <<<"$NODES" | head -n 1)

# Without a load balancer that knows, the endpoint also leads to an API server that is just starting.
retried() { # retried ADDRESS COMMAND: repeats it for two minutes, as a person would
  local deadline=$((SECONDS + 120))
  until on "$1" <<<"$2"; do
    ((SECONDS < deadline)) || return 1
    echo "  retry: $2" >&2
    sleep 1
  done
}

upgrade() { # upgrade NAME ADDRESS VERSION: kubeadm, and what it does on this node
  local step=node
  [[ "$1=$2" == "$first" ]] && step="apply --yes v$3"
  on "$2" <<<"install -m 0755 $BUNDLE_ON_NODE/kubernetes/v$3/amd64/kubeadm /usr/bin/"
  retried "$2" "kubeadm upgrade $step --ignore-preflight-errors=$IGNORE_PREFLIGHT"
}

kubectl_on_first() {
  retried "${first#*=}" "kubectl --kubeconfig /etc/kubernetes/admin.conf $*"
}

kubelet() { # kubelet NAME ADDRESS VERSION
  kubectl_on_first drain "$1" --ignore-daemonsets --timeout=300s
  [[ $1 == cp* ]] || upgrade "$@"
  on "$2" <<NODE
install -m 0755 $BUNDLE_ON_NODE/kubernetes/v$3/amd64/{kubelet,kubectl} /usr/bin/
systemctl restart kubelet
NODE
  kubectl_on_first wait --for="jsonpath={.status.nodeInfo.kubeletVersion}=v$3" "node/$1" --timeout=120s
  kubectl_on_first wait --for=condition=Ready "node/$1" --timeout=120s
  kubectl_on_first uncordon "$1"
}

one_by_one() { # one_by_one FUNCTION PATTERN ARGUMENT...
  local function=$1 pattern=$2 node
  shift 2
  for node in $NODES; do
    # shellcheck disable=SC2053
    [[ ${node%=*} == $pattern ]] || continue
    "$function" "${node%=*}" "${node#*=}" "$@"
  done
}

stage images
each import_images '*'
stage 'API servers'
one_by_one upgrade 'cp*' "$version"
stage 'kubelets of control planes'
one_by_one kubelet 'cp*' "$version"
stage workers
one_by_one kubelet 'w*' "$version"
stage end
