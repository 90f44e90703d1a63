# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

import pytest
from ansible.errors import AnsibleFilterError
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.etcd.environment_file import environment_file


def test_variables_are_sorted_and_quoted_where_they_need_it() -> None:
    given = {"ETCD_NAME": "e1", "ETCD_LISTEN_PEER_URLS": "https://[fd00::1]:2380,https://e2:2380", "ETCD_X": 'a"b'}
    assert environment_file(given) == (
        'ETCD_LISTEN_PEER_URLS=https://[fd00::1]:2380,https://e2:2380\nETCD_NAME=e1\nETCD_X="a\\"b"\n'
    )


def test_names_that_begin_a_line_of_their_own_are_refused() -> None:
    with pytest.raises(AnsibleFilterError, match="not a valid environment variable name"):
        environment_file({"A\nB": "1"})
