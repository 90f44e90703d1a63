# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=bash
# What the benchmarks' plain scripts share: commands on nodes over ssh, images, stages with their seconds.
#
#   NODES="cp1=10.0.0.1 cp2=... w1=..."  cp* are control planes
#   SSH_KEY=path  BUNDLE_ON_NODE=directory  IGNORE_PREFLIGHT=check,check
#   CONTROL_PLANE_IMAGES, WORKER_IMAGES  paths in the bundle
: "${NODES:?}" "${SSH_KEY:?}" "${BUNDLE_ON_NODE:?}" "${IGNORE_PREFLIGHT:=none}"
: "${CONTROL_PLANE_IMAGES:?}" "${WORKER_IMAGES:?}"

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

on() { # on ADDRESS: runs the script on standard input there
  ssh -q -i "$SSH_KEY" -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null \
    -o ControlMaster=auto -o ControlPersist=60 -o ControlPath="$scratch/%h" "root@$1" bash -seuo pipefail
}

import_images() { # import_images NAME ADDRESS
  local images=$WORKER_IMAGES
  [[ $1 == cp* ]] && images=$CONTROL_PLANE_IMAGES
  on "$2" <<NODE
cd $BUNDLE_ON_NODE
# Like the playbook: without --local, ctr 2 takes twice the processor time. ctr 1.6 has no such flag.
flag=\$([[ \$(ctr images import --help) == *--local* ]] && echo --local || true)
echo $images | xargs -n 1 -P 2 ctr -n k8s.io images import \$flag >/dev/null
NODE
}

each() { # each FUNCTION PATTERN ARGUMENT...: all matching nodes at once
  local function=$1 pattern=$2 jobs=() node
  shift 2
  for node in $NODES; do
    # shellcheck disable=SC2053
    [[ ${node%=*} == $pattern ]] || continue
    "$function" "${node%=*}" "${node#*=}" "$@" & jobs+=($!)
  done
  for job in "${jobs[@]}"; do wait "$job"; done
}

stage() { # stage NAME: says how long the one before it took
  echo "  $((SECONDS - since)) s  $now" >&2
  now=$1 since=$SECONDS
}
now=start since=$SECONDS
