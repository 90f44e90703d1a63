# SPDX-License-Identifier: GPL-3.0-or-later
"""Signed repositories for dnf as the community lays them out, and a system with dnf that is gone after the test."""

from __future__ import annotations

import os
import shlex
import subprocess
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from tests.package_repository import Keys

TOOLS = ("rpmbuild", "rpmsign", "createrepo_c", "dnf", "gpg", "unshare")
SPEC = """\
Name: {name}
Version: {version}
Release: 150500.1.1
Summary: test
License: test
BuildArch: noarch
AutoReqProv: no
%description
test
%install
mkdir -p %{{buildroot}}/usr/bin
echo {version} > %{{buildroot}}/usr/bin/{name}
%files
/usr/bin/{name}
"""
# There is no systemd that could be asked.
SYSTEMCTL = """\
#!/bin/sh
[ "$1" = show ] || exit 0
shift 4
for unit; do printf 'Id=%s\\nLoadState=loaded\\nActiveState=inactive\\nUnitFileState=enabled\\n\\n' "$unit"; done
"""
# This machine's system without apt, packages and repositories, in a mount namespace of its own.
ENTER = """\
set -e
mount -t overlay overlay -o lowerdir=/,upperdir={top}/upper,workdir={top}/work {top}/root
for shared in /proc /dev /sys /tmp; do mount --rbind $shared {top}/root$shared; done
exec chroot {top}/root bash -c {command}
"""


def publish(root: Path, minor: str, packages: Mapping[str, str], keys: Keys, signer: str) -> None:
    """root/v1.36/rpm/ with its lists and the key. packages: version by name."""
    repository, build = root / f"v{minor}/rpm", root / "build"
    repository.mkdir(parents=True, exist_ok=True)
    for name, version in packages.items():
        build.mkdir(exist_ok=True)
        (build / "spec").write_text(SPEC.format(name=name, version=version))
        argv = ["rpmbuild", "-bb", f"--define=_topdir {build}", f"--define=_rpmdir {repository}", str(build / "spec")]
        subprocess.run(argv, check=True, capture_output=True)
    files = [str(path) for path in repository.rglob("*.rpm")]
    sign = ["rpmsign", f"--define=_gpg_name {signer}", "--define=__gpg /usr/bin/gpg", "--addsign", *files]
    subprocess.run(sign, check=True, capture_output=True, env={**os.environ, "GNUPGHOME": str(keys.home)})
    subprocess.run(["createrepo_c", "--quiet", str(repository)], check=True)
    (repository / "repodata/repomd.xml.key").write_text(keys.public(signer))


@dataclass(frozen=True)
class DnfSystem:
    """A copy of this machine's system, changes to which stay until the test ends."""

    top: Path

    def write(self, path: str, text: str, mode: int = 0o644) -> None:
        target = self.top / "upper" / path.lstrip("/")
        target.parent.mkdir(parents=True, exist_ok=True)
        target.write_text(text)
        target.chmod(mode)

    def run(self, command: str) -> subprocess.CompletedProcess[str]:
        script = ENTER.format(top=self.top, command=shlex.quote(command))
        return subprocess.run(["unshare", "--mount", "bash", "-c", script], capture_output=True, text=True, check=False)


@contextmanager
def dnf_system(top: Path, hosts: str) -> Iterator[DnfSystem]:
    """hosts: its /etc/hosts."""
    # An overlay cannot keep its changes below what it shows.
    subprocess.run(["mount", "-t", "tmpfs", "tmpfs", str(top)], check=True)
    try:
        for name in ("upper", "work", "root"):
            (top / name).mkdir()
        system = DnfSystem(top)
        for path, text in {"/etc/hosts": hosts, "/etc/dnf/vars/releasever": "9\n"}.items():
            system.write(path, text)
        # Debian switches this plugin on. It makes the first installation fail, as its own repository is not there yet.
        system.write("/etc/dnf/plugins/local.conf", "[main]\nenabled = false\n")
        system.write("/usr/bin/systemctl", SYSTEMCTL, 0o755)
        done = system.run("rm -rf /usr/bin/apt* /var/lib/rpm /etc/yum.repos.d && mkdir /etc/yum.repos.d")
        assert done.returncode == 0, done.stderr
        yield system
    finally:
        subprocess.run(["umount", "--lazy", str(top)], check=True)
