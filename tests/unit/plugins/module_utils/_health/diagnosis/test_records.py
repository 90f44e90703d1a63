# SPDX-License-Identifier: GPL-3.0-or-later
"""The archive of a diagnosis, from a node's files to the file on the controller."""

import base64
import json
import re
import tarfile
from contextlib import nullcontext
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import grpc
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError, Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._health.diagnosis import (
    containers,
    node,
    records,
    redaction,
)
from ansible_collections.kubeops.cluster.plugins.module_utils._host.runtime import cri
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.health import archive
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

SECRET = "plantedValue"
LOGIN = base64.b64encode(f"robot:{SECRET}".encode()).decode()
MANIFEST = "etc/kubernetes/manifests/kube-apiserver.yaml"
UNIT = "etc/systemd/system/containerd.service.d/proxy.conf"
CONTAINERD = "etc/containerd/config.toml"
HAPROXY, KEEPALIVED = "etc/haproxy/haproxy.cfg", "etc/keepalived/keepalived.conf"
LOG = "var/log/pods/kube-system_etcd-cp1_1/etcd/0.log"


@pytest.fixture
def saved(tmp_path, monkeypatch):
    """Returns the archive's files for a node whose API server and runtime are down, and an unreachable one."""

    def down(*_arguments):
        raise KubeopsError("connection refused")

    def save(files, logged="started", variables=(), name="out.tar.gz"):
        for path, text in files.items():
            (tmp_path / path).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / path).write_text(f"{text}\n")
        given = {"inventory_hostname": "cp1", "ansible_play_hosts_all": ["cp1", "w1"], "groups": {"all": ["cp1", "w1"]}}
        host = Host({**given, "hostvars": {"cp1": {}, "w1": dict(variables)}, archive.VARIABLE: str(tmp_path / name)})
        runner = SimpleNamespace(run=lambda argv, **_options: SimpleNamespace(stdout=logged, stderr=""))
        diagnosed = {"cp1": {"shown": [logged]}}
        collected = {"cp1": records.collect(runner, **archive.records(host, diagnosed=diagnosed)), "w1": {}}
        archive.save(host, diagnosed=diagnosed, collected=collected)
        with tarfile.open(tmp_path / name) as packed:
            return {one.name.partition("/")[2]: packed.extractfile(one).read().decode() for one in packed}

    monkeypatch.setattr(records, "ROOT", tmp_path)
    monkeypatch.setattr(records.api, "admin", down)
    monkeypatch.setattr(records.cri, "local", down)
    return save


@pytest.mark.parametrize(
    ("path", "text"),
    [
        (MANIFEST, "    - --oidc-client-secret=%s\n    - --v=2"),
        (MANIFEST, "    - --password\n    - %s"),
        (MANIFEST, "    - '--api-key=%s'"),
        (MANIFEST, '{"command": ["x", "--token=%s", "--v=2"]}'),
        (MANIFEST, '{"command": ["x", "--token", "%s"]}'),
        (MANIFEST, "    - name: AWS_SECRET_ACCESS_KEY\n      value: %s"),
        (MANIFEST, "password: |\n  %s\nother: 1"),
        ("var/lib/kubelet/kubeadm-flags.env", 'KUBELET_KUBEADM_ARGS="--v=2 --vault-token %s"'),
        ("var/lib/kubelet/kubeadm-flags.env", 'KUBELET_KUBEADM_ARGS="--vault-token=%s --v=2"'),
        ("var/lib/kubelet/config.yaml", "staticPodURLHeader:\n  X-Api-Key:\n  - %s"),
        (UNIT, 'Environment="HTTPS_PROXY=http://me:%s@proxy:3128" "NO_PROXY=a"'),
        (UNIT, 'Environment="https_proxy=me:%s@proxy:3128"'),
        (UNIT, 'Environment="A=b" "DB_PASS=%s"'),
        (CONTAINERD, "[registry.configs.r.auth]\n  password = '%s'"),
        (CONTAINERD, f'auth = "{LOGIN}"'),
        ("etc/containerd/certs.d/r/hosts.toml", f'[host.r.header]\nauthorization = ["Basic {LOGIN}"]'),
        ("var/lib/kubelet/config.json", f'{{"auths":{{"r":{{"auth":"{LOGIN}"}}}}}}'),
        ("etc/kubernetes/admin.conf", "users:\n- user:\n    token: %s"),
        (KEEPALIVED, "  auth_pass %s"),
        (KEEPALIVED, "  auth_pass\t%s   # the same on both machines"),
        (KEEPALIVED, "  auth_pass %s \r"),
        (HAPROXY, "  stats auth admin:%s"),
        (HAPROXY, "  stats   auth    viewer:%s"),
        (HAPROXY, "  user admin insecure-password %s groups all"),
    ],
)
def test_a_configured_secret_is_hidden_even_without_its_name(saved, path, text):
    found = saved({path: text.replace("%s", SECRET)}, f"rejected {SECRET} twice")
    assert SECRET not in str(found) and LOGIN not in str(found)
    assert found["findings.txt"].strip() == found["cp1/logs/kubelet.log"] == "rejected (hidden) twice"


@pytest.mark.parametrize(
    "text",
    [
        'I0105 flags.go:64] FLAG: --client-secret="a %s"',
        r'msg="login {\"password\":\"a %s\"}"',
        "GET https://r/v2?a=1&X-Amz-Signature=%s&b=2",
        "proxyconnect http://me:a@b/%s@proxy:3128 failed",
        "clone https://%s@git/x",
        "sent Authorization: Bearer %s",
        "sent Cookie: a=b; session=%s",
        "login with password %s1 failed",
        "error: token=%s",
        "Env:[]EnvVar{EnvVar{Name:DSN,Value:a,%s,ValueFrom:nil,},}",
        "  - name: ANY\n    value: a long\n      %s",
        "    - --password=two words\n      %s",
        '{"name": "ANY", "value": "%s"}',
        'Environment="HTTP_PROXY=http://proxy" "any=%s"',
        "[host.r.header]\n  x-own = '%s'",
        "F -----BEGIN EC PRIVATE KEY-----\nF %s\nF -----END EC PRIVATE KEY-----",
        "F MIIEvQIBADANBgkqhkiG9w0BAQEFAASC%s",
        "got eyJhbGciOiJ9.%s.c2ln",
    ],
)
def test_a_secret_is_recognized_by_its_name_or_form(saved, text):
    found = saved({LOG: text % SECRET}, text % SECRET)
    assert SECRET not in str(found) and "(hidden)" in found["cp1/logs/pods/kube-system_etcd-cp1_1/etcd/0.log"]


@pytest.mark.parametrize(
    "variables",
    [
        {"kubeops_registry_auth": {"r": {"username": "robot", "password": SECRET}}},
        {"kubeops_https_proxy": f"http://me:{SECRET}@proxy"},
        {"ansible_become_password": SECRET},
    ],
)
def test_a_secret_of_the_inventory_is_hidden_on_every_host(saved, variables):
    assert SECRET not in str(saved({}, f"rejected {SECRET}", variables))


def test_other_settings_stay_and_gaps_are_named(saved, tmp_path):
    flags = "- --authorization-mode=Node,RBAC\n- --enable-bootstrap-token-auth=true\n- --kubelet-client-key=/etc/a.key"
    found = saved({MANIFEST: flags})
    assert found[f"cp1/config/{MANIFEST}"].strip() == flags
    assert "warning-events.txt" in found["cp1/not-collected.txt"] and found["w1/not-collected.txt"]
    assert (tmp_path / "out.tar.gz").stat().st_mode & 0o777 == 0o600


def test_large_logs_lose_their_first_lines(saved, monkeypatch):
    monkeypatch.setattr(archive, "TOTAL_BYTES", 20000)
    found = saved({LOG: "a line\n" * 100000 + "the last", CONTAINERD: "version = 2"})
    assert sum(len(text) for name, text in found.items() if name.startswith("cp1/")) <= 10000
    assert "the last" in str(found) and "version = 2" in str(found)


def test_only_an_earlier_archive_is_replaced(saved):
    assert saved({}, "first") != saved({}, "second")
    with pytest.raises(Refusal, match="not an earlier diagnosis"):
        saved({"backup.tar.gz": "precious"}, name="backup.tar.gz")
    with pytest.raises(Refusal, match="must end in"):
        saved({}, name="true")


@pytest.mark.parametrize(
    ("path", "text", "kept"),
    [
        (HAPROXY, "  http-check send meth GET uri /livez hdr X-Own %s", "  http-check send meth GET uri /livez "),
        (HAPROXY, "  option httpchk GET /healthz?k=%s", "  option httpchk "),
        (HAPROXY, "  server cp1 192.0.2.1:6443  check agent-send %s", "  server cp1 192.0.2.1:6443  check "),
        (HAPROXY, "  use_backend api if { hdr(x-own) %s }", "  use_backend api "),
        (HAPROXY, "  setenv OWN %s", "  setenv "),
        (HAPROXY, "  user admin password $6$%s groups all", "  user admin "),
        (HAPROXY, "  bind :9000 # was %s", "  bind :9000 "),
        (KEEPALIVED, "! until May: %s", "! "),
        (KEEPALIVED, '  notify_master "/usr/bin/move-ip %s"', '  notify_master "/usr/bin/move-ip '),
        (KEEPALIVED, "  authentication { auth_type PASS auth_pass %s }", "  authentication { "),
        (KEEPALIVED, "    %s", "    "),
    ],
)
def test_of_a_load_balancer_only_known_settings_are_kept(saved, path, text, kept):
    assert saved({path: text % SECRET})[f"cp1/config/{path}"] == f"{kept}(hidden)\n"


@pytest.mark.parametrize("path", [HAPROXY, KEEPALIVED])
def test_our_own_load_balancer_loses_only_its_comments(saved, path):
    text = (Path(__file__).parents[2] / "_network/load_balancer/golden" / Path(path).name).read_text()
    first, __, rest = text.partition("\n")
    assert saved({path: text})[f"cp1/config/{path}"] == f"{first}\n{re.sub('# .*', '# (hidden)', rest)}\n"


@pytest.mark.parametrize(
    ("text", "arguments"),
    [
        ('"ExecSync cmd from runtime service failed" err="timed out" cmd=["mysqladmin",%s]', '"ping","-p]{}"'),
        ('"Exec lifecycle hook for Container in Pod failed" execCommand=["sh",%s] pod="a/b"', r'"-c","x \"{}\""'),
        ("&Container{Name:a,Image:redis:7,Command:[redis-server %s],Args:[],} start failed in pod a", "--x {}"),
        ("Command:[sh %s],Args:[],WorkingDir:,Ports:", "-c [ -f a ]\nkubelet[1]: \tlogin {}"),
        ("Command:[],Args:[%s],WorkingDir:,Ports:", "{} [a],b"),
        ("Command:[login %s", "{} and the log cuts it off"),
        ("ProbeHandler{Exec:&ExecAction{Command:[redis-cli %s],},HTTPGet:nil", "-a {} ping"),
        ("FlexVolume: driver call failed: executable: /a/b, args: [mount %s], error: exit status 1", "/x [{}]"),
        ('Exec lifecycle hook ([login %s]) for Container "a" failed', "{}"),
        (r'msg="ExecSync for \"1\" with command [login %s] and timeout 1 (s)"', "{}"),
        ('Liveness probe failed: command "mysqladmin %s" timed out', "ping -p{}"),
        ('Readiness probe failed: command timed out: "login %s" timed out after 1s', "{}"),
        ("error: command '/bin/login %s' exited with 1: denied", "{}"),
        (r"{\"command\":[\"login\",%s]", r"\"{}\""),
        ("Mounting command: mount\nMounting arguments: %s\nOutput: denied", "-t cifs -o user=a%{} //b/c /d"),
    ],
)
def test_a_logged_command_loses_its_arguments_and_nothing_else(saved, text, arguments):
    found = saved({}, text % arguments.format(SECRET))
    assert found["cp1/logs/kubelet.log"] == found["findings.txt"].strip() == text % "(hidden)"


def test_the_command_of_a_static_pod_stays(saved):
    text = '{"command": ["kube-apiserver", "--v=2"]}'
    assert saved({MANIFEST: text})[f"cp1/config/{MANIFEST}"].strip() == text


@pytest.mark.parametrize(
    "text",
    [
        "calling /bin/tool set --value %s",
        "calling tool --value=%s --v=2",
        "calling tool --value two words %s --v=2",
        "calling tool -value %s",
        "calling mysql -p%s",
        "calling mysql -P%s db",
        "calling redis-cli -a %s ping",
        "calling tool --2fa %s",
        "calling tool /value:%s",
        "calling /usr/bin/login admin %s",
        "calling ./login.sh admin %s",
        "calling tool --value=--x%s",
        "calling `--value %s` failed",
        "options map[--value:%s]",
        'options {"--value": "%s"}',
        r"calling tool\t--value\t%s",
        "calling tool\0--value\0%s",
        "calling \x1b[32m--value\x1b[0m %s",
        "GET /exec?command=tool&command=--value&command=%s",
        "calling tool --value \\\n  %s",
        '[\n  "--value",\n  "%s"\n]',
        "2026-01-05T07:00:01Z stdout F - --value\n2026-01-05T07:00:01Z stdout F - %s",
        'I0105 flags.go:64] FLAG: --value="%s"',
        'started ["tool","--value","%s"]',
        "started ['tool', '--value', '%s']",
        "started [tool --value %s]",
        r'{"msg":"started tool --value \"%s\""}',
        "2026-01-05T07:00:01Z stderr F + login admin %s",
        "Running command: login admin %s",
        'level=info cmd="login admin %s"',
        "   Evidence: w1, etcd log: calling tool --value\n      %s",
    ],
)
def test_an_option_with_a_plain_name_loses_its_value(saved, text):
    assert SECRET not in str(saved({LOG: text % SECRET}, text % SECRET))


@pytest.mark.parametrize(
    "text",
    [
        "Error: unknown flag: --no-such-flag",
        "flag provided but not defined: -enable-v2",
        'FLAG: --etcd-servers="[https://10.9.0.1:2379,https://10.9.0.2:2379]"',
        "kubelet --config=/var/lib/kubelet/config.yaml --v=2 --fail-swap-on=false --sync-frequency 1m0s",
        "Flag --address has been deprecated, use the file",
        "kube-proxy on w1 - not ready",
        "/dev/mapper/vg--0-root 20G 9G",
        "Error: unknown flag: --no-such-flag\nUsage:",
        "-A INPUT -p tcp -m tcp --dport 6443 -j DROP",
        "-rw-r--r-- 1 root root 1107 ca.crt",
        "   Run: ansible-playbook -i hosts.yml kubeops.cluster.recover_certificates --limit w2",
    ],
)
def test_what_is_plainly_no_password_stays(saved, text):
    assert saved({}, text)["findings.txt"].strip("\n") == text


@pytest.fixture
def shown(saved, tmp_path, monkeypatch):
    """Returns the archive, and the lines that findings can quote, for a container that has logged a line and exited."""

    def show(pod, line, command=("agent",), variables=(), journal="started"):
        name, uid = pod.rpartition("-")[0], "a1" if pod == "etcd-cp1" else "6d24cff8-8e68"
        info = json.dumps({"runtimeSpec": {"process": {"args": command, "env": variables}}}).encode()
        status = grpc.with_field(2, grpc.with_field(1, b"info") + grpc.with_field(2, info))
        listed = [cri.Container("1", name=name, pod=pod, namespace="kube-system")]
        monkeypatch.setattr(cri.Client, "containers", lambda _self: listed)
        monkeypatch.setattr(cri.Client, "_call", lambda _self, _method, request: status * grpc.number(request, 2))
        monkeypatch.setattr(cri, "local", lambda _timeout: cri.Client(""))
        log = f"kube-system_{pod}_{uid}/{name}/0.log"
        packed = saved({f"var/log/pods/{log}": f"2026-01-05T07:00:01.5Z stderr F {line}"}, journal)
        with monkeypatch.context() as patch:
            patch.setattr(containers, "LOGS", str(tmp_path / "var/log/pods"))
            evidence = containers.collect(0)
        runner = SimpleNamespace(run=lambda *_argv, **_options: SimpleNamespace(stdout=f"1.0 w1 a[1]: {journal}\n"))
        archived = packed[f"cp1/logs/pods/{log}"].removeprefix("2026-01-05T07:00:01.5Z stderr F ").strip()
        return archived, evidence[name]["log"][0]["text"], str((packed, evidence, node._logs(runner, 0)))

    return show


@pytest.mark.parametrize("password", ["changeme", "Summer-2026", "c2VjcmV0cGFzcw==", "Longer=x"])
@pytest.mark.parametrize(
    ("command", "variables"),
    [
        (["login", "admin", "%s"], []),
        (["login", "/value:%s"], []),
        (["login", "--value=%s"], []),
        (["sh", "-c", "set -e; login admin '%s' && sleep 1"], []),
        (["etcd"], ["ANY=%s"]),
        (["login"], ["OPTIONS=--value %s --v=2"]),
    ],
)
def test_what_a_container_was_started_with_is_hidden_in_any_form(shown, password, command, variables):
    started = ([word.replace("%s", password) for word in words] for words in (command, variables))
    archived, quoted, everything = shown("calico-node-x", f"error: login admin {password} failed", *started)
    assert archived == quoted == "error: login admin (hidden) failed" and password not in everything


def test_it_is_also_hidden_where_the_kubelet_repeats_it(shown):
    everything = shown("agent-x", "started", variables=[f"ANY={SECRET}"], journal=f"error: login admin {SECRET}")[2]
    assert SECRET not in everything and everything.count("error: login admin (hidden)") > 2


@pytest.mark.parametrize("pod", ["csi-driver-x", "etcd-backup-x"])
@pytest.mark.parametrize("password", [SECRET, "hunter2", "p@ss/word", "20261231", "qhzvkwpxmtrbnjdf", "Summer-2026"])
@pytest.mark.parametrize("line", ["error: login admin %s", "error: tool +v:%s", '{"failed":["login","%s"]}'])
def test_an_unknown_program_keeps_only_ordinary_words(shown, pod, password, line):
    assert password not in shown(pod, line % password)[2]


@pytest.mark.parametrize(
    ("pod", "line"),
    [
        ("csi-driver-x", 'E0105 07:00:01.5 1 main.go:7] "Failed" err="dial tcp 10.96.0.1:443: i/o timeout" after=2.5s'),
        ("csi-driver-x", "Error: unknown flag: --no-such-flag"),
        ("calico-node-x", "error: BIRD is not ready on worker-1 in kube-system: https://10.96.0.1:443, /etc/cni/net.d"),
    ],
)
def test_what_explains_a_failure_stays(shown, pod, line):
    variables = ["NODENAME=worker-1", "NS=kube-system", "API=https://10.96.0.1:443", "DIRECTORY=/etc/cni/net.d"]
    assert shown(pod, line, ["agent", "--no-such-flag", "--node=worker-1"], variables)[:2] == (line, line)


@pytest.mark.parametrize(
    ("line", "quoted"),
    [
        ('Error: invalid argument "NoSuch=true" for "--feature-gates" flag: unrecognized feature gate: NoSuch', None),
        ("Error: --etcd-servers must be specified", None),
        ("flag provided but not defined: -enable-v2", None),
        (f"error: calling tool --value {SECRET} failed", "error: calling tool --value (hidden) failed"),
        (f"error: calling tool /value:{SECRET}", "error: calling tool /value:(hidden)"),
        ("error: Command:[login changeme],Args:[],", "error: Command:[login (hidden)],Args:[],"),
    ],
)
def test_a_quoted_line_loses_arguments_but_not_the_reason(shown, line, quoted):
    found = shown("etcd-cp1", line, ["etcd", "--feature-gates=NoSuch=true"], journal=line)
    assert found[1] == (quoted or line) and SECRET not in found[2] and "changeme" not in found[2]


def test_the_kubelet_does_not_pass_on_a_line_of_a_pod() -> None:
    text = 'E0109 03:15:29 286 log.go:32] "Failed when parsing line in log file" line="login admin opensesame"\nok'
    cleaned = redaction.without(text, redaction.spans(text, set()))
    assert "opensesame" not in cleaned and "Failed when parsing" in cleaned and cleaned.endswith("\nok")


@pytest.mark.parametrize(
    ("kind", "namespace", "reason", "message", "kept"),
    [
        ("Pod", "shop", "Unhealthy", f"Readiness probe failed: sh: 1: {SECRET}: not found", False),
        ("Pod", "shop", "Unhealthy", f'Liveness probe failed: Get "http://10.244.1.2/up?k={SECRET}": EOF', False),
        ("Database", "", "CannotConnect", f"cannot parse shop/{SECRET}@db", False),
        ("Pod", "shop", "FailedScheduling", "0/3 nodes are available: 3 Insufficient cpu.", True),
        ("Pod", "kube-system", "Unhealthy", "Readiness probe failed: HTTP probe failed with statuscode: 503", True),
        ("Node", "", "SystemOOM", "System OOM encountered, victim process: java, pid: 812", True),
    ],
)
def test_events_of_applications_lose_their_output(saved, monkeypatch, kind, namespace, reason, message, kept):
    event = {
        "involvedObject": {"kind": kind, "namespace": namespace, "name": "a"},
        "reason": reason,
        "message": message,
    }
    client = SimpleNamespace(within=lambda _seconds: SimpleNamespace(get=lambda _path: {"items": [event]}))
    monkeypatch.setattr(records.api, "admin", lambda: nullcontext(client))
    table = saved({MANIFEST: "kind: Pod"})["cp1/cluster/warning-events.txt"]
    assert (reason in table, message in table, SECRET in table) == (True, kept, False)
