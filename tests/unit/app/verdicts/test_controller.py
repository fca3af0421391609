"""The manager stores a verdict that lasts, also if only time has changed it, and an idle system gets no write."""

import asyncio
from copy import deepcopy
from datetime import timedelta

import pytest

from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.config.explain.verdict import judge_device
from gitops_ctl.devices.model.identity import choose_worker
from gitops_ctl.devices.nodes.deployments.plan import OWNED, PLANE_LABEL, SHARE_LABEL
from gitops_ctl.kube import resources
from tests.support.api.rollouts import a_device
from tests.support.cluster.judging import JudgingManager, build_open_crd
from tests.support.devices.config.configs import MOMENT
from tests.support.simulation.loop import run_virtually
from tests.unit.jobs.situations import NAMESPACE, SITUATIONS, condition

pytestmark = pytest.mark.ci


def an_object(kind, state="good", **status):
    obj = deepcopy(SITUATIONS[kind][state].objects[0])
    obj["status"] |= status
    return obj


def a_worker(available, *, since, share="1-of-1"):
    labels = {**OWNED, PLANE_LABEL: "network"}
    return {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"namespace": NAMESPACE, "name": f"worker-{share}", "labels": labels},
        "spec": {"selector": {"matchLabels": {SHARE_LABEL: share}}},
        "status": {"conditions": [{"type": "Available", "status": available, "lastTransitionTime": to_rfc3339(since)}]},
    }


@pytest.fixture
def run(tmp_path):
    """Run `steps(manager)` a minute after the start of a manager with these objects."""

    def run(objects, steps, **options):
        async def main():
            async with JudgingManager(tmp_path).run(objects, **options) as manager:
                await asyncio.sleep(60)
                await steps(manager)

        run_virtually(main())

    return run


def test_an_idle_system_gets_one_write_for_each_object_and_then_none(run):
    objects = [an_object(kind, state) for kind, state in (("IOSXEConfig", "good"), ("Sync", "fail"))]

    async def steps(manager):
        assert manager.count_writes() == 2
        await asyncio.sleep(1800)
        assert manager.count_writes() == 2

    run(objects, steps)


def test_a_commit_that_a_sync_applies_at_once_costs_no_write(run):
    def at(revision, status, reason):
        ready = {**condition(status, reason), "message": f"at {revision}"}
        return an_object("Sync", lastAppliedRevision=revision, conditions=[ready])

    async def steps(manager):
        manager.put(at("a", "Unknown", "Progressing"))
        await asyncio.sleep(1)
        manager.put(at("b", "True", "Succeeded"))
        await asyncio.sleep(60)
        assert manager.count_writes() == 1

        manager.put(at("b", "Unknown", "Progressing"))
        await asyncio.sleep(3)
        assert manager.read_columns(an_object("Sync")) == ("Unknown", "Progressing")

    run([at("a", "True", "Succeeded")], steps)


def test_a_failure_is_stored_at_once_with_its_next_command(run):
    failed = an_object("IOSXEConfig", "fail")

    async def steps(manager):
        manager.put(failed)
        await asyncio.sleep(1)
        verdict = manager.get_verdict(failed)
        assert (verdict["ready"], verdict["reason"], verdict["observedGeneration"]) == ("False", "EditRefused", 2)
        assert "`git revert" in verdict["message"]

    run([an_object("IOSXEConfig")], steps)


WRITING = {"phase": "Applying", "attempt": "record", "conditions": [condition("False", "Progressing")]}


@pytest.mark.parametrize(
    ("status", "after_s", "verdict"),
    [({"lastDeviceCheck": MOMENT}, 4600, ("Unknown", "Stale")), (WRITING, 700, ("False", "WriteOverdue"))],
)
def test_time_alone_ends_a_verdict_and_someone_is_told(run, status, after_s, verdict):
    config = an_object("IOSXEConfig", **status)

    async def steps(manager):
        assert manager.read_columns(config) != verdict
        await asyncio.sleep(after_s)
        assert manager.read_columns(config) == verdict
        await asyncio.sleep(180)
        assert [verdict[1] in item.problem.message for item in manager.sent] == [True]

    run([config], steps)


def test_an_unsaved_write_is_not_ready(run):
    config = an_object("IOSXEConfig", unsaved=True)
    config["spec"]["writeStartup"] = True

    async def steps(manager):
        assert manager.read_columns(config) == ("Unknown", "NotSaved")

    run([config], steps)


def test_a_dead_worker_shows_on_its_own_devices_and_to_every_reader_until_it_is_back(run):
    configs = {}
    for name in "abcdef":
        config = an_object("IOSXEConfig")
        config["metadata"]["name"] = config["spec"]["deviceRef"]["name"] = name
        configs[choose_worker(name, total=2)] = config

    async def steps(manager):
        def list_reasons():
            stored = [manager.read_columns(configs[number])[1] for number in (1, 2)]
            assert stored == [judge_device(manager.get(configs[number]), now=None).reason for number in (1, 2)]
            return stored

        manager.put(a_worker("False", since=manager.clock.wall() - timedelta(seconds=10), share="2-of-2"))
        await asyncio.sleep(60)
        assert list_reasons() == ["InSync", "InSync"]  # its Pod may be being replaced
        await asyncio.sleep(90)
        assert list_reasons() == ["InSync", "WorkerDown"]

        manager.put(a_worker("True", since=manager.clock.wall(), share="2-of-2"))
        await asyncio.sleep(1)
        assert list_reasons() == ["InSync", "InSync"]

    run(list(configs.values()), steps)


def a_switch(name, **sample):
    device = a_device(name=name)
    device["metadata"]["namespace"] = NAMESPACE
    return {**device, "status": {"phase": "Ready", **({"healthObservation": {"network": sample}} if sample else {})}}


def a_config_of(device, **status):
    config = an_object("IOSXEConfig", lastDeviceCheck=MOMENT, **status)
    config["metadata"]["name"] = f"{device}-base"
    config["spec"]["deviceRef"]["name"] = device
    return config


def test_the_device_of_a_dead_switch_is_not_ready_until_it_is_back_and_keeps_its_phase(run):
    dead, other = a_switch("dead"), a_switch("other")

    async def steps(manager):
        assert manager.read_columns(dead) == ("True", "Registered")
        manager.put(a_config_of("dead", phase="Pending", conditions=[condition("False", "DeviceUnreachable")]))
        await asyncio.sleep(15)
        assert [manager.read_columns(obj) for obj in (dead, other)] == [
            ("False", "DeviceUnreachable"),
            ("True", "Registered"),
        ]
        assert manager.get(dead)["status"]["phase"] == "Ready"

        refused = condition("False", "DeviceCredentialRefused")
        manager.put(a_config_of("dead", phase="Pending", conditions=[refused]))
        await asyncio.sleep(20)
        assert manager.read_columns(dead) == ("False", "DeviceCredentialRefused")

        manager.put(a_config_of("dead"))
        await asyncio.sleep(15)
        assert manager.read_columns(dead) == ("True", "Registered")

    run([dead, other, a_config_of("dead"), a_config_of("other")], steps)


def test_a_device_is_unknown_while_its_worker_is_down(run):
    device = a_switch("sw")

    async def steps(manager):
        manager.put(a_worker("False", since=manager.clock.wall()))
        await asyncio.sleep(180)
        assert manager.read_columns(device) == ("Unknown", "WorkerDown")
        manager.put(a_worker("True", since=manager.clock.wall()))
        await asyncio.sleep(5)
        assert manager.read_columns(device) == ("True", "Registered")

    run([device, a_config_of("sw")], steps)


def test_an_ordinary_change_does_not_write_the_device(run):
    device = a_switch("sw")

    async def steps(manager):
        version = manager.get(device)["metadata"]["resourceVersion"]
        for status in (WRITING, {}):
            manager.put(a_config_of("sw", **status))
            await asyncio.sleep(30)
        assert manager.get(device)["metadata"]["resourceVersion"] == version

    run([device, a_config_of("sw")], steps)


def test_a_failed_sample_counts_only_where_no_configuration_tells(run):
    failed = {"complete": False, "unknownReason": "no answer"}
    devices = [
        a_switch("alone", **failed),
        a_switch("compared", **failed),
        a_switch("gaps", **failed, interfaces=[{"name": "Gi1"}]),
    ]

    async def steps(manager):
        assert [manager.read_columns(device)[0] for device in devices] == ["False", "True", "True"]

    run([*devices, a_config_of("compared")], steps)


def test_a_dead_worker_shows_on_its_telemetry(run):
    telemetry = an_object("IOSXETelemetry")

    async def steps(manager):
        assert manager.read_columns(telemetry)[0] == "True"
        manager.put(a_worker("False", since=manager.clock.wall()))
        await asyncio.sleep(180)
        assert manager.read_columns(telemetry) == ("False", "WorkerDown")

        manager.put(a_worker("True", since=manager.clock.wall()))
        await asyncio.sleep(5)
        assert manager.read_columns(telemetry)[0] == "True"

    run([telemetry], steps)


def test_a_grant_carries_the_verdict_only_for_the_version_that_was_judged(run):
    config = an_object("IOSXEConfig")
    key = NamespacedName.from_object(config)
    patch = {"grant": {"generation": 2, "state": "Waiting", "reason": "ConsentRequired", "message": "sign"}}

    async def steps(manager):
        add_verdict = manager.controllers.verdicts.add_verdict
        version = manager.get(config)["metadata"]["resourceVersion"]
        assert add_verdict("IOSXEConfig", key, version, patch)["verdict"]["reason"] == "ConsentRequired"
        assert add_verdict("IOSXEConfig", key, "0", patch) == patch

    run([config], steps)


def test_the_objects_of_another_programs_crd_are_left_alone(run):
    async def steps(manager):
        await asyncio.sleep(300)
        assert (manager.count_writes(), manager.read_metric("ready"), manager.sent) == (0, [], [])

    run([an_object("TopologySource", "fail")], steps, crds=[build_open_crd(resources.TOPOLOGY_SOURCE, is_ours=False)])


def test_a_repair_on_a_controller_is_announced_and_a_new_document_is_not(run):
    def applied(digest, minute):
        return an_object(
            "NetworkControllerConfig", lastAppliedHash=digest, lastAppliedTime=f"2026-02-01T00:0{minute}:00Z"
        )

    async def steps(manager):
        for digest, minute, reasons in (("b", 1, []), ("b", 2, ["DriftRepaired"])):
            manager.put(applied(digest, minute))
            await asyncio.sleep(30)
            assert [item.problem.reason for item in manager.sent] == reasons

    run([applied("a", 0)], steps)


def test_configurations_and_rollouts_have_metrics(run):
    drifted = an_object("NetworkControllerConfig", phase="Drifted", conditions=[condition("False", "Drifted")])
    objects = [an_object("IOSXEConfig", lastDeviceCheck=MOMENT), an_object("IOSXESoftwareRollout", "fail"), drifted]

    async def steps(manager):
        def read(name):
            return {labels["kind"]: value for labels, value in manager.read_metric(name)}

        assert read("ready") == {"IOSXEConfig": 1, "IOSXESoftwareRollout": 0, "NetworkControllerConfig": 0}
        assert read("attention") == {"IOSXESoftwareRollout": 1, "NetworkControllerConfig": 1}
        assert (read("ready_age_seconds")["IOSXEConfig"], read("check_age_seconds")) == (60, {"IOSXEConfig": 60})

    run(objects, steps)


def a_config_with_grant(state, reason, ready_reason, *, generation=2, **status):
    """A configuration whose worker is at work, with a grant of `generation`."""
    config = an_object("IOSXEConfig", **{"phase": "Pending", **status})
    del config["status"]["outcome"]
    config["status"]["grant"] |= {"state": state, "reason": reason, "generation": generation}
    config["status"]["conditions"] = [condition("False", ready_reason), condition("True", ready_reason, "Reconciling")]
    return config


@pytest.mark.parametrize("is_fleet_busy", [False, True])
@pytest.mark.parametrize(("reason", "ready"), [("ManagementPathLost", "False"), ("Verifying", "Unknown")])
def test_the_verdict_of_a_switch_with_a_slot_is_at_most_15_seconds_behind(run, reason, ready, is_fleet_busy):
    granted = a_config_with_grant("Granted", "Canary", "GrantPending")

    async def steps(manager):
        assert manager.read_columns(granted) == ("Unknown", "Progressing")
        if is_fleet_busy:
            manager.controllers.domains.fleet.load().configs._reconciler.invalidate()
        manager.put(a_config_with_grant("Granted", "Canary", reason, phase="Verifying", attempt="record"))
        await asyncio.sleep(15)
        assert manager.read_columns(granted) == (ready, reason)

    run([granted], steps)


def test_the_verdict_of_a_switch_that_needed_no_write_waits_for_its_last_grant_but_not_for_long(run):
    adopted = an_object("IOSXEConfig")
    adopted["status"]["grant"]["reason"] = "NoChanges"

    async def steps(manager):
        manager.put(adopted)
        await asyncio.sleep(5)
        assert manager.read_columns(adopted)[0] != "True"
        await asyncio.sleep(10)
        assert manager.read_columns(adopted)[0] == "True"

    run([a_config_with_grant("Granted", "NoChanges", "GrantPending")], steps)


def test_a_switch_that_only_waits_for_its_turn_in_a_large_change_gets_no_write(run):
    waiting = a_config_with_grant("Granted", "Completed", "GrantPending", generation=1)

    async def steps(manager):
        manager.controllers.domains.fleet.load().configs._reconciler.invalidate()
        manager.put(waiting)
        await asyncio.sleep(120)
        assert (manager.count_writes(), judge_device(waiting, now=None).ready) == (1, "Unknown")

    run([an_object("IOSXEConfig")], steps)


def test_a_consent_is_stored_until_it_is_given(run):
    blocked = an_object("Sync", "fail", blockedPruneDigest="sha256:1")

    async def steps(manager):
        assert ("consents" in manager.get_verdict(blocked), manager.count_writes()) == (True, 1)
        manager.put(an_object("Sync"))
        await asyncio.sleep(600)
        assert ("consents" in manager.get_verdict(blocked), manager.count_writes()) == (False, 2)

    run([blocked], steps, crds=[build_open_crd(resources.SYNC)])


def a_holding_sync(obj, reason="ConsentMissing", count=1):
    entry = {"object": str(ObjectId.from_object(obj)), "reason": reason, "message": "sign it", "since": MOMENT}
    sync = an_object("Sync", held=[entry] if count else [], counts={"held": count})
    sync["metadata"]["name"] = "main"
    return sync


@pytest.mark.parametrize(
    "kind", ["TalosCluster", "IOSXEConfig", "CiscoDevice", "IOSXETelemetry", "NetworkControllerConfig"]
)
@pytest.mark.parametrize(("reason", "ready"), [("ConsentMissing", "False"), ("DependencyNotReady", "Unknown")])
def test_an_object_is_not_ready_while_its_sync_holds_its_version_in_git(run, kind, reason, ready):
    obj, *others = SITUATIONS[kind]["good"].objects

    async def steps(manager):
        assert manager.read_columns(obj)[0] == "True"
        manager.put(a_holding_sync(obj, reason))
        await asyncio.sleep(15)
        assert manager.read_columns(obj) == (ready, "Held")
        assert f"({reason}): sign it" in manager.get_verdict(obj)["message"]

        manager.put(a_holding_sync(obj, count=0))
        await asyncio.sleep(15)
        assert manager.read_columns(obj)[0] == "True"

    run([obj, *others, a_holding_sync(obj, count=0)], steps)


def test_a_hold_of_another_object_counts_only_if_the_sync_does_not_list_all(run):
    config = an_object("IOSXEConfig")

    async def steps(manager):
        assert manager.read_columns(config) == ("True", "InSync")
        manager.put(a_holding_sync(an_object("TalosCluster"), count=51))
        await asyncio.sleep(15)
        assert manager.read_columns(config) == ("Unknown", "Held")

    run([config, a_holding_sync(an_object("TalosCluster"))], steps)


def test_a_source_says_why_it_is_not_delivered(run):
    source = an_object("GitSource")
    source["status"]["conditions"].append({**condition("False", "DeliveryStopped", "Delivered"), "message": "a hold"})

    async def steps(manager):
        verdict = manager.get_verdict(source)
        assert (verdict["ready"], "a hold" in verdict["message"]) == ("True", True)

    run([source], steps)


def test_the_reconcile_of_a_proposal_stores_the_verdict_with_its_phase(run):
    proposal = an_object("Proposal")

    async def steps(manager):
        status = {"phase": "Open", "conditions": [condition("True", "Open")]}
        manager.put(proposal)
        stored = await manager.controllers.proposals.reconciler._swap_status(manager.get(proposal), status)
        assert manager.read_columns(proposal) == ("True", "Open")
        assert stored["metadata"]["resourceVersion"] == manager.get(proposal)["metadata"]["resourceVersion"]

    proposal["status"] = {}
    run([], steps, crds=[build_open_crd(resources.PROPOSAL)])
