"""The record of commits in the cases that no write of a commit's own explains, with the real manager and worker."""

import json

import pytest

from gitops_ctl.devices.model.graph import GRAPH_KEY
from gitops_ctl.devices.model.names import POLICY_KEY
from gitops_ctl.kube.resources import CONFIG_MAP
from tests.doubles.apiserver.direct import direct_client
from tests.support.devices.campus.commit_views import CommitViews
from tests.support.devices.campus.guarded_site import CAMERAS, CUT, GuardedSite
from tests.support.devices.campus.system import open_campus_system
from tests.support.simulation.loop import LoopClock

pytestmark = [pytest.mark.simulation, pytest.mark.ci]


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


def read_results(views, commit):
    stages = views.read_stages(commit)
    assert {name: step["stage"] for name, step in views.follow(commit)[1].items()} == stages
    return stages


def test_a_change_and_its_revert_that_a_starting_manager_sees_together_change_nothing(campus):
    site, views = campus
    site.edit("core", "ntp server 192.0.2.201")
    written = commit(site, views, "Add a time server")

    site.system.stop_manager()
    site.edit("core", "ntp server 192.0.2.202")
    change = commit(site, views, "Add another")
    site.git("revert", "--no-commit", change)
    revert = commit(site, views, "Take it back")
    site.system.start_manager()
    site.system.wait(200)

    expected = [{"core": stage} for stage in ("Applied", "Superseded", "Unchanged")]
    assert [read_results(views, item) for item in (written, change, revert)] == expected

    site.edit("core", "ntp server 192.0.2.203")
    commit(site, views, "Add a third")
    assert [read_results(views, item) for item in (written, change, revert)] == expected


async def apply_graph(system, policy):
    async with direct_client(system.api, component="admin", clock=LoopClock()) as client:
        path = CONFIG_MAP.path(policy["metadata"]["namespace"], policy["metadata"]["name"])
        await client.patch_merge(path, {"data": policy["data"]})


def test_the_commit_that_declares_a_second_cable_has_the_switch_that_it_released(campus):
    site, views = campus
    system = site.system
    site.run("trust", "add-rule", "--verb", "policy", "--kind", "ConfigMap", "--role", "author", code=2)
    commit(site, views, "Allow a fleet policy")
    for name in ("core", "access-2"):
        site.edit(name, f"int gi1/0/5; switchport mode trunk; switchport trunk allowed vlan {CAMERAS}")
    commit(site, views, "Prepare a second uplink")
    site.edit("dist-1", CUT)
    outage = commit(site, views, "Prune the trunk")
    assert site.list_held() == {"dist-1"}

    devices = system.api.store.all(("cisco.vk", "ciscodevices"))
    serials = {obj["metadata"]["name"]: obj["spec"]["physicalIdentity"] for _, obj in devices}
    link = {"local": serials["core"], "interface": "Gi1/0/5", "peer": serials["access-2"], "remoteInterface": "Gi1/0/5"}
    graph = json.dumps({"version": "v1", "peerMappings": [], "declaredLinks": [link]})
    live = next(obj for _, obj in system.api.store.all(("", "configmaps")) if POLICY_KEY in obj.get("data", {}))
    metadata = {key: live["metadata"][key] for key in ("namespace", "name")}
    policy = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {**live["data"], GRAPH_KEY: graph}}
    (system.checkout / "policy.yaml").write_text(json.dumps(policy))
    site.git("add", "policy.yaml")
    cables = commit(site, views, "Declare the second uplink")
    system.loop.run_until_complete(apply_graph(system, policy))  # the site's Sync may not write to that namespace

    assert site.list_held() == set()
    assert site.read_statuses()["dist-1"]["grant"]["releasedBy"] == cables
    assert [read_results(views, item) for item in (outage, cables)] == [{"dist-1": "Applied"}] * 2
