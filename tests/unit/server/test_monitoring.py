"""A local system's endpoints and metrics address, and what its supervisor announces. No system is started."""

import asyncio
import errno
import socket
from datetime import timedelta
from pathlib import Path
from types import SimpleNamespace

import pytest
import structlog
from prometheus_client.parser import text_string_to_metric_families

from gitops_ctl.cli.main import run
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.errors import TerminalError
from gitops_ctl.core.system.ports import pick_ports
from gitops_ctl.kube.telemetry.logs import configure_logs, get_logger
from gitops_ctl.notify.options import load_settings
from gitops_ctl.notify.trial import send_trial
from gitops_ctl.server.backup_schedule import BackupSchedule, LastBackup
from gitops_ctl.server.liveness.probe import ProbeResult
from gitops_ctl.server.manager import build_manager_spec
from gitops_ctl.server.monitoring import machine, record
from gitops_ctl.server.monitoring.metrics import ServerMetrics, merge_metrics
from gitops_ctl.server.options import SystemOptions
from gitops_ctl.server.replacements import Replacement
from gitops_ctl.server.state import SystemDirectory, SystemState
from gitops_ctl.server.trouble import find_backup_trouble, find_disk_trouble
from tests.support.clocks import SteppedClock
from tests.support.notify.endpoints import TOKEN, run_receiver, write_settings

RUNNING = SystemState("processes", "https://gitops.example.net", "", "v1", 1, {})


@pytest.fixture
def system(tmp_path):
    return SystemDirectory(tmp_path / "system")


@pytest.fixture
def file(tmp_path):
    return write_settings(tmp_path / "endpoints.yaml", {"name": "chat", "chat": f"json://chat.example.net/{TOKEN}"})


@pytest.fixture
def up(system, monkeypatch):
    async def bring_up(request, **_):
        assert TOKEN not in repr(request)
        return RUNNING

    monkeypatch.setattr("gitops_ctl.cli.commands.up.bring_up", bring_up)
    return lambda *options: run(["up", "--directory", str(system.path), *options])


@pytest.mark.ci
@pytest.mark.parametrize("removal", [("--no-notifications", "--no-metrics"), ("--reset",)])
def test_the_options_are_remembered_until_they_are_removed(up, system, file, removal):
    address = f"127.0.0.1:{pick_ports(1)[0]}"
    flag = f"--notifications-file={system.endpoints}"
    assert up(f"--notifications-file={file}", f"--metrics-address={address}") == up() == 0
    assert (system.endpoints.read_bytes(), system.endpoints.stat().st_mode & 0o777) == (file.read_bytes(), 0o600)
    assert SystemOptions.load(system) == SystemOptions(metrics_address=address)
    assert flag in build_manager_spec(system, file).argv

    assert up(*removal) == up() == 0
    assert (SystemOptions.load(system), system.endpoints.exists()) == (SystemOptions(), False)
    assert flag not in build_manager_spec(system, file).argv


@pytest.mark.ci
@pytest.mark.parametrize(
    "options",
    [
        "--notifications-file={file}.missing",
        f"--notifications-file=https://chat.example.net/{TOKEN}",
        "--notifications-file={file} --no-notifications",
        "--notifications-file={file} --no-manager",
        "--metrics-address=9090",
        "--metrics-address=127.0.0.1:0",
        "--metrics-address=127.0.0.1:{taken} --notifications-file={file}",
    ],
)
def test_a_wrong_option_changes_nothing(up, system, file, options, capsys):
    with socket.create_server(("127.0.0.1", 0)) as taken:
        assert up(*options.format(file=file, taken=taken.getsockname()[1]).split()) != 0
    assert not system.path.exists()
    assert TOKEN not in capsys.readouterr().err


@pytest.mark.ci
@pytest.mark.parametrize("url", [f"slak://{TOKEN}", f"https://chat.example.net/{TOKEN}", TOKEN])
def test_a_chat_that_no_message_could_reach_is_refused_by_name(up, system, file, url, capsys):
    write_settings(file, {"name": "right", "chat": "json://chat.example.net"}, {"name": "misspelt", "chat": url})

    assert up(f"--notifications-file={file}") == 1
    assert not system.path.exists()
    printed = capsys.readouterr().err
    assert ("misspelt" in printed, "right" in printed, TOKEN in printed) == (True, False, False)


def test_a_chat_that_could_not_be_checked_is_named_in_a_warning(up, file, monkeypatch, caplog):
    async def fail():
        raise OSError(errno.EAGAIN, "no more processes")

    monkeypatch.setattr("gitops_ctl.notify.sender._start_sender", fail)
    write_settings(file, {"name": "operations", "chat": f"json://chat.example.net/{TOKEN}"})

    assert up(f"--notifications-file={file}") == 0
    assert [(entry.levelname, entry.args[0]) for entry in caplog.records] == [("WARNING", "operations")]
    assert TOKEN not in caplog.text


@pytest.mark.ci
def test_a_running_system_takes_other_endpoints_but_cannot_drop_them(up, system, file):
    assert up(f"--notifications-file={file}") == 0
    write_settings(file, {"name": "other", "chat": "json://chat.example.net"})
    with system.lock():
        system.write_state(RUNNING)
        assert up(f"--notifications-file={file}") == 0
        assert up("--no-notifications") != 0
    assert system.endpoints.read_bytes() == file.read_bytes()


@pytest.mark.ci
def test_the_preview_of_an_install_shows_no_url(system, file, monkeypatch, capsys):
    monkeypatch.setattr("gitops_ctl.cli.commands.server.SERVER_DIRECTORY", system.path)
    assert run(["server", "install", "--dry-run", f"--notifications-file={file}"]) == 0
    assert TOKEN not in capsys.readouterr().out


@pytest.mark.ci
def test_notify_test_fails_for_a_system_that_would_send_nothing(up, system, file):
    assert run(["notify-test", f"--directory={system.path}"]) != 0
    assert up(f"--notifications-file={file}") == 0
    assert run(["notify-test", f"--directory={system.path}"]) != 0


def test_merged_metrics_have_each_family_once_and_name_the_process():
    text = '# HELP depth How deep.\n# TYPE depth gauge\ndepth{name="a {b"} 2.0\ndepth 3.0\n'
    up, depth = text_string_to_metric_families(merge_metrics({"manager": text, "hung": "", "worker": text}))
    assert {item.labels["process"]: item.value for item in up.samples} == {"manager": 1, "hung": 0, "worker": 1}
    assert [item.labels for item in depth.samples[2:]] == [{"process": "worker", "name": "a {b"}, {"process": "worker"}]


def refuse_write(*_arguments, **_options):
    raise OSError(errno.ENOSPC, "No space left on device")


class Machine:
    """A machine that outlives its supervisors."""

    def __init__(self, system):
        self.system = system
        self.clock = SteppedClock()
        self.free = 2**40
        self.database = ProbeResult.HEALTHY
        self.replacements = []
        self.told = []

    async def send(self, _endpoint, notifications, _cluster):
        self.told += [(item.problem.reason, item.problem.is_ended) for item in notifications]

    async def probe(self, *_arguments, **_options):
        return self.database

    async def supervise(self, seconds, *, failure=""):
        metrics = ServerMetrics(dict).notifications
        watch = machine.MachineWatch(self.system, metrics, clock=self.clock, list_replacements=self.replacements.copy)

        async def run_system():
            self.system.clear_state()
            async with watch.run():
                if failure:
                    raise TerminalError(failure)
                self.system.write_state(RUNNING)
                await self.clock.sleep(seconds)

        with self.system.lock():
            task = asyncio.create_task(run_system())
            await self.clock.advance(seconds + 5)
            await task


@pytest.fixture
def host(system, file, monkeypatch):
    made = Machine(system)
    SystemOptions(endpoints=file.read_bytes()).save(system)
    monkeypatch.setattr(machine, "ChildSender", lambda _clock: made.send)
    monkeypatch.setattr(machine, "send_probe", made.probe)
    monkeypatch.setattr(machine.MachineWatch, "_check_expiry", lambda _self: asyncio.sleep(0))
    monkeypatch.setattr("shutil.disk_usage", lambda _path: SimpleNamespace(free=made.free))
    return made


async def test_a_full_disk_and_a_database_that_is_down_are_reported_once_although_no_file_can_be_created(
    host, monkeypatch
):
    await host.supervise(5)
    monkeypatch.setattr(record, "write_private", refuse_write)
    host.free = 0
    host.database = ProbeResult.NOT_LISTENING
    await host.supervise(90)
    await host.supervise(90)
    assert host.told == [("DiskFilling", False), ("DatabaseDown", False)]

    host.free = 2**40
    host.database = ProbeResult.HEALTHY
    await host.supervise(150)
    await host.supervise(30)
    assert host.told[2:] == [("DatabaseDown", True), ("DiskFilling", True)]


async def test_a_start_that_keeps_failing_is_reported_once_before_the_supervisor_exits(host):
    for _ in range(3):
        with pytest.raises(TerminalError):
            await host.supervise(0, failure="etcd exited")
    assert host.told == [("StartFailed", False)]
    await host.supervise(20)
    assert host.told[1:] == [("StartFailed", True)]


async def test_a_process_that_keeps_failing_is_reported_once(host):
    host.replacements.append(Replacement("etcd", host.clock.wall() - timedelta(days=1), "exited"))
    for _ in range(3):
        host.replacements.append(Replacement("manager", host.clock.wall(), "exited"))
        await host.supervise(60)
    await host.supervise(300)
    assert host.told == [("ProcessReplaced", False), ("ProcessReplaced", True)]


def test_a_log_line_that_the_disk_refuses_is_dropped():
    class FullFile:
        attempts = 0
        flush = refuse_write

        def write(self, _text):
            self.attempts += 1

    stream = FullFile()
    earlier = structlog.get_config()
    try:
        configure_logs(json_lines=True, stream=stream)
        get_logger(__name__).warning("notification failed")
    finally:
        structlog.configure(**earlier)
    assert stream.attempts


@pytest.mark.slow
async def test_a_message_is_sent_without_a_usable_temporary_directory(tmp_path: Path, monkeypatch):
    monkeypatch.setattr("tempfile.tempdir", str(tmp_path / "missing"))
    async with run_receiver() as receiver:
        settings = load_settings(write_settings(tmp_path / "endpoints.yaml", receiver.webhook("pager")))
        assert await send_trial(settings, (), clock=SystemClock()) == {"pager": ""}
        assert len(receiver.list_verified("pager")) == 1


@pytest.mark.parametrize(
    ("is_scheduled", "age_hours", "errors"),
    [
        (True, 12, []),
        (True, 13, [True]),
        (True, None, [True]),
        (False, 168, []),
        (False, 169, [False]),
        (False, None, []),
    ],
)
def test_a_backup_is_old_after_two_missed_runs_or_else_a_week(system, is_scheduled, age_hours, errors):
    now = SystemClock().wall()
    if is_scheduled:
        BackupSchedule(("key",), since=now - timedelta(days=1), every_hours=6).save(system)
    if age_hours:
        LastBackup(now - timedelta(hours=age_hours), "file").save(system)
    assert [trouble.is_error for trouble in find_backup_trouble(system, now=now)] == errors


async def test_an_old_backup_is_reported_unless_a_start_makes_up_for_it(host):
    for seconds in (60, 330):
        LastBackup(host.clock.wall() - timedelta(days=8), "file").save(host.system)
        await host.supervise(seconds)
        LastBackup(host.clock.wall(), "file").save(host.system)
        await host.supervise(20)
    assert host.told == [("BackupOld", False), ("BackupOld", True)]


@pytest.mark.parametrize(
    ("total", "free", "errors"), [(10**6, 5000, []), (10**6, 4999, [False]), (10**6, 0, [True]), (0, 0, [])]
)
def test_a_disk_with_space_fills_up_with_its_last_inodes(host, monkeypatch, total, free, errors):
    monkeypatch.setattr("os.statvfs", lambda _path: SimpleNamespace(f_files=total, f_favail=free))
    assert [trouble.is_error for trouble in find_disk_trouble(host.system)] == errors


@pytest.mark.ci
def test_a_bundle_has_no_token_of_an_endpoint_even_if_a_log_quotes_its_url(up, system, file, tmp_path):
    assert up(f"--notifications-file={file}") == 0
    system.logs.mkdir(exist_ok=True)
    (system.logs / "manager.log").write_text(f"not delivered to json://chat.example.net/{TOKEN}\n")

    run(["doctor", "--directory", str(system.path), "--bundle", str(tmp_path / "bundle")])
    text = (tmp_path / "bundle").read_text()
    assert "manager" in text
    assert TOKEN not in text
