# SPDX-License-Identifier: GPL-3.0-or-later
"""Commands that must not be printed. tests/e2e/test_outages.py runs those that must."""

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis import rank, rules_job
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis.model import Evidence, Node

USAGE = {
    "quota": 100, "size": 100, "in_use": 100, "live": 100, "keys": 1, "resources": [], "namespaces": [], "places": [],
    "complete": True,
}  # fmt: skip
JOINED = {"state": "complete", "api_ready": True, "kubelet_healthy": True}


def first(observed, **more):
    seen = Evidence([Node("cp1", "cp1", control_plane=True, observed=observed)], **more)
    return rank.as_dict(rank.ranked(seen)[0], seen.access)


@pytest.mark.parametrize("data", [True, False])
def test_no_resume_without_etcd_data(data):
    markers = {"kubelet_conf": True, "admin_conf": True, "etcd_data": data}
    found = first({"facts": {"kubernetes": {"state": "partial", "components": {}, "markers": markers}}})
    assert (found["rule"], bool(found["commands"])) == ("start.manifest", data)


@pytest.mark.parametrize(("component", "edits"), [("kube-apiserver", False), ("kube-scheduler", True)])
def test_a_misspelt_flag_of_the_api_server_is_not_just_removed(component, edits):
    log = [{"age": 1, "text": "Error: unknown flag: --authorization-mod"}]
    found = first({"facts": {"kubernetes": JOINED}, "containers": {component: {"running": False, "log": log}}})
    assert (found["rule"], "grep" in found["commands"][0]) == ("api.wrong_flag", edits)


@pytest.mark.parametrize(
    ("flags", "variables", "repeated"),
    [
        ({"a": "b"}, {}, True),
        ({"a": "{{ b }}"}, {}, False),
        ({}, {"kubeops_etcd_extra_args": {"a": "b"}, "encrypted": ["kubeops_etcd_extra_args"]}, False),
    ],
)
def test_other_flags_of_etcd_are_repeated_unless_they_are_templates_or_secret(flags, variables, repeated):
    observed = {"facts": {"kubernetes": JOINED}, "etcd": {"alarms": [("1", "NOSPACE")], "usage": USAGE}}
    found = first(observed, cluster={"kubeadm": {"etcd_args": flags}}, variables=variables)
    assert len(found["commands"]) == 2 and ('"a": ' in found["commands"][0]) == repeated


def test_a_member_with_a_small_quota_does_not_lower_that_of_the_others():
    def member(name, quota):
        etcd = {"alarms": [("1", "NOSPACE")], "usage": {**USAGE, "quota": quota}}
        return Node(name, name, control_plane=True, observed={"facts": {"kubernetes": JOINED}, "etcd": etcd})

    seen = Evidence([member("cp1", 100), member("cp2", 8 * 2**30)])
    assert str(8 * 2**30) in rank.as_dict(rank.ranked(seen)[0], seen.access)["commands"][0]


@pytest.mark.parametrize("path", ["/home/data/ibdata1", "/var/log/kafka/orders-0/00000000.log"])
def test_a_large_file_is_named_but_stays(path):
    facts = {"kubernetes": JOINED, "disk": {"/": {"free_mib": 0, "total_mib": 9000}}}
    found = first({"facts": facts, "large_files": {"/": [{"path": path, "mib": 99}]}})
    assert (path in found["evidence"][1], found["commands"]) == (True, [])


@pytest.mark.parametrize(
    ("culprit", "repairs"),
    [
        ({"kind": "webhook", "configuration": "validatingwebhookconfiguration policy"}, False),
        ({"kind": "PodSecurity", "namespace": "shop"}, False),
        ({"kind": "PodSecurity", "namespace": "kube-system"}, True),
        ({"kind": "LimitRange", "namespace": "shop"}, False),
    ],
)
def test_a_policy_that_works_stays(culprit, repairs):
    fix = rules_job.admit({"name": "own", "namespace": "", "level": "baseline", **culprit}, "denied the request")
    assert fix.command.repairs == repairs
