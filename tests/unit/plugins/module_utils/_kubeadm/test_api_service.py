# SPDX-License-Identifier: GPL-3.0-or-later
"""An API server is kept out of the Service kubernetes only where a policy can do that."""

from __future__ import annotations

from unittest.mock import Mock

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import api_service


def test_without_policies_the_service_is_left_alone() -> None:
    """Kubernetes 1.29 responds with HTTP 404."""
    listed = {"endpoints": [{"addresses": ["192.0.2.1"]}, {"addresses": ["192.0.2.2"]}]}
    api = Mock()
    api.get.side_effect = lambda path: listed if path == api_service.SLICE else {"metadata": {"name": "a", "uid": "1"}}
    api.create.return_value = None
    with pytest.raises(KubeopsError, match="does not serve ValidatingAdmissionPolicies"):
        api_service.withdraw(api, "a", "https://192.0.2.1:6443", 1, 0)
    api.patch.assert_not_called()
