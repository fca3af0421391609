"""The rollout controller with the managed topology: a whole rollout, its triggers, and idleness."""

import base64
import json
from typing import Any

import pytest

from gitops_ctl.app.metrics import measure_rollouts
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.upgrades.intervals import RolloutIntervals
from gitops_ctl.kube.telemetry.metrics import Metrics
from tests.support.devices.nodes.harness import CONFIG_MAPS, DEVICES, POLICY_NAME, SECRETS
from tests.support.devices.nodes.objects import NAMESPACE
from tests.support.devices.upgrades.harness import COHORT, ROLLOUT, RolloutHarness, document, with_rollout_harness

pytestmark = pytest.mark.ci

SLOW = RolloutIntervals(resync_s=86400.0, planning_retry_s=86400.0)
"""Nothing is looked at again by the clock: what happens was woken."""


def _measured(harness: RolloutHarness) -> str:
    """What the manager would tell about its rollouts."""
    assert harness.rollouts is not None
    metrics = Metrics()
    measure_rollouts(metrics, harness.rollouts.reconciler)
    return metrics.render().decode()


def test_a_rollout_from_git_is_planned_approved_and_carried_out() -> None:
    async def scenario(harness: RolloutHarness) -> None:
        await harness.start()
        await harness.fleet("access-1", "access-2")
        await harness.request()
        status = await harness.reaches("AwaitingApproval")
        assert [item["deviceName"] for item in status["frozenPlan"]["targets"]] == ["access-1", "access-2"]
        await harness.approve()
        status = await harness.reaches("Succeeded")
        assert {item["phase"] for item in status["targets"]} == {"Succeeded"}
        approval = status["approval"]
        assert (approval["person"], approval["commit"][-1], approval["valid"]) == ("change-approver", "2", True)
        reported = harness.reasons()
        for word in ("PlanFrozen", "AwaitingApproval", "RolloutApproved", "RolloutSucceeded"):
            assert reported.count(word) == 1, (word, reported)
        assert {"RolloutExecuting", "RolloutSoaking"} <= set(reported)
        text = _measured(harness)
        assert 'rollout_reconciliations_total{result="Soaking"}' in text
        assert 'rollout_target_transitions_total{phase="Succeeded"} 2.0' in text
        assert "rollout_ledger_active_reservations 0.0" in text
        ledger: Any = await harness.get(f"{CONFIG_MAPS}/fleet-topology-ledger")
        size = len(ledger["data"]["ledger.json"])
        assert f"rollout_ledger_serialized_bytes {float(size)}" in text
        assert json.loads(ledger["data"]["ledger.json"])["reservations"] in ([], None, {})

    with_rollout_harness(scenario)


def test_a_rollout_waits_while_a_configuration_write_fills_the_budget_or_may_do_so() -> None:
    async def scenario(harness: RolloutHarness) -> None:
        await harness.start()
        await harness.fleet("access-1", "access-2")
        await harness.request()
        await harness.reaches("AwaitingApproval")
        harness.busy = None
        await harness.approve()
        await harness.clock.sleep(30)
        harness.busy = {NamespacedName(NAMESPACE, "access-2")}
        await harness.clock.sleep(30)
        assert (await harness.status())["targets"][0]["phase"] == "Blocked"
        assert not [call for call in harness.writes if call.body and b"acquisitionID" in call.body]
        harness.busy = set()
        await harness.reaches("Succeeded")

    with_rollout_harness(scenario)


def test_a_locked_device_gets_no_grant_while_a_neighbor_is_being_configured() -> None:
    async def scenario(harness: RolloutHarness) -> None:
        await harness.start()
        await harness.fleet("access-1")
        await harness.request()
        await harness.reaches("AwaitingApproval")
        harness.held = {NamespacedName(NAMESPACE, "access-1")}
        await harness.approve()
        await harness.clock.sleep(60)
        (target,) = (await harness.status())["targets"]
        assert (target["phase"], target["reason"]) == ("Admitted", "UnavailableBudgetExhausted")
        harness.held = set()
        await harness.reaches("Succeeded")

    with_rollout_harness(scenario)


def test_a_lock_that_a_former_manager_takes_after_the_end_is_released() -> None:
    async def scenario(harness: RolloutHarness) -> None:
        await harness.start()
        await harness.fleet("access-1")
        await harness.request()
        await harness.reaches("AwaitingApproval")
        await harness.approve()
        await harness.reaches("Succeeded")
        await harness.clock.sleep(60)
        taken = next(json.loads(call.body) for call in harness.writes if call.body and b"acquisitionID" in call.body)
        late = {"topologyLock": {**taken["status"]["topologyLock"], "acquisitionID": "f" * 32}}
        await harness.admin.patch_merge(f"{DEVICES}/access-1", {"status": late}, subresource="status")
        await harness.clock.sleep(30)
        assert "topologyLock" not in (await harness.seen())["status"]

    with_rollout_harness(scenario)


@pytest.mark.quick
def test_an_approval_in_the_cluster_alone_has_no_effect() -> None:
    async def scenario(harness: RolloutHarness) -> None:
        await harness.start()
        await harness.fleet("access-1")
        await harness.request()
        plan_hash = (await harness.reaches("AwaitingApproval"))["frozenPlan"]["hash"]
        approval = {"planHash": plan_hash, "approvedBy": "mallory", "approvedAt": "2026-01-01T00:00:00Z"}
        await harness.admin.patch_merge(ROLLOUT, {"spec": {"approval": approval}}, manager="mallory")

        async def is_evaluated() -> bool:
            return bool((await harness.status()).get("approval", {}).get("reason") == "NotFromGit")

        await harness.until(is_evaluated, what="judged")
        assert (await harness.status())["phase"] == "AwaitingApproval"

    with_rollout_harness(scenario)


def test_every_wait_ends_by_a_watch() -> None:
    async def scenario(harness: RolloutHarness) -> None:
        harness.intervals = SLOW
        await harness.start()
        await harness.fleet("access-1", "access-2")
        harness.upgrade_workers.results["access-1"] = "Failed"
        await harness.request()
        await harness.reaches("AwaitingApproval", timeout_s=60.0)
        await harness.approve()

        async def is_blocked() -> bool:
            targets = (await harness.status()).get("targets", ())
            return bool(targets) and targets[0].get("reason") == "FlashSpaceInsufficient"

        await harness.until(is_blocked, what="the failed preflight is named", timeout_s=60.0)
        assert 'rollout_admission_waits_total{reason="FlashSpaceInsufficient"}' in _measured(harness)
        harness.upgrade_workers.results.clear()
        await harness.reaches("Succeeded", timeout_s=900.0)

    with_rollout_harness(scenario)


def test_planning_that_failed_is_tried_again_when_a_device_changes() -> None:
    async def scenario(harness: RolloutHarness) -> None:
        harness.intervals = SLOW
        await harness.start()
        await harness.fleet("access-1")
        await harness.admin.patch_merge(f"{DEVICES}/access-1", {"metadata": {"labels": {COHORT: "other"}}})
        await harness.request()
        assert "other" in (await harness.reaches("Failed", timeout_s=60.0))["message"]
        await harness.admin.patch_merge(f"{DEVICES}/access-1", {"metadata": {"labels": {COHORT: "c9300"}}})
        await harness.reaches("AwaitingApproval", timeout_s=60.0)

    with_rollout_harness(scenario)


@pytest.mark.quick
def test_without_a_policy_it_is_said_that_nothing_can_be_planned() -> None:
    async def scenario(harness: RolloutHarness) -> None:
        await harness.start()
        await harness.fleet("access-1")
        await harness.admin.delete(f"{CONFIG_MAPS}/{POLICY_NAME}")
        await harness.request()

        async def is_said() -> bool:
            return POLICY_NAME in (await harness.status()).get("message", "")

        await harness.until(is_said, what="it is said", timeout_s=60.0)
        await harness.policy()
        await harness.reaches("AwaitingApproval")

    with_rollout_harness(scenario)


@pytest.mark.quick
def test_guarantee_08_while_there_is_no_rollout_one_kind_is_watched_and_nothing_is_asked_or_written() -> None:
    async def scenario(harness: RolloutHarness) -> None:
        await harness.start()
        await harness.fleet("access-1")
        assert harness.rollouts is not None
        await harness.clock.sleep(5.0)
        assert harness.rollouts.rollouts.synced.is_set()
        before = dict(harness.requests)
        await harness.clock.sleep(120.0)
        assert dict(harness.requests) == before
        assert not harness.rollouts.upgrades.synced.is_set()

    with_rollout_harness(scenario)


@pytest.mark.quick
def test_guarantee_08_a_rollout_that_waits_writes_nothing() -> None:
    async def scenario(harness: RolloutHarness) -> None:
        await harness.start()
        await harness.fleet("access-1")
        await harness.request()
        await harness.reaches("AwaitingApproval")
        await harness.clock.sleep(120.0)
        harness.writes.clear()
        await harness.clock.sleep(600.0)
        own = [call for call in harness.writes if "ops.cisco.vk" in call.path or "configmaps" in call.path]
        assert own == []

    with_rollout_harness(scenario)


PLANTED = {"username": "image-reader", "password": "T0p-Secret/Pass", "sshPrivateKey": "-----BEGIN KEY-----planted"}


@pytest.mark.quick
def test_guarantee_09_of_a_source_secret_only_what_it_allows_is_taken() -> None:
    async def scenario(harness: RolloutHarness) -> None:
        secret: Any = {
            "apiVersion": "v1",
            "kind": "Secret",
            "metadata": {"name": "images", "labels": {"cisco.vk/purpose": "software-image-source"}},
            "stringData": {
                **PLANTED,
                "allowedScheme": "sftp",
                "allowedHost": "images.example.net",
                "allowedPort": "22",
            },
        }
        await harness.start()
        await harness.fleet("access-1")
        await harness.admin.create(SECRETS, secret)
        stored: Any = await harness.get(f"{SECRETS}/images")
        data = {name: base64.b64encode(text.encode()).decode() for name, text in secret["stringData"].items()}
        if "data" not in stored:
            await harness.admin.patch_merge(f"{SECRETS}/images", {"data": data})
        harness.git.tree = document(
            image={
                "sha256": "a" * 64,
                "imageFamily": "cat9k",
                "sources": [
                    {
                        "name": "main",
                        "priority": 10,
                        "url": "sftp://images.example.net/cat9k.bin",
                        "urlSecretRef": {"name": "images"},
                    }
                ],
            }
        )
        await harness.request()
        status = await harness.reaches("AwaitingApproval")
        uid = (await harness.get(f"{SECRETS}/images"))["metadata"]["uid"]
        assert status["frozenPlan"]["targets"][0]["source"]["secretUID"] == uid
        assert harness.rollouts is not None
        result = await harness.rollouts.read_source_secrets(await harness.rollout())
        output = [
            repr(result),
            str(await harness.rollout()),
            str(harness.told),
            *(str(call) for call in harness.writes),
        ]
        bodies = [text for obj in (await harness.admin.list_all(DEVICES)).items for text in [str(obj)]]
        for value in PLANTED.values():
            encoded = base64.b64encode(value.encode()).decode()
            assert not [text for text in (*output, *bodies) if value in text or encoded in text]
        assert result["images"].allowed_host == "images.example.net"
        await harness.admin.patch_merge(f"{SECRETS}/images", {"data": {"password": "%not base64%"}})
        assert (await harness.rollouts.read_source_secrets(await harness.rollout()))["images"].uid == uid
        # The same Secret without its label: a plan that names it shows the manager nothing of it.
        await harness.admin.patch_merge(f"{SECRETS}/images", {"metadata": {"labels": {"cisco.vk/purpose": None}}})
        harness.sent_secrets.clear()
        plain = (await harness.rollouts.read_source_secrets(await harness.rollout()))["images"]
        assert (plain.uid, plain.allowed_scheme, plain.allowed_host, plain.allowed_port) == (uid, "", "", "")
        assert harness.sent_secrets == []

    with_rollout_harness(scenario)


def test_a_source_secret_that_was_made_again_ends_a_rollout_that_runs() -> None:
    async def scenario(harness: RolloutHarness) -> None:
        await harness.start()
        await harness.fleet("access-1", "access-2")
        labels = {"cisco.vk/purpose": "software-image-source"}
        allowed = {"allowedScheme": "sftp", "allowedHost": "images.example.net", "allowedPort": "22"}
        data = {name: base64.b64encode(text.encode()).decode() for name, text in allowed.items()}
        body: Any = {
            "apiVersion": "v1",
            "kind": "Secret",
            "metadata": {"name": "images", "labels": labels},
            "data": data,
        }
        await harness.admin.create(SECRETS, body)
        source = {"name": "main", "priority": 10, "url": "sftp://images.example.net/cat9k.bin"}
        image = {"sha256": "a" * 64, "imageFamily": "cat9k"}
        harness.git.tree = document(image={**image, "sources": [{**source, "urlSecretRef": {"name": "images"}}]})
        harness.upgrade_workers.works = False
        await harness.request()
        await harness.reaches("AwaitingApproval")
        await harness.approve()
        await harness.reaches("Executing")
        await harness.admin.delete(f"{SECRETS}/images")
        await harness.admin.create(SECRETS, body)
        status = await harness.reaches("Paused", timeout_s=60.0)
        ready = next(item for item in status["conditions"] if item["type"] == "Ready")
        assert ready["reason"] == "SourceIdentityChanged"
        assert next(item for item in status["conditions"] if item["type"] == "SourceChanged")["status"] == "True"

    with_rollout_harness(scenario)


def test_what_a_device_counts_as_is_kept_and_not_the_device() -> None:
    async def scenario(harness: RolloutHarness) -> None:
        managed = await harness.start()
        await harness.fleet("access-1", "access-2")
        assert harness.rollouts is not None
        assert managed.policy is not None
        reads: list[NamespacedName] = []
        inventory: Any = harness.rollouts.fleet._source
        real = inventory.read

        def read(key: NamespacedName) -> Any:
            reads.append(key)
            return real(key)

        inventory.read = read
        for _ in range(3):
            look = harness.rollouts.fleet.scan(managed.policy)
            assert look is not None
            assert (len(look.members), look.problems) == (2, ())
        assert reads == [NamespacedName(NAMESPACE, "access-1"), NamespacedName(NAMESPACE, "access-2")]

    with_rollout_harness(scenario)


@pytest.mark.quick
@pytest.mark.library("cel-expr-python")
def test_attack_the_approval_of_one_rollout_is_none_for_another_with_the_same_plan() -> None:
    async def scenario(harness: RolloutHarness) -> None:
        await harness.start()
        await harness.fleet("access-1")
        await harness.request()
        first = await harness.reaches("AwaitingApproval")
        await harness.admin.delete(ROLLOUT)

        async def is_gone() -> bool:
            return await harness.admin.find(ROLLOUT) is None

        await harness.until(is_gone, what="the first campaign is gone")
        await harness.request()
        assert (await harness.reaches("AwaitingApproval"))["intentHash"] == first["intentHash"]
        harness.git.tree["spec"]["approval"] = {"planHash": first["frozenPlan"]["hash"]}
        harness.git.who["/spec/approval"] = ("approve", "change-approver")
        with pytest.raises(Refused, match="must be the hash of the published plan"):
            await harness.request()

    with_rollout_harness(scenario)
