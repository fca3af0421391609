"""A rejected certificate is distinguished from a machine that is down, and the error names the rejecting side."""

import os
import socket
import tempfile
from collections.abc import Awaitable, Callable
from pathlib import Path

import pytest
from cryptography.x509.oid import ExtendedKeyUsageOID

from gitops_ctl.clusters.talos.client import TalosClient
from gitops_ctl.clusters.talos.errors import ConfigRefused, MachineUnreachable, TlsRefused
from gitops_ctl.clusters.talos.machine_config import set_kube_proxy_mode
from gitops_ctl.clusters.talos.talosconfig import parse_talosconfig
from gitops_ctl.core.clock import SystemClock
from tests.support.clocks import ShiftedClock
from tests.support.clusters.talos.configs import machine_config
from tests.support.clusters.talos.harness import (
    IMAGE,
    MachineHarness,
    control_plane_machine,
    machine_harness,
    one_control_plane,
)
from tests.support.clusters.talos.pki import TalosPki

pytestmark = [pytest.mark.peers, pytest.mark.slow]
__all__ = ["control_plane_machine", "one_control_plane"]

SERVER, CLIENT = ExtendedKeyUsageOID.SERVER_AUTH, ExtendedKeyUsageOID.CLIENT_AUTH


async def _version(client: TalosClient) -> None:
    await client.version()


async def refusal(
    harness: MachineHarness,
    talosconfig: bytes,
    *,
    call: Callable[[TalosClient], Awaitable[None]] = _version,
    **members: object,
) -> str:
    """Return why the connection is rejected when `call` is made on it."""
    async with harness.client(talosconfig, **members) as client:  # type: ignore[arg-type]
        with pytest.raises(TlsRefused) as caught:
            await call(client)
    return caught.value.message


@pytest.mark.parametrize("elliptic", [False, True], ids=["ed25519", "p256"])
async def test_certificates_of_both_kinds_are_accepted(tmp_path: Path, elliptic: bool):
    for harness in machine_harness(tmp_path, elliptic=elliptic):
        async with harness.client() as client:
            assert await client.version() == "v1.14.0"


async def test_a_machine_of_another_authority_is_refused(control_plane_machine: MachineHarness, tmp_path: Path):
    harness = control_plane_machine
    talosconfig = harness.pki.talosconfig(trusting=TalosPki(tmp_path / "other"))
    assert "the certificate of the machine is not accepted" in await refusal(harness, talosconfig)


async def test_a_client_certificate_of_another_authority_is_refused(
    control_plane_machine: MachineHarness, tmp_path: Path
):
    harness = control_plane_machine
    talosconfig = TalosPki(tmp_path / "other").talosconfig(trusting=harness.pki)
    assert "client certificate" in await refusal(harness, talosconfig)


async def test_a_certificate_for_another_host_is_refused(control_plane_machine: MachineHarness):
    port = control_plane_machine.machine.address.rpartition(":")[2]
    message = await refusal(control_plane_machine, b"", address=f"localhost:{port}")
    assert "hostname mismatch" in message.lower()


async def test_an_expired_client_certificate_is_reported_before_anything_is_sent(control_plane_machine: MachineHarness):
    harness = control_plane_machine
    assert "of the talosconfig expired at" in await refusal(harness, harness.pki.talosconfig(expired=True))
    assert "of the talosconfig expired at" in await refusal(harness, b"", clock=ShiftedClock(wall_s=2 * 24 * 3600))


@pytest.mark.parametrize("usages", [(SERVER,), (CLIENT, SERVER)], ids=["server", "both"])
async def test_a_certificate_that_is_not_for_clients_alone_is_refused(control_plane_machine: MachineHarness, usages):
    message = await refusal(control_plane_machine, control_plane_machine.pki.talosconfig(usages=usages))
    assert "client certificate" in message


async def test_a_server_that_does_not_agree_on_http2_is_refused(control_plane_machine: MachineHarness):
    control_plane_machine.machine.offer_alpn(False)
    assert "no ALPN" in await refusal(control_plane_machine, b"")


async def test_a_server_without_tls_is_refused(control_plane_machine: MachineHarness):
    """The machine's control port speaks plain HTTP."""
    harness = control_plane_machine
    message = await refusal(harness, b"", address=harness.machine.admin_address)
    assert message


async def test_a_refused_certificate_never_looks_like_a_lost_apply(
    control_plane_machine: MachineHarness, tmp_path: Path
):
    harness = control_plane_machine
    talosconfig = TalosPki(tmp_path / "other").talosconfig(trusting=harness.pki)
    base = machine_config(form="document", image=IMAGE)

    async def apply(client: TalosClient) -> None:
        desired = set_kube_proxy_mode(base, mode="replaced", contract="v1.14", role="controlplane")
        await client.apply_configuration(desired, dry_run=False)

    assert "client certificate" in await refusal(harness, talosconfig, call=apply)
    assert harness.machine.applies == []


async def test_a_port_where_nobody_listens_is_a_machine_that_is_down(tmp_path: Path):
    with socket.create_server(("127.0.0.1", 0)) as holder:
        port = holder.getsockname()[1]
    config = parse_talosconfig(TalosPki(tmp_path).talosconfig())
    async with TalosClient.connect(f"127.0.0.1:{port}", talosconfig=config, clock=SystemClock()) as client:
        with pytest.raises(MachineUnreachable, match="refused"):
            await client.version()


def test_an_address_that_is_none_is_refused(tmp_path: Path):
    config = parse_talosconfig(TalosPki(tmp_path).talosconfig())
    with pytest.raises(ConfigRefused):
        TalosClient.connect("127.0.0.1:99999", talosconfig=config, clock=SystemClock())


@pytest.fixture
def short_tmp_path(monkeypatch: pytest.MonkeyPatch):
    """A private temporary directory whose path is short enough for a socket."""
    with tempfile.TemporaryDirectory() as directory:
        monkeypatch.setattr(tempfile, "tempdir", directory)
        yield Path(directory)


async def test_neither_key_nor_configuration_is_ever_in_a_file(
    control_plane_machine: MachineHarness, short_tmp_path: Path
):
    """Reading a machine creates only a socket in the temporary directory."""
    async with control_plane_machine.client() as client:
        await client.machine_config("v1alpha1")
        directories = list(short_tmp_path.iterdir())
        result = [path for directory in directories for path in directory.iterdir()]
        assert result
        assert all(path.is_socket() for path in result)
        assert {oct(os.stat(directory).st_mode & 0o777) for directory in directories} == {"0o700"}
