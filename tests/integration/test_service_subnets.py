# SPDX-License-Identifier: GPL-3.0-or-later
"""ServiceCIDRs on a real API server. It has no controller manager, so a test sets the finalizer itself."""

from __future__ import annotations

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.api import MERGE_PATCH, ApiClient, object_path
from ansible_collections.kubeops.cluster.plugins.module_utils._network import service_ranges
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.migration import services
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.api_session import CA, IDENTITY

from tests import api_server
from tests.e2e.cluster import BUNDLE

pytestmark = pytest.mark.skipif(not (BUNDLE / "manifest.json").is_file(), reason=f"no bundle at {BUNDLE}")


@pytest.fixture(scope="module")
def api(tmp_path_factory):
    with api_server.running(tmp_path_factory.mktemp("api")) as session:
        yield ApiClient(session.url, str(session.directory / CA), str(session.directory / IDENTITY))


def extra(api):
    return service_ranges.extra(service_ranges.read(api))


def test_a_subnet_is_removed_only_without_services(api):
    subnet = "172.21.0.0/24"
    assert [services.add(None, api, {"wanted": [subnet]}) for _again in range(2)] == [True, False]
    services.expose(None, api, {"namespace": "default", "addresses": ["172.21.0.1"]})
    headless = {"metadata": {"name": "headless"}, "spec": {"clusterIP": "None"}}
    api.create(object_path("services", "", "default"), headless)
    assert services.observe(None, api, {})["users"] == {"172.21.0.1": "default/echo-0"}

    removal = {"wanted": [], "unwanted": [subnet]}
    with pytest.raises(KubeopsError, match="default/echo-0"):
        services.remove(None, api, removal)
    assert subnet in extra(api)
    api.delete(object_path("services", "echo-0", "default"))
    assert [services.remove(None, api, removal) for _again in range(2)] == [True, False]
    assert subnet not in extra(api)


def test_a_subnet_comes_back_while_its_deleted_object_still_exists(api):
    subnet = "172.22.0.0/24"
    services.add(None, api, {"wanted": [subnet]})
    path = service_ranges.path("kubeops-172-22-0-0-24")
    api.patch(path, {"metadata": {"finalizers": ["networking.k8s.io/service-cidr-finalizer"]}}, MERGE_PATCH)
    assert api.delete(path)
    assert subnet not in extra(api)
    services.add(None, api, {"wanted": [subnet]})
    assert subnet in extra(api)


def test_the_objects_of_others_count_and_stay(api):
    subnet = "172.23.0.0/24"
    api.create(service_ranges.path(), {"metadata": {"name": "theirs"}, "spec": {"cidrs": [subnet]}})
    assert not services.add(None, api, {"wanted": [subnet]})
    assert not services.remove(None, api, {"wanted": [], "unwanted": [subnet]})
    assert subnet in extra(api)
