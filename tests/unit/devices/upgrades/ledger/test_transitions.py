"""Each reservation transition, its precondition, and its idempotence."""

import dataclasses
from collections.abc import Callable

import pytest

from gitops_ctl.devices.model.ledger.codec import Ledger, Reservation, ReservationState
from gitops_ctl.devices.upgrades.blockers import Blocker, RolloutBlockReason
from gitops_ctl.devices.upgrades.ledger.transitions import (
    Acquisition,
    AttestedProof,
    SettledProof,
    UnclaimedProof,
    bind_child,
    fence_unbound_acquisition,
    get_record_acquisition,
    grant,
    release_unclaimed_at_epoch,
    revoke,
    revoke_unclaimed_at_epoch,
    settle,
    settle_by_attestation,
)
from tests.support.devices.model.ledger import LEDGER_UID, a_record, again, done, empty, fence_of, refused, with_records

UPGRADE_UID = "leaf-1"
TOKEN = "0f8fad5b-d9cb-469f-a165-70867728950e"
START, END = "2026-03-01T02:00:00Z", "2026-03-01T02:00:00.5Z"
WHICH = get_record_acquisition(a_record())


def record_in(state: ReservationState, **changes: object) -> Reservation:
    """The record as each state demands it."""
    members: dict[str, object] = {"state": state}
    if state is not ReservationState.RESERVED:
        members["child_uid"] = UPGRADE_UID
    if state is ReservationState.DRAINING:
        members |= {"drain_session_token": TOKEN, "drain_started_at": START}
    return a_record(**(members | changes))


def drained(state: ReservationState) -> Reservation:
    return record_in(state, drain_session_token=TOKEN, drain_started_at=START, drain_completed_at=END)


CALLS: dict[str, Callable[[Ledger, Acquisition], Ledger | Blocker]] = {
    "bind": lambda ledger, which: bind_child(ledger, which, child_uid=UPGRADE_UID),
    "grant": lambda ledger, which: grant(ledger, which, ledger_uid=LEDGER_UID, child_uid=UPGRADE_UID, revision=0),
    "revoke": lambda ledger, which: revoke(ledger, which, child_uid=UPGRADE_UID, revision=1),
    "revoke-unclaimed": lambda ledger, which: revoke_unclaimed_at_epoch(
        ledger, which, proof=UnclaimedProof(UPGRADE_UID), revision=0
    ),
    "release": lambda ledger, which: release_unclaimed_at_epoch(ledger, which, proof=UnclaimedProof(UPGRADE_UID)),
    "fence": fence_unbound_acquisition,
    "settle": lambda ledger, which: settle(ledger, which, proof=SettledProof(UPGRADE_UID)),
    "attest": lambda ledger, which: settle_by_attestation(ledger, which, proof=AttestedProof(UPGRADE_UID)),
}
GONE = "removed"
R, B, D, G, V = (
    ReservationState.RESERVED,
    ReservationState.BOUND,
    ReservationState.DRAINING,
    ReservationState.GRANTED,
    ReservationState.REVOKED,
)
ROWS: dict[str, dict[ReservationState, ReservationState | str]] = {
    "bind": {R: B, B: B, D: D, G: G, V: V},
    "grant": {B: G, G: G},
    "revoke": {R: V, B: V, G: V, V: V},
    "revoke-unclaimed": {B: V, G: V, V: V},
    "release": {R: GONE, V: GONE},
    "fence": {R: GONE},
    "settle": {G: GONE, V: GONE},
    "attest": {B: GONE, G: GONE, V: GONE},
}
LEAVES_A_FENCE = {"release", "fence", "settle", "attest"}


@pytest.mark.parametrize("state", list(ReservationState), ids=str)
@pytest.mark.parametrize("call", list(ROWS))
def test_each_call_goes_from_its_states_to_its_state_and_from_no_other(call: str, state: ReservationState) -> None:
    before = with_records(record_in(state))
    response = CALLS[call](before, WHICH)
    desired = ROWS[call].get(state)

    if desired is None:
        refused(response, RolloutBlockReason.TRANSITION)
    elif desired == GONE:
        fence = done(response).last_release_fence
        assert done(response).reservations == ()
        assert fence is not None
        assert (fence.reservation_id, fence.policy_epoch, fence.topology_lock_id) == WHICH
    else:
        assert [record.state for record in done(response).reservations] == [desired]


@pytest.mark.ci
@pytest.mark.parametrize("state", [R, B, D, G, V], ids=str)
@pytest.mark.parametrize("call", list(ROWS))
def test_each_call_that_was_done_is_done_again_without_a_change(call: str, state: ReservationState) -> None:
    first = CALLS[call](with_records(record_in(state)), WHICH)
    if isinstance(first, Blocker):
        return

    assert CALLS[call](first, WHICH) is first


@pytest.mark.parametrize("call", list(CALLS))
@pytest.mark.parametrize(
    "which",
    [WHICH._replace(policy_epoch=2), WHICH._replace(lock_id="f" * 32)],
    ids=["another epoch", "another lock"],
)
def test_no_call_hits_a_later_acquisition_of_the_same_reservation(call: str, which: Acquisition) -> None:
    state = min(ROWS[call], key=list(ReservationState).index)

    refused(CALLS[call](with_records(record_in(state)), which), RolloutBlockReason.STALE)


@pytest.mark.parametrize("call", list(CALLS))
def test_a_record_that_is_gone_only_gets_its_fence_or_is_stale(call: str) -> None:
    response = CALLS[call](empty(), WHICH)

    if call not in LEAVES_A_FENCE:
        refused(response, RolloutBlockReason.STALE)
        return
    fence = done(response).last_release_fence
    assert fence is not None
    assert (fence.reservation_id, fence.policy_epoch, fence.topology_lock_id) == WHICH


@pytest.mark.parametrize("call", [call for call in CALLS if call != "fence"])
def test_no_call_takes_another_upgrade(call: str) -> None:
    state = min(set(ROWS[call]) - {R}, key=list(ReservationState).index)

    refused(CALLS[call](with_records(record_in(state, child_uid="leaf-2")), WHICH), RolloutBlockReason.TRANSITION)


@pytest.mark.parametrize("call", ["grant", "revoke", "revoke-unclaimed", "release", "settle", "attest"])
@pytest.mark.parametrize("state", [G, V], ids=str)
def test_a_record_with_drain_data_goes_no_other_way(call: str, state: ReservationState) -> None:
    refused(CALLS[call](with_records(drained(state)), WHICH), RolloutBlockReason.TRANSITION)


def test_an_upgrade_of_another_reservation_is_never_bound() -> None:
    other = a_record("edge-2", state=B, child_uid=UPGRADE_UID)

    refused(bind_child(with_records(a_record(), other), WHICH, child_uid=UPGRADE_UID), RolloutBlockReason.TRANSITION)
    refused(
        revoke(with_records(a_record(), other), WHICH, child_uid=UPGRADE_UID, revision=1), RolloutBlockReason.TRANSITION
    )
    refused(bind_child(with_records(a_record()), WHICH, child_uid=""), RolloutBlockReason.TRANSITION)


def test_a_grant_is_of_this_ledger_and_of_no_older_control() -> None:
    ledger = with_records(record_in(B, control_revision=3))

    refused(grant(ledger, WHICH, ledger_uid="other", child_uid=UPGRADE_UID, revision=3), RolloutBlockReason.IDENTITY)
    refused(
        grant(ledger, WHICH, ledger_uid=LEDGER_UID, child_uid=UPGRADE_UID, revision=2), RolloutBlockReason.TRANSITION
    )
    granted = done(grant(ledger, WHICH, ledger_uid=LEDGER_UID, child_uid=UPGRADE_UID, revision=3))
    raised = done(grant(granted, WHICH, ledger_uid=LEDGER_UID, child_uid=UPGRADE_UID, revision=5))
    assert raised.reservations[0].control_revision == 5


def test_a_revocation_needs_a_larger_revision() -> None:
    ledger = with_records(record_in(G, control_revision=3))

    for revision in (2, 3):
        refused(revoke(ledger, WHICH, child_uid=UPGRADE_UID, revision=revision), RolloutBlockReason.TRANSITION)
    gone = done(revoke(ledger, WHICH, child_uid=UPGRADE_UID, revision=4))
    assert revoke(gone, WHICH, child_uid=UPGRADE_UID, revision=4) is gone
    refused(revoke(gone, WHICH, child_uid=UPGRADE_UID, revision=3), RolloutBlockReason.TRANSITION)


def test_an_unclaimed_revocation_takes_the_same_revision_and_no_lower_one() -> None:
    ledger = with_records(record_in(G, control_revision=3))

    refused(
        revoke_unclaimed_at_epoch(ledger, WHICH, proof=UnclaimedProof(UPGRADE_UID), revision=2),
        RolloutBlockReason.TRANSITION,
    )
    gone = done(revoke_unclaimed_at_epoch(ledger, WHICH, proof=UnclaimedProof(UPGRADE_UID), revision=3))
    assert gone.reservations[0].state is V


def test_a_revoked_record_is_released_only_with_proof_about_its_upgrade() -> None:
    refused(release_unclaimed_at_epoch(with_records(record_in(V)), WHICH, proof=None), RolloutBlockReason.TRANSITION)
    assert done(release_unclaimed_at_epoch(with_records(record_in(R)), WHICH, proof=None)).reservations == ()


def test_only_the_last_release_is_kept() -> None:
    first, second = a_record(), a_record("edge-2", zone="b")
    ledger = with_records(first, second)
    for record in (first, second):
        ledger = done(fence_unbound_acquisition(ledger, get_record_acquisition(record)))

    assert ledger.last_release_fence == fence_of(get_record_acquisition(second))


def test_other_records_are_untouched() -> None:
    other = a_record("edge-2", zone="b", state=G, child_uid="leaf-2")
    for call, change in CALLS.items():
        state = min(ROWS[call], key=list(ReservationState).index)
        after = done(change(with_records(record_in(state), other), WHICH))
        assert other in after.reservations


def test_a_later_acquisition_is_not_stopped_by_the_fence_of_the_former() -> None:
    later = again(a_record())
    ledger = dataclasses.replace(with_records(later), last_release_fence=fence_of(WHICH))

    assert done(bind_child(ledger, get_record_acquisition(later), child_uid=UPGRADE_UID)).reservations[0].state is B
    refused(fence_unbound_acquisition(ledger, WHICH), RolloutBlockReason.STALE)
