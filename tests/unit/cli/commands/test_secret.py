"""`gitops-ctl secret`: which Secret gets the value, and when nothing is stored."""

from base64 import b64decode
from contextlib import nullcontext
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest

from gitops_ctl.api.cisco.iosxe_config import CONFIG_SECRET_TYPE
from gitops_ctl.cli.commands import secret
from gitops_ctl.cli.main import run

VALUE = "correct horse"
PATH = "/api/v1/namespaces/campus/secrets"


def build_config(device, policy, name, key):
    return {"spec": {"deviceRef": {"name": device}, "driftPolicy": policy, "secretRefs": [{"name": name, "key": key}]}}


@pytest.fixture
def client(monkeypatch, tmp_path):
    configs = [
        build_config("access-1", "revert", "nac-secrets", "ENABLE"),
        build_config("access-2", "report", "east", "SNMP"),
        build_config("access-3", "report", "west", "SNMP"),
    ]
    client = AsyncMock()
    client.collect.side_effect = lambda _path, keep, **_: SimpleNamespace(items=[keep(item) for item in configs])
    client.find.return_value = None
    monkeypatch.setattr(secret, "connect", lambda _target: nullcontext(client))
    monkeypatch.chdir(tmp_path)
    (tmp_path / "value").write_bytes(f"{VALUE}\r\n".encode("utf-8-sig"))
    (tmp_path / "empty").write_text("\n")
    return client


def store(*arguments):
    return run(["secret", "-n", "campus", "--value-file", "value", *arguments])


def test_a_missing_secret_is_created_with_the_value_alone(client, capsys):
    assert store("ENABLE", "--yes") == 0
    path, body = client.create.call_args.args
    assert (path, body["metadata"], body["type"]) == (PATH, {"name": "nac-secrets"}, CONFIG_SECRET_TYPE)
    assert b64decode(body["data"]["ENABLE"]).decode() == VALUE
    output = "".join(capsys.readouterr())
    assert "access-1" in output
    assert VALUE not in output


def test_only_the_key_of_an_existing_secret_is_set(client):
    client.find.return_value = {"type": CONFIG_SECRET_TYPE, "data": {"OTHER": "eA=="}}
    assert store("SNMP", "--secret", "west") == 0
    path, body = client.patch_merge.call_args.args
    assert (path, list(body["data"])) == (f"{PATH}/west", ["SNMP"])


@pytest.mark.parametrize(
    ("arguments", "existing"),
    [
        pytest.param(["ENABLE"], None, id="enforced and not confirmed"),
        pytest.param([VALUE, "--yes"], None, id="unknown key"),
        pytest.param(["SNMP"], None, id="two Secrets"),
        pytest.param(["ENABLE", "--yes", "--value-file", "empty"], None, id="empty value"),
        pytest.param(["ENABLE", "--yes"], {"type": "Opaque"}, id="a login"),
    ],
)
def test_a_refusal_stores_nothing(client, capsys, arguments, existing):
    client.find.return_value = existing
    assert store(*arguments) == 1
    assert not client.create.called
    assert not client.patch_merge.called
    assert VALUE not in "".join(capsys.readouterr())
