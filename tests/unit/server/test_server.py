"""The parts of a server that need no process: its plan, its options, its logs and its checks."""

import json
import sys
from dataclasses import replace
from datetime import timedelta
from pathlib import Path

import pytest

from gitops_ctl.cli.main import run
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.errors import BlockedError, Refused
from gitops_ctl.server import processes, state
from gitops_ctl.server.certificates import CertificateAuthority, is_renewal_due
from gitops_ctl.server.cluster.encryption import ensure_encryption_config
from gitops_ctl.server.cluster.store import StoreStatus
from gitops_ctl.server.health import check_service, find_problems
from gitops_ctl.server.options import SystemOptions
from gitops_ctl.server.service import installation
from gitops_ctl.server.state import SystemDirectory, SystemState
from tests.compatibility.releases import FIXTURES

RUNNING = SystemState("kind", "https://127.0.0.1:1", "", "v1", 1, {})
MIB = 1024**2


@pytest.fixture
def machine(tmp_path, monkeypatch):
    """Each path of an installation is below `tmp_path`, and commands are only recorded."""
    commands = []
    for name in ("SERVER_DIRECTORY", "SERVER_UNIT", "PROGRAM_DIRECTORY", "_USER_FILE", "_CACHE"):
        path = tmp_path / name / getattr(installation, name).name
        path.parent.mkdir()
        monkeypatch.setattr(installation, name, path)
    monkeypatch.setattr("gitops_ctl.cli.commands.server.SERVER_DIRECTORY", installation.SERVER_DIRECTORY)
    monkeypatch.setattr("gitops_ctl.cli.commands.server.require_root", lambda: None)
    monkeypatch.setattr(installation, "run_command", lambda *argv: commands.append(" ".join(argv)))
    return commands


def read_previewed_options(capsys) -> dict:
    return json.loads(next(line for line in capsys.readouterr().out.splitlines() if line.lstrip().startswith("{")))


def test_a_preview_shows_each_file_and_changes_nothing(machine, tmp_path, capsys):
    assert run(["server", "install", "--dry-run"]) == 0
    shown = capsys.readouterr().out
    assert all(line in shown for line in installation.render_unit(sys.executable).splitlines())
    assert '"devices": "network", "controllers": "network"' in shown
    assert "https://127.0.0.1:6443" in shown
    assert (machine, list(tmp_path.glob("*/*"))) == ([], [])


@pytest.mark.parametrize(("directories", "expected"), [([], []), (["/opt/target"], ["PYTHONPATH=/opt/target"])])
def test_the_unit_names_a_product_that_is_installed_outside_of_its_python(monkeypatch, directories, expected):
    monkeypatch.setattr(installation, "PRODUCT_PARENT", Path("/opt/target"))
    monkeypatch.setattr(installation, "list_library_directories", lambda: directories)

    lines = installation.render_unit("/usr/bin/python3").splitlines()

    assert [line.removeprefix("Environment=") for line in lines if "PYTHONPATH" in line] == expected


def test_a_second_install_keeps_the_options_that_are_not_given(machine, capsys):
    earlier = SystemOptions("campus", "wan", address="::", port=7443, names=("gitops.example.net",))
    earlier.save(SystemDirectory(installation.SERVER_DIRECTORY))
    assert run(["server", "install", "--dry-run", "--audit"]) == 0
    assert read_previewed_options(capsys) == json.loads(replace(earlier, audit=True).to_json())
    assert run(["server", "install", "--dry-run", "--reset", "--listen", "[::1]:7000"]) == 0
    expected = SystemOptions("network", "network", address="::1", port=7000, history="local")
    assert read_previewed_options(capsys) == json.loads(expected.to_json())


@pytest.mark.parametrize(
    ("earlier", "options", "history"),
    [
        (SystemOptions(), [], "local"),
        (SystemOptions(), ["--history", "off"], "off"),
        (SystemOptions(history="off"), [], "off"),
        (SystemOptions("campus"), [], ""),
        (SystemOptions("campus", history="local"), ["--history", "off"], "off"),
    ],
)
def test_the_history_is_on_for_a_new_server_and_another_keeps_its_setting(machine, capsys, earlier, options, history):
    earlier.save(SystemDirectory(installation.SERVER_DIRECTORY))
    assert run(["server", "install", "--dry-run", *options]) == 0
    assert read_previewed_options(capsys)["history"] == history


@pytest.mark.parametrize(
    "options", ["--listen ::", "--listen host", "--listen 127.0.0.1:80", "--listen 127.0.0.1:", "--name a/b"]
)
def test_a_bad_address_is_refused(machine, options, capsys):
    assert run(["server", "install", "--dry-run", *options.split()]) == 1
    assert capsys.readouterr().err.startswith("error GC9002 usage")


def test_the_cas_of_image_servers_are_remembered_without_a_key_in_their_file(machine, tmp_path, capsys):
    certificate, key = CertificateAuthority(tmp_path / "certs", "ca", clock=SystemClock()).issue_client("a", user="a")
    bundle = tmp_path / "bundle.pem"
    bundle.write_text(key.read_text() + certificate.read_text())
    install = ["server", "install", "--dry-run", "--image-source-allow", "10.0.0.0/8", "--image-source-ca-file"]
    assert run([*install, str(bundle)]) == 0
    options = read_previewed_options(capsys)
    assert (options["image_source_allow"], options["image_source_ca"]) == (["10.0.0.0/8"], certificate.read_text())

    assert run([*install, str(key)]) == 1
    assert capsys.readouterr().err.startswith("error GC9002 usage")


def test_uninstall_keeps_the_data_unless_it_purges(machine, tmp_path):
    installation.SERVER_UNIT.touch()
    installation.PROGRAM_DIRECTORY.mkdir()
    installation.SERVER_DIRECTORY.mkdir()
    assert run(["server", "uninstall"]) == 1  # nobody confirmed
    assert run(["server", "uninstall", "--yes"]) == 0
    assert machine == ["systemctl disable --now gitops-ctl", "systemctl daemon-reload"]
    assert list(tmp_path.glob("*/*")) == [installation.SERVER_DIRECTORY]
    assert run(["server", "uninstall", "--purge", "--yes"]) == 0
    assert list(tmp_path.glob("*/*")) == []


def test_a_program_that_the_service_could_not_read_is_refused(tmp_path):
    installation.require_readable([Path("/usr/bin/env")])
    (tmp_path / "python").touch(mode=0o700)
    with pytest.raises(Refused):
        installation.require_readable([tmp_path / "python"])


@pytest.mark.parametrize("command", [["up"], ["down", "--purge"]])
def test_only_the_service_starts_and_stops_the_server(tmp_path, monkeypatch, command, capsys):
    SystemDirectory(tmp_path).create()
    monkeypatch.setattr(state, "SERVER_DIRECTORY", tmp_path)
    monkeypatch.setattr(state, "SERVER_UNIT", tmp_path)
    monkeypatch.setattr("os.geteuid", lambda: tmp_path.stat().st_uid + 1)
    assert run([*command, "--directory", str(tmp_path)]) == 1
    assert "systemctl" in capsys.readouterr().err


def test_up_remembers_its_options_until_a_reset(tmp_path, monkeypatch):
    requests = []

    async def bring_up(request, **_):
        requests.append((request.devices, request.controllers, request.options.port))
        return RUNNING

    monkeypatch.setattr("gitops_ctl.cli.commands.up.bring_up", bring_up)
    for options in ("--devices a --listen 127.0.0.1", "--no-manager", "--controllers b", "--reset", ""):
        assert run(["up", "--directory", str(tmp_path), *options.split()]) == 0
    assert requests == [("a", "", 6443), ("", "", 6443), ("a", "b", 6443), ("", "", 0), ("", "", 0)]


def test_the_devices_of_an_earlier_release_keep_their_worker():
    assert SystemOptions.load(SystemDirectory(FIXTURES / "1b339986/state/up")) == SystemOptions(devices="campus")


def test_options_keep_their_stored_form(tmp_path):
    SystemOptions("campus", "wan", port=7443, names=("gitops.example.net",)).save(SystemDirectory(tmp_path))
    assert (tmp_path / "options.json").read_text() == (
        '{"devices": "campus", "controllers": "wan", "forge": false, "audit": false, "nodes": 0, '
        '"address": "127.0.0.1", "port": 7443, "names": ["gitops.example.net"], "history": "", '
        '"packed_storage": null, "image_source_allow": [], "image_source_ca": "", "metrics_address": "", '
        '"network_workers": 0, "history_sessions": null}'
    )


@pytest.mark.parametrize("setting", [None, False, True])
def test_packed_storage_that_was_turned_off_is_told_from_none_that_was_chosen(tmp_path, setting):
    SystemOptions(packed_storage=setting).save(SystemDirectory(tmp_path))
    assert SystemOptions.load(SystemDirectory(tmp_path)).packed_storage is setting


@pytest.mark.parametrize("text", ["", "[]", '{"nodes": "1"}', '{"address": "nowhere"}'])
def test_damaged_options_are_not_taken_for_the_defaults(tmp_path, text):
    (tmp_path / "options.json").write_text(text)
    with pytest.raises(BlockedError):
        SystemOptions.load(SystemDirectory(tmp_path))


def test_a_long_log_is_rotated_under_its_writer(tmp_path, monkeypatch):
    monkeypatch.setattr(processes, "LOG_LIMIT_BYTES", 4)
    log = tmp_path / "manager.log"
    with log.open("ab", buffering=0) as writer:
        for text in (b"one", b"two", b"new"):
            writer.write(text)
            processes.rotate_log(log)
    assert (log.read_bytes(), (tmp_path / "manager.log.1").read_bytes()) == (b"new", b"onetwo")


def test_a_lost_key_is_not_replaced(tmp_path):
    directory = SystemDirectory(tmp_path)
    ensure_encryption_config(directory)
    (directory.etcd / "member").mkdir()
    directory.encryption_config.unlink()
    with pytest.raises(BlockedError):
        ensure_encryption_config(directory)
    assert not directory.encryption_config.exists()


@pytest.mark.parametrize(("days", "is_due"), [(-1, True), (0, False), (240, False), (250, True)])
def test_a_certificate_is_due_long_before_it_expires_and_after_the_clock_was_set_back(tmp_path, days, is_due):
    certificate, _ = CertificateAuthority(tmp_path, "ca", clock=SystemClock()).issue_server("etcd")
    assert is_renewal_due(certificate, SystemClock().wall() + timedelta(days=days)) is is_due


@pytest.mark.parametrize(("size", "in_use", "is_due"), [(60, 1, False), (100, 10, True), (900, 500, False)])
def test_etcd_is_defragmented_when_that_frees_much(size, in_use, is_due):
    assert StoreStatus(size * MIB, in_use * MIB, "1", ()).is_fragmented is is_due


@pytest.mark.parametrize(("writes", "alarms", "is_due"), [(50, (), True), (800, (), False), (800, ({},), True)])
def test_a_busy_etcd_is_defragmented_only_when_it_is_full(writes, alarms, is_due):
    before = StoreStatus(100 * MIB, 10 * MIB, "1000", ())
    assert replace(before, revision=str(1000 + writes), alarms=alarms).needs_shrinking(before) is is_due


async def test_each_problem_is_found(tmp_path):
    directory = SystemDirectory(tmp_path)
    statuses = {
        "etcd": {"pid": 0, "restarts": 0},
        "manager": {"pid": 1, "restarts": 5},
        "ok": {"pid": 1, "restarts": 1},
    }
    directory.etcd.mkdir()
    with directory.lock():
        directory.write_state(replace(RUNNING, kind="processes", processes=statuses))
        problems = await find_problems(directory, clock=SystemClock())
    assert [(item.check, item.is_error) for item in problems if item.check != "disk"] == [
        ("processes", True),
        ("processes", False),
        *[("certificates", True)] * 5,
        ("encryption", False),
        ("store", True),
    ]
    assert not list(check_service({"ActiveState": "active", "UnitFileState": "enabled", "NRestarts": "0"}))
    failed = check_service({"ActiveState": "failed", "UnitFileState": "disabled", "NRestarts": "9"})
    assert [problem.is_error for problem in failed] == [True, True, False]
