"""The rollout scenarios of tests/simulation/test_rollout.py."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from gitops_ctl.lab.simulators.iosxe.flash import put_file
from tests.support.devices.upgrades.planning import ZONE
from tests.support.devices.upgrades.simulation.environment import RolloutSimulation
from tests.support.devices.upgrades.simulation.worker import NEW, THIRD, image

NEVER_S = 1e9


@dataclass(frozen=True)
class Scenario:
    """The setup of a simulation, and its expected result without faults.

    Attributes:
        phase: of the first rollout.
        upgrades: their phases, in the order of their names.
    """

    name: str
    make: Callable[[], RolloutSimulation]
    phase: str
    upgrades: tuple[str, ...]


def _faulty(*faults: tuple[str, str], **members: Any) -> RolloutSimulation:
    harness = RolloutSimulation(1)
    for kind, on in faults:
        harness.switches["edge-1"].order(kind, on=on, **members)
    return harness


def _two_rollouts() -> RolloutSimulation:
    """Each rollout has its own device, and the fleet has capacity for one."""
    one = {"globalMaxConcurrentTransfers": 2, "globalMaxUnavailable": 1, "domainMaxUnavailable": {ZONE: 1}}
    plan: Any = {"strategy": "PrepareOnly", "budgets": {"maxConcurrentTransfers": 1, "maxUnavailable": 1}}
    harness = RolloutSimulation(policy=one, selector={"matchLabels": {ZONE: "b"}}, **plan)
    return harness.add_rollout("summer", NEW, selector={"matchLabels": {ZONE: "a"}}, first=("edge-2",), **plan)


def _failure_in_a_wave() -> RolloutSimulation:
    """The budget admits two of three devices. The first rejects its activation while the second is in progress."""
    harness = RolloutSimulation(3, first=("edge-1", "edge-2", "edge-3"))
    harness.switches["edge-1"].order("error", on="Activate", code="FAILED_PRECONDITION")
    return harness


def _from_flash(**plan: Any) -> RolloutSimulation:
    source = {"name": "flash", "priority": 0, "localPath": "flash:new.bin"}
    harness = RolloutSimulation(
        1, image={"sha256": image(NEW).sha256, "imageFamily": "cat9k", "sources": [source]}, **plan
    )
    with harness.switches["edge-1"].change() as device:
        put_file(device, "new.bin", image(NEW).path.read_bytes(), now=0)
        device["addSeconds"] = 15
    return harness


def _one(**settings: Any) -> Callable[[], RolloutSimulation]:
    return lambda: RolloutSimulation(1, layout=settings.get("layout", "single")).set_switch("edge-1", **settings)


def _without_gnoi(*faults: tuple[str, str, str], **settings: Any) -> RolloutSimulation:
    harness = RolloutSimulation(1, gnoi=False).set_switch("edge-1", **settings)
    with harness.switches["edge-1"].change() as device:
        device["faults"] = [{"for": side, "kind": kind, "on": on} for side, kind, on in faults]
        device["addSeconds"] = 15
    return harness


_LOST_WITHOUT_GNOI = (
    ("scp", "cut", "put"),
    ("netconf", "drop-after", "install"),
    ("netconf", "drop-after", "activate"),
)
_LOST = (("drop", "Install:stored"), ("drop", "Activate:done"))
STORIES = (
    Scenario("reload", RolloutSimulation, "Succeeded", ("Succeeded", "Succeeded")),
    Scenario(
        "prepare_and_activate",
        lambda: RolloutSimulation(1, strategy="PrepareOnly", decides=True),
        "Succeeded",
        ("Prepared", "Succeeded"),
    ),
    Scenario("from_flash", _from_flash, "Succeeded", ("Succeeded",)),
    Scenario(
        "prepare_from_flash",
        lambda: _from_flash(strategy="PrepareOnly", decides=True),
        "Succeeded",
        ("Prepared", "Succeeded"),
    ),
    Scenario("no_reboot", lambda: RolloutSimulation(1, strategy="NoReboot"), "Succeeded", ("StagedForNextBoot",)),
    Scenario("supervisors_one_by_one", _one(layout="individual", copies=False), "Succeeded", ("Succeeded",)),
    Scenario("supervisors_together", _one(layout="whole", effectAfterS=15.0), "Succeeded", ("Succeeded",)),
    Scenario("silent_switch", lambda: _faulty(*_LOST), "Succeeded", ("Succeeded",)),
    Scenario("torn_install", lambda: _faulty(("drop", "Install:content")), "Failed", ("Failed",)),
    Scenario("no_boot", _one(failing=[NEW]), "Failed", ("RolledBack",)),
    Scenario("rollback", _one(bootsInstead={NEW: THIRD}), "Failed", ("RolledBack",)),
    Scenario("lost_uplink", _one(losesUplinkOn=NEW), "Failed", ("RolledBack",)),
    Scenario("dead_switch", _one(rebootS=NEVER_S), "Failed", ("RebootTimeout",)),
    Scenario("failure_in_a_wave", _failure_in_a_wave, "Failed", ("Failed", "Staging", "")),
    Scenario("two_rollouts", _two_rollouts, "Succeeded", ("Prepared", "Prepared")),
    Scenario("netconf_reload", lambda: RolloutSimulation(gnoi=False), "Succeeded", ("Succeeded", "Succeeded")),
    Scenario(
        "netconf_prepare_and_activate",
        lambda: RolloutSimulation(1, gnoi=False, strategy="PrepareOnly", decides=True),
        "Succeeded",
        ("Prepared", "Succeeded"),
    ),
    Scenario("netconf_from_flash", lambda: _from_flash(gnoi=False), "Succeeded", ("Succeeded",)),
    Scenario("netconf_silent_switch", lambda: _without_gnoi(*_LOST_WITHOUT_GNOI), "Succeeded", ("Succeeded",)),
    Scenario("netconf_no_boot", lambda: _without_gnoi(failing=[NEW]), "Failed", ("RolledBack",)),
    Scenario("netconf_lost_uplink", lambda: _without_gnoi(losesUplinkOn=NEW), "Failed", ("RolledBack",)),
    Scenario("netconf_rollback", lambda: _without_gnoi(bootsInstead={NEW: THIRD}), "Failed", ("RolledBack",)),
)
