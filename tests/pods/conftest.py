"""Fixtures of the tests in real Pods. The files run at the same time on one installation, each in its own namespaces."""

import asyncio
import hashlib
import re
import secrets
from collections.abc import Generator, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
import yaml

from gitops_ctl.core.system.file_lock import lock_path
from gitops_ctl.lab.git.server import GitLogin, GitServer
from tests.support.core.repository.servers import Authority
from tests.support.pods.cluster import PodCluster, read_commands
from tests.support.pods.repository import Repository
from tools.pods.commands import ROOT
from tools.pods.images import CURRENT_IMAGE

VALUES = Path(__file__).with_name("values.yaml")


@dataclass(frozen=True)
class ServerCertificate:
    """PEM files. The key is in the certificate's file."""

    ca: Path
    certificate: Path
    key: Path


@pytest.fixture(scope="session")
def empty_cluster() -> PodCluster:
    """The cluster, without installing anything."""
    return PodCluster.find()


@pytest.fixture(scope="session")
def cluster(empty_cluster: PodCluster) -> PodCluster:
    """The cluster with the chart installed and the manager Ready."""
    with lock_path(empty_cluster.directory / "ran"):
        asyncio.run(_install_unless_current(empty_cluster))
    return empty_cluster


@pytest.fixture(scope="session")
def server_certificate(empty_cluster: PodCluster, tmp_path_factory: pytest.TempPathFactory) -> ServerCertificate:
    """From a private CA, for the cluster's `address`."""
    directory, authority = tmp_path_factory.mktemp("tls"), Authority()
    (directory / "ca.crt").write_bytes(authority.pem)
    both = authority.issue(directory, host=empty_cluster.address)
    return ServerCertificate(directory / "ca.crt", both, both)


@pytest.fixture(scope="session")
def git_server(
    empty_cluster: PodCluster, server_certificate: ServerCertificate, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[GitServer]:
    server = GitServer.start(
        tmp_path_factory.mktemp("git"),
        certificate=(server_certificate.certificate, server_certificate.key),
        login=GitLogin("controller", secrets.token_hex()),
        host=empty_cluster.address,
    )
    yield server
    server.stop()


@pytest.fixture
def repository(
    empty_cluster: PodCluster, git_server: GitServer, server_certificate: ServerCertificate, tmp_path: Path
) -> Repository:
    """An empty work tree, and an empty repository for it on the Git server."""
    return Repository.create(empty_cluster, tmp_path / "home", git_server, server_certificate.ca)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Show the state of the cluster with a failure, before the fixtures are removed."""
    report = yield
    if report.failed and "empty_cluster" in getattr(item, "fixturenames", ()):
        try:
            report.sections.append(("the cluster", asyncio.run(PodCluster.find().describe())))
        except (TimeoutError, pytest.UsageError) as error:
            report.sections.append(("the cluster", repr(error)))
    return report


async def _install_unless_current(cluster: PodCluster) -> None:
    """A kept cluster follows changes of the image, the chart and the values."""
    files = sorted(path for pattern in ("charts/**/*.*", "policies/*", "schemas/crds/*") for path in ROOT.glob(pattern))
    content = b"".join(path.read_bytes() for path in (VALUES, *files))
    (image,) = re.findall(r"sha256:\w+", await cluster.ctr(f"images list name=={CURRENT_IMAGE}"))
    desired = f"{image} {hashlib.sha256(content).hexdigest()}"
    stamp = cluster.directory / "installed"
    if stamp.exists() and stamp.read_text() == desired:
        return
    await cluster.push_image(CURRENT_IMAGE, cluster.image)
    if names := _list_namespaces(yaml.safe_load(VALUES.read_text())):
        await cluster.apply(*({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}} for name in names))
    if stamp.exists():
        await cluster.run("gitops-ctl crds")
    (install,) = read_commands("howto/install.md", "Helm chart")
    await cluster.run(f"{install} --values {VALUES}")
    if stamp.exists():
        await cluster.kubectl("delete pods -A --field-selector metadata.namespace!=kube-system")
    rollout, _ = read_commands("howto/install.md", "Check the installation")
    await cluster.run(f"{rollout} --timeout=280s")
    stamp.write_text(desired)


def _list_namespaces(values: dict[str, Any]) -> set[str]:
    devices, controllers = values.get("managedTopology", {}), values.get("networkControllers", {})
    return {
        *(entry["namespace"] for key in ("tenants", "workers") for entry in values.get(key, ())),
        *devices.get("namespaces", ()),
        *devices.get("drainNamespaces", ()),
        *controllers.get("namespaces", ()),
    }
