# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - The modules ``static_pods`` and ``old_copies`` are now public, and their options and return values are stable.
breaking_changes:
  - >-
    Plugins that are marked as internal can now change in any release. If your own playbooks call one, use a role or a
    plugin from the reference instead.
  - >-
    The module ``cni_manifest`` and the 20 filters that ``ansible-doc`` marked with ``(compatibility)`` are removed.
    Use the role ``cni`` instead of the module, and the collection's roles instead of the filters. The variable
    ``cni_manifest`` works as before.
  - >-
    ``node_step`` and ``role_plan`` no longer take ``name`` and ``role``. Give ``function``, as the collection's tasks
    do. The filter ``hosts_due`` needs the long name of its selection, such as ``always`` instead of ``all``.
  - >-
    Text files in UTF-16 or UTF-32 are refused, and the error names the file. This applies to patches, policies,
    certificates, keys, kubeconfigs, plans, signatures and lists of signers. Save them as UTF-8, with or without a byte
    order mark. Windows PowerShell 5.1 writes UTF-16 with ``>``: use ``Set-Content -Encoding utf8`` instead.
  - >-
    The signature of a plan or a bundle is valid only for the exact bytes that were signed. If Git or an editor changes
    the line endings afterwards, sign the file again. In Git, ``*.json -text`` in ``.gitattributes`` prevents that.
bugfixes:
  - A CA rotation now finds the service account tokens of pods if the kubelet's directory has a space in its path.
