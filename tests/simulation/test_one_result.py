"""`follow`, the forge, kubectl and the web view agree about each switch and commit, and with the switches."""

from collections import Counter

import pytest

from gitops_ctl.jobs.state import CommitStage
from tests.support.devices.campus.commit_views import CommitViews
from tests.support.devices.campus.guarded_site import GuardedSite
from tests.support.devices.campus.system import open_campus_system
from tests.support.devices.campus.waits_story import WaitsStory

pytestmark = pytest.mark.simulation

ARRIVED = ("Applied", "Unchanged")


def compare_views(site, views, commit, row, server):
    """Compare all that is said of one commit, which gave its switches the time server `server`. Return its steps."""
    code, steps = views.follow(commit)
    stages = {name: step["stage"] for name, step in steps.items()}
    assert views.read_stages(commit) == stages
    counted = {text for text in row if text[0].isdigit()}
    assert counted == {f"{count} {stage}" for stage, count in Counter(stages.values()).items()}

    has_landed = set(stages.values()) <= set(ARRIVED)
    assert (code == 0, row["Accepted"] == "True", views.read_forge(commit) == "success") == (has_landed,) * 3

    statuses = site.read_statuses()
    columns = views.read_columns()
    for name, stage in stages.items():
        if server in (site.system.checkout / f"clusters/network/configs/{name}.yaml").read_text():
            assert (name in site.list_with_server(server.strip())) == (stage in ARRIVED) or stage == "Superseded"

        grant = statuses[name]["grant"]
        results = {item["commit"]: item["result"] for item in grant.get("commits", ())}
        if results.get(commit, "Current") != "Current":
            assert stage == results[commit].replace("Replaced", "Superseded")
        elif commit not in results and commit not in (grant["commit"], grant.get("releasedBy")):
            continue  # the Sync has not applied it, or it is a consent that released nothing
        elif stage in ARRIVED:
            assert columns[name]["Commit"] == grant["commit"]
        else:
            assert columns[name]["Ready"] != "True"
            assert steps[name]["reason"] == columns[name]["Reason"]
    return steps


@pytest.mark.parametrize(
    "seed",
    [pytest.param(1, marks=pytest.mark.ci), *(pytest.param(seed, marks=pytest.mark.soak) for seed in range(2, 9))],
)
@pytest.mark.sampled(2)
def test_all_views_agree_about_each_switch_and_commit(tmp_path, monkeypatch, seed):
    seen = set()
    with open_campus_system(tmp_path, seed) as system:
        views = CommitViews(system, monkeypatch)
        site = GuardedSite(system)
        servers = {}
        unfinished = []
        for number, step in enumerate(WaitsStory(site, seed, monkeypatch), start=1):
            servers[step.commit] = f"198.19.0.{number}\n"
            rows = views.read_rows()
            for commit in [*unfinished, step.commit]:
                steps = compare_views(site, views, commit, rows[commit], servers[commit]).values()
                seen |= {(item["stage"], item["reason"]) for item in steps}
                unfinished = [item for item in unfinished if item != commit]
                if any(item["stage"] not in (*ARRIVED, "Superseded") for item in steps):
                    unfinished.append(commit)

        for commit, server in servers.items():  # later commits change no result
            compare_views(site, views, commit, rows[commit], server)

    assert {stage for stage, _ in seen} >= {CommitStage.ROLLED_BACK, CommitStage.HALTED, CommitStage.SUPERSEDED}
    assert {reason for _, reason in seen} >= {"WindowClosed", "WritesPaused", "ConsentRequired", "DeviceUnreachable"}
