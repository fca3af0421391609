"""`gitops-ctl selftest` over SSH."""

import asyncio
import json
import signal
import socket

import pytest

from gitops_ctl.cli.commands import selftest as command
from gitops_ctl.cli.main import run
from gitops_ctl.cli.nac.device_access import PASSWORD_VARIABLE
from gitops_ctl.devices.selftest import model
from gitops_ctl.devices.selftest.trials import SelftestTimers
from gitops_ctl.devices.selftest.writes import WriteChecks
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import CANDIDATE_WITHOUT_TIMER
from tests.support.core.repository.keys import SshKey
from tests.support.devices.access.known_hosts import add_known_hosts
from tests.support.devices.access.sshd import run_sshd
from tests.support.devices.config.onboarding import HASH, PASSWORD, ListedSwitches, become_new_user
from tests.support.logs import configured_logs
from tests.support.runner.cli import run_cli

pytestmark = pytest.mark.slow


@pytest.fixture
def switches(tmp_path, monkeypatch):
    become_new_user(tmp_path, monkeypatch)
    monkeypatch.setattr(command, "TIMERS", SelftestTimers(timer_s=2, margin_s=0.5, short_timer_s=1, poll_s=0.1))
    with configured_logs(), SwitchServer(password=PASSWORD) as server:
        yield ListedSwitches(server)


@pytest.fixture
def closed_port():
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        yield unused.getsockname()[1]


@pytest.fixture
def jump_host(tmp_path):
    """Yield the options that lead through a real sshd, and that sshd."""
    host_key, user_key = (SshKey.generate(tmp_path, name=name) for name in ("jump-host", "jump-user"))
    with run_sshd(tmp_path, host_key, user_key) as sshd:
        add_known_hosts(tmp_path, sshd.secret["known_hosts"].decode())
        address = f"{sshd.endpoint.login.username}@127.0.0.1:{sshd.endpoint.port}"
        yield ["--jump-host", address, "--jump-private-key", str(user_key.path)], sshd


def build_command(switches, *options, **properties):
    return ["selftest", switches.add("access-1", **properties).partition("=")[2], "-u", "automation", *options]


def read_results(capsys):
    return {check["id"]: check["result"] for check in json.loads(capsys.readouterr().out)["checks"]}


def test_the_default_only_reads_and_stores_nothing(switches, capsys, tmp_path):
    assert run(build_command(switches, "--yes", "-o", "json")) == 0

    assert read_results(capsys)["import-plan"] == "Holds"
    assert switches.list_requests() == {"get", "get-config", "is-syncing", "create-subscription", "close-session"}
    assert [path.name for path in tmp_path.rglob("*") if path.is_file()] == ["known_hosts"]


def test_a_failed_assumption_gives_exit_code_1(switches, capsys, monkeypatch):
    monkeypatch.setenv(PASSWORD_VARIABLE, "wrong")

    assert run(build_command(switches, "--yes", "-o", "name")) == 1
    assert capsys.readouterr().out == "login\n"


def test_no_password_goes_to_an_unconfirmed_host_key(switches, tmp_path):
    arguments = build_command(switches, "--yes")
    (tmp_path / ".ssh/known_hosts").unlink()
    assert run(arguments) == 1
    assert switches.list_requests() == set()


@pytest.mark.parametrize(
    "options", [("--write",), ("-y", "--tables"), ("-y", "--write", "--only", "banner"), ("-y", "--driver", "none")]
)
def test_options_that_cannot_work_are_refused_before_the_login(switches, options):
    assert run(build_command(switches, *options)) == 1
    assert switches.list_requests() == set()


def test_a_table_that_is_not_offered_is_refused_before_any_lock(switches):
    assert run(build_command(switches, "-y", "--write", "--tables", "--only", "aaa")) == 1
    assert "lock" not in switches.list_requests()


def test_write_needs_the_opt_in_on_a_device_without_a_timer(switches, capsys):
    arguments = build_command(switches, "-y", "--write", "-o", "json", capabilities=CANDIDATE_WITHOUT_TIMER)

    assert run(arguments) == 1
    assert read_results(capsys)["transaction"] == "NotTried"
    assert run([*arguments, "--allow-unconfirmed-writes"]) == 0
    assert read_results(capsys)["transaction"] == "Holds"


async def test_nothing_is_locked_if_the_user_says_no(switches):
    result = await run_cli(*build_command(switches, "--write"), typed="n\n")

    assert result.code == 130
    assert "Loopback59001" in result.err
    assert "get-config" in switches.list_requests()
    assert "lock" not in switches.list_requests()


def test_ctrl_c_restores_the_device_and_still_reports(switches, capsys, monkeypatch):
    async def interrupt(_checks):
        assert switch.read().find(".//{*}Loopback") is not None
        signal.raise_signal(signal.SIGINT)
        await asyncio.Event().wait()

    monkeypatch.setattr(WriteChecks, "_check_undo", interrupt)
    arguments = build_command(switches, "-y", "--write", "-o", "json", capabilities=CANDIDATE_WITHOUT_TIMER)
    switch = switches.by_name["access-1"]

    assert run([*arguments, "--allow-unconfirmed-writes"]) == 130

    results = read_results(capsys)
    assert (results["transaction"], results["undo"], results["restored"]) == ("Holds", "NotTried", "Holds")
    assert switch.read().find(".//{*}Loopback") is None


@pytest.mark.parametrize("password", [PASSWORD, "wrong"])
def test_a_recording_is_written_also_if_the_run_fails(switches, monkeypatch, tmp_path, password):
    monkeypatch.setenv(PASSWORD_VARIABLE, password)
    file = tmp_path / "switch.json"
    arguments = build_command(switches, "-y", "--write", "--record", str(file), capabilities=CANDIDATE_WITHOUT_TIMER)

    assert run([*arguments, "--allow-unconfirmed-writes"]) == (password != PASSWORD)

    text = file.read_text()
    assert "second-session" in text
    assert ("edit-config" in text) == (password == PASSWORD)
    assert [secret for secret in (PASSWORD, HASH, "access-1") if secret in text] == []


def test_a_closed_port_fails_the_login_and_is_recorded(switches, closed_port, capsys, tmp_path):
    file = tmp_path / "switch.json"

    assert run(["selftest", f"localhost:{closed_port}", "-y", "--write", "--record", str(file), "-o", "json"]) == 1

    results = read_results(capsys)
    assert results.pop("login") == "Fails"
    assert set(results.values()) == {"NotTried"}
    assert json.loads(file.read_text())["results"]["checks"][0]["result"] == "Fails"
    assert "localhost" not in file.read_text()


def test_a_host_that_the_known_hosts_file_lacks_is_an_error_and_no_result(switches, capsys, tmp_path):
    (file := tmp_path / "known_hosts").touch()

    assert run(build_command(switches, "-y", "--known-hosts", str(file))) == 1
    assert capsys.readouterr().out == ""


def test_the_table_folds_a_long_run_of_untried_rows_and_the_wide_one_has_all(switches, closed_port, capsys):
    arguments = ["selftest", f"127.0.0.1:{closed_port}", "-y"]
    ids = [item.id for item in (*model.READS, *model.ALL_WRITES)]

    run(arguments)
    _header, failed, folded = capsys.readouterr().out.partition("\n\n")[0].splitlines()
    run([*arguments, "-o", "wide"])
    _header, *rows = capsys.readouterr().out.partition("\n\n")[0].splitlines()

    assert "FAILS" in failed
    assert folded.split()[0] == str(len(ids) - 1)
    assert [row.split()[0] for row in rows] == ids


def test_every_session_goes_through_the_jump_host(switches, jump_host, capsys, tmp_path):
    (options, sshd), file = jump_host, tmp_path / "switch.json"
    arguments = build_command(switches, "-y", "--write", "-o", "json", capabilities=CANDIDATE_WITHOUT_TIMER)

    assert run([*arguments, *options, "--allow-unconfirmed-writes", "--record", str(file)]) == 0

    results, recording = read_results(capsys), json.loads(file.read_text())
    assert (results["transaction"], results["restored"], recording["gaps"]) == ("Holds", "Holds", [])
    sessions = {exchange["session"] for exchange in (*recording["state"], *recording["exchanges"])}
    assert sshd.log.read_text().count("server_request_direct_tcpip") >= len(sessions) > 2


@pytest.mark.parametrize("fault", ["closed jump host", "wrong key", "closed device"])
def test_a_failure_at_the_jump_host_fails_the_login(switches, jump_host, closed_port, capsys, tmp_path, fault):
    options, file = jump_host[0], tmp_path / "switch.json"
    if fault == "closed jump host":
        options[1] = f"operator@localhost:{closed_port}"
    elif fault == "wrong key":
        options[3] = str(SshKey.generate(tmp_path, name="other").path)

    assert run(["selftest", f"127.0.0.1:{closed_port}", "-y", *options, "--record", str(file), "-o", "json"]) == 1

    login = json.loads(capsys.readouterr().out)["checks"][0]
    assert login["result"] == "Fails"
    assert "jump host" in login["seen"]
    assert "localhost" not in file.read_text()


def test_no_gap_in_a_known_sentence_shows_the_login(switches, capsys, tmp_path, monkeypatch):
    monkeypatch.setenv(PASSWORD_VARIABLE, "password")
    file = tmp_path / "switch.json"

    assert run([*build_command(switches, "-y", "--record", str(file), "-o", "json"), "-u", "login"]) == 1

    assert json.loads(file.read_text())["results"]["checks"] == json.loads(capsys.readouterr().out)["checks"]


def test_a_recording_has_the_platform_of_the_results(switches, capsys, tmp_path):
    file = tmp_path / "switch.json"

    assert run(build_command(switches, "-y", "--record", str(file), "-o", "json")) == 0

    both = json.loads(capsys.readouterr().out), json.loads(file.read_text())["results"]
    shown, recorded = (next(check for check in results["checks"] if check["id"] == "release") for results in both)
    assert "9000" in shown["seen"]
    assert recorded == shown
