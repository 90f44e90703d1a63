# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs helm 3 or 4 on the controller. Values go through standard input, and credentials through private files."""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping, Sequence
from functools import cache, partial
from typing import Any

from ....module_utils._core.errors import KubeopsError, Refusal
from ....module_utils._core.runner import Programs, Runner
from ....module_utils._kube.apply.objects import Object
from ..._run.api_session import Session
from ..create.pod_network_manifest import parse
from .chart import Chart, numbers
from .redact import Redactor
from .release import Package

# The oldest version that was tested.
OLDEST = (3, 19)
SECONDS = 300
SHOWN_CHARACTERS = 3000
# helm says this before its first change. It allows 10 s for a TLS handshake, which here includes starting ssh.
UNREACHABLE, RETRIES = "cluster unreachable", 2
# For rendering without a cluster: charts fail if their values enable objects of an API that seems to be missing.
OPTIONAL_APIS = ("--api-versions=monitoring.coreos.com/v1,cert-manager.io/v1,gateway.networking.k8s.io/v1",)
# The user's own settings must not send helm to another cluster or storage, or make it print values (pkg/cli).
NEUTRAL = {
    **{
        f"HELM_KUBE{name}": ""
        for name in ("APISERVER", "ASGROUPS", "ASUSER", "CAFILE", "CONTEXT", "TLS_SERVER_NAME", "TOKEN")
    },
    "HELM_KUBEINSECURE_SKIP_TLS_VERIFY": "false",
    "HELM_DEBUG": "false",
    "HELM_DRIVER": "secret",
}


@cache
def major() -> int:
    """The major version. Raises Refusal if helm is missing or too old."""
    runner = Runner(Programs())
    fix = "install Helm {}.{} or newer on the controller: https://helm.sh/docs/intro/install/".format(*OLDEST)
    if runner.which("helm") is None:
        raise Refusal("Charts need helm on the controller", "helm is not on PATH", fix, rule="addons.helm")
    version = runner.run(["helm", "version", "--template={{.Version}}"], timeout=SECONDS, check=False).stdout.strip()
    if numbers(version) < OLDEST:
        raise Refusal("The controller's helm is too old", f"its version is {version!r}", fix, rule="addons.helm")
    return numbers(version)[0]


def run(
    arguments: Sequence[str],
    failure: str,
    *,
    redact: Callable[[str], str] = str,
    values: Mapping[str, Any] | None = None,
    env: Mapping[str, str] | None = None,
    timeout: float = SECONDS,
) -> str:
    """Return helm's output. Raises KubeopsError with the text failure and helm's redacted message."""
    major()
    done = Runner(Programs()).run(
        ["helm", *arguments, *([] if values is None else ["--values=-"])],
        # Helm's YAML parser rejects the surrogate pairs of ASCII-only JSON.
        stdin=None if values is None else json.dumps(values, ensure_ascii=False),
        env={**NEUTRAL, **(env or {})},
        timeout=timeout,
        check=False,
    )
    if done.rc:
        __, found, message = done.stderr.partition("Error: ")
        raise KubeopsError(failure, redact(message if found else done.stderr).strip()[:SHOWN_CHARACTERS])
    return done.stdout


def template(chart: Chart, package: Package, kubernetes: str, *options: str) -> str:
    """Render a chart without a cluster."""
    arguments = ["template", chart.name, str(package.path), f"--namespace={chart.namespace}", "--skip-tests"]
    return run(
        [*arguments, f"--kube-version={kubernetes}", *options],
        f"helm cannot render the chart of {chart.release}",
        redact=Redactor(chart.values),
        values=chart.values,
    )


def objects(chart: Chart, manifest: str) -> list[Object]:
    """The objects in helm's output."""
    try:
        return list(parse(manifest.encode(), chart.release))
    except KubeopsError as error:  # the parser quotes the text, which may be a Secret
        raise KubeopsError(error.what, fix="inspect the output of helm template") from None


class Helm:
    """Commands for one release. timeout: seconds for each wait and hook. force: take over conflicting fields."""

    def __init__(self, session: Session, chart: Chart, redact: Callable[[str], str], timeout: int, force: bool) -> None:
        self._session, self._chart, self._redact = session, chart, redact
        self._timeout, self._force = timeout, force

    def dry_run(self, package: Package) -> str:
        """The manifest that an upgrade would apply, rendered with the cluster's APIs and objects."""
        failure = f"helm cannot render the chart of {self._chart.release}"
        output = self._upgrade(package, failure, "--dry-run=server", "--output=json")
        return str(json.loads(output).get("manifest") or "")

    def upgrade(self, package: Package, labels: Mapping[str, str], wait: bool) -> None:
        """Install or upgrade. wait: until the objects are ready."""
        marks = ",".join(f"{name}={value}" for name, value in labels.items())
        # Helm 3 has no server-side apply, and always overwrites.
        force = ["--force-conflicts"] if self._force and major() > OLDEST[0] else []
        options = ["--create-namespace", *(["--wait"] if wait else []), f"--labels={marks}", *force]
        self._upgrade(package, f"helm failed to deploy {self._chart.release}", *options)

    def uninstall(self) -> None:
        """Remove the release, and wait until its objects are gone."""
        self._run(["uninstall", self._chart.name, "--wait"], f"helm failed to remove {self._chart.release}")

    def _upgrade(self, package: Package, failure: str, *options: str) -> str:
        # Without --reset-values, an upgrade with empty values keeps the old ones.
        arguments = ["upgrade", self._chart.name, str(package.path), "--install", "--reset-values", *options]
        return self._run(arguments, failure, self._chart.values)

    def _run(self, arguments: Sequence[str], failure: str, values: Mapping[str, Any] | None = None) -> str:
        session = self._session
        session.close()  # the API server may close an idle connection while helm waits
        target = [f"--kubeconfig={session.kubeconfig()}", f"--namespace={self._chart.namespace}"]
        env = {"KUBECACHEDIR": str(session.directory / "cache"), "NO_PROXY": session.address}
        argv = [*arguments, *target, f"--timeout={self._timeout}s"]
        call = partial(run, argv, failure, redact=self._redact, values=values, env=env, timeout=longest(self._timeout))
        return _retried(call, RETRIES)


def _retried(call: Callable[[], str], retries: int) -> str:
    try:
        return call()
    except KubeopsError as error:
        if UNREACHABLE not in error.seen or not retries:
            raise
    return _retried(call, retries - 1)


def longest(timeout: int) -> int:
    """Seconds that a command may take: the timeout applies separately to the hooks before and after the wait."""
    return 3 * timeout + SECONDS
