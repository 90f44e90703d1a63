# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What one node has to do for the service account key in each stage (pure).

The API server accepts tokens of every key in sa.pub, and signs with sa.key. It reads both files only at startup
(StaticPublicKeysGetter in pkg/serviceaccount/jwt.go).
"""

from __future__ import annotations

from collections.abc import Mapping
from datetime import datetime

from ..._core.errors import Refusal
from ..._core.plan import Step
from .model import DROPPED, FINISHED, KEY_PLACE, MADE, MOVED, SIGNED, SWITCHED, TRUSTED, Node, SigningKey

ADD, SWITCH, DROP = "add_public_key", "switch_key", "drop_public_key"
# The controller manager signs legacy token Secrets. Its controllers' own tokens come from its API server, which
# restarts first, and are requested again after a 401 (clientbuilder/client_builder_dynamic.go in controller-manager).
READ_ONCE: Mapping[str, tuple[str, ...]] = {
    "kube-apiserver": (KEY_PLACE.cert, KEY_PLACE.key),
    "kube-controller-manager": (KEY_PLACE.key,),
}
# The stage that a control plane must have reached before another one.
_NEEDS = {SWITCHED: TRUSTED, MOVED: SIGNED, DROPPED: SIGNED, FINISHED: DROPPED}
_ORDER = (MADE, TRUSTED, SIGNED, DROPPED)


def steps(stage: str, node: Node) -> list[Step]:
    """Return the steps of this stage, without the restarts that changed files require."""
    key = node.service_account
    if stage == MOVED and key.old_tokens:
        # It keeps tokens in memory for 80 % of their lifetime, up to a day (pkg/kubelet/token/token_manager.go), and
        # an extended token is valid for a year. After a restart, it requests new ones for all running pods.
        return [Step("restart", "kubelet", f"the old key signed the tokens of {len(key.old_tokens)} pods")]
    if not node.control_plane:
        return []
    if stage == FINISHED:
        left = ((KEY_PLACE.next_cert, key.incoming), (KEY_PLACE.next_key, key.next_key))
        return [Step("remove", path, "the rotation is complete") for path, present in left if present]
    step = {
        (TRUSTED, MADE): Step(ADD, KEY_PLACE.cert, "tokens of both keys are accepted"),
        (SWITCHED, TRUSTED): Step(SWITCH, KEY_PLACE.key, "the new key signs tokens"),
        (DROPPED, SIGNED): Step(DROP, KEY_PLACE.cert, "tokens of the old key are rejected"),
    }.get((stage, key.reached))
    return [step] if step else []


def obstacles(stage: str, node: Node) -> list[str]:
    """Return why the node is not ready for this stage."""
    key = node.service_account
    if not key.incoming:
        return []
    found = [f"the old key signed the token of pod {pod}" for pod in key.old_tokens if stage == DROPPED]
    if node.control_plane and _ORDER.index(key.reached) < _ORDER.index(_NEEDS.get(stage, MADE)):
        found.append(f"the service account key is at the stage {key.reached}")
    return found


def is_due(key: SigningKey, made_before: datetime) -> bool:
    """A key has no dates, and its file is as new as the node. So a key that rotate_ca did not create is always due."""
    return not key.incoming and (key.created is None or key.created < made_before)


def require_rotatable(key: SigningKey) -> None:
    """Raise Refusal if the API server has other keys than kubeadm's pair, which the rotation would drop or miss."""
    if key.flags:
        raise Refusal(
            "the API server does not use only kubeadm's service account key",
            seen=", ".join(key.flags),
            fix="remove sa from rotate_ca_authorities, and rotate that key manually",
            rule="sa_unmanaged",
        )
    if not key.incoming and key.trusted != (key.signing,):
        raise Refusal(
            f"{KEY_PLACE.cert} must hold only the public key of {KEY_PLACE.key}",
            seen=f"it has the key IDs {', '.join(key.trusted)}, and {key.signing or 'no key'} signs",
            fix="finish the manual rotation: on every control plane node, keep only the key that signs in that file",
            rule="sa_unclear",
        )
