# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""haproxy.cfg for the API servers. Pure.

Keywords: https://docs.haproxy.org/2.6/configuration.html
"""

from __future__ import annotations

import hashlib
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from ..._core.ip import bracket
from .kind import LOCAL_HEADER
from .model import ADMIN_SOCKET, BACKEND, FIRST_STATES, MANAGED, Backend, Haproxy

_FINGERPRINT = "@fingerprint@"
# With a load balancer on every node, health checks are a load on the API servers. Those of the two auxiliary backends
# then run this many times less often.
LOCAL_SLOWDOWN = 5
# At the global limit, no frontend accepts connections (listener_accept in haproxy's src/listener.c). So the others
# have limits of their own, and the global one leaves room for keepalived's checks.
MONITOR_CONNECTIONS = 100
ETCD_CONNECTIONS = 4000

# verify none concerns the health check alone. Clients verify the API server end to end
# through the TCP tunnel, and the cluster's CA does not exist before kubeadm init.
_TEMPLATE = """{managed}
global
    description {fingerprint}
    log stdout format short daemon notice
    chroot /var/lib/haproxy
    user haproxy
    group haproxy
    maxconn {total}{threads}
    # Connections that outlive a reload stay with the old process for this long.
    hard-stop-after {hard_stop_after}
    stats socket {socket} mode 600 level admin expose-fd listeners
    # API servers that are off are not tried first after a reload.
    server-state-file {states}

defaults
    load-server-state-from-file global
    mode tcp
    log global
    option dontlognull
    option dontlog-normal
    option log-health-checks
    option clitcpka
    option srvtcpka
    option redispatch 1
    retries 3
    timeout connect 2s
    # A verdict that is late is still one.
    timeout check 3s
    # Watches and kubectl exec may be silent for long; dead peers are found by TCP keepalive.
    timeout client 4h
    timeout server 4h
    balance leastconn
    option httpchk
    # /livez asks etcd in all builds, and gives that two seconds. /readyz does so once more, or not at all, and only it
    # says that the server is about to stop.
    http-check connect default
    http-check send meth GET uri /livez
    http-check expect status 200
    http-check connect default
    http-check send meth GET uri /readyz
    http-check expect status 200

# haproxy 3.3 starts with no frontend that has the name of a backend.
frontend endpoint
    bind {bind}
    maxconn {maxconn}
    use_backend {backend}-slow if {{ nbsrv({backend}) lt 1 }}
    default_backend {backend}

{monitor}backend {backend}
    # A check may connect (TLS included) for as long as `inter`: a short one takes busy servers for dead ones and ends
    # their sessions. New connections wait for no check: they are sent on where a server does not let them in.
    default-server check check-ssl verify none on-marked-down shutdown-sessions
    default-server inter {interval}ms fastinter {again}ms downinter {again}ms fall 3 rise 2
{servers}
    # While a healthy API server lacks the cluster's data, clients go to those that have it.
{with_data}

# Gets no clients. An API server on an empty etcd is healthy, but lacks what kubeadm has published for joining nodes.
backend {backend}-data
    option httpchk
    http-check send meth GET uri /api/v1/namespaces/kube-public/configmaps/cluster-info
    http-check expect status 200
    default-server check check-ssl verify none inter {auxiliary}ms fastinter {again}ms fall 3 rise 1
{servers}

# On busy machines, etcd may be slow for all API servers at the same time. Then a late answer is better than none.
backend {backend}-slow
    default-server check check-ssl verify none on-marked-down shutdown-sessions
    # API servers may answer a check at once with the last result of etcd (newETCD3Check in storagebackend/factory).
    default-server inter {auxiliary}ms downinter {again}ms fall 10 rise 2
{servers}
"""

_MONITOR = """\
# Tells keepalived here and on the other load balancers whether an API server can be reached.
frontend monitor
    mode http
    bind {monitor}
    timeout client 5s
    tcp-request connection reject unless {{ src {askers} }}
    monitor-uri /healthz
    monitor fail if {{ nbsrv({backend}) lt 1 }}

"""

# A member that refuses a connection is marked down at once. A learner rejects requests, and the API server then retries
# on another member (isSafeRetry in go.etcd.io/etcd/client/v3/retry_interceptor.go).
_ETCD = """
# The API server of this host asks these, too, and so works on without its own etcd.
frontend etcd
    bind {bind}
    maxconn {maxconn}
    default_backend etcd-members

backend etcd-members
    option tcp-check
    default-server check inter 2s fastinter 500ms downinter 1s fall 2 rise 2
    default-server on-marked-down shutdown-sessions observe layer4 error-limit 1 on-error mark-down
{members}
"""


def render(settings: Haproxy) -> str:
    """The whole file; its `description` is the fingerprint that a running haproxy reports back."""
    monitor = _MONITOR.format(
        monitor=_everywhere(settings, settings.monitor_port),
        askers=" ".join(["127.0.0.1", *settings.peers]),
        backend=BACKEND,
    )
    text = _TEMPLATE.format(
        managed=LOCAL_HEADER if settings.local else MANAGED,
        threads="\n    nbthread 1" if settings.local else "",
        fingerprint=_FINGERPRINT,
        maxconn=settings.max_connections,
        total=settings.max_connections + MONITOR_CONNECTIONS + (ETCD_CONNECTIONS if settings.members else 0),
        hard_stop_after=settings.hard_stop_after,
        socket=ADMIN_SOCKET,
        states=FIRST_STATES,
        backend=BACKEND,
        bind="\n    bind ".join([_bind(settings), *settings.also]),
        monitor="" if settings.local else monitor,
        interval=settings.check_interval,
        auxiliary=settings.check_interval * (LOCAL_SLOWDOWN if settings.local else 1),
        again=max(1, settings.check_interval // 4),
        servers=_lines(settings.backends),
        with_data="\n".join(f"    {rule}" for rule in _with_data(settings.backends)),
    )
    if settings.members:
        text += _ETCD.format(bind=settings.etcd_bind, maxconn=ETCD_CONNECTIONS, members=_lines(settings.members))
    digest = hashlib.sha256(text.encode()).hexdigest()[:16]
    return text.replace(_FINGERPRINT, f"kubeops-{digest}")


def listening(config: str) -> tuple[str, ...]:
    """The bind addresses for clients in a configuration that this collection wrote."""
    lines = config.partition("\n    default_backend ")[0].splitlines() if config.startswith(MANAGED) else []
    return tuple(line.partition(" bind ")[2].strip() for line in lines if line.startswith("    bind "))


def beside(settings: Haproxy, config: str) -> Haproxy:
    """The settings, plus all other bind addresses of the current configuration."""
    own = _bind(settings)
    everywhere = not settings.bind_address
    also = [place for place in listening(config) if place != own and not (everywhere and _port(place) == settings.port)]
    return replace(settings, also=tuple(also))


def fingerprint(config: str) -> str:
    """The description in a rendered file, or in the answer to `show info`."""
    for line in config.splitlines():
        words = line.replace(":", " ").split()
        if len(words) == 2 and words[0].lower() == "description":
            return words[1]
    return ""


def _with_data(servers: Sequence[Backend]) -> Iterator[str]:
    """Rules that choose a server with the cluster's data at random, or else the first.

    They close no connection, and do not apply if no server shows the data: during kubeadm init, under overload, or in a
    cluster that hides it. A drained server has weight 0.
    """
    usable = []
    for server in servers:
        own, data = f"{BACKEND}/{server.name}", f"{{ srv_is_up({BACKEND}-data/{server.name}) }}"
        yield f"tcp-request content set-var(sess.split) bool(1) if {{ srv_is_up({own}) }} !{data}"
        usable.append(f"use-server {server.name} if {{ var(sess.split) -m bool }} {data} {{ srv_weight({own}) gt 0 }}")
    yield from (f"{rule} {{ rand({len(usable) - place}) eq 0 }}" for place, rule in enumerate(usable))
    yield from usable


def _lines(servers: Iterable[Backend]) -> str:
    return "\n".join(f"    server {server.name} {bracket(server.address)}:{server.port}" for server in servers)


def _bind(settings: Haproxy) -> str:
    if settings.bind_address:
        return f"{bracket(settings.bind_address)}:{settings.port}"
    return _everywhere(settings, settings.port)


def _port(place: str) -> int:
    return int(place.split(maxsplit=1)[0].rpartition(":")[2])


def _everywhere(settings: Haproxy, port: int) -> str:
    if any(":" in server.address for server in settings.backends):
        return f"[::]:{port} v4v6"
    return f"*:{port}"
