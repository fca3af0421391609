"""Jump hosts and SHA-1, against OpenSSH's sshd."""

import asyncio
import base64
import getpass
import os
import signal
import threading
from contextlib import ExitStack, suppress
from dataclasses import replace
from pathlib import Path
from unittest.mock import Mock

import pytest
from click.testing import CliRunner

from gitops_ctl.cli.connection import ClusterTarget, connect
from gitops_ctl.cli.nac.device_access import PASSWORD_VARIABLE, fetch_endpoint
from gitops_ctl.cli.nac.import_command import command
from gitops_ctl.cli.onboard.access import prepare_access
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, GitopsError, ReplyLost, Unavailable
from gitops_ctl.core.system.ports import pick_ports
from gitops_ctl.devices.access.credentials import parse_device_endpoint
from gitops_ctl.devices.access.netconf import ssh
from gitops_ctl.devices.access.netconf.client import NetconfClient, SshEndpoint
from gitops_ctl.devices.access.netconf.ssh import SshConnection
from gitops_ctl.devices.onboarding.cluster_objects import build_cisco_device, decode_secret, plan_login_secrets
from gitops_ctl.devices.onboarding.host_keys import scan_host_keys
from gitops_ctl.devices.onboarding.lists.model import ListedDevice
from gitops_ctl.devices.onboarding.model import AccessOptions, OnboardedDevice
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from tests.support.cluster.listed_cluster import listed_cluster
from tests.support.core.repository.keys import SshKey
from tests.support.core.repository.servers import silent_port
from tests.support.devices.access.netconf_device import QUICK
from tests.support.devices.access.sshd import run_sshd
from tests.support.waiting import until

pytestmark = [pytest.mark.peers, pytest.mark.slow]
AUTHENTICATION = "userauth-request"


@pytest.fixture(scope="module")
def keys(tmp_path_factory):
    place = tmp_path_factory.mktemp("keys")
    return {
        "host": SshKey.generate(place, name="host", type="rsa", bits=2048),
        "user": SshKey.generate(place, name="user", type="rsa", bits=2048),
        "stranger": SshKey.generate(place, name="stranger"),
    }


@pytest.fixture
def start_sshd(tmp_path, keys):
    """Starts an sshd with an RSA host key and further settings, which admits an RSA user key."""
    with ExitStack() as stack:
        yield lambda *settings: stack.enter_context(run_sshd(tmp_path, keys["host"], keys["user"], *settings))


@pytest.fixture
def server():
    with SwitchServer() as made:
        yield made


@pytest.fixture
def switch():
    return SimulatedSwitch("core")


@pytest.fixture
def device(server, switch):
    return server.add(switch)


async def read(endpoint: SshEndpoint, limits=QUICK) -> str:
    """Return the host name. However that ends, no SSH thread of the client is left."""
    before = set(threading.enumerate())
    try:
        async with NetconfClient(limits=limits).session(endpoint) as session:
            return str((await session.get_config("running")).data[0].findtext("{*}hostname"))
    finally:
        assert not [each for each in set(threading.enumerate()) - before if not getattr(each, "server_mode", True)]


class TestJumpHost:
    async def test_a_device_is_read_through_it(self, start_sshd, device):
        jump = start_sshd("AllowTcpForwarding local", f"PermitOpen *:{device.port}", "ForceCommand /usr/sbin/nologin")
        assert await read(replace(device, jump_host=jump.endpoint)) == "core"
        assert f"target 127.0.0.1 port {device.port}" in jump.log.read_text()

    async def test_another_host_key_gets_no_login(self, start_sshd, device, switch):
        jump = start_sshd()
        stranger = tuple(replace(key, blob=key.blob[:-1] + b"\0") for key in jump.endpoint.host_keys)
        with pytest.raises(BlockedError, match=r"^the jump host 127\.0\.0\.1 presented") as raised:
            await read(replace(device, jump_host=replace(jump.endpoint, host_keys=stranger)))
        assert (raised.value.code, raised.value.subject) == (ErrorCode.DEVICE_HOST_KEY_REFUSED, "core")
        assert AUTHENTICATION not in jump.log.read_text()
        assert not switch.requests

    async def test_the_key_of_the_device_behind_it_is_pinned_too(self, start_sshd, device):
        with SwitchServer() as other, pytest.raises(BlockedError, match=r"^the device presented") as raised:
            await read(replace(device, port=other.add(SimulatedSwitch("x")).port, jump_host=start_sshd().endpoint))
        assert raised.value.code is ErrorCode.DEVICE_HOST_KEY_REFUSED

    async def test_a_rejected_login_names_its_hop(self, start_sshd, device, keys):
        jump = start_sshd().endpoint
        stranger = replace(jump.login, private_key=keys["stranger"].path.read_text())
        wrong = {
            "the jump host": replace(device, jump_host=replace(jump, login=stranger)),
            "the device": replace(device, jump_host=jump, login=replace(device.login, password="wrong")),
        }
        for hop, endpoint in wrong.items():
            with pytest.raises(BlockedError, match=f"^{hop}") as raised:
                await read(endpoint)
            assert raised.value.code is ErrorCode.DEVICE_CREDENTIAL_REFUSED

    @pytest.mark.slow
    async def test_a_closed_or_silent_port_names_its_hop(self, start_sshd, device):
        jump, (closed,) = start_sshd().endpoint, pick_ports(1)
        with silent_port() as silent:
            wrong = {
                "^the jump host 127.0.0.1: cannot connect": replace(device, jump_host=replace(jump, port=closed)),
                "^the jump host 127.0.0.1: no SSH": replace(device, jump_host=replace(jump, port=silent)),
                f"^the jump host .* cannot connect to port {closed}": replace(device, jump_host=jump, port=closed),
                "^the device behind the jump host .* no SSH": replace(device, jump_host=jump, port=silent),
            }
            for hop, endpoint in wrong.items():
                with pytest.raises(Unavailable, match=hop):
                    await read(endpoint, replace(QUICK, hello_s=2) if "no SSH" in hop else QUICK)

    @pytest.mark.parametrize("setting", ["AllowTcpForwarding no", "PermitOpen 127.0.0.1:1"])
    async def test_without_forwarding_the_device_is_not_tried_directly(self, start_sshd, device, switch, setting):
        with pytest.raises(Unavailable, match="does not allow forwarding"):
            await read(replace(device, jump_host=start_sshd(setting).endpoint))
        assert not switch.requests

    async def test_its_loss_in_a_request_is_a_lost_reply(self, start_sshd, device, switch, monkeypatch):
        jump, asked, done = start_sshd(), threading.Event(), threading.Event()

        def hold_the_read(request):
            if request == "get-config":
                asked.set()
                done.wait(60)

        monkeypatch.setattr(switch, "take_fault", lambda request, *_: hold_the_read(request))
        reading = asyncio.create_task(read(replace(device, jump_host=jump.endpoint)))
        assert await asyncio.to_thread(asked.wait, 60)
        for pid in list_descendants(jump.pid):
            with suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        try:
            with pytest.raises(ReplyLost, match="jump host"):
                await reading
        finally:
            done.set()

    @pytest.mark.slow
    async def test_a_device_that_stops_answering_behind_it_ends_the_connection(self, start_sshd, monkeypatch):
        monkeypatch.setattr(ssh, "_KEEPALIVE_S", 0.1)
        monkeypatch.setattr(ssh, "_SILENCE_S", 1)
        device = start_sshd()
        connection = SshConnection(replace(device.endpoint, jump_host=start_sshd().endpoint), tcp_s=20, step_s=20)
        with ExitStack() as stack:
            stack.callback(connection.abort)
            transport = connection.open()

            def count_keepalives():
                assert transport.is_active()
                return device.log.read_text().count("keepalive@openssh.com")

            await until(count_keepalives, holds=lambda count: count >= 12)
            for pid in list_descendants(device.pid):
                os.kill(pid, signal.SIGSTOP)
                stack.callback(os.kill, pid, signal.SIGCONT)
            transport.join(60)
            assert "keepalives" in str(transport.get_exception())

    async def test_it_never_gets_sha1(self, start_sshd, device):
        jump = start_sshd("HostKeyAlgorithms ssh-rsa").endpoint
        with pytest.raises(BlockedError, match=r"^the jump host") as raised:
            await read(replace(device, jump_host=jump, allow_sha1=True))
        assert raised.value.code is ErrorCode.SSH_SHA1_REQUIRED

    def test_nac_import_takes_it_from_options(self, start_sshd, server, device, keys, tmp_path):
        jump = start_sshd()
        (tmp_path / "pins").write_bytes(jump.secret["known_hosts"] + server.build_credentials()["known_hosts"])
        arguments = ["--device=core", "--address=127.0.0.1", f"--port={device.port}", f"--username={server.username}"]
        arguments += [f"--known-hosts={tmp_path / 'pins'}", f"--jump-private-key={keys['user'].path}"]
        arguments += [f"--jump-host={getpass.getuser()}@127.0.0.1:{jump.endpoint.port}"]
        result = CliRunner().invoke(command, arguments, env={PASSWORD_VARIABLE: server.password})
        assert "hostname: core" in result.stdout, result.exception
        assert f"target 127.0.0.1 port {device.port}" in jump.log.read_text()

    def test_onboard_fetches_host_keys_through_it_and_declares_it(self, start_sshd, server, device, keys, tmp_path):
        jump, listed = start_sshd(), OnboardedDevice(ListedDevice("core", "127.0.0.1", device.port, "", (), ""))
        (tmp_path / "pins").write_bytes(jump.secret["known_hosts"] + server.build_credentials()["known_hosts"])
        options = AccessOptions(
            known_hosts=tmp_path / "pins",
            username=server.username,
            private_key=keys["stranger"].path,
            jump_host=f"{getpass.getuser()}@127.0.0.1:{jump.endpoint.port}",
            jump_private_key=keys["user"].path,
            confirmed=True,
        )
        prepare_access([listed], options, {})
        assert f"target 127.0.0.1 port {device.port}" in jump.log.read_text()
        listed.facts = Mock(serial="FOC1", coverage=Mock(text_only=()))
        secrets = {
            item["metadata"]["name"]: decode_secret(item) for item in plan_login_secrets([listed], {}, namespace="n")
        }
        spec = build_cisco_device(listed, "n")["spec"]
        logins = (secrets[part["credentialSecretRef"]["name"]] for part in (spec, spec["jumpHost"]))
        stored = parse_device_endpoint(spec, *logins, name="core")
        assert (stored.host_keys, stored.jump_host) == (device.host_keys, replace(jump.endpoint, name="core"))

    async def test_nac_import_takes_it_from_the_cisco_device(self, start_sshd, server, device, tmp_path):
        jump = start_sshd()
        spec = {"address": "127.0.0.1", "netconfPort": device.port, "credentialSecretRef": {"name": "login"}}
        spec["jumpHost"] = {"address": "127.0.0.1", "port": jump.endpoint.port, "credentialSecretRef": {"name": "jump"}}
        reads = {"/apis/cisco.vk/v1alpha1/namespaces/net/ciscodevices/core": {"spec": spec}}
        for name, data in {"login": server.build_credentials(), "jump": jump.secret}.items():
            encoded = {key: base64.b64encode(value).decode() for key, value in data.items()}
            reads[f"/api/v1/namespaces/net/secrets/{name}"] = {"data": encoded}
        with listed_cluster(tmp_path, {}, reads=reads) as kubeconfig:
            async with connect(ClusterTarget(kubeconfig, "", "net")) as client:
                endpoint = await fetch_endpoint(client, "core", namespace="net")
        assert endpoint == replace(device, jump_host=replace(jump.endpoint, name="core"))


def list_descendants(pid: int) -> list[int]:
    children = map(int, Path(f"/proc/{pid}/task/{pid}/children").read_text().split())
    return [each for child in children for each in (*list_descendants(child), child)]


def log_in(endpoint: SshEndpoint) -> str:
    """Return the algorithm that the server signed with."""
    connection = SshConnection(endpoint, tcp_s=QUICK.tcp_s, step_s=QUICK.hello_s)
    try:
        transport = connection.open()
        assert transport.is_authenticated()
        return str(transport.host_key_type)
    finally:
        connection.abort()


class TestSha1:
    @pytest.mark.parametrize(
        "settings",
        [
            ("HostKeyAlgorithms ssh-rsa",),
            ("KexAlgorithms diffie-hellman-group14-sha1",),
            ("KexAlgorithms diffie-hellman-group-exchange-sha1",),
            (
                "HostKeyAlgorithms ssh-rsa",
                "KexAlgorithms diffie-hellman-group14-sha1",
                "PubkeyAcceptedAlgorithms ssh-rsa",
            ),
        ],
        ids=["signature", "group 14", "group exchange", "everything"],
    )
    def test_it_is_named_and_works_only_with_the_opt_in(self, start_sshd, settings):
        sshd = start_sshd(*settings)
        for _ in range(2):  # The opt-in of one connection must not reach the next.
            with pytest.raises(BlockedError) as raised:
                log_in(sshd.endpoint)
            assert raised.value.code is ErrorCode.SSH_SHA1_REQUIRED
            assert all(setting.split()[1] in raised.value.message for setting in settings)
            assert log_in(replace(sshd.endpoint, allow_sha1=True))

    def test_onboard_fetches_its_host_key_only_with_the_opt_in(self, start_sshd):
        sshd = start_sshd("HostKeyAlgorithms ssh-rsa")
        unknown = [replace(sshd.endpoint, host_keys=(), allow_sha1=allow) for allow in (False, True)]
        refused, key = scan_host_keys(unknown, parallel=1, progress=Mock())
        assert (refused.code, (key,)) == (ErrorCode.SSH_SHA1_REQUIRED, sshd.endpoint.host_keys)
        assert AUTHENTICATION not in sshd.log.read_text()

    def test_the_opt_in_prefers_sha2(self, start_sshd):
        sshd = start_sshd(
            "HostKeyAlgorithms ssh-rsa,rsa-sha2-256",
            "KexAlgorithms diffie-hellman-group14-sha1,diffie-hellman-group14-sha256",
        )
        assert log_in(replace(sshd.endpoint, allow_sha1=True)) == "rsa-sha2-256"
        assert "kex: algorithm: diffie-hellman-group14-sha256" in sshd.log.read_text()

    def test_the_opt_in_still_pins_the_key(self, start_sshd):
        sshd = start_sshd("HostKeyAlgorithms ssh-rsa")
        stranger = tuple(replace(key, blob=key.blob[:-1] + b"\0") for key in sshd.endpoint.host_keys)
        with pytest.raises(BlockedError) as raised:
            log_in(replace(sshd.endpoint, allow_sha1=True, host_keys=stranger))
        assert raised.value.code is ErrorCode.DEVICE_HOST_KEY_REFUSED
        assert AUTHENTICATION not in sshd.log.read_text()

    def test_the_1024_bit_group_is_named_and_never_used(self, start_sshd):
        sshd = start_sshd("KexAlgorithms diffie-hellman-group1-sha1")
        with pytest.raises(Unavailable, match="diffie-hellman-group1-sha1"):
            log_in(replace(sshd.endpoint, allow_sha1=True))

    def test_nac_import_has_the_opt_in(self, start_sshd, keys, tmp_path):
        sshd = start_sshd("HostKeyAlgorithms ssh-rsa")
        (tmp_path / "pins").write_bytes(sshd.secret["known_hosts"])
        arguments = ["--device=core", "--address=127.0.0.1", f"--port={sshd.endpoint.port}"]
        arguments += [f"--username={getpass.getuser()}", f"--private-key={keys['user'].path}"]
        arguments += [f"--known-hosts={tmp_path / 'pins'}"]
        for flags, is_admitted in (((), False), (("--allow-ssh-sha1",), True)):
            error = CliRunner().invoke(command, [*arguments, *flags]).exception
            assert isinstance(error, GitopsError)  # This sshd has no NETCONF.
            assert (error.code is not ErrorCode.SSH_SHA1_REQUIRED) is is_admitted
            assert ("Accepted publickey" in sshd.log.read_text()) is is_admitted
