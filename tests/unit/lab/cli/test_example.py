import json
import socket
from pathlib import Path

import pytest
from click.testing import CliRunner

from gitops_ctl.cli.device_lists.spreadsheet import read_csv
from gitops_ctl.cli.main import cli
from gitops_ctl.core.errors import Refused


def run(*arguments):
    return CliRunner().invoke(cli, arguments, catch_exceptions=False).stdout


@pytest.fixture(autouse=True)
def state_home(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    monkeypatch.chdir(tmp_path)
    yield
    run("lab", "stop")


@pytest.mark.slow
def test_the_example_serves_configured_switches_until_down_and_keeps_its_host_key():
    lab = json.loads(run("lab", "-o", "json"))
    host_key, shown = Path(lab["knownHosts"]).read_text(), run("lab", "show", "access-3", "-o", "xml")

    assert [(device.name, device.port) for device in read_csv(Path(lab["deviceList"])).devices] == [
        (switch["name"], switch["port"]) for switch in lab["switches"]
    ]
    assert len({switch["release"] for switch in lab["switches"]}) == 2
    assert [switch["hasCandidate"] for switch in lab["switches"]] == [True, True, True, True, False]
    assert "desk 3.1" in shown
    assert "$9$" not in shown
    assert json.loads(run("lab", "--example", "-o", "json")) == lab

    run("down")

    with pytest.raises(ConnectionRefusedError):
        socket.create_connection(("127.0.0.1", lab["switches"][0]["port"]))
    with pytest.raises(Refused):
        run("lab", "show", "access-3")
    run("lab")
    assert Path(lab["knownHosts"]).read_text() == host_key
