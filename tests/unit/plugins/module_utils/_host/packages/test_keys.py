# SPDX-License-Identifier: GPL-3.0-or-later
"""Key replacement with real keys: one that was republished with a later expiry date, and a different one."""

from __future__ import annotations

import shutil
import subprocess
from collections.abc import Sequence
from datetime import datetime, timedelta, timezone
from functools import partial
from pathlib import Path
from urllib.error import HTTPError

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.plan import Plan
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._host.packages import openpgp, renew
from ansible_collections.kubeops.cluster.plugins.module_utils._host.packages.keys import Named
from ansible_collections.kubeops.cluster.plugins.module_utils._host.packages.renew import Keyring
from ansible_collections.kubeops.cluster.plugins.module_utils._host.packages.repositories import Repository, of_apt

from tests.package_repository import Keys

NOW = datetime.now(timezone.utc)
MIRROR = "https://mirror/v1.%s/deb/Release.key"

pytestmark = pytest.mark.skipif(shutil.which("gpg") is None, reason="no gpg on this machine")


@pytest.fixture(autouse=True)
def _kept_in_the_test(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    kept = partial(renew.write_atomic, backup_root=str(tmp_path / "kept"))
    monkeypatch.setattr(renew, "write_atomic", kept)
    monkeypatch.setattr(renew, "remove", partial(renew.remove, backup_root=str(tmp_path / "kept")))


@pytest.fixture(scope="module")
def texts(tmp_path_factory: pytest.TempPathFactory) -> dict[str, bytes]:
    keys = Keys(tmp_path_factory.mktemp("k"))
    keys.make("kubernetes", "1d", NOW - timedelta(days=10))
    old = keys.public("kubernetes")
    keys.extend("kubernetes", "1y")
    keys.make("other")
    new, other = keys.public("kubernetes").encode(), keys.public("other").encode()
    return {"old": old.encode(), "new": new, "other": other, "both": new + other, "shared": old.encode() + other}


@pytest.fixture(scope="module")
def renewed(tmp_path_factory: pytest.TempPathFactory) -> dict[str, bytes]:
    """A key that made a signature and expired, and its renewed copy."""
    keys, then = Keys(tmp_path_factory.mktemp("k")), NOW - timedelta(days=10)
    keys.make("kubernetes", "5d", then)
    old, signature = keys.public("kubernetes"), keys.sign("kubernetes", "Release", then + timedelta(days=1))
    keys.extend("kubernetes", "1y")
    return {"old": old.encode(), "new": keys.public("kubernetes").encode(), "signature": signature.encode()}


class Site:
    """Serves keys by minor version, returns 403 for one without a key, and does not respond while it is down."""

    def __init__(self, published: dict[str, bytes], away: bool = False) -> None:
        self.published, self.away = published, away
        self.asked: list[str] = []

    def __call__(self, url: str) -> bytes:
        self.asked.append(url)
        if self.away:
            raise OSError("no route to host")
        if url not in self.published:
            raise HTTPError(url, 403, "Forbidden", {}, None)  # type: ignore[arg-type]
        return self.published[url]


def planned(path: Path, site: Site, named: Named | None = None) -> Plan:
    repository = Repository("kubeops-kubernetes", "https://mirror/v1.33/deb/", str(path), MIRROR % 33)
    keyring = Keyring(Runner(Programs()), site, NOW)
    return keyring.plan([repository], {"kubeops-kubernetes": named or Named()})


@pytest.mark.parametrize(
    ("held", "published", "written", "asked"),
    [
        ("old", {33: "new"}, "new", 1),
        ("new", {33: "new"}, "", 1),
        ("new", {33: "old"}, "new", 1),
        ("old", {33: "old", 34: "old", 35: "new"}, "new", 3),
        ("old", {35: "new"}, "new", 3),
        ("old", {33: "old", 34: "other", 35: "old"}, "", 6),
        ("old", {33: "old", 35: "old", 38: "old", 39: "new"}, "new", 7),
        ("old", {33: "old", 34: "both"}, "", 5),
        ("", {33: "new"}, "new", 1),
        ("other", {33: "new"}, "new", 1),
    ],
    ids=[
        "published again",
        "the same",
        "an older copy",
        "a later minor has it",
        "a minor that is gone",
        "another key of a later minor",
        "six minors later",
        "a later minor adds a key",
        "none on the node",
        "another one on the node",
    ],
)
def test_what_a_repository_publishes(
    tmp_path: Path, texts: dict[str, bytes], held: str, published: dict[int, str], written: str, asked: int
) -> None:
    path = tmp_path / "key.asc"
    path.write_bytes(texts.get(held, b"garbage"))
    site = Site({MIRROR % minor: texts[name] for minor, name in published.items()})
    plan = planned(path, site)
    firsts = [openpgp.read(step.data["content"])[:1] for step in plan.steps]
    assert firsts == ([openpgp.read(texts[written])] if written else [])
    assert all(len({key.fingerprint for key in openpgp.read(step.data["content"])}) == 1 for step in plan.steps)
    assert len(site.asked) == asked
    left = written or held
    assert bool(plan.warnings) == (left == "old"), plan.warnings


def test_a_mirror_that_is_away_is_no_reason_to_stop(tmp_path: Path, texts: dict[str, bytes]) -> None:
    """The server is queried once. Only an expired key causes a warning."""
    path, site = tmp_path / "key.asc", Site({}, away=True)
    path.write_bytes(texts["new"])
    assert planned(path, site) == Plan()
    path.write_bytes(texts["old"])
    plan = planned(path, site)
    assert not plan.steps and "no route to host" in plan.warnings[0]
    assert len(site.asked) == 2


@pytest.mark.parametrize(("held", "asked"), [("new", 0), ("old", 1), ("other", 0)])
def test_without_reading_lists_only_an_expiring_key_is_fetched(
    tmp_path: Path, texts: dict[str, bytes], held: str, asked: int
) -> None:
    path, site = tmp_path / "key.asc", Site({MIRROR % 33: texts["new"]})
    path.write_bytes(texts[held])
    repository = Repository("kubeops-kubernetes", "https://mirror/v1.33/deb/", str(path), MIRROR % 33)
    plan = Keyring(Runner(Programs()), site, NOW, always=False).plan([repository], {repository.name: Named()})
    assert (len(site.asked), len(plan.steps)) == (asked, asked)


def test_a_key_that_dnf_fetches_itself_is_no_reason_to_ask(texts: dict[str, bytes]) -> None:
    site = Site({MIRROR % 33: texts["new"]})
    repository = Repository("kubeops-container-runtime", "https://mirror/v1.33/rpm/", MIRROR % 33, MIRROR % 33)
    for always in (False, True):
        keyring = Keyring(Runner(Programs()), site, NOW, always=always)
        assert keyring.plan([repository], {repository.name: Named()}) == Plan()
        assert len(site.asked) == always


def test_no_key_comes_over_http(tmp_path: Path, texts: dict[str, bytes]) -> None:
    site = Site({"http://mirror/key": texts["new"]})
    plan = planned(tmp_path / "key.asc", site, Named(url="http://mirror/key"))
    assert not plan.steps and not site.asked and "over https only" in plan.warnings[0]


def test_a_file_of_the_user(tmp_path: Path, texts: dict[str, bytes]) -> None:
    """It replaces the node's key, in the format that the file name implies, without any download."""
    site, named = Site({}), Named(content=texts["other"])
    for path in (tmp_path / "key.asc", tmp_path / "key.gpg"):
        path.write_bytes(texts["new"])
        plan = planned(path, site, named)
        assert [step.action for step in plan.steps] == ["replace key"]
        Keyring(Runner(Programs()), site, NOW).apply(plan)
        assert openpgp.read(path.read_bytes()) == openpgp.read(texts["other"])
        assert path.read_bytes().startswith(b"-----BEGIN") == (path.suffix == ".asc")
        assert path.stat().st_mode & 0o777 == 0o644
        assert not planned(path, site, named).steps
    assert site.asked == []


@pytest.mark.parametrize(("published", "replaced"), [("new", True), ("other", False), ("both", False)])
def test_a_repository_of_somebody_else(tmp_path: Path, texts: dict[str, bytes], published: str, replaced: bool) -> None:
    """A source from the kubeadm documentation. Its key may be renewed, but only its owner may accept another key."""
    key, url = tmp_path / "theirs.gpg", "https://pkgs.k8s.io/core:/stable:/v1.33/deb/"
    key.write_bytes(openpgp.as_named("x.gpg", texts["old"]))
    (tmp_path / "kubernetes.list").write_text(f"# old\ndeb [arch=amd64 signed-by={key}] {url} /\n")
    found = of_apt(str(tmp_path))
    keyring = Keyring(Runner(Programs()), Site({f"{url}Release.key": texts[published]}), NOW)
    keyring.apply(keyring.plan(found, {"kubernetes": Named(content=texts["other"])}))
    assert openpgp.read(key.read_bytes())[:1] == openpgp.read(texts["new" if replaced else "old"])


@pytest.mark.parametrize(
    ("held", "given", "left"), [("old", "new", "new"), ("old", "both", "old"), ("shared", "new", "shared")]
)
def test_the_users_copy_renews_an_unmanaged_key(
    tmp_path: Path, texts: dict[str, bytes], held: str, given: str, left: str
) -> None:
    """Without any repository. The file neither gains nor loses a key, and two sources renew it once."""
    key = tmp_path / "theirs.asc"
    key.write_bytes(texts[held])
    lines = [f"deb [signed-by={key}] https://mirror/core/stable/v1.{minor}/deb/ /\n" for minor in (29, 30)]
    (tmp_path / "sources.list").write_text("".join(lines))
    keyring = Keyring(Runner(Programs()), Site({}, away=True), NOW)
    plan = keyring.plan(of_apt(str(tmp_path / "sources.list.d")), {"sources": Named(content=texts[given])})
    keyring.apply(plan)
    assert openpgp.read(key.read_bytes())[0] == openpgp.read(texts[left])[0]
    assert left != held or key.read_bytes() == texts[held]
    assert len(plan.steps) == (left != held)


def test_ours_goes_where_somebody_else_has_the_same_repository(tmp_path: Path, texts: dict[str, bytes]) -> None:
    """apt would read no list at all."""
    url = "https://pkgs.k8s.io/core:/stable:/v1.33/deb"
    for name, ending in (("kubeops-kubernetes", "/"), ("kubernetes", "")):
        (tmp_path / f"{name}.asc").write_bytes(texts["new"])
        source = f"Types: deb\nURIs: {url}{ending}\nSuites: /\nSigned-By: {tmp_path}/{name}.asc\n"
        (tmp_path / f"{name}.sources").write_text(source)
    keyring = Keyring(Runner(Programs()), Site({}), NOW)
    plan = keyring.plan(of_apt(str(tmp_path)), {"kubeops-kubernetes": Named(), "kubernetes": Named()})
    assert [(step.action, Path(step.target).name) for step in plan.steps] == [
        ("remove source", "kubeops-kubernetes.sources")
    ]
    keyring.apply(plan)
    assert [one.name for one in of_apt(str(tmp_path))] == ["kubernetes"]


class Rpm(Runner):
    """The real rpm with a database of its own, on a machine without apt."""

    def __init__(self, database: Path) -> None:
        super().__init__(Programs())
        self.database = database

    def which(self, name: str) -> str | None:
        return None if name == "apt-get" else super().which(name)

    def run(self, argv: Sequence[str], **options):  # type: ignore[no-untyped-def]
        return super().run([argv[0], f"--dbpath={self.database}", *argv[1:]], **options)


@pytest.mark.skipif(shutil.which("rpm") is None, reason="no rpm on this machine")
def test_rpm_forgets_its_copy(tmp_path: Path, texts: dict[str, bytes]) -> None:
    """rpm itself would keep the old key forever."""
    runner, path = Rpm(tmp_path / "db"), tmp_path / "key"
    repository = Repository("kubeops-kubernetes", "https://mirror/v1.33/rpm/", str(path), MIRROR % 33)
    path.write_bytes(texts["old"])
    runner.run(["rpm", "--import", str(path)])
    keyring = Keyring(runner, Site({MIRROR % 33: texts["new"]}), NOW)
    plan = keyring.plan([repository], {repository.name: Named()})
    assert [step.action for step in plan.steps] == ["replace key", "replace key in rpm"]
    keyring.apply(plan)
    assert keyring.plan([repository], {repository.name: Named()}) == Plan()


@pytest.mark.parametrize("name", ["key.asc", "key.gpg"])
@pytest.mark.parametrize("verifier", ["gpgv", "sqv"])
@pytest.mark.parametrize("source", ["held", "repository", "named", "replaced"])
def test_what_was_signed_before_a_renewal_stays_valid(
    tmp_path: Path, renewed: dict[str, bytes], source: str, verifier: str, name: str
) -> None:
    if not (shutil.which(verifier) and shutil.which("apt-get")):
        pytest.skip(f"no {verifier} or apt on this machine")
    path = tmp_path / name
    held = renewed["new" if source == "replaced" else "old"]
    path.write_bytes(b"" if source == "repository" else openpgp.as_named(name, held))
    site = Site({MIRROR % 33: renewed["new" if source == "held" else "old"], MIRROR % 34: renewed["new"]})
    named = Named(content=renewed["new"]) if source == "named" else None
    Keyring(Runner(Programs()), site, NOW).apply(planned(path, site, named))
    assert not planned(path, site, named).steps

    def accepted(keys: bytes) -> bool:
        ring, signature, text = (tmp_path / file for file in ("ring.gpg", "Release.gpg", "Release"))
        ring.write_bytes(openpgp.as_named(ring.name, keys))
        signature.write_bytes(renewed["signature"])
        text.write_text("Release")
        done = subprocess.run([verifier, "--keyring", ring, signature, text], capture_output=True, check=False)
        return done.returncode == 0

    assert accepted(path.read_bytes())
    assert verifier != "sqv" or not accepted(renewed["new"])
