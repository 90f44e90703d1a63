# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - Output - every playbook ends with its warnings, each once, and with its result or the reason why it failed. This fits
    on one screen, with the default callback, with ``progress`` and in AWX.
