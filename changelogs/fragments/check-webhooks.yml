# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - check_cluster - a new line names admission webhooks whose Service has no endpoints, and aggregated APIs that are
    unavailable.
bugfixes:
  - plan_upgrade - a webhook behind a Service of the type ``ExternalName`` no longer counts as having no endpoints.
