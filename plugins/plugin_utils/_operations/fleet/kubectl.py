# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs kubectl on the controller, which reads the kubeconfigs and logs in."""

from __future__ import annotations

import json
import re
import subprocess
import tempfile
import threading
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import quote

from ....module_utils._core import http
from ....module_utils._core.errors import KubeopsError
from ....module_utils._core.runner import Programs, Runner
from ..._rules.fleet.model import Context

VIEW_SECONDS = 60
# Runs a command until stdin is closed, then kills it with its login plugins. This also works if Ansible is killed.
GUARDED = 'exec 3<&0; (read -r __ <&3; kill -s KILL 0) >/dev/null 2>&1 & exec "$@" </dev/null 3<&-'
# kubectl's own log lines, as in: E1229 00:20:01.123456   71 proxy_server.go:147]
_KLOG = re.compile(r"[IWEF]\d{4} \d\d:\d\d:\d\d")


@dataclass(frozen=True)
class Proxy:
    """A running kubectl proxy. log: the stderr of kubectl and of its login plugin."""

    url: str
    log: Path

    def last_error(self) -> str:
        """The last lines of the login plugin, or kubectl's error."""
        lines = self.log.read_text(encoding="utf-8", errors="replace").splitlines()
        return " ".join([line for line in lines if line.strip() and not _KLOG.match(line)][-3:])


@dataclass(frozen=True)
class Kubectl:
    """program: its absolute path."""

    program: str

    def view(self, options: Sequence[str]) -> dict[str, Any]:
        """A kubeconfig as kubectl has merged it, with its credentials. Raises KubeopsError."""
        argv = [self.program, "config", "view", "--raw", "--output=json", *options]
        done = Runner(Programs()).run(argv, timeout=VIEW_SECONDS, check=False)
        if done.rc:
            raise KubeopsError("kubectl cannot read the kubeconfig", done.stderr.strip().removeprefix("error: "))
        found: dict[str, Any] = json.loads(done.stdout)
        return found

    @contextmanager
    def proxy(self, context: Context, seconds: float) -> Iterator[Proxy]:
        """Serve the context's API, without writes, on a socket that only this user can open, for at most so long.

        All requests share one process, one login and one connection. Raises KubeopsError if kubectl does not start.
        """
        with tempfile.TemporaryDirectory(prefix="kubeops-") as directory:
            socket, log = Path(directory, "api"), Path(directory, "log")
            proxy = Proxy(f"{http.SOCKET_SCHEME}://{quote(str(socket), safe='')}", log)
            options = [f"--unix-socket={socket}", "--append-server-path", "--reject-methods=POST,PUT,PATCH,DELETE"]
            argv = ["sh", "-c", GUARDED, "sh", self.program, "proxy", *context.options, *options]
            with log.open("wb") as errors, _started(argv, errors.fileno(), seconds) as listening:
                if not listening:
                    raise KubeopsError("kubectl proxy did not start", proxy.last_error().removeprefix("error: "))
                yield proxy


@contextmanager
def _started(argv: Sequence[str], errors: int, seconds: float) -> Iterator[bool]:
    """Yield whether the process printed its first line, as kubectl proxy does when it listens."""
    with subprocess.Popen(  # pylint: disable=ansible-bad-function
        argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors, start_new_session=True
    ) as process:
        if not (process.stdin and process.stdout):
            raise TypeError("the process has no pipes")
        deadline = threading.Timer(seconds, process.stdin.close)
        deadline.daemon = True
        deadline.start()
        try:
            yield process.stdout.readline().startswith(b"Starting to serve")
        finally:
            deadline.cancel()
