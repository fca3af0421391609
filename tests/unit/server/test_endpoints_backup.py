"""A server that is restored from a backup still calls for help."""

import stat

import pyrage
import pytest

from gitops_ctl.server.endpoints_backup import add_endpoints, restore_endpoints
from gitops_ctl.server.options import SystemOptions
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.workflows.backup.archive import decrypt_backup, encrypt_backup
from tests.support.cluster.backups import a_backup


def create_system(path, endpoints):
    system = SystemDirectory(path)
    SystemOptions(endpoints=endpoints).save(system)
    return system


@pytest.mark.parametrize(("present", "expected"), [(None, b"saved"), (b"newer", b"newer")])
def test_endpoints_are_restored_unless_the_system_has_its_own(tmp_path, present, expected):
    identity = pyrage.x25519.Identity.generate()
    saved = add_endpoints(a_backup(), create_system(tmp_path / "old", b"saved"))
    backup = decrypt_backup(encrypt_backup(saved, [identity.to_public()]), [identity], subject="")

    system = create_system(tmp_path / "new", present)
    assert restore_endpoints(backup, system) is (present is None)
    assert system.endpoints.read_bytes() == expected
    assert stat.S_IMODE(system.endpoints.stat().st_mode) == 0o600


def test_a_system_without_endpoints_has_a_complete_backup_and_gets_none(tmp_path):
    system = create_system(tmp_path, None)
    backup = add_endpoints(a_backup(), system)
    assert (backup.gaps, restore_endpoints(backup, system), system.endpoints.exists()) == ([], False, False)


def test_endpoints_that_cannot_be_read_make_the_backup_incomplete(tmp_path):
    system = create_system(tmp_path, None)
    system.endpoints.mkdir(parents=True)
    (gap,) = add_endpoints(a_backup(), system).gaps
    assert str(system.endpoints) in gap
