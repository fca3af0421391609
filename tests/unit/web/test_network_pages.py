"""The pages of a network engineer: tabs, the device table, the cabling, the search and the comparison."""

import asyncio
import html
import json
import re

import pytest

from gitops_ctl.core.errors import Unavailable
from gitops_ctl.jobs.state import get_key
from gitops_ctl.kube import resources
from gitops_ctl.web import reader
from gitops_ctl.web.reader import ViewReader
from gitops_ctl.web.snapshot import Snapshot
from tests.doubles.apiserver.faults import Fault
from tests.support.api.documents import a_source, with_status
from tests.support.api.proposals import a_full_proposal
from tests.support.devices.config.configs import DIGEST, MOMENT, a_checked_config
from tests.support.devices.config.history import record_state
from tests.support.git.source.notes import ReviewedRepository
from tests.support.ui.campus import STAR, Campus
from tests.support.ui.server import OPTIONS, commit_campus, open_view, read_cells, read_lines

pytestmark = pytest.mark.slow

KUBERNETES_WORDS = re.compile(
    r"\b(kube\w*|namespaces?|cluster|objects?|spec|Syncs?|Pods?|conditions?|GitSource|CiscoDevice|IOSXEConfig)\b"
)


@pytest.fixture
async def view(monkeypatch, tmp_path):
    monkeypatch.setattr(reader, "FRESH_S", 0)
    monkeypatch.setattr(reader, "GROUPS_WAIT_S", None)
    async with open_view(tmp_path) as opened:
        # No worker answers here, so the history is read from its directory.
        opened.server.script(verb="create", resource="deviceoperations", count=999, fault=Fault.FORBIDDEN)
        yield opened


@pytest.fixture
def campus(view):
    return Campus(STAR, now=view.now)


def read_text(page):
    return " ".join(html.unescape(re.sub("<[^>]+>", " ", page)).split())


def read_tabs(page):
    return re.findall(r"[A-Z]\w+", read_text(page.partition("<nav>")[2].partition("</nav>")[0]))


def record_vlan(directory, device, name):
    return record_state(directory / "history.git", {"vlan": {"vlans": [{"id": 10, "name": name}]}}, device=device)


async def test_a_tab_shows_once_it_has_content_and_every_address_answers_without_it(view, campus, tmp_path):
    assert read_tabs(await view.read()) == ["Overview"]
    for path in ("devices", "sources", "syncs", "rollouts", "proposals", "controllers", "cluster", "cabling"):
        assert read_tabs(await view.read(path)) == ["Overview", path.capitalize()]
    await view.add_all([commit_campus(tmp_path, campus)[0], *campus.list_objects()])
    network = ["Overview", "Devices", "Cabling", "Changes", "Search", "Compare"]
    assert read_tabs(await view.read()) == network
    await view.add(resources.PROPOSAL, a_full_proposal())
    more = {"status": {"counts": {"objects": 12}}}
    await view.client.patch_merge(f"{resources.SYNC.path('team-a', 'fabric')}/status", more)
    assert read_tabs(await view.read()) == [*network, "Sources", "Syncs", "Proposals"]


async def test_the_table_has_the_facts_of_each_device_and_searches_and_sorts_by_them(view, campus, tmp_path):
    campus.set_status("access-2", spec={"driftPolicy": "report"}, deviceRelease="17.9")
    del campus.devices["access-4"]["metadata"]["annotations"]
    await view.add_all([commit_campus(tmp_path, campus)[0], *campus.list_objects()])
    page = await view.read("devices?sort=name")
    labels = ("Enforcing", "Site", "Group", "Model", "Release", "Serial")
    assert list(zip(*(read_cells(page, label) for label in labels), strict=True)) == [
        ("yes", "building-1", "access, poe", "C9300-48P", "17.15", "FOC00000002"),
        ("no", "building-2", "access", "C9300-48P", "17.9", "FOC00000003"),
        ("yes", "building-3", "access", "C9300-48P", "17.15", "FOC00000004"),
        ("yes", "", "access", "C9000", "17.15", "FOC00000005"),
        ("yes", "building-1", "dist", "C9500-24Y4C", "17.15", "FOC00000001"),
    ]
    for query, first, count in (
        ("q=POE", "access-1", 1),
        ("q=c9500+building-1", "dist-1", 1),
        ("q=compared", "access-2", 1),
        ("q=foc00000004", "access-3", 1),
        ("sort=enforcing", "access-2", 5),
        ("sort=-site", "access-4", 5),
        ("sort=-group", "dist-1", 5),
        ("sort=model", "access-4", 5),
        ("sort=serial", "dist-1", 5),
    ):
        names = [cell.split()[0] for cell in read_cells(await view.read(f"devices?{query}"), "Device")]
        assert (names[0], len(names)) == (first, count), query


async def test_without_a_clone_the_table_says_why_it_has_no_groups(view, campus, tmp_path):
    await view.add_all([commit_campus(tmp_path / "elsewhere", campus)[0], *campus.list_objects()])
    page = await view.read("devices")
    assert (read_cells(page, "Group"), 'id="groups"' in page, len(read_cells(page, "Model"))) == ([], True, 5)


async def test_after_a_rollback_the_revert_comes_first_and_no_page_has_a_word_of_kubernetes(view, campus, tmp_path):
    source, commit = commit_campus(tmp_path, campus, subject="Move the uplinks")
    campus.roll_back("access-1", commit)
    record_vlan(tmp_path, "team-a/access-1", "users")
    await view.add_all([source, *campus.list_objects()])
    for path in ("", "devices/team-a/access-1"):
        first = html.unescape(re.findall('class="command"><code>(.*?)</code>', await view.read(path))[0])
        assert (first.split()[:2], commit[:12] in first) == (["git", "revert"], True)
    with_subject = ("", "changes", "devices/team-a/access-1", f"commits/{commit}")
    for path in (*with_subject, "devices", "cabling", "search", "compare?from=access-1"):
        text = read_text(re.sub("<code>.*?</code>", "", await view.read(path)))
        assert (KUBERNETES_WORDS.findall(text), "Move the uplinks" in text) == ([], path in with_subject), path
    assert "IOSXEConfig access-1" in await view.read("devices/team-a/access-1/objects")


async def test_a_write_has_its_author_its_approver_and_its_pull_request(view, campus, tmp_path):
    project = ReviewedRepository.make(tmp_path)
    merge = project.merge()
    project.record(merge, "bob")
    root = project.harness.scenario.root
    record = {"policyDigest": DIGEST, "keySetDigest": DIGEST, "root": root.commit, "verifierVersion": "1"}
    source = with_status(
        a_source(trust={"root": {"commit": root.commit, "policyDigest": root.policy_digest}}),
        accepted={**record, "revision": merge, "at": MOMENT},
    )
    campus.roll_back("access-1", merge)
    vlans = {"vlan": {"vlans": [{"id": 10}]}}
    record_state(tmp_path / "history.git", vlans, device="team-a/access-1", trigger="Change", commit=merge)
    await view.add_all([source, *campus.list_objects()])

    page = await view.read("devices/team-a/access-1")
    assert [read_cells(page, label) for label in ("Author", "Approved by", "Pull request")] == [["ann"], ["bob"], ["7"]]
    assert "pull request 7 by ann, approved by bob" in read_text(page)


async def test_the_cabling_shows_each_state_and_the_waves_of_a_running_change(view, campus, tmp_path):
    source, commit = commit_campus(tmp_path, campus, subject="Move the uplinks")
    campus.start_change(commit, done=["access-1"], writing=["access-2"])
    campus.sync["spec"]["devicesAtOnce"] = 3
    await view.add_all([source, *campus.list_objects()])
    page = await view.read("cabling")
    marks = re.findall(r'id="device/team-a/(.*?)".*?class="node (\w+).*?class="wave"[^>]*>(.*?)<', page, re.DOTALL)
    assert sorted(marks) == [
        ("access-1", "True", "✓"),
        ("access-2", "Unknown", "now"),
        ("access-3", "Unknown", "+1"),
        ("access-4", "Unknown", "+1"),
        ("dist-1", "Unknown", "+2"),
    ]
    assert "Move the uplinks" in page
    assert sorted(re.findall('id="device/team-a/(.*?)"', await view.read("cabling?q=access-3"))) == [
        "access-3",
        "dist-1",
    ]
    view.server.script(verb="list", resource="syncs", count=99, fault=Fault.FORBIDDEN)
    assert sorted(re.findall(r'class="wave"[^>]*>(.*?)<', await view.read("cabling"))) == ["now", *"………", "✓"]


async def test_a_finished_change_has_no_waves_and_a_neighbor_is_known_by_its_host_name(view, campus):
    campus.start_change("c" * 40, done=list(campus.configs), writing=[])
    campus.configs["dist-1"]["spec"]["source"]["inline"]["system"] = {"hostname": "Building_A"}
    await view.add_all(json.loads(json.dumps(campus.list_objects()).replace("dist-1.example.net", "Building_A")))
    page = await view.read("cabling")
    assert ('id="waves"' in page, page.count('class="node True"'), "foreign" in page) == (False, 5, False)


async def test_the_search_finds_lines_and_names_the_devices_that_it_could_not_search(view, campus, tmp_path):
    await view.add_all(campus.list_objects())
    for device, name in (("access-1", "old-guests"), ("access-1", "users"), ("access-2", "guests")):
        record_vlan(tmp_path, f"team-a/{device}", name)
    page = await view.read("search?q=vlan+GUESTS")
    assert read_text(page.partition('id="matches">')[2]) == "access-2 vlan 10 name guests"
    assert re.findall("Not searched: (.*?)[.]", read_text(page)) == ["access-3, access-4, dist-1"]
    assert 'id="error"' in await view.read(f"search?q={'x' * 201}")


async def test_a_viewer_learns_nothing_of_a_device_whose_configuration_they_may_not_list(view, tmp_path):
    router = {**a_checked_config("router"), "kind": "IOSXRConfig"}
    router["spec"] = {"deviceRef": {"name": "router"}, "source": {"inline": {"hostname": "router"}}}
    await view.add_all([a_checked_config("sw1"), router])
    for device in ("team-a/sw1", "team-a/router", "team-b/sw1"):
        record_vlan(tmp_path, device, f"guests-of-{device.replace('/', '-')}")

    async def search():
        page = await view.read("search?q=guests")
        return re.findall(r"guests-of-([\w-]+)", page), re.findall(r"\d+", read_text(page.partition('"counts">')[2]))[
            :3
        ]

    assert await search() == (["team-a-router", "team-a-sw1"], ["2", "2", "2"])
    view.server.script(verb="list", resource="iosxrconfigs", count=99, fault=Fault.FORBIDDEN)
    assert await search() == (["team-a-sw1"], ["1", "1", "1"])
    for hidden in ("router", "team-a/router", "team-b/sw1", "../team-b/sw1", "*"):
        page = await view.read(f"compare?from=sw1&to={hidden}")
        assert ('id="error"' in page, "guests-of" in page) == (True, False), hidden
    view.server.script(verb="list", resource="iosxeconfigs", count=99, fault=Fault.FORBIDDEN)
    assert await search() == ([], [])


async def test_any_two_versions_are_compared_also_of_two_devices(view, campus, tmp_path):
    await view.add_all(campus.list_objects())
    first, second, third = (record_vlan(tmp_path, "team-a/access-1", name) for name in ("one", "two", "three"))
    other = record_vlan(tmp_path, "team-a/access-2", "other")
    for query, names in (
        ("from=team-a/access-1", ["two", "three"]),
        (f"from=access-1&to-version={second[:12]}", ["one", "two"]),
        (f"from=access-1&from-version={third}&to-version={first}", ["three", "one"]),
        ("from=access-1&to=access-2", ["three", "other"]),
        (f"from=access-2&to=access-1&to-version={first}", ["other", "one"]),
        ("from=access-2", []),
    ):
        page = await view.read(f"compare?{query}")
        expected = ["  vlan 10", f"-  name {names[0]}", f"+  name {names[1]}"] if names else []
        assert (read_lines(page, "diff"), 'id="error"' in page) == (expected, False), query
    for query in (f"from=access-1&from-version={other}", "from=access-3", "from=nobody"):
        page = await view.read(f"compare?{query}")
        assert ('id="error"' in page, 'id="difference"' in page) == (True, False), query


async def test_a_large_fleet_is_answered_during_a_reading_but_not_after_one_has_failed(view, campus, monkeypatch):
    configs = {"IOSXEConfig": {get_key(config): config for config in campus.configs.values()}}
    results, has_failed = asyncio.Queue(), asyncio.Event()

    async def fetch(*_, **__):
        if isinstance(result := await results.get(), Exception):
            has_failed.set()
            results.put_nowait(result)
            raise result
        return result

    monkeypatch.setattr(reader, "fetch_snapshot", fetch)
    monkeypatch.setattr(reader, "LARGE_FLEET", 5)
    monkeypatch.setattr(reader, "_LARGE_FLEET_MAX_AGE_S", float("inf"))
    cluster = ViewReader(view.client, OPTIONS)
    results.put_nowait(Snapshot(view.client.clock.wall(), configs))
    first = await cluster.read_state()
    assert await cluster.read_state() is first
    results.put_nowait(Unavailable("it is down"))
    await has_failed.wait()
    await asyncio.sleep(0)  # the callback of the failed reading
    with pytest.raises(Unavailable):
        await cluster.read_state()
    cluster.close()
