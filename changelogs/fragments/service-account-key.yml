# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - >-
    rotate_ca - with ``sa`` in ``rotate_ca_authorities``, it also rotates the key that signs service account tokens,
    alone or together with the CAs. Running pods keep a valid token. The plan names the legacy token Secrets that would
    stop working, and the old key is not dropped while a pod uses one.
