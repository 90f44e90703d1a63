# SPDX-License-Identifier: GPL-3.0-or-later
"""A small Helm chart for tests. It needs no image, and has a random password as many published charts do."""

from __future__ import annotations

import shutil
import subprocess
from pathlib import Path

import pytest

with_helm = pytest.mark.skipif(
    shutil.which("helm") is None, reason="helm is not installed; python3 -m tools.prerequisites installs it"
)
OBJECTS = """\
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
data:
  edition: {{ .Chart.Version | quote }}
  replicas: {{ .Values.replicas | quote }}
  login: {{ printf "user=admin password=%s" .Values.login | quote }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ .Release.Name }}
data:
  login: {{ printf "admin:%s" .Values.login | b64enc }}
  random: {{ randAlphaNum 16 | b64enc }}
{{- range .Values.extra }}
---
{{ toYaml . }}
{{- end }}
{{- if .Values.refuse }}{{ fail (printf "%s is too weak" .Values.login) }}{{ end }}
"""


def directory(parent: Path, version: str = "1.0.0", name: str = "greeter") -> Path:
    """Write the chart's sources."""
    root = parent / f"{name}-{version}"
    (root / "templates").mkdir(parents=True)
    (root / "Chart.yaml").write_text(f"apiVersion: v2\nname: {name}\nversion: {version}\n")
    (root / "values.yaml").write_text("replicas: 1\nlogin: none\n")
    (root / "templates/objects.yaml").write_text(OBJECTS)
    return root


def echo(parent: Path) -> Path:
    """A chart whose only object, the ConfigMap echo, has its values as JSON."""
    root = directory(parent, name="echo")
    (root / "values.yaml").unlink()
    config_map = (
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: echo}\ndata:\n  values: {{ toJson .Values | quote }}"
    )
    (root / "templates/objects.yaml").write_text(config_map)
    return root


def archive(parent: Path, version: str = "1.0.0", name: str = "greeter") -> Path:
    """Package the chart with helm."""
    sources = directory(parent, version, name)
    subprocess.run(["helm", "package", str(sources), "--destination", str(parent)], check=True, capture_output=True)
    return parent / f"{name}-{version}.tgz"
