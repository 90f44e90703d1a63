# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""check_fleet: validates the input, finds the clusters, and reads them all at once."""

from __future__ import annotations

import glob
import shutil
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, replace
from datetime import date
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Any

from ....module_utils._core import timestamps
from ....module_utils._core.errors import Refusal
from ....module_utils._core.finding import some
from ....module_utils._version.version import Minor
from ..._rules.fleet import distributions, saved
from ..._rules.fleet.model import RESULT, Failure, Saved, Seen
from . import contexts, probe
from .kubectl import Kubectl

# Clusters that are read at the same time, each by one kubectl. A cluster needs five file descriptors.
AT_ONCE = 40


@dataclass(frozen=True)
class Sources:
    """Where the clusters come from. directory: kubeops_output_directory, whose results are used if none are named."""

    kubeconfigs: Sequence[str] = ()
    contexts: Sequence[str] = ()
    results: Sequence[str] = ()
    directory: str = ""
    kubectl: str = "kubectl"


def observe(sources: Sources, timeout: float) -> tuple[list[Seen], list[str]]:
    """Return the clusters, and notes on the input that was not used. Raises Refusal before any request."""
    kubeconfigs = _files("check_fleet_kubeconfigs", sources.kubeconfigs)
    results, invalid = _results(_files("check_fleet_results", sources.results) or _default_results(sources.directory))
    kubectl = _kubectl(sources.kubectl)
    listed = contexts.listed(kubectl, kubeconfigs or [""])
    notes = [] if kubeconfigs else list(contexts.hidden(kubectl, listed))
    chosen = _chosen(listed, sources.contexts)
    if not (chosen or results or invalid):
        fix = "set KUBECONFIG, or name the files in check_fleet_kubeconfigs"
        raise Refusal("there is no cluster to check", "; ".join(["kubectl has no context", *notes]), fix)
    with ThreadPoolExecutor(AT_ONCE) as pool:
        found = saved.attach(list(pool.map(lambda seen: probe.look(kubectl, seen, timeout), chosen)), results)
    if sources.contexts:
        left_out = [seen.saved.file for seen in found if seen.saved and not seen.context]
        notes += [f"{some(left_out)}: not used, because no selected context has this cluster"] if left_out else []
        found = [seen for seen in found if seen.context or not seen.saved]
    return with_unique_names([*found, *invalid]), notes


def _kubectl(name: str) -> Kubectl:
    program = shutil.which(str(Path(name).expanduser()))
    if not program:
        fix = "install it (https://kubernetes.io/docs/tasks/tools/), or set check_fleet_kubectl to its path"
        raise Refusal("check_fleet needs kubectl on the controller", f"{name} was not found", fix)
    return Kubectl(str(Path(program).absolute()))


def _matching(pattern: str) -> list[str]:
    path = Path(pattern).expanduser().absolute()
    # Path.glob takes no absolute pattern.
    found = [path] if path.is_file() else map(Path, glob.glob(str(path)))  # noqa: PTH207
    return sorted(str(file) for file in found if file.is_file())


def _files(variable: str, patterns: Sequence[str]) -> list[str]:
    for pattern in patterns:
        if not _matching(pattern):
            raise Refusal(f"{variable} names no file", pattern, "write the path of a file, or a pattern such as DIR/*")
    return list(dict.fromkeys(file for pattern in patterns for file in _matching(pattern)))


def _default_results(directory: str) -> list[str]:
    return _matching(f"{glob.escape(directory)}/*/check.json") if directory else []


def _results(files: Sequence[str]) -> tuple[list[Saved], list[Seen]]:
    """The results, and a row for each file that is none."""
    found = [_result(file) for file in files]
    return [result for result in found if isinstance(result, Saved)], [
        result for result in found if isinstance(result, Seen)
    ]


def _result(file: str) -> Saved | Seen:
    try:
        return saved.parse(file, Path(file).read_text(encoding="utf-8"))
    except (OSError, ValueError) as error:
        return Seen(file, failure=Failure(RESULT, str(error)))


def _chosen(listed: Sequence[Seen], patterns: Sequence[str]) -> list[Seen]:
    """An unusable file stays, because it may have such a context."""
    names = [seen.name for seen in listed if seen.context]
    wanted = set() if patterns else set(names)
    for pattern in patterns:
        matching = {name for name in names if name == pattern or fnmatchcase(name, pattern)}
        if not matching and len(names) == len(listed):
            fix = f"use one of: {some(names, 20)}" if names else "set KUBECONFIG or check_fleet_kubeconfigs"
            raise Refusal("check_fleet_contexts names no context", pattern, fix)
        wanted |= matching
    return [seen for seen in listed if not seen.context or seen.name in wanted]


def with_unique_names(clusters: Sequence[Seen]) -> list[Seen]:
    """Add the file to each name that occurs twice (pure)."""
    numbers = Counter(seen.name for seen in clusters)

    def file(seen: Seen) -> str:
        return seen.context.file if seen.context else seen.saved.file if seen.saved else ""

    return [
        replace(seen, name=f"{seen.name} ({file(seen)})") if numbers[seen.name] > 1 and file(seen) else seen
        for seen in clusters
    ]


def end_of_life(given: Mapping[str, Any]) -> dict[tuple[str, Minor], date]:
    """Read check_fleet_end_of_life (pure). Raises Refusal."""
    try:
        return dict(_dates(given))
    except ValueError as error:
        fix = 'write it as {EKS: {"1.33": 2026-07-29}}, with the version in quotes'
        raise Refusal("check_fleet_end_of_life is not valid", str(error), fix) from error


def _dates(given: Mapping[str, Any]) -> Iterator[tuple[tuple[str, Minor], date]]:
    known = {distribution.name.lower(): distribution.name for distribution in distributions.ALL}
    for name, dates in given.items():
        if str(name).lower() not in known:
            raise ValueError(f"{name!r} is not one of {', '.join(known.values())}")
        # YAML reads 1.30 as the number 1.3.
        if not isinstance(dates, Mapping) or any(Minor.parse(str(minor)).minor < 10 for minor in dates):
            raise ValueError(f"{name}: {dates}")
        for minor, day in dates.items():
            yield (known[name.lower()], Minor.parse(str(minor))), timestamps.day(str(day))
