# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the module load_balancer does with its options."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from .._core import files, paths
from .._core.module_call import Call
from .._core.one_line import one_word
from .._core.plan import Plan, Step
from .._core.runner import Runner
from .._etcd.access import CLIENT_PORT
from .._kube import kubeconfig
from .._network.load_balancer import (
    act,
    check,
    first_states,
    haproxy,
    keepalived,
    order,
    plan,
    probe,
    selinux,
    server,
)
from .._network.load_balancer.model import (
    CHECK_SCRIPT,
    FIRST_STATES,
    HAPROXY_CONFIG,
    KEEPALIVED_CONFIG,
    LOOPBACK,
    Backend,
    File,
    Haproxy,
    Keepalived,
    Service,
)

OPTIONS: dict[str, Any] = {
    "port": {"type": "int", "required": True},
    "backends": {"type": "dict", "required": True},
    "backend_port": {"type": "int", "default": 6443},
    "node_name": {"type": "str", "default": ""},
    "node_ip": {"type": "str", "default": ""},
    "vip": {"type": "str", "default": ""},
    "interface": {"type": "str", "default": ""},
    "peers": {"type": "list", "elements": "str", "default": []},
    "position": {"type": "int", "default": 0},
    "keep_priority": {"type": "bool", "default": False},
    "virtual_router_id": {"type": "int", "default": 0},
    "advertisement_interval": {"type": "float", "default": 1.0},
    "bind_address": {"type": "str", "default": ""},
    "monitor_port": {"type": "int", "default": 8405},
    "check_interval": {"type": "int", "default": 2000},
    "max_connections": {"type": "int", "default": 4000},
    "hard_stop_after": {"type": "str", "default": "1h"},
    "etcd_bind": {"type": "str", "default": ""},
    "etcd_members": {"type": "dict", "default": {}},
    "keep_others": {"type": "bool", "default": False},
    "local": {"type": "bool", "default": False},
    "kubelet": {"type": "bool", "default": False},
}


def haproxy_settings(params: dict[str, Any]) -> Haproxy:
    """The module's options as haproxy's settings."""
    return Haproxy(
        port=params["port"],
        backends=tuple(Backend(name, address, params["backend_port"]) for name, address in params["backends"].items()),
        bind_address=LOOPBACK if params["local"] else params["bind_address"],
        check_interval=params["check_interval"],
        max_connections=params["max_connections"],
        hard_stop_after=params["hard_stop_after"],
        monitor_port=params["monitor_port"],
        peers=tuple(params["peers"]),
        etcd_bind=params["etcd_bind"],
        members=tuple(Backend(name, address, CLIENT_PORT) for name, address in params["etcd_members"].items()),
        local=params["local"],
    )


def keepalived_settings(params: dict[str, Any], interfaces: dict[str, str]) -> Keepalived | None:
    """The module's options as keepalived's settings; None without a virtual address."""
    if not params["vip"]:
        return None
    return Keepalived(
        vip=params["vip"],
        interface=params["interface"] or interfaces.get(params["node_ip"], ""),
        source=params["node_ip"],
        node_name=params["node_name"] or params["node_ip"],
        peers=tuple(params["peers"]),
        priority=keepalived.priority(params["position"]),
        router_id=params["virtual_router_id"],
        monitor_port=params["monitor_port"],
        interval=params["advertisement_interval"],
    )


def merged(
    params: dict[str, Any], interfaces: dict[str, str], haproxy_config: str, keepalived_config: str
) -> tuple[Haproxy, Keepalived | None]:
    """The settings of both daemons, with what is kept from their existing files."""
    balancer = order.as_configured(haproxy_settings(params), haproxy_config)
    if params["keep_others"]:
        balancer = haproxy.beside(balancer, haproxy_config)
    address = keepalived_settings(params, interfaces)
    if address is None:
        return balancer, None
    kept = keepalived.configured_priority(keepalived_config) if params["keep_priority"] else 0
    address = replace(address, peers=balancer.peers, priority=kept or address.priority)
    return balancer, keepalived.beside(address, keepalived_config, keep=params["keep_others"])


def services(balancer: Haproxy, address: Keepalived | None) -> list[Service]:
    """Both daemons with the files they read."""
    config = haproxy.render(balancer)
    own = (File(FIRST_STATES, first_states.NOTHING), File(HAPROXY_CONFIG, config))
    wanted = [Service("haproxy", own, haproxy.fingerprint(config))]
    if address is not None:
        script = File(CHECK_SCRIPT, check.SCRIPT, 0o755)
        wanted.append(Service("keepalived", (script, File(KEEPALIVED_CONFIG, keepalived.render(address)))))
    return wanted


def require_words(params: dict[str, Any]) -> None:
    """Raise KubeopsError if a value could inject further keywords into the configuration files."""
    for name in ("node_name", "node_ip", "vip", "interface", "bind_address", "hard_stop_after", "etcd_bind"):
        if params[name]:
            one_word(name, params[name])
    for address in params["peers"]:
        one_word("an address in peers", address)
    for option in ("backends", "etcd_members"):
        for name, address in params[option].items():
            one_word(f"a name in {option}", str(name))
            one_word(f"the address of {name} in {option}", str(address))


def run(module: Call) -> dict[str, Any]:
    """Observe, plan, refuse or act, verify."""
    require_words(module.params)
    runner = Runner(module)
    interfaces = probe.addresses(runner)
    existing = [files.read_text(path) or "" for path in (HAPROXY_CONFIG, KEEPALIVED_CONFIG)]
    balancer, address = merged(module.params, interfaces, *existing)
    for refused in filter(None, (plan.switch(balancer, existing[0]), *plan.refusals(balancer, address, interfaces))):
        raise refused.as_error()
    wanted = services(balancer, address)

    def observed_plan() -> Plan:
        return selinux.with_boolean(plan.make(wanted, probe.observe(runner, wanted)))

    decided = observed_plan()
    if module.check_mode:
        act.validate(runner, decided)
    elif decided.changed:
        selinux.apply(runner, decided)
        act.carry_out(runner, decided, wanted[0], first_states.render(balancer.backends, probe.servers()))
        act.settle(observed_plan)
    drained = _drained(balancer) if module.check_mode else []
    moved = _move_kubelet(runner, balancer.port, module.check_mode) if module.params["kubelet"] else []
    return replace(decided, steps=(*decided.steps, *drained, *moved)).as_result()


def _move_kubelet(runner: Runner, port: int, check_mode: bool) -> list[Step]:
    """kubeadm join gives the kubelet the server in cluster-info (For in cmd/kubeadm/app/discovery/discovery.go)."""
    now, url = kubeconfig.server(files.read_text(paths.KUBELET_CONF) or ""), f"https://{LOOPBACK}:{port}"
    if now in ("", url, f"https://localhost:{port}"):
        return []
    if not check_mode:
        from .._kubeadm import kubelet_server  # noqa: PLC0415 - slow to compile, and rarely needed

        kubelet_server.move(runner, url)
    return [Step("restart", "kubelet", f"it connects to {now} instead of this node's load balancer, {url}")]


def _drained(balancer: Haproxy) -> list[Step]:
    """API servers that an interrupted run left drained. create_cluster verifies and returns them when it locks."""
    seen = probe.servers()
    known = [backend.name for backend in balancer.backends if backend.name in seen]
    return [step for name in known for step in server.plan(name, server.READY, seen).steps]
