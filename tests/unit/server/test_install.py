"""`server install` on real files, with a stand-in for systemd: scheduled backups, and an upgrade that fails."""

import os
import pwd
import signal
from contextlib import nullcontext
from types import SimpleNamespace

import pyrage
import pytest

from gitops_ctl.cli.commands import server
from gitops_ctl.cli.main import run
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import TerminalError
from gitops_ctl.server.backup_schedule import BackupSchedule
from gitops_ctl.server.programs.binaries import ASSETS_VARIABLE, PROGRAMS
from gitops_ctl.server.service import installation
from gitops_ctl.server.state import SystemDirectory

IDENTITY = pyrage.x25519.Identity.generate()
KEY = str(IDENTITY.to_public())
INSTALL = ["server", "install", "--yes"]


@pytest.fixture
def machine(tmp_path, monkeypatch):
    """`failing` names a step that fails once, and `started` has the unit of each restart."""
    machine = SimpleNamespace(root=tmp_path / "root", failing="", started=[], backups=tmp_path / "backups")

    def run_command(*argv):
        if "restart" in argv:
            machine.started.append(installation.SERVER_UNIT.read_text())
        if machine.failing in argv:
            machine.failing = ""
            raise TerminalError("it failed", code=ErrorCode.LOCAL_SYSTEM)

    async def wait_for_manager(_system):
        run_command("manager")
        return ""

    def provide_release(name):
        (tmp_path / name).mkdir()
        for program in PROGRAMS:
            (tmp_path / name / program).write_text(f"#!/bin/sh\necho {name}\n")
            (tmp_path / name / program).chmod(0o755)
        monkeypatch.setenv(ASSETS_VARIABLE, str(tmp_path / name))
        monkeypatch.setattr(installation, "sys", SimpleNamespace(executable=f"/opt/{name}/bin/python"))

    machine.root.mkdir()
    for name in ("SERVER_DIRECTORY", "SERVER_UNIT", "PROGRAM_DIRECTORY", "_USER_FILE"):
        (machine.root / name).mkdir()
        monkeypatch.setattr(installation, name, machine.root / name / getattr(installation, name).name)
    monkeypatch.setattr(installation, "USER", pwd.getpwuid(os.geteuid()).pw_name)
    monkeypatch.setattr(installation, "_HIDDEN", ("/run/user",))
    monkeypatch.setattr(installation, "act_as_service_user", nullcontext)
    monkeypatch.setattr(installation, "run_command", run_command)
    monkeypatch.setattr(server, "SERVER_DIRECTORY", installation.SERVER_DIRECTORY)
    monkeypatch.setattr(server, "wait_for_manager", wait_for_manager)
    monkeypatch.setattr(server, "require_root", lambda: None)
    monkeypatch.setattr(server, "require_installable", lambda options: None)

    provide_release("old")
    machine.provide_release = provide_release
    machine.schedule = ["--backup-recipient", KEY, "--backup-directory", str(machine.backups)]
    return machine


def read_files(root):
    return {file: (file.read_bytes(), file.stat().st_mode) for file in root.rglob("*") if file.is_file()}


@pytest.mark.parametrize(
    ("failing", "restarts"),
    [("systemd-sysusers", []), ("enable", []), ("restart", ["new", "old"]), ("manager", ["new", "old"])],
)
def test_a_failed_upgrade_leaves_the_old_release_running(machine, failing, restarts):
    assert run(INSTALL) == 0
    before = read_files(machine.root)

    machine.provide_release("new")
    machine.failing = failing
    assert run([*INSTALL, "--audit", *machine.schedule]) == 1
    assert read_files(machine.root) == before
    assert [unit.partition("ExecStart=/opt/")[2][:3] for unit in machine.started[1:]] == restarts

    assert run(INSTALL) == 0
    assert read_files(machine.root).keys() == before.keys()
    assert "new" in (installation.PROGRAM_DIRECTORY / "etcd").read_text()


def test_a_terminated_upgrade_leaves_the_old_release_running(machine, monkeypatch):
    def terminate_at_each_restart(*argv):
        if "restart" in argv:
            assert signal.getsignal(signal.SIGTERM) != handler
            signal.raise_signal(signal.SIGTERM)
        run_command(*argv)

    assert run(INSTALL) == 0
    before = read_files(machine.root)
    handler = signal.getsignal(signal.SIGTERM)
    run_command = installation.run_command

    machine.provide_release("new")
    monkeypatch.setattr(installation, "run_command", terminate_at_each_restart)
    assert run([*INSTALL, "--audit"]) == 130
    assert read_files(machine.root) == before
    assert machine.started == [machine.started[0]] * 2
    assert signal.getsignal(signal.SIGTERM) == handler


def test_the_schedule_is_previewed_kept_and_ended(machine, capsys):
    system = SystemDirectory(installation.SERVER_DIRECTORY)
    assert run([*INSTALL, "--dry-run", *machine.schedule]) == 0
    assert (KEY in capsys.readouterr().out, machine.backups.exists()) == (True, False)

    for options in (machine.schedule, ["--backup-every-hours", "1"], []):
        assert run([*INSTALL, *options]) == 0
    schedule = BackupSchedule.load(system)
    assert (schedule.recipients, schedule.every_hours) == ((KEY,), 1)
    assert f"ReadWritePaths=-{machine.backups}\n" in machine.started[-1]

    assert run([*INSTALL, "--no-backup"]) == 0
    assert (BackupSchedule.load(system), machine.backups.is_dir()) == (None, True)


@pytest.mark.parametrize(
    "options",
    [
        "--backup-max-mib 5",
        "--backup-recipient {private}",
        "--backup-recipient {public} --no-backup",
        "--backup-recipient {public} --backup-directory {data}/backups",
        "--backup-recipient {public} --backup-directory {root}/100%",
    ],
)
def test_a_schedule_that_could_not_work_is_refused(machine, capsys, options):
    words = options.format(private=IDENTITY, public=KEY, data=installation.SERVER_DIRECTORY, root=machine.root).split()
    assert (run([*INSTALL, *words]), read_files(machine.root)) == (1, {})
    error = capsys.readouterr().err
    assert (error.startswith("error GC9002"), str(IDENTITY) in error) == (True, False)


def test_downloaded_programs_serve_an_install(machine, tmp_path, monkeypatch):
    assert run(["server", "download", str(tmp_path / "offline")]) == 0
    monkeypatch.setenv(ASSETS_VARIABLE, str(tmp_path / "offline"))
    assert run(INSTALL) == 0
    assert "old" in (installation.PROGRAM_DIRECTORY / "etcd").read_text()
