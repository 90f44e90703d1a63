# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the arguments of the commands of containers, probes, hooks and volume drivers in logs and events (pure).

Any argument may be a password, so only the program's name is kept. A program that logs a command has a format of its
own, so the value of every option counts too, unless it is plainly no password. No list of formats is complete, so
unusual_words works the other way round: it finds everything but plain words and numbers.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

# Scripts have line breaks, brackets and quotes. So where its format is known, a list ends only before the next field.
_LONGEST = 16384
_PROGRAM = r"""(?:\\*"?[\w./-]+\\*"?(?=[\s,\]]))?[ ,]?"""
_LIST = r"\[(?!\])"


def _until(end: str) -> str:
    """Up to the end of the format. If the log has cut that off, the rest of the line and its continuation lines."""
    return rf"([\s\S]{{0,{_LONGEST}}}?(?={end})|.*(?:\n(?:.*?\]: )?[ \t].*)*)"


# The first that matches at a position counts. Each has the arguments in its only group.
_FORMATS = (
    # Container, ExecAction and their String methods in k8s.io/api/core/v1/generated.pb.go.
    rf"ExecAction\{{Command:{_LIST}{_PROGRAM}" + _until(r"\],\}"),
    rf"\bCommand:{_LIST}{_PROGRAM}" + _until(r"\],Args:\["),
    rf"\bArgs:{_LIST}" + _until(r"\],WorkingDir:"),
    # pkg/volume/flexvolume/driver-call.go, whose arguments include the volume's Secret.
    rf"executable: \S+ args: {_LIST}{_PROGRAM}" + _until(r"\], error: "),
    # The kubelet's exec hooks, and containerd's ExecSync.
    rf"lifecycle hook \({_LIST}{_PROGRAM}" + _until(r"\]\) for Container"),
    rf"with command {_LIST}{_PROGRAM}" + _until(r"\](?:,| and) (?:timeout|tty)"),
    # Lists of quoted strings, in JSON and in the values of structured logs.
    rf'(?i:(?:cmd|command)"?[=:] ?){_LIST}(?:"[\w./-]+"(?:, ?|(?=\])))?((?:"(?:\\.|[^"\\])*"(?:, ?| )?)*)(?=\])',
    r'(?i:arg[sv]"?[=:] ?)\[((?:"(?:\\.|[^"\\])*"(?:, ?| )?)+)(?=\])',
    # Other lists, up to the last bracket of the line.
    rf'(?i:(?:cmd|command)\\*"?[=:] ?\\*"?){_LIST}{_PROGRAM}(.*(?=\])|.*)',
    rf'(?i:(?:arg[sv]|arguments)\\*"?[=:] ?\\*"?){_LIST}(.*(?=\])|.*)',
    # Probes that time out or fail, and k8s.io/mount-utils.
    r"""\bcommand(?: timed out:)? \\*["'](?:[\w./-]+ )?(.*(?=\\*["'] (?:timed out|exited with)))""",
    r"Mounting arguments: (.*?(?=\\nOutput: )|.*)",
    # A shell's trace: on its own, in the CRI's log, and in Docker's.
    r"(?:^|std(?:out|err) [FP] |\"log\":\")\++ (?:[\w./-]+ )?(.+)",
)
_COMMANDS = re.compile("|".join(_FORMATS))
_ADVICE = r"^   (?:Fix|Risk|Run|Undo|Inspect): .*(?:\n {6}.*)*"
# Rules of iptables-save, files of ls -l, and the error of Go's package flag, which has no value.
_LISTINGS = r"^-A [A-Za-z]\S+ -.*|^-[r-][w-][xsS-].*|but not defined: -[\w.-]+"
# A diagnosis wraps its evidence.
_BREAK = r"\n {6}"
_COLOR = r"\x1b\[[\d;]*m"
_BETWEEN = rf"""(?:{_COLOR})?\\*["']?(?:[,:]?(?:{_BREAK}|[ \t\0]+|\\+[nt])|[,:]|&\w+=)"""
_LONG = r"(?:(?<![\w-])|(?<=\\[nt])|(?<=\dm))--\w[\w.-]*"
# Its value may follow without a space.
_SHORT = r"""(?<![^\s"'`\[{,=(\0])-[A-Za-z]"""
# What scripts write before they run something, the path of a program, and an option in the style of Windows.
_CALL = (
    r"""(?i:\b(?:(?:running|executing|exec)(?: command:?|:)|(?:command|cmd|cmdline)\\*"?[=:])) ?\\*["']?[\w./-]+ """
    r"""|/s?bin/[\w.-]+ |\.(?:sh|py|exe) |(?<![^\s"'\[,])/\w+[:=](?=\S)"""
)
# Without quotes, nothing tells where a value with spaces ends. So it reaches to the next option.
_OPTION = re.compile(
    rf"""{_ADVICE}|{_LISTINGS}|"""
    rf"""(?:{_LONG}=|(?:{_LONG}{_BETWEEN}|{_SHORT}(?:=|{_BETWEEN})?|{_CALL})(?![ \\"']*--[a-z]))"""
    rf"""(?P<value>(?:{_BREAK}|(?![ ,][\\"']*--[a-z]).)+)""",
    re.MULTILINE,
)
# In a list or after a backslash, the value is on the next line. The runtime and journald write a prefix before each.
_PREFIX = r"(?:\S+ std(?:out|err) [FP] |\S+ \S+ \S+\[\d+\]: )"
_NEXT_LINE = re.compile(
    rf"""(?:^{_PREFIX}?[ \t]*(?:- )?["']?--?\w[\w.-]*["',]*| --?\w[\w.-]*[ =]\\)"""
    rf"""(?=\n(?:{_PREFIX}|(?!{_PREFIX}))(?![ \t"'-]*--[a-z])(?P<value>.+))""",
    re.MULTILINE,
)
# Switches, small numbers, durations, addresses, the cluster's paths, and the warning of pflag.
_VALUE = (
    r"true|false|\d{1,3}|(?:[\d.]+(?:ms|[hms]))+|(?:https?://)?\d+(?:\.\d+){3}(?:[:/]\d+)?"
    r"|(?:unix://)?/(?:etc|var|run|usr|opt)/[\w./-]+"
)
_PLAIN = re.compile(
    rf"""[\\"'\[]{{0,8}}(?:(?:{_VALUE})(?:,(?:{_VALUE}))*)?[\\"'\], ]*"""
    r"""|has been deprecated, .*|is unknown \(\w+\)"""
)
# Small numbers, versions and addresses, times and durations, and the header of klog.
NUMERIC = (
    r"\d{1,5}|v?\d{1,3}(?:\.\d{1,3}){1,3}(?:[:/]\d{1,5})?|(?:\d{1,4}(?:\.\d+)?(?:[mnµ]s|[hms]))+"
    r"|(?:\d{4}[-/]\d\d[-/]\d\dT?)?(?:\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-][\d:]{4,5})?)?|[IWEF][01]\d{3}|\w+\.go:\d+"
)
_LETTERS = r"(?:[a-z]{1,14}|k8s|x509|v\d)"
_ORDINARY = re.compile(
    rf"(?:(?:[a-z]+://)?(?:{NUMERIC})|[-/.]*[A-Z]?{_LETTERS}(?:[-_./:]+{_LETTERS})*|[A-Z+-]"
    r"|API|CNI|CSI|DNS|EOF|HTTP|IP|TLS|DEBUG|INFO|WARN(?:ING)?|ERROR|FATAL|ALERT|NOTICE)[/.:]*"
)
_PUNCTUATION = re.compile(r"[=,;()\[\]{}<>'\\|]")
_TOKEN = re.compile(r'(?:[a-z_-]+=(?!=))?([^\s"]*)')
# The kubelet quotes a damaged line of any pod's log: ReadLogs in k8s.io/cri-client/pkg/logs.
_QUOTED_LOG = re.compile(r'"Failed when parsing line in log file" (.+)')


def spans(text: str) -> Iterator[tuple[int, int]]:
    """Where the text has arguments, or a line of a pod's log."""
    for pattern in (_COMMANDS, _QUOTED_LOG):
        yield from (found.span(found.lastindex or 0) for found in pattern.finditer(text))


def option_values(text: str) -> Iterator[tuple[int, int]]:
    """Where a log has the value of an option. The advice in a diagnosis has options too, but none from a log."""
    found = (match for pattern in (_OPTION, _NEXT_LINE) for match in pattern.finditer(text) if match["value"])
    return (match.span("value") for match in found if not _PLAIN.fullmatch(match["value"]))


def is_ordinary(word: str) -> bool:
    """Whether it has only words in lowercase or with a capital, names and paths of such words, and numbers."""
    return all(map(_ORDINARY.fullmatch, _PUNCTUATION.split(word)))


def unusual_words(text: str, start: int, end: int) -> Iterator[tuple[int, int]]:
    """Where this part of a log has anything else. The name of a field stays."""
    return (found.span(1) for found in _TOKEN.finditer(text, start, end) if not is_ordinary(found[1]))
