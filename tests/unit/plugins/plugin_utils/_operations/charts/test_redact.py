# SPDX-License-Identifier: GPL-3.0-or-later
"""Chart values do not appear in diffs, however a template has written them."""

from __future__ import annotations

import base64
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.charts import diff
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.charts.redact import Redactor


@pytest.mark.parametrize(
    ("value", "rendered", "shown"),
    [
        ("hunter2", "--password=hunter2", "--password=(hidden)"),
        ("abc", "pin abc, abcdef", "pin (hidden), abcdef"),
        (12345678, "pin=12345678", "pin=(hidden)"),
        (8080, "port=8080", "port=8080"),
        ("p@ss word", "https://me:p%40ss+word@db", "https://me:(hidden)@db"),
        ('a"b&c-d', '{"key":"a\\"b\\u0026c-d"}', '{"key":"(hidden)"}'),
        ("hunter2", f"Basic {base64.b64encode(b'admin:hunter2').decode()}", "Basic (hidden)"),
        ("[OUTPUT]\n  Passwd hunter2 {{ .Release.Name }}\n", "    Passwd hunter2 logs", "    (hidden) logs"),
        ("", "anything", "anything"),
    ],
)
def test_values_are_hidden(value: Any, rendered: str, shown: str) -> None:
    assert Redactor({"any": [{"key": value}]})(rendered) == shown


def test_images_stay_readable() -> None:
    assert Redactor({"image": {"repository": "example/web", "tag": "v1.2.3"}})("example/web:v1.2.3") == (
        "example/web:v1.2.3"
    )


def test_only_changed_fields_are_shown() -> None:
    before = {"replicas": 1, "env": [{"name": "A", "value": "old-secret"}], "file": "same\nfirst\n"}
    after = {"replicas": 2, "env": [{"name": "B"}, {"name": "A", "value": "new-secret"}], "file": "same\nsecond\n"}
    assert diff.fields(before, after, Redactor("old-secret", "new-secret")) == (
        "replicas: 1\nenv[A].value: (hidden)\nfile: first\n",
        "replicas: 2\nenv[A].value: (hidden) (changed)\nfile: second\nenv[B].name: B\n",
    )


def test_generated_secrets_are_hidden_too() -> None:
    old, new = ({"kind": "Secret", "metadata": {"name": "s"}, "data": {"key": text}} for text in ("b2xk", "bmV3"))
    (entry,) = diff.between("release", [old], [new], Redactor())
    assert (entry["before"], entry["after"]) == ("data.key: (hidden)\n", "data.key: (hidden) (changed)\n")
