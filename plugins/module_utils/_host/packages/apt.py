# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Packages with apt."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, nullcontext
from functools import partial
from pathlib import Path

from ..._core import clock, workdir
from ..._core.errors import KubeopsError
from ..._core.files import write_atomic
from ..._core.runner import Result, Runner, failure
from ..files.model import MARKER, FileRequest
from . import sources
from .fetch import fetch
from .model import ANY, Package, Seen, Source, Wanted

QUERY = ("dpkg-query", "--show", "--showformat=${Package}\t${db:Status-Abbrev}\t${Version}\t${Provides}\n", "*")
LOCK_SECONDS = 300
# GetLock in apt's apt-pkg/contrib/fileutl.cc, and modstatdb_lock in dpkg's lib/dpkg/dbmodify.c.
LOCKED = re.compile(r"Could not get lock|locked by another process")
APT = (
    "apt-get",
    "--yes",
    f"--option=DPkg::Lock::Timeout={LOCK_SECONDS}",
    "--option=DPkg::Options::=--force-confdef",
    "--option=DPkg::Options::=--force-confold",
)
# needrestart would restart services of every node at once.
ENVIRONMENT = {"DEBIAN_FRONTEND": "noninteractive", "NEEDRESTART_SUSPEND": "1"}
SOURCES = Path(sources.APT)
DEB_BYTES = 1 << 28
# policy-rc.d runs before a package starts or restarts a service. A copy left by a killed run allows everything, because
# only this collection's apt calls set the variable.
POLICY = Path("/usr/sbin/policy-rc.d")
NO_SERVICES = {"KUBEOPS_NO_SERVICES": "1"}
POLICY_TEXT = f'#!/bin/sh\n# {MARKER}\n[ -z "$KUBEOPS_NO_SERVICES" ] || exit 101\n'


class Apt:
    """The apt of a node."""

    deb = True

    def __init__(self, runner: Runner) -> None:
        self._runner = runner

    def observe(self, wanted: Wanted) -> Seen:
        """Installed versions and holds."""
        return parsed(self._runner.run(QUERY).stdout)

    def files(self, source: Source, wanted: Wanted) -> list[FileRequest]:
        """The source file, unless an unmanaged one exists, and the apt pin for the version."""
        url = source.url.replace("{format}", "deb")
        return [*([] if others_have(url, source.suite) else [_source(source, url)]), *_preferences(source, wanted)]

    def offers(self, name: str) -> bool:
        """Whether a repository has the package. apt prints "(none)" for a known name without a candidate."""
        listed = self._runner.run(["apt-cache", "policy", name]).stdout
        return "Candidate: " in listed and "Candidate: (none)" not in listed

    def versions(self, name: str, wanted: Wanted | None = None) -> list[str]:
        """Versions of the package that the repositories have. Lines are "name | version | repository"."""
        listed = self._runner.run(["apt-cache", "madison", name]).stdout
        return [line.split("|")[1].strip() for line in listed.splitlines() if "|" in line]

    def install(self, packages: Sequence[Package], wanted: Wanted, seen: Seen) -> None:
        """Install, or download, these packages."""
        options = arguments(packages, wanted, seen)
        with workdir.work_directory(workdir.room(), "deb-") as directory:
            names = [_file(package.deb, directory) if package.deb else spec(package) for package in packages]
            with nullcontext() if wanted.services else no_services():
                environment = ENVIRONMENT if wanted.services else {**ENVIRONMENT, **NO_SERVICES}
                run(self._runner, [*APT, *options, "install", *names], env=environment)

    def hold(self, names: Sequence[str]) -> None:
        """Hold these packages, so that OS updates do not change them."""
        run(self._runner, ["apt-mark", "hold", *names])


def run(
    runner: Runner,
    argv: Sequence[str],
    env: Mapping[str, str] | None = None,
    timeout: float | None = None,
    check: bool = True,
) -> Result:
    """Like Runner.run, but wait while another process has a lock, as the daily updates do.

    DPkg::Lock::Timeout covers neither the locks of the lists and of the downloads, nor apt-mark.
    """

    def is_locked(done: Result) -> bool:
        return done.rc != 0 and bool(LOCKED.search(done.stderr))

    attempt = partial(runner.run, argv, env=env, timeout=timeout, check=False)
    result = clock.watch(attempt, lambda done: not is_locked(done), LOCK_SECONDS)
    if check and is_locked(result):
        raise KubeopsError(
            f"another process has locked the package manager for {LOCK_SECONDS} s",
            failure(result).seen,
            "wait until that process has ended, then run again",
        )
    if check and result.rc != 0:
        raise failure(result)
    return result


def rows(listed: str) -> list[list[str]]:
    """Parse the output of QUERY. The second field is the desired and current state: "hi", or "hn" if not installed."""
    return [line.split("\t") for line in listed.splitlines()]


def parsed(listed: str) -> Seen:
    """Installed versions and holds."""
    present = [(name, version, provided) for name, state, version, provided in rows(listed) if state[1:2] == "i"]
    virtual = {
        entry.split()[0]: version
        for _name, version, provided in present
        for entry in provided.split(",")
        if entry.strip()
    }
    installed = {**virtual, **{name: version for name, version, _provided in present}}
    return Seen(installed, frozenset(name for name, state, *_rest in rows(listed) if state[:1] == "h"))


def spec(package: Package) -> str:
    """The name and version as an apt argument.

    apt would treat a pattern that ends with * as a literal version prefix, including the brackets.
    """
    return f"{package.name}={package.version}[-~+]*?" if package.version else package.name


def arguments(packages: Sequence[Package], wanted: Wanted, seen: Seen) -> list[str]:
    """Options that control what apt may change.

    Changing a package's version clears its hold. apt restores the hold itself, in case this run is interrupted.
    """
    named = {package.bare for package in packages}
    held = sorted({*wanted.hold, *seen.held.intersection({*seen.installed, *named})})
    options = ["--download-only"] if all(package.downloaded for package in packages) else []
    if wanted.replace == ANY:
        options.append("--allow-downgrades")
    if wanted.replace == ANY or named.intersection(held):
        options.append("--allow-change-held-packages")
    return [*options, *([f"--option=DPkg::Post-Invoke::=apt-mark hold {' '.join(held)}"] if held else [])]


@contextmanager
def no_services(policy: Path = POLICY) -> Iterator[None]:
    """Prevent packages from starting or restarting services. Roles do that later, one node at a time."""
    kept = policy.with_name(f"{policy.name}.before-kubeops")
    if policy.exists() and MARKER not in policy.read_text("utf-8", "replace"):
        policy.rename(kept)
    write_atomic(str(policy), POLICY_TEXT, mode=0o755)
    try:
        yield
    finally:
        policy.unlink(missing_ok=True)
        if kept.exists():
            kept.rename(policy)


def _file(place: str, directory: str) -> str:
    if "://" not in place:
        return place
    path = Path(directory, "package.deb")
    try:
        path.write_bytes(fetch(place, DEB_BYTES))
    except (OSError, ValueError) as error:
        raise KubeopsError(f"{place} cannot be downloaded", seen=str(error)) from error
    return str(path)


def _source(source: Source, url: str) -> FileRequest:
    components = f"Components: {source.components}\n" if source.components else ""
    text = f"Types: deb\nURIs: {url}\nSuites: {source.suite}\n{components}Signed-By: {source.signed_by}\n"
    return FileRequest(str(SOURCES / f"{source.name}.sources"), f"# {MARKER}\n{text}")


def _preferences(source: Source, wanted: Wanted) -> Iterator[FileRequest]:
    pinned = [package for package in wanted.packages if package.version and package.bare in wanted.hold]
    if pinned:
        names = " ".join(package.bare for package in pinned)
        text = f"Package: {names}\nPin: version {pinned[0].version}-*\nPin-Priority: 990\n"
        yield FileRequest(f"/etc/apt/preferences.d/{source.name}", f"# {MARKER}\n{text}")


def others_have(url: str, suite: str, directory: Path = SOURCES) -> bool:
    """Whether an unmanaged source has this suite of the repository.

    apt reads no package lists at all if two sources name different keys for one repository.
    """
    return any(entry.binary and not entry.managed and entry.has(url, suite) for entry in sources.of_apt(str(directory)))
