"""Loading kubeconfigs and in-cluster credentials, without leaking a secret to disk or into a message."""

import asyncio
import base64
import json
import os
import ssl
import sys
from pathlib import Path
from typing import Any

import pytest
import yaml
from cryptography.hazmat.primitives import serialization

from gitops_ctl.core.errors import BlockedError, Refused
from gitops_ctl.kube.config import ClusterConfig, load_cluster, load_remote_cluster
from gitops_ctl.kube.exec_credential import run_exec_plugin
from gitops_ctl.kube.kubeconfig import resolve_proxy
from tests.support.clocks import JumpingClock
from tests.support.kube.pki import a_certificate

pytestmark = pytest.mark.ci

API = "client.authentication.k8s.io/v1"


def a_kubeconfig(*, user: dict[str, Any] | None = None, cluster: dict[str, Any] | None = None) -> dict[str, Any]:
    return {
        "apiVersion": "v1",
        "kind": "Config",
        "current-context": "lab",
        "contexts": [{"name": "lab", "context": {"cluster": "c", "user": "u"}}],
        "clusters": [{"name": "c", "cluster": {"server": "https://192.0.2.1:6443", **(cluster or {})}}],
        "users": [{"name": "u", "user": {"token": "s3cr3t"} if user is None else user}],
    }


def written(tmp_path: Path, obj: dict[str, Any]) -> Path:
    path = tmp_path / "kubeconfig"
    path.write_text(yaml.dump(obj))
    return path


def a_plugin(tmp_path: Path, code: str) -> dict[str, Any]:
    path = tmp_path / "plugin.py"
    path.write_text(code)
    return {"exec": {"apiVersion": API, "command": sys.executable, "args": [str(path)]}}


def credential(**status: str) -> str:
    return f"print({json.dumps({'apiVersion': API, 'kind': 'ExecCredential', 'status': status})!r})"


async def test_a_token_and_a_server_make_a_cluster(tmp_path: Path) -> None:
    config = await load_cluster(written(tmp_path, a_kubeconfig()), allow_exec=False)
    assert config.host == "https://192.0.2.1:6443"
    assert config.credentials.authorization == "Bearer s3cr3t"
    assert config.tls is not None
    assert config.tls.minimum_version >= ssl.TLSVersion.TLSv1_2
    assert "s3cr3t" not in repr(config)


async def test_embedded_certificates_are_used_and_touch_no_disk(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("tempfile.tempdir", str(tmp_path / "nowhere"))
    certificate, key = a_certificate("client")
    b64 = {"cert": base64.b64encode(certificate).decode(), "key": base64.b64encode(key).decode()}
    user = {"client-certificate-data": b64["cert"], "client-key-data": b64["key"]}
    obj = a_kubeconfig(user=user, cluster={"certificate-authority-data": b64["cert"]})
    for _ in range(2):  # the same content once more: nothing may be remembered about its file
        config = await load_cluster(written(tmp_path, obj), allow_exec=False)
    assert config.tls is not None
    assert [entry["subject"] for entry in config.tls.get_ca_certs()] == [((("commonName", "client"),),)]


async def test_files_beside_the_kubeconfig_are_found(tmp_path: Path) -> None:
    certificate, key = a_certificate("client")
    (tmp_path / "c.crt").write_bytes(certificate)
    (tmp_path / "c.key").write_bytes(key)
    obj = a_kubeconfig(
        user={"client-certificate": "c.crt", "client-key": "c.key"}, cluster={"certificate-authority": "c.crt"}
    )
    config = await load_cluster(written(tmp_path, obj), allow_exec=False)
    assert config.credentials.authorization == ""


async def test_another_context_can_be_chosen_and_a_missing_one_is_named(tmp_path: Path) -> None:
    obj = a_kubeconfig()
    obj["contexts"].append({"name": "other", "context": {"cluster": "c2", "user": "u"}})
    obj["clusters"].append(
        {"name": "c2", "cluster": {"server": "https://192.0.2.2", "tls-server-name": "api.example.net"}}
    )
    config = await load_cluster(written(tmp_path, obj), "other", allow_exec=False)
    assert (config.host, config.server_name) == ("https://192.0.2.2", "api.example.net")
    with pytest.raises(Refused, match="nowhere"):
        await load_cluster(written(tmp_path, obj), "nowhere", allow_exec=False)


async def test_the_manager_starts_no_program_of_a_kubeconfig(tmp_path: Path) -> None:
    marker = tmp_path / "ran"
    obj = a_kubeconfig(user=a_plugin(tmp_path, f"open({str(marker)!r}, 'w')"))
    with pytest.raises(Refused, match="not allowed"):
        await load_cluster(written(tmp_path, obj), allow_exec=False)
    assert not marker.exists()


async def test_the_command_line_runs_the_plugin_and_reads_it_again_before_the_token_ends(tmp_path: Path) -> None:
    counter = tmp_path / "n"
    code = (
        f"import json, pathlib\np = pathlib.Path({str(counter)!r})\nn = len(p.read_text()) if p.exists() else 0\n"
        "p.write_text('x' * (n + 1))\n"
        f"print(json.dumps({{'apiVersion': {API!r}, 'kind': 'ExecCredential', 'status': "
        "{'token': f't{n}', 'expirationTimestamp': '2026-01-01T01:16:40Z'}}))"
    )
    clock = JumpingClock()  # its wall clock says 00:16:40
    obj = a_kubeconfig(user=a_plugin(tmp_path, code))
    config = await load_cluster(written(tmp_path, obj), allow_exec=True, clock=clock)
    assert config.credentials.authorization == "Bearer t0"
    assert config.credentials.due_s - clock.now_s == 3600 - 60
    await config.credentials.renew(now_s=clock.now_s, used="Bearer t0")
    assert config.credentials.authorization == "Bearer t1"
    await config.credentials.renew(now_s=clock.now_s, used="Bearer t0")
    assert config.credentials.authorization == "Bearer t1"


async def test_a_plugin_that_hangs_and_fills_its_error_stream_is_killed_at_the_limit(tmp_path: Path) -> None:
    pid = tmp_path / "pid"
    code = (
        f"import os, sys, time\nopen({str(pid)!r}, 'w').write(str(os.getpid()))\n"
        "sys.stderr.write('x' * 1_000_000)\nsys.stderr.flush()\ntime.sleep(600)"
    )
    with pytest.raises(BlockedError, match="within 1 s"):
        await run_exec_plugin(a_plugin(tmp_path, code)["exec"], limit_s=1)
    with pytest.raises(ProcessLookupError):
        os.kill(int(pid.read_text()), 0)


@pytest.mark.parametrize(
    "code",
    ["import sys; sys.exit('token=s3cr3t')", "print('no json')", credential(), "print('x' * 2_000_000)"],
    ids=["fails", "no json", "no credential", "too long"],
)
async def test_a_plugin_that_gives_no_credential_is_one_clear_error(tmp_path: Path, code: str) -> None:
    with pytest.raises(BlockedError) as caught:
        await run_exec_plugin(a_plugin(tmp_path, code)["exec"])
    assert sys.executable in caught.value.message
    assert "s3cr3t" not in caught.value.message


async def test_a_plugin_that_does_not_exist_is_named() -> None:
    with pytest.raises(BlockedError, match="no-such-program"):
        await run_exec_plugin({"apiVersion": API, "command": "/no-such-program"})


@pytest.mark.parametrize(
    ("user", "cluster"),
    [
        ({"exec": {"command": "x", "apiVersion": API}}, {}),
        ({"auth-provider": {"name": "oidc"}}, {}),
        ({"tokenFile": "/etc/passwd"}, {}),
        ({"client-certificate": "/etc/passwd"}, {}),
        ({"client-key": "/etc/passwd"}, {}),
        ({}, {"certificate-authority": "/etc/passwd"}),
        ({}, {"insecure-skip-tls-verify": True}),
        ({}, {"server": "http://192.0.2.1"}),
    ],
    ids=["exec", "auth-provider", "tokenFile", "client-certificate", "client-key", "ca file", "no verify", "http"],
)
async def test_the_kubeconfig_of_a_remote_cluster_may_be_nothing_but_data(
    user: dict[str, Any], cluster: dict[str, Any]
) -> None:
    with pytest.raises(Refused):
        await load_remote_cluster(yaml.dump(a_kubeconfig(user=user, cluster=cluster)).encode())


async def test_also_the_unused_users_of_a_remote_kubeconfig_are_checked() -> None:
    obj = a_kubeconfig()
    obj["users"].append({"name": "other", "user": {"exec": {"command": "x"}}})
    with pytest.raises(Refused, match="exec"):
        await load_remote_cluster(yaml.dump(obj).encode())


async def test_a_remote_cluster_with_a_token_is_accepted() -> None:
    config = await load_remote_cluster(yaml.dump(a_kubeconfig()).encode())
    assert isinstance(config, ClusterConfig)
    assert config.credentials.authorization == "Bearer s3cr3t"


@pytest.mark.parametrize(
    "data",
    [
        b"[",
        b"- a",
        b"x" * 2_000_000,
        b"{}",
        b"!!python/object/apply:os.system [id]",
        yaml.dump(
            {**a_kubeconfig(), "users": [{"name": "u", "user": {"token": "s3cr3t"}, "x": 1}, {"user": 3}]}
        ).encode(),
        yaml.dump({**a_kubeconfig(), "clusters": "s3cr3t"}).encode(),
    ],
    ids=["syntax", "list", "large", "empty", "tag", "odd user", "odd clusters"],
)
async def test_H22_what_is_no_kubeconfig_is_refused_without_its_content(data: bytes) -> None:
    with pytest.raises(Refused) as caught:
        await load_remote_cluster(data)
    assert "s3cr3t" not in str(caught.value)


async def test_no_kubeconfig_at_all_is_said_with_its_path(tmp_path: Path) -> None:
    with pytest.raises(BlockedError, match="nothing-here"):
        await load_cluster(tmp_path / "nothing-here", allow_exec=False)


async def test_in_a_pod_the_token_is_read_again_by_the_boot_clock(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    certificate, _ = a_certificate("ca")
    (tmp_path / "token").write_text("first")
    (tmp_path / "ca.crt").write_bytes(certificate)
    monkeypatch.delenv("KUBECONFIG", raising=False)
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("KUBERNETES_SERVICE_HOST", "2001:db8::1")
    monkeypatch.setenv("KUBERNETES_SERVICE_PORT", "443")
    monkeypatch.setattr("gitops_ctl.kube.config._POD_FILES", tmp_path)
    clock = JumpingClock()
    config = await load_cluster(None, allow_exec=False, clock=clock)
    assert config.host == "https://[2001:db8::1]:443"
    assert config.credentials.authorization.split() == ["Bearer", "first"]
    assert config.credentials.due_s == clock.now_s + 60
    (tmp_path / "token").write_text("second")
    await config.credentials.renew(now_s=clock.now_s, used=config.credentials.authorization)
    assert config.credentials.authorization.split() == ["Bearer", "second"]


@pytest.mark.slow
def test_the_client_library_is_not_imported_before_it_is_needed() -> None:
    code = "import sys, gitops_ctl.kube.client, gitops_ctl.kube.runtime.informer; print('kubernetes' in sys.modules)"

    async def run() -> bytes:
        process = await asyncio.create_subprocess_exec(sys.executable, "-c", code, stdout=asyncio.subprocess.PIPE)
        out, _ = await process.communicate()
        return out

    assert asyncio.run(run()).strip() == b"False"


@pytest.mark.parametrize(
    ("text", "said"),
    [
        ("a: &a [x]\nusers: [{name: *a, user: {exec: {}}}]", "alias"),
        ("%TAG ! tag:example.net,2026:\n---\na: b", "directive"),
        ("a: !!int 1:1", "tag"),
        ("- " * 450_000 + "x", "nested"),
        ("[" * 100 + "]" * 100, "nested"),
        ("a: [" + "b," * 100_000 + "]", "too many"),
        ("current-context: 1" + ":1" * 100_000, "no context '1:1:1"),
        ("users: [{name: [a], user: {exec: {}}}]", "needs a name"),
        ("users: [{name: a, user: {token: [b]}}]", "token of user 'a' is not a string"),
    ],
    ids=["alias", "directive", "tag", "blocks", "brackets", "entries", "base 60", "name", "token"],
)
async def test_a_kubeconfig_of_a_secret_cannot_make_much_work_of_few_bytes(text: str, said: str) -> None:
    with pytest.raises(Refused, match=said) as caught:
        await load_remote_cluster(text.encode())
    assert len(caught.value.message) < 300


async def test_nobody_is_asked_for_the_passphrase_of_a_key() -> None:
    certificate, key = a_certificate("client")
    locked = serialization.load_pem_private_key(key, None).private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.BestAvailableEncryption(b"x")
    )
    pair = {"client-certificate-data": certificate, "client-key-data": locked}
    user = {name: base64.b64encode(data).decode() for name, data in pair.items()}
    with pytest.raises(Refused, match="encrypted"):
        await load_remote_cluster(yaml.dump(a_kubeconfig(user=user)).encode())


async def test_of_several_files_the_first_that_says_something_wins_also_in_a_pod(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    production = {
        **a_kubeconfig(user={"token": "other"}),
        "current-context": "production",
        "contexts": [{"name": "production", "context": {"cluster": "p", "user": "u"}}],
        "clusters": [{"name": "p", "cluster": {"server": "https://192.0.2.9"}}],
    }
    files = {"empty": "", "unset": 'current-context: ""', "lab": yaml.dump(a_kubeconfig()), "p": yaml.dump(production)}
    for name, text in files.items():
        (tmp_path / name).write_text(text)
    monkeypatch.setenv("KUBECONFIG", os.pathsep.join(str(tmp_path / name) for name in ("missing", *files)))
    monkeypatch.setenv("KUBERNETES_SERVICE_HOST", "192.0.2.7")
    config = await load_cluster(None, allow_exec=False)
    assert (config.host, config.credentials.authorization) == ("https://192.0.2.1:6443", "Bearer s3cr3t")


async def test_the_kubeconfig_at_home_comes_before_the_pod(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / ".kube").mkdir()
    (tmp_path / ".kube" / "config").write_text(yaml.dump(a_kubeconfig()))
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.delenv("KUBECONFIG", raising=False)
    monkeypatch.setenv("KUBERNETES_SERVICE_HOST", "192.0.2.7")
    assert (await load_cluster(None, allow_exec=False)).host == "https://192.0.2.1:6443"


@pytest.mark.parametrize(
    "member",
    [
        {"as": "reader"},
        {"as-uid": "7"},
        {"as-groups": ["readers"]},
        {"as-user-extra": {"scopes": ["read"]}},
        {"auth-provider": {"name": "azure"}},
    ],
    ids=lambda member: next(iter(member)),
)
async def test_a_user_who_would_be_somebody_else_for_kubectl_is_refused(tmp_path: Path, member: dict[str, Any]) -> None:
    path = written(tmp_path, a_kubeconfig(user={"token": "s3cr3t", **member}))
    with pytest.raises(Refused, match=next(iter(member))):
        await load_cluster(path, allow_exec=True)
    with pytest.raises(Refused, match=next(iter(member))):
        await load_remote_cluster(path.read_bytes())


async def test_empty_members_say_nothing_and_a_token_comes_before_the_plugin(tmp_path: Path) -> None:
    user = {"token": "s3cr3t", "as-user-extra": {}, "as": None, "exec": {"command": "/no-such-program"}}
    config = await load_cluster(written(tmp_path, a_kubeconfig(user=user)), allow_exec=True)
    assert config.credentials.authorization == "Bearer s3cr3t"


async def test_a_token_file_is_read_again_and_the_last_token_outlasts_its_absence(tmp_path: Path) -> None:
    (tmp_path / "token").write_text("first\n")
    credentials = (
        await load_cluster(written(tmp_path, a_kubeconfig(user={"tokenFile": "token"})), allow_exec=False)
    ).credentials
    (tmp_path / "token").write_text("second\n")
    await credentials.renew(now_s=0.0, used="Bearer first")
    assert credentials.authorization == "Bearer second"
    (tmp_path / "token").unlink()
    await credentials.renew(now_s=0.0, used="Bearer second")
    assert credentials.authorization == "Bearer second"


def a_script(tmp_path: Path, lines: str) -> dict[str, Any]:
    response = json.dumps({"apiVersion": API, "kind": "ExecCredential", "status": {"token": "t"}})
    (tmp_path / "login").write_text(f"#!/bin/sh\ncd {tmp_path}\n{lines}\necho '{response}'\n")
    (tmp_path / "login").chmod(0o755)
    return {"apiVersion": API, "command": "./login"}


async def test_a_plugin_is_found_beside_its_kubeconfig_is_told_the_cluster_and_is_heard(
    tmp_path: Path, capfd: pytest.CaptureFixture[str]
) -> None:
    plugin = a_script(tmp_path, 'echo "$KUBERNETES_EXEC_INFO" > info; echo "enter the code ABCD" >&2')
    extensions = [{"name": "client.authentication.k8s.io/exec", "extension": {"audience": "lab"}}]
    obj = a_kubeconfig(user={"exec": {**plugin, "provideClusterInfo": True}}, cluster={"extensions": extensions})
    await load_cluster(written(tmp_path, obj), allow_exec=True)
    reported = json.loads((tmp_path / "info").read_text())["spec"]["cluster"]
    assert reported == {"server": "https://192.0.2.1:6443", "config": {"audience": "lab"}}
    assert "ABCD" in capfd.readouterr().err


async def test_a_helper_that_a_plugin_leaves_behind_is_not_waited_for(tmp_path: Path) -> None:
    plugin = {**a_script(tmp_path, "tail -f /dev/null & echo $! > pid"), "command": str(tmp_path / "login")}
    try:
        assert await run_exec_plugin(plugin) == {"token": "t"}
    finally:
        os.kill(int((tmp_path / "pid").read_text()), 9)


@pytest.mark.parametrize(
    ("mode", "terminal", "reported"), [("Always", True, True), ("Never", True, False), ("", False, False)]
)
async def test_a_plugin_may_ask_at_a_terminal_unless_its_section_says_never(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, mode: str, terminal: bool, reported: bool
) -> None:
    monkeypatch.setattr("os.isatty", lambda _: terminal)
    plugin = a_script(tmp_path, 'echo "$KUBERNETES_EXEC_INFO" > info')
    await run_exec_plugin({**plugin, "command": str(tmp_path / "login"), "interactiveMode": mode})
    assert json.loads((tmp_path / "info").read_text())["spec"] == {"interactive": reported}


@pytest.mark.parametrize(
    ("server", "no_proxy", "is_direct"),
    [
        ("https://api.example.net", "", False),
        ("https://api.example.net", "other.example.net,ample.net,api.example.net:8443", False),
        ("https://api.example.net", "a, .example.net", True),
        ("https://api.example.net", "*.example.net", True),
        ("https://api.example.net:6443", "api.example.net:6443", True),
        ("https://api.example.net", "*", True),
        ("https://192.0.2.1", "192.0.2.0/24", True),
        ("https://[2001:db8::1]", "192.0.2.0/24", False),
        ("https://127.0.0.1:6443", "", True),
        ("https://localhost", "", True),
        ("http://api.example.net", "", True),
    ],
)
def test_the_proxy_of_the_environment_is_used_as_kubectl_does(server: str, no_proxy: str, is_direct: bool) -> None:
    environment = {"HTTPS_PROXY": "proxy.example.net:3128", "no_proxy": no_proxy}
    assert resolve_proxy({"server": server}, environment=environment) == (
        None if is_direct else "http://proxy.example.net:3128"
    )


async def test_the_proxy_of_the_environment_is_for_files_only_and_must_speak_http(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("HTTPS_PROXY", "http://proxy.example.net:3128")
    monkeypatch.setenv("NO_PROXY", "example.net")
    path = written(tmp_path, a_kubeconfig())
    assert (await load_cluster(path, allow_exec=True)).proxy == "http://proxy.example.net:3128"
    assert (await load_remote_cluster(path.read_bytes())).proxy is None
    with pytest.raises(Refused, match="socks5"):
        await load_cluster(
            written(tmp_path, a_kubeconfig(cluster={"proxy-url": "socks5://192.0.2.3"})), allow_exec=True
        )
