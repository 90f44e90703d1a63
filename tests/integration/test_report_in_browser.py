# SPDX-License-Identifier: GPL-3.0-or-later
"""The report in Chromium: what needs attention is on the first screen, and nothing is wider than it."""

from __future__ import annotations

import html
import json
import os
import re
import shutil
import subprocess
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._output.report import page

from tests.e2e.cluster import FULL_ONLY
from tests.unit.plugins.plugin_utils._output.report.sample import ILL, NOW

CHROMIUM = shutil.which("chromium") or shutil.which("google-chrome")
OPTIONS = (
    "--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
    "--disable-component-update", "--disable-sync", "--hide-scrollbars",
)  # fmt: skip
# Chromium does not start as root without it.
AS_ROOT = ("--no-sandbox",) if os.geteuid() == 0 else ()
# Windows are 500 px wide or more, frames are not.
AROUND = """<!doctype html><iframe style="width: {width}px; height: 900px; border: 0" srcdoc="{page}"></iframe>
<script>onload = () => {{
  const frame = document.querySelector("iframe"), root = frame.contentDocument.documentElement;
  const first = root.querySelector(".concerns li").getBoundingClientRect().bottom;
  const scheme = frame.contentWindow.getComputedStyle(root).colorScheme;
  const headings = [...root.querySelectorAll("h2")].map(one => one.textContent);
  const images = frame.contentDocument.images.length;
  const found = {{width: frame.contentWindow.innerWidth, content: root.scrollWidth, first, scheme, headings, images}};
  document.documentElement.innerHTML = "<pre></pre>";
  document.querySelector("pre").textContent = JSON.stringify(found);
}}</script>"""


def measured(directory: Path, width: int, text: str) -> dict[str, Any]:
    """How wide everything is, and where the first concern ends."""
    file, shown = directory / "frame.html", html.escape(text)
    file.write_text(AROUND.format(width=width, page=shown), encoding="utf-8")
    browser = [str(CHROMIUM), *OPTIONS, *AS_ROOT, f"--user-data-dir={directory / 'profile'}"]
    done = subprocess.run(
        [*browser, "--dump-dom", file.as_uri()], capture_output=True, text=True, check=True, timeout=120
    )
    return json.loads(html.unescape(re.search(r"<pre>(.*?)</pre>", done.stdout)[1]))


@pytest.mark.skipif(not CHROMIUM, reason="no Chromium on this machine")
@pytest.mark.parametrize("width", [400, 1400])
@FULL_ONLY
def test_first_screen(tmp_path: Path, width: int) -> None:
    found = measured(tmp_path, width, page.render("production", ILL, NOW))
    assert found["content"] <= found["width"] == width
    assert found["first"] < 500
    assert found["scheme"] == "light dark"
