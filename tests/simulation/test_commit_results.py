"""What became of each commit, on the rendered pages, with the real commands, manager and worker."""

from collections import Counter

import pytest

from gitops_ctl.kube.resources import IOSXE_CONFIG
from tests.doubles.apiserver.direct import direct_client
from tests.support.devices.campus.commit_views import CommitViews, read_badges, read_text
from tests.support.devices.campus.guarded_site import CONSENT, CUT, GuardedSite
from tests.support.devices.campus.network import SWITCHES
from tests.support.devices.campus.system import NAMESPACE, open_campus_system
from tests.support.simulation.loop import LoopClock

pytestmark = [pytest.mark.simulation, pytest.mark.ci]

GREEN, RED, AMBER, GREY = "True", "False", "Unknown", "neutral"


@pytest.fixture
def campus(tmp_path, monkeypatch):
    with open_campus_system(tmp_path, 1) as system:
        views = CommitViews(system, monkeypatch)
        yield GuardedSite(system), views
        assert system.errors == []


def commit(site, views, subject):
    site.run("commit", "--yes", "-m", subject)
    site.system.wait(200)
    return views.head


def add_vlan(site, views, number):
    for name in SWITCHES:
        site.edit(name, f"vlan {number}; name guests")
    return commit(site, views, f"Add VLAN {number}")


async def forget_records(site):
    async with direct_client(site.system.api, component="admin", clock=LoopClock()) as client:
        for name in SWITCHES:
            patch = {"status": {"grant": {"commits": None, "releasedBy": None}}}
            await client.patch_merge(IOSXE_CONFIG.path(NAMESPACE, name), patch, subresource="status")


def test_an_outage_stays_red_before_a_later_commit_and_is_never_green_after_its_revert(campus):
    site, views = campus
    enforcing = views.head
    enforced = views.read_rows()[enforcing]
    assert enforced == {"Accepted": GREEN, "3 Applied": GREEN, "3 Unchanged": GREEN}

    assert "Superseded" not in views.read_stages(views.show("HEAD~", "%H")).values(), "of the commit that onboarded"

    site.edit("dist-1", CUT)
    outage = commit(site, views, "Prune the <trunk>")
    vlan = add_vlan(site, views, 80)
    rows = views.read_rows()
    assert rows[outage] == {"Accepted": GREY, "1 Blocked": RED}
    assert rows[vlan] == {"Accepted": GREY, "1 Blocked": AMBER, "5 Applied": GREEN}
    assert [views.read_forge(item) for item in (outage, vlan)] == ["failure", "pending"]
    assert "1 Blocked" in read_badges(views.read_page("commit", outage))

    # Each place that shows the hold names its commit, subject and author.
    author = views.show(outage, "%an")
    shown = (
        read_text(views.read_page("overview")),
        read_text(views.read_page("commit", vlan)),
        views.follow(vlan)[1]["dist-1"]["message"],
        views.read_columns()["dist-1"]["Message"],
    )
    for text in shown:
        assert f'{outage[:12]} ("Prune the <trunk>", by {author})' in text
    assert "<trunk>" not in views.read_page("overview")
    consent = " ".join(CONSENT)
    assert [consent in views.follow(item)[1]["dist-1"]["nextStep"] for item in (outage, vlan)] == [True, False]
    assert views.follow(outage)[1]["dist-1"]["message"] == views.follow(vlan)[1]["dist-1"]["message"]

    # The switch never had the outage, so the plan has no commands that take it back.
    site.git("revert", "--no-commit", outage)
    plan = site.run("plan", code=2)
    assert ("vlan.vlans[id=80]" in plan, "switchport" in plan) == (True, False)
    revert = commit(site, views, "Keep the cameras")
    rows = views.read_rows()
    assert not site.is_cut
    assert rows[vlan] == {"Accepted": GREEN, "6 Applied": GREEN}
    assert rows[outage] == {"Accepted": GREY, "1 Superseded": GREY}
    assert rows[enforcing] == enforced
    assert Counter(views.read_stages(enforcing).values()) == {"Applied": 3, "Unchanged": 3}
    assert views.read_stages(vlan) == dict.fromkeys(SWITCHES, "Applied")
    assert [views.follow(item)[0] for item in (enforcing, outage, vlan, revert)] == [0, 2, 0, 0]
    assert [views.read_forge(item) for item in (outage, vlan, revert)] == ["failure", "success", "success"]

    # The status of 0.6.0 has no record. What it cannot prove is not green, and it is not written again for that.
    site.system.loop.run_until_complete(forget_records(site))
    site.system.wait(400)
    rows = views.read_rows()
    assert rows[outage] == {"Accepted": GREY, "1 NotAssessed": GREY}
    assert rows[vlan] == {"Accepted": GREY, "1 NotAssessed": GREY, "5 Applied": GREEN}
    assert [views.follow(item)[0] for item in (outage, vlan, revert)] == [2, 2, 0]
    assert not any("commits" in status["grant"] for status in site.read_statuses().values())


@pytest.mark.parametrize("ending", ["consent", "revert"])
def test_the_commit_that_ends_a_hold_has_the_switches_that_it_released(campus, ending):
    site, views = campus
    site.edit("dist-1", CUT)
    site.edit("access-3", "ntp server 192.0.2.201")
    outage = commit(site, views, "Prune the trunk")
    site.edit("core", "ntp server 192.0.2.202")
    unrelated = commit(site, views, "Add a time server")

    if ending == "consent":
        site.run(*CONSENT, code=2)
    else:
        site.git("checkout", f"{outage}~", "--", "data/devices/dist-1.nac.yaml")
    site.run("commit", "--yes")
    site.system.wait(200)
    release = views.head
    assert views.show(release, "%s").startswith("Consent ") == (ending == "consent")
    assert site.read_statuses()["access-3"]["grant"]["releasedBy"] == release

    # All of it is still known after the next change.
    add_vlan(site, views, 80)
    own = {"consent": ("Applied", "Applied"), "revert": ("Superseded", "Unchanged")}[ending]
    assert views.read_stages(outage) == {"dist-1": own[0], "access-3": "Applied"}
    assert views.read_stages(release) == {"dist-1": own[1], "access-3": "Applied"}
    assert views.read_stages(unrelated) == {"core": "Applied"}
    assert views.read_rows()[release].keys() == {
        "Accepted",
        *{"consent": ["2 Applied"], "revert": ["1 Applied", "1 Unchanged"]}[ending],
    }
    code, steps = views.follow(release)
    assert (code, {name: step["stage"] for name, step in steps.items()}) == (0, views.read_stages(release))
