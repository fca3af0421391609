"""The pages of a network in Chromium, on the API server double: text stays text, and updates disturb no typing."""

import pytest

from gitops_ctl.api.names import ANNOTATION_MODEL, ANNOTATION_SITE
from gitops_ctl.kube import resources
from gitops_ctl.web import reader
from tests.doubles.apiserver.faults import Fault
from tests.support.api.documents import a_condition
from tests.support.devices.config.history import record_state
from tests.support.ui.browser import open_browser
from tests.support.ui.campus import STAR, Campus
from tests.support.ui.server import commit_campus, open_view
from tests.support.ui.view import check_page

pytestmark = [pytest.mark.slow, pytest.mark.timeout(600)]

MARKUP = "\"'></text></title></svg><img src=x onerror=alert(1)>&amp;"
NAMES = "[...document.querySelectorAll('#devices td:first-child b')].map(name => name.textContent).join(' ')"


@pytest.fixture
async def view(monkeypatch, tmp_path):
    monkeypatch.setattr(reader, "FRESH_S", 0)
    monkeypatch.setattr(reader, "GROUPS_WAIT_S", None)
    async with open_view(tmp_path) as opened:
        opened.server.script(verb="create", resource="deviceoperations", count=999, fault=Fault.FORBIDDEN)
        yield opened


@pytest.fixture
async def browser(view, tmp_path):
    async with open_browser(tmp_path / "browser") as opened:
        yield opened


async def test_what_a_device_or_a_commit_says_stays_text_on_every_page(view, browser, tmp_path):
    campus = Campus(STAR, now=view.now)
    source, commit = commit_campus(tmp_path, campus, subject=MARKUP)
    campus.start_change(commit, done=["access-1"], writing=["access-2"])
    for name in ("access-1", "access-2"):
        campus.devices[name]["metadata"]["annotations"] = {ANNOTATION_SITE: MARKUP, ANNOTATION_MODEL: "<b>C9300</b>"}
        seen = campus.devices[name]["status"]["healthObservation"]["network"]["neighbors"]
        seen.append({"identity": "cdp/2", "id": MARKUP, "interface": "<i>Gi1/0/1", "source": "cdp"})
    await view.add_all([source, *campus.list_objects()])
    for description in ("desk", MARKUP):
        port = {"type": "GigabitEthernet", "id": "1/0/1", "description": description}
        state = {"interfaces": {"ethernets": [port]}}
        record_state(tmp_path / "history.git", state, device="team-a/access-1", users=(MARKUP,))

    async def find(path, *selectors):
        if path is not None:
            await browser.open(f"{view.address}{path}")
        await check_page(browser, f"text-{await browser.evaluate('return location.pathname.split(`/`).pop()')}")
        return [any(MARKUP in text for text in await browser.read_texts(selector)) for selector in selectors]

    assert await find("devices", "td[data-label=Site]") == [True]
    assert await find("devices/team-a/access-1", "#neighbors td", ".facts dd", ".history pre") == [True] * 3
    assert await find("changes", "#commits .subject") == [True]
    assert await find("", "#activity .subject") == [True]
    assert await find("cabling", "#waves .subject") == [True]
    (neighbor,) = await browser.read_texts("svg .foreign title")
    assert neighbor == "text-title-svg-img-src-x-onerror-alert-amp: not managed"
    tags = await browser.evaluate("return [...new Set([...document.querySelectorAll('svg *')].map(e => e.tagName))]")
    assert set(tags) == {"g", "path", "a", "title", "rect", "text"}
    assert await find("compare?from=access-1", "#difference pre", "#compare option") == [True] * 2
    await browser.follow("Search")
    await browser.type("input[name=q]", f"{MARKUP}\n")
    await browser.wait_until("document.querySelector('#matches')")
    assert await find(None, "#matches pre") == [True]
    assert await browser.evaluate("return document.querySelector('input[name=q]').value") == MARKUP


async def test_an_update_keeps_the_search_text_the_focus_and_the_order(view, browser):
    await view.add_all(Campus(STAR, now=view.now).list_objects())

    async def fail(name):
        status = {"conditions": [a_condition(status="False", reason="DeviceUnreachable")]}
        await view.client.patch_merge(f"{resources.IOSXE_CONFIG.path('team-a', name)}/status", {"status": status})
        await browser.evaluate("document.onvisibilitychange()")  # the next update, without waiting for its time

    await browser.open(f"{view.address}devices?sort=-state")
    await browser.type("input[name=q]", "acces")
    await browser.wait_until(f"{NAMES} === 'access-1 access-2 access-3 access-4'")
    await browser.evaluate("window.field = document.activeElement; field.setSelectionRange(2, 2)")
    # A notice appears above the form, too.
    view.server.script(verb="list", resource="iosxrconfigs", count=999, fault=Fault.FORBIDDEN)
    await fail("access-1")
    await browser.wait_until(
        f"{NAMES} === 'access-2 access-3 access-4 access-1' && document.querySelector('#forbidden')"
    )
    kept = "return [document.activeElement === field, field.value, field.selectionStart, location.search]"
    assert await browser.evaluate(kept) == [True, "acces", 2, "?q=acces&sort=-state"]

    await browser.evaluate("window.link = document.querySelector('#devices td a'); link.focus()")
    await fail("access-2")
    await browser.wait_until(f"{NAMES} === 'access-3 access-4 access-1 access-2'")
    assert await browser.evaluate("return [document.activeElement === link, link.textContent]") == [True, "access-2"]
    await check_page(browser, "devices-updated")


async def test_a_search_recovers_from_an_outage_and_then_stops_reloading(view, browser, tmp_path):
    await view.add_all(Campus(STAR, now=view.now).list_objects())
    record_state(tmp_path / "history.git", {"vlan": {"vlans": [{"id": 10}]}}, device="team-a/access-1")
    async with view.server.stay_down():
        await browser.open(f"{view.address}search?q=vlan")
        assert await browser.read_texts("#error code") == ["gitops-ctl up"]
    await browser.evaluate("document.onvisibilitychange()")
    await browser.wait_until("document.querySelector('#matches') && !document.querySelector('[data-live]')")


async def test_another_switch_under_from_is_compared_with_itself(view, browser, tmp_path):
    await view.add_all(Campus(STAR, now=view.now).list_objects())
    for device in ("access-1", "access-2"):
        for name in (f"old-{device}", f"new-{device}"):
            state = {"vlan": {"vlans": [{"id": 10, "name": name}]}}
            record_state(tmp_path / "history.git", state, device=f"team-a/{device}")
    await browser.open(f"{view.address}compare?from=access-1")
    await browser.evaluate("document.getElementById('from').value = ''")
    await browser.type("#from", "access-2\n")
    await browser.wait_until("location.search.includes('access-2') && document.querySelector('#difference, #error')")
    changed = await browser.read_texts("#difference pre.removed, #difference pre.added")
    assert [line.split()[-1] for line in changed] == ["old-access-2", "new-access-2"]
