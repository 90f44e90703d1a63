# SPDX-License-Identifier: GPL-3.0-or-later
"""Which custom resources have finished, and what objects refer to."""

from __future__ import annotations

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.objects import operators, rules
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.objects.references import References

from tests.shop import Body, manifest

NAMESPACED = ("Secret", "ConfigMap", "Service", "ServiceAccount", "Pipeline.tekton.dev", "Task.tekton.dev")
GLOBAL = ("StorageClass.storage.k8s.io", "ClusterIssuer.cert-manager.io")
REFERENCES = References({kind: ["", "", kind in NAMESPACED] for kind in (*NAMESPACED, *GLOBAL)})


def parsed(kind: str, content: str) -> Body:
    name, __, group = kind.partition(".")
    return manifest(f"{group}/v1".lstrip("/"), name, "own", "shop", **yaml.safe_load(f"{{{content}}}"))


@pytest.mark.parametrize(
    ("kind", "content", "finished"),
    [
        ("PipelineRun.tekton.dev", "status: {conditions: [{type: Succeeded, status: 'False'}]}", True),
        ("PipelineRun.tekton.dev", "status: {conditions: [{type: Succeeded, status: Unknown}]}", False),
        ("Restore.velero.io", "status: {phase: FailedValidation}", True),
        ("Restore.velero.io", "status: {phase: InProgress}", False),
        ("Workflow.argoproj.io", "status: {phase: Error, finishedAt: then}", True),
        ("Backup.postgresql.cnpg.io", "status: {phase: completed, stoppedAt: then}", True),
        ("Canary.flagger.app", "status: {phase: Succeeded}", False),
        ("Canary.flagger.app", "status: {phase: Failed}", False),
        ("Import.a.test", "status: {conditions: [{type: Complete, status: 'True'}]}", True),
        ("Database.a.test", "status: {conditions: [{type: Complete, status: 'True'}, {type: Ready}]}", False),
        ("Backup.a.test", "spec: {schedule: '@daily'}, status: {phase: Completed}", False),
        ("Odd.a.test", "spec: 1, status: {conditions: [x], state: {}}", False),
        (operators.VOLUME_SNAPSHOT, "spec: {source: {persistentVolumeClaimName: a}}, status: {readyToUse: true}", True),
    ],
)
def test_finished(kind: str, content: str, finished: bool) -> None:
    assert operators.finished(parsed(kind, content)) is finished


@pytest.mark.parametrize(
    ("kind", "spec", "expected"),
    [
        ("Pod", "imagePullSecrets: [{name: a}], serviceAccountName: b", "Secret shop/a, ServiceAccount shop/b"),
        ("Pod", "env: [{name: x, valueFrom: {configMapKeyRef: {name: a}}}]", "ConfigMap shop/a"),
        ("Pod", "volumes: [{name: x, secret: {secretName: a, optional: true}}], serviceAccountName: default", ""),
        ("PersistentVolumeClaim", "storageClassName: a", "StorageClass.storage.k8s.io a"),
        ("PersistentVolumeClaim", "storageClassName: a, volumeName: b", ""),
        ("Ingress.networking.k8s.io", "defaultBackend: {service: {name: a}}", "Service shop/a"),
        ("Route.a.test", "backendRefs: [{group: '', kind: Service, name: a, namespace: b}]", "Service b/a"),
        ("Route.a.test", "parentRefs: [{group: gone.test, kind: Gateway, name: a}]", "Gateway.gone.test shop/a"),
        ("Binding.a.test", "subjects: [{apiGroup: rbac.authorization.k8s.io, kind: User, name: a}]", ""),
        ("Certificate.cert-manager.io", "issuerRef: {kind: ClusterIssuer, name: a}", "ClusterIssuer.cert-manager.io a"),
        ("Pipeline.tekton.dev", "tasks: [{name: x, taskRef: {name: a}}]", "Task.tekton.dev shop/a"),
        ("Odd.a.test", "clientSecret: hunter2, secretName: $(params.x), secret: {name: [1]}", ""),
    ],
)
def test_references(kind: str, spec: str, expected: str) -> None:
    assert ", ".join(map(str, REFERENCES.of(parsed(kind, f"spec: {{{spec}}}")))) == expected


def test_data_precedes_workloads_and_an_ingress_follows_them() -> None:
    """The admission webhook for Ingresses may be one of the workloads."""
    kinds = ["PersistentVolumeClaim", "Secret", "Deployment.apps", "Ingress.networking.k8s.io", "ResourceQuota"]
    ranks = [rules.rank(kind, custom=False) for kind in kinds]
    assert ranks == sorted(set(ranks))
