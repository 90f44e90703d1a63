# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Check all clusters of your kubeconfigs
    version_added: 1.2.0
    description:
      - Reads every cluster through C(kubectl) on the controller, whoever built it. Prints one line for each, with the
        most urgent first, followed by the findings.
      - Changes nothing, and needs neither SSH nor an inventory.
    author: kubeops.cluster contributors
    options:
      check_fleet_kubeconfigs:
        type: list
        elements: str
        default: []
        description: >-
          Kubeconfig files, or patterns such as C(~/clusters/*.yml). Each is read on its own. Empty means the files
          that kubectl uses.
      check_fleet_contexts:
        type: list
        elements: str
        default: []
        description: Contexts to check, or patterns such as C(prod-*). Empty means all.
      check_fleet_results:
        type: list
        elements: str
        default: []
        description: >-
          JSON results of C(check_cluster), or patterns. They add backups and drift. Empty means those in
          C(kubeops_output_directory).
      check_fleet_kubectl:
        type: str
        default: kubectl
        description: Name or path of kubectl, version 1.23 or newer.
      check_fleet_timeout:
        type: float
        default: 10
        description: Seconds to wait for a response, or for a login plugin. A cluster gets twelve times as long in all.
      check_fleet_certificate_days:
        type: float
        default: 30
        description: Minimum days until a certificate or a token expires, or a tenth of its lifetime if that is less.
      check_fleet_support_days:
        type: float
        default: 60
        description: Minimum days until a version reaches end of life.
      check_fleet_end_of_life:
        type: dict
        default: {}
        description: >-
          The vendors' end-of-life dates, by distribution and minor version. The version must be in quotes. Without a
          date, the support of a vendor's distribution is unknown.
      check_fleet_columns:
        type: dict
        default: {}
        description: More columns, as titles with a JMESPath expression over a cluster's result. Needs C(jmespath).
      check_fleet_fail_on:
        type: str
        choices: [never, warning, error]
        default: error
        description: >-
          The run fails if a cluster has this status or a worse one. An unreachable cluster is an error. The status
          C(unknown) counts as a warning.
      check_fleet_dest:
        type: str
        default: ""
        description: File on the controller for the result as JSON. Empty means none.
      check_fleet_report:
        type: str
        default: ""
        description: File on the controller for the HTML page. Empty means none.
      check_fleet_metrics:
        type: str
        default: ""
        description: >-
          File on the controller for the node exporter's textfile collector. Its name must end with C(.prom). Empty
          means none.
