# SPDX-License-Identifier: GPL-3.0-or-later
"""admin.conf is merged into an existing kubeconfig. The real kubectl judges the result."""

from __future__ import annotations

import base64
import json
import shlex
import shutil
import subprocess
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._pki import issue
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.admin_kubeconfig import findings, save

from tests.e2e.cluster import BUNDLE

DAY = timedelta(days=1)
ADMIN = "kubernetes-admin@kubernetes"
OTHERS = """\
apiVersion: v1
kind: Config
current-context: shop
clusters:
  - {name: shop, cluster: &shop {server: "https://shop.example.com:6443"}}
  - {name: "y", cluster: {<<: *shop, tls-server-name: "1e3"}}
users:
  - {name: ann, user: {token: secret-token}}
  - name: oidc
    user:
      auth-provider: {name: oidc, config: {expiry: 2026-11-21T10:00:00Z, note: "grüße"}}
contexts:
  - {name: shop, context: {cluster: shop, user: ann}}
  - {name: lab, context: {cluster: "y", user: oidc}}
"""


class Kubeadm:
    """A cluster with kubeadm's default names."""

    def __init__(self, server: str) -> None:
        self.server, self.key = server, issue.make_key("ecdsa-p256")
        self.ca = issue.make_ca(self.key, "kubernetes", clock.now(), DAY)

    def admin_conf(self, also_trusted: bytes = b"") -> str:
        key, cert = issue.issue(issue.Leaf("kubernetes-admin"), self.ca, self.key, clock.now(), DAY, "ecdsa-p256")
        ca, key64, cert64 = (base64.b64encode(pem).decode() for pem in (self.ca + also_trusted, key, cert))
        user = {"client-certificate-data": cert64, "client-key-data": key64}
        return yaml.safe_dump(
            {
                "apiVersion": "v1",
                "kind": "Config",
                "current-context": ADMIN,
                "preferences": {},
                "clusters": [
                    {"name": "kubernetes", "cluster": {"server": self.server, "certificate-authority-data": ca}}
                ],
                "users": [{"name": "kubernetes-admin", "user": user}],
                "contexts": [{"name": ADMIN, "context": {"cluster": "kubernetes", "user": "kubernetes-admin"}}],
            }
        )


class Kubectl:
    def __init__(self, binary: str, dest: Path) -> None:
        self.binary, self.dest = binary, dest

    def config(self, *arguments: str) -> str:
        argv = [self.binary, "--kubeconfig", str(self.dest), "config", *arguments]
        return subprocess.run(argv, check=True, capture_output=True, text=True).stdout.strip()

    def contexts(self) -> dict[str, Any]:
        """The cluster and the credentials of each context."""
        seen = json.loads(self.config("view", "--raw", "-o", "json"))
        clusters, users = ({one["name"]: one[key] for one in seen[f"{key}s"]} for key in ("cluster", "user"))
        pairs = {one["name"]: one["context"] for one in seen["contexts"]}
        return {name: (clusters[pair["cluster"]], users[pair["user"]]) for name, pair in pairs.items()}


def access(admin_conf: str) -> tuple[Any, Any]:
    document = yaml.safe_load(admin_conf)
    return document["clusters"][0]["cluster"], document["users"][0]["user"]


@pytest.fixture
def dest(tmp_path: Path) -> Path:
    return tmp_path / "config"


@pytest.fixture
def kubectl(dest: Path) -> Kubectl:
    bundled = (str(path) for path in BUNDLE.glob("kubernetes/*/amd64/kubectl"))
    binary = shutil.which("kubectl") or next(bundled, "")
    if not binary:
        pytest.skip("kubectl is neither on PATH nor in the bundle")
    return Kubectl(shutil.which(binary) or install(binary, dest.parent), dest)


def install(binary: str, directory: Path) -> str:
    copy = Path(shutil.copy(binary, directory))
    copy.chmod(0o755)
    return str(copy)


@pytest.fixture
def own() -> Kubeadm:
    return Kubeadm("https://own.example.com:6443")


@pytest.mark.parametrize("existing", [None, "", "# empty\n", "{}"])
def test_a_new_file_is_admin_conf(dest: Path, own: Kubeadm, existing: str | None) -> None:
    if existing is not None:
        dest.write_text(existing)
    for text in (own.admin_conf(), own.admin_conf()):
        assert save(dest, text, dry=False)["changed"]
        assert (dest.read_text(), dest.stat().st_mode & 0o777) == (text, 0o600)


@pytest.mark.parametrize("form", ["yaml", "json", "crlf"])
def test_other_clusters_stay(dest: Path, kubectl: Kubectl, own: Kubeadm, form: str) -> None:
    dest.write_text(OTHERS)
    as_json = json.dumps(json.loads(kubectl.config("view", "--raw", "-o", "json")), indent="\t")
    old = {"yaml": OTHERS, "json": as_json, "crlf": OTHERS.replace("\n", "\r\n")}[form].encode()
    dest.write_bytes(old)
    before, text = kubectl.contexts(), own.admin_conf()

    predicted = save(dest, text, dry=True)
    assert dest.read_bytes() == old and not list(dest.parent.glob(".*"))
    result = save(dest, text, dry=False)
    assert {**result, "backup": ""} == predicted
    assert kubectl.contexts() == {**before, ADMIN: access(text)}
    assert kubectl.config("current-context") == "shop"
    assert Path(result["backup"]).read_bytes() == old
    assert {path.stat().st_mode & 0o777 for path in (dest, Path(result["backup"]))} == {0o600}
    assert not any(secret in json.dumps(result) for secret in ("secret-token", "LS0t"))
    assert not save(dest, text, dry=False)["changed"]

    kubectl.config(*shlex.split(result["warnings"][0].partition("To switch: ")[2])[4:])
    assert kubectl.config("current-context") == ADMIN
    assert not save(dest, text, dry=False)["changed"], "kubectl has reformatted the file"


def test_the_same_names_in_another_cluster_for_a_whole_life(dest: Path, kubectl: Kubectl, own: Kubeadm) -> None:
    other = Kubeadm("https://other.example.com:6443").admin_conf()
    dest.write_text(other)
    rotated = Kubeadm(own.server)
    life = [own.admin_conf(), own.admin_conf(), own.admin_conf(rotated.ca), rotated.admin_conf(own.ca)]
    rotated.server = "https://moved.example.com:6443"
    life += [rotated.admin_conf(), Kubeadm(rotated.server).admin_conf()]
    context = save(dest, life[0], dry=True)["context"]
    for text in life:
        assert save(dest, text, dry=False)["context"] == context
        assert kubectl.contexts() == {ADMIN: access(other), context: access(text)}
        assert not save(dest, text, dry=False)["changed"]
    assert kubectl.config("current-context") == ADMIN


def test_a_users_changes_stay(dest: Path, kubectl: Kubectl, own: Kubeadm) -> None:
    save(dest, own.admin_conf(), dry=False)
    kubectl.config("rename-context", ADMIN, "production")
    kubectl.config("set-context", "production", "--namespace=shop")
    kubectl.config("set-cluster", "kubernetes", "--proxy-url=http://127.0.0.1:3128")
    kubectl.config("set-cluster", "tunnel", "--server=https://127.0.0.1:7443")
    kubectl.config("set", "clusters.tunnel.certificate-authority-data", base64.b64encode(own.ca).decode())
    kubectl.config("set-context", "tunnel", "--cluster=tunnel", "--user=kubernetes-admin")
    before, text = kubectl.contexts(), own.admin_conf()
    assert save(dest, text, dry=False)["context"] == "production"
    assert kubectl.contexts() == {name: (cluster, access(text)[1]) for name, (cluster, __) in before.items()}
    assert kubectl.config("view", "--minify", "-o", "jsonpath={..namespace}") == "shop"


def test_credentials_that_another_cluster_uses_stay(dest: Path, kubectl: Kubectl, own: Kubeadm) -> None:
    save(dest, own.admin_conf(), dry=False)
    kubectl.config("set-cluster", "shop", "--server=https://shop.example.com")
    kubectl.config("set-context", "shop", "--cluster=shop", "--user=kubernetes-admin")
    before, text = kubectl.contexts(), own.admin_conf()
    context = save(dest, text, dry=False)["context"]
    assert kubectl.contexts() == {**before, context: access(text)} and context not in before
    assert not save(dest, text, dry=False)["changed"]


def test_runs_at_the_same_time_lose_nothing(dest: Path, kubectl: Kubectl) -> None:
    texts = [Kubeadm(f"https://{number}.example.com").admin_conf() for number in range(5)]
    with ThreadPoolExecutor(len(texts)) as pool:
        results = list(pool.map(lambda text: save(dest, text, dry=False), texts))
    assert kubectl.contexts() == {result["context"]: access(text) for result, text in zip(results, texts)}
    assert len(kubectl.contexts()) == len(texts)


def test_a_link_stays_and_the_mode_is_corrected(dest: Path, own: Kubeadm) -> None:
    target, text = dest.with_name("target"), own.admin_conf()
    target.write_text(OTHERS)
    dest.symlink_to(target.name)
    save(dest, text, dry=False)
    assert dest.is_symlink() and ADMIN in target.read_text()
    target.chmod(0o644)
    result = save(dest, text, dry=False)
    assert (result["changed"], result["backup"], target.stat().st_mode & 0o777) == (True, "", 0o600)


@pytest.mark.parametrize(
    ("content", "reason"),
    [
        (b"users:\n- name: a\n  user: {token: secret-token\n", r"not valid YAML \(line 4\)"),
        (b"$ANSIBLE_VAULT;1.1;AES256\n3132\n", "not a kubeconfig"),
        (b"all:\n  hosts: {cp1: null}\n", "not a kubeconfig"),
        (b"apiVersion: v1\nkind: Secret\n", "not a kubeconfig"),
        (b"\xff\x00\x80", "not valid UTF-8"),
        (b"users: {ann: secret-token}\n", "users is not a list"),
        (b"users: [{name: a}, {name: a}]\n", "two users have the same name"),
    ],
)
def test_other_content_is_refused(dest: Path, own: Kubeadm, content: bytes, reason: str) -> None:
    dest.write_bytes(content)
    with pytest.raises(Refusal, match=reason) as raised:
        save(dest, own.admin_conf(), dry=False)
    assert dest.read_bytes() == content and "secret-token" not in str(raised.value)
    assert [finding.rule for finding in findings(str(dest))] == [raised.value.rule]


def test_preflight_accepts_what_can_be_merged(dest: Path) -> None:
    assert findings("") == findings(str(dest)) == []
    dest.write_text(OTHERS)
    assert findings(str(dest)) == []
    assert "directory" in findings(str(dest.parent))[0].message
