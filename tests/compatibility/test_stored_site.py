"""The server directory and the backup of a site that 0db24f16 ran, with two enforced switches (see README.md)."""

from base64 import b64decode

import pytest

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.history.repository import DIRECTORY_NAME, HistoryRepository
from gitops_ctl.server.options import SystemOptions
from gitops_ctl.server.service.people import list_people
from gitops_ctl.server.state import SystemDirectory
from tests.compatibility.releases import FIXTURES, extract_archive
from tests.compatibility.sites import NAMESPACE, OPTIONS, assert_site_continues, read_backup, run_server
from tests.support.runner.cli import run_cli

pytestmark = pytest.mark.ci

RELEASE = FIXTURES / "0db24f16"
SITE = RELEASE / "state" / "server"


@pytest.fixture(scope="module")
def backup():
    return read_backup(RELEASE)


@pytest.fixture
def server(tmp_path):
    return SystemDirectory(extract_archive(SITE / "server.tar.xz", tmp_path / "server"))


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
async def test_the_server_starts_with_its_objects_secrets_and_people(server, tmp_path):
    async with run_server(server) as client:
        await assert_site_continues(client, RELEASE, tmp_path / "checkout")
        people = [(person.name, person.role) for person in await list_people(client)]
        assert people == [("lead", "admin"), ("noc", "operator")]


@pytest.mark.slow
@pytest.mark.cluster
async def test_the_backup_is_restored_into_a_new_server(tmp_path):
    directory = SystemDirectory(tmp_path / "server")
    OPTIONS.save(directory)
    async with run_server(directory) as client:
        arguments = (str(SITE / "backup.age"), "-i", str(SITE / "identity.txt"), "--yes", "--wait=0")
        result = await run_cli("restore", *arguments, kubeconfig=directory.admin_kubeconfig)
        assert result.code == 2, result.err  # restored, but no switch answers
        await assert_site_continues(client, RELEASE, tmp_path / "checkout")
