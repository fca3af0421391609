"""Network as Code reaches a switch through a worker Pod, which is stopped, killed and given a new password meanwhile."""

import asyncio
import json
import threading
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager

import pytest
import yaml

from gitops_ctl.devices.nodes.deployments.plan import JOURNAL_DIR
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import Fault, SimulatedSwitch
from tests.support.pods.cluster import DEADLINE_S, PodCluster
from tests.support.pods.repository import Repository
from tests.support.pods.workers import (
    NETWORK_WORKER,
    count_restarts,
    format_pod,
    wait_for_field,
)
from tests.support.waiting import until

pytestmark = pytest.mark.timeout(900)

NAMESPACE, NAME = "access", "floor-1"
DEVICE = f"ciscodevice/{NAME} -n {NAMESPACE}"
ONE_WRITE = ["edit-config", "commit", "commit", "save-config"]
"""The second commit confirms the first."""


class HeldSwitch(SimulatedSwitch):
    """Keeps requests waiting, so that a test can act at a known step of a write."""

    def __init__(self, name: str) -> None:
        super().__init__(name)
        self.is_due: Callable[[str], bool] = lambda _request: False
        self.reached, self.released = threading.Event(), threading.Event()

    def take_fault(self, request: str) -> Fault | None:
        if not self.released.is_set() and self.is_due(request):
            self.reached.set()
            self.released.wait(DEADLINE_S)
        return super().take_fault(request)

    def list_vlans(self, source: str) -> list[int]:
        return [int(leaf.text) for leaf in self.read(source=source).iterfind("{*}vlan/{*}vlan-list/{*}id")]


class Site:
    """One switch that `onboard` has put into Git."""

    def __init__(self, repository: Repository, server: SwitchServer) -> None:
        self.repository, self.cluster, self.server = repository, repository.cluster, server
        self.switch = HeldSwitch(NAME)
        self.endpoint = server.add(self.switch)
        self.vlans: list[int] = []

    async def onboard(self) -> None:
        home, endpoint = self.repository.home, self.endpoint
        cluster = f"--kubeconfig {self.cluster.kubeconfig} --url {self.repository.url} -n {NAMESPACE}"
        (home / "known_hosts").write_bytes(self.server.build_credentials()["known_hosts"])
        await self.repository.run(
            f"gitops-ctl onboard {NAME}={endpoint.address}:{endpoint.port} {cluster} --yes --timeout {DEADLINE_S:g} "
            f"--username {self.server.username} --password-file - --known-hosts {home}/known_hosts "
            f"--git-username controller --git-password-file {home}/password --git-ca-file {home}/ca.crt",
            stdin=self.server.password,
        )

    async def retire(self) -> None:
        """A switch that stayed in the fleet without its simulator would use up the budget of `test_rollout.py`."""

        async def is_gone() -> bool:
            return not await self.cluster.get(DEVICE)

        await self.repository.run(f"gitops-ctl device retire {NAME} --yes --push")
        await self.repository.run(f"gitops-ctl follow --timeout {DEADLINE_S:g}")
        await until(is_gone, what="the switch has left the fleet", timeout_s=DEADLINE_S)

    async def find_pod(self):
        return await self.cluster.wait_for_pod(NAMESPACE, NETWORK_WORKER)

    async def commit_vlan(self, number: int) -> None:
        self.vlans.append(number)
        data = {"iosxe": {"global": {"configuration": {"vlan": {"vlans": [{"id": each} for each in self.vlans]}}}}}
        (self.repository.path / "data/vlans.nac.yaml").write_text(yaml.safe_dump(data))
        self.switch.requests.clear()
        await self.repository.run(f"gitops-ctl commit -m 'Add VLAN {number}' --enforce --yes --push")

    async def require_landed_once(self) -> None:
        await self.repository.run(f"gitops-ctl follow --timeout {DEADLINE_S:g}")
        assert self.switch.list_vlans("running") == self.switch.list_vlans("startup") == self.vlans
        assert not self.switch.has_pending_commit()
        assert [name for name in list(self.switch.requests) if name in ONE_WRITE] == ONE_WRITE

    @asynccontextmanager
    async def hold_write(self, number: int, is_due: Callable[[str], bool]) -> AsyncIterator[None]:
        """Commit a VLAN, and run the block while the switch holds the request."""
        switch = self.switch
        switch.is_due = is_due
        switch.reached.clear()
        switch.released.clear()
        try:
            await self.commit_vlan(number)
            await self.repository.run(f"gitops-ctl reconcile gsrc/main -n {NAMESPACE} --no-wait")
            assert await asyncio.to_thread(switch.reached.wait, DEADLINE_S)
            yield
        finally:
            switch.released.set()

    async def digest_journal(self, pod) -> str:
        return await self.cluster.kubectl(f"exec {format_pod(pod)} -- sha256sum {JOURNAL_DIR}/secret-mask.key")


async def test_changes_land_once_through_a_pod_that_is_stopped_killed_and_given_a_new_password(
    cluster: PodCluster, repository: Repository
) -> None:
    with SwitchServer(address=cluster.address) as server:
        site = Site(repository, server)
        await site.onboard()
        assert not set(site.switch.requests) & set(ONE_WRITE)
        await site.commit_vlan(10)
        await site.require_landed_once()
        cluster.record("Network as Code from a signed commit to a switch", await site.find_pod())
        await rotate_password(site)
        await stop_during_a_write(site)
        await kill_during_a_write(site)
        assert not await cluster.kubectl(f"get events -n {NAMESPACE} --field-selector reason=WorkerQuarantined -o name")
        await site.retire()


async def rotate_password(site: Site) -> None:
    cluster, pod = site.cluster, await site.find_pod()
    device = await wait_for_field(cluster, DEVICE, ".status.workerReport.observedRevision")
    site.server.password = "the-second-password"
    patch = json.dumps({"stringData": {"password": site.server.password}})
    secret = device["spec"]["credentialSecretRef"]["name"]
    await cluster.kubectl(f"patch secret {secret} -n {NAMESPACE} --patch-file /dev/stdin", stdin=patch)

    async def is_loaded() -> bool:
        revisions = [obj["status"]["workerReport"]["observedRevision"] for obj in (device, await cluster.get(DEVICE))]
        return revisions[0] != revisions[1]

    await until(is_loaded, what="the worker reports the new Secret", timeout_s=DEADLINE_S)
    await site.commit_vlan(20)
    await site.require_landed_once()
    after = await site.find_pod()
    assert (after["metadata"]["uid"], count_restarts(after)) == (pod["metadata"]["uid"], 0)
    cluster.record("a rotated device password, without a restart", after)


async def stop_during_a_write(site: Site) -> None:
    """As in an eviction, the next Pod starts while the old one is still writing."""
    cluster, old = site.cluster, await site.find_pod()
    journal = await site.digest_journal(old)

    async def is_stopping() -> bool:
        log = await cluster.run(f"kubectl logs {format_pod(old)}", code=None)
        return '"stopping"' in log or not await cluster.get(format_pod(old))

    async with site.hold_write(30, lambda request: request == "commit"):
        await cluster.kubectl(f"delete {format_pod(old)} --wait=false")
        await until(is_stopping, what="the worker has received SIGTERM", timeout_s=DEADLINE_S)
        assert site.switch.list_vlans("running") == [10, 20]
    await site.require_landed_once()
    new = await site.find_pod()
    assert (await site.digest_journal(new), count_restarts(new)) == (journal, 0)
    cluster.record("SIGTERM before a commit; the next Pod has the same journal volume", new)


async def kill_during_a_write(site: Site) -> None:
    """The worker dies at the login that proves the management path, while the rollback timer runs."""
    switch, pod = site.switch, await site.find_pod()
    async with site.hold_write(40, lambda request: request == "hello" and switch.has_pending_commit()):
        await site.cluster.kill_pod(pod)
    await site.require_landed_once()
    assert count_restarts(await site.find_pod()) == 1
    site.cluster.record("SIGKILL between a commit and its confirmation", pod)
