"""The blocks that a rollout proposes, and their descriptions."""

import json
from collections.abc import Mapping
from dataclasses import replace
from datetime import timedelta
from typing import Any

import msgspec
import pytest
import yaml

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.model.device import Preflight, PreflightCheck
from gitops_ctl.devices.model.upgrade import Upgrade, decode_upgrade
from gitops_ctl.devices.upgrades.plan.freeze import FrozenPlan, freeze
from gitops_ctl.devices.upgrades.plan.frozen import FrozenRollout, parse_frozen_rollout
from gitops_ctl.devices.upgrades.proposals.desired import (
    GitLocation,
    RolloutProposalInputs,
    desired_proposals,
    get_approval_deadline,
)
from gitops_ctl.devices.upgrades.proposals.messages import format_preflight
from gitops_ctl.devices.upgrades.proposals.writer import find_document_index
from gitops_ctl.documents.edit.editor import YamlEdit
from gitops_ctl.documents.loader import load
from gitops_ctl.git.forge.file_edits import apply_edits
from tests.support.devices.upgrades.planning import CACHE, NOW, ago, given, rollout
from tests.support.devices.upgrades.prepared import a_receipt

SPEC: JsonObject = {"plan": {"targetVersion": "17.18.03"}}
FILE = "rollouts/spring.yaml"


def build_rollout(phase: str = "AwaitingApproval", *, spec: Any = None, **plan: Any) -> FrozenRollout:
    obj: Any = rollout(**plan)  # type: ignore[no-untyped-call]
    frozen = freeze(given(plan=obj))  # type: ignore[no-untyped-call]
    assert isinstance(frozen, FrozenPlan), frozen
    status: Any = {
        "phase": phase,
        "frozenPlan": frozen.to_json(created_at=NOW),
        "effectivePolicy": {"epoch": 1, "policy": frozen.snapshot.to_json(), "updatedAt": ago(0)},  # type: ignore[no-untyped-call]
    }
    result = parse_frozen_rollout({**obj, "spec": {**obj["spec"], **(spec or {})}, "status": status})
    assert result is not None
    return result


def preflight(
    of: FrozenRollout, *, result: str = "Passed", size: int = 0, checks: tuple[PreflightCheck, ...] = ()
) -> Preflight:
    return Preflight(of.uid, of.plan_hash, NOW, "pod-uid", "revision", result, size, "17.12.4", checks)


def seen(
    of: FrozenRollout,
    preflights: Mapping[str, Preflight] | None = None,
    *,
    upgrades: tuple[Upgrade, ...] = (),
    after_s: float = 0.0,
) -> RolloutProposalInputs:
    return RolloutProposalInputs(of, preflights or {}, upgrades, NOW + timedelta(seconds=after_s), 3600.0)


def every(of: FrozenRollout, **more: Any) -> dict[str, Preflight]:
    return {target.device_name: preflight(of, **more) for target in of.targets}


def place(spec: JsonObject = SPEC, *, base: str = "", document: int = 0) -> GitLocation:
    return GitLocation("prod", "network", FILE, document, base, spec)


def desired(looked: RolloutProposalInputs, at: GitLocation | None = None) -> dict[str, Any]:
    result = desired_proposals(looked, at or place())
    return {item.purpose.partition("/")[0]: item for item in result}


def after(looked: RolloutProposalInputs, spec: Any, purpose: str) -> Any:
    """The spec as it stands in Git after the merge."""
    data = yaml.safe_dump({"kind": "X", "spec": spec}, sort_keys=False).encode()
    result = apply_edits(lambda _path: (0o100644, data), desired(looked, place(spec))[purpose].changes)
    return yaml.safe_load(result.files[FILE][1])["spec"]


def test_an_approval_is_asked_for_with_the_hash_alone() -> None:
    of = build_rollout()
    one = desired(seen(of, every(of)))["rollout-approval"]
    assert one.changes == (
        (FILE, YamlEdit(document=0, pointer="/spec/approval", op="add", after={"planHash": of.plan_hash})),
    )
    assert (one.name, one.source, one.namespace) == ("spring-approval", "network", "prod")
    assert one.purpose == "rollout-approval/prod/spring"
    assert one.subject["uid"] == of.uid


def test_no_approval_is_asked_for_a_plan_that_is_out_of_date() -> None:
    of = build_rollout()
    assert desired(replace(seen(of, every(of)), is_outdated=True)) == {}


def test_a_plan_that_names_its_devices_is_proposed_only_once_all_have_passed() -> None:
    of = build_rollout(targets={"devices": [target.device_name for target in build_rollout().targets], "maxTargets": 9})
    failed = every(of) | {of.targets[-1].device_name: preflight(of, result="Failed")}
    assert desired(seen(of, failed, after_s=7200)) == {}
    assert list(desired(seen(of, every(of)))) == ["rollout-approval"]


def test_nothing_is_proposed_where_no_proposal_can_be_delivered() -> None:
    of = build_rollout()
    assert desired(seen(of, every(of)), replace(place(), takes_proposals=False)) == {}


def test_the_approval_accepts_the_restarts_that_its_text_names() -> None:
    of = build_rollout()
    device = of.targets[0].device_name
    inputs = seen(of, every(of) | {device: msgspec.structs.replace(preflight(of), hosted_apps=("probe-agent",))})
    approval = after(inputs, SPEC, "rollout-approval")["approval"]
    assert approval["acceptedRestarts"] == [{"device": device, "application": "probe-agent"}]
    assert "probe-agent" in desired(inputs)["rollout-approval"].reason


def test_the_text_shows_each_target_with_its_preflight_and_the_way_by_hand() -> None:
    of = build_rollout(canaries=[{"name": "c9300", "devices": ["edge-2"]}])
    bad = preflight(
        of, result="Failed", checks=(PreflightCheck("Spool", "Fail", "full"), PreflightCheck("Gnoi", "Pass", ""))
    )
    text = desired(seen(of, {**every(of), "edge-3": bad}))["rollout-approval"].reason
    lines = text.splitlines()
    targets = [line for line in lines if " -> 17.18.03" in line]
    assert [line.partition(" ")[0] + line.partition("edge-")[2][0] for line in targets] == [
        "canary:2",
        "wave1",
        "wave3",
    ]
    assert targets[2].endswith("preflight Failed (Spool: full)")
    assert any(of.plan_hash in line and "By hand" in line for line in lines)
    assert any(line.startswith("Budgets of this rollout: at most 2 transfers and 2 devices") for line in lines)
    assert any("epoch 1" in line for line in lines)


def text_of(of: FrozenRollout, **more: Any) -> str:
    return str(desired(replace(seen(of, every(of)), **more))["rollout-approval"].reason)


def test_a_budget_of_the_rollout_is_distinguished_from_that_of_the_fleet() -> None:
    domains = [{"topologyKey": CACHE, "maxConcurrentTransfers": 1}]
    text = text_of(build_rollout(budgets={"maxConcurrentTransfers": 1, "maxUnavailable": 1, "domains": domains}))
    assert "Budgets of this rollout: at most 1 transfer and 1 device unavailable at a time" in text
    assert "Budgets of all rollouts in the fleet: at most 4 transfers and 4 devices unavailable" in text
    assert f"Budget of this rollout in each {CACHE}: 1 transfer\n" in text
    assert f"Budget of all rollouts in each {CACHE}: 2 transfers\n" in text


def test_the_window_and_the_rollback_are_reported_also_when_there_is_none() -> None:
    text = text_of(build_rollout())
    assert "Maintenance window: none; the first device is changed right after the approval" in text
    assert "Rollback: a device that comes up with an unexpected version is rolled back" in text
    window = {"notBefore": "2026-12-01T22:00:00Z", "notAfter": "2026-12-02T02:00:00Z"}
    text = text_of(build_rollout(maintenanceWindow=window, rollbackOnFailure=False))
    assert "Maintenance window: from 2026-12-01T22:00:00Z until 2026-12-02T02:00:00Z; no upgrade" in text
    assert "started work may continue after it ends" in text
    assert "Rollback: off;" in text


def test_what_the_plan_relies_on_and_no_real_switch_has_shown_is_reported() -> None:
    reported = "Unverified on real switches: "
    (line,) = (line for line in text_of(build_rollout()).splitlines() if line.startswith(reported))
    assert "install on the standby supervisor" in line
    assert "install commit" in line
    assert "(IOS-XE 17, as of 20" in line


def test_the_network_gate_is_reported_with_what_it_asks_for() -> None:
    assert "Network gate: off" in text_of(build_rollout())
    gate = {
        "enabled": True,
        "requiredInterfaces": ["Te1/1/1"],
        "requireInterfacesUp": True,
        "minimumHeadroomPercent": 20,
    }
    of = replace(build_rollout(), plan=replace(build_rollout().plan, network=gate))
    assert (
        "Network gate, before and after each device: complete evidence, interfaces Te1/1/1, these interfaces up, 20 % headroom"
        in text_of(of)
    )


def test_risk_groups_are_reported_with_their_devices() -> None:
    of = build_rollout()
    first, *others = of.targets
    grouped = replace(
        of, targets=(replace(first, risk_groups=("core",)), *(replace(other, risk_groups=()) for other in others))
    )
    lines = [line for line in text_of(grouped).splitlines() if line.startswith("Risk group")]
    assert lines == ["Risk group core: edge-1"]


def test_networks_that_are_accepted_although_they_are_not_public_are_reported_with_the_devices() -> None:
    of = build_rollout()
    assert "non-public" not in text_of(of)
    text = text_of(of, allowed={"edge-1": ("10.0.0.0/8",), "edge-2": ("10.0.0.0/8",), "edge-3": ()})
    [line] = [item for item in text.splitlines() if "non-public" in item]
    assert "10.0.0.0/8" in line
    assert line.endswith("edge-1, edge-2")


def test_of_an_address_neither_a_query_nor_a_user_is_shown() -> None:
    sources = [{"name": "north", "priority": 10, "url": "https://images.example.net/cat9k.bin?sig=planted#planted"}]
    of = build_rollout(image={"sha256": "a" * 64, "imageFamily": "cat9k", "sources": sources})
    text = desired(seen(of, every(of)))["rollout-approval"].reason
    assert "https://images.example.net/cat9k.bin" in text
    assert "planted" not in text


def test_a_transfer_that_takes_longer_than_the_installation_may_is_warned_of_once_the_size_is_known() -> None:
    of = build_rollout()
    slow = replace(of, targets=tuple(replace(target, max_bytes_per_s=1000) for target in of.targets))
    assert "TransferExceedsTimeout" not in desired(seen(slow, every(slow)))["rollout-approval"].reason
    text = desired(seen(slow, every(slow, size=10_000_000)))["rollout-approval"].reason
    assert "Warning: edge-1: 10000000 bytes at 1000 bytes/s take 10000 s" in text


@pytest.mark.parametrize(("after_s", "is_asked"), [(0, False), (3599, False), (3600, True)])
def test_a_missing_preflight_is_waited_for_one_interval(after_s: float, is_asked: bool) -> None:
    of = build_rollout()
    looked = seen(of, {"edge-1": preflight(of)}, after_s=after_s)
    assert ("rollout-approval" in desired(looked)) is is_asked
    assert get_approval_deadline(looked) == NOW + timedelta(seconds=3600)


def test_an_approval_that_stands_in_git_is_not_asked_for_and_one_of_another_plan_is_fixed() -> None:
    of = build_rollout()
    looked = seen(of, every(of))
    assert desired(looked, place({**SPEC, "approval": {"planHash": of.plan_hash}})) == {}
    spec = {**SPEC, "approval": {"planHash": f"sha256:{'0' * 64}", "approvedBy": "change-approver"}}
    assert after(looked, spec, "rollout-approval")["approval"] == {"planHash": of.plan_hash}


@pytest.mark.parametrize("phase", ["Executing", "Failed", "Cancelled", "Paused"])
def test_only_a_plan_that_waits_for_it_asks_for_an_approval(phase: str) -> None:
    of = build_rollout(phase)
    assert desired(seen(of, every(of))) == {}


def test_a_control_of_the_cluster_is_brought_back_without_names() -> None:
    live: Any = {"revision": 3, "pause": True, "cancel": True, "reason": "smoke", "requestedBy": "operator"}
    of = build_rollout("Cancelling", spec={"control": live})
    expected: Any = {"revision": 3, "pause": True, "cancel": True, "reason": "smoke"}
    assert after(seen(of), dict(SPEC), "rollout-control")["control"] == expected
    spec = {**SPEC, "control": {"revision": 2, "pause": True, "requestedBy": "network-author"}}
    assert after(seen(of), spec, "rollout-control")["control"] == expected
    assert desired(seen(of), place({**SPEC, "control": expected})) == {}


def test_a_looser_control_of_git_asks_for_nothing() -> None:
    of = build_rollout("Executing", spec={"control": {"revision": 2}})
    assert desired(seen(of), place({**SPEC, "control": {"revision": 1, "pause": True}})) == {}


def build_upgrades(of: FrozenRollout, *, phase: str = "Prepared", **annotations: str) -> tuple[Upgrade, ...]:
    result = []
    for target in of.targets:
        obj: Any = {
            "metadata": {
                "name": target.child_name,
                "uid": f"{target.device_name}-leaf",
                "annotations": {
                    "topology.cisco.vk/device-uid": target.device_uid,
                    "topology.cisco.vk/device-name": target.device_name,
                    **annotations,
                },
            },
            "spec": {},
            "status": {"phase": phase, "preparedReceipt": a_receipt(target.to_json(), of.plan_hash)},  # type: ignore[no-untyped-call]
        }
        result.append(decode_upgrade(obj))
    return tuple(result)


def test_an_activation_is_asked_for_with_every_receipt_and_without_a_window() -> None:
    of = build_rollout("Succeeded", strategy="PrepareOnly")
    one = desired(seen(of, upgrades=build_upgrades(of)))["rollout-activation"]
    [(_, edit)] = one.changes
    after: Any = edit.after
    assert after["planHash"] == of.plan_hash
    assert [item["deviceUID"] for item in after["receipts"]] == [target.device_uid for target in of.targets]
    assert set(after) == {"planHash", "receipts"}
    assert "notBefore and notAfter" in one.reason


@pytest.mark.parametrize("lack", ["a leaf", "activation", "in Git"])
def test_an_activation_is_not_asked_for_while_it_means_nothing(lack: str) -> None:
    of = build_rollout("Succeeded", strategy="PrepareOnly")
    result = build_upgrades(of)
    at = place()
    if lack == "a leaf":
        result = result[1:]
    elif lack == "activation":
        begun = {"topology.cisco.vk/prepared-upgrade-uid": "edge-1-leaf"}
        result = (*result, *build_upgrades(of, phase="Pending", **begun))
    else:
        at = place({**SPEC, "activationApproval": {"planHash": of.plan_hash}})
    assert desired(seen(of, upgrades=result), at) == {}


def test_what_a_cancelled_rollout_prepared_is_offered_to_be_given_up() -> None:
    of = build_rollout("Cancelled", strategy="PrepareOnly")
    one = desired(seen(of, upgrades=build_upgrades(of)[:2]))["rollout-invalidation"]
    [(_, edit)] = one.changes
    after: Any = edit.after
    assert len(after["receipts"]) == 2
    assert after["reason"]
    assert "2 devices" in one.reason


def test_a_rollout_in_a_list_and_in_a_later_document_is_edited_where_it_stands() -> None:
    text = b"---\n# nothing\n---\napiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n---\nkind: List\napiVersion: v1\nitems:\n"
    text += b"- apiVersion: v1\n  kind: ConfigMap\n  metadata: {name: b}\n"
    documents = load(text, file=FILE).documents
    assert [find_document_index(text, document) for document in documents] == [1, 2]
    of = build_rollout()
    [(_, edit)] = desired(seen(of, every(of)), place(base="/items/0", document=2))["rollout-approval"].changes
    assert (edit.document, edit.pointer) == (2, "/items/0/spec/approval")


def test_a_preflight_says_what_is_not_good_in_it() -> None:
    of = build_rollout()
    assert format_preflight(None) == "not run yet"
    assert format_preflight(preflight(of)) == "Passed"
    warned = preflight(of, result="Warned", checks=(PreflightCheck("SavedConfiguration", "Warn", "differs"),))
    assert format_preflight(warned) == "Warned (SavedConfiguration: differs)"


def test_receipts_whose_window_was_missed_are_offered_to_be_given_up() -> None:
    of = build_rollout("Cancelled", strategy="PrepareOnly")
    tombstones = build_upgrades(of, phase="", **{"topology.cisco.vk/prepared-upgrade-uid": "edge-1-leaf"})
    assert "rollout-invalidation" in desired(seen(of, upgrades=(*build_upgrades(of), *tombstones)))


PAUSING: JsonObject = {"plan": {"targetVersion": "17.18.03", "pauseAfterCanary": True}}


def build_paused_rollout(**spec: Any) -> FrozenRollout:
    obj: Any = build_rollout("Paused", spec=spec).obj
    conditions = [{"type": "CanaryResumeRequired", "status": "True"}]
    result = parse_frozen_rollout({**obj, "status": {**obj["status"], "conditions": conditions}})
    assert result is not None
    return result


def test_the_proposal_after_the_canaries_shows_the_reload_its_findings_and_the_health_of_now() -> None:
    of = build_paused_rollout()
    canary = next(target.device_name for target in of.targets if not target.wave)
    status: JsonObject = {
        "phase": "Succeeded",
        "previousVersion": "17.12.4",
        "managedMutationClaims": [{"stage": "PrimaryActivation"}],
        "comparison": {"result": "Passed", "findings": ["OSPF was not compared"]},
    }
    spec: JsonObject = {"deviceRef": {"name": canary}, "targetVersion": "17.18.03"}
    looked = seen(of, upgrades=(decode_upgrade({"spec": spec, "status": status}),))

    text = desired(replace(looked, problems={canary: "no answer"}), place(PAUSING))["rollout-resume"].reason
    for fact in ("17.12.4 -> 17.18.03", ": Passed", "OSPF was not compared", f"{canary} is not healthy now: no answer"):
        assert fact in text
    assert after(looked, PAUSING, "rollout-resume")["control"] == {"revision": 1}


@pytest.mark.parametrize(
    ("live", "declared"),
    [
        ({}, {**PAUSING, "control": {"revision": 1}}),
        ({}, {**PAUSING, "control": {"revision": 1, "cancel": True}}),
        ({"control": {"revision": 1, "pause": True}}, {**PAUSING, "control": {"revision": 1, "pause": True}}),
    ],
    ids=["continued", "cancelled", "paused by a person"],
)
def test_no_proposal_continues_a_rollout_that_git_steers_otherwise(live: Any, declared: Any) -> None:
    assert desired(seen(build_paused_rollout(**live)), place(declared)) == {}


def test_a_rollout_that_pauses_by_default_gets_its_proposal_to_resume() -> None:
    assert after(seen(build_paused_rollout()), SPEC, "rollout-resume")["control"] == {"revision": 1}


@pytest.mark.parametrize(
    "text",
    [
        "spec:\n  control: {revision: 2, reason: ticket 7}  # kept\n",
        "spec:\n  control: {reason: ticket 7, pause: false, revision: 2}\n",
        "spec: {plan: {}, control: {revision: 2, reason: ticket 7}}\n",
        '{"spec": {"control": {\n  "revision": 2,\n  "reason": "ticket 7"\n}}}\n',
    ],
)
@pytest.mark.parametrize(
    ("live", "purpose", "control"),
    [
        ({"revision": 2, "reason": "ticket 7"}, "rollout-resume", {"revision": 3}),
        ({"revision": 3, "cancel": True}, "rollout-control", {"revision": 3, "cancel": True}),
    ],
)
def test_a_control_in_braces_is_edited(text, live, purpose, control) -> None:
    load = json.loads if text.startswith("{") else yaml.safe_load
    proposal = desired(seen(build_paused_rollout(control=live)), place(load(text)["spec"]))[purpose]

    edited = apply_edits(lambda _path: (0o100644, text.encode()), proposal.changes).files[FILE]

    assert load(edited[1])["spec"]["control"] == control
    assert (b"# kept" in edited[1]) == ("# kept" in text)
    assert not apply_edits(lambda _path: edited, proposal.changes).changed


def test_the_hint_for_an_approval_by_hand_accepts_all_that_the_pull_request_does() -> None:
    of = build_rollout()
    of = replace(of, obj={**of.obj, "status": {**of.obj["status"], "downDevices": [{"name": "spare"}]}})
    results = {**every(of), "edge-3": msgspec.structs.replace(preflight(of), removals=("17.09.04.0.1.1",))}

    hint = desired(seen(of, results))["rollout-approval"].reason.splitlines()[-1]

    assert yaml.safe_load(hint.split("`")[1])["approval"] == {
        "planHash": of.plan_hash,
        "acceptedDown": ["spare"],
        "acceptedRemovals": [{"name": "17.09.04.0.1.1", "devices": ["edge-3"]}],
    }
