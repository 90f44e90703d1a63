# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - drill_restore - takes the key of encrypted Secrets from a complete backup, so it no longer needs
    ``kubeops_encryption_config``. If the key is missing or in a KMS, the drill is now refused at once, also with
    ``drill_restore_fail=false``. It used to wait two minutes for the API server.
