"""`onboard` knows the host keys and the login of the switches that `lab` simulates, and of no others."""

import pytest

from gitops_ctl.cli.main import run
from gitops_ctl.cli.nac.device_access import PASSWORD_VARIABLE
from gitops_ctl.cli.trial.command import EXAMPLE_FOLDER
from gitops_ctl.lab.devices.state import LabDirectory


@pytest.fixture
def lab(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.delenv(PASSWORD_VARIABLE, raising=False)
    monkeypatch.chdir(tmp_path)
    assert run(["lab", "--from", str(EXAMPLE_FOLDER / "access-1.cfg")]) == 0
    yield LabDirectory("backups")
    run(["lab", "stop"])


def test_only_a_switch_with_the_key_that_the_lab_made_needs_no_answer(lab, capsys):
    # `selftest` logs in as `onboard` does, and needs no control plane. Without a terminal, a question is an error.
    address = f"127.0.0.1:{lab.read_ports()['access-1']}"
    assert run(["selftest", address]) == 0

    lab.known_hosts.write_text("")
    capsys.readouterr()
    assert run(["selftest", address]) == 1
    assert "HOST KEY" in capsys.readouterr().err
