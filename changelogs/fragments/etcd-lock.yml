# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - Missing or truncated binaries of an external etcd now appear in the plan of ``create_cluster``.
  - A test restore that was killed while it started its temporary etcd no longer leaves that process running.
minor_changes:
  - Upgrades from a repository no longer need crictl on workers, and pull only the images that are missing.
