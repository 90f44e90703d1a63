# SPDX-License-Identifier: GPL-3.0-or-later
"""The table, the page and the files of check_fleet."""

from __future__ import annotations

import re
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.plugin_utils._output.fleet import files, own_columns, table
from ansible_collections.kubeops.cluster.plugins.plugin_utils._output.report import fleet as page
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.fleet import document
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.fleet.model import UNREACHABLE, Failure, Seen

from tests.unit.plugins.plugin_utils._rules.fleet.test_fleet_rules import FLEET, OFF, STANDARD, cluster, kept, node


def built(clusters: list[Seen], **given: str) -> dict[str, Any]:
    found, columns = document.build(clusters, STANDARD), own_columns.compiled(given)
    for row in found["clusters"]:
        row["columns"] = {title: column(row) for title, column in columns.items()}
    return found


def test_the_table() -> None:
    lines = [" ".join(line.split()) for line in table.lines(built(FLEET, Size="length(nodes)"))]
    assert lines[0].endswith("VERSION SUPPORT NODES SKEW CERTIFICATE LOGIN OLD APIS WEBHOOKS BUDGETS SIZE")
    assert lines[1] == "error worst unknown 1.36.3 187 days 0/1 too wide 300 days 200 days ok ok ok 1"
    assert lines[2] == "error off the API server is unreachable: refused"


def test_a_result_without_a_context_is_shown() -> None:
    found = built([Seen("production", saved=kept())])
    assert (
        "1 h old (24 hours ago)" in table.lines(found)[1]
        and "no context belongs to this cluster" in page.render(found).lower()
    )


def test_text_from_clusters_stays_text() -> None:
    text = "<b>\x1b[2J\n"
    named = cluster(f"v1.36.3{text}", name=text, server=text, nodes=[{**node("v1.36.3", ready=False), "name": text}])
    found = built([named, replace(OFF, failure=Failure(UNREACHABLE, text))], **{text: "nodes[].name"})
    assert "<b>" not in page.render(found) and not re.search("[\x1b\n]", "".join(table.lines(found)))


def test_the_timeline_starts_with_what_has_ended() -> None:
    timeline = page.render(built(FLEET)).partition('id="timeline"')[2].partition("</section>")[0]
    assert re.findall(r"<p>(.*?) <span class=\"quiet\">in (.*?)<", timeline)[:3] == [
        ("End of support", "old"),
        ("Server certificate", "fine-but-sooner"),
        ("End of support", "worst, fine-but-sooner, fine"),
    ]


@pytest.mark.parametrize("expression", ["nodes[", "", "size(nodes)", "length(nodes, name)"])
def test_an_invalid_column_is_refused(expression: str) -> None:
    with pytest.raises(Refusal, match="check_fleet_columns: Size"):
        own_columns.compiled({"Size": expression})


def test_only_its_own_files_are_replaced(tmp_path: Path) -> None:
    paths = {name: str(tmp_path / name) for name in files.KINDS}
    files.write(paths, built(FLEET))
    assert [Path(path).stat().st_mode & 0o777 for path in paths.values()] == [0o600, 0o600, 0o644]
    files.validate(paths)
    new = str(tmp_path / "new")
    for wrong in ({"dest": paths["report"]}, {"report": str(tmp_path)}, {"dest": new, "metrics": new}):
        with pytest.raises(Refusal, match="would overwrite"):
            files.validate(wrong)
