# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds secrets in configuration and logs: by their form, by their name, and by a known value (pure)."""

from __future__ import annotations

import base64
import json
import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from contextlib import suppress
from urllib.parse import quote, unquote

from . import balancer_settings, logged_commands

HIDDEN = "(hidden)"
# A shorter value is part of too many words to be hidden without its name.
SHORTEST = 6
Span = tuple[int, int]
CONTROL_PLANE = ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler")
# The log directories of pods whose programs log no commands with passwords. A static pod's uid has no hyphen.
_KNOWN_POD = re.compile(
    rf"/[\w-]+?_(?:(?:{'|'.join(CONTROL_PLANE)})(?:-[^_/]+)?_\w+|(?:kube-(?:proxy|flannel|vip|router)"
    r"|kube(?:ops)?-network-policies|coredns|node-?local-?dns|calico|canal|cilium|weave-net|antrea)"
    r"(?:-[^_/]+)?_[\w-]+)/[^/]+/[^/]+$"
)

SECRET_NAME = re.compile(
    r"passw|passphrase|requirepass|(?<![a-z])(pass|pwd?|pin|sig)$|secret|token|credential|signature|cookie|.key([-_]?(data|id))?$"
    r"|auth(orization)?$",
    re.IGNORECASE,
)
_ABOUT_A_SECRET = re.compile(r"(file|path|dir|name|ttl|type|config|expiration|\.go)$", re.IGNORECASE)
_HARMLESS = re.compile(r"true|false|null|nil|\{\}?|/(etc|var|run|usr|opt)/[\w./-]+")
_NAME = re.compile(
    r"""(?<![\w.-])([\w.-]{2,80})(\\*["']?[ \t]*[=:](?:\n *- )?[ \t]*|\n *- (?!-)|",\s*(?="[^-])| +(?!-))"""
)
_QUOTED = r"""\\+"(.*?)\\+"|"{3}([\s\S]*?)"{3}|"((?:\\.|[^"\\]){0,4096})"|'((?:''|[^']){0,4096})'"""
_SCHEME = r"(?i:(?:basic|bearer|token) +)?"
_WORD = re.compile(rf"\[?(?:{_QUOTED})|{_SCHEME}(\S+?)(?=[\"',]*(?:\s|$))")
_REST_OF_LINE = re.compile(rf"\[?(?:{_QUOTED})|{_SCHEME}(.+)")
_REST_OF_STRING = re.compile(r'((?:\\.|(?! --)[^"\\\n])+)')
# Each has the secret in its last group.
_CREDENTIALS = (
    r"://[^\s/:@\"]*:(?!\d+/)([^\s\"]{1,512}?)@(?=[^\s@,\"]*(?:[\s,\"]|$))",
    r"://([^\s/:@\"]+)@",
    r"(?i)proxy\W{1,4}[\w.-]+:(?!//)([^\s\"]+)@",
    r"(?i)\b(?:bearer|basic) +(?!token\b|auth)([\w.~+/=-]{6,})",
    # keepalived, haproxy and curl.
    r"(?:auth_pass|insecure-password)[ \t]+[\"']?([^\s\"']+)",
    r"[ \t-]password[ \t]+(\S+)[ \t\r]*(?:#.*)?$",
    r"(?:stats[ \t]+auth| -u| --user)[ \t]+[^\s:]+:(\S+)",
)
_FORMS = (
    r"://([^\s/:@\"]+):(?!\d+/)[^\s\"]{1,512}@",
    r"(-----BEGIN [A-Z ]*PRIVATE KEY-----[\s\S]{0,16384}?(?:-----END [A-Z ]*-----|\Z))",
    # Service account tokens, bootstrap tokens, kubeadm's certificate key, and keys of age, AWS, GitHub and GitLab.
    r"\b(eyJ[\w-]+\.[\w-]+\.[\w-]*|[a-z0-9]{6}\.[a-z0-9]{16}\b)",
    r"(?<!sha256:)(?<!sandbox \")(?<!sandbox \\\")(?<!containerID=\")(?<! id=)\b([a-f0-9]{64})\b",
    r"\b(AGE-SECRET-KEY-\w+|A[KS]IA[A-Z0-9]{16}|gh[opsu]_\w{20,}|glpat-[\w-]{20,})",
    # Environment variables, whatever their names: in the kubelet's log, in JSON, in YAML, and in systemd units.
    r"EnvVar\{Name:[^,]*,Value:(.*?),ValueFrom",
    r'"value":\s*"((?:\\.|[^"\\])*)"',
    r'\\"value\\":\s*\\"(.*?)\\"',
    r"^( *)(?:- )?value: (.*(?:\n\1 +.*)*)",
    r"[{,] *value: (.*)",
    r"^(?:export )?(?!KUBELET_|ETCD_|\w+_PROXY=)[A-Z][A-Z0-9_]+=(.+)",
    r'^Environment=(?:.*? )??"?(?!KUBELET_|ETCD_|(?i:\w+_PROXY=))\w+=(.+)',
    # A header with several values, and a word after "password" that is not plain English.
    r"(?i)cookie: (.+)",
    r"""(?i)\b(?:password|passphrase|token) (?:is )?["']?((?=\S*\d)[^\s"']{6,})""",
    # containerd's tables of logins and of HTTP headers.
    r"^[ \t]*\[.*\.(?:auth|headers?)\]\n((?:(?![ \t]*\[).*\n?)*)",
)
# The packages flag and pflag of Go.
_ABOUT_A_FLAG = re.compile(r'for \\*"(?:-\w, )?--[\w.-]+\\*" flag: |" for (?:flag )?-[\w.-]+: ')
_BASE64 = re.compile(r"[A-Za-z0-9+/]{40,}={0,2}")
_VARIABLE = re.compile(r"""name"?: *"?(\w+)"?,?\s+"?value"?: *""")


def secrets_in(text: str) -> set[str]:
    """The secrets of a configuration file, in each form in which a log may have them."""
    return {form for start, end in _credentials(text) for form in forms(text[start:end])}


def forms(secret: str) -> set[str]:
    """The secret as it is, and encoded or decoded for a URL, JSON or a registry login."""
    plain = {secret.strip(), unquote(secret), unquote(secret.replace("%%", "%")), *map(str.strip, secret.splitlines())}
    with suppress(ValueError):
        plain.add(base64.b64decode(secret, validate=True).decode().split(":", 1)[-1])
    with suppress(ValueError):
        plain.add(json.loads(f'"{secret}"'))
    return {
        form
        for clear in plain
        if len(clear) >= SHORTEST
        for form in (clear, quote(clear, safe=""), json.dumps(clear)[1:-1], base64.b64encode(clear.encode()).decode())
    }


def spans(text: str, known: Collection[str]) -> list[Span]:
    """Where a log or a message may have secrets."""
    commands, options = _arguments(text)
    return [*commands, *options, *_recognized(text, known)]


def _arguments(text: str) -> tuple[list[Span], list[Span]]:
    """Those of commands in a known format, which has a known end, and what follows other options."""
    commands = list(logged_commands.spans(text))
    rest = list(text)
    for start, end in commands:
        rest[start:end] = "\n" * (end - start)
    return commands, list(logged_commands.option_values("".join(rest)))


def spans_of_pod(path: str, text: str, given: Collection[str]) -> list[Span]:
    """What a container's log also loses: what it was started with and, for an unknown program, every unusual word."""
    unusual = () if _KNOWN_POD.search(path) else logged_commands.unusual_words(text, 0, len(text))
    return [*occurrences(text, given), *unusual]


def quotable(text: str, hidden: Iterable[Span] = ()) -> str:
    """A log for the rules, which need the ordinary words after an option, and all of an error about a flag."""
    commands, options = _arguments(text)
    used = (span for span in options if not _ABOUT_A_FLAG.search(text, text.rfind("\n", 0, span[0]) + 1, span[1]))
    values = (word for span in used for word in logged_commands.unusual_words(text, *span))
    return without(text, [*commands, *values, *hidden])


def spans_of_settings(path: str, text: str, known: Collection[str]) -> list[Span]:
    """Where a configuration file may have secrets. The commands of static pods are kept."""
    unknown = balancer_settings.spans(text) if path.endswith(balancer_settings.FILES) else ()
    return [*unknown, *_recognized(text, known)]


def _recognized(text: str, known: Collection[str]) -> list[Span]:
    encoded = (found for found in _BASE64.finditer(text) if re.search(r"[A-Z].*\d|\d.*[A-Z]", found[0][:200]))
    return [
        *occurrences(text, known),
        *_credentials(text),
        *_groups(_FORMS, text),
        *(match.span() for match in encoded),
    ]


def occurrences(text: str, known: Collection[str]) -> list[Span]:
    """Where the text has these values."""
    return [found.span() for secret in known if secret in text for found in re.finditer(re.escape(secret), text)]


def without(text: str, hidden: Iterable[Sequence[int]]) -> str:
    """The text without these spans, which may overlap."""
    parts, position = [], 0
    for start, end in sorted(map(tuple, hidden)):
        if end > start >= position:
            parts += [text[position:start], HIDDEN]
        if end > start:
            position = max(position, start + len(text[start:end].rstrip("\n")))
    return "".join([*parts, text[position:]])


def _groups(patterns: Iterable[str], text: str) -> Iterator[Span]:
    return (_last(found) for pattern in patterns for found in re.finditer(pattern, text, re.MULTILINE))


def _last(found: re.Match[str]) -> Span:
    return found.span(found.lastindex or 0)


def _credentials(text: str) -> Iterator[Span]:
    yield from _groups(_CREDENTIALS, text)
    for pattern in (_NAME, _VARIABLE):
        for name in pattern.finditer(text):
            assigned = name[1].startswith("--") or "=" in name[0] or ":" in name[0]
            if assigned and SECRET_NAME.search(name[1]) and not _ABOUT_A_SECRET.search(name[1]):
                start, end = _value(text, name)
                if not _HARMLESS.fullmatch(text[start:end]):
                    yield start, end


def _value(text: str, name: re.Match[str]) -> Span:
    """A setting on its own line ends with that line, or with the more indented ones that follow it."""
    before = text[max(0, name.start() - 80) : name.start()].rpartition("\n")[2]
    if before.strip(" \t-") == "'" and "'" not in name[0]:
        return name.end(), name.end() + len(text[name.end() :].partition("\n")[0].rstrip("'"))
    if before.strip(" \t-#"):
        within_quotes = before.endswith('"') and '"' not in name[0] and text[name.end() : name.end() + 1] != '"'
        found = (_REST_OF_STRING if within_quotes else _WORD).match(text, name.end())
        return _last(found) if found else (0, 0)
    found = _REST_OF_LINE.match(text, name.end())
    if not found:
        return 0, 0
    indent = len(before) - (1 if name[1].startswith("--") and "-" in before else 0)
    more = re.compile(rf"(?:\n {{{indent + 1},}}\S.*)+").match(text, found.end())
    return _last(found)[0], more.end() if more else _last(found)[1]
