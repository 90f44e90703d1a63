# SPDX-License-Identifier: GPL-3.0-or-later
"""docs/variables.md: the collection-wide variables, from the collection's own table."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Any

from tools import collection_data
from tools.docs import markdown

SOURCE = "plugins/plugin_utils/_inventory/schema.py (the tables) and tools/docs/variables_page.py (the text)"
INTRODUCTION = """\
# Variables

Set these variables in your inventory. Every role takes its defaults from them, so you set each value once.

```yaml
all:
  vars:                      # the whole cluster
    kubeops_version: 1.36.3
  children:
    workers:
      hosts:
        w1:                  # one host
          kubeops_node_labels: {example.com/disk: ssd}
```

Preview a change with a dry run, then apply it:

```sh
ansible-playbook -i hosts.yml kubeops.cluster.create_cluster --check --diff
ansible-playbook -i hosts.yml kubeops.cluster.create_cluster
```

## Groups

| group | machines |
| --- | --- |
| `control_plane` | control plane nodes; they run stacked etcd unless the group `etcd` has hosts |
| `workers` | workers |
| `etcd` | [external etcd](external_etcd.md); a host can also be a worker or a control plane node |
| `load_balancers` | haproxy and keepalived on dedicated hosts; without this group, they run on `control_plane` |

The groups of other tools are recognized: those of Kubespray (`kube_control_plane`, `kube_node`), kubekey
(`kube_worker`) and k3s-ansible (`server`, `agent`), as long as `control_plane` has no hosts. Kubespray's `ip`, or else
`access_ip`, is the node's address. Map any other group yourself: `kubeops_groups: {workers: [compute, gpu]}`. A
host in both `kube_control_plane` and `kube_node` becomes a control plane node that also runs workloads. A node
from these groups that is also in `etcd` keeps its etcd data in `/var/lib/etcd-service`, unless you set `etcd_data_dir`.
Their other variables are not applied: see [Coming from Kubespray](coming_from_kubespray.md).

## If a value is refused

Preflight checks every variable before anything is changed, and names the fix:

```text
Preflight found 1 error; nothing has been changed.
ERROR    variables.choice             cp1, cp2, cp3, w1 and 1 more
         kubeops_cni = weave: is not a supported value
         Fix: use one of flannel, calico, cilium, manifest, bridge, none
```

Quote label and taint values that YAML would change: `"true"`, `"yes"`, `"12.10"`, `"007"`, and `""` for an empty label.
Unquoted booleans, decimal numbers and empty labels are refused. So are integers such as `007` and `1_000` in the
inventory's own files.

Some settings are fixed when the cluster is created, such as `kubeops_pod_subnet`. A change is refused, and the
message shows the cluster's value. [Changing a cluster](changing_a_cluster.md#what-you-cannot-change) lists them.

## Misspelled and unused variables

Every playbook checks variable names before it starts, and suggests the name that you probably meant. Warnings are
repeated at the end of the run.

| variable | example | result |
| --- | --- | --- |
| unknown extra variable with the playbook's own prefix | -e renew_certificates_force=true | error |
| input of a playbook that changes the cluster, misspelled or wrongly with `kubeops_` | -e kubeops_canary=1 | error |
| a host for `reset_cluster` or `stop_cluster`, which act on all nodes | -e node=w1 | error |
| `node` on the command line without `--limit`, for the playbooks below | -e node=w1 | error |
| a shared snapshot or key name, typed for a change that ignores it | backup_etcd -e kubeops_backup_key=x | error |
| a request for a dry run without `--check`, in a playbook that changes the cluster | -e dry_run=true | error |
| unknown `kubeops_*` variable | kubeops_pod_cidr | error when nodes are added, otherwise a warning |
| any other near miss, in the inventory or with `-e` | etcd_backup_retension | warning |
| extra variable that this playbook does not read | `patch_nodes -e upgrade_cluster_reboot=true` | warning |

`patch_nodes`, `upgrade_cluster`, `migrate_cluster`, `renew_certificates`, `restore_etcd` and `rebuild_cluster` act on
all nodes, so they refuse `node` there. In a file or an AWX survey, it only causes a warning.

Your own variables are accepted if a template in the inventory uses them. If your playbook has plays of its own, they
may read any variable, so only unknown and misspelled names are reported. Only an unknown `kubeops_*` variable can
then be an error. To skip these checks, add
`variables.unknown`, `variables.unused` or `variables.dry_run` to `preflight_ignore`.

## Variable precedence

- Each role has additional variables, such as `etcd_backup_retention`. They are in the role's README; the
  [reference](reference.md#roles) links to all of them.
- Extra variables (`-e name=value`, or an AWX survey) override everything for one run. Use them for decisions such as
  `kubeops_confirm`, and keep settings in the inventory. Strings are converted to the variable's type: `a,b`, one item
  per line, JSON, `a=b` or `365d`.
- A blank survey answer (`""` or null) counts as not given, so the inventory applies. The same holds for survey
  variables in a file passed with `-e @file`. To set an empty value on purpose, pass `-e name=` on the command line, or
  set `name: "{{ '' }}"` in the variables of an AWX job template.
- In the inventory, a role variable without a value (`name:`) overrides the role's default with null. Remove the line
  to get the default. Playbooks that read it warn at their start (`variables.blank`), unless it is a list without a
  fixed default. They refuse a null error budget. Ansible's validation of the role's arguments can also fail, for more
  types with ansible-core 2.16 than with 2.19.
- On an existing cluster, an unset variable or a null string keeps the cluster's value, except for
  `kubeops_node_kubelet_config`. To revert a setting, set it to
  the default. A mapping such as `kubeops_kubelet_config` replaces the cluster's settings: entries that it lacks are
  removed, with a warning. Flags that the collection sets itself stay, such as the API server's two `shutdown-*` flags.
- Keep secrets such as `kubeops_registry_auth` in
  [Ansible Vault](https://docs.ansible.com/ansible/latest/vault_guide/index.html).

## Reference

*Per host* means that the value may differ between hosts. All others are the same for the whole cluster.
"""
# The first variable of each section, in the order of the table.
SECTIONS = {
    "kubeops_cluster_name": "The cluster and its addresses",
    "kubeops_package_source": "Package and image sources",
    "kubeops_container_runtime": "Container runtime, registries and proxies",
    "kubeops_cni": "Pod network and load balancer",
    "kubeops_api_server_extra_sans": "Control plane, kubelet and etcd",
    "kubeops_node_labels": "Nodes",
    "kubeops_confirm": "Confirmation",
    "kubeops_output_directory": "Files on the controller, and plans",
}


def row(variable: Any) -> list[str]:
    """One line of a table."""
    choices = ", ".join(markdown.value(choice) for choice in variable.choices)
    text = markdown.cell(variable.description) + (f" One of {choices}." if choices else "")
    kind = variable.type + (", *per host*" if variable.per_host else "")
    return [
        markdown.code(variable.name),
        kind,
        "required" if variable.required else markdown.value(variable.default),
        text,
    ]


def sections() -> Iterator[tuple[str, list[list[str]]]]:
    """Each section's title with the rows of its table."""
    title, rows = "", list[list[str]]()
    for variable in collection_data.variables():
        if variable.name in SECTIONS:
            if rows:
                yield title, rows
            title, rows = SECTIONS[variable.name], []
        rows.append(row(variable))
    yield title, rows


def pages() -> dict[Path, str]:
    """The one page."""
    header = ["Variable", "Type", "Default", "Description"]
    tables = "\n".join(f"### {title}\n\n{markdown.table(header, rows)}" for title, rows in sections())
    return {Path("docs/variables.md"): f"{markdown.GENERATED.format(source=SOURCE)}\n{INTRODUCTION}\n{tables}"}
