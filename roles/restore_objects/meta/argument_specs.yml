# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Bring back single objects from an etcd snapshot
    version_added: 1.2.0
    description:
      - Run it on the control plane nodes. One of them starts a temporary API server on the snapshot, compares the
        selected objects with the cluster, and creates or exports those that are missing.
      - An object must match all selectors that are set. The contents of volumes are not in etcd, and are not restored.
    author: kubeops.cluster contributors
    options:
      kubeops_snapshot:
        type: str
        description: >-
          Path of a snapshot on the controller. From a backup target, C(newest), C(before:2026-11-21T10:00Z),
          or a name that C(list_backups) prints.
      restore_objects_namespaces:
        type: list
        elements: str
        default: []
        description: Namespaces to restore, with the objects in them.
      restore_objects_kinds:
        type: list
        elements: str
        default: []
        description: Kinds to restore, as for C(kubectl get), such as C(Secret) or C(deployments.apps).
      restore_objects_names:
        type: list
        elements: str
        default: []
        description: Names of the objects to restore. Shell patterns are allowed.
      restore_objects_labels:
        type: str
        default: ""
        description: A label selector, such as C(app=web,tier!=cache).
      restore_objects_query:
        type: str
        default: ""
        description:
          - A JMESPath expression that must be true for an object. Needs C(jmespath) on the controller.
          - It sees the keys of a Secret, but not the values.
      restore_objects_overwrite:
        type: bool
        default: false
        description: Whether to replace existing objects that differ from the snapshot. Needs C(kubeops_confirm).
      restore_objects_dest:
        type: str
        default: ""
        description: A YAML file on the controller to export the objects to, instead of changing the cluster.
      kubeops_backup_key:
        type: str
        description: The backup's age identity or passphrase file. It stays on the controller.
      kubeops_encryption_config:
        type: str
        description: >-
          An EncryptionConfiguration on the controller, if neither the cluster nor the backup has the key of the
          snapshot's Secrets.
      restore_objects_other_cluster:
        type: bool
        default: false
        description: Whether to accept a snapshot of another cluster.
      restore_objects_memory:
        type: int
        default: 2048
        description: >-
          Combined memory limit for the temporary etcd and API server, in MiB. This much memory must be available.
      restore_objects_timeout:
        type: int
        default: 120
        description: Seconds to retry objects that cannot be created yet, for example until a webhook responds.
