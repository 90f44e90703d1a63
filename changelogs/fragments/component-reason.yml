# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - If the kubelet or a static pod does not start, the message starts with the reason that this component logged in this
    attempt. The rest of its log is shown with ``-v``.
