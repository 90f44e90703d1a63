# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which requests to the Kubernetes API may be sent again, and when (pure)."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from .._core.http import Response

TOO_MANY_REQUESTS = 429
TRANSIENT = (500, 502, 503, 504)
# Seconds before each further attempt. Together they outlast an etcd election. None is longer than the interval of a
# wait, so that a wait notices a recovery no later than by itself.
PAUSES = (0.1, 0.9, 1.0, 1.0)


def is_repeatable(method: str, body: Mapping[str, Any] | None, content_type: str) -> bool:
    """Whether the request does no harm if the failed attempt has been applied.

    A merge patch sets values, while a JSON patch can append. An object with a name is created only once. An eviction
    counts against its PodDisruptionBudget each time, so the drain first looks whether the pod is still there.
    """
    if method == "POST":
        return body is not None and bool(body.get("metadata", {}).get("name")) and body.get("kind") != "Eviction"
    return "json-patch" not in content_type


def is_applied(sent: Any, live: Any) -> bool:
    """Whether an object has every value that a write has sent. The server adds defaults, and a new resourceVersion."""
    if isinstance(sent, Mapping) and isinstance(live, Mapping):
        return all(name == "resourceVersion" or is_applied(value, live.get(name)) for name, value in sent.items())
    if isinstance(sent, list) and isinstance(live, list):
        return len(sent) == len(live) and all(map(is_applied, sent, live))
    return bool(sent == live or not (sent or live))


def is_transient(answer: Response) -> bool:
    """Whether the same request may succeed in a moment. Throttling with Retry-After is left to throttled()."""
    return answer.status in TRANSIENT or (_is_throttled(answer) and not retry_after(answer))


def throttled(answer: Response) -> int:
    """Seconds after which any request may be sent again, because it was not processed; else 0."""
    return retry_after(answer) if _is_throttled(answer) else 0


def retry_after(answer: Response) -> int:
    """Seconds for which the server asks to be left alone; 0 if it does not."""
    seconds = answer.headers.get("retry-after", "")
    return max(1, int(seconds)) if seconds.isdecimal() else 0


def _is_throttled(answer: Response) -> bool:
    """API Priority and Fairness, and a watch cache that is still loading, return HTTP 429 before they do anything.

    So does an eviction that a PodDisruptionBudget rejects (createTooManyRequestsError in
    pkg/registry/core/pod/storage/eviction.go), but that is a result, which the caller has to see.
    """
    return answer.status == TOO_MANY_REQUESTS and '"DisruptionBudget"' not in answer.text
