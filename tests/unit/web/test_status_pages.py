"""The rendered pages say what `status` and `search` say, also while the controller is down."""

import html
import re
from contextlib import AsyncExitStack
from unittest.mock import AsyncMock

import pytest

from gitops_ctl.api.names import ANNOTATION_PAUSES
from gitops_ctl.api.write_holds import Pause, encode_pauses
from gitops_ctl.cli.commands.status import fetch_status
from gitops_ctl.cli.config_status import format_enforcing
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.devices.config.wait_reasons import WAITS
from gitops_ctl.kube import resources
from gitops_ctl.kube.config import ClusterConfig
from gitops_ctl.web import reader
from gitops_ctl.web.server import ListenAddress, serve_team_view
from gitops_ctl.web.team import TeamSessions
from tests.doubles.apiserver.faults import Fault
from tests.support.api.documents import a_condition, a_source, with_status
from tests.support.devices.config.history import record_state
from tests.support.ui.campus import STAR, Campus, list_campus_cables
from tests.support.ui.server import OPTIONS, open_view, read_cells, read_lines

pytestmark = pytest.mark.ci


@pytest.fixture
async def view(monkeypatch, tmp_path):
    monkeypatch.setattr(reader, "FRESH_S", 0)
    async with open_view(tmp_path) as opened:
        # No worker answers here, so the history is read from its directory.
        opened.server.script(verb="create", resource="deviceoperations", count=999, fault=Fault.FORBIDDEN)
        yield opened


@pytest.fixture
def campus(view):
    return Campus(STAR, now=view.now)


def read_field(page, name):
    return html.unescape(re.search(f'<input [^>]*name="{name}" value="(.*?)"', page)[1])


def read_tasks(page):
    return re.findall(r'class="task.*?class="badge \w+">(\w+)<', page, re.DOTALL)


def record_community(directory, name):
    snmp = {"snmp_server": {"snmp_communities": [{"name": name, "permission": "ro"}]}}
    return record_state(directory / "history.git", snmp, device="team-a/access-1")


async def test_changes_by_hand_that_git_does_not_declare_need_a_person(view, campus):
    last = {"entry": "e" * 40, "at": "2026-01-02T03:04:05Z", "by": "night-shift"}
    campus.set_status("access-2", undeclaredChanges=2, lastUndeclaredChange=last)
    await view.add_all(campus.list_objects())
    for path in ("", "devices/team-a/access-2"):
        page = await view.read(path)
        assert (read_tasks(page), "2 changes" in page, "Nothing needs" in page) == (["UndeclaredChanges"], True, False)
        assert "<code>gitops-ctl nac history access-2 -n team-a " in page
        assert f"<code>gitops-ctl nac adopt access-2 --change {'e' * 12} -n team-a " in page
        assert (f'datetime="{last["at"]}"' in page, last["by"] in page) == (True, True)


async def test_a_paused_switch_is_not_shown_as_enforced_although_no_write_is_due(view, campus):
    pause = Pause(by="oncall", namespace="team-a", names=frozenset({"access-2", "access-3"}))
    campus.sync["metadata"]["annotations"] = {ANNOTATION_PAUSES: encode_pauses([pause])}
    campus.set_status("access-3", spec={"driftPolicy": "report"})
    await view.add_all(campus.list_objects())
    assert read_cells(await view.read("devices?sort=name"), "Enforcing") == ["yes", "paused", "no", "yes", "yes"]
    assert "gitops-ctl resume access-2 -n team-a" in await view.read("devices/team-a/access-2")
    assert "Enforcing <b>3 of 5 " in await view.read()
    rows, _ = await fetch_status(view.client, namespace="")
    assert list(filter(None, map(format_enforcing, rows))) == ["yes", "paused", "no", "yes", "yes"]

    await view.client.patch_merge(resources.SYNC.path("team-a", "fabric"), {"spec": {"suspend": True}})
    assert set(read_cells(await view.read("devices"), "Enforcing")) == {"paused", "no"}


async def test_each_switch_has_the_readiness_of_its_row_in_status(view, campus):
    drift = {"conditions": [a_condition(reason="DriftDetected")], "drift": {"total": 2}}
    campus.set_status("access-1", spec={"driftPolicy": "report"}, **drift)
    campus.set_status("access-2", spec={"acceptUnverified": ["/vlan"]})
    campus.set_status("access-3", unsaved=True)
    held = {
        "object": str(ObjectId("config.cisco.vk", "IOSXEConfig", "team-a", "access-4")),
        "reason": "Invalid",
        "message": "no",
        "since": view.now,
    }
    campus.sync["status"]["held"] = [held]
    stale = a_condition(type="ResolvedFilesStale", reason="ResolvedFilesStale")
    await view.add_all([with_status(a_source(), conditions=[a_condition(), stale]), *campus.list_objects()])

    page = await view.read("devices?sort=name")
    shown = re.findall(r'data-label="State".*?class="badge (\w+)">(\w+)<', page, re.DOTALL)
    rows, _ = await fetch_status(view.client, namespace="")
    assert [ready for ready, _ in shown] == [row["ready"] for row in rows if row["kind"] == "IOSXEConfig"]
    assert shown == [
        ("True", "DriftDetected"),
        ("True", "PartlyCompared"),
        ("Unknown", "NotSaved"),
        ("False", "Held"),
        ("True", "InSync"),
    ]
    assert read_tasks(page) == ["ResolvedFilesStale"]
    assert "Devices <b>2 of 5 " in await view.read()


async def test_switches_that_share_a_row_get_the_words_of_their_wait(view):
    campus = Campus(list_campus_cables(1, 3), now=view.now)
    campus.start_change("c" * 40, done=["access-1-1"], writing=[])
    await view.add_all(campus.list_objects())
    page = await view.read()
    assert (read_cells(page, "Name"), read_tasks(page)) == (["6 devices"], [])
    assert WAITS["BudgetExhausted"].words in read_cells(page, "Message")[0]


async def test_the_time_of_a_check_is_labelled_as_the_recorded_one(view, campus):
    await view.add_all(campus.list_objects())
    for path in ("devices", "devices/team-a/access-1"):
        page = await view.read(path)
        assert ("Check recorded" in page, 'id="checks"' in page, "Last check" in page) == (True, True, False)


@pytest.mark.parametrize("path", ["", "search?q=vlan", "compare"])
async def test_without_the_controller_a_page_says_since_when_and_recovers(view, campus, path):
    await view.add_all(campus.list_objects())
    before = from_rfc3339(view.now)
    await view.read(path)
    after = from_rfc3339(view.now)

    async with view.server.stay_down():
        pages = [await view.read(path, status=503) for _ in range(2)]
    (since,) = {re.search(r"since (\S+Z)", page)[1] for page in pages}
    assert before <= from_rfc3339(since) <= after
    assert ("<code>gitops-ctl up</code>" in pages[0], "data-live" in pages[0]) == (True, True)

    page = await view.read(path)
    assert ("since" in page.partition('id="error"')[2], "data-live" in page) == (False, not path)


async def test_without_the_controller_the_view_of_a_team_serves_the_same_page_and_its_script(view):
    sessions = TeamSessions(ClusterConfig(view.server.url), OPTIONS, clock=view.client.clock)
    async with AsyncExitStack() as stack:
        view.address = await stack.enter_async_context(serve_team_view(sessions, ListenAddress()))
        await stack.enter_async_context(view.server.stay_down())
        await view.read(status=401)
        view.http.headers["Authorization"] = "Bearer unchecked"
        page = await view.read("devices", status=503)
        assert ("gitops-ctl up" in page, "data-live" in page, view.server.url in page) == (True, True, False)
        assert "keepCurrent" in await view.read("live.js")


async def test_a_form_keeps_a_text_that_looks_like_a_secret(view, campus, tmp_path):
    await view.add_all(campus.list_objects())
    record_community(tmp_path, "first-community")
    for path in ("search", "devices"):
        page = await view.read(f'{path}?q=snmp-server community RO "><b>')
        assert (read_field(page, "q"), '"><b>"' in page) == ('snmp-server community RO "><b>', False)


async def test_a_search_without_a_match_has_the_note_about_defaults(view, campus, tmp_path):
    await view.add_all(campus.list_objects())
    record_community(tmp_path, "first-community")
    pages = [await view.read(f"search?q={text}") for text in ("no-such-line", "snmp-server")]
    assert ["a default" in page for page in pages] == [True, False]


async def test_a_changed_secret_shows_as_two_fingerprints(view, campus, tmp_path):
    await view.add_all(campus.list_objects())
    for name in ("first-community", "second-community"):
        record_community(tmp_path, name)
    for path in ("compare?from=access-1", "devices/team-a/access-1"):
        page = await view.read(path)
        lines = [line for line in read_lines(page, "diff") if "community" in line]
        fingerprints = set(re.findall("masked-[0-9a-f]{12}", " ".join(lines)))
        assert ([line[0] for line in lines], len(fingerprints), "d-community" in page) == (["-", "+"], 2, False)


async def test_to_stays_empty_while_one_switch_is_compared_with_itself(view, campus, tmp_path):
    await view.add_all(campus.list_objects())
    record_community(tmp_path, "first-community")
    record_state(tmp_path / "history.git", {}, device="team-a/access-2")
    for query, names in (
        ("from=team-a/access-1", ["access-1", ""]),
        ("from=access-1&to=access-1", ["access-1", ""]),
        ("from=access-1&to=access-2", ["access-1", "access-2"]),
    ):
        page = await view.read(f"compare?{query}")
        assert [read_field(page, name) for name in ("from", "to")] == names


async def test_the_form_keeps_only_a_version_that_was_asked_for(view, campus, tmp_path):
    await view.add_all(campus.list_objects())
    first, second = (record_community(tmp_path, name)[:12] for name in ("first-community", "second-community"))
    for query, kept in (("", []), (f"&from-version={first}", [first]), (f"&to-version={second}", [second])):
        page = await view.read(f"compare?from=access-1{query}")
        assert re.findall(r'value="(\w+)" selected', page) == kept
        assert re.findall(r'">([-+]) only in (\S+) of ', page) == [("-", "access-1"), ("+", "access-1")]


async def test_only_a_page_that_updates_itself_warns_of_a_stopped_manager(view, campus, monkeypatch):
    monkeypatch.setattr(reader, "fetch_manager_hint", AsyncMock(return_value="no manager is running"))
    await view.add_all(campus.list_objects())
    pages = [await view.read(path) for path in ("", "devices", "search", "compare")]
    assert ['id="manager"' in page for page in pages] == ["data-live" in page for page in pages]
    assert 'id="manager"' in pages[0]


async def test_an_unknown_address_gets_a_page_with_the_tabs(view, campus):
    await view.add_all(campus.list_objects())
    for path in ("switches", "devices/", "devices/team-a"):
        page = await view.read(path, status=404)
        assert ('id="error"' in page, '/devices">Devices' in page, "data-live" in page) == (True, True, False)
