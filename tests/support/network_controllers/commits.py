"""Edits of the data, and their commits to the engine with any adapter."""

from collections.abc import Mapping
from typing import Any

from gitops_ctl.documents.pointer import parse_pointer
from gitops_ctl.lab.simulators.controllers.server import Fault
from tests.support.network_controllers.engine import summarize
from tests.support.network_controllers.write_guards import IN_SYNC

OWN = {"prunePolicy": "Delete", "ownershipPolicy": "Declared"}
DRIFTED = ("Drifted", "Drifted")
FAILED = ("Failed", "ApplyFailed")


def edit(sections: dict[str, Any], values: Mapping[str, Any]) -> dict[str, Any]:
    """Set the value at each pointer, in place."""
    for pointer, value in values.items():
        *parents, last = (int(step) if step.isdecimal() else step for step in parse_pointer(pointer))
        node: Any = sections
        for step in parents:
            node = node[step]
        node[last] = value
    return sections


def list_signed(plan, sign):
    """Return the objects whose line in a plan has this sign."""
    return {line[2:].partition(" (")[0] for line in plan.effects if line.startswith(f"{sign} ")}


async def land(engine, sections=None, **spec):
    plan = await engine.commit(sections, **spec)
    await engine.converge(most=1)
    return plan


async def check_refused_push(engine, sections, is_push, prepare=lambda: None):
    """Refuse the push of a commit once. It must be sent again on request, and not before."""
    engine.simulator.inject(Fault.SERVER_ERROR, is_push)
    await engine.commit(sections)
    assert summarize(await engine.reconcile()) == FAILED

    engine.simulator.requests.clear()
    engine.clock.now_s += 86400
    await engine.commit(sections, driftDetectInterval="7m")
    assert (summarize(await engine.reconcile()), engine.simulator.mutations) == (FAILED, [])

    prepare()
    await engine.request_reconcile("again")
    assert summarize(await engine.reconcile()) == IN_SYNC
    assert sum(map(is_push, engine.simulator.mutations)) == 1
