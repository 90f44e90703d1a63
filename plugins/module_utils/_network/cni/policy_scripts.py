# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What runs beside kube-router so that pods are isolated as Kubernetes specifies. The image has BusyBox and curl.

The scripts read the rules that pod.go and policy.go in kube-router's pkg/controllers/netpol write. Before its version
changes, run tests/integration/test_policy_traffic.py. In a pod's spec, two dollar signs in a row would become one.
"""

from __future__ import annotations

# kube-router cuts a rule's comment here (maxCommentLen). The comment is "NAMESPACE/NAME DIRECTION".
COMMENT_LENGTH = 120

# kube-router has one chain for both directions of a policy, so between two pods that the policy selects, a rule of
# either direction would be enough. This gives the egress rules a chain of their own, with the name's hash in lower
# case. kube-router deletes that as stale in its next sync. The file "judged" gets the pods that have rules.
SPLIT = r"""
function egress(chain) { return "KUBE-NWPLCY-" tolower(substr(chain, 13)) }
function is_policy(chain) { return chain ~ /^KUBE-NWPLCY-/ && length(chain) == 28 }
function jump(side, chain) { print "-I", $2, 1, side, address[$2], "-m comment --comment \"" part[2] "\" -j", chain }
{ line[NR] = $0 }
$1 == "-X" { stale[$2] = 1 }
$1 == "-A" && $2 == "KUBE-ROUTER-INPUT" && $NF ~ /^KUBE-POD-FW-/ {
  split($0, part, "\""); split(part[2], word, " ")
  address[$NF] = $(NF - 2)
  print "pod", $(NF - 2), word[1] > judged
}
END {
  printf "" > judged
  for (number = 1; number <= NR; number++) {
    $0 = line[number]; split($0, part, "\""); split(part[2], word, " ")
    declared = substr($1, 2)
    if (is_policy(declared) && !(declared in stale)) {
      print; print ":" egress(declared), "- [0:0]"; print "policy" > judged
    } else if ($1 == "-A" && is_policy($2)) {
      if (word[2] !~ /^e/) print
      if (word[2] !~ /^i/) { $2 = egress($2); print }
    } else if ($1 == "-I" && is_policy($NF)) {
      if ($4 != "-s") jump("-d", $NF)
      if ($4 != "-d") jump("-s", egress($NF))
    } else print
  }
}
"""

# kube-router writes a rule whose named ports match no pod exactly as a rule without ports. So a rule with two IP sets
# and no protocol is kept only if the API confirms that it has no ports. The input is such hashes, and then the rules.
# A set's name ends with its hash in base32.
_PORTLESS = r"""
function base32(hex,  digit, bits, unit, text) {
  for (digit = 1; digit <= 20; digit++) {
    bits = bits * 16 + index("0123456789abcdef", substr(hex, digit, 1)) - 1
    if (digit % 5) continue
    for (unit = 32768; unit >= 1; unit /= 32) {
      text = text substr("ABCDEFGHIJKLMNOPQRSTUVWXYZ234567", int(bits / unit) + 1, 1); bits %= unit
    }
  }
  return text
}
/^[0-9a-f]+  -$/ { confirmed[base32($1)] = 1; next }
function is_doubtful(  number) {
  if ($1 != "-A" || !/--match-set .* --match-set / || / -p /) return 0
  for (number = 1; number < NF; number++) {
    if ($number == "--match-set" && (substr($(number + 1), length($(number + 1)) - 15) in confirmed)) return 0
  }
  return 1
}
"""

# Prints the namespaces in which this node's pods have rules that are not confirmed, with commas between them.
_NAMESPACES = r"""
is_doubtful() { split($0, part, "[\"/]"); namespace[$2] = part[2] }
$1 == "-I" && ($NF in namespace) && !seen[namespace[$NF]]++ { printf "%s%s", comma, namespace[$NF]; comma = "," }
"""
NAMESPACES = _PORTLESS + _NAMESPACES

# Reads lists of policies as indented JSON. For each rule without ports, it prints the hashes that name the IP sets of
# its peers (hashedName in names.go).
HASHES = r"""
function field(text) { return length(text) ":" text }
BEGIN { sides["ingress"] = "src"; sides["egress"] = "dst" }
{ depth = match($0, /[^ ]/) - 1; split($0, part, "\"") }
depth == 8 { value[part[2]] = part[4]; side = sides[part[2]]; rule = 0 }
!side { next }
depth == 12 && part[2] == "ports" { has_ports = 1 }
depth == 16 && part[2] ~ /Selector$/ { kinds["pod"] = 1 }
depth == 16 && part[2] == "ipBlock" { kinds["ipblock"] = 1 }
depth == 10 && /[}]/ {
  identity = field(value["namespace"]) field(value["name"]) field(rule "") field(family)
  if (!has_ports) for (kind in kinds) { printf "%s", (field(side "-" kind) identity) | "sha256sum"; close("sha256sum") }
  rule++; has_ports = 0; split("", kinds)
}
"""

# Prints the rules to keep.
CONFIRMED = _PORTLESS + "NF && !is_doubtful()"

_API = r"""set -e
account=/var/run/secrets/kubernetes.io/serviceaccount server=$KUBERNETES_SERVICE_HOST
case $server in *:*) server="[$server]" ;; esac

request() {
  echo "Authorization: Bearer $(cat $account/token)" |
    curl -gsS --connect-timeout 1 --max-time 3 --cacert $account/ca.crt -H @- \
      "https://$server:$KUBERNETES_SERVICE_PORT$@"
}
"""

# Precedes iptables-restore and ip6tables-restore in kube-router's PATH. A pod is held again before it loses its rules.
# An update of the guard that has already begun would release it, so this waits for that. The image has no flock.
# While the API is unreachable, the old rules stay. kube-router does not repeat a failed sync, so this tries until the
# next one is due (--iptables-sync-period). Waiting longer would fail the liveness probe.
# Every change of a pod causes a sync on every node, so confirmations are kept for less than one such period.
# Without policies, such syncs are useless, and would keep a core of each node busy. So the next one waits for the
# first policy, or for 30 seconds. curl ends at the watch's first event, which it cannot write.
_RESTORE = r"""set -o pipefail
PATH=${PATH#*:} program=${0##*/}
[ "$1" != --help ] || exec "$program" "$@"
rules=$(cat) hashes= family=IPv4 now=$(date +%s) cache=$RUN/$program.confirmed
[ "$program" = iptables-restore ] || family=IPv6
[ "$(cat "$cache.period" 2>/dev/null)" = $((now / 240)) ] || { : > "$cache"; echo $((now / 240)) > "$cache.period"; }
namespaces=$(printf '%s\n' "$(cat "$cache")" "$rules" | awk "$NAMESPACES")
policies="/apis/networking.k8s.io/v1/namespaces/{$namespaces}/networkpolicies?pretty=true"
while [ "$namespaces" ]; do
  hashes=$(request "$policies" --no-globoff -f --fail-early --max-time 10 | awk -v family=$family "$HASHES") && break
  [ "$(date +%s)" -lt $((now + 300)) ] || exit 1
  sleep 1
done
hashes=$(printf '%s\n' "$hashes" | sort -u - "$cache")
printf '%s\n' "$hashes" > "$cache"
rules=$(printf '%s\n' "$hashes" "$rules" | awk "$CONFIRMED" | awk -v judged="$RUN/$program.new" "$SPLIT")
judged=$RUN/$program.judged
lost=$(awk 'FILENAME ~ /new$/ { kept[$0] } $1 == "pod" && !($0 in kept)' "$RUN/$program.new" "$judged" 2>/dev/null) || :
if [ "$lost" ]; then
  grep -vxF "$lost" "$judged" > "$judged.kept" || :
  mv "$judged.kept" "$judged"
  tries=0
  while [ -e "$RUN/updating" ] && [ $((tries += 1)) -le 50 ]; do sleep 0.1; done
  echo "$lost" | while read -r _ address _; do
    ${program%-*} --wait -t mangle -D $HOLD-FROM -s $address -j RETURN 2>/dev/null || :
    ${program%-*} --wait -t mangle -D $HOLD-TO -d $address -j RETURN 2>/dev/null || :
  done
fi
printf '%s\n' "$rules" | "$program" "$@"
urgent=
[ -e "$judged" ] && ! grep -q ^policy "$RUN"/*.judged "$RUN/$program.new" || urgent=yes
mv "$RUN/$program.new" "$judged"
touch "$RUN/changed"
first="/apis/networking.k8s.io/v1/networkpolicies?watch=true&timeoutSeconds=30"
[ "$urgent" ] || request "$first" -fN --max-time 32 -o /dev/full 2>/dev/null || :
"""
RESTORE = "#!/bin/sh\n" + _API + _RESTORE

# A connection that begins before kube-proxy's rules exist would hang for 30 seconds, while flannel waits.
_CONTROLLER = r"""trap exit TERM
until request /version > /dev/null; do sleep 0.2; done
mkdir -p /kubeops
for program in iptables-restore ip6tables-restore; do
  printf %s "$RESTORE" > /kubeops/$program
  chmod +x /kubeops/$program
done
PATH=/kubeops:$PATH exec /usr/local/bin/kube-router "$@"
"""
CONTROLLER = _API + _CONTROLLER

# The runtime's record of a sandbox (cachedInfo in libcni) names an address's owner before the API does. The newest
# counts.
_RECORDS = r"""
function argument(name) {
  match($0, "\\[\"" name "\",\"[^\"]*")
  return substr($0, RSTART + length(name) + 5, RLENGTH - length(name) - 5)
}
/"K8S_POD_NAMESPACE"/ && match($0, /"result":[{].*/) {
  count = split(substr($0, RSTART), addresses, /"address":"/)
  pod = argument("K8S_POD_NAMESPACE") "/" argument("K8S_POD_NAME"); assigned[pod] = ""
  for (number = 2; number <= count; number++) {
    address = addresses[number]; sub(/".*/, "", address); subnets[address] = 1; sub(/\/.*/, "", address)
    namespace[address] = argument("K8S_POD_NAMESPACE"); owner[address] = pod; assigned[pod] = assigned[pod] " " address
  }
}
"""

# Prints the pods' subnets, "ADDRESS" for each pod that has its rules, and "ADDRESS NAMESPACE" for the others.
_OWNERS = r"""
$1 == "pod" { judged[$2] = $3 }
END {
  for (subnet in subnets) print subnet
  for (address in owner) owner[address] = substr(owner[address], 1, ENVIRON["COMMENT_LENGTH"] + 0)
  for (address in judged) if (!(address in owner)) print address
  for (address in owner) print address, (judged[address] == owner[address] ? "" : namespace[address])
}
"""
OWNERS = _RECORDS + _OWNERS

# The kubelet reports an address only after SyncPod (pkg/kubelet/kubelet.go), which waits for postStart hooks. A hook
# that needs the network would never end, and a shorter hold would not help: its peers' rules need the address too.
# This prints a path and a patch for each such pod. needsReconcile in pkg/kubelet/status takes the address out again
# every ten seconds. kube-router then syncs, so the report is repeated.
_UNREPORTED = r"""
$1 == "hooked" && match($0, /"namespace":"[^"]*/) {
  space = substr($0, RSTART + 13, RLENGTH - 13); pod = space "/" $2; list = ""
  if (!(count = split(assigned[pod], addresses, " ")) || index($0, "{\"ip\":\"" addresses[1] "\"}")) next
  for (number = 1; number <= count; number++) {
    if (owner[addresses[number]] != pod) next
    list = list (list ? "," : "") "{\"ip\":\"" addresses[number] "\"}"
  }
  print space "/pods/" $2, "{\"status\":{\"podIP\":\"" addresses[1] "\",\"podIPs\":[" list "]}}"
}
"""
UNREPORTED = _RECORDS + _UNREPORTED

# kube-router learns a pod's address only after its containers have started. While the cluster has policies, this
# drops a pod's new connections until it has rules, unless its namespace has no policy. TCP and DNS try again.
# --netpol-default-deny would instead reject those of every new pod, also in a cluster without policies.
# No nftables: the sets of the image's nft crash the older nft of Debian 12. IPVS forwards through the hook OUTPUT.
_GUARD = r"""trap exit TERM
cd "$RUN"

has_no_policy() {
  request "/apis/networking.k8s.io/v1/namespaces/$1/networkpolicies?limit=1&pretty=false" | grep -q '"items":\[\]}$'
}

records() { grep -sh '' ./*.judged $(ls -tr "$@" 2>/dev/null) || :; }

report() {
  [ ! -e "$STATE/no-policies" ] && records "$@" | awk "$OWNERS" | grep -q ' .' || return 0
  running=spec.nodeName=$NODE_NAME,status.phase!=Succeeded,status.phase!=Failed
  pods=$(request "/api/v1/pods?pretty=false&fieldSelector=$running" -f) || return
  pods=$(printf %s "$pods" | sed 's/{"metadata":{"name":"\([^"]*\)"/\nhooked \1 /g' | grep -F '"postStart":{') || :
  { records "$@"; printf '%s\n' "$pods"; } | awk "$UNREPORTED" | while read -r pod patch; do
    request "/api/v1/namespaces/$pod/status" -f -o /dev/null -X PATCH -d "$patch" \
      -H 'Content-Type: application/merge-patch+json' || touch changed
  done
}

pod_rules() {
  asked= answer=
  records "$@" | awk "$OWNERS" | sort -k 2 | while read -r address namespace; do
    [ "$namespace" = "$asked" ] || { asked=$namespace answer=; has_no_policy "$namespace" || answer=wait; }
    case $answer$address in
      wait*) ;;
      */*) printf '%s\n' "-A $HOLD-FROM -s $address -j DROP" "-A $HOLD-TO -d $address -j DROP" ;;
      *) printf '%s\n' "-I $HOLD-FROM -s $address -j RETURN" "-I $HOLD-TO -d $address -j RETURN" ;;
    esac
  done
}

mangle() {
  printf '%s\n' '*mangle' ":$HOLD -" ":$HOLD-FROM -" ":$HOLD-TO -"
  for bridge in $bridges; do
    echo "-A $HOLD -i $bridge -j $HOLD-FROM"
    echo "-A $HOLD -o $bridge -m addrtype ! --src-type LOCAL --dst-type UNICAST -j $HOLD-TO"
  done
  printf '%s\n' "$1"
  case $1 in *DROP*) ;; *) printf '%s\n' "-A $HOLD-FROM -j DROP" "-A $HOLD-TO -j DROP" ;; esac
  echo COMMIT
}

update() {
  bridges= rules=
  touch updating
  if grep -q ^policy ./*.judged; then
    rm -f "$STATE/no-policies"
    bridges=$BRIDGES rules=$(pod_rules "$@")
  else
    touch "$STATE/no-policies"
  fi
  for file in *.judged; do
    iptables=${file%-*} separator=.
    [ $iptables = iptables ] || separator=:
    mangle "$(printf '%s\n' "$rules" | grep -F $separator)" | $iptables-restore --wait --noflush
    for hook in INPUT FORWARD OUTPUT; do
      jump="$hook -m conntrack --ctstate NEW -j $HOLD"
      $iptables --wait -t mangle -C $jump 2>/dev/null || $iptables --wait -t mangle -I $jump
    done
  done
  mv updating ready
}

# The first call only links iptables to the node's variant, and does not pass its input on.
iptables --version
while :; do
  set -- "$CNI"/results/*-eth0 "$CNI"/cache/results/*-eth0
  if [ -e changed ] || [ "$*" != "$sandboxes" ]; then
    sandboxes=$*
    rm -f changed
    if [ -e iptables-restore.judged ] || [ -e ip6tables-restore.judged ]; then
      update "$@"
      report "$@" || { touch changed; sleep 1; }
    fi
  fi
  sleep 0.2
done
"""
GUARD = _API + _GUARD

# After a boot, no pod gets a network until flanneld has written /run/flannel/subnet.env. A node that has last seen
# no policies does not depend on the controller.
WAIT = r"""trap 'exit 1' TERM
echo "Waiting for this node's pod of the DaemonSet kube-system/$CONTROLLER"
tries=0
until [ -e "$RUN/ready" ] || { [ -e "$STATE/no-policies" ] && [ $tries -ge 150 ]; }; do
  sleep 0.2
  tries=$((tries + 1))
done
"""
