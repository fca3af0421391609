"""`notify-test` passes only if it has sent something, and its hints reach the server."""

from unittest.mock import AsyncMock

from gitops_ctl.cli.main import run
from gitops_ctl.server.state import SystemDirectory
from tests.support.notify.endpoints import write_settings


def test_a_file_without_endpoints_fails(tmp_path, capsys):
    assert run(["notify-test", str(write_settings(tmp_path / "endpoints.yaml"))]) == 1
    assert "GC3062" in capsys.readouterr().err


def test_a_failure_of_the_server_names_the_command_that_replaces_its_copy(tmp_path, monkeypatch, capsys):
    system = SystemDirectory(tmp_path)
    system.notifications.mkdir()
    write_settings(system.endpoints, {"name": "chat", "chat": "json://chat.example.net"})
    monkeypatch.setattr("gitops_ctl.cli.commands.notify_test.request_trial", AsyncMock(return_value={"chat": "404"}))

    assert run(["notify-test", f"--directory={tmp_path}"]) == 1
    assert f"gitops-ctl up --directory {tmp_path} --notifications-file" in capsys.readouterr().err
