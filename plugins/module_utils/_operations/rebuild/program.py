# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The backup program on a node. Its argument is the timer's settings file, store-keys, or watch-keys."""

from __future__ import annotations

import json
import re
import sys
import time
from collections.abc import Sequence

from ..._core import clock, files
from ..._core.errors import KubeopsError
from ..._core.runner import Programs, Runner
from ..._etcd import access, sealed
from ..._etcd.gateway import Gateway, current_answer
from ..._etcd.ship import unattended, unit
from ..._kube import static_pod
from ..._kube.api import API_SERVER_MANIFEST
from ..etcd_instance.unit import SETTINGS
from . import keys

# Less than an API server needs to restart with a new key.
POLL_SECONDS = 2.0
# A restore of etcd brings older keys back.
REFRESH_SECONDS = 600.0


def main(arguments: Sequence[str]) -> int:
    """Entry point."""
    runner = Runner(Programs())
    if arguments[0] not in ("store-keys", "watch-keys"):
        settings = json.loads(files.read_text(arguments[0]) or "{}")
        return unattended.main(arguments, keys.completion(runner, settings.get("recipients_file")))
    try:
        _store(runner, watch=arguments[0] == "watch-keys")
    except (KubeopsError, OSError) as error:
        sys.stderr.write(f"the keys could not be stored in etcd: {error}\n")
        return 1
    return 0


def _store(runner: Runner, *, watch: bool) -> None:
    while True:
        found = keys.collect()
        for kind, own in found.items():
            keys.publish(current_answer(_gateways(kind))[0], kind, own, runner, unit.RECIPIENTS)
        if not watch:
            return
        deadline = clock.monotonic() + REFRESH_SECONDS
        while keys.collect() == found and clock.monotonic() < deadline:
            time.sleep(POLL_SECONDS)


def _gateways(kind: str) -> list[Gateway]:
    """Read each time, because members may be replaced."""
    if kind == sealed.ETCD:
        urls = re.findall(r'^ETCD_ADVERTISE_CLIENT_URLS="?([^\s",]+)', files.read_text(SETTINGS) or "", re.MULTILINE)
        return [Gateway(url, **access.EXTERNAL) for url in urls]
    server = static_pod.parse(files.read_text(API_SERVER_MANIFEST) or "")
    client = [server.argument(f"etcd-{name}file") for name in ("ca", "cert", "key")]
    return [Gateway(url, *client) for url in server.argument("etcd-servers").split(",")]
