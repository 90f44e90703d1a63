# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Has the node's own kubelet and etcd validate new settings, before anything is restarted.

Neither has a command for that. Each is started with a deliberate error that it finds after its validation, and before
it opens a port or its data. Any other error counts only if the current settings get as far as the deliberate one.
"""

from __future__ import annotations

import re
import tempfile
from collections.abc import Callable, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

from .._core import paths, simple_yaml
from .._core.errors import KubeopsError, Refusal
from .._core.runner import Runner
from .._host.runtime import cri
from . import containers, failure, logs
from .kubelet_settings import Settings

RULE = "settings.rejected"
SECONDS = 20
# run in Kubernetes' cmd/kubelet/app/server.go
KUBELET_STOP, KUBELET_VALID = ("--exit-on-lock-contention", "--lock-file="), "no lock file specified"
# identifyDataDirOrDie in etcd's server/etcdmain/etcd.go
ETCD_STOP = ("--data-dir=/dev/null", "--log-outputs=stderr", "--enable-log-rotation=false")
ETCD_VALID = "failed to list data directory"
_UNKNOWN_FIELD = re.compile(r'unknown field \\?"([\w.\[\]]+)')


def kubelet(runner: Runner, old: Settings, new: Settings) -> list[str]:
    """Raise Refusal if the kubelet rejects the new settings. Returns warnings about fields that it ignores."""
    output = _kubelet_output(runner, new)
    if output and KUBELET_VALID not in output and KUBELET_VALID in _kubelet_output(runner, old):
        raise _refusal("the kubelet", output, "kubeops_node_kubelet_config, kubeops_kubelet_config or its flags")
    return [f"This version of the kubelet ignores the field {name}." for name in _UNKNOWN_FIELD.findall(output)]


def _kubelet_output(runner: Runner, settings: Settings) -> str:
    with tempfile.TemporaryDirectory(dir=paths.RUN) as scratch, suppress(KubeopsError):
        Path(scratch, "config").write_text(settings.config, encoding="utf-8")
        # A version that did not stop would find no cluster, no container runtime and no pods.
        apart = [f"--{name}={scratch}/{name}" for name in ("config", "cert-dir", "root-dir", "kubeconfig")]
        apart += ["--bootstrap-kubeconfig=", f"--container-runtime-endpoint=unix://{scratch}/runtime"]
        return runner.run(["kubelet", *settings.flags, *apart, *KUBELET_STOP], check=False, timeout=SECONDS).stderr
    return ""


def _in_etcd_container(argv: Sequence[str]) -> str:
    with suppress(KubeopsError):
        return cri.local().stderr_of(containers.running("etcd"), argv, SECONDS)
    return ""


def etcd(live: str, wanted: str, run: Callable[[Sequence[str]], str] = _in_etcd_container) -> None:
    """Raise Refusal if etcd rejects the wanted manifest's flags. Its container cannot judge those of another image."""
    old, new = _container(live), _container(wanted)
    before, after = ([*container.get("command", ()), *container.get("args", ())] for container in (old, new))
    # With a configuration file, etcd ignores all flags, also ETCD_STOP. Only the kubelet expands $(NAME).
    indirect = re.search(r"config.file|\$\(", str([before, after, new.get("env")]), re.IGNORECASE)
    same = all(old.get(key) == new.get(key) for key in ("image", "env"))
    if indirect or not same or not before[:1] == after[:1] == ["etcd"]:
        return
    output = run([*after, *ETCD_STOP])
    if output and ETCD_VALID not in output and ETCD_VALID in run([*before, *ETCD_STOP]):
        raise _refusal("etcd", output, "kubeops_etcd_extra_args")


def _container(manifest: str) -> dict[str, Any]:
    found = (simple_yaml.top_level(manifest, "spec") or {}).get("containers") or ()
    return next((container for container in found if container.get("name") == "etcd"), {})


def _refusal(name: str, output: str, variables: str) -> Refusal:
    lines = output.partition("\nUsage:")[0].splitlines()
    reason = failure.message(logs.failure_reason(lines)).partition(", path: &")[0]
    fix = f"correct the setting in {variables}, then run again"
    return Refusal(f"{name} rejects the new settings, so it was not restarted", logs.redacted(reason), fix, rule=RULE)
