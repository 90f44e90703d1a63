# SPDX-License-Identifier: GPL-3.0-or-later
---
worker_kubelet_extra_args: {}
