# SPDX-License-Identifier: GPL-3.0-or-later
"""Install the programs that tests need besides Python packages. ``make test`` does this first.

Debian packages are installed on the machine, which needs root. Other tools go into .build/tools, whose
programs conftest.py adds to PATH. What cannot be installed is reported, and its tests are skipped.
"""

from __future__ import annotations

import argparse
import os
import platform
import shlex
import shutil
import sys
import tempfile
from collections.abc import Callable
from functools import partial
from pathlib import Path

from tools import packages, paths
from tools.packages import PackageError

TOOLS = paths.BUILD / "tools"
# Program -> its Debian package.
DEBIAN = {
    "age": "age",
    "gpg": "gnupg",
    "iptables-nft-restore": "iptables",
    "nft": "nftables",
    "rpmbuild": "rpm",
    "skopeo": "skopeo",
    "sshd": "openssh-server",
    "tinyproxy": "tinyproxy-bin",
    "zstd": "zstd",
}
FOR_LONG_TESTS = {
    "chromium": "chromium",
    "cpio": "cpio",
    "createrepo_c": "createrepo-c",
    "dnf": "dnf",
}
# While this file exists, Debian's units do not start sshd. The tests start their own, on loopback.
NO_SSH_SERVICE = Path("/etc/ssh/sshd_not_to_be_run")
COSIGN = {"cosign-3.0.4-ha1ccbab_0.conda": "047e710de2ebe65c847d811f9f9d8cc39fec1ecca160ef2d38522bd5e825793b"}
POWERSHELL = {
    "icu-78.3-py310h44b86e0_2.conda": "9f07834f0c546ab14d885ce0366285f61f44e326c0edd1fc63b8294e113ae432",
    "libgcc-16.2.0-ha9f2e26_7.conda": "e031634c3a928f9594eba868bc46ef5230d6571a364a0c63215b06c4563bfcea",
    "libstdcxx-16.2.0-h934c35e_7.conda": "fa7018298629fc429971fffd6ecba3d27a7b02e4e890d6a93ea01ffebe8cb745",
    "powershell-7.6.6-hfc2019e_0.conda": "16d4f1c76bfb085a4671962883d5e0758d6e7bc89dfe5aeac6ca3d7382d1c763",
}
HELM = {"kubernetes-helm-4.2.0-h519d9b9_0.conda": "3ffe57d53a8e727ac8c896efad0c2cd334bda2aa9d79332a0b63beccbbff693b"}
OPENTOFU = {"opentofu-1.11.5-ha770c72_0.conda": "e960bb0f76a530a78c50a36f9e4cbfc69c64dcf2162382a1d250afa7f8dca27b"}
SEAWEEDFS = {"seaweedfs-4.18-hfc2019e_0.conda": "9267bfd6eaa3b3c0fd8278f28cca98b8f63c8593b1ab02b309aad26043445288"}
# By minor version. The bundle has the current ones.
OLD_KUBEADM = {
    "1.29": {
        "kubernetes-node-1.29.4-hca7a7c1_0.conda": "1b2c35e8f021cb8aa0f98c54456645bb42dd646ad32a060bf58ab0fb7942db6b"
    },
    "1.30": {
        "kubernetes-node-1.30.3-haa56f51_0.conda": "f68ae0e802d5db2bdbdb46b512a7b64fcf3eac339c10330ce77e48ec2581595e"
    },
    "1.31": {
        "kubernetes-node-1.31.4-h6d84b8b_0.conda": "9e274292d2ea18eafc4901e1343a4efd36bb8ed441d2cdd24498a3ec4d421006"
    },
    "1.32": {
        "kubernetes-node-1.32.3-h6d84b8b_0.conda": "063ee1d817ee574d52bc037651c96b7dcb7c832fc228fb705bc52a88fec86786"
    },
}
OLDEST_KUBEADM = "1.29"  # only long tests need the others


def installed(program: str) -> bool:
    """Whether the tests will find the program."""
    directories = [os.environ.get("PATH", os.defpath), "/usr/sbin", str(TOOLS / "bin")]
    return shutil.which(program, path=os.pathsep.join(directories)) is not None


def debian_packages(long_tests: bool) -> None:
    """Install the packages whose program is missing."""
    wanted = {**DEBIAN, **FOR_LONG_TESTS} if long_tests else DEBIAN
    missing = [package for program, package in wanted.items() if not installed(program)]
    if not missing:
        return
    if os.geteuid() != 0 or not shutil.which("apt-get"):
        raise PackageError(f"Installing needs root and apt-get. Missing Debian packages: {' '.join(missing)}")
    print(f"Installing {', '.join(missing)} (apt-get)", flush=True)
    if DEBIAN["sshd"] in missing:
        print(f"Creating {NO_SSH_SERVICE}, so that no SSH service starts on this machine", flush=True)
        NO_SSH_SERVICE.parent.mkdir(exist_ok=True)
        NO_SSH_SERVICE.touch()
    apt = ["apt-get", "--quiet", "--yes", "-oDPkg::Lock::Timeout=300"]
    try:
        packages.run([*apt, "update"])
    except PackageError as error:  # one broken source fails the update, and the others may still have the packages
        print(error, flush=True)
    packages.run([*apt, "install", "--no-install-recommends", *missing])


def from_debian_13(name: str, directory: Path) -> Path:
    """The program of the package with the same name, without its service."""
    with tempfile.TemporaryDirectory() as state:
        packages.DebianRelease("trixie", Path(state)).unpack([name], directory / "root", dependencies=False)
    return directory / "root/usr/bin" / name


def promtool(directory: Path) -> Path:
    """In Debian 12 it only comes with a Prometheus service."""
    return from_debian_13("promtool", directory)


def pwsh(directory: Path) -> Path:
    """From conda-forge."""
    return packages.from_conda_forge(POWERSHELL, directory / "root") / "bin/pwsh"


def helm(directory: Path) -> Path:
    """From conda-forge."""
    return packages.from_conda_forge(HELM, directory / "root") / "bin/helm"


def for_long_test(name: str) -> None:
    """Install a server from Debian 13 that only long tests need."""
    local_program(name, partial(from_debian_13, name))


def cosign(directory: Path) -> Path:
    """From conda-forge."""
    return packages.from_conda_forge(COSIGN, directory / "root") / "bin/cosign"


def weed(directory: Path) -> Path:
    """SeaweedFS, an S3 server. From conda-forge."""
    return packages.from_conda_forge(SEAWEEDFS, directory / "root") / "bin/weed"


def tofu(directory: Path) -> Path:
    """From conda-forge."""
    return packages.from_conda_forge(OPENTOFU, directory / "root") / "bin/tofu"


def old_kubeadms(long_tests: bool) -> None:
    """Install them from conda-forge, as kubeadm-1.29 and so on."""

    def unpacked(minor: str, directory: Path) -> Path:
        return packages.from_conda_forge(OLD_KUBEADM[minor], directory / "root") / "bin/kubeadm"

    for minor in OLD_KUBEADM if long_tests else [OLDEST_KUBEADM]:
        local_program(f"kubeadm-{minor}", partial(unpacked, minor))


def local_program(name: str, install: Callable[[Path], Path]) -> None:
    """Install a missing program into .build/tools. The launcher comes last: an interrupted run is repeated."""
    if installed(name):
        return
    if (sys.platform, platform.machine()) != ("linux", "x86_64"):
        raise PackageError(f"{name} is only installed on Linux for amd64. Install it yourself and put it on PATH.")
    print(f"Installing {name} into {TOOLS}", flush=True)
    directory, launcher = TOOLS / name, TOOLS / "bin" / name
    if directory.exists():
        shutil.rmtree(directory)
    program = install(directory)
    launcher.parent.mkdir(exist_ok=True)
    launcher.write_text(f'#!/bin/sh\nexec {shlex.quote(str(program))} "$@"\n')
    launcher.chmod(0o755)


def install_all(long_tests: bool = True) -> bool:
    """Install what is missing, and report what could not be. True if everything is there."""
    steps: dict[str, Callable[[], None]] = {
        "Debian packages": partial(debian_packages, long_tests),
        "promtool": lambda: local_program("promtool", promtool),
        "cosign": lambda: local_program("cosign", cosign),
        "pwsh": lambda: local_program("pwsh", pwsh),
        "helm": lambda: local_program("helm", helm),
        "tofu": lambda: local_program("tofu", tofu),
        "weed": lambda: local_program("weed", weed),
        "old versions of kubeadm": partial(old_kubeadms, long_tests),
    }
    failed = [what for what, step in steps.items() if not attempt(what, step)]
    return not failed


def attempt(what: str, step: Callable[[], None]) -> bool:
    """Run an installation; False, and the reason printed, if it fails."""
    try:
        step()
    except PackageError as error:
        print(f"Could not install {what}, so some tests are skipped. {error}", flush=True)
        return False
    return True


def main() -> int:
    argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0]).parse_args()
    return 0 if install_all() else 1


if __name__ == "__main__":
    sys.exit(main())
