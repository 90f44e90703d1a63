# SPDX-License-Identifier: GPL-3.0-or-later
---
old_copies_days: 90
old_copies_keep_newest: false
old_copies_etcd_data_dirs: ["{{ etcd_data_dir | default('/var/lib/etcd') }}"]
