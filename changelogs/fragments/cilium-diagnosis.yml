# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - >-
    diagnose_cluster - recognizes a Cilium agent that rejects a setting or cannot reach the API server, exhausted pod
    addresses, a missing Cilium operator, and Cilium policies that block DNS.
bugfixes:
  - >-
    The test with pods no longer fails if a Cilium policy admits only pods, and not nodes, to CoreDNS.
