"""When a CiscoDevice whose switch has left the inventory is deleted."""

from collections import Counter
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest

from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.lab.simulators.controllers.nexus_dashboard.server import build_switch
from gitops_ctl.network_controllers.adapters.model import ControllerInventory
from gitops_ctl.network_controllers.adapters.nexus_dashboard.plan import MISSING_ANNOTATION, plan_adoption, plan_pruning

NOW = datetime(2026, 3, 1, tzinfo=UTC)
PRUNE = {"removal": {"policy": "Prune"}}
SPELLINGS = [PRUNE, {"prunePolicy": "Delete"}]


def list_switches(count: int, fabric: str = "east") -> list[dict[str, Any]]:
    return [build_switch(f"{fabric}{n}", f"{fabric}-{n}", f"192.0.2.{n + 1}", fabricName=fabric) for n in range(count)]


def format_time_ago(**age: float) -> str:
    return to_rfc3339(NOW - timedelta(**age))


def count_steps(
    settings: dict[str, Any], adopted: list[dict[str, Any]], listed: list[dict[str, Any]], mark: str | None
) -> Counter[str]:
    """Return the steps for an inventory of the fabrics east and west, when every device has the annotation `mark`."""
    defaults = {"username": "reader", "credentialSecretRef": {"name": "login"}}
    adoption = {"enabled": True, "defaults": defaults, **settings}
    controller = {"metadata": {"uid": "ours"}, "spec": {"deviceAdoption": adoption}}
    devices: list[Any] = [write.body for write in plan_adoption(controller, adopted, [])[0]]
    for device in devices if mark else ():
        device["metadata"]["annotations"] = {MISSING_ANNOTATION: mark}
    inventory = ControllerInventory("", listed, ["east", "west"], NOW.timestamp())
    return Counter(step for _, step in plan_pruning(controller, inventory, devices))


@pytest.mark.parametrize("settings", [*SPELLINGS, {"removal": {"policy": "Prune", "maxPrunePercent": 100}}])
@pytest.mark.parametrize("mark", [None, "true", format_time_ago(days=40)])
def test_an_empty_inventory_marks_and_deletes_nothing(settings: dict[str, Any], mark: str | None) -> None:
    assert count_steps(settings, list_switches(40), [], mark) == {"keep": 40}


def test_a_fabric_that_lists_no_switch_keeps_its_devices_beside_a_full_one() -> None:
    east, west = list_switches(40), list_switches(2, "west")
    assert count_steps(PRUNE, east + west, east, format_time_ago(days=40)) == {"keep": 2}


@pytest.mark.parametrize("settings", SPELLINGS)
@pytest.mark.parametrize(
    ("mark", "step"),
    [
        (None, "mark"),
        ("true", "mark"),
        (format_time_ago(hours=23, minutes=59), "keep"),
        (format_time_ago(hours=24), "delete"),
    ],
)
def test_a_device_is_deleted_a_day_after_it_was_marked(settings: dict[str, Any], mark: str | None, step: str) -> None:
    switches = list_switches(2)
    assert count_steps(settings, switches, switches[1:], mark) == {step: 1}


@pytest.mark.parametrize(("hours", "step"), [(47, "keep"), (48, "delete")])
def test_the_grace_period_can_be_set(hours: int, step: str) -> None:
    settings, switches = {"prunePolicy": "Delete", "removal": {"gracePeriod": "48h"}}, list_switches(2)
    assert count_steps(settings, switches, switches[1:], format_time_ago(hours=hours)) == {step: 1}


@pytest.mark.parametrize(
    ("limit", "missing", "step"),
    [
        ({}, 10, "delete"),
        ({}, 11, "guard"),
        ({"maxPrunePercent": 10}, 4, "delete"),
        ({"maxPrunePercent": 10}, 5, "guard"),
        ({"maxPrunePercent": 1}, 1, "delete"),
        ({"maxPrunePercent": 100}, 39, "delete"),
    ],
)
def test_nothing_is_deleted_while_too_many_devices_are_due(limit: dict[str, int], missing: int, step: str) -> None:
    settings, switches = {"removal": {"policy": "Prune", **limit}}, list_switches(40)
    assert count_steps(settings, switches, switches[missing:], format_time_ago(days=2)) == {step: missing}


@pytest.mark.parametrize("settings", [{}, {"removal": {"policy": "Retain"}}, {"removal": {"gracePeriod": "10m"}}])
def test_nothing_is_deleted_unless_the_policy_says_so(settings: dict[str, Any]) -> None:
    switches = list_switches(2)
    assert count_steps(settings, switches, switches[1:], format_time_ago(days=2)) == {"keep": 1}
