"""Apply with the example adapter: the journal, Leases, tasks, failures, pruning and clean-up."""

from contextlib import suppress
from itertools import count
from typing import Any

import pytest

from gitops_ctl.api.base import digest_spec
from gitops_ctl.api.cisco.network_controller_config import CLEANUP_FINALIZER, NetworkControllerConfigSpec
from gitops_ctl.kube.resources import LEASE, NETWORK_CONTROLLER, NETWORK_CONTROLLER_CONFIG, SYNC
from gitops_ctl.lab.simulators.controllers.server import Fault, LoggedRequest
from gitops_ctl.network_controllers.worker.apply import MAX_FAILURES, MAX_OPEN, ROUND_SIZE
from gitops_ctl.network_controllers.worker.leases import SectionLease
from gitops_ctl.network_controllers.worker.plan.journal import decode_journal
from gitops_ctl.network_controllers.worker.reconciler import ERROR_RETRY_S
from tests.support.api.documents import a_sync
from tests.support.api.write_holds import HOLDS, RELEASED, SYNC_NAME, build_owner_patch
from tests.support.kube.crash import Crash, CrashTrigger
from tests.support.network_controllers.conformance import is_mutation
from tests.support.network_controllers.engine import (
    TASK_TIMEOUT_S,
    EngineHarness,
    StartEngine,
    find_condition,
    start_engine,
    summarize,
)
from tests.support.network_controllers.example import EXAMPLE, MEMBER, TEAM

__all__ = ["start_engine"]
pytestmark = [pytest.mark.cluster, pytest.mark.slow]

IN_SYNC = ("InSync", "InSync")
ONE_TEAM = {"teams": [TEAM]}
MANY_TEAMS = {"teams": [{"name": f"t{number}"} for number in range(40)]}


@pytest.fixture
async def engine(start_engine: StartEngine) -> EngineHarness:
    return await start_engine(EXAMPLE)


def list_writes(engine: EngineHarness) -> list[str]:
    return [f"{request.method} {request.path.split('/')[1]}" for request in engine.simulator.mutations]


async def patch_config(engine: EngineHarness, patch: Any, subresource: str = "") -> None:
    path = NETWORK_CONTROLLER_CONFIG.path(engine.namespace, "main")
    await engine.admin.patch_merge(path, patch, subresource=subresource)


async def test_parents_are_created_first_and_a_second_apply_sends_nothing(engine: EngineHarness) -> None:
    await engine.put_config(mode="apply")
    status = await engine.reconcile()
    assert (summarize(status), list_writes(engine)) == (IN_SYNC, ["POST team", "POST team", "POST member"])
    assert status["lastAppliedHash"] == status["lastObservedHash"]
    assert [lease["spec"].get("holderIdentity", "") for lease in await engine.list_leases()] == ["", ""]
    calls = engine.deps.kube.calls.copy()
    assert await engine.reconcile() == status
    assert ({verb for verb, _ in engine.deps.kube.calls - calls}, len(list_writes(engine))) == ({"get"}, 3)


@pytest.mark.parametrize("after", [False, True])
async def test_a_kill_at_each_status_write_repeats_nothing_and_keeps_ownership(
    start_engine: StartEngine, after: bool
) -> None:
    for step in count(1):
        engine = await start_engine(EXAMPLE)
        await engine.put_config(mode="apply")
        fuse = CrashTrigger(engine.deps.kube, at=step, after=after)
        with suppress(Crash):
            await engine.reconcile()
        if not fuse.blown:
            break
        await engine.restart()
        await engine.converge()
        assert list_writes(engine) == ["POST team", "POST team", "POST member"], step
        await engine.put_config({"teams": [], "members": []}, mode="apply", prunePolicy="Delete")
        await engine.converge()
        assert (engine.simulator.list_names("team"), engine.simulator.list_names("member")) == ([], []), step
    assert step > 4


@pytest.mark.quick
async def test_a_request_without_a_reply_waits_for_the_task_timeout(engine: EngineHarness) -> None:
    engine.simulator.inject(Fault.LOST_REQUEST, is_mutation)
    await engine.put_config(ONE_TEAM, mode="apply")
    for seconds, expected in (
        (0, ("Waiting", "TaskUnknown")),
        (TASK_TIMEOUT_S - 1, ("Waiting", "TaskUnknown")),
        (1, ("Failed", "TaskTimeout")),
    ):
        engine.clock.now_s += seconds
        assert (summarize(await engine.reconcile()), len(list_writes(engine))) == (expected, 1)
    engine.clock.now_s += 60
    assert (summarize(await engine.reconcile()), engine.simulator.list_names("team")) == (IN_SYNC, ["red"])


async def test_a_running_task_is_resumed_by_its_id_and_never_sent_again(engine: EngineHarness) -> None:
    engine.simulator.task_state = "Running"
    await engine.put_config({"teams": [TEAM], "members": [MEMBER]}, mode="apply")
    status = await engine.reconcile()
    assert summarize(status) == ("Waiting", "TaskRunning")
    assert [(task["id"], task["phase"]) for task in status["tasks"]] == [(*engine.simulator.tasks, "Running")]
    await engine.restart()
    engine.clock.now_s += 10 * TASK_TIMEOUT_S
    assert (summarize(await engine.reconcile()), list_writes(engine)) == (("Failed", "TaskTimeout"), ["POST team"])
    engine.simulator.finish_tasks()
    assert (summarize(await engine.reconcile()), list_writes(engine)) == (IN_SYNC, ["POST team", "POST member"])


async def test_a_failed_task_is_retried_with_backoff_or_after_a_change(engine: EngineHarness) -> None:
    engine.simulator.task_state = "Failed"
    await engine.put_config(ONE_TEAM, mode="apply")
    for seconds, sent in ((0, 1), (59, 1), (1, 2), (119, 2), (1, 3)):
        engine.clock.now_s += seconds
        status = await engine.reconcile()
        assert (summarize(status), len(list_writes(engine))) == (("Failed", "ApplyFailed"), sent)
    assert "E42" in find_condition(status)["message"]
    engine.simulator.task_state = "Succeeded"
    await engine.put_config({"teams": [{**TEAM, "floor": 2}]}, mode="apply")
    assert summarize(await engine.reconcile()) == IN_SYNC


@pytest.mark.parametrize(
    ("fault", "most", "reason"),
    [
        (Fault.BAD_REQUEST, 2 * MAX_FAILURES, "ApplyFailed"),
        (Fault.RATE_LIMITED, 2, "ApplyFailed"),
        (Fault.UNAUTHORIZED, 2, "ApplyFailed"),
        (Fault.REDIRECT, 2, "TaskUnknown"),
    ],
)
async def test_failing_writes_end_the_reconcile(engine: EngineHarness, fault: Fault, most: int, reason: str) -> None:
    engine.simulator.inject(fault, is_mutation, times=None)
    await engine.put_config(MANY_TEAMS, mode="apply")
    await engine.reconcile()
    assert (summarize(await engine.reconcile())[1], len(list_writes(engine))) == (reason, most)
    engine.simulator.clear_faults()
    await engine.converge()
    assert len(engine.simulator.list_names("team")) == 40


async def test_writes_stop_when_too_many_outcomes_are_unknown(engine: EngineHarness) -> None:
    engine.simulator.inject(Fault.SERVER_ERROR, is_mutation, times=None)
    await engine.put_config(MANY_TEAMS, mode="apply")
    for _ in range(MAX_OPEN + 2):
        status = await engine.reconcile()
    assert len(list_writes(engine)) == len(status["tasks"]) == MAX_OPEN


async def test_a_change_that_does_not_read_back_fails(engine: EngineHarness) -> None:
    engine.simulator.add("team", name="red", motto="other", floor=1)
    engine.simulator.ignored = {"motto"}
    await engine.put_config(ONE_TEAM, mode="apply")
    assert summarize(await engine.reconcile())[0] == "Verifying"
    engine.clock.now_s += 60
    status = await engine.reconcile()
    assert (summarize(status), list_writes(engine)) == (("Failed", "ApplyFailed"), ["PUT team"])
    assert "lastAppliedHash" not in status


async def test_nothing_is_sent_until_the_leases_of_another_process_expire_together(engine: EngineHarness) -> None:
    for section in ("teams", "members"):  # a member waits for its team
        assert await engine.deps.leaser.acquire(SectionLease("global", section, "elsewhere"))
    await engine.put_config(mode="apply")
    assert (summarize(await engine.reconcile()), list_writes(engine)) == (("LeaseBlocked", "LeaseHeldElsewhere"), [])
    engine.clock.now_s += engine.deps.leaser.duration_s
    assert summarize(await engine.reconcile()) == IN_SYNC


@pytest.mark.parametrize("cause", ["lease", "pause", "report"])
async def test_a_batch_stops_at_once_and_keeps_its_receipts(engine: EngineHarness, cause: str) -> None:
    async def interfere(_: LoggedRequest) -> None:
        if cause == "lease":
            path = LEASE.path(engine.namespace, (await engine.list_leases())[0]["metadata"]["name"])
            await engine.admin.patch_merge(path, {"spec": {"holderIdentity": "elsewhere"}})
        elif cause == "pause":
            await engine.admin.patch_merge(
                NETWORK_CONTROLLER.path(engine.namespace, "campus"), {"spec": {"paused": True}}
            )
        else:
            await patch_config(engine, {"spec": {"mode": "report"}})

    engine.on_mutation = interfere
    await engine.put_config(mode="apply")
    status = await engine.reconcile(is_interrupted=lambda: cause == "report" and bool(engine.simulator.mutations))
    assert list_writes(engine) == ["POST team"]
    assert (find_condition(status, "OwnershipAcquired")["reason"] == "LeaseLost") == (cause == "lease")
    journal = decode_journal(status["journal"])
    assert journal is not None
    assert [attempt.task_id for attempt in journal.attempts.values()] == list(engine.simulator.tasks)


@pytest.mark.quick
async def test_a_stale_cache_sends_nothing(engine: EngineHarness) -> None:
    await engine.put_config(ONE_TEAM, mode="apply")
    await engine.converge(most=1)
    await engine.reconcile()
    engine.is_cache_frozen = True
    engine.simulator.objects["team"].clear()
    await engine.put_config(ONE_TEAM)
    await engine.reconcile()
    assert (list_writes(engine), engine.requeue_s) == (["POST team"], ERROR_RETRY_S)


@pytest.mark.quick
async def test_only_entries_that_the_config_created_are_pruned(engine: EngineHarness) -> None:
    simulator = engine.simulator
    simulator.add("team", name="existed")
    names = ("existed", "created", "replaced", "in-use", "released")
    await engine.put_config({"teams": [{"name": name, "motto": "x"} for name in names]}, mode="apply")
    await engine.converge(most=1)
    await engine.put_config({"teams": [{"name": name} for name in names[:-1]]}, mode="apply")
    await engine.converge(most=1)
    del simulator.objects["team"][simulator.find("team", "replaced")["id"]]
    simulator.add("team", name="replaced")
    simulator.add("team", name="foreign")
    simulator.add("member", name="guest", team="in-use")
    await engine.put_config({"teams": []}, mode="apply", prunePolicy="Delete")
    status = await engine.reconcile()
    assert simulator.list_names("team") == ["existed", "foreign", "in-use", "released", "replaced"]
    assert [(item["resource"], "member guest" in item["message"]) for item in status["drift"]] == [
        ("team in-use", True)
    ]


@pytest.mark.quick
async def test_report_mode_neither_creates_nor_prunes(engine: EngineHarness) -> None:
    await engine.put_config({"teams": [{"name": "old"}]}, mode="apply")
    await engine.converge(most=1)

    await engine.put_config({"teams": [{"name": "new"}]}, mode="report", prunePolicy="Delete")
    status = await engine.reconcile()
    assert status["phase"] == "Drifted"
    assert list_writes(engine) == ["POST team"]


async def test_a_deleted_config_removes_its_entries_without_its_source(engine: EngineHarness) -> None:
    engine.simulator.add("team", name="blue")
    await engine.put_config(mode="apply", deletionPolicy="Delete", finalizers=[CLEANUP_FINALIZER])
    await engine.converge(most=1)
    engine.mount_secrets({})
    await engine.admin.delete(NETWORK_CONTROLLER_CONFIG.path(engine.namespace, "main"))
    engine.simulator.inject(Fault.SERVER_ERROR, times=None)
    assert find_condition(await engine.reconcile(), "RemoteCleanup")["reason"] == "CleanupPending"
    engine.simulator.clear_faults()
    cleanup = find_condition(await engine.reconcile(), "RemoteCleanup")
    assert (cleanup["status"], cleanup["observedGeneration"]) == ("True", 2)
    assert (list_writes(engine)[2:], engine.simulator.list_names("team")) == (
        ["DELETE member", "DELETE team"],
        ["blue"],
    )


async def test_a_deleted_config_with_the_default_policy_sends_nothing(engine: EngineHarness) -> None:
    await engine.put_config(mode="apply", prunePolicy="Delete", finalizers=[CLEANUP_FINALIZER])
    await engine.converge(most=1)
    await engine.admin.delete(NETWORK_CONTROLLER_CONFIG.path(engine.namespace, "main"))
    engine.simulator.requests.clear()
    await engine.reconcile()
    assert engine.simulator.requests == []


async def test_a_damaged_journal_stops_the_apply(engine: EngineHarness) -> None:
    await engine.put_config(mode="apply")
    await patch_config(engine, {"status": {"journal": "2:newer"}}, "status")
    status = await engine.reconcile()
    assert (summarize(status), status["journal"], list_writes(engine)) == (("Failed", "JournalInvalid"), "2:newer", [])


@pytest.mark.soak
async def test_more_entries_than_a_round_are_applied_in_batches_and_stay_owned(engine: EngineHarness) -> None:
    size = ROUND_SIZE + 50
    members = [{"name": f"member-{number}"} for number in range(size)]
    engine.simulator.on_request = None
    await engine.put_config({"members": members}, mode="apply", secretRefs=[])
    await engine.converge(most=1)
    assert len(list_writes(engine)) == size
    assert engine.deps.kube.calls["update", "networkcontrollerconfigs/status"] in range(1, size // 10)
    await engine.restart()
    await engine.put_config({"members": members[10:]}, mode="apply", prunePolicy="Delete", secretRefs=[])
    await engine.converge(most=1)
    assert list_writes(engine)[size:] == ["DELETE member"] * 10


@pytest.mark.quick
@pytest.mark.parametrize("reason", HOLDS)
async def test_a_hold_between_two_writes_stops_the_second_and_nothing_is_sent_twice(engine, reason):
    await engine.put(SYNC, SYNC_NAME, spec=a_sync()["spec"])
    await engine.put_config({"teams": MANY_TEAMS["teams"][:3]}, mode="apply")
    await patch_config(engine, build_owner_patch(engine.namespace))
    config = await engine.admin.get(NETWORK_CONTROLLER_CONFIG.path(engine.namespace, "main"))

    async def grant(state):
        entry = {"name": "main", "state": state, "specDigest": digest_spec(NetworkControllerConfigSpec, config)}
        patch = {"status": {"grants": {"generation": 1, "configs": [entry]}}}
        await engine.admin.patch_merge(NETWORK_CONTROLLER.path(engine.namespace, "campus"), patch, subresource="status")

    async def hold(_request):
        await engine.admin.patch_merge(SYNC.path(engine.namespace, SYNC_NAME), HOLDS[reason])

    engine.on_mutation = hold
    for state in ("Granted", "Granted", "Waiting"):  # the manager sees the hold late
        await grant(state)
        status = await engine.reconcile()
        engine.clock.now_s += 60
        assert (summarize(status), len(list_writes(engine))) == (("Pending", reason), 1)
    engine.on_mutation = None
    await grant("Granted")
    await engine.admin.patch_merge(SYNC.path(engine.namespace, SYNC_NAME), RELEASED)
    await engine.converge()
    assert (len(list_writes(engine)), engine.list_repeated_mutations()) == (3, [])
