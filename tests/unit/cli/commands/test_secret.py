"""`gitops-ctl secret`: which Secret gets the value, and when nothing is stored."""

from base64 import b64decode
from contextlib import nullcontext
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest

from gitops_ctl.api.cisco.iosxe_config import CONFIG_SECRET_TYPE
from gitops_ctl.api.names import ANNOTATION_OWNER_ID, ANNOTATION_PAUSES
from gitops_ctl.api.write_holds import Pause, encode_pauses
from gitops_ctl.cli import session
from gitops_ctl.cli.main import run
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.devices.config.explain.live_config import has_secret_request
from gitops_ctl.kube.resources import IOSXE_CONFIG

VALUE = "correct horse"
PATH = "/api/v1/namespaces/campus/secrets"


def build_config(device, policy, name, key):
    spec = {"deviceRef": {"name": device}, "driftPolicy": policy, "secretRefs": [{"name": name, "key": key}]}
    metadata = {"namespace": "campus", "name": device, "annotations": {ANNOTATION_OWNER_ID: "x/campus/x/site:y"}}
    return {"kind": "IOSXEConfig", "metadata": metadata, "spec": spec}


@pytest.fixture
def client(monkeypatch, tmp_path):
    configs = [
        build_config("access-1", "revert", "nac-secrets", "ENABLE"),
        build_config("access-2", "report", "east", "SNMP"),
        build_config("access-3", "report", "west", "SNMP"),
    ]
    client = AsyncMock(clock=SystemClock())
    client.collect.side_effect = lambda path, keep, **_: SimpleNamespace(
        items=[keep(item) for item in configs if path == IOSXE_CONFIG.path("campus")]
    )
    client.find.return_value = None
    monkeypatch.setattr(session, "connect", lambda _target: nullcontext(client))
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


def test_a_paused_device_is_named_with_the_command_that_resumes_it(client, capsys):
    pauses = encode_pauses([Pause(by="operator", names=("access-1",))])
    client.find.return_value = {"metadata": {"annotations": {ANNOTATION_PAUSES: pauses}}}
    assert store("ENABLE") == 1
    assert "gitops-ctl resume access-1 -n campus" in capsys.readouterr().err


@pytest.mark.parametrize(("stored", "is_owned", "code"), [("eA==", False, 1), ("eA==", True, 0), ("", False, 0)])
def test_a_community_is_replaced_only_once_git_owns_the_present_one(client, stored, is_owned, code):
    config = build_config("access-1", "report", "east", "SNMP")
    config["spec"]["secretRefs"][0]["pointer"] = "/snmp_server/communities/0/name"
    config["metadata"]["generation"] = 1
    config["status"] = {"observedGeneration": 1, "ownership": "record" if is_owned else ""}
    client.collect.side_effect = lambda path, keep, **_: SimpleNamespace(
        items=[keep(config)] if path == IOSXE_CONFIG.path("campus") else []
    )
    client.find.return_value = {"type": CONFIG_SECRET_TYPE, "data": {"SNMP": stored}}

    assert store("SNMP", "--yes") == code
    assert client.patch_merge.called == (code == 0)


def test_only_the_key_of_an_existing_secret_is_set(client):
    client.find.return_value = {"type": CONFIG_SECRET_TYPE, "data": {"OTHER": "eA=="}}
    assert store("SNMP", "--secret", "west") == 0
    path, body = client.patch_merge.call_args_list[0].args
    assert (path, list(body["data"])) == (f"{PATH}/west", ["SNMP"])


@pytest.mark.parametrize(
    ("arguments", "existing"),
    [
        pytest.param(["ENABLE"], None, id="enforced and not confirmed"),
        pytest.param([VALUE, "--yes"], None, id="unknown key"),
        pytest.param(["TACACS_KEY", "--secret", "east"], None, id="new key and not confirmed"),
        pytest.param(["TACACS_KEY", "--yes"], None, id="new key and several Secrets"),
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


def test_each_device_that_uses_the_key_is_asked_to_send_it_after_it_is_stored(client):
    assert store("ENABLE", "--yes") == 0
    assert [call[0] for call in client.method_calls[-2:]] == ["create", "patch_merge"]
    path, body = client.patch_merge.call_args.args
    assert (path, has_secret_request(body)) == (IOSXE_CONFIG.path("campus", "access-1"), True)


def test_a_value_can_be_stored_before_the_commit_that_uses_it(client):
    assert store("TACACS_KEY", "--yes", "--secret", "east") == 0
    body = client.create.call_args.args[1]
    assert (body["metadata"], list(body["data"]), client.patch_merge.called) == (
        {"name": "east"},
        ["TACACS_KEY"],
        False,
    )


def declare_key(client, *encryptions):
    config = build_config("access-1", "report", "nac-secrets", "KEY")
    servers = [{"name": f"s{kind}", "key": "(from secret)", "encryption": kind} for kind in encryptions]
    config["spec"]["source"] = {"inline": {"aaa": {"tacacs": {"servers": servers}}}}
    config["spec"]["secretRefs"] = [
        {"name": "nac-secrets", "key": "KEY", "pointer": f"/aaa/tacacs/servers/{index}/key"}
        for index in range(len(servers))
    ]
    client.collect.side_effect = lambda path, keep, **_: SimpleNamespace(
        items=[keep(config)] if path == IOSXE_CONFIG.path("campus") else []
    )


@pytest.mark.parametrize(
    ("declared", "given", "stored"),
    [
        ("7", "0822455D0A16", "0822455D0A16"),
        ("7", " key 7 0822455D0A16", "0822455D0A16"),
        ("7", "cisco", "00071A150754"),
        ("0", "7 0822455D0A16", "cisco"),
        ("0", "0 0822455D0A16", "0 0822455D0A16"),
        ("0", "0822455D0A16", None),
        ("7", "0822455D0A1", None),
        ("0", "$9$salt$digest", None),
        ("6", "cisco", None),
        ("07", "cisco", None),
    ],
)
def test_a_value_is_stored_in_the_declared_type_or_refused(client, capsys, tmp_path, declared, given, stored):
    declare_key(client, *declared)
    (tmp_path / "value").write_text(given)
    assert store("KEY") == int(stored is None)
    values = [b64decode(call.args[1]["data"]["KEY"]).decode() for call in client.create.call_args_list]
    assert values == ([stored] if stored else [])
    assert given not in "".join(capsys.readouterr())
