# SPDX-License-Identifier: GPL-3.0-or-later
"""A node that is a QEMU virtual machine: its disk, its DHCP server and its start."""

from __future__ import annotations

import os
import re
import subprocess
import time
from pathlib import Path

from tests.lab import cgroups, image, network, node, vm_image
from tests.lab.model import HOST_OCTET, Lab
from tests.lab.naming import Names
from tests.lab.node import Machine
from tests.lab.paths import DEFAULT_BUNDLE
from tests.lab.shell import locked, run, write

MIB = 1024 * 1024
ROOT_MIB = 16 * 1024
SWAP_MIB = 256
MEMORY_MIB = 3072
# With these types systemd-gpt-auto-generator finds the partitions, as on a machine that an installer set up.
ROOT_TYPE = "4F68BCE3-E8CD-4DB1-96E7-FBCAF984B709"
SWAP_TYPE = "0657FD6D-A4AB-43C4-84E5-0933C84B4F4F"
UNITS = {"firewalld": "firewalld.service", "ufw": "ufw.service", "selinux": "auditd.service"}
# Runs in the node's directory, in a private mount namespace.
FILL_DISK = """\
mount -t overlay overlay -o "lowerdir=$NODE_BASE,upperdir=upper,workdir=work" root
mount -t proc proc root/proc
systemctl --root="$PWD/root" --quiet enable $UNITS
case $UNITS in *ufw*)
  chroot root ufw allow 22/tcp >/dev/null
  sed -i s/^ENABLED=no/ENABLED=yes/ root/etc/ufw/ufw.conf
esac
sed -i s/^SELINUX=.*/SELINUX=$SELINUX/ root/etc/selinux/config
mkdir -p "root$BUNDLE"
chroot root setfiles -F "$FILE_CONTEXTS" /etc /root /var/lib/kubeops
umount root/proc
mkfs.ext4 -q -F -L root -E "offset=$OFFSET,lazy_itable_init=0,lazy_journal_init=1" -d root disk.new "${ROOT_MIB}M"
# mkfs.ext4 1.47.0 does not copy the label of the root directory.
debugfs -w -R "ea_set / security.selinux system_u:object_r:root_t:s0" "disk.new?offset=$OFFSET"
"""
# norandmaps: with random addresses, QEMU 7.2 translates each program again at every start, and then searches all those
# copies whenever it runs. tsc: the kernel must not fall back to a clock that costs a system call to read.
FOR_SPEED = "mitigations=off init_on_alloc=0 norandmaps tsc=reliable"
ROOT = "root=LABEL=root rw"
PARAMETERS = {"selinux": "security=selinux", "cgroup-v1": "systemd.unified_cgroup_hierarchy=0"}
JOIN_CGROUPS = 'for procs in $NODE_CGROUPS; do echo $$ > "$procs"; done; exec "$@"'


def _features(machine: Machine) -> tuple[str, ...]:
    return machine.node.vm or ()


def public_mac(names: Names, name: str) -> str:
    return names.mac(f"{name}.public")


def system_files(machine: Machine) -> dict[str, str]:
    """What an installer would write: {path: content}."""
    fstab = [
        "LABEL=root / ext4 defaults 0 0",
        f"LABEL=bundle {DEFAULT_BUNDLE} ext4 ro,nofail 0 0",
        *(["/dev/vda2 none swap sw 0 0"] if "swap" in _features(machine) else []),
    ]
    network_files = _keyfiles if "network-manager" in _features(machine) else _networkd_files
    grub = _grub_files(machine) if "grub" in _features(machine) else {}
    return {"etc/fstab": "\n".join(fstab) + "\n", **network_files(machine), **grub}


def _kernel_parameters(machine: Machine) -> str:
    of_features = [parameter for feature, parameter in PARAMETERS.items() if feature in _features(machine)]
    return " ".join(["console=ttyS0", "quiet", FOR_SPEED, *of_features])


def _grub_files(machine: Machine) -> dict[str, str]:
    """update-grub needs the disk, so the first grub.cfg is written here."""
    parameters = _kernel_parameters(machine)
    return {
        "etc/default/grub": f'GRUB_TIMEOUT=0\nGRUB_TERMINAL=console\nGRUB_CMDLINE_LINUX="{parameters}"\n',
        "boot/grub/grub.cfg": (
            f"set timeout=0\nmenuentry Debian {{\n\tlinux /vmlinuz {ROOT} {parameters}\n\tinitrd /initrd.img\n}}\n"
        ),
    }


def _static_ipv6(machine: Machine) -> list[tuple[str, str]]:
    """(address with prefix length, gateway), if the lab has IPv6."""
    pairs = zip(machine.lab.interfaces(machine.node.octet), machine.lab.interfaces(HOST_OCTET))
    return [(str(own), str(gateway.ip)) for own, gateway in pairs if own.version == 6]


def _networkd_files(machine: Machine) -> dict[str, str]:
    name, names = machine.node.name, machine.names
    dhcp = "no" if machine.lab.ip_family == "ipv6" else "ipv4"
    static = "".join(f"Address={own}\nGateway={gateway}\n" for own, gateway in _static_ipv6(machine))
    cards = {"lab": (names.mac(name), f"DHCP={dhcp}\n{static}"), "public": (public_mac(names, name), "DHCP=ipv4\n")}
    return {
        f"etc/systemd/network/{card}.network": f"[Match]\nMACAddress={mac}\n\n[Network]\n{settings}"
        for card, (mac, settings) in cards.items()
    }


def _keyfiles(machine: Machine) -> dict[str, str]:
    name, names = machine.node.name, machine.names
    ipv4 = "disabled" if machine.lab.ip_family == "ipv6" else "auto"
    ipv6 = "".join(f"manual\naddress1={own},{gateway}" for own, gateway in _static_ipv6(machine)) or "link-local"
    cards = {"lab": (names.mac(name), ipv4, ipv6), "public": (public_mac(names, name), "auto", "link-local")}
    return {
        f"etc/NetworkManager/system-connections/{card}.nmconnection": (
            f"[connection]\nid={card}\ntype=ethernet\n\n[ethernet]\nmac-address={mac}\n\n"
            f"[ipv4]\nmethod={method4}\n\n[ipv6]\nmethod={method6}\n"
        )
        for card, (mac, method4, method6) in cards.items()
    }


def create_disk(machine: Machine) -> None:
    """A sparse disk with a GPT, filled from the base and the node's identity. An existing disk is kept."""
    directory, features = machine.directory, _features(machine)
    if (directory / "disk").exists():
        return
    for name, content in system_files(machine).items():
        write(directory / "upper" / name, content, 0o600 if name.endswith(".nmconnection") else 0o644)
    disk = directory / "disk.new"
    _sparse_file(disk, (ROOT_MIB + SWAP_MIB + 2) * MIB)
    swap = f"size={SWAP_MIB}MiB, type={SWAP_TYPE}\n" if "swap" in features else ""
    run(["sfdisk", "--quiet", str(disk)], f"label: gpt\nstart=1MiB, size={ROOT_MIB}MiB, type={ROOT_TYPE}\n{swap}")
    if swap:
        _format_swap(disk, offset=(1 + ROOT_MIB) * MIB)
    manager = "NetworkManager.service" if "network-manager" in features else "systemd-networkd.service"
    variables = {
        "NODE_BASE": machine.base,
        "UNITS": " ".join([manager, *(unit for feature, unit in UNITS.items() if feature in features)]),
        "SELINUX": "enforcing" if "selinux" in features else "disabled",
        "FILE_CONTEXTS": vm_image.FILE_CONTEXTS,
        "BUNDLE": DEFAULT_BUNDLE,
        "OFFSET": MIB,
        "ROOT_MIB": ROOT_MIB,
    }
    environment = ["env", f"--chdir={directory}", *(f"{name}={value}" for name, value in variables.items())]
    run([*environment, *image.PRIVATE, "sh", "-ec", FILL_DISK])
    disk.rename(directory / "disk")


def _sparse_file(path: Path, size: int) -> None:
    with path.open("wb") as file:
        file.truncate(size)


def _format_swap(disk: Path, offset: int) -> None:
    """mkswap takes no offset, so its header is written to a scratch file and copied."""
    scratch = disk.with_name("swap.new")
    _sparse_file(scratch, SWAP_MIB * MIB)
    run(["mkswap", str(scratch)])
    with scratch.open("rb") as source, disk.open("r+b") as target:
        target.seek(offset)
        target.write(source.read(MIB))
    scratch.unlink()


def _create_bundle_disk(disk: Path, bundle: Path | None) -> None:
    """The cloud kernel cannot mount a directory of the host, so the bundle is copied to a second disk."""
    size = sum(path.stat().st_size for path in bundle.rglob("*") if path.is_file()) if bundle else 0
    _sparse_file(disk, size * 5 // 4 + 64 * MIB)
    content = ["-d", str(bundle.resolve())] if bundle else []
    run(["mkfs.ext4", "-q", "-F", "-L", "bundle", "-O", "^has_journal", *content, str(disk)])


def kvm_works(cpuinfo: str) -> bool:
    """/dev/kvm alone proves nothing: without VMX or SVM it runs only guests with a special kernel."""
    return bool(re.search(r"^flags\s*:.*\b(vmx|svm)\b", cpuinfo, re.MULTILINE))


def has_kvm() -> bool:
    return os.access("/dev/kvm", os.R_OK | os.W_OK) and kvm_works(Path("/proc/cpuinfo").read_text())


def _accelerator(machine: Machine) -> list[str]:
    if has_kvm():
        return ["-accel", "kvm", "-cpu", "host", "-smp", "2"]
    # x86-64-v2 with AES: emulated AVX is slower than the code that programs use without it.
    # One CPU by default: with two, a guest on a busy host has locked up during its boot.
    return ["-accel", "tcg", "-cpu", "Westmere", "-smp", "2" if "two-cpus" in _features(machine) else "1"]


def _boot(machine: Machine) -> list[str]:
    if "grub" in _features(machine):
        return ["-kernel", str(machine.base / vm_image.GRUB_CORE)]
    kernel = ["-kernel", str(machine.base / "vmlinuz"), "-initrd", str(machine.base / "initrd.img")]
    return [*kernel, "-append", f"{ROOT} {_kernel_parameters(machine)}"]


def qemu_arguments(machine: Machine) -> list[str]:
    name, names, features = machine.node.name, machine.names, _features(machine)
    cards = {network.port(machine.node): names.mac(name)}
    if "two-cards" in features:
        cards[network.public_port(machine.node)] = public_mac(names, name)
    arguments = [
        *("-nodefaults", "-display", "none", "-serial", "stdio", "-m", str(MEMORY_MIB)),
        *("-uuid", str(names.product_uuid(name)), "-device", "virtio-rng-pci"),
        *_boot(machine),
        # A power cut kills QEMU but not the host, so writes need not reach the host's disk.
        *("-drive", "file=disk,format=raw,if=virtio,cache=unsafe"),
        *("-drive", "file=bundle-disk,format=raw,if=virtio,readonly=on"),
    ]
    for tap, mac in cards.items():
        arguments += ["-netdev", f"tap,id={tap},ifname={tap},script=no,downscript=no"]
        arguments += ["-device", f"virtio-net-pci,netdev={tap},mac={mac},romfile="]
    return arguments


def dhcp_config(names: Names, lab: Lab) -> str:
    """A VM with two cards gets its default route on the public one."""
    lines = [
        *("port=0", "bind-interfaces", "interface=bridge", "interface=public", "dhcp-authoritative"),
        *("leasefile-ro", "no-ping", "pid-file="),
        f"dhcp-range=set:lab,{lab.subnet[0]},static,1h",
        f"dhcp-range={network.PUBLIC[0]},static,1h",
        f"dhcp-option=tag:lab,tag:!two-cards,option:router,{lab.subnet[HOST_OCTET]}",
        "dhcp-option=tag:lab,tag:two-cards,option:router",
    ]
    for each in lab.nodes:
        if each.vm is not None:
            tag = "set:two-cards," if "two-cards" in each.vm else ""
            lines.append(f"dhcp-host={names.mac(each.name)},{tag}{lab.subnet[each.octet]}")
            lines.append(f"dhcp-host={public_mac(names, each.name)},{network.PUBLIC[each.octet]}")
    return "\n".join(lines) + "\n"


def _restart_dhcp(machine: Machine) -> None:
    """One server for the lab, in a cgroup that is removed with the lab."""
    directory, cgroup = machine.paths.lab(machine.lab.id), machine.names.node_cgroup("_dhcp")
    with locked(directory / "dhcp.lock"):
        cgroups.kill(machine.host.layout, cgroup)
        write(directory / "dhcp.conf", dhcp_config(machine.names, machine.lab))
        argv = ["dnsmasq", "--no-daemon", f"--conf-file={directory / 'dhcp.conf'}"]
        _launch(machine, cgroup, argv, directory / "dhcp.log")


def _launch(machine: Machine, cgroup: str, argv: list[str], log: Path) -> None:
    """Start a process in the switch's network namespace, and return once it is in its cgroup."""
    procs = cgroups.create(machine.host.layout, cgroup)
    switch = ["nsenter", f"--net={network.netns_path(machine.names.switch)}"]
    with log.open("ab") as output:
        process = subprocess.Popen(
            ["sh", "-ec", JOIN_CGROUPS, "sh", *switch, *argv],
            cwd=log.parent,
            env={"PATH": os.environ.get("PATH", os.defpath), "NODE_CGROUPS": " ".join(map(str, procs))},
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=output,
            start_new_session=True,
        )
    while process.poll() is None and not cgroups.processes(machine.host.layout, cgroup):
        time.sleep(0.02)


def start(machine: Machine, bundle: Path | None) -> None:
    """Power on a VM that is not running."""
    node.stop(machine)
    _create_bundle_disk(machine.directory / "bundle-disk", bundle)
    network.attach_vm(machine.names, machine.lab, machine.node)
    _restart_dhcp(machine)
    argv = ["qemu-system-x86_64", *_accelerator(machine), *qemu_arguments(machine)]
    _launch(machine, machine.cgroup, argv, machine.console)
