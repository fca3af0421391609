"""The probe of a kube-proxy migration, in a real Pod. The Node's base image stands in for Cilium's: both have bash."""

import asyncio
import json
from contextlib import asynccontextmanager

import dns.message
import dns.rcode
import dns.rdatatype
import dns.rrset
import pytest

from gitops_ctl.clusters.operations.worker.observe.probe_pod import NAME, build_pod, probe_from_pod
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.config import load_remote_cluster
from tests.support.pods.cluster import DEADLINE_S
from tests.support.waiting import until
from tools.pods.images import CURRENT_IMAGE

pytestmark = pytest.mark.timeout(900)


class ClusterDns(asyncio.DatagramProtocol):
    """Knows the Service `kubernetes`. Any other name fails at once, as the other tests expect."""

    def __init__(self, address):
        self._address = address

    def connection_made(self, transport):
        self._transport = transport

    def datagram_received(self, data, peer):
        query = dns.message.from_wire(data)
        response = dns.message.make_response(query, recursion_available=True)
        (question,) = query.question
        if not str(question.name).startswith("kubernetes.default.svc."):
            response.set_rcode(dns.rcode.NXDOMAIN)
        elif question.rdtype == dns.rdatatype.A:
            response.answer.append(dns.rrset.from_text(question.name, 5, "IN", "A", self._address))
        self._transport.sendto(response.to_wire(), peer)


@asynccontextmanager
async def serve_dns(cluster):
    """The kubelet gives Pods the Node's address as their name server."""
    address = (await cluster.get("service kubernetes -n default"))["spec"]["clusterIP"]
    loop = asyncio.get_running_loop()
    transport, _ = await loop.create_datagram_endpoint(lambda: ClusterDns(address), local_addr=(cluster.address, 53))
    try:
        yield
    finally:
        transport.close()


async def test_the_probe_fails_without_dns_and_passes_with_it(empty_cluster):
    cluster = empty_cluster
    config = await load_remote_cluster((await cluster.kubectl("config view --raw --flatten --minify")).encode())
    async with KubeClient(config, component="tests") as client:
        if await cluster.get("service kube-dns -n kube-system"):  # kind has CoreDNS
            outcome = await probe_from_pod(client, image=CURRENT_IMAGE)
        else:
            broken = await probe_from_pod(client, image=CURRENT_IMAGE)
            assert (broken.result, "DNS" in broken.message) == ("NotAnswered", True), broken
            async with serve_dns(cluster):
                outcome = await probe_from_pod(client, image=CURRENT_IMAGE)
    assert outcome.result == "Answered", outcome

    async def is_deleted():
        return not await cluster.get(f"pod {NAME} -n kube-system")

    await until(is_deleted, what="the probe's Pod is deleted", timeout_s=DEADLINE_S)


async def test_a_service_without_a_backend_fails_the_probe(empty_cluster):
    cluster = empty_cluster
    await cluster.kubectl("create service clusterip no-backend --tcp=443 -n kube-system")
    address = (await cluster.get("service no-backend -n kube-system"))["spec"]["clusterIP"]
    manifest = {**build_pod(CURRENT_IMAGE, address, 443), "metadata": {"name": "no-backend"}}
    await cluster.kubectl("create -n kube-system -f -", stdin=json.dumps(manifest))

    async def find_failed():
        pod = await cluster.get("pod no-backend -n kube-system")
        return pod if pod["status"]["phase"] == "Failed" else None

    try:
        pod = await until(find_failed, what="the probe fails", timeout_s=DEADLINE_S)
    finally:
        await cluster.kubectl("delete pod,service no-backend -n kube-system")
    assert pod["status"]["containerStatuses"][0]["state"]["terminated"]["exitCode"] == 10
    cluster.record("the probe of Services", pod)
