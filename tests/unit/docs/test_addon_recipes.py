# SPDX-License-Identifier: GPL-3.0-or-later
"""The add-on entries in the manual are valid."""

from __future__ import annotations

import re

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.schema import BY_NAME, PREFIX
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.charts import cilium
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import addons

from tools import paths


@pytest.mark.parametrize("page", ["addons.md", "addon_recipes.md", "cilium.md"])
def test_examples_are_accepted(page: str) -> None:
    examples = re.findall(r"^```yaml\n(.*?)^```", (paths.ROOT / "docs" / page).read_text(), re.DOTALL | re.MULTILINE)
    assert examples
    for variables in map(yaml.safe_load, examples):
        assert {name for name in variables if name.startswith(PREFIX)} <= set(BY_NAME)
        wanted = variables.get(addons.VARIABLE, [])
        assert sum(len(batch.names) for batch in addons.batches(wanted)) == len(wanted)
        assert cilium.chart(variables.get(cilium.VARIABLE), {}).sha256
