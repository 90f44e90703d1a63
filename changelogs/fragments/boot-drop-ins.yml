# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - create_cluster - existing hosts get the retries of keepalived and of the routes of ``bridge``, the cleanup of empty
    CNI results, and logind's limit if they have graceful node shutdown. The plan shows these files. Adding them restarts
    nothing, and is not drift.
  - managed_files - the service state ``untouched`` reloads systemd, and neither starts nor restarts the unit.
