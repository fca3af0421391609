"""The timeline of the report: which parts of the work stand where, nothing foreign in the markup."""

import re

from gitops_ctl.cli.commands.report import render_report
from gitops_ctl.devices.upgrades.explain.progress import rollout_summary
from gitops_ctl.web.templating import render_template
from gitops_ctl.web.timelines import build_timelines
from tests.support.devices.upgrades.progress import a_moving_rollout, a_summary, build_upgrade, build_upgrades

NOW = "2026-11-30T09:10:00Z"


def rollouts_html(items, *, generated):
    return render_template("rollouts.html", rollouts=build_timelines(items, generated=generated))


def bars(html):
    """Word, left and width of each bar."""
    result = re.findall(r'<rect x="([0-9.]+)%" width="([0-9.]+)%"[^>]*><title>([a-z ]+): ', html)
    return [(word, float(left), float(width)) for left, width, word in result]


def one_device(phase, *, since, **status):
    obj = a_moving_rollout(targets=[a_summary(1, phase, lastTransitionTime=since)])
    obj["status"]["frozenPlan"]["targets"] = obj["status"]["frozenPlan"]["targets"][:1]
    return rollout_summary(obj, {"leaf-1": build_upgrade(1, "Succeeded", **status)})


def test_each_part_of_the_work_is_a_bar_as_wide_as_it_took():
    times = {
        "startTime": "2026-11-30T08:00:00Z",
        "installStartTime": "2026-11-30T08:15:00Z",
        "activationStartTime": "2026-11-30T08:45:00Z",
        "completionTime": "2026-11-30T09:00:00Z",
    }
    html = rollouts_html(
        [one_device("Soaking", since="2026-11-30T09:00:01Z", **times)], generated="2026-11-30T09:40:00Z"
    )
    assert bars(html) == [
        ("prepares", 0.0, 15.0),
        ("installs", 15.0, 30.0),
        ("activates", 45.0, 15.0),
        ("soaks", 60.0, 40.0),
    ]
    assert "2026-11-30 08:00:00 to 2026-11-30 09:40:00" in html


def test_what_is_over_ends_with_its_target_and_not_now():
    times = {"startTime": "2026-11-30T08:00:00Z", "completionTime": "2026-11-30T08:50:00Z"}
    html = rollouts_html(
        [one_device("Succeeded", since="2026-11-30T09:00:00Z", **times)], generated="2027-01-01T00:00:00Z"
    )
    assert bars(html) == [("prepares", 0.0, 83.3), ("soaks", 83.3, 16.7)]


def test_a_failed_target_does_not_end_in_the_colour_of_success():
    times = {"rollbackStartTime": "2026-11-30T08:00:00Z", "completionTime": "2026-11-30T08:50:00Z"}
    html = rollouts_html([one_device("Failed", since="2026-11-30T09:00:00Z", **times)], generated=NOW)
    assert [word for word, _, _ in bars(html)] == ["rolls back", "failed"]


def test_the_overview_counts_every_kind_on_the_page():
    state = {"sources": [{"ready": "True"}], "rollouts": [{"ready": "False"}], "configurations": [{"ready": "Unknown"}]}
    assert re.search(r"(\d+) of (\d+) ready.*(\d+) failing", render_report(state)).groups() == ("1", "3", "1")


def test_devices_stand_below_their_wave():
    html = rollouts_html([rollout_summary(a_moving_rollout(), build_upgrades())], generated=NOW)
    words = re.findall(r'<th colspan="3">([^<]+)</th>|<td class="id">([^<]+)</td>', html)
    assert [item or other for item, other in words] == [
        "canaries: 2 of 2 succeeded",
        "switch-1",
        "switch-2",
        "wave 1: 0 of 3 succeeded, 1 Blocked, 1 Running, 1 WaitingForAdmission",
        "switch-3",
        "switch-4",
        "switch-5",
    ]


def test_times_that_cannot_be_read_leave_the_row_without_a_bar():
    html = rollouts_html([one_device("Running", since="", startTime="yesterday")], generated=NOW)
    assert bars(html) == []
    assert "switch-1" in html


def test_texts_are_escaped():
    evil = "<script>alert(1)</script>"
    html = rollouts_html([rollout_summary(a_moving_rollout(message=evil), build_upgrades())], generated=NOW)
    assert "<script" not in html
    assert "&lt;script&gt;" in html


def test_a_page_without_rollouts_has_no_heading_for_them():
    state = {"generated": NOW, "sources": [], "syncs": [], "events": []}
    assert "<h2>Rollouts</h2>" not in render_report(state)
    with_one = {**state, "rollouts": [rollout_summary(a_moving_rollout(), build_upgrades())]}
    assert "<h2>Rollouts</h2>" in render_report(with_one)
