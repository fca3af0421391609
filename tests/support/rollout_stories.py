"""Campaigns that are run again and again (tests/simulation/test_rollout.py)."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any
from unittest import mock

from gitops_ctl.rollout.plan import freeze
from tests.support.rollout_planning import ZONE
from tests.support.rollout_simulation import RolloutWorld
from tests.support.rollout_worker import NEW, THIRD

NEVER_S = 1e9


@dataclass(frozen=True)
class Story:
    """How a world is made, and what its run without a fault comes to.

    Attributes:
        phase: of the first campaign.
        leaves: their phases, in the order of their names.
    """

    name: str
    make: Callable[[], RolloutWorld]
    phase: str
    leaves: tuple[str, ...]


def _faulty(*faults: tuple[str, str], **members: Any) -> RolloutWorld:
    world = RolloutWorld(1)
    for kind, on in faults:
        world.switches["edge-1"].order(kind, on=on, **members)
    return world


def _no_reboot() -> RolloutWorld:
    """The planner refuses this strategy for IOS-XE; a plan that is frozen with it is carried out all the same."""
    with mock.patch.object(freeze, "NO_REBOOT", ""):
        return RolloutWorld(1, strategy="NoReboot")


def _two_campaigns() -> RolloutWorld:
    """Each has a device of its own, and the fleet has room for one."""
    one = {"globalMaxConcurrentTransfers": 2, "globalMaxUnavailable": 1, "domainMaxUnavailable": {ZONE: 1}}
    plan: Any = {"strategy": "PrepareOnly", "budgets": {"maxConcurrentTransfers": 1, "maxUnavailable": 1}}
    world = RolloutWorld(policy=one, selector={"matchLabels": {ZONE: "b"}}, **plan)
    return world.add_campaign("summer", NEW, selector={"matchLabels": {ZONE: "a"}}, first=("edge-2",), **plan)


def _failure_in_a_wave() -> RolloutWorld:
    """Two of three have room in the budget; the first refuses its activation while the second is at work."""
    world = RolloutWorld(3, first=("edge-1", "edge-2", "edge-3"))
    world.switches["edge-1"].order("error", on="Activate", code="FAILED_PRECONDITION")
    return world


def _one(**settings: Any) -> Callable[[], RolloutWorld]:
    return lambda: RolloutWorld(1, layout=settings.get("layout", "single")).set_switch("edge-1", **settings)


_LOST = (("drop", "Install:stored"), ("drop", "Activate:done"))
STORIES = (
    Story("reload", RolloutWorld, "Succeeded", ("Succeeded", "Succeeded")),
    Story(
        "prepare_and_activate",
        lambda: RolloutWorld(1, strategy="PrepareOnly", decides=True),
        "Succeeded",
        ("Prepared", "Succeeded"),
    ),
    Story("no_reboot", _no_reboot, "Succeeded", ("StagedForNextBoot",)),
    Story("supervisors_one_by_one", _one(layout="individual", copies=False), "Succeeded", ("Succeeded",)),
    Story("supervisors_together", _one(layout="whole", effectAfterS=15.0), "Succeeded", ("Succeeded",)),
    Story("silent_switch", lambda: _faulty(*_LOST), "Succeeded", ("Succeeded",)),
    Story("torn_install", lambda: _faulty(("drop", "Install:content")), "Failed", ("Failed",)),
    Story("no_boot", _one(failing=[NEW]), "Failed", ("RolledBack",)),
    Story("rollback", _one(bootsInstead={NEW: THIRD}), "Failed", ("RolledBack",)),
    Story("dead_switch", _one(rebootS=NEVER_S), "Failed", ("RebootTimeout",)),
    Story("failure_in_a_wave", _failure_in_a_wave, "Failed", ("Failed", "Staging", "")),
    Story("two_campaigns", _two_campaigns, "Succeeded", ("Prepared", "Prepared")),
)
