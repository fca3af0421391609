"""The Service probe: TLS against the cluster's CA, and DNS when running inside the cluster."""

import asyncio
import socket
import ssl
import struct
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.clusters.operations.worker.observe.probe import ProbeOptions, probe, query_dns
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.server.certificates import CertificateAuthority
from tests.doubles.apiserver import ApiServer
from tests.doubles.apiserver.direct import direct_client
from tests.support.clocks import JumpingClock
from tests.support.clusters.operations.target_cluster_fakes import WorkerHarness

pytestmark = pytest.mark.ci

ON = ProbeOptions("on")


@asynccontextmanager
async def cluster_with(port: int, *, dns_port: int = 0, seed: int = 0) -> AsyncIterator[KubeClient]:
    """A cluster whose Service is on the loopback address."""
    api = ApiServer(lag=0, seed=seed)
    spec: dict[str, Any] = {"clusterIP": "127.0.0.1", "ports": [{"name": "https", "port": port}]}
    WorkerHarness.send(
        api, "POST", "/api/v1/namespaces/default/services", {"metadata": {"name": "kubernetes"}, "spec": spec}
    )
    if dns_port:
        spec = {"clusterIP": "127.0.0.1", "ports": [{"name": "dns", "port": dns_port, "protocol": "UDP"}]}
        WorkerHarness.send(
            api, "POST", "/api/v1/namespaces/kube-system/services", {"metadata": {"name": "kube-dns"}, "spec": spec}
        )
    async with direct_client(api, component="t", clock=JumpingClock()) as client:
        yield client


@asynccontextmanager
async def tls_server(directory: Path) -> AsyncIterator[int]:
    """Run a server that presents a certificate of the CA in the directory."""
    certificate, key = CertificateAuthority(directory, "ca", clock=SystemClock()).issue_server("kube-apiserver")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)

    async def accept(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await reader.read()
        writer.close()

    server = await asyncio.start_server(accept, "127.0.0.1", 0, ssl=context)
    async with server:
        yield server.sockets[0].getsockname()[1]


def trusting(directory: Path) -> ssl.SSLContext:
    """Return a client context that trusts that CA and has a client certificate."""
    authority = CertificateAuthority(directory, "ca", clock=SystemClock())
    context = ssl.create_default_context(cafile=str(authority.certificate_path))
    context.load_cert_chain(*authority.issue_client("worker", user="worker"))
    return context


async def test_it_answers_with_a_certificate_of_the_clusters_authority(tmp_path: Path) -> None:
    async with tls_server(tmp_path) as port, cluster_with(port) as cluster:
        response = await probe(cluster, cluster, tls=trusting(tmp_path), options=ON)
    assert (response.result, response.reason) == ("Answered", "")
    assert "other nodes were not probed" in response.message


async def test_another_client_at_the_address_is_no_answer(tmp_path: Path) -> None:
    async with tls_server(tmp_path / "other") as port, cluster_with(port) as cluster:
        response = await probe(cluster, cluster, tls=trusting(tmp_path / "ours"), options=ON)
    assert response.result == "NotAnswered"
    assert "not as the API server of this cluster" in response.message


async def test_a_server_without_tls_is_no_answer(tmp_path: Path) -> None:
    async def accept(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        writer.write(b"hello\n")
        await writer.drain()
        await reader.read()
        writer.close()

    server = await asyncio.start_server(accept, "127.0.0.1", 0)
    async with server, cluster_with(server.sockets[0].getsockname()[1]) as cluster:
        response = await probe(cluster, cluster, tls=trusting(tmp_path), options=ON)
    assert response.result == "NotAnswered"


async def test_nobody_at_the_address_is_no_answer(tmp_path: Path) -> None:
    async with tls_server(tmp_path) as port:
        pass
    async with cluster_with(port) as cluster:
        response = await probe(cluster, cluster, tls=trusting(tmp_path), options=ON)
    assert response.result == "NotAnswered"
    assert f"127.0.0.1:{port}" in response.message


async def test_the_port_can_be_replaced(tmp_path: Path) -> None:
    async with tls_server(tmp_path) as port, cluster_with(1) as cluster:
        response = await probe(cluster, cluster, tls=trusting(tmp_path), options=ProbeOptions("on", port))
    assert response.result == "Answered"


@pytest.mark.parametrize("when", ["auto", "off"])
async def test_outside_of_the_cluster_or_switched_off_it_is_not_possible_and_not_failed(
    tmp_path: Path, when: Any
) -> None:
    async with cluster_with(1, seed=1) as own, cluster_with(1) as target:
        response = await probe(own, target, tls=trusting(tmp_path), options=ProbeOptions(when))
    assert (response.result, response.reason) == ("NotPossible", "ProbeNotPossible")


@pytest.mark.parametrize("when", ["auto", "on"])
async def test_inside_of_the_cluster_dns_is_asked_too(tmp_path: Path, when: Any) -> None:
    async with tls_server(tmp_path) as port, dns_server(code=3) as dns, cluster_with(port, dns_port=dns) as cluster:
        response = await probe(cluster, cluster, tls=trusting(tmp_path), options=ProbeOptions(when))
    assert response.result == "Answered"


@pytest.mark.parametrize("when", ["auto", "on"])
async def test_a_dns_that_fails_is_no_answer(tmp_path: Path, when: Any) -> None:
    async with tls_server(tmp_path) as port, dns_server(code=2) as dns, cluster_with(port, dns_port=dns) as cluster:
        response = await probe(cluster, cluster, tls=trusting(tmp_path), options=ProbeOptions(when))
    assert response.result == "NotAnswered"
    assert "response code 2" in response.message


async def test_outside_of_the_cluster_its_dns_cannot_be_asked(tmp_path: Path) -> None:
    async with (
        tls_server(tmp_path) as port,
        dns_server(code=2) as dns,
        cluster_with(port, dns_port=dns) as target,
        cluster_with(1, seed=1) as own,
    ):
        response = await probe(own, target, tls=trusting(tmp_path), options=ON)
    assert response.result == "Answered"


async def test_an_answer_to_another_question_is_not_taken() -> None:
    async with dns_server(code=0, stray=True) as port:
        assert await query_dns("127.0.0.1", port) == 0


async def test_a_closed_dns_port_fails_without_waiting_for_the_timeout() -> None:
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as unused:
        unused.bind(("127.0.0.1", 0))
        port = unused.getsockname()[1]
    with pytest.raises(ConnectionRefusedError):
        await query_dns("127.0.0.1", port)


@asynccontextmanager
async def dns_server(*, code: int, stray: bool = False) -> AsyncIterator[int]:
    """Answer every query with a response code. With `stray`, first send a wrong id and a truncated packet."""

    class Answering(asyncio.DatagramProtocol):
        def connection_made(self, transport: Any) -> None:
            self.transport = transport

        def datagram_received(self, data: bytes, addr: Any) -> None:
            number = struct.unpack("!H", data[:2])[0]
            assert data.endswith(b"\x00\x00\x01\x00\x01")
            if stray:
                self.transport.sendto(struct.pack("!2H", number ^ 1, 0x8002) + data[4:], addr)
                self.transport.sendto(b"short", addr)
            self.transport.sendto(struct.pack("!2H", number, 0x8000 | code) + data[4:], addr)

    transport, _ = await asyncio.get_running_loop().create_datagram_endpoint(Answering, local_addr=("127.0.0.1", 0))
    try:
        yield transport.get_extra_info("sockname")[1]
    finally:
        transport.close()
