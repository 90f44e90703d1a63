# SPDX-License-Identifier: GPL-3.0-or-later
"""Files that matter when this repository is an AWX project."""

from __future__ import annotations

from configparser import ConfigParser

from tools import paths


def test_ansible_cfg_allows_password_logins_and_facts_as_variables() -> None:
    config = ConfigParser()
    config.read(paths.ROOT / "ansible.cfg")
    assert "PreferredAuthentications" not in config["ssh_connection"]["ssh_args"]
    assert config["defaults"].getboolean("inject_facts_as_vars", fallback=True)


def test_nothing_links_to_the_former_default_repository() -> None:
    """The GitHub organization does not belong to this project."""
    patterns = ("README.md", "galaxy.yml", "docs/**/*.md", "docs/monitoring/*", "extensions/**/*.*", "playbooks/*.yml")
    files = [path for pattern in patterns for path in paths.ROOT.glob(pattern)]
    assert [path for path in files if b"github.com/kubeops/" in path.read_bytes()] == []
