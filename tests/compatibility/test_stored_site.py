"""The server directory and the backup of a site that 0db24f16 ran, with two enforced switches (see README.md)."""

import os
from base64 import b64decode
from contextlib import asynccontextmanager
from dataclasses import replace

import pytest

from gitops_ctl.app.backup.archive import decrypt_backup, read_identities
from gitops_ctl.app.backup.model import OWN_RESOURCES, get_path
from gitops_ctl.cli.connection import ClusterTarget, connect
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.conditions import is_true
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.progress import stderr_progress
from gitops_ctl.devices.config.history.repository import DIRECTORY_NAME, HistoryRepository
from gitops_ctl.kube.resources import GIT_SOURCE, SYNC
from gitops_ctl.server.options import SystemOptions
from gitops_ctl.server.service.people import list_people
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.server.supervisor import stop_supervisor
from gitops_ctl.server.system import Provider, bring_up
from tests.compatibility.releases import FIXTURES, clone_repository, extract_archive
from tests.support.runner.cli import run_cli
from tests.support.sync.harness import until

RELEASE = FIXTURES / "0db24f16"
SITE = RELEASE / "state" / "server"
NAMESPACE = "network"
OPTIONS = SystemOptions(devices=NAMESPACE, controllers=NAMESPACE, history="local")
KEPT_STATUS = {
    "IOSXEConfig": ("ownership", "lastAppliedCommit", "lastAppliedHash"),
    "GitSource": ("firstSeen",),
}


@pytest.fixture(scope="module")
def backup():
    identities = read_identities(SITE / "identity.txt", ask_passphrase=str)
    return decrypt_backup((SITE / "backup.age").read_bytes(), identities, subject="backup.age")


@pytest.fixture
def server(tmp_path):
    return SystemDirectory(extract_archive(SITE / "server.tar.xz", tmp_path / "server"))


@asynccontextmanager
async def run_server(directory):
    """Start a directory with its remembered options, as the service does, and yield a client."""
    # With an empty list of simulated switches, the worker connects to none of the recorded addresses.
    directory.devices.mkdir(exist_ok=True)
    directory.lab_switches.write_text("{}")
    request = SystemOptions.load(directory).build_request(directory.path)
    request = replace(request, provider=Provider.PROCESSES, owner=os.getpid())
    try:
        await bring_up(request, progress=stderr_progress(), clock=SystemClock())
        async with connect(ClusterTarget(directory.admin_kubeconfig, None, "")) as client:
            yield client
    finally:
        await stop_supervisor(directory)


async def assert_site_continues(client, backup, checkout):
    """All is as it was saved, and the manager applies the same commit from the repository's new place."""
    for saved in (obj for obj in backup.objects if obj["kind"] in (*OWN_RESOURCES, "Secret")):
        live = await client.get(get_path(saved))
        if saved["kind"] != "Inventory":  # its entries name UIDs, which a restore changes
            assert (live.get("spec"), live.get("data")) == (saved.get("spec"), saved.get("data"))
        for name in KEPT_STATUS.get(saved["kind"], ()):
            assert live["status"][name] == saved["status"][name]
    url = clone_repository(RELEASE, checkout).as_uri()
    source = await client.patch_merge(GIT_SOURCE.path(NAMESPACE, "main"), {"spec": {"url": url}})
    request = {"metadata": {"annotations": {"gitops-ctl.dev/requested-at": "moved"}}}
    await client.patch_merge(SYNC.path(NAMESPACE, "main"), request)

    async def read_status(resource):
        return (await client.get(resource.path(NAMESPACE, "main"))).get("status", {})

    async def is_applied():
        statuses = await read_status(GIT_SOURCE), await read_status(SYNC)
        handled = statuses[0].get("observedGeneration"), statuses[1].get("lastHandledReconcileAt")
        ready = [is_true(status, "Ready") for status in statuses]
        return (handled, ready) == ((source["metadata"]["generation"], "moved"), [True, True])

    await until(is_applied, timeout_s=120)
    (saved,) = backup.list_kind("Sync")
    assert (await read_status(SYNC))["lastAppliedRevision"] == saved["status"]["lastAppliedRevision"]


def test_the_backup_is_read_in_full(backup):
    assert (len(backup.objects), backup.gaps, backup.workers["CiscoDevice"]) == (23, [], [NAMESPACE])
    passwords = {b64decode(obj["data"].get("password", "")) for obj in backup.list_kind("Secret")}
    assert b"lab-password" in passwords


def test_the_options_and_the_history_of_the_server_are_read(server):
    assert SystemOptions.load(server) == OPTIONS
    history = HistoryRepository(server.devices / NAMESPACE / "worker-network" / "journal" / DIRECTORY_NAME)
    for name in ("dist-1", "access-1"):
        entries = history.list_entries(NamespacedName(NAMESPACE, name))
        assert [entry.origin.trigger for entry in entries] == ["Change", ""]


@pytest.mark.slow
@pytest.mark.cluster
async def test_the_server_starts_with_its_objects_secrets_and_people(server, backup, tmp_path):
    async with run_server(server) as client:
        await assert_site_continues(client, backup, tmp_path / "checkout")
        people = [(person.name, person.role) for person in await list_people(client)]
        assert people == [("lead", "admin"), ("noc", "operator")]


@pytest.mark.slow
@pytest.mark.cluster
async def test_the_backup_is_restored_into_a_new_server(backup, tmp_path):
    directory = SystemDirectory(tmp_path / "server")
    OPTIONS.save(directory)
    async with run_server(directory) as client:
        arguments = (str(SITE / "backup.age"), "-i", str(SITE / "identity.txt"), "--yes", "--wait=0")
        result = await run_cli("restore", *arguments, kubeconfig=directory.admin_kubeconfig)
        assert result.code == 2, result.err  # restored, but no switch answers
        await assert_site_continues(client, backup, tmp_path / "checkout")
