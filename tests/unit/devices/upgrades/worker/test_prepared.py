"""Preparation, its activation and invalidation, and the queue of a device."""

import asyncio

import pytest

from gitops_ctl.devices.model.receipt import validate_receipt
from gitops_ctl.devices.model.reload_window import ReloadWindow
from gitops_ctl.devices.model.upgrade import decode_upgrade
from gitops_ctl.devices.upgrades.evaluate.upgrade_spec import Activation
from gitops_ctl.devices.upgrades.worker.reconciler import find_queue_head
from tests.support.devices.upgrades.admission_harness import UPGRADES
from tests.support.devices.upgrades.planning import NOW, ago
from tests.support.devices.upgrades.worker_harness import NEW, OLD

PREPARE = {"strategy": "PrepareOnly"}


async def prepared(build, **settings):
    harness = build(plan=PREPARE, **settings)
    await harness.grant()
    await harness.run()
    assert harness.status["phase"] == "Prepared", harness.status
    return harness


def activate(harness, *, receipt_hash=""):
    """Create and grant the upgrade that activates the preparation, and return its name."""
    result = harness.upgrade()
    activation = Activation(
        prepared_name=result["metadata"]["name"],
        prepared_uid=result["metadata"]["uid"],
        receipt_hash=receipt_hash or result["status"]["preparedReceipt"]["receiptHash"],
        authorization_hash=f"sha256:{'7' * 64}",
        window=ReloadWindow(NOW, NOW.replace(hour=23)),
    )
    plan = harness.plan(activation=activation)
    obj = plan.to_manifest()
    bound = result["metadata"]["annotations"]
    pods = {key: value for key, value in bound.items() if "-pod-" in key}
    metadata = {**obj["metadata"], "uid": "activation-uid", "annotations": {**obj["metadata"]["annotations"], **pods}}
    admission = {**result["status"]["managerAdmission"], "leafUID": "activation-uid", "state": "Granted"}
    harness.set_upgrade("status", "managerAdmission", "state", to="Settled")
    control = result["status"]["managerControl"]
    harness.put(
        UPGRADES,
        {
            **obj,
            "kind": "IOSXESoftwareUpgrade",
            "metadata": metadata,
            "status": {"managerAdmission": admission, "managerControl": control},
        },
    )
    return plan.name


def named(harness, name):
    return harness.get_object(UPGRADES, name)


async def test_a_preparation_installs_and_ends_with_a_valid_receipt(build):
    harness = await prepared(build)
    receipt = harness.status["preparedReceipt"]
    assert validate_receipt(receipt) == ""
    assert (receipt["validatedVersion"], receipt["runningVersion"]) == (NEW, OLD)
    assert harness.mutations() == ["Install"]
    assert harness.condition("DeviceMutationSettled")["status"] == "True"
    assert harness.maintenance.held == ""


async def test_a_preparation_of_a_switch_that_runs_the_target_is_no_success_without_a_receipt(build):
    harness = build(plan=PREPARE)
    with harness.switch.change() as device:
        device["running"] = device["committed"] = device["packages"][0]["version"] = NEW
    await harness.grant()
    await harness.run()
    assert (harness.status["phase"], harness.status.get("failureReason")) == ("PreflightFailed", "TargetAlreadyRuns")
    assert harness.mutations() == []


async def test_a_receipt_of_two_supervisors_names_the_standby(build):
    harness = await prepared(build, layout="individual")
    receipt = harness.status["preparedReceipt"]
    assert validate_receipt(receipt) == ""
    assert (receipt["standbySupervisorInstalled"], receipt["standbyRunningVersion"]) == (True, OLD)
    assert receipt["standbySupervisorID"]


@pytest.mark.ci
async def test_an_activation_upgrade_activates_and_commits_and_downloads_nothing(build):
    harness = await prepared(build)
    downloads, name = harness.downloads, activate(harness)
    await harness.run(upgrade=name)
    status = named(harness, name)["status"]
    assert status["phase"] == "Succeeded", status
    assert [item["stage"] for item in status["managedMutationClaims"]] == ["PrimaryActivation"]
    assert harness.mutations() == ["Install", "Activate", "Commit"]
    assert harness.downloads == downloads


async def test_an_activation_of_another_receipt_changes_nothing(build):
    harness = await prepared(build)
    name = activate(harness, receipt_hash=f"sha256:{'0' * 64}")
    await harness.run(upgrade=name)
    status = named(harness, name)["status"]
    assert (status["phase"], status["failureReason"]) == ("PreflightFailed", "PreparedReceiptInvalid")
    assert harness.mutations() == ["Install"]


@pytest.mark.ci
async def test_an_activation_of_a_package_that_is_gone_changes_nothing(build):
    harness = await prepared(build)
    with harness.switch.change() as device:
        device["packages"] = [item for item in device["packages"] if item["version"] != NEW]
    name = activate(harness)
    await harness.run(upgrade=name)
    status = named(harness, name)["status"]
    assert (status["phase"], status["failureReason"]) == ("PreflightFailed", "PreparedReceiptInvalid")


def ask_invalidation(harness, **changes):
    result = harness.status
    harness.set_upgrade("status", "managerAdmission", "state", to="Settled")
    control = {**result["managerControl"], "revision": 5, "cancel": True}
    harness.set_upgrade("status", "managerControl", to=control)
    receipt = result["preparedReceipt"]
    request = {name: receipt[name] for name in ("receiptHash", "planHash", "campaignUID")}
    more = {"controlRevision": 5, "requestedBy": "change-approver", "requestedAt": ago(0), "reason": "not needed"}
    harness.set_upgrade("status", "managerInvalidation", to={**request, **more, **changes})


@pytest.mark.ci
@pytest.mark.parametrize("state", ["Installed", "Absent"])
async def test_an_invalidation_is_answered_with_what_the_switch_shows_and_changes_nothing(build, state):
    harness = await prepared(build)
    if state == "Absent":
        with harness.switch.change() as device:
            device["packages"] = [item for item in device["packages"] if item["version"] != NEW]
    ask_invalidation(harness)
    await harness.run()
    status = harness.status
    assert status["phase"] == "PreparedInvalidated", status
    assert (status["preparedInvalidation"]["targetState"], status["preparedInvalidation"]["runningVersion"]) == (
        state,
        OLD,
    )
    assert status["preparedInvalidation"]["requestHash"].startswith("sha256:")
    assert harness.mutations() == ["Install"]


@pytest.mark.ci
async def test_an_invalidation_of_another_receipt_is_refused(build):
    harness = await prepared(build)
    receipt = harness.status["preparedReceipt"]
    ask_invalidation(harness)
    changed = {**receipt, "upgradeUID": "another-leaf"}
    harness.set_upgrade("status", "preparedReceipt", to=changed)
    await harness.run(hours=0.1)
    assert harness.status["phase"] == "Prepared"
    assert harness.condition("Ready")["reason"] == "InvalidationRefused"


# ---- the queue ----


def a_rollout_upgrade(
    name, *, phase="", started="", created=1, claims=(), prepared_uid="", device="edge-1", state="Granted"
):
    status = {"phase": phase, "startTime": started, "managedMutationClaims": [{"stage": stage} for stage in claims]}
    status["managerAdmission"] = state and {"state": state}
    ended = {"completionTime": ago(0)} if phase in ("Prepared", "Succeeded", "Failed") else {}
    settled = {"conditions": [{"type": "DeviceMutationSettled", "status": "True"}]} if ended else {}
    return decode_upgrade(
        {
            "metadata": {
                "name": name,
                "uid": name,
                "creationTimestamp": ago(-created),
                "annotations": {"topology.cisco.vk/prepared-upgrade-uid": prepared_uid},
            },
            "spec": {"deviceRef": {"name": device}},
            "status": {**{key: value for key, value in status.items() if value}, **ended, **settled},
        }
    )


@pytest.mark.parametrize(
    ("others", "first"),
    [
        ([], "b"),
        ([a_rollout_upgrade("a", created=2)], "b"),
        ([a_rollout_upgrade("a", created=0)], "a"),
        ([a_rollout_upgrade("a", created=1)], "a"),
        ([a_rollout_upgrade("c", created=2, started=ago(5))], "c"),
        ([a_rollout_upgrade("c", created=2, phase="Transferring", claims=("PrimaryInstall",))], "c"),
        ([a_rollout_upgrade("a", created=0, phase="Succeeded")], "b"),
        ([a_rollout_upgrade("a", created=0, phase="Prepared")], "a"),
        ([a_rollout_upgrade("a", created=0, device="edge-2")], "b"),
        (
            [
                a_rollout_upgrade("a", created=0, phase="Prepared"),
                a_rollout_upgrade("d", phase="Succeeded", prepared_uid="a"),
            ],
            "b",
        ),
    ],
    ids=["alone", "younger", "older", "name", "begun", "claimed", "ended", "prepared", "elsewhere", "consumed"],
)
def test_one_upgrade_of_a_device_works_at_a_time_and_which_one_is_decided_by_a_fixed_order(others, first):
    asking = a_rollout_upgrade("b")
    assert find_queue_head((asking, *others), asking) == first


@pytest.mark.parametrize(("claims", "first"), [((), "b"), (("PrimaryInstall",), "a")], ids=["bare", "restored claim"])
def test_an_upgrade_that_never_got_its_admission_holds_the_queue_only_with_a_claim(claims, first):
    asking = a_rollout_upgrade("b")
    assert find_queue_head((a_rollout_upgrade("a", created=0, claims=claims, state=""), asking), asking) == first


def test_the_activation_of_a_prepared_upgrade_passes_it():
    asking = a_rollout_upgrade("b", created=5, prepared_uid="a")
    assert find_queue_head((a_rollout_upgrade("a", created=0, phase="Prepared"), asking), asking) == "b"


@pytest.mark.slow
async def test_a_switch_that_hangs_delays_no_other(build):
    harness = build(count=2)
    await harness.grant("edge-1")
    await harness.grant("edge-2")
    hanging = asyncio.Event()

    async def hang(serial_method, when):
        if harness.calls[-1].startswith("edge-1") and when == "before" and not hanging.is_set():
            await hanging.wait()

    harness.on_call = hang
    stuck = asyncio.create_task(harness.step("edge-1"))
    await asyncio.sleep(0)
    async with asyncio.timeout(60):
        while not harness.calls:
            await asyncio.sleep(0)
        await harness.run("edge-2")
    assert harness.upgrade("edge-2")["status"]["phase"] == "Succeeded"
    assert not stuck.done()
    hanging.set()
    await stuck
    await harness.run("edge-1")
    assert harness.upgrade("edge-1")["status"]["phase"] == "Succeeded"
