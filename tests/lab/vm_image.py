# SPDX-License-Identifier: GPL-3.0-or-later
"""The base of virtual machines: the containers' base with a kernel, built once and cached.

The packages of all features are installed, and disabled until a node asks for them.
"""

from __future__ import annotations

import hashlib
import json
import shutil
from pathlib import Path

from tests.lab import image
from tests.lab.paths import Paths
from tests.lab.shell import locked, run, write

PACKAGES = (
    *("linux-image-cloud-amd64", "udev", "initramfs-tools", "systemd-timesyncd"),
    *("firewalld", "ufw", "network-manager"),
    *("selinux-policy-default", "policycoreutils", "policycoreutils-python-utils", "selinux-utils", "auditd"),
    *("zram-tools", "systemd-zram-generator", "dphys-swapfile"),
    *("unattended-upgrades", "grub2-common", "grub-pc-bin"),
)
DISABLED = (
    *("lab-boot.service", "firewalld.service", "ufw.service", "auditd.service", "systemd-timesyncd.service"),
    *("NetworkManager.service", "NetworkManager-wait-online.service", "zramswap.service", "dphys-swapfile.service"),
    *("apt-daily.timer", "apt-daily-upgrade.timer"),
)
FILES = {
    # A small initramfs: unpacking it is slow under emulation.
    "etc/initramfs-tools/conf.d/lab": "MODULES=list\nRESUME=none\nCOMPRESS=gzip\n",
    "etc/initramfs-tools/modules": "virtio_pci\nvirtio_blk\next4\n",
    # An empty file overrides the package's default, which creates a swap device.
    "etc/systemd/zram-generator.conf": "",
}
# These keep a container away from the host's kernel.
REMOVED = ("etc/systemd/journald.conf.d/lab.conf", "etc/sysctl.d/50-pid-max.conf")
FILE_CONTEXTS = "/etc/selinux/default/contexts/files/file_contexts"
# GRUB's core image, which QEMU loads in place of a boot sector. It reads its modules and grub.cfg from the disk.
GRUB_CORE = "boot/grub/i386-pc/core.img"
INSTALL_GRUB = f"""\
mkdir -p /boot/grub
cp -r /usr/lib/grub/i386-pc /boot/grub/
grub-mkimage -O i386-pc -p '(hd0,gpt1)/boot/grub' -o /{GRUB_CORE} biosdisk part_gpt ext2
"""


def ensure_base(paths: Paths, container_base: Path) -> Path:
    """Path of the base; built first if this recipe's is not cached."""
    digest = hashlib.sha256(json.dumps((PACKAGES, DISABLED, FILES, REMOVED, INSTALL_GRUB)).encode()).hexdigest()[:12]
    base = paths.cache / f"vm-{container_base.name}-{digest}"
    # Its own lock: labs of containers need not wait for this build.
    with locked(paths.cache / "vm-lock"):
        if not base.exists():
            building = paths.cache / "vm-building"
            shutil.rmtree(building, ignore_errors=True)
            run(["cp", "--archive", str(container_base), str(building)])
            _build(building, suite=container_base.name.split("-")[1])
            building.rename(base)
    return base


def _build(root: Path, suite: str) -> None:
    systemctl = ["systemctl", f"--root={root}", "--quiet"]
    run([*systemctl, "unmask", *image.MASKED])
    for name in REMOVED:
        (root / name).unlink()
    write(root / "etc/apt/sources.list", f"deb {image.mirror()} {suite} main\n")
    write(root / "etc/apt/apt.conf.d/lab", 'Dpkg::Options { "--force-confold"; };\n')
    for name, content in FILES.items():
        write(root / name, content)
    (root / "etc/resolv.conf").unlink(missing_ok=True)
    shutil.copy("/etc/resolv.conf", root / "etc/resolv.conf")
    image.run_in(root, "apt-get", "update")
    image.install_packages(root, PACKAGES)
    image.run_in(root, "sh", "-ec", INSTALL_GRUB)
    (root / "etc/apt/apt.conf.d/lab").unlink()
    write(root / "etc/apt/sources.list", "")
    run([*systemctl, "disable", *DISABLED])
    image.without_pam_systemd(root / "etc/pam.d/common-session")
    image.tidy(root)
    # Labelled here, because relabelling at the first boot takes minutes under emulation.
    image.run_in(root, "setfiles", "-F", "-e", "/proc", FILE_CONTEXTS, "/")
