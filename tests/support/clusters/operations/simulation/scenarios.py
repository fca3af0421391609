"""Migration scenarios. Each runs once without faults, then once per fault, and every run must end the same way."""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from functools import cache
from typing import Any

from gitops_ctl.clusters.operations.model import Mode
from tests.doubles.apiserver.api import Snapshot
from tests.support.clusters.operations.simulation.environment import (
    API,
    NAMESPACE,
    PLANES,
    REST_S,
    Executor,
    TalosClusterSimulation,
    first_store,
    new_simulation,
)
from tests.support.clusters.operations.simulation.real_worker import RealWorker, Scripted, supplied_base
from tests.support.simulation.environment import Broken
from tests.support.simulation.faults import FaultPlan
from tests.support.simulation.loop import run_virtually
from tests.support.simulation.search import Search

Play = Callable[[TalosClusterSimulation], Awaitable[None]]


@dataclass(frozen=True)
class Scenario:
    """The actions of users and their timing."""

    name: str
    target: str
    play: Play
    real_worker: bool = False
    cluster: type[Scripted] = Scripted


async def succeeded(harness: TalosClusterSimulation, *, lost: int = 0) -> None:
    """The end.  Two faults may leave one machine without an effect twice: then a person is asked, and lets the operation go on once.

    Args:
        lost: applies that the scenario itself loses.
    """

    def asked_in_vain() -> bool:
        paused = any(
            (item["type"], item["status"], item["reason"]) == ("Paused", "True", "NotApplied")
            for item in harness.operation.get("status", {}).get("conditions", ())
        )
        return paused and lost + len(harness.plan.happened) > 1

    await harness.until(lambda: harness.phase == "Succeeded" or asked_in_vain())
    if harness.phase != "Succeeded":
        harness.commit(steering={"resume": harness.git.steering.get("resume", 0) + 1})
    await harness.until(lambda: harness.phase == "Succeeded", quiet_s=REST_S)


async def to_replaced(harness: TalosClusterSimulation, *, lost: int = 0) -> None:
    """The pull request is merged, and the owner's tool rolls the values out."""
    harness.commit()
    await harness.until(lambda: harness.phase == "AwaitingCNIChange" and bool(harness.get("proposals")))
    merged(harness)
    harness.live.change_cni("true")
    await succeeded(harness, lost=lost)


async def to_enabled(harness: TalosClusterSimulation) -> None:
    """The values are changed by hand: the pull request is not needed any more."""
    harness.commit()
    await harness.until(lambda: harness.phase == "AwaitingCNIChange" and bool(harness.get("proposals")))
    harness.live.change_cni("false")
    await succeeded(harness)


async def old_agents(harness: TalosClusterSimulation) -> None:
    """The values are merged but no agent restarts. The machines follow only after a user restarts the agents."""
    harness.live.rolls_out = False
    harness.commit()
    await harness.until(lambda: harness.phase == "AwaitingCNIChange")
    harness.live.change_cni("true")
    await harness.until(lambda: harness.phase == "VerifyingNewSide", quiet_s=20.0)
    if harness.live.effects:
        harness.rules.broken.append("a machine was touched while the agents run the old mode")
    harness.live.restart_agents()
    await succeeded(harness)


async def resumed(harness: TalosClusterSimulation) -> None:
    """A machine refuses; a person looks at it and lets the operation go on."""
    harness.live.machines["cp-2"].refuses = "ApplyRefused: proxy image cannot be empty"
    harness.commit()
    await harness.until(lambda: harness.phase == "AwaitingCNIChange")
    harness.live.change_cni("true")
    await harness.until(lambda: harness.phase == "Paused", quiet_s=20.0)
    harness.live.machines["cp-2"].refuses = ""
    harness.commit(steering={"resume": 1})
    await succeeded(harness)


async def lost_apply(harness: TalosClusterSimulation) -> None:
    """The apply of one machine is lost on the way and had no effect."""
    harness.live.machines["cp-1"].loses = 1
    await to_replaced(harness, lost=1)


async def cancelled(harness: TalosClusterSimulation) -> None:
    """A person thinks better of it before anything was touched."""
    harness.commit()
    await harness.until(lambda: harness.phase == "AwaitingCNIChange" and bool(harness.get("proposals")))
    harness.commit(steering={"cancel": True})
    await harness.until(lambda: harness.phase == "Cancelled", quiet_s=REST_S)


async def reverted(harness: TalosClusterSimulation) -> None:
    """Field and consent are taken back before anything was touched, and the owner's tool rolls out the values all the same.

    The way back has no consent of its own, so the object in the cluster stays as it was: what ends the operation is the revision alone.
    """
    harness.commit()
    await harness.until(lambda: harness.phase == "AwaitingCNIChange" and bool(harness.get("proposals")))
    harness.commit_that_is_held(target=Mode(harness.git.target).other.value, annotated=False)
    harness.live.change_cni("true")
    await harness.until(lambda: harness.phase in ("Cancelled", "Succeeded"), quiet_s=REST_S)
    if harness.live.effects:
        raise Broken(f"touched although no accepted revision asks for it: {harness.live.effects}")


async def there_and_back(harness: TalosClusterSimulation) -> None:
    """To replaced, and back with a consent of its own."""
    await to_replaced(harness)
    harness.commit(target="enabled", consent="b" * 40)
    await harness.until(lambda: len(harness.get("talosoperations")) == 2 and harness.phase == "AwaitingCNIChange")
    harness.live.change_cni("false")
    await succeeded(harness)


async def from_a_base(harness: TalosClusterSimulation) -> None:
    """Somebody renders the new mode for the control planes as soon as Git asks for it: nobody is told to reboot into it, and the
    switch applies exactly what was rendered.
    """
    for name in PLANES:
        patch = {"spec": {"configSecretRef": {"name": f"{name}-base"}}}
        harness.ask("PATCH", f"{API}/talosmachines/{name}", patch, media="application/merge-patch+json")
    harness.commit()
    await harness.until(
        lambda: harness.phase == "AwaitingCNIChange" and _reports(harness) == {"KubeProxySwitchPending"}
    )
    if any("rebootPaths" in harness.get("talosmachines")[name]["status"] for name in PLANES):
        raise Broken("a machine whose switch is pending names paths for a reboot")
    # Values that change before the pull request is asked for need none, and that is another end.
    await harness.until(lambda: bool(harness.get("proposals")))
    harness.live.change_cni("true")
    await succeeded(harness)
    await harness.until(lambda: _reports(harness) == {"Observed"}, quiet_s=REST_S)
    if any(harness.live.machines[name].active != supplied_base() for name in PLANES):
        raise Broken("a control plane does not have what was rendered for it")


def _reports(harness: TalosClusterSimulation) -> set[str]:
    """What the control planes say of themselves."""
    result = [harness.get("talosmachines")[name].get("status", {}) for name in PLANES]
    return {item["reason"] for status in result for item in status.get("conditions", [{"reason": ""}])}


def merged(harness: TalosClusterSimulation) -> None:
    """A person merged the open pull request."""
    for name in harness.get("proposals"):
        path = f"/apis/gitops-ctl.dev/v1alpha1/namespaces/{NAMESPACE}/proposals/{name}/status"
        body = {"status": {"phase": "Merged", "number": 7, "url": "https://git.example.net/network/pulls/7"}}
        harness.ask("PATCH", path, body, media="application/merge-patch+json")


STORIES = (
    Scenario("to replaced", "replaced", to_replaced),
    Scenario("to enabled", "enabled", to_enabled),
    Scenario("old agents", "replaced", old_agents),
    Scenario("paused and resumed", "replaced", resumed),
    Scenario("lost apply", "replaced", lost_apply),
    Scenario("cancelled", "replaced", cancelled),
    Scenario("reverted", "replaced", reverted),
    Scenario("there and back", "replaced", there_and_back),
    Scenario("to replaced, real worker", "replaced", to_replaced, real_worker=True),
    Scenario("to enabled, real worker", "enabled", to_enabled, real_worker=True),
    Scenario("from a supplied base, real worker", "replaced", from_a_base, real_worker=True),
)


def end_of(scenario: Scenario) -> dict[str, Any]:
    """How a scenario ends without a fault."""
    return run_virtually(_play(scenario, FaultPlan(), first_store(scenario.target)))


def doubled(play: Play) -> Play:
    """The same with a second executor and a second real worker at work all the time, as when an old pod does not end."""

    async def both(harness: TalosClusterSimulation) -> None:
        others = (Executor(harness), RealWorker(harness, name="other"))
        for machine in harness.live.machines.values():
            machine.workers = 2
        for process in others:
            process.start()
        try:
            await play(harness)
        finally:
            for process in others:
                await process.end()

    return both


def explorer_of(scenario: Scenario) -> Search:
    """The runs of one scenario, all from the same store."""
    store = cache(lambda: first_store(scenario.target))
    return Search(scenario.name, lambda plan: run_virtually(_play(scenario, plan, store())), one_process=True)


async def _play(scenario: Scenario, plan: FaultPlan, store: Snapshot) -> dict[str, Any]:
    harness = new_simulation(store, target=scenario.target, plan=plan, seed=20)
    if scenario.real_worker:
        harness.live = scenario.cluster(harness.api, Mode(scenario.target).other.value)
        harness.make_worker = RealWorker
        harness.git.ignored_features = ["serviceProbe"]  # the scripted cluster runs no Pod
    plan.armed = True
    try:
        await harness.start()
        await scenario.play(harness)
        return harness.summary()
    finally:
        plan.armed = False
        await harness.stop()
