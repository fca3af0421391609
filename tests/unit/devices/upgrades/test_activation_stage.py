"""Prepared devices are activated in their window, or invalidated."""

import copy
from dataclasses import replace
from datetime import timedelta
from typing import Any

import pytest
from msgspec import structs

from gitops_ctl.devices.model.identity import activation_child_name
from gitops_ctl.devices.model.upgrade import Upgrade, decode_upgrade
from gitops_ctl.devices.upgrades.evaluate.active_upgrades import (
    PREPARATION,
    WINDOW_POLL_S,
    RolloutStage,
    has_work_after_prepare,
    select_stage,
)
from gitops_ctl.devices.upgrades.evaluate.authorization import GitBlock
from gitops_ctl.devices.upgrades.evaluate.status import RolloutPhase, TargetPhase, parse_target_progress
from gitops_ctl.devices.upgrades.plan.frozen import FrozenRollout, parse_frozen_rollout
from gitops_ctl.devices.upgrades.steps.invalidation import check_receipt
from tests.support.devices.upgrades.authorization import by
from tests.support.devices.upgrades.planning import NOW, ago
from tests.support.devices.upgrades.prepared import activation_approval, build_prepared_rollout, build_prepared_upgrades
from tests.support.devices.upgrades.simulation.environment import RolloutSimulation

OPENS_IN_S = 300


class Prepared:
    """A rollout with two prepared and released devices, and an activation approval."""

    def __init__(
        self, *, opens_in_s: int = OPENS_IN_S, target: dict[str, str] | None = None, taken_up: bool = False
    ) -> None:
        obj: Any = build_prepared_rollout()  # type: ignore[no-untyped-call]
        result: Any = build_prepared_upgrades(obj)  # type: ignore[no-untyped-call]
        window = {"notBefore": ago(-opens_in_s), "notAfter": ago(-opens_in_s - 3600)}  # type: ignore[no-untyped-call]
        self.approval = {**activation_approval(obj, result), **window}  # type: ignore[no-untyped-call]
        obj["spec"]["activationApproval"] = self.approval
        stood = target or {"phase": "Succeeded", "reason": "HealthGatePassed"}
        frozen = obj["status"]["frozenPlan"]["targets"]
        obj["status"]["targets"] = [
            {"deviceName": item["deviceName"], "deviceUID": item["deviceUID"], **stood} for item in frozen
        ]
        self.tree = obj
        self.upgrades: dict[str, Upgrade] = {upgrade.name: _given_back(upgrade) for upgrade in result.values()}
        if taken_up:
            self.record()

    def record(self, **given: Any) -> Any:
        """Store a reconcile's activation record, as the reconciler does, and return it."""
        record = self.run(**given).record
        if record is not None:
            self.tree["status"]["activation"] = {**record}
        return self.tree["status"].get("activation")

    @property
    def state(self) -> FrozenRollout:
        result = parse_frozen_rollout(self.tree)
        assert result is not None
        return result

    def run(self, *, later_s: int = 0, block: GitBlock | None = None) -> RolloutStage:
        given = block or GitBlock(declared=self.approval, introduced=by("activate"))
        return select_stage(self.state, given, self.upgrades, now=NOW + timedelta(seconds=later_s))

    def waits(self, *, later_s: int = 0) -> Any:
        now = NOW + timedelta(seconds=later_s)
        return self.run(later_s=later_s).check_wait(self.state, parse_target_progress(self.tree), now=now)


def _given_back(upgrade: Upgrade) -> Upgrade:
    settled = decode_upgrade({"status": {"managerAdmission": {"state": "Settled"}}}).admission
    return replace(upgrade, admission=settled)


def test_before_its_window_every_device_waits_and_the_opening_is_looked_for() -> None:
    waits = Prepared().waits()
    assert (waits.progress.phase, waits.progress.ready_reason) == (RolloutPhase.PAUSED, "ActivationWindowNotOpen")
    assert {item.reason for item in waits.progress.targets} == {"ActivationWindowNotOpen"}
    assert {item.phase for item in waits.progress.targets} == {TargetPhase.BLOCKED}
    assert waits.until == NOW + timedelta(seconds=WINDOW_POLL_S)
    assert Prepared().waits(later_s=OPENS_IN_S - 5).until == NOW + timedelta(seconds=OPENS_IN_S)


def test_the_first_reconcile_in_the_window_says_that_activation_is_authorised() -> None:
    waits = Prepared().waits(later_s=OPENS_IN_S)
    assert waits.progress.phase is RolloutPhase.EXECUTING
    assert {item.reason for item in waits.progress.targets} == {"ActivationAuthorized"}
    assert waits.requeue


def test_the_next_reconcile_continues() -> None:
    reported = Prepared(target={"phase": "Blocked", "reason": "ActivationAuthorized"})
    assert reported.waits(later_s=OPENS_IN_S + 1) is None
    names = {reported.run().upgrade_name(target) for target in reported.state.targets}
    assert all("-activate-" in name for name in names)


def test_what_was_accepted_is_not_undone_by_a_clock() -> None:
    reported = Prepared(target={"phase": "Blocked", "reason": "ActivationWindowClosed"}, taken_up=True)
    run = reported.run(later_s=OPENS_IN_S + 7200)
    assert not run.rejection.reason
    assert run.activations
    late = Prepared().run(later_s=OPENS_IN_S + 7200)
    assert late.rejection.reason == "ActivationAuthorizationInvalid"


def test_an_approval_that_came_too_late_does_not_look_like_a_success() -> None:
    standing = Prepared().waits(later_s=OPENS_IN_S + 7200).progress
    assert (standing.phase, standing.ready_reason) == (RolloutPhase.PAUSED, "ActivationAuthorizationInvalid")


def test_who_approved_an_activation_and_in_which_commit_is_recorded_once() -> None:
    prepared = Prepared()
    recorded = prepared.record()
    person = by("activate")
    assert (recorded["valid"], recorded["reason"]) == (True, "ActivationAuthorized")
    assert (recorded["person"], recorded["commit"]) == (person.person, person.commit)
    assert recorded["planHash"] == prepared.state.plan_hash
    assert recorded["authorizationHash"].startswith("sha256:")
    assert prepared.run(later_s=60).record is None


def test_what_was_accepted_stands_although_git_does_not_hold_it_any_more() -> None:
    prepared = Prepared(taken_up=True)
    for block in (
        GitBlock(known=False),
        GitBlock(message="the document is gone"),
        GitBlock(message="since the pinned root"),
    ):
        run = prepared.run(later_s=OPENS_IN_S + 7200, block=block)
        assert run.rejection == ("", "")
        assert run.activations
        assert run.record is None


def test_the_word_of_a_target_takes_no_approval_up() -> None:
    prepared = Prepared(target={"phase": "Blocked", "reason": "ActivationWindowNotOpen"})
    assert prepared.run(block=GitBlock()).rejection.reason == "NotFromGit"
    assert prepared.run(block=GitBlock(known=False)) == PREPARATION


def test_a_record_counts_for_the_approval_that_it_names_only() -> None:
    prepared = Prepared(taken_up=True)
    prepared.tree["status"]["activation"]["authorizationHash"] = f"sha256:{'0' * 64}"
    assert prepared.run(block=GitBlock()).rejection.reason == "NotFromGit"


@pytest.mark.parametrize("has_begun", [False, True], ids=["nothing-began", "a-leaf-is-there"])
def test_a_revocation_is_recorded_and_stays_when_nobody_can_look_at_the_commit_any_more(has_begun: bool) -> None:
    prepared = Prepared(opens_in_s=-10, taken_up=True)
    if has_begun:
        name = activation_child_name(prepared.state.targets[0].child_name)
        prepared.upgrades[name] = replace(next(iter(prepared.upgrades.values())), name=name)
    revoked = GitBlock(declared=prepared.approval, introduced=by("activate"), revoked=True)
    recorded = prepared.record(block=revoked)
    assert (recorded["valid"], recorded["reason"], recorded["person"]) == (
        False,
        "ApproverRevoked",
        by("activate").person,
    )
    for block in (GitBlock(known=False), GitBlock(message="since the pinned root"), revoked):
        run = prepared.run(block=block)
        assert run.rejection.reason == "ApproverRevoked"
        assert run.record is None
        assert bool(run.activations) is has_begun


def test_a_receipt_that_does_not_fit_for_the_moment_takes_nothing_back() -> None:
    prepared = Prepared(taken_up=True)
    name, upgrade = next(iter(prepared.upgrades.items()))
    prepared.upgrades[name] = replace(upgrade, phase="Failed")
    run = prepared.run(later_s=OPENS_IN_S + 7200)
    assert run.rejection.reason == "ActivationAuthorizationInvalid"
    assert run.record is None
    prepared.upgrades[name] = upgrade
    assert not prepared.run(later_s=OPENS_IN_S + 7200).rejection.reason


def test_an_approval_without_a_commit_changes_nothing_and_says_so() -> None:
    prepared = Prepared()
    run = prepared.run(block=GitBlock())
    waits = run.check_wait(prepared.state, parse_target_progress(prepared.tree), now=NOW)
    assert waits is not None
    assert (waits.progress.phase, waits.progress.ready_reason) == (RolloutPhase.SUCCEEDED, "NotFromGit")
    assert not run.activations


@pytest.mark.parametrize("reason", ["HealthGatePassed", "ActivationWindowNotOpen", "ActivationAuthorized"])
def test_an_approval_that_was_accepted_ends_with_the_key_of_its_person(reason: str) -> None:
    prepared = Prepared(target={"phase": "Blocked", "reason": reason})
    revoked = GitBlock(declared=prepared.approval, introduced=by("activate"), revoked=True)
    run = prepared.run(block=revoked)
    waits = run.check_wait(prepared.state, parse_target_progress(prepared.tree), now=NOW)
    assert waits is not None
    assert (waits.progress.phase, waits.progress.ready_reason) == (RolloutPhase.SUCCEEDED, "ApproverRevoked")
    assert not run.activations


def test_a_run_that_has_begun_without_its_approval_any_more_still_names_its_upgrades() -> None:
    prepared = Prepared(opens_in_s=-10)
    name = activation_child_name(prepared.state.targets[0].child_name)
    prepared.upgrades[name] = replace(next(iter(prepared.upgrades.values())), name=name)
    run = prepared.run(block=GitBlock(declared=prepared.approval, introduced=by("activate"), revoked=True))
    assert run.rejection.reason == "ApproverRevoked"
    assert run.upgrade_name(prepared.state.targets[0]) == name
    waits = run.check_wait(prepared.state, parse_target_progress(prepared.tree), now=NOW)
    assert waits is not None
    assert waits.progress.phase is RolloutPhase.PAUSED


def test_until_every_device_is_released_the_rollout_prepares() -> None:
    prepared = Prepared()
    name = next(iter(prepared.upgrades))
    prepared.upgrades[name] = replace(prepared.upgrades[name], admission=None)
    assert prepared.run() == PREPARATION


@pytest.mark.parametrize(
    ("phase", "spec", "expected"),
    [
        pytest.param("Succeeded", {}, False, id="prepared"),
        pytest.param("Succeeded", {"activationApproval": {"planHash": "h"}}, True, id="approved"),
        pytest.param("Succeeded", {"control": {"revision": 1, "cancel": True}}, True, id="cancelled later"),
        pytest.param("Cancelled", {}, False, id="cancelled"),
        pytest.param("Cancelled", {"preparationInvalidation": {"planHash": "h"}}, True, id="given up"),
        pytest.param("Cancelled", {"activationApproval": {"planHash": "h"}}, False, id="approved and cancelled"),
    ],
)
def test_a_rollout_that_ended_continues_only_for_what_was_asked(
    phase: str, spec: dict[str, Any], expected: bool
) -> None:
    obj: dict[str, Any] = {
        "metadata": {},
        "spec": {"plan": {"strategy": "PrepareOnly"}, **spec},
        "status": {"phase": phase},
    }
    assert has_work_after_prepare(obj) is expected
    assert not has_work_after_prepare({**obj, "spec": {**spec, "plan": {"strategy": "Reload"}}})


CONTROL = {"revision": 3, "cancel": True}


def _cancelled(upgrade: Upgrade, **control: Any) -> Upgrade:
    reported = decode_upgrade({"status": {"managerControl": {**CONTROL, **control}}}).manager_control
    return replace(upgrade, manager_control=reported)


def test_exactly_the_receipts_that_are_named_are_given_up() -> None:
    prepared = Prepared()
    reference = copy.deepcopy(prepared.approval["receipts"][0])
    upgrade = _cancelled(next(item for item in prepared.upgrades.values() if item.uid == reference["upgradeUID"]))
    upgrades = {upgrade.name: upgrade}
    assert check_receipt(prepared.state, reference, upgrade, upgrades) == ""
    other = {**reference, "receiptHash": f"sha256:{'0' * 64}"}
    assert check_receipt(prepared.state, other, upgrade, upgrades) == "the receipt of edge-1 does not match"
    assert "not part of this plan" in check_receipt(prepared.state, {"deviceUID": "x"}, None, upgrades)
    assert check_receipt(prepared.state, reference, None, upgrades) == "nothing is prepared on edge-1"
    paused = _cancelled(upgrade, pause=True)
    assert "not cancelled and settled" in check_receipt(prepared.state, reference, paused, upgrades)


def test_a_receipt_whose_activation_was_claimed_is_not_given_up() -> None:
    prepared = Prepared()
    reference = prepared.approval["receipts"][0]
    upgrade = _cancelled(next(item for item in prepared.upgrades.values() if item.uid == reference["upgradeUID"]))
    claimed = decode_upgrade({"status": {"managedMutationClaims": [{"stage": "PrimaryActivation"}]}})
    child = replace(claimed, name="child", binding=structs.replace(upgrade.binding, prepared_upgrade_uid=upgrade.uid))
    output = check_receipt(prepared.state, reference, upgrade, {upgrade.name: upgrade, "child": child})
    assert output == "the activation of edge-1 was claimed by upgrade child"


@pytest.mark.slow
async def test_prepared_devices_are_activated_one_after_the_other() -> None:
    harness = RolloutSimulation(strategy="PrepareOnly", decides=True)
    await harness.finish()
    harness.invariants.at_the_end()
    assert harness.status["phase"] == "Succeeded"
    assert {switch.read()["running"] for switch in harness.switches.values()} == {"17.18.03.0.5496"}
    assert all("-activate-" in item["leafName"] for item in harness.status["targets"])


@pytest.mark.slow
async def test_a_cancelled_preparation_is_given_up_upgrade_by_upgrade_and_nothing_is_deleted() -> None:
    harness = RolloutSimulation(strategy="PrepareOnly", decides=True)
    while harness.status.get("phase") != "Succeeded":
        await harness.take_turn()
    await harness.persons.ask(cancel=True)
    await harness.finish()
    harness.invariants.at_the_end()
    assert (harness.status["phase"], harness.status["message"]) == ("Cancelled", "all receipts were invalidated")
    for switch in harness.switches.values():
        assert [item["version"] for item in switch.read()["packages"]][-1] == "17.18.03.0.5496"
