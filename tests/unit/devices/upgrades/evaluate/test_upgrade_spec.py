"""A target's upgrade: its spec, protocol and worker Pod annotations."""

import dataclasses
from datetime import timedelta
from typing import Any

import pytest

from gitops_ctl.api.base import parse
from gitops_ctl.api.cisco.upgrade import IOSXESoftwareUpgrade
from gitops_ctl.devices.model.reload_window import ReloadWindow
from gitops_ctl.devices.upgrades.blockers import RolloutBlockReason
from gitops_ctl.devices.upgrades.evaluate.upgrade_spec import Activation, UpgradePlan, control_to_json
from gitops_ctl.devices.upgrades.plan.frozen import RolloutControl
from gitops_ctl.devices.upgrades.plan.sources import FrozenSource
from gitops_ctl.devices.upgrades.steps.admission import admit
from gitops_ctl.devices.upgrades.steps.propagation import renew_binding
from tests.support.devices.model.ledger import refused
from tests.support.devices.upgrades.admission_harness import (
    DEVICES,
    GATED,
    NODES,
    UPGRADES,
    AdmissionHarness,
    a_sample,
    admitting,
)
from tests.support.devices.upgrades.planning import NOW

pytestmark = pytest.mark.ci

ACTIVATION = Activation(
    prepared_name="spring-edge-1-abea5bb0",
    prepared_uid="prepared-uid",
    receipt_hash=f"sha256:{'1' * 64}",
    authorization_hash=f"sha256:{'2' * 64}",
    window=ReloadWindow(NOW, NOW + timedelta(hours=2)),
)
SFTP = FrozenSource("south", 5, "sftp://images.example.net/cat9k.bin", "a" * 64, "images", "secret-uid")


def a_plan(activation: Activation | None = None, *, target: dict[str, Any] | None = None, **plan: Any) -> UpgradePlan:
    result = AdmissionHarness(1, **plan).plan(activation=activation)
    return dataclasses.replace(result, target=dataclasses.replace(result.target, **(target or {})))


def spec_of(plan: UpgradePlan) -> Any:
    return plan.spec()


def test_the_upgrade_is_valid_as_it_is_made() -> None:
    for plan in (a_plan(), a_plan(ACTIVATION), a_plan(target={"source": SFTP, "max_bytes_per_s": 8_000_000})):
        parse(IOSXESoftwareUpgrade, {**plan.to_manifest(), "status": {}})


def test_everything_of_the_plan_is_in_the_upgrade() -> None:
    window = {"notBefore": "2026-11-02T12:00:00Z", "notAfter": "2026-11-02T14:00:00Z"}
    spec = spec_of(
        a_plan(
            target={"source": SFTP, "max_bytes_per_s": 8_000_000},
            strategy="PrepareOnly",
            rollbackOnFailure=False,
            installTimeoutSeconds=900,
            rebootTimeoutSeconds=600,
            maintenanceWindow=window,
        )
    )

    assert spec == {
        "deviceRef": {"name": "edge-1"},
        "imageSource": {"url": SFTP.url, "sha256": SFTP.sha256, "urlSecretRef": {"name": "images"}},
        "targetVersion": "17.18.03",
        "strategy": "PrepareOnly",
        "rollbackOnFailure": False,
        "installTimeoutSeconds": 900,
        "rebootTimeoutSeconds": 600,
        "maxTransferBytesPerSecond": 8_000_000,
        "maintenanceWindow": window,
    }


def test_an_sftp_upgrade_names_the_uid_of_its_secret_and_an_activation_does_not() -> None:
    key = "topology.cisco.vk/source-secret-uid"

    assert a_plan(target={"source": SFTP}).binding()[key] == "secret-uid"
    assert key not in a_plan(ACTIVATION, target={"source": SFTP}).binding()
    assert key not in a_plan().binding()


def test_an_activation_only_activates_in_its_window() -> None:
    plan = a_plan(ACTIVATION, strategy="PrepareOnly")
    spec = spec_of(plan)

    assert spec["imageSource"] == {"preinstalled": {}}
    assert spec["strategy"] == "Reload"
    assert spec["maintenanceWindow"] == {"notBefore": "2026-11-02T12:00:00Z", "notAfter": "2026-11-02T14:00:00Z"}
    assert plan.name.startswith("spring-edge-1-abea5bb0-activate-")
    assert plan.binding()["topology.cisco.vk/prepared-upgrade-uid"] == "prepared-uid"
    assert plan.rollout.get_reservation_id(plan.target) == plan.binding()["topology.cisco.vk/reservation-id"]


def test_the_window_is_evaluated_by_our_clock() -> None:
    assert ACTIVATION.check_window(NOW) is None
    early = refused(ACTIVATION.check_window(NOW - timedelta(seconds=1)), RolloutBlockReason.WINDOW_NOT_OPEN)
    late = refused(ACTIVATION.check_window(NOW + timedelta(hours=2)), RolloutBlockReason.WINDOW_CLOSED)

    assert early.target_reason == "ActivationWindowNotOpen"
    assert late.target_reason == "ActivationWindowClosed"
    assert early.blocks_target


def test_the_first_protocol_that_fits_is_chosen() -> None:
    gated = AdmissionHarness(1, samples={"edge-1": a_sample()}, health=GATED).plan()
    paced = dataclasses.replace(gated, target=dataclasses.replace(gated.target, max_bytes_per_s=5))

    assert a_plan().protocol() == "rollout-v1"
    assert a_plan(target={"max_bytes_per_s": 5}).protocol() == "rollout-byte-pacing-v1"
    assert gated.protocol() == paced.protocol() == "rollout-network-evidence-v1"
    assert a_plan(ACTIVATION).protocol() == "rollout-staged-activation-v1"


def test_a_preparation_is_staged() -> None:
    assert a_plan(strategy="PrepareOnly").protocol() == "rollout-staged-activation-v1"


def test_the_control_of_an_upgrade_leaves_out_what_is_false() -> None:
    assert control_to_json(RolloutControl(), now=NOW) == {
        "revision": 0,
        "updatedAt": "2026-11-02T12:00:00Z",
        "reason": "CampaignControl",
    }
    assert control_to_json(RolloutControl(3, pause=True), now=NOW)["pause"] is True
    assert "pause" not in control_to_json(RolloutControl(3, pause=True, cancel=True), now=NOW)


async def test_an_activation_outside_of_its_window_is_not_admitted() -> None:
    harness = AdmissionHarness(1)
    late = dataclasses.replace(ACTIVATION, window=ReloadWindow(NOW - timedelta(hours=2), NOW))
    async with harness.client() as client:
        response = await admit(harness.ports(client), harness.get_frozen_rollout(), harness.target(), activation=late)

    refused(response, RolloutBlockReason.WINDOW_CLOSED)
    assert harness.faults.writes == []


POD = "topology.cisco.vk/network-worker-pod-uid"
NAME = "topology.cisco.vk/network-worker-pod-name"


@pytest.fixture
async def bound_harness() -> AdmissionHarness:
    """An upgrade that names its network worker."""
    harness = AdmissionHarness(1)
    _bind(harness, "worker-1", "pod-uid")
    await admitting(harness)
    harness.faults.writes.clear()
    return harness


def _bind(harness: AdmissionHarness, name: str, uid: str) -> None:
    annotations = harness.get_object(NODES, "edge-1", "")["metadata"]["annotations"] | {NAME: name, POD: uid}
    harness.change(NODES, "edge-1", "metadata", "annotations", to=annotations, namespace="")


async def renewing(harness: AdmissionHarness) -> bool:
    async with harness.client() as client:
        ports = harness.ports(client)
        upgrade = await ports.read_upgrade("prod", harness.target().child_name)
        assert upgrade is not None
        return await renew_binding(ports, upgrade)


async def test_another_proven_pod_is_named_and_nothing_else_changes(bound_harness: AdmissionHarness) -> None:
    assert not await renewing(bound_harness)
    before = bound_harness.upgrade()
    _bind(bound_harness, "worker-2", "pod-2")
    bound_harness.change(DEVICES, "edge-1", "status", "networkWorkerRevision", "podUID", to="pod-2")

    assert await renewing(bound_harness)
    after = bound_harness.upgrade()
    assert after["metadata"]["annotations"] == before["metadata"]["annotations"] | {NAME: "worker-2", POD: "pod-2"}
    assert (after["spec"], after["status"]) == (before["spec"], before["status"])
    assert bound_harness.plan().diff(after) == ""
    assert not await renewing(bound_harness)


async def test_a_pod_that_is_not_proven_yet_is_not_named(bound_harness: AdmissionHarness) -> None:
    _bind(bound_harness, "worker-2", "pod-2")

    assert not await renewing(bound_harness)


async def test_a_settled_upgrade_keeps_its_names(bound_harness: AdmissionHarness) -> None:
    bound_harness.change(
        UPGRADES, bound_harness.target().child_name, "status", "managerAdmission", "state", to="Settled"
    )
    _bind(bound_harness, "worker-2", "pod-2")
    bound_harness.change(DEVICES, "edge-1", "status", "networkWorkerRevision", "podUID", to="pod-2")

    assert not await renewing(bound_harness)


PARENT = f"00-{'a1' * 16}-{'b2' * 8}-01"


@pytest.mark.parametrize(
    ("name", "value", "is_copied"),
    [
        ("traceparent", PARENT, True),
        ("traceparent", f"{PARENT}\n", False),
        ("traceparent", PARENT.replace("a1", "00"), False),
        ("upstream-traceparent", PARENT, True),
        ("upstream-traceparent", PARENT.replace("b2", "00"), False),
        ("tracestate", "ci=run-7, team@vendor=a", True),
        ("tracestate", "no member", False),
        ("tracestate", ",".join(f"k{number}={'v' * 200}" for number in range(3)), False),
        ("trace-window-end", "2026-11-02T12:15:00Z", True),
        ("trace-window-end", "soon", False),
        ("lifecycle-id", "change-4711", True),
        ("lifecycle-id", "\x1b[2J", False),
        ("anything-else", "change-4711", False),
    ],
)
def test_only_well_formed_trace_annotations_reach_the_upgrade_and_bind_nothing(name, value, is_copied) -> None:
    plain, key = a_plan(), f"cisco.vk/{name}"
    rollout = dataclasses.replace(plain.rollout, obj={"metadata": {"annotations": {key: value}}})
    traced = dataclasses.replace(plain, rollout=rollout)
    upgrade: Any = traced.to_manifest()

    assert upgrade["metadata"]["annotations"] == plain.binding() | ({key: value} if is_copied else {})
    assert plain.diff(upgrade) == traced.diff(plain.to_manifest()) == ""
