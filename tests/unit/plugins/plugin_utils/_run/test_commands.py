# SPDX-License-Identifier: GPL-3.0-or-later
"""Printed commands mean the same to Ansible's own parser as the run that printed them."""

import shlex

import pytest
from ansible.cli.adhoc import AdHocCLI
from ansible.cli.playbook import PlaybookCLI
from ansible.parsing.splitter import parse_kv
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.commands import Commands
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import commands


def parsed(line):
    words = shlex.split(line)
    cli = (AdHocCLI if words[0] == "ansible" else PlaybookCLI)(words)
    cli.init_parser()
    return vars(cli.parser.parse_args(words[1:]))


@pytest.mark.parametrize(
    "options",
    [
        "-i 'my hosts.yml' -i more",
        "-i h -u deploy -b -K --become-method su --private-key /keys/a",
        "-i h --vault-id prod@prompt -e @secrets.yml",
        "-i h --ssh-common-args='-o ProxyJump=bastion' --vault-password-file /keys/vault",
    ],
)
def test_the_options_that_reach_the_hosts_are_repeated(options):
    given = parsed(f"ansible-playbook {options} site.yml")
    made = Commands(tuple(commands.options(given)))
    assert parsed(made.playbook("create_cluster")) == {**given, "args": ["kubeops.cluster.create_cluster"]}
    assert list(commands.options(parsed(made.shell(["a", "b"], "true")))) == list(made.options)


def test_inline_variables_and_what_narrows_a_run_are_not_repeated():
    given = parsed("ansible-playbook -i h -e ansible_become_password=secret --limit w1 --check site.yml")
    assert list(commands.options(given)) == ["-i", "h"]


def test_values_stay_text():
    line = Commands().playbook("rescue_etcd", member="cp1", text="a b", args={"quota": "1"})
    assert parsed(line)["extra_vars"] == ["member=cp1", '{"text": "a b"}', '{"args": {"quota": "1"}}']


def test_the_shell_module_gets_the_script_as_written():
    found = parsed(Commands().kubectl("cp1", "get pods -l a=b", "get 'x y'"))
    kubectl = "kubectl --kubeconfig /etc/kubernetes/admin.conf"
    assert parse_kv(found["module_args"], check_raw=True) == {
        "_raw_params": f"{kubectl} get pods -l a=b && {kubectl} get 'x y'"
    }
