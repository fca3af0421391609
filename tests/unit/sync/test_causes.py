"""Objects that share a cause are reported with that cause once."""

from datetime import UTC, datetime

from gitops_ctl.cli.commands.status import _print_table
from gitops_ctl.cli.kinds import SYNC
from gitops_ctl.cli.output import OutputFormat
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.jobs.repository import summarize_object
from gitops_ctl.sync.causes import describe_causes, unify_causes
from gitops_ctl.sync.model import HeldObject
from gitops_ctl.sync.status import SyncOutcome, build_status

NAMES = [f"sw{number}" for number in range(1, 6)]


def forbid(name):
    return f'ciscodevices.cisco.vk "{name}" is forbidden: User "sync" cannot patch resource "ciscodevices"'


def test_five_forbidden_devices_have_one_cause_in_the_condition_and_one_in_status(capsys):
    ids = [ObjectId("cisco.vk", "CiscoDevice", "lab", name) for name in NAMES]
    held = [HeldObject(item, ErrorCode.FORBIDDEN, forbid(item.name), "a.yaml", 1, "ApplyRefused") for item in ids]
    outcome = SyncOutcome(revision="a" * 40, complete=True, held=held)
    status = build_status(outcome, name="site", previous={}, generation=1, now=datetime(2026, 1, 1, tzinfo=UTC))
    ready = get_condition(status, "Ready")
    sync = {"metadata": {"name": "site", "namespace": "lab", "generation": 1}, "status": status}
    _print_table([summarize_object(SYNC.resource, sync)], form=OutputFormat.TABLE, repaint=False)
    for text in (ready["message"], capsys.readouterr().out):
        assert [text.count(part) for part in (*map(str, ids), "forbidden", "gitops-ctl rights")] == [1] * 7
    assert [entry["message"] for entry in status["held"]] == [forbid(name) for name in NAMES]


def test_a_cause_keeps_a_name_if_it_is_alone_or_names_another_object():
    alone = [("CiscoDevice/lab/sw1", forbid("sw1")), ("CiscoDevice/lab/sw2", "it is invalid")]
    others = [("Pod/lab/a", forbid("sw1")), ("Pod/lab/b", forbid("sw2"))]
    assert (unify_causes(alone), unify_causes(others)) == (alone, others)


def test_a_long_list_counts_the_objects_that_it_leaves_out():
    items = [(letter, "odd" if number % 2 else "even") for number, letter in enumerate("abcdefghijklm")]
    assert describe_causes(items) == "a, c, e, g, i: even; b, d, f, h, j: odd; and 3 more"
