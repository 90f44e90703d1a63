# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Adds a Cilium that Helm installed to an adopted inventory. Cilium's CLI, and so Kubespray, use Helm, too."""

from __future__ import annotations

import base64
import re
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field, replace
from typing import Any

from ....module_utils._core.errors import KubeopsError
from ....module_utils._core.finding import some
from ....module_utils._core.mappings import Leaves, leaves, merge, nested, without
from ....module_utils._kube import api_object, argo_cd, workload
from ....module_utils._kube.api import object_path
from ..._inventory.adoption import Adopted, Setting, holds_secret
from ..._inventory.schema import BY_NAME
from ..._run import api_session
from ..._run.control_plane import ControlPlanes
from ..charts import cilium, cilium_values, deploy, helm
from ..charts.chart import Chart
from ..charts.cilium_values import KEPT, VARIABLE, Values
from ..charts.release import DEPLOYED, Release

CNI, CONFIG = "kubeops_cni", "cilium-config"
PAGE = "docs/cilium.md"
AGENTS = f"{object_path('daemonsets', '', group=workload.APPS)}?fieldSelector=metadata.name%3D{cilium.NAME}"
# Flux's helm-controller puts this label on every object of its releases.
FLUX = "helm.toolkit.fluxcd.io/name"
_SECRET_WORDS = re.compile(r"secret|passw|token|credential|(access|api|private).?key", re.IGNORECASE)
# These keys of the chart's values.yaml name a Secret, or say where Secrets are.
_REFERENCES = re.compile(r"\w*[sS]ecrets?(Name|Namespace|Backend)|existingSecret|imagePullSecrets")
_PRIVATE_KEY = "PRIVATE KEY-----"


@dataclass(frozen=True)
class Found:
    """The release, or the reason why Cilium stays unmanaged. edited: keys of its ConfigMap that differ from it."""

    reason: str = ""
    chart: Chart = field(default_factory=lambda: cilium.chart({}, {}))
    release: Release | None = None
    edited: tuple[str, ...] = ()


def observe(planes: ControlPlanes) -> Found:
    """Read the release on the controller, so that its values are in no module's result. This needs no helm."""
    try:
        with api_session.opened(planes, helm.SECONDS) as session:
            return in_cluster(session)
    except KubeopsError as error:
        return Found(f"its Helm release could not be read ({error.brief})")


def in_cluster(session: api_session.Session) -> Found:
    """Find the release by its DaemonSet, in any namespace."""
    agents: Values = next(iter(session.items(AGENTS)), {"metadata": {}})
    name, namespace = (api_object.annotation(agents, f"meta.helm.sh/release-{key}") for key in ("name", "namespace"))
    if FLUX in (agents["metadata"].get("labels") or {}):
        return Found("Flux manages it")
    if argo_cd.manages(agents):  # it leaves the annotations and the release of an earlier helm install
        return Found("Argo CD manages it")
    chart = Chart(name, cilium.NAME, namespace)
    live = deploy.Deployment(session, chart, deploy.Options(0)).installed() if name else None
    if live is None or live.chart != cilium.NAME:
        return Found("it is not a Helm release of the chart cilium")
    if live.status != DEPLOYED:
        return Found(f"its Helm release has the status {live.status}")
    named = (item for item in helm.objects(chart, live.manifest) if item["metadata"].get("name") == CONFIG)
    rendered = next((item.get("data") or {} for item in named if item["kind"] == "ConfigMap"), {})
    stored = (session.request(object_path("configmaps", CONFIG, agents["metadata"]["namespace"])) or {}).get("data", {})
    edited = (key for key in {**rendered, **stored} if (rendered.get(key) or "") != stored.get(key, ""))
    return Found("", chart, live, tuple(sorted(edited)))


def added(adopted: Adopted, found: Found) -> Adopted:
    """Replace kubeops_cni: none (pure)."""
    given = {setting.name: setting.value for setting in adopted.settings if not setting.offered}
    if given.get(CNI, "none") != "none":  # this collection applied a manifest of Cilium
        return adopted
    if found.release is None:
        own = [Setting(CNI, "none", f"Cilium stays unmanaged, because {found.reason}.")]
    else:
        subnet, addons = (given.get(name, BY_NAME[name].default) for name in ("kubeops_pod_subnet", "kubeops_addons"))
        entry = variable(found.chart, found.release, cilium.network_values(subnet, addons))
        comment = "If another tool, such as Terraform, keeps managing Cilium, set this to none."
        own = [Setting(CNI, cilium.NAME, comment), Setting(VARIABLE, entry, " ".join(_remarks(found, entry)))]
    return replace(adopted, settings=[*(setting for setting in adopted.settings if setting.name != CNI), *own])


def variable(chart: Chart, live: Release, derived: Values) -> dict[str, Any]:
    """The kubeops_cilium that leaves the release as it is. derived: the values that other variables would give it."""
    defaults, effective = leaves(live.defaults), leaves(cilium_values.in_effect(live, live.values))
    # Kubespray repeats the chart's image tags, which must follow the version.
    tags = [path for path, value in leaves(live.values).items() if _pins_image(path) and value == defaults.get(path)]
    values = without(live.values, tags)
    endpoint = cilium_values.ENDPOINT if derived["kubeProxyReplacement"] else ()
    explicit: Leaves = {(key,): effective.get((key,), "") for key in endpoint if key not in values}
    changed = cilium_values.differing(live, merge(derived, live.values))
    explicit.update({path: effective.get(path) for path in changed})
    explicit["ipam", "mode"] = cilium_values.ipam_mode(live, live.values)
    hidden = {path: KEPT for path, value in leaves(values).items() if is_secret(path, value)}
    usual = cilium.chart({}, {})
    place = {key: getattr(chart, key) for key in ("name", "namespace") if getattr(chart, key) != getattr(usual, key)}
    return {**place, "version": live.version, "values": merge(values, nested({**explicit, **hidden}))}


def _pins_image(path: tuple[str, ...]) -> bool:
    return path[-2:] in (("image", "tag"), ("image", "digest"))


def is_secret(path: tuple[str, ...], value: Any) -> bool:
    """Whether a value may be a credential. A list counts as a whole (pure)."""
    if isinstance(value, Mapping):
        literal = path[-1] in ("extraEnv", "env") and value.get("value")
        return bool(literal) or any(is_secret((*path, str(key)), inner) for key, inner in value.items())
    if isinstance(value, list):
        return any(is_secret(path, inner) for inner in value)
    if isinstance(value, bool) or value in (None, "") or _REFERENCES.fullmatch(path[-1]):
        return False
    text = str(value)
    # Arguments, scripts and embedded files have their own keys.
    assigned = re.findall(r"([\w.-]+)[\"']?\s*[=:]", text) + re.findall(r"--([\w-]+)", text)
    named = _SECRET_WORDS.search(" ".join([path[-1], *assigned])) or (path[-1] == "key" and "tls" in path)
    return bool(named) or holds_secret(text) or _PRIVATE_KEY in text + _decoded(text)


def _decoded(text: str) -> str:
    with suppress(ValueError):
        return base64.b64decode(text).decode(errors="replace")
    return ""


def _remarks(found: Found, entry: Mapping[str, Any]) -> Iterator[str]:
    yield f"The version and the values of the {found.chart.release}; see {PAGE}."
    if entry["version"] not in cilium.DIGESTS:
        yield "This collection has no checksum of that version: the next run prints the sha256 to add."
    if cilium_values.kept(entry["values"]):
        yield f"Values that may be secret read {KEPT}. A new cluster needs them from Ansible Vault."
    if pins := [".".join(path) for path in leaves(entry["values"]) if _pins_image(path)]:
        yield f"When you change version, update or remove {', '.join(pins)}."
    if found.edited:
        yield (
            f"These keys of the ConfigMap {CONFIG} were edited without Helm, and the next change may undo that: "
            f"{some(found.edited, 20)}. To keep them, add them to values."
        )
