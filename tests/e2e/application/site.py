# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the example as a site without a bundle would: packages from a repository, and images from a registry.

Both are filled from the bundle. Of the example, only the addresses and the download locations are replaced.
"""

from __future__ import annotations

import json
import shlex
import shutil
import tempfile
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._version.pins import pin

from tests import docker_registry, published_charts
from tests.e2e import bundle_packages
from tests.e2e.cluster import BUNDLE, REPO, Cluster, PlaybookRun
from tests.e2e.conftest import bundle_versions
from tests.package_repository import Keys, publish, served

EXAMPLE = REPO / "inventory/application"
EXAMPLE_NETWORK = "192.0.2."
ADDONS = "kubeops_extra_addons"
REPOSITORY_PORT = 5080
CONFIRMED = {"kubeops_confirm": "production"}
IMAGES = (
    *("flannel-io/flannel", "metrics-server", "metallb/controller", "metallb/speaker", "traefik", "busybox"),
    *("local-path-provisioner", "cert-manager-controller", "cloudnative-pg", "postgresql", "prest"),
)


def missing_images(*names: str) -> str:
    """Why a test that needs these images is skipped; empty if the bundle has them."""
    found = [reference.rpartition(":")[0] for reference in docker_registry.images(BUNDLE)]
    missing = [name for name in names if not any(one.endswith(f"/{name}") for one in found)]
    return f"the bundle lacks the images of {', '.join(missing)}" if missing else ""


@dataclass
class Site(Cluster):
    """A cluster whose variables are in group_vars, beside the lab's inventory."""

    @property
    def directory(self) -> Path:
        return self.inventory.parent

    def lab_address(self, octet: int | str) -> str:
        return f"{self.address('cp1').rpartition('.')[0]}.{octet}"

    def variables(self, extra: Mapping[str, object] | None = None) -> dict[str, object]:
        return dict(extra or {})

    def configure(self, name: str, **variables: object) -> None:
        """Write a file of variables. They override those of the example."""
        (self.directory / f"group_vars/all/{name}.json").write_text(json.dumps(variables))

    def succeeds(self, playbook: str, *options: str, **extra: object) -> PlaybookRun:
        run = self.run(*options, playbook=playbook, extra=extra, log=self.directory / f"{playbook}.log")
        print(f"\n{playbook} {' '.join(options)}: {run.seconds:.0f} s")
        assert run.rc == 0, run.refusals or run.tail()
        return run

    def install(self, *entries: Mapping[str, Any] | str) -> PlaybookRun:
        return self.succeeds("install_addons", **{ADDONS: self._local(entries)})

    def get(self, arguments: str) -> Any:
        return json.loads(self.kubectl("cp1", f"get {arguments} -o json"))

    def apply(self, objects: str) -> None:
        self.kubectl("cp1", f"apply -f - <<< {shlex.quote(objects)}")

    def copy_example(self) -> None:
        text = (EXAMPLE / "group_vars/all.yml").read_text().replace(EXAMPLE_NETWORK, self.lab_address(""))
        variables = yaml.safe_load(text)
        (self.directory / "group_vars/all").mkdir(parents=True, exist_ok=True)
        self.configure("0-example", **{**variables, ADDONS: self._local(variables[ADDONS])})
        shutil.copytree(EXAMPLE / "files", self.directory / "files", dirs_exist_ok=True)

    def _local(self, entries: Any) -> list[Any]:
        return [one if isinstance(one, str) else published_charts.local(one, self.directory) for one in entries]


@contextmanager
def with_sources(site: Site) -> Iterator[Site]:
    """Serve the packages and images, and write the inventory."""
    site.copy_example()
    registry = docker_registry.Registry(site.directory / "registry", site.lab_address(1))
    repository = _repository(site.directory / "repository")
    with registry.running(), served(repository, registry.address, port=REPOSITORY_PORT) as url:
        registry.fill(BUNDLE)
        site.configure(
            "sources",
            **registry.variables(BUNDLE),
            kubeops_package_source="repository",
            kubeops_repository_url=url,
            kubeops_repository_key=str(repository / "key.asc"),
            cni_manifest=published_charts.local({"manifest": pin("flannel").url}, site.directory)["manifest"],
            addons_image_digests=False,  # pushing an archive changes the digest
            etcd_backup_controller_directory=str(site.directory / "backups"),
        )
        yield site


def _repository(directory: Path) -> Path:
    if not (directory / "key.asc").exists():
        shutil.rmtree(directory, ignore_errors=True)
        with tempfile.TemporaryDirectory() as home, tempfile.TemporaryDirectory() as plugins:
            keys, cni = Keys(Path(home)), bundle_packages.plugins(Path(plugins))
            keys.make("packages")
            for version in bundle_versions()[-2:]:
                publish(directory, version.rpartition(".")[0], bundle_packages.packages(version, cni), keys, "packages")
            (directory / "key.asc").write_text(keys.public("packages"))
    return directory
