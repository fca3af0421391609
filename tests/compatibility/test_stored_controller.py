"""The journal that a released controller worker stored still decides what is sent and deleted (see README.md)."""

from dataclasses import replace

from gitops_ctl.api.base import parse
from gitops_ctl.api.cisco.network_controller_config import NetworkControllerConfig
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.network_controllers.adapters.model import Key, Observed
from gitops_ctl.network_controllers.worker.plan.journal import decode_journal
from gitops_ctl.network_controllers.worker.plan.model import PlanPolicy
from gitops_ctl.network_controllers.worker.plan.operations import compute_plan
from gitops_ctl.network_controllers.worker.source import build_desired_state
from tests.compatibility.releases import FIXTURES, read_json
from tests.support.network_controllers.example import ExampleAdapter

STATE = FIXTURES / "1b339986" / "state"
SECTIONS = frozenset({"teams", "members"})
POLICY = PlanPolicy(
    kinds={kind.name: kind for kind in ExampleAdapter.kinds},
    **dict.fromkeys(("managed", "owned", "writable"), SECTIONS),
    applies=True,
    prunes=True,
    task_timeout_s=120,
)


def plan_from_journal(*, password="member-password-1", is_emptied=False):
    """Plan for a config that created `red` and `operator`, adopted `existed`, and has a task running for `blue`."""
    config = parse(NetworkControllerConfig, read_json(STATE / "objects" / "NetworkControllerConfig.json"))
    desired = build_desired_state(config, "", {"alias-0": password}, ExampleAdapter(), "example")
    observed = {
        Key(kind, item["name"]): Observed(item["id"], {**item, "password": "hidden"})
        for kind, items in read_json(STATE / "controller.json").items()
        for item in items.values()
    }
    journal = decode_journal(config.status.journal)
    assert journal is not None
    now_s = from_rfc3339(config.status.tasks[0].submitted_at).timestamp() + 1
    return compute_plan(replace(desired, entries={}) if is_emptied else desired, observed, journal, POLICY, now_s)


def list_ready(plan):
    return sorted((item.change, item.key.name) for item in plan.ready)


def test_a_running_task_is_followed_and_nothing_is_sent_again():
    plan = plan_from_journal()
    assert ([item.key.name for item in plan.differences], list_ready(plan)) == (["blue"], [])
    assert [(item.task_id, item.phase) for item in plan.journal.attempts.values()] == [("task9", "Running")]


def test_a_rotated_secret_is_sent():
    assert list_ready(plan_from_journal(password="member-password-2")) == [("Update", "operator")]


def test_only_the_entries_that_the_release_created_are_deleted():
    assert list_ready(plan_from_journal(is_emptied=True)) == [("Delete", "operator"), ("Delete", "red")]
