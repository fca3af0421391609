"""Executing one request from its checks to its receipt, with in-memory machines and servers."""

import asyncio
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.clusters.operations.decode import parse_operation
from gitops_ctl.clusters.operations.worker.operation_store import RequestWithdrawn
from gitops_ctl.clusters.talos.machine_config import config_hash, parse_kube_proxy_settings, set_kube_proxy_mode
from gitops_ctl.core.errors import ReplyLost
from tests.support.clusters.operations.target_cluster_fakes import (
    APPS,
    CLUSTER_PATH,
    IMAGE,
    OPERATION_PATH,
    SYSTEM,
    WorkerHarness,
    config_map,
    manifests,
    path_of,
)

REMOVE = {"id": "replaced/6-remove/north#1", "action": "remove-kube-proxy", "mode": "replaced"}
RESTORE = {"id": "enabled/4-verify/north#1", "action": "restore-kube-proxy", "mode": "enabled"}
OURS = [obj for obj in manifests() if obj["metadata"]["name"] != "kubeconfig-in-cluster"]  # type: ignore[index,call-overload]


@pytest.fixture
async def harness(tmp_path: Path) -> AsyncIterator[WorkerHarness]:
    async with WorkerHarness(tmp_path) as made:
        yield made


def request_in(harness: WorkerHarness) -> Any:
    """Return the first pending request as the worker parses it."""
    operation = parse_operation(harness.send(harness.own_api, "GET", OPERATION_PATH))
    assert operation is not None
    return operation.state.requests[0]


async def performed(harness: WorkerHarness, **options: Any) -> Any:
    """Execute the first request and return its receipt."""
    request = request_in(harness)
    await harness.effects(**options).execute(request)
    return harness.receipt(request.id)


async def killed_at_delete(harness: WorkerHarness, number: int) -> None:
    """Execute the first request and kill the process before the delete with that number, or after the last one."""
    deletes: list[str] = []

    def die(call: Any, side: str) -> None:
        if side == "before" and call.method == "DELETE":
            deletes.append(call.path)
        if side == "before" and len(deletes) >= min(number, len(OURS) + 1):
            raise asyncio.CancelledError
        if side == "after" and len(deletes) == len(OURS) < number:
            raise asyncio.CancelledError

    harness.target_point = die
    with pytest.raises(asyncio.CancelledError):
        await performed(harness)
    harness.target_point = lambda _call, _side: None


@pytest.mark.ci
class TestApplyMode:
    async def test_a_control_plane_is_migrated_after_the_claim_and_read_back(self, harness: WorkerHarness) -> None:
        request = harness.apply_request("cp-1")
        harness.operation(request)
        seen: list[list[str]] = []
        harness.machines["cp-1"].at_apply = lambda: seen.append(harness.claims())
        receipt = await performed(harness)
        assert receipt["result"] == "Done"
        assert receipt["hashApplied"] == request["hashWanted"]
        assert receipt["message"] == "applied without a reboot: kube-proxy mode: enabled -> disabled"
        assert receipt["warnings"] == ["proxy mode is not recommended"]
        assert seen == [[request["id"]]]
        assert (harness.machines["cp-1"].applies, harness.machines["cp-1"].dry_runs) == (1, 1)
        assert not parse_kube_proxy_settings(harness.machines["cp-1"].active).enabled

    async def test_a_worker_in_the_document_form_has_nothing_to_apply(self, harness: WorkerHarness) -> None:
        request = harness.apply_request("worker-1")
        assert request["hashBefore"] == request["hashWanted"]
        harness.operation(request)
        assert (await performed(harness))["result"] == "Done"
        assert harness.claims() == []
        assert harness.machines["worker-1"].applies == 0

    @pytest.mark.parametrize(
        ("member", "value"), [("hashBefore", "sha256:" + "0" * 64), ("hashWanted", "sha256:" + "1" * 64)]
    )
    async def test_other_hashes_than_the_approved_ones_are_refused(
        self, harness: WorkerHarness, member: str, value: str
    ) -> None:
        harness.operation({**harness.apply_request("cp-1"), member: value})
        receipt = await performed(harness)
        assert receipt["result"] == "Refused"
        assert receipt["message"].startswith("HashChanged: ")
        assert (harness.claims(), harness.machines["cp-1"].applies, harness.machines["cp-1"].dry_runs) == ([], 0, 0)

    async def test_a_staged_change_of_another_client_stops_before_the_dry_run(self, harness: WorkerHarness) -> None:
        harness.operation(harness.apply_request("cp-1"))
        harness.machines["cp-1"].persistent += b"# staged\n"
        receipt = await performed(harness)
        assert receipt["message"].startswith("StagedConfigPending: ")
        assert harness.machines["cp-1"].dry_runs == 0

    async def test_another_machine_at_the_address_is_never_configured(self, harness: WorkerHarness) -> None:
        harness.operation(harness.apply_request("cp-1"))
        harness.machines["cp-1"].answers_as = "cp-9"
        assert (await performed(harness))["message"].startswith("WrongMachine: ")
        assert harness.machines["cp-1"].applies == 0

    async def test_all_validation_errors_are_in_the_receipt(self, harness: WorkerHarness) -> None:
        harness.operation(harness.apply_request("cp-1"))
        harness.machines["cp-1"].refuse = ("first is wrong", "second is wrong")
        receipt = await performed(harness)
        assert receipt["result"] == "Refused"
        assert "first is wrong; second is wrong" in receipt["message"]
        assert harness.claims() == []

    async def test_a_lost_reply_after_the_effect_is_done_by_reading_back(self, harness: WorkerHarness) -> None:
        harness.operation(harness.apply_request("cp-1"))
        harness.machines["cp-1"].lose = "after"
        assert (await performed(harness))["result"] == "Done"
        assert harness.machines["cp-1"].applies == 1

    async def test_a_lost_reply_without_effect_is_refused_only_when_the_time_of_an_apply_is_over(
        self, harness: WorkerHarness
    ) -> None:
        harness.operation(harness.apply_request("cp-1"))
        harness.machines["cp-1"].lose = "before"
        began_s = harness.clock.boot_s()
        receipt = await performed(harness)
        assert receipt["message"].startswith("NotApplied: ")
        assert harness.clock.boot_s() - began_s >= 60
        assert harness.machines["cp-1"].applies == 1

    async def test_a_machine_that_a_user_changes_meanwhile_is_unknown(self, harness: WorkerHarness) -> None:
        harness.operation(harness.apply_request("cp-1"))
        fake = harness.machines["cp-1"]
        fake.lose = "before"

        def changed() -> None:
            fake.active = fake.persistent = fake.active + b"# by hand\n"

        fake.at_apply = changed
        assert (await performed(harness))["result"] == "Unknown"

    async def test_a_machine_that_is_gone_after_the_apply_is_unknown(self, harness: WorkerHarness) -> None:
        harness.operation(harness.apply_request("cp-1"))
        fake = harness.machines["cp-1"]
        fake.lose = "before"
        fake.at_apply = lambda: setattr(fake, "unreachable", True)
        assert (await performed(harness))["result"] == "Unknown"

    async def test_a_claim_of_a_killed_worker_is_settled_without_acting(self, harness: WorkerHarness) -> None:
        request = harness.apply_request("cp-1")
        claim = {"id": request["id"], "worker": "worker-b", "at": "2026-01-01T00:00:00Z"}
        harness.operation(request, claims=[claim])
        receipt = await performed(harness)
        assert receipt["message"].startswith("NotApplied: ")
        assert harness.machines["cp-1"].applies == harness.machines["cp-1"].dry_runs == 0

    async def test_a_claim_of_a_killed_worker_whose_apply_took_effect_is_done(self, harness: WorkerHarness) -> None:
        request = harness.apply_request("cp-1")
        harness.operation(request)
        await performed(harness)
        applied = harness.machines["cp-1"].active
        harness.status(OPERATION_PATH, {"receipts": []})
        assert (await performed(harness, worker="worker-b"))["result"] == "Done"
        assert (harness.machines["cp-1"].applies, harness.machines["cp-1"].active) == (1, applied)

    async def test_a_safe_difference_of_a_supplied_base_rides_along(self, harness: WorkerHarness) -> None:
        base = harness.machines["cp-1"].active.replace(b"debug: false", b"debug: true")
        directory = harness.directory / "machines" / "cp-1"
        directory.mkdir(parents=True)
        (directory / "machineconfig.yaml").write_bytes(base)
        harness.watches["cp-1"].obj = {
            **harness.watches["cp-1"].obj,
            "spec": {**harness.watches["cp-1"].obj["spec"], "configSecretRef": {"name": "base"}},  # type: ignore[dict-item]
        }
        desired = set_kube_proxy_mode(base, mode="replaced", contract="v1.14", role="controlplane", image=IMAGE)
        request = {**harness.apply_request("cp-1"), "hashWanted": config_hash(desired)}
        harness.operation(request)
        assert (await performed(harness))["result"] == "Done"
        assert harness.machines["cp-1"].active == desired
        assert b"debug: true" in desired

    async def test_without_a_base_only_the_kube_proxy_part_differs(self, harness: WorkerHarness) -> None:
        before = harness.machines["cp-1"].active.splitlines()
        harness.operation(harness.apply_request("cp-1"))
        await performed(harness)
        after = harness.machines["cp-1"].active.splitlines()
        differing = [(old, new) for old, new in zip(before, after, strict=True) if old != new]
        assert differing == [(b"enabled: true # on or off", b"enabled: false # on or off")]

    async def test_a_mode_that_the_operation_has_not_set_is_refused(self, harness: WorkerHarness) -> None:
        harness.operation(harness.apply_request("cp-1"))
        harness.status(CLUSTER_PATH, {"cni": {"kubeProxy": "enabled"}})
        assert (await performed(harness))["message"].startswith("ModeNotSet: ")

    async def test_without_the_lock_nothing_is_done(self, harness: WorkerHarness) -> None:
        harness.operation(harness.apply_request("cp-1"))
        harness.status(CLUSTER_PATH, {"lock": None})
        assert (await performed(harness))["message"] == "LockNotHeld: the cluster lock is held by no operation"

    async def test_a_machine_of_another_cluster_is_refused(self, harness: WorkerHarness) -> None:
        harness.operation({**harness.apply_request("cp-1"), "machine": "south-1"})
        assert (await performed(harness))["message"].startswith("MachineUnknown: ")


class TestWithdrawal:
    async def test_a_withdrawal_that_comes_first_wins(self, harness: WorkerHarness) -> None:
        harness.operation(harness.apply_request("cp-1"))
        request = request_in(harness)

        def withdraw(call: Any, side: str) -> None:
            if call.method == "PATCH" and side == "before":
                harness.point = lambda call, side: None
                harness.status(OPERATION_PATH, {"requests": []})

        harness.point = withdraw
        with pytest.raises(RequestWithdrawn):
            await harness.effects().execute(request)
        assert harness.stored().get("claims", []) == harness.stored().get("receipts", []) == []
        assert harness.machines["cp-1"].applies == 0

    async def test_a_claim_that_comes_first_is_executed_and_gets_its_receipt(self, harness: WorkerHarness) -> None:
        harness.operation(harness.apply_request("cp-1"))
        harness.machines["cp-1"].at_apply = lambda: harness.status(OPERATION_PATH, {"requests": []})
        receipt = await performed(harness)
        assert receipt["result"] == "Done"
        assert harness.machines["cp-1"].applies == 1

    async def test_a_claim_whose_reply_is_lost_is_found_by_reading(self, harness: WorkerHarness) -> None:
        harness.operation(harness.apply_request("cp-1"))
        lost: list[str] = []

        def lose(call: Any, side: str) -> None:
            if call.method == "PATCH" and side == "after" and not lost:
                lost.append(call.path)
                raise ReplyLost("no answer")

        harness.point = lose
        assert (await performed(harness))["result"] == "Done"
        assert (len(lost), len(harness.claims()), harness.machines["cp-1"].applies) == (1, 1, 1)

    async def test_a_receipt_whose_reply_is_lost_is_written_once(self, harness: WorkerHarness) -> None:
        harness.operation(harness.apply_request("cp-1"))
        lost: list[str] = []

        def lose(call: Any, side: str) -> None:
            if call.method == "PATCH" and b'"receipts"' in (call.body or b"") and side == "after" and not lost:
                lost.append(call.path)
                raise ReplyLost("no answer")

        harness.point = lose
        await performed(harness)
        assert (len(lost), len(harness.stored()["receipts"])) == (1, 1)

    async def test_an_id_with_a_receipt_is_never_acted_on_again(self, harness: WorkerHarness) -> None:
        harness.operation(harness.apply_request("cp-1"))
        request = request_in(harness)
        await harness.effects().execute(request)
        with pytest.raises(RequestWithdrawn):
            await harness.effects(worker="worker-b").execute(request)
        assert harness.machines["cp-1"].applies == 1

    async def test_an_operation_that_has_ended_gets_nothing_done(self, harness: WorkerHarness) -> None:
        harness.operation(harness.apply_request("cp-1"))
        request = request_in(harness)
        harness.status(OPERATION_PATH, {"phase": "Cancelled"})
        with pytest.raises(RequestWithdrawn):
            await harness.effects().execute(request)


class TestRemoval:
    async def ready(self, harness: WorkerHarness) -> None:
        harness.cilium()
        harness.kube_proxy()
        baseline = {"checksum": "old", "generation": 1, "at": "2026-01-01T00:00:00Z"}
        harness.operation(REMOVE, baseline=baseline)

    async def test_exactly_the_objects_of_kube_proxy_go(self, harness: WorkerHarness) -> None:
        await self.ready(harness)
        for name in ("kube-proxy-windows", "kube-proxy-user-settings", "kube-proxy-config-fedcba9876543210"):
            harness.put(f"{SYSTEM}/configmaps/{name}", config_map(name))
        receipt = await performed(harness)
        assert receipt["result"] == "Done"
        assert not any(harness.there(path_of(obj)) for obj in OURS)
        for name in (
            "kubeconfig-in-cluster",
            "kube-proxy-windows",
            "kube-proxy-user-settings",
            "kube-proxy-config-fedcba9876543210",
        ):
            assert harness.there(f"{SYSTEM}/configmaps/{name}")
        assert [item["kind"] for item in harness.stored()["removed"]] == [
            "DaemonSet",
            "ServiceAccount",
            "ClusterRoleBinding",
            "ConfigMap",
        ]

    async def test_each_delete_names_the_uid_that_was_read(self, harness: WorkerHarness) -> None:
        await self.ready(harness)
        bodies: list[bytes] = []
        harness.target_point = lambda call, side: bodies.append(call.body or b"") if call.method == "DELETE" else None
        await performed(harness)
        assert bodies
        assert all(b'"uid"' in body and b"Background" in body for body in bodies)

    async def test_it_waits_for_the_pods(self, harness: WorkerHarness) -> None:
        await self.ready(harness)
        pod = {
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {
                "name": "kube-proxy-1",
                "namespace": "kube-system",
                "labels": {"tier": "node", "k8s-app": "kube-proxy"},
            },
            "spec": {"containers": [{"name": "kube-proxy", "image": "k"}]},
        }
        harness.put(f"{SYSTEM}/pods/kube-proxy-1", pod)
        receipt = await performed(harness)
        assert receipt["result"] == "Unknown"
        assert "1 pods" in receipt["message"]

    async def test_a_finalizer_stops_it_and_what_went_stays_recorded(self, harness: WorkerHarness) -> None:
        await self.ready(harness)
        path = f"{SYSTEM}/serviceaccounts/kube-proxy"
        harness.send(harness.target_api, "PATCH", path, {"metadata": {"finalizers": ["example.net/keep"]}})
        receipt = await performed(harness)
        assert receipt["result"] == "Unknown"
        assert "ServiceAccount kube-proxy is held by the finalizers example.net/keep" in receipt["message"]
        assert [item["kind"] for item in harness.stored()["removed"]] == ["DaemonSet"]

    @pytest.mark.parametrize("value", ["false", "partial"])
    async def test_it_is_refused_while_cilium_does_not_say_so(self, harness: WorkerHarness, value: str) -> None:
        await self.ready(harness)
        harness.cilium(value)
        receipt = await performed(harness)
        assert (receipt["result"], harness.claims()) == ("Refused", [])
        assert receipt["message"].startswith("NewSideNotReady: ")
        assert harness.there(f"{APPS}/daemonsets/kube-proxy")

    async def test_it_is_refused_while_the_agents_have_not_restarted(self, harness: WorkerHarness) -> None:
        harness.cilium(checksum="")
        harness.kube_proxy()
        harness.operation(REMOVE)
        assert (await performed(harness))["message"].startswith("NewSideNotReady: ")
        assert harness.there(f"{APPS}/daemonsets/kube-proxy")

    async def test_it_is_refused_while_a_control_plane_renders_it(self, harness: WorkerHarness) -> None:
        await self.ready(harness)
        watch = harness.watches["cp-2"]
        watch.latest = await watch.observe()
        assert (await performed(harness))["message"].startswith("StillRendered: ")

    async def test_a_second_removal_finds_nothing_and_is_done(self, harness: WorkerHarness) -> None:
        harness.cilium()
        harness.operation(REMOVE, baseline={"checksum": "old", "generation": 1, "at": "2026-01-01T00:00:00Z"})
        assert (await performed(harness))["result"] == "Done"
        assert "removed" not in harness.stored()

    async def test_a_claim_of_a_killed_worker_is_settled_by_observation(self, harness: WorkerHarness) -> None:
        await self.ready(harness)
        harness.status(OPERATION_PATH, {"claims": [{"id": REMOVE["id"], "worker": "b", "at": "2026-01-01T00:00:00Z"}]})
        receipt = await performed(harness)
        assert receipt["result"] == "Unknown"
        assert all(harness.there(path_of(obj)) for obj in OURS)

    @pytest.mark.slow
    @pytest.mark.parametrize("deleted", [0, 1, 2, 4])
    async def test_what_a_killed_worker_removed_is_listed_and_what_it_left_is_not(
        self, harness: WorkerHarness, deleted: int
    ) -> None:
        await self.ready(harness)
        await killed_at_delete(harness, deleted + 1)
        receipt = await performed(harness)
        assert receipt["result"] == ("Done" if deleted == len(OURS) else "Unknown")
        kinds = ["DaemonSet", "ServiceAccount", "ClusterRoleBinding", "ConfigMap"]
        assert [item["kind"] for item in harness.stored().get("removed", ())] == kinds[:deleted]

    async def test_a_deletion_whose_reply_was_lost_is_listed(self, harness: WorkerHarness) -> None:
        await self.ready(harness)

        def lose(call: Any, side: str) -> None:
            if call.method == "DELETE" and side == "after":
                raise ReplyLost("the connection broke")

        harness.target_point = lose
        receipt = await performed(harness)
        assert receipt["message"].startswith("RemovalStopped: DaemonSet kube-proxy")
        assert [item["kind"] for item in harness.stored()["removed"]] == ["DaemonSet"]


class TestRestoration:
    async def test_every_missing_object_is_applied_as_talos_would(self, harness: WorkerHarness) -> None:
        harness.operation(RESTORE, target="enabled")
        harness.put(f"{SYSTEM}/serviceaccounts/kube-proxy", OURS[1], manager="talos")
        receipt = await performed(harness)
        assert receipt["result"] == "Done"
        assert [item["kind"] for item in harness.stored()["restored"]] == [
            "ConfigMap",
            "ClusterRoleBinding",
            "DaemonSet",
        ]
        daemonset = harness.send(harness.target_api, "GET", f"{APPS}/daemonsets/kube-proxy")
        assert (
            daemonset["metadata"]["annotations"]["config.k8s.io/owning-inventory"]
            == "talos-bootstrap-manifests-inventory"
        )
        assert daemonset["metadata"]["managedFields"][0]["manager"] == "talos"

    async def test_nothing_missing_is_done_without_a_claim(self, harness: WorkerHarness) -> None:
        harness.kube_proxy()
        harness.operation(RESTORE, target="enabled")
        assert (await performed(harness))["result"] == "Done"
        assert harness.claims() == []

    async def test_it_waits_while_talos_has_not_rendered_them(self, harness: WorkerHarness) -> None:
        harness.operation(RESTORE, target="enabled")
        for fake in harness.machines.values():
            fake.renders_late = True
        rounds: list[float] = []

        def later(call: Any, side: str) -> None:
            if call.path.endswith("/daemonsets/kube-proxy") and call.method == "GET" and side == "after":
                rounds.append(harness.clock.boot_s())
                harness.machines["cp-2"].renders_late = len(rounds) < 3

        harness.target_point = later
        assert (await performed(harness))["result"] == "Done"
        assert len(rounds) >= 3
        assert rounds[1] - rounds[0] >= 10

    @pytest.mark.slow
    async def test_it_gives_up_when_talos_never_renders_them(self, harness: WorkerHarness) -> None:
        harness.operation(RESTORE, target="enabled")
        for fake in harness.machines.values():
            fake.renders_late = True
        receipt = await performed(harness)
        assert (receipt["result"], receipt["message"].partition(":")[0]) == ("Refused", "NotRendered")
        assert harness.claims() == []

    async def test_it_stops_waiting_when_the_request_is_withdrawn(self, harness: WorkerHarness) -> None:
        harness.operation(RESTORE, target="enabled")
        for fake in harness.machines.values():
            fake.unreachable = True
        request = request_in(harness)

        def withdraw(call: Any, side: str) -> None:
            if harness.clock.slept and side == "before":
                harness.status(OPERATION_PATH, {"requests": []})

        harness.point = withdraw
        with pytest.raises(RequestWithdrawn):
            await harness.effects().execute(request)

    async def test_it_applies_nothing_when_the_lock_went_while_it_waited(self, harness: WorkerHarness) -> None:
        harness.operation(RESTORE, target="enabled")
        for fake in harness.machines.values():
            fake.renders_late = True

        def taken(_call: Any, side: str) -> None:
            if harness.clock.slept and side == "before":
                harness.status(CLUSTER_PATH, {"lock": None})
                harness.machines["cp-1"].renders_late = False

        harness.point = taken
        receipt = await performed(harness)
        assert (receipt["result"], receipt["message"]) == (
            "Refused",
            "LockNotHeld: the cluster lock is held by no operation",
        )
        assert harness.claims() == []

    async def test_it_asks_the_next_control_plane_when_one_is_down(self, harness: WorkerHarness) -> None:
        harness.operation(RESTORE, target="enabled")
        harness.machines["cp-1"].unreachable = True
        assert (await performed(harness))["result"] == "Done"

    async def test_it_belongs_to_the_direction_enabled(self, harness: WorkerHarness) -> None:
        harness.operation({**RESTORE, "mode": "replaced"})
        assert (await performed(harness))["message"].startswith("ModeNotSet: ")
