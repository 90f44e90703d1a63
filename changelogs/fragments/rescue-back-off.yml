# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    ``rescue_etcd`` could time out for a member that had been crashing for minutes, if it was the last to join or had
    been replaced before.
