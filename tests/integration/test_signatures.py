# SPDX-License-Identifier: GPL-3.0-or-later
"""Signatures with the real cosign, skopeo and ssh-keygen, against a download server and a registry on loopback.

The keys and the CA are the test's own. Sigstore's CA and its public transparency log are not reached.
"""

from __future__ import annotations

import base64
import functools
import hashlib
import http.server
import json
import shutil
import subprocess
import sys
import tarfile
import threading
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime, timedelta, timezone
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._host.bundle import cosign, manifest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import signatures
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from tests import ansible_module
from tests.e2e.cluster import FULL_ONLY
from tests.image_registry import CONFIG, MANIFEST, Images, Registry
from tests.integration.test_build_bundle import CNI, CRICTL, KUBELET, REPOSITORY, archive, publish

pytestmark = pytest.mark.skipif(
    not all(map(shutil.which, ("cosign", "skopeo"))),
    reason="cosign or skopeo is missing: python3 -m tools.prerequisites",
)

VERSION = "v1.36.3"
IMAGE = f"kube-apiserver:{VERSION}"
INDEX = "application/vnd.oci.image.index.v1+json"
# https://github.com/sigstore/fulcio/blob/main/docs/oid-info.md
ISSUER = x509.ObjectIdentifier("1.3.6.1.4.1.57264.1.1")
PEM = serialization.Encoding.PEM


class Signer:
    """A key, with a certificate like Sigstore's if it has a CA."""

    def __init__(self, email: str = "", ca: Signer | None = None) -> None:
        self.key, now = ec.generate_private_key(ec.SECP256R1()), datetime.now(timezone.utc)
        names = [x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, name)]) for name in ("ca", email or "ca")]
        period = (now - timedelta(hours=1), now + timedelta(hours=1))
        made = x509.CertificateBuilder(*names, self.key.public_key(), x509.random_serial_number(), *period)
        extensions: list[x509.ExtensionType] = [x509.BasicConstraints(ca=not ca, path_length=None)]
        if ca:
            extensions += [
                x509.SubjectAlternativeName([x509.RFC822Name(email)]),
                x509.ExtendedKeyUsage([x509.ExtendedKeyUsageOID.CODE_SIGNING]),
                x509.UnrecognizedExtension(ISSUER, b"https://accounts.google.com"),
            ]
        for extension in extensions:
            made = made.add_extension(extension, critical=False)
        self.certificate = made.sign((ca or self).key, hashes.SHA256()).public_bytes(PEM)
        self.public = self.key.public_key().public_bytes(PEM, serialization.PublicFormat.SubjectPublicKeyInfo)
        self.certified = ca is not None

    def sign(self, content: bytes) -> bytes:
        return base64.b64encode(self.key.sign(content, ec.ECDSA(hashes.SHA256())))


@dataclass
class Site:
    """Upstream on loopback, and the bundle that is built from it."""

    directory: Path
    address: str
    images: Images
    key: Path | str = ""

    @property
    def bundle(self) -> Path:
        return self.directory / "bundle"

    def release(self, binaries: Signer, images: Signer) -> None:
        programs = {"kubeadm": f"#!/bin/sh\necho {self.address}/{IMAGE}\n", "kubelet": "kubelet", "kubectl": "kubectl"}
        for name, content in programs.items():
            path = KUBELET.replace("kubelet", name)
            publish(self.directory, path, content.encode())
            (self.directory / f"{path}.sig").write_bytes(binaries.sign(content.encode()))
            (self.directory / f"{path}.cert").write_bytes(base64.b64encode(binaries.certificate))
        for name in signatures.IMAGES:
            self.sign(name, self.push(f"{name}:{VERSION}", name), images)

    def push(self, tag: str, content: str) -> str:
        """An index with this machine's platform, and another whose layers do not exist. Returns its digest."""
        self.images.add_small(content)
        digest = self.images.tags.pop(content)
        own = {"mediaType": MANIFEST, "digest": digest, "size": self.images.blobs[digest].size}
        platforms = [
            {**own, "digest": f"sha256:{'0' * 64}", "platform": {"os": "linux", "architecture": "s390x"}},
            {**own, "platform": {"os": "linux", "architecture": "amd64"}},
        ]
        self.images.tags[tag] = self._keep({"schemaVersion": 2, "mediaType": INDEX, "manifests": platforms})["digest"]
        return self.images.tags[tag]

    def sign(self, name: str, digest: str, signer: Signer) -> None:
        """https://github.com/sigstore/cosign/blob/main/specs/SIGNATURE_SPEC.md"""
        claim = {
            "identity": {"docker-reference": f"{self.address}/{name}"},
            "image": {"docker-manifest-digest": digest},
        }
        payload = {"critical": {**claim, "type": "cosign container image signature"}, "optional": None}
        notes = {"dev.cosignproject.cosign/signature": signer.sign(json.dumps(payload).encode()).decode()}
        notes.update({"dev.sigstore.cosign/certificate": signer.certificate.decode()} if signer.certified else {})
        layer = {"mediaType": "application/vnd.dev.cosign.simplesigning.v1+json", **self._keep(payload)}
        config = {"mediaType": CONFIG, **self._keep({})}
        whole = {
            "schemaVersion": 2,
            "mediaType": MANIFEST,
            "config": config,
            "layers": [{**layer, "annotations": notes}],
        }
        self.images.tags[f"{name}:{digest.replace(':', '-')}.sig"] = self._keep(whole)["digest"]

    def _keep(self, document: object) -> dict[str, Any]:
        content = json.dumps(document).encode()
        return {"digest": self.images._keep(content), "size": len(content)}

    def build(self, mode: str = "require", **more: object) -> dict[str, Any]:
        urls = {f"{name}_url": f"http://{self.address}/{name}" for name in ("kubernetes", "crictl", "cni")}
        versions = {"kubernetes_versions": [VERSION], "crictl_version": "v1.36.0", "cni_version": "v1.9.0"}
        options = {"directory": str(self.bundle), "signatures": mode, "signature_key": str(self.key)}
        return ansible_module.run("bundle_build", {**urls, **versions, **options, **more})

    def manifest(self) -> dict[str, Any]:
        return dict(json.loads((self.bundle / "manifest.json").read_text()))

    def signers(self) -> dict[str, str]:
        names = {file["path"]: file["name"].rpartition("/")[2] for file in self.manifest()["files"]}
        return {names[path]: one["signer"] for path, one in self.manifest().get("verified", {}).items()}

    def host(self, **more: object) -> Host:
        variables = {
            "kubeops_version": VERSION,
            "kubeops_signatures": "require",
            "kubeops_signature_key": str(self.key),
            "kubeops_package_source": "bundle",
            "kubeops_bundle": str(self.bundle),
        }
        return Host({"ansible_play_hosts": ["cp1"], "hostvars": {"cp1": {}}, **variables, **more})


@pytest.fixture
def site(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Site]:
    """Signed with a key. Whatever cosign might ask of other hosts goes to a closed port on loopback."""
    images, signer = Images(), Signer()
    handler = functools.partial(type("Own", (Registry,), {"images": images}), directory=str(tmp_path))
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        made = Site(tmp_path, f"127.0.0.1:{server.server_port}", images, tmp_path / "cosign.pub")
        settings = tmp_path / ".config/containers/registries.conf"
        settings.parent.mkdir(parents=True)
        settings.write_text(f'[[registry]]\nlocation = "{made.address}"\ninsecure = true\n')
        environment = {"HOME": tmp_path, "HTTPS_PROXY": "http://127.0.0.1:1", "NO_PROXY": "127.0.0.1"}
        for name, value in {**environment, "no_proxy": "127.0.0.1", "https_proxy": environment["HTTPS_PROXY"]}.items():
            monkeypatch.setenv(name, str(value))
        publish(tmp_path, CRICTL, archive(crictl=b"crictl"))
        publish(tmp_path, CNI, archive(bridge=b"bridge"))
        (tmp_path / "cosign.pub").write_bytes(signer.public)
        made.release(signer, signer)
        yield made
        server.shutdown()


def ssh_key(path: Path) -> Path:
    """Returns an allowed signers file with this new key."""
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", path], check=True)
    path.with_suffix(".allowed").write_text(f"release {path.with_suffix('.pub').read_text()}")
    return path.with_suffix(".allowed")


@FULL_ONLY
def test_an_existing_bundle_is_verified_once(site: Site) -> None:
    assert site.build("off")["changed"] and not site.signers()
    with pytest.raises(Refusal, match=r"kubeadm \(not verified\)"):
        signatures.of_inventory(site.host())
    assert [step["action"] for step in site.build()["plan"]] == ["verify"] * 3 + ["pull"]
    assert sorted(name for name, signer in site.signers().items() if signer) == [IMAGE, "kubeadm", "kubectl", "kubelet"]
    assert not site.build()["changed"]
    signatures.of_inventory(site.host())
    with pytest.raises(Refusal, match=r"not verified as signed by krel-staging.*signed by key"):
        signatures.of_inventory(site.host(kubeops_signature_key=""))


def test_a_changed_binary_is_refused_although_its_checksum_matches(site: Site) -> None:
    publish(site.directory, KUBELET, b"changed")
    refused = site.build()
    assert refused["rule"] == "signature" and "invalid signature" in refused["seen"]
    assert not (site.bundle / f"kubernetes/{VERSION}/amd64/kubelet").exists()
    with pytest.raises(Refusal, match="invalid signature"):
        signatures.verified_checksum(site.host(), f"http://{site.address}/{KUBELET}")
    signed = signatures.verified_checksum(site.host(), f"http://{site.address}/{KUBELET.replace('kubelet', 'kubectl')}")
    assert signed == hashlib.sha256(b"kubectl").hexdigest()

    assert site.build("warn")["rule"] == "signature"
    with pytest.raises(Refusal, match="invalid signature"):
        signatures.verified_checksum(site.host(kubeops_signatures="warn"), f"http://{site.address}/{KUBELET}")


@FULL_ONLY
def test_a_wrong_signature_of_a_stored_file_stops_installs(site: Site) -> None:
    by_default, signature = site.host(kubeops_signatures=None), site.directory / f"{KUBELET}.sig"
    publish(site.directory, KUBELET, b"changed")
    hidden = signature.rename(signature.with_suffix(".hidden"))
    assert site.build("warn")["warnings"] and not site.build("warn")["changed"]
    signatures.of_inventory(by_default)
    with pytest.raises(Refusal, match=r"kubelet \(not verified\)"):
        signatures.of_inventory(site.host())

    hidden.rename(signature)
    assert "invalid signature" in site.build("warn")["seen"]
    signature.unlink()
    assert "an earlier run" in site.build("warn")["what"]
    with pytest.raises(Refusal, match=r"failed their signature check.*kubelet"):
        signatures.of_inventory(by_default)


@FULL_ONLY
def test_what_cosign_cannot_check_is_a_warning(site: Site) -> None:
    site.push(IMAGE, "unsigned")
    assert "no signatures found" in str(site.build("warn")["warnings"])
    shutil.rmtree(site.bundle)
    site.key, ca = "", Signer()
    site.release(*(Signer(identity, ca) for identity in cosign.IDENTITIES.values()))
    offline = site.build("warn")
    assert not offline.get("failed"), offline
    assert len(offline["warnings"]) == 4


@pytest.mark.parametrize(("signer", "failed"), [("", []), ("krel", ["kubelet"])], ids=["no cosign", "cosign worked"])
def test_a_manifest_that_does_not_say_why(signer: str, failed: list[str]) -> None:
    record = {"signer": "", "digest": "", "pinned": False}
    verified = {"kubelet": record, "kubeadm": {**record, "signer": signer}, "pause": {**record, "pinned": True}}
    assert manifest.failed(manifest.verifications(json.dumps({"verified": verified}))) == failed


@FULL_ONLY
def test_a_changed_image_is_refused(site: Site) -> None:
    from_registry = site.host(kubeops_package_source="repository", kubeops_image_repository=site.address)
    signatures.of_inventory(from_registry)
    before, after = site.images.tags[IMAGE], site.push(IMAGE, "changed")
    copied = {digest: f"kube-apiserver:{digest.replace(':', '-')}.sig" for digest in (before, after)}
    site.images.tags[copied[after]] = site.images.tags[copied[before]]
    refused = site.build("warn")
    assert refused["rule"] == "signature" and IMAGE in refused["what"] and not (site.bundle / "images").exists()
    with pytest.raises(Refusal, match=IMAGE):
        signatures.of_inventory(from_registry)

    assert site.build(image_digests={f"{site.address}/{IMAGE}": before})["changed"] and site.signers()[IMAGE]
    (image,) = (file for file in site.manifest()["files"] if file["kind"] == "image")
    index = json.loads(site.images.blobs[before].content)
    assert image["image_id"] in site.images.blobs[index["manifests"][1]["digest"]].content.decode()


@FULL_ONLY
def test_another_key_is_refused(site: Site) -> None:
    site.release(Signer(), Signer())
    assert site.build()["rule"] == "signature" and not site.bundle.exists()


def test_the_identities_of_the_release_process(site: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    """cosign gets the product's options, and those that replace Sigstore's CA and logs with the test's CA."""
    ca, root, wrapper = Signer(), site.directory / "ca.crt", site.directory / "bin/cosign"
    root.write_bytes(ca.certificate)
    wrapper.parent.mkdir()
    private = f"--certificate-chain={root} --insecure-ignore-sct --insecure-ignore-tlog"
    wrapper.write_text(f'#!/bin/sh\nexec {shutil.which("cosign")} "$@" {private}\n')
    wrapper.chmod(0o755)
    monkeypatch.setenv("PATH", str(wrapper.parent), prepend=":")
    site.key = ""
    staging, trust = (
        Signer(f"krel-{name}@k8s-releng-prod.iam.gserviceaccount.com", ca) for name in ("staging", "trust")
    )
    for signers in ((trust, trust), (staging, Signer("somebody@example.com", ca))):
        site.release(*signers)
        assert "none of the expected identities matched" in site.build()["seen"]
    site.release(staging, trust)
    assert not site.build().get("failed")
    assert (site.signers()["kubelet"], site.signers()[IMAGE]) == tuple(cosign.IDENTITIES.values())


@FULL_ONLY
def test_a_reference_with_a_digest_keeps_it(site: Site) -> None:
    digest = site.push("tool:v1", "tool")
    site.push("tool:v1", "moved")
    assert site.build("off", node_images=[f"{site.address}/tool:v1@{digest}"])["changed"]
    (file,) = (file for file in site.manifest()["files"] if "tool:" in file["name"])
    with tarfile.open(site.bundle / file["path"]) as tar:
        content = {member.name: tar.extractfile(member).read() for member in tar}
    (entry,) = json.loads(content["index.json"])["manifests"]
    assert (entry["digest"], entry["annotations"]["io.containerd.image.name"]) == (
        digest,
        f"{site.address}/tool@{digest}",
    )
    blobs = {name.rpartition("/")[2]: data for name, data in content.items() if name.startswith("blobs/")}
    assert len(blobs) == 4 and all(hashlib.sha256(data).hexdigest() == name for name, data in blobs.items())
    assert file["version"] == "v1" and file["image_id"].partition(":")[2] in blobs


def test_a_signed_bundle(site: Site) -> None:
    allowed, others = ssh_key(site.directory / "key"), ssh_key(site.directory / "other")
    host = site.host(kubeops_bundle_signers=str(allowed))
    site.build()
    with pytest.raises(Refusal, match="the bundle is not signed"):
        signatures.of_inventory(host)
    assert [site.build(signing_key=str(site.directory / "key"))["changed"] for __ in range(2)] == [True, False]
    signatures.of_inventory(host)
    with pytest.raises(Refusal, match="a key that may not sign bundles"):
        signatures.of_inventory(site.host(kubeops_bundle_signers=str(others)))
    (site.bundle / f"kubernetes/{VERSION}/amd64/kubelet").write_bytes(b"changed")
    with pytest.raises(Refusal, match=r"was modified.*kubelet"):
        signatures.of_inventory(host)
    listing, checksums = (
        site.bundle / "manifest.json",
        (hashlib.sha256(one).hexdigest() for one in (b"kubelet", b"changed")),
    )
    listing.write_text(listing.read_text().replace(*checksums))
    with pytest.raises(Refusal, match="the signature does not match the bundle"):
        signatures.of_inventory(host)


@FULL_ONLY
def test_create_cluster_refuses_before_it_changes_a_node(site: Site) -> None:
    """The node's SSH port is closed, so a run that got further would end with another error."""
    site.build()
    next((site.bundle / "images/amd64").iterdir()).write_bytes(b"changed")
    variables = {name: value for name, value in site.host().variables.items() if name.startswith("kubeops_")}
    node = {"ansible_host": "127.0.0.1", "ansible_port": 1, "kubeops_node_ip": "10.0.0.11"}
    inventory = {
        "all": {"vars": {**variables, "kubeops_cni": "bridge"}, "children": {"control_plane": {"hosts": {"cp1": node}}}}
    }
    (site.directory / "hosts.json").write_text(json.dumps(inventory))
    argv = [
        Path(sys.executable).with_name("ansible-playbook"),
        "-i",
        site.directory / "hosts.json",
        "kubeops.cluster.create_cluster",
    ]
    done = subprocess.run(argv, cwd=REPOSITORY, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    assert done.returncode != 0 and "differ from its manifest: images/amd64" in done.stdout, done.stdout + done.stderr
    assert "Observe the node" not in done.stdout.rpartition("Verify the signatures")[2]
