"""The network worker's part in an upgrade: calling the executor, maintenance, and a lost journal."""

import asyncio
import contextlib
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.core.errors import Unavailable
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.device import decode_device
from gitops_ctl.devices.model.identity import WorkerShare, mutation_lease_name
from gitops_ctl.devices.model.upgrade import Upgrade, decode_upgrade
from gitops_ctl.devices.worker.device_context import DeviceContext
from gitops_ctl.devices.worker.network import maintenance
from gitops_ctl.devices.worker.network.journal_check import UNKNOWN_JOURNAL_ID
from tests.support.api.rollouts import an_upgrade
from tests.support.api.upgrades import an_admission
from tests.support.devices.access.workers import JOURNAL_ID, WorkerHarness, in_planes
from tests.support.devices.nodes.harness import DEVICES, LEASES, UPGRADES

pytestmark = pytest.mark.ci

OTHER_JOURNAL = "6b1ee4b2-0a1d-4a2f-9a71-1e4be1a4b7d2"
LEASE = f"{LEASES}/{mutation_lease_name('campus', 'access-1')}"


async def an_open_upgrade(planes: WorkerHarness, *, state: str = "Granted") -> Upgrade:
    """An upgrade of the device that the manager admitted."""
    device: Any = await planes.harness.seen()
    node: Any = device.get("status", {}).get("nodeIdentity", {})
    obj = an_upgrade(name="leaf-1", namespace="campus", deviceRef={"name": "access-1"})
    obj["metadata"]["annotations"] = {
        names.DEVICE_UID: device["metadata"]["uid"],
        names.DEVICE_NAME: "access-1",
        names.DEVICE_NAMESPACE: "campus",
        **({names.NODE_NAME: node["nodeName"]} if node else {}),
    }
    made: Any = await planes.harness.admin.create(UPGRADES, obj)
    uids = {"leafUID": made["metadata"]["uid"], "deviceUID": device["metadata"]["uid"]}
    admission = an_admission(state, **uids, **({"nodeUID": node["nodeUID"]} if node else {}))
    status = {"phase": "Pending", "managerAdmission": admission}
    return decode_upgrade(
        await planes.harness.admin.patch_merge(f"{UPGRADES}/leaf-1", {"status": status}, subresource="status")
    )


async def a_worker_that_ended_in_an_upgrade(planes: WorkerHarness) -> None:
    """The journal was reported, and the upgrade is unfinished."""
    await planes.switch()
    await planes.network()
    await planes.harness.until(lambda: _journal_is(planes, JOURNAL_ID, "Ready"), what="a journal is reported")
    await planes.stop()
    await an_open_upgrade(planes)


async def assert_lost_until_the_upgrade_is_over(planes: WorkerHarness, journal: str) -> None:
    """The loss is reported under that id while the upgrade is unfinished. Only then does a new history start."""
    await planes.harness.until(lambda: _journal_is(planes, journal, "HistoryLost"), what="the loss is told")
    await planes.harness.clock.sleep(600)
    assert await _journal_is(planes, journal, "HistoryLost")
    done = {"phase": "Cancelled", "completionTime": "2026-02-01T00:00:00Z"}
    await planes.harness.admin.patch_merge(f"{UPGRADES}/leaf-1", {"status": done}, subresource="status")
    await planes.harness.until(
        lambda: _journal_is(planes, OTHER_JOURNAL, "Ready"), what="a new one begins", timeout_s=400
    )


def the_place(planes: WorkerHarness) -> DeviceContext:
    (place,) = planes.rooms["network"].contexts
    return place


async def an_upgrade_in_maintenance(planes: WorkerHarness) -> Upgrade:
    await planes.switch()
    await planes.node()
    await planes.network()
    await planes.harness.ready()
    upgrade = await an_open_upgrade(planes)

    async def is_acknowledged() -> bool:
        return await maintenance.request_session(planes.equipment, the_place(planes), upgrade) is not None

    await planes.harness.until(is_acknowledged, what="the manager acknowledges")
    return upgrade


def test_each_upgrade_of_the_namespace_is_carried_out_and_again_when_it_changes(tmp_path: Path) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        await planes.switch()
        await planes.network()
        await an_open_upgrade(planes)
        await planes.harness.clock.sleep(30)
        before = len(planes.executor.steps)
        assert set(planes.executor.steps) == {"access-1: leaf-1"}
        await planes.harness.admin.patch_merge(f"{UPGRADES}/leaf-1", {"metadata": {"labels": {"seen": "again"}}})
        await planes.harness.clock.sleep(5)
        assert len(planes.executor.steps) == before + 1

    in_planes(tmp_path, scenario)


def test_maintenance_is_asked_for_acknowledged_and_settled_once_it_is_let_go(tmp_path: Path) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        upgrade = await an_upgrade_in_maintenance(planes)
        lease: Any = await planes.harness.get(LEASE)
        assert lease["spec"]["holderIdentity"] == f"software-upgrade/{upgrade.uid}"
        writes = len(planes.writes)
        assert await maintenance.request_session(planes.equipment, the_place(planes), upgrade) is not None
        assert len(planes.writes) == writes, "asking again writes nothing"

        done = {"phase": "Cancelled", "completionTime": "2026-02-01T00:00:00Z"}
        await planes.harness.admin.patch_merge(f"{UPGRADES}/leaf-1", {"status": done}, subresource="status")
        await maintenance.release_for_upgrade(planes.equipment, the_place(planes), upgrade)

        async def is_settled() -> bool:
            return (await planes.status("maintenanceSession"))["phase"] == "Settled"

        await planes.harness.until(is_settled, what="the session is settled")
        lease = await planes.harness.get(LEASE)
        assert "holderIdentity" not in lease["spec"]
        assert not [key for key in lease["metadata"]["annotations"] if key.startswith(names.MAINTENANCE)]
        await maintenance.release_for_upgrade(planes.equipment, the_place(planes), upgrade)

    in_planes(tmp_path, scenario)


def test_health_is_proven_immediately_after_an_upgrade_and_then_at_its_usual_pace(tmp_path: Path) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        upgrade, clock = await an_upgrade_in_maintenance(planes), planes.harness.clock
        ended = to_rfc3339(clock.wall())
        done = {"phase": "Cancelled", "completionTime": ended}
        await planes.harness.admin.patch_merge(f"{UPGRADES}/leaf-1", {"status": done}, subresource="status")
        await maintenance.release_for_upgrade(planes.equipment, the_place(planes), upgrade)
        await clock.sleep(2)
        proven = await planes.status("healthObservation")
        assert min(proven["observedAt"], proven["nodeReadyHeartbeatTime"]) > ended
        await clock.sleep(90)
        assert (await planes.status("healthObservation"))["observedAt"] == proven["observedAt"]

    in_planes(tmp_path, scenario)


OTHERS: Any = {
    "another lease": {"lease": {"uid": "00000000-0000-4000-8000-00000000000f"}},
    "another token": {"sessionToken": "00000000-0000-4000-8000-00000000000e"},
    "another leaf of that name": {"operation": {"namespace": "elsewhere"}},
    "another holder": {"lease": {"holder": "software-upgrade/somebody"}},
    "another device": {"deviceUID": "00000000-0000-4000-8000-00000000000d"},
    "another node": {"nodeUID": "00000000-0000-4000-8000-00000000000c"},
    "another purpose": {"purpose": "WorkloadDrain", "protocolVersion": "pdb-drain-v1"},
    "settled": {"phase": "Settled"},
    "recovering": {"phase": "Recovering"},
}


def test_a_session_that_is_the_response_to_anything_else_permits_nothing(tmp_path: Path) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        await planes.switch()
        await planes.node()
        await planes.network()
        await planes.harness.ready()
        upgrade = await an_open_upgrade(planes)

        async def is_acknowledged() -> bool:
            return await maintenance.request_session(planes.equipment, the_place(planes), upgrade) is not None

        await planes.harness.until(is_acknowledged, what="the manager acknowledges")
        obj: Any = await planes.harness.seen()
        real = decode_device(obj)
        lease: Any = await planes.harness.get(LEASE)
        assert real.session is not None
        token = real.session.session_token
        assert maintenance.is_acknowledged(real, lease, upgrade, token)
        for what, members in OTHERS.items():
            session = obj["status"]["maintenanceSession"]
            changed = {
                name: {**session[name], **value} if isinstance(value, dict) else value
                for name, value in members.items()
            }
            status = {**obj["status"], "maintenanceSession": {**session, **changed}}
            assert not maintenance.is_acknowledged(decode_device({**obj, "status": status}), lease, upgrade, token), (
                what
            )
        await planes.harness.admin.patch_merge(
            LEASE, {"metadata": {"annotations": {f"{names.MAINTENANCE}session-token": "another-token-of-20"}}}
        )
        assert await maintenance.request_session(planes.equipment, the_place(planes), upgrade) is not None, (
            "the request is made good again"
        )
        asked: Any = await planes.harness.get(LEASE)
        assert asked["metadata"]["annotations"][f"{names.MAINTENANCE}session-token"] == token

    in_planes(tmp_path, scenario)


def test_a_lease_that_somebody_else_holds_is_left_alone(tmp_path: Path) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        await planes.switch()
        await planes.node()
        await planes.network()
        await planes.harness.ready()
        upgrade = await an_open_upgrade(planes)
        held = {"spec": {"holderIdentity": "device-write/somebody", "leaseDurationSeconds": 60}}
        await planes.harness.admin.patch_merge(LEASE, held)
        assert await maintenance.request_session(planes.equipment, the_place(planes), upgrade) is None
        await maintenance.release_for_upgrade(planes.equipment, the_place(planes), upgrade)
        lease: Any = await planes.harness.get(LEASE)
        assert lease["spec"]["holderIdentity"] == "device-write/somebody"

    in_planes(tmp_path, scenario)


def test_the_lease_of_an_upgrade_that_went_before_its_worker_saw_the_end_is_let_go(tmp_path: Path) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        await planes.switch()
        await planes.node()
        await planes.network()
        await planes.harness.ready()
        await maintenance.request_session(planes.equipment, the_place(planes), await an_open_upgrade(planes))
        await planes.harness.clock.sleep(30)
        assert (await planes.harness.get(LEASE))["spec"]["holderIdentity"]
        await planes.harness.admin.delete(f"{UPGRADES}/leaf-1")
        await planes.harness.clock.sleep(60)
        assert await planes.harness.condition(names.MAINTENANCE_READY) == "True/Idle"
        assert "holderIdentity" not in (await planes.harness.get(LEASE))["spec"]

    in_planes(tmp_path, scenario)


@pytest.mark.slow
def test_a_lost_journal_is_reported_under_its_old_id_while_an_upgrade_is_open(tmp_path: Path) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        await a_worker_that_ended_in_an_upgrade(planes)
        planes.directory = tmp_path / "another-volume"
        await planes.network(journal_id=OTHER_JOURNAL)
        await assert_lost_until_the_upgrade_is_over(planes, JOURNAL_ID)

    in_planes(tmp_path, scenario)


@pytest.mark.slow
def test_a_device_that_is_being_upgraded_and_has_no_report_is_not_given_to_a_new_journal(tmp_path: Path) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        await a_worker_that_ended_in_an_upgrade(planes)
        await planes.harness.admin.patch_merge(
            f"{DEVICES}/access-1", {"status": {"workerReport": None}}, subresource="status"
        )
        planes.directory = tmp_path / "another-volume"
        await planes.network(journal_id=OTHER_JOURNAL)
        await assert_lost_until_the_upgrade_is_over(planes, UNKNOWN_JOURNAL_ID)

    in_planes(tmp_path, scenario)


def test_a_journal_of_the_same_id_that_does_not_know_a_claim_is_reported_as_lost(tmp_path: Path) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        await a_worker_that_ended_in_an_upgrade(planes)
        claim = {"stage": "PrimaryInstall", "reservationID": "r" * 16, "policyEpoch": 1, "controlRevision": 1}
        status = {"phase": "Transferring", "managedMutationClaims": [{**claim, "claimedAt": "2026-02-01T00:00:00Z"}]}
        await planes.harness.admin.patch_merge(f"{UPGRADES}/leaf-1", {"status": status}, subresource="status")
        planes.directory = tmp_path / "another-volume"
        await planes.network()
        await planes.harness.until(lambda: _journal_is(planes, JOURNAL_ID, "HistoryLost"), what="the loss is told")

    in_planes(tmp_path, scenario)


@pytest.mark.parametrize("spec", [{}, {"gnoi": None}], ids=["gnoi", "netconf"])
def test_a_new_journal_begins_only_once_the_device_was_seen_quiet(tmp_path: Path, spec) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        switch = await planes.switch(**spec)
        await planes.network()
        await planes.harness.until(lambda: _journal_is(planes, JOURNAL_ID, "Ready"), what="a journal is reported")
        await planes.stop()
        planes.directory = tmp_path / "another-volume"
        with switch.change() as state:
            state["operation"] = {"kind": "add", "by": "somebody", "startedAt": 0}
        await planes.network(journal_id=OTHER_JOURNAL)
        await planes.harness.until(lambda: _journal_is(planes, JOURNAL_ID, "HistoryLost"), what="the loss is told")
        with switch.change() as state:
            state["operation"] = None
        await planes.harness.until(lambda: _journal_is(planes, OTHER_JOURNAL, "Ready"), what="a new one begins")

    in_planes(tmp_path, scenario)


@pytest.mark.slow
@pytest.mark.parametrize(
    "admission", [{"state": "Settled"}, {"state": "Revoked", "revocationReason": "CampaignTargetFailed"}], ids=str
)
def test_an_upgrade_that_never_began_keeps_no_new_journal_from_its_device(tmp_path: Path, admission: Any) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        await a_worker_that_ended_in_an_upgrade(planes)
        stopped = {"status": {"managerAdmission": admission}}
        await planes.harness.admin.patch_merge(f"{UPGRADES}/leaf-1", stopped, subresource="status")
        planes.directory = tmp_path / "another-volume"
        await planes.network(journal_id=OTHER_JOURNAL)
        await planes.harness.until(lambda: _journal_is(planes, OTHER_JOURNAL, "Ready"), what="a new one begins")

    in_planes(tmp_path, scenario)


@pytest.mark.slow
@pytest.mark.parametrize("plane", ["node", "network"])
def test_no_worker_logs_in_to_a_retired_device(tmp_path: Path, plane: str) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        await planes.switch()
        await planes.node()
        await planes.network()
        await planes.harness.ready()
        await planes.stop()
        retired = {"rolloutName": "spring", "rolloutUID": JOURNAL_ID, "leafUID": JOURNAL_ID, "commit": "c0ffee"}
        status: Any = {"retired": {**retired, "persons": ["ada", "grace"], "at": "2026-02-01T00:00:00Z"}}
        await planes.harness.admin.patch_merge(f"{DEVICES}/access-1", {"status": status}, subresource="status")
        sessions: Any = HangingNetconf(planes.netconf, "access-1")
        planes.netconf, planes.directory = sessions, tmp_path / "another-volume"
        await (planes.node() if plane == "node" else planes.network(journal_id=OTHER_JOURNAL))
        await planes.harness.clock.sleep(120)
        assert not sessions.hung

    in_planes(tmp_path, scenario)


async def _journal_is(planes: WorkerHarness, journal: str, state: str) -> bool:
    result = (await planes.status("workerReport")).get("journal", {})
    return (result.get("id"), result.get("state")) == (journal, state)


class HangingNetconf:
    """NETCONF where one device takes the session and never answers."""

    def __init__(self, sessions: Any, name: str) -> None:
        self._sessions, self._name = sessions, name
        self.hung = 0

    @contextlib.asynccontextmanager
    async def session(self, endpoint: Any) -> AsyncIterator[Any]:
        if endpoint.name == self._name:
            self.hung += 1
            await asyncio.Event().wait()
        async with self._sessions.session(endpoint) as session:
            yield session


@pytest.mark.slow
def test_a_device_that_hangs_delays_no_other(tmp_path: Path) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        await planes.switch()
        await planes.switch("access-2", number=2)
        hanging: Any = HangingNetconf(planes.netconf, "access-2")
        planes.netconf = hanging
        await planes.node()
        await planes.network()
        await planes.harness.ready()
        await planes.rollout(devices=("access-1", "access-2"))

        async def is_served() -> bool:
            return (await planes.preflight()).get("result") == "Passed" and bool(await planes.sample())

        await planes.harness.until(is_served, what="the other device is served")
        first = (await planes.sample())["sampleSequence"]
        await planes.harness.clock.sleep(700)
        assert (await planes.sample())["sampleSequence"] >= first + 6
        assert hanging.hung
        assert (await planes.status("workerReport", "access-2"))["materialValid"]

    in_planes(tmp_path, scenario)


def test_a_new_secret_ends_a_session_that_hangs(tmp_path: Path) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        await planes.switch()
        hanging: Any = HangingNetconf(planes.netconf, "access-1")
        planes.netconf = hanging
        await planes.network()
        await planes.harness.clock.sleep(60)
        place = the_place(planes)
        reading = asyncio.create_task(place.run_until_rotated(asyncio.Event().wait()))
        await planes.secret("access-1-login", address="192.0.2.1", password="another-password")
        with pytest.raises(Unavailable, match="Secrets changed"):
            await reading

    in_planes(tmp_path, scenario)


def test_a_node_of_a_device_that_does_not_answer_is_not_ready_and_its_worker_lives(tmp_path: Path) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        await planes.switch()
        await planes.node()
        await planes.network()
        await planes.harness.ready()
        neighbors = (await planes.sample())["neighbors"]
        planes.netconf.away.add("access-1")

        async def is_lost() -> bool:
            return (await planes.condition("Ready"))["status"] == "False"

        await planes.harness.until(is_lost, what="it is not ready")
        lease: Any = await planes.harness.get("/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/access-1")
        await planes.harness.clock.sleep(60)
        later: Any = await planes.harness.get("/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/access-1")
        assert later["spec"]["renewTime"] > lease["spec"]["renewTime"]
        assert not (await planes.sample())["complete"]
        assert (await planes.sample())["unknownReason"]
        assert (await planes.sample())["lastNeighbors"] == neighbors != []
        planes.netconf.away.clear()
        await planes.harness.ready()

        async def is_complete() -> bool:
            return (await planes.sample())["complete"] and "unknownReason" not in await planes.sample()

        await planes.harness.until(is_complete, what="the next sample is complete")
        assert "lastNeighbors" not in await planes.sample()

    in_planes(tmp_path, scenario)


@pytest.mark.parametrize(("number", "served"), [(1, ["access-1"]), (2, [])])
def test_a_worker_serves_only_the_devices_of_its_share_and_their_upgrades(
    tmp_path: Path, number: int, served: list[str]
) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        await planes.switch()
        await an_open_upgrade(planes)
        worker = await planes.network(share=WorkerShare(number, 2))
        await planes.harness.clock.sleep(20)
        assert [context.key.name for context in worker.contexts] == served
        assert set(planes.executor.steps) == {f"{name}: leaf-1" for name in served}
        assert bool(planes.writes) == bool(served)

    in_planes(tmp_path, scenario)
