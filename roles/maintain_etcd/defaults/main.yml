# SPDX-License-Identifier: GPL-3.0-or-later
---
maintain_etcd_free_share: 0.5
maintain_etcd_free_mib: 50
