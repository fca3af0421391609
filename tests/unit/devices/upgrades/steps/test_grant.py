"""A grant is written to the ledger first and the upgrade second, and only while all checks hold."""

from collections.abc import Callable

import pytest

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.devices.upgrades.blockers import Blocker, RolloutBlockReason
from gitops_ctl.devices.upgrades.steps.grant import GrantResult, renew_network_authorization
from tests.support.devices.model.ledger import refused
from tests.support.devices.upgrades.admission_harness import (
    DEVICES,
    GATED,
    ROLLOUTS,
    UPGRADES,
    AdmissionHarness,
    a_sample,
    admitting,
    assert_consistent,
    granted,
    granting,
)
from tests.support.devices.upgrades.planning import ago
from tests.support.kube.crash import Crash


@pytest.fixture
async def harness() -> AdmissionHarness:
    """One target waits for its grant, and its worker agrees."""
    harness = AdmissionHarness(2)
    await admitting(harness)
    harness.acknowledge()
    harness.faults.writes.clear()
    return harness


def assert_granted(harness: AdmissionHarness) -> None:
    assert harness.states() == ["Granted"]
    assert harness.admission()["state"] == "Granted"
    assert_consistent(harness)


async def test_the_ledger_is_granted_first_and_the_upgrade_second(harness: AdmissionHarness) -> None:
    response = await granting(harness)

    assert isinstance(response, GrantResult)
    assert [write.rpartition("/")[2] for write in harness.faults.writes] == ["topology-ledger", "status"]
    assert_granted(harness)
    assert "networkEvidenceHash" not in harness.admission()


async def test_granting_again_writes_nothing(harness: AdmissionHarness) -> None:
    await granting(harness)
    harness.faults.writes.clear()

    assert isinstance(await granting(harness), GrantResult)
    assert harness.faults.writes == []


@pytest.mark.ci
@pytest.mark.parametrize("write", [1, 2], ids=["ledger", "leaf"])
@pytest.mark.parametrize("fault", ["crash before", "crash after", "lost before", "lost after", "conflict"])
async def test_whatever_happens_at_a_write_the_next_reconcile_ends_it(
    harness: AdmissionHarness, write: int, fault: str
) -> None:
    harness.faults.at = {write: fault}
    try:
        await granting(harness)
    except Crash, GitopsError:
        assert_consistent(harness)
        harness.reborn()
        assert isinstance(await granting(harness), GrantResult)

    assert_granted(harness)


@pytest.mark.parametrize(
    ("changes", "part"),
    [
        ({"observedAdmissionState": "Revoked"}, "saw Revoked"),
        ({"observedPolicyEpoch": 2}, "saw epoch 2"),
        ({"observedControlRevision": 4}, "saw control revision 4"),
        ({"effectiveState": "Paused"}, "is Paused"),
        ({"effectiveState": "Denied"}, "is Denied"),
        ({"observedWorkerConfigRevision": f"sha256:{'6' * 64}"}, "unconfirmed configuration"),
    ],
    ids=lambda value: next(iter(value.values())) if isinstance(value, dict) else "",
)
async def test_the_worker_has_to_have_seen_exactly_what_is_granted(
    harness: AdmissionHarness, changes, part: str
) -> None:
    harness.acknowledge(**changes)
    refusal = refused(await granting(harness), RolloutBlockReason.NOT_ACKNOWLEDGED)

    assert part in refusal.message
    assert harness.states() == ["Bound"]
    assert harness.faults.writes == []


async def test_a_worker_that_has_not_looked_yet_is_waited_for(harness: AdmissionHarness) -> None:
    harness.change(UPGRADES, harness.target().child_name, "status", "workerControl", to=None)

    refused(await granting(harness), RolloutBlockReason.NOT_ACKNOWLEDGED)


async def test_a_worker_whose_revision_is_not_proven_any_more_gets_no_grant(harness: AdmissionHarness) -> None:
    harness.change(DEVICES, "edge-1", "status", "networkWorkerRevision", "observedRevision", to=f"sha256:{'7' * 64}")

    refused(await granting(harness), RolloutBlockReason.TARGET_UNAVAILABLE)
    assert harness.states() == ["Bound"]


Change = Callable[[AdmissionHarness], None]


def _pause(harness: AdmissionHarness) -> None:
    control = {"revision": 1, "pause": True, "requestedBy": "network-author", "requestedAt": ago(0)}
    harness.change(ROLLOUTS, "spring", "spec", "control", to=control)


def _upgrade_paused(harness: AdmissionHarness) -> None:
    control = {"revision": 1, "pause": True, "updatedAt": ago(0)}
    harness.change(UPGRADES, harness.target().child_name, "status", "managerControl", to=control)


def _revoke(harness: AdmissionHarness) -> None:
    admission = {**harness.admission(), "state": "Revoked", "revocationReason": "PolicyEpochTransition"}
    harness.change(UPGRADES, harness.target().child_name, "status", "managerAdmission", to=admission)


def _release(harness: AdmissionHarness) -> None:
    harness.change(DEVICES, "edge-1", "status", "topologyLock", "state", to="Releasing")


def _tighten(harness: AdmissionHarness) -> None:
    harness.write_policy(globalMaxUnavailable=2)


def _work(harness: AdmissionHarness) -> None:
    harness.pod("web", "edge-1")


def _maintain(harness: AdmissionHarness) -> None:
    session = {"phase": "Acknowledged", "sessionToken": "0123456789abcdef", "deviceUID": "edge-1-uid"}
    harness.change(DEVICES, "edge-1", "status", "maintenanceSession", to=session)


def _sicken(harness: AdmissionHarness) -> None:
    harness.change(DEVICES, "edge-1", "status", "phase", to="Provisioning")


CHANGES = (_pause, _upgrade_paused, _revoke, _release, _tighten, _work, _maintain, _sicken)


@pytest.mark.parametrize("change", CHANGES, ids=lambda change: change.__name__.strip("_"))
async def test_what_changed_before_the_grant_refuses_it(harness: AdmissionHarness, change: Change) -> None:
    begun = harness.get_frozen_rollout()
    change(harness)

    assert isinstance(await granting(harness, begun=begun), Blocker)
    assert harness.states() == ["Bound"]
    assert harness.admission()["state"] != "Granted"


@pytest.mark.parametrize("change", CHANGES, ids=lambda change: change.__name__.strip("_"))
async def test_what_changes_between_ledger_and_upgrade_leaves_the_upgrade_without_a_grant(
    harness: AdmissionHarness, change: Change
) -> None:
    begun = harness.get_frozen_rollout()
    harness.faults.after = lambda number: change(harness) if number == 1 else None

    assert isinstance(await granting(harness, begun=begun), Blocker)
    assert harness.states() == ["Granted"]
    assert harness.admission()["state"] != "Granted"


async def test_a_revocation_wins_over_a_grant_of_the_upgrade_that_is_on_its_way(harness: AdmissionHarness) -> None:
    harness.faults.before = lambda number: _revoke(harness) if number == 2 else None

    assert isinstance(await granting(harness), Blocker)
    assert harness.admission()["state"] == "Revoked"


async def test_a_record_that_is_gone_grants_no_upgrade(harness: AdmissionHarness) -> None:
    cleared = '{"version":"v1","uid":"ledger-uid","reservations":{}}'
    harness.change(
        ("", "configmaps"), "topology-ledger", "data", "ledger.json", to=cleared, namespace="topology-system"
    )

    refused(await granting(harness), RolloutBlockReason.STALE)
    assert harness.admission()["state"] == "Pending"


def _accept(harness: AdmissionHarness, **changes) -> None:
    harness.accept("edge-1", a_sample(**changes))


@pytest.fixture
async def gated_harness() -> AdmissionHarness:
    """The same for a rollout with a network gate."""
    harness = AdmissionHarness(1, samples={"edge-1": a_sample()}, health=GATED)
    await admitting(harness)
    harness.acknowledge()
    return harness


async def test_a_grant_with_a_network_gate_rests_on_the_accepteda_sample(gated_harness: AdmissionHarness) -> None:
    response = await granting(gated_harness)

    assert isinstance(response, GrantResult)
    admission = gated_harness.admission()
    assert admission["protocolVersion"] == "rollout-network-evidence-v1"
    assert gated_harness.upgrade()["spec"]["requireNetworkEvidence"] is True
    assert admission["networkEvidenceSampleSequence"] == 7
    assert admission["networkEvidenceWorkerPodUID"] == "pod-uid"
    assert admission["networkEvidenceNotAfter"] == ago(20 - 300)


async def test_an_interface_that_is_not_seen_any_more_refuses_the_grant(gated_harness: AdmissionHarness) -> None:
    _accept(gated_harness, interfaces=[])

    refusal = refused(await granting(gated_harness), RolloutBlockReason.TARGET_UNAVAILABLE)
    assert "InterfaceEvidenceMissing" in refusal.message
    assert gated_harness.states() == ["Bound"]


async def test_an_authority_is_renewed_only_by_a_later_one(gated_harness: AdmissionHarness) -> None:
    await granting(gated_harness)
    first = gated_harness.admission()

    async def renew() -> bool:
        async with gated_harness.client() as client:
            target = gated_harness.target()
            return await renew_network_authorization(
                gated_harness.ports(client), gated_harness.get_frozen_rollout(), target, upgrade_name=target.child_name
            )

    assert not await renew()
    _accept(gated_harness, sampleSequence=8, collectionStartedAt=ago(25))
    assert not await renew()
    assert gated_harness.admission() == first
    _accept(gated_harness, sampleSequence=9, collectionStartedAt=ago(10), collectionEndedAt=ago(6), observedAt=ago(6))
    assert await renew()
    assert gated_harness.admission()["networkEvidenceSampleSequence"] == 9
    assert gated_harness.admission()["networkEvidenceNotAfter"] == ago(10 - 300)
    assert not await renew()


async def test_a_grant_carries_only_the_accepted_restarts_of_its_own_device() -> None:
    harness = AdmissionHarness()
    restarts = [{"device": "edge-1", "application": "agent"}, {"device": "edge-2", "application": "sensor"}]
    harness.change(ROLLOUTS, "spring", "spec", "approval", to={"acceptedRestarts": restarts})
    await granted(harness)
    assert harness.upgrade()["status"]["managerAdmission"]["acceptedRestarts"] == ["agent"]
