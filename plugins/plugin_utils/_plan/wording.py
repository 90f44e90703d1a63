# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The wording of a change for people (pure).

Modules return an action and a target. Plan files store them, and approvals compare them, so only the display differs.
"""

from __future__ import annotations

# By the start of the stored text: what is shown instead.
SHOWN = {
    "manifest /": "update the static pod manifest /",
    "config_map ConfigMap ": "update the ConfigMap ",
    "certificate /": "reissue the certificate /",
    "kubeconfig /": "write the kubeconfig /",
    "kubelet /": "update /",
    "kubelet_server /": "update the API server address in /",
    "flags /": "update the kubelet flags in /",
    "patches kubeadm ": "apply the kubeadm ",
    "member http": "change the etcd peer URL to http",
    "mark ": "add the control plane label to ",
    "register ": "register the Node ",
    "sandbox ": "recreate the sandbox of ",
    "wake ": "end the crash loop back-off of ",
    "ask_again /": "request a new certificate for /",
    "write_certificates /": "write the CA certificates to /",
    "write_key /": "write the CA key to /",
    "set_aside ": "move aside the etcd data of ",
    "keep_aside /": "move aside /",
    "replace_route ": "set the route to ",
    "remove_route ": "remove the route to ",
    "modprobe ": "load the kernel module ",
    "sysctl ": "set the sysctl ",
    "swapoff ": "turn off the swap space ",
    "setsebool ": "enable the SELinux boolean ",
    "daemon-reload ": "reload systemd for ",
    "set attributes /": "set the owner and mode of /",
    "set mode /": "set the mode of /",
    "set owner /": "set the owner of /",
    "record profile /": "record the hardening profile in /",
}


def readable(change: str) -> str:
    """The change as a phrase that starts with a verb."""
    for stored, shown in SHOWN.items():
        if change.startswith(stored):
            return shown + change.removeprefix(stored)
    action, space, target = change.partition(" ")
    return action.replace("_", " ") + space + target
