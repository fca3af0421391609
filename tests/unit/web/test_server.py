"""The server of `ui` against the API server double: who gets an answer, what it reads, and how it fails."""

import html
import json
import re
import socket

import pytest
from yarl import URL

from gitops_ctl.cli.main import run
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.kube import resources
from gitops_ctl.web import page_request, reader
from gitops_ctl.web.commit_progress import explain_reason
from gitops_ctl.web.page_request import PAGE_SIZE
from gitops_ctl.web.server import serve_view
from tests.doubles.apiserver.faults import Fault
from tests.support.api.documents import a_condition, a_source, a_sync, an_entry, an_inventory, with_status
from tests.support.api.network_controllers import a_full_controller_config
from tests.support.api.proposals import a_full_proposal
from tests.support.devices.config.configs import DIGEST, MOMENT, a_checked_config, a_config, a_full_config, an_outcome
from tests.support.devices.config.history import record_state
from tests.support.trust.scenario import TrustScenario, usual_team
from tests.support.ui.server import OPTIONS, TOKEN, open_view, read_cells, read_lines

pytestmark = pytest.mark.ci


@pytest.fixture
async def view(monkeypatch, tmp_path):
    monkeypatch.setattr(reader, "FRESH_S", 0)
    async with open_view(tmp_path) as opened:
        yield opened


async def test_only_a_read_with_the_token_and_a_loopback_name_is_answered(view):
    origin = str(URL(view.address).origin())
    assert URL(view.address).host == "127.0.0.1"
    requests = {
        ("GET", f"/{TOKEN}/", "127.0.0.1"): 200,
        ("GET", f"/{TOKEN}/style.css", "localhost:9000"): 200,
        ("GET", f"/{TOKEN}", "[::1]:9000"): 302,
        ("GET", "/", "localhost"): 403,
        ("GET", "/style.css", "localhost"): 403,
        ("GET", f"/{TOKEN[:-1]}/", "localhost"): 403,
        ("GET", f"/{TOKEN}0/", "localhost"): 403,
        ("GET", "/%FF%C3%A9/", "localhost"): 403,
        ("GET", f"/{TOKEN}/", "rebound.example.net:9000"): 421,
        ("GET", f"/{TOKEN}/", "localhost.example.net"): 421,
        ("GET", f"/{TOKEN}/", "localhost:1@example.net"): 421,
        ("GET", f"/{TOKEN}/../templating.py", "localhost"): 404,
        ("GET", f"/{TOKEN}/report.html", "localhost"): 404,
        ("POST", f"/{TOKEN}/", "localhost"): 405,
    }
    for (method, path, host), status in requests.items():
        url = URL(origin + path, encoded=True)
        async with view.http.request(method, url, headers={"Host": host}, allow_redirects=False) as response:
            assert response.status == status, (method, path, host)
            assert response.headers["Content-Security-Policy"].startswith("default-src 'none';")
            assert "unsafe" not in response.headers["Content-Security-Policy"]
            assert (response.headers["Referrer-Policy"], response.headers["Cache-Control"]) == (
                "no-referrer",
                "no-store",
            )
            assert status in (200, 302, 404) or TOKEN not in await response.text()


async def test_pages_only_read_and_share_one_reading(view, monkeypatch):
    await view.add(resources.GIT_SOURCE, a_source())
    await view.add(resources.NETWORK_CONTROLLER_CONFIG, a_full_controller_config())
    view.server.api.audit.clear()
    await view.read()
    monkeypatch.setattr(reader, "FRESH_S", 3600)
    for path in (
        "sources",
        "sources/team-a/network",
        "syncs",
        "devices",
        "changes",
        "cabling",
        "search",
        "compare",
        "rollouts",
        "proposals",
    ):
        await view.read(path)
    assert a_full_controller_config()["status"]["drift"][0]["resource"] in await view.read("controllers")
    audit = view.server.api.audit
    assert {entry.verb for entry in audit} == {"get", "list"}
    assert sum(entry.resource == "gitsources" for entry in audit) == 1


async def test_a_command_reaches_the_cluster_that_the_page_shows(view):
    await view.add(resources.SYNC, a_sync(suspend=True))
    command = "gitops-ctl resume gsync/fabric -n team-a --kubeconfig &#39;/etc/site a.kubeconfig&#39; --context north"
    assert f"<code>{command}</code>" in await view.read()


async def test_a_kind_that_may_not_be_listed_is_named_and_one_that_is_not_installed_is_not(view):
    view.server.script(verb="list", resource="syncs", count=99, fault=Fault.FORBIDDEN)
    assert re.findall(r"may not list <b>(.*)</b>", await view.read()) == ["syncs"]
    assert 'id="forbidden"' in await view.read("syncs/team-a/fabric", status=403)
    assert 'id="forbidden"' not in await view.read("cluster")


async def test_a_failed_reading_is_a_page_that_keeps_reloading(view):
    fault = view.server.script(verb="list", resource="syncs", count=99, fault=Fault.SERVER_ERROR, code=501)
    page = await view.read(status=502)
    assert 'id="error"' in page
    assert "data-live" in page
    view.server.faults.entries.remove(fault)
    assert 'id="error"' not in await view.read()


async def test_only_an_https_address_becomes_a_link_and_credentials_are_redacted(view):
    for name, url in (("a", "javascript:alert(1)"), ("b", "https://git.example.net/pulls/7")):
        proposal = a_full_proposal()
        proposal["metadata"]["name"], proposal["status"]["url"] = name, url
        proposal["status"]["conditions"][0]["message"] = "cannot reach https://bot:hunter2-4711@git.example.net"
        await view.add(resources.PROPOSAL, proposal)
    page = await view.read("proposals")
    assert set(re.findall(r'href="([^/][^"]*)"', page)) == {"https://git.example.net/pulls/7"}
    assert "javascript:alert(1)" in page
    assert "hunter2" not in page


async def test_a_configuration_without_a_device_has_a_page_without_its_pending_attempt(view):
    config = a_full_config()
    config["status"]["attempt"] = "confirms-the-commit"
    await view.add(resources.IOSXE_CONFIG, config)
    (link,) = set(re.findall(rf'href="/{TOKEN}/(devices/[^"]+)"', await view.read("devices")))
    page = await view.read(link)
    assert f'href="/{TOKEN}/commits/{config["status"]["history"][0]["commit"]}"' in page
    assert "confirms-the-commit" not in page


async def test_the_page_of_a_device_has_its_history_as_text(view, tmp_path):
    await view.add(resources.IOSXE_CONFIG, a_checked_config())
    (link,) = set(re.findall(rf'href="/{TOKEN}/(devices/[^"]+)"', await view.read("devices")))
    for name in ("users", "<i>"):
        state = {"vlan": {"vlans": [{"id": 10, "name": name}]}}
        record_state(tmp_path / "history.git", state, device=link.removeprefix("devices/"), users=("<b>",))
    section = (await view.read(link)).partition('<section class="history">')[2].partition("</section>")[0]
    assert read_lines(section, "diff") == ["  vlan 10", "-  name users", "+  name <i>"]
    assert ("&lt;b&gt;" in section, "<b>" in section, "<i>" in section) == (True, False, False)


async def add_history(view, path):
    """Add a source with a commit that rolled back on one of two devices, and with a rejected commit above it."""

    def commit(name, by):
        source = {"inline": {"vlan": {"vlans": [{"id": 30, "name": name}]}}}
        files = {f"clusters/{device}.yaml": json.dumps(a_config(device, source=source)) for device in ("sw1", "sw2")}
        return scenario.repo.commit(files, signer=usual_team()[by], message=f"<b>{name}</b>")

    scenario = TrustScenario.begin(path, usual_team().policy())
    _, failed, rejected = commit("users", "ann"), commit("guests", "ann"), commit("<i>", "eve")
    refused = scenario.verify().refused
    root = {"commit": scenario.root.commit, "policyDigest": scenario.root.policy_digest}
    record = {"policyDigest": DIGEST, "keySetDigest": DIGEST, "root": root["commit"], "verifierVersion": "1"}
    cause = {name: getattr(refused, name) for name in ("commit", "reason", "person", "path", "verb", "rule", "cause")}
    source = with_status(
        a_source(trust={"root": root}),
        accepted={**record, "revision": failed, "at": MOMENT},
        observed={"revision": rejected, "at": MOMENT},
        rejected={**cause, "recoverCommand": refused.recover_command},
        conditions=[a_condition(status="False", reason=refused.reason, message=refused.message)],
    )
    await view.add(resources.GIT_SOURCE, source)
    lost = {**an_outcome("RolledBack"), "reason": "ManagementPathLost"}
    for name, state, reason, status in (
        ("sw1", "Granted", "RetryAllowed", {"outcome": lost, "history": [{**lost, "commit": failed}]}),
        ("sw2", "Halted", "CommitFailed", {}),
    ):
        grant = {"generation": 1, "state": state, "reason": reason, "commit": failed}
        await view.add(resources.IOSXE_CONFIG, a_checked_config(name, grant=grant, **status))
    return failed, rejected


@pytest.mark.slow
async def test_a_commit_shows_what_it_changed_and_how_far_it_got(view, tmp_path):
    failed, _ = await add_history(view, tmp_path / "repo")
    page = await view.read(f"commits/{failed[:8]}")
    assert [read_cells(page, label) for label in ("Device", "Stage")] == [["sw1", "sw2"], ["RolledBack", "Halted"]]
    assert [cell.partition(":")[0] for cell in read_cells(page, "Why")] == ["ManagementPathLost", "CommitFailed"]
    assert read_lines(page, "data") == ["~ vlan.vlans[id=30].name: users -> guests"]
    assert read_lines(page, "commands") == ["vlan 30", " name guests"]
    assert "<b>guests" not in page
    for path in (f"commits/{failed}", "sources/team-a/network", "changes", ""):
        text = await view.read(path)
        assert re.findall(r'badge (\w+)">(1 RolledBack|1 Halted)', text) == [
            ("False", "1 RolledBack"),
            ("False", "1 Halted"),
        ]
    assert 'badge True">Accepted' not in page
    (write,) = read_cells(await view.read("devices/team-a/sw1"), "Result")
    assert write == f"RolledBack ManagementPathLost {explain_reason('ManagementPathLost')}"
    for unknown in ("f" * 40, "HEAD", failed[:2]):
        await view.read(f"commits/{unknown}", status=404)


@pytest.mark.slow
async def test_a_rejected_commit_shows_its_changes_and_who_lacks_which_role(view, tmp_path):
    _, rejected = await add_history(view, tmp_path / "repo")
    assert f'href="/{TOKEN}/commits/{rejected}"' in await view.read()
    page = await view.read(f"commits/{rejected}")
    assert read_cells(page, "Stage") == ["NotApplied"] * 2
    assert read_lines(page, "data") == ["~ vlan.vlans[id=30].name: guests -> <i>"]
    assert "<i>" not in page
    assert "eve lacks the role author" in page
    assert f"Undo <code>{rejected[:12]}</code>" in page


@pytest.mark.slow
async def test_a_commit_without_a_checkout_still_shows_how_far_it_got(view, tmp_path):
    failed, _ = await add_history(view, tmp_path / "elsewhere")
    page = await view.read(f"commits/{failed}")
    assert read_cells(page, "Stage") == ["RolledBack", "Halted"]
    assert 'id="checkout"' in page


@pytest.mark.slow
async def test_a_device_shows_its_pending_change_and_intended_configuration_with_secrets_by_name(view):
    users = [
        {"name": "admin", "secret_encryption": 0, "secret": "hunter2-4711"},
        {"name": "ops", "secret_encryption": 9, "secret": "(from secret)"},
        {"name": "old", "secret_encryption": 9, "secret": "(on device)"},
    ]
    inline = {"vlan": {"vlans": [{"id": 30, "name": "guests"}]}, "aaa": {"usernames": users}}
    refs = [{"pointer": "/aaa/usernames/1/secret", "name": "logins", "key": "OPS"}]
    entry = {"operation": "update", "pointer": "/vlan/vlans/0/name", "path": "/vlan/vlan-list[id=30]/name"}
    drift = {"total": 1, "entries": [{**entry, "desired": "guests", "observed": "lab"}]}
    spec = {"source": {"inline": inline}, "secretRefs": refs, "cli": [{"name": "snmp", "content": "community hunter2"}]}
    await view.add(resources.IOSXE_CONFIG, a_checked_config(spec=spec, drift=drift))
    page = await view.read("devices/team-a/access-1")
    assert read_lines(page, "data")[-1] == "~ vlan.vlans[id=30].name: lab -> guests"
    assert read_lines(page, "commands") == ["vlan 30", " name guests"]
    intended = page.partition('class="intended"')[2]
    assert "<secret" not in page
    assert {html.unescape(line) for line in re.findall(">(username .*)</pre>", intended)} == {
        "username admin secret 0 [redacted]",
        "username ops secret 9 <secret logins/OPS>",
        "username old secret 9 (on device)",
    }
    assert "hunter2" not in page


@pytest.mark.slow
async def test_a_router_is_shown_in_the_keys_of_the_data_alone(view):
    entry = {"operation": "update", "pointer": "/hostname", "path": "/hostname/system-network-name"}
    drift = {"total": 1, "entries": [{**entry, "desired": "core", "observed": "lab"}]}
    config = a_checked_config(spec={"source": {"inline": {"hostname": "core"}}}, drift=drift, deviceRelease="24.4.2")
    config["spec"].pop("modelSource")
    await view.add(resources.IOSXR_CONFIG, {**config, "kind": "IOSXRConfig"})
    page = await view.read("devices/team-a/access-1")
    assert (read_lines(page, "data")[-1], read_lines(page, "commands")) == ("~ hostname: lab -> core", [])
    assert ">hostname: core</pre>" in page.partition('class="intended"')[2]
    assert "IOS commands" not in page


async def test_the_order_of_devices_holds_across_pages_and_filters(view, monkeypatch):
    monkeypatch.setattr(page_request, "PAGE_SIZE", 2)
    for name in ("sw1", "sw2", "sw10", "core"):
        await view.add(resources.IOSXE_CONFIG, a_checked_config(name))
    page = await view.read("devices?sort=-name&q=sw")
    (query,) = re.findall(r'rel="next" href="([^"]+)"', page)
    assert read_cells(page + await view.read(f"devices{html.unescape(query)}"), "Device") == ["sw10", "sw2", "sw1"]


@pytest.mark.slow
async def test_a_large_sync_reads_only_the_objects_of_one_page(view):
    await view.add(resources.SYNC, a_sync())
    for shard, count in enumerate((PAGE_SIZE, 2)):
        entries = [an_entry(name=f"item-{shard}-{number}") for number in range(count)]
        await view.add(resources.INVENTORY, an_inventory(name=f"fabric-{shard}", shard=shard, entries=entries))
    await view.add(resources.CONFIG_MAP, {"metadata": {"name": "item-1-0"}})
    view.server.api.audit.clear()
    page = await view.read("syncs/team-a/fabric?page=2")
    assert re.findall(r">(Current|NotFound|Unknown)<", page) == ["Current", "NotFound"]
    assert [entry.name for entry in view.server.api.audit if entry.resource == "configmaps"] == ["item-1-0", "item-1-1"]
    for query, rows in (("page=x", PAGE_SIZE), ("page=77", 2), ("q=ITEM-1-1", 1), ("q=%00", 0)):
        assert (await view.read(f"syncs/team-a/fabric?{query}")).count('data-label="Object"') == rows


@pytest.mark.slow
async def test_health_follows_the_checks_of_the_sync_and_the_permissions_of_the_user(view):
    check = {"kind": "ConfigMap", "failed": "object.data.state == 'broken'", "current": "true"}
    await view.add(resources.SYNC, a_sync(healthChecks=[check]))
    await view.add(resources.INVENTORY, an_inventory(entries=[an_entry(), an_entry(kind="Secret")]))
    await view.add(resources.CONFIG_MAP, {"metadata": {"name": "settings"}, "data": {"state": "broken"}})
    view.server.script(verb="get", resource="secrets", fault=Fault.FORBIDDEN)
    assert re.findall(r">(Current|Failed|Unknown)<", await view.read("syncs/team-a/fabric")) == ["Failed", "Unknown"]


async def test_a_port_in_use_is_one_clear_error(view):
    with socket.create_server(("127.0.0.1", 0)) as taken, pytest.raises(Refused) as error:
        async with serve_view(view.client, OPTIONS, port=taken.getsockname()[1], token=TOKEN):
            pass
    assert error.value.code is ErrorCode.USAGE


def test_a_directory_that_is_no_checkout_is_refused_before_anything_is_read(tmp_path, capsys):
    assert run(["ui", "-C", str(tmp_path)]) == 1
    assert str(tmp_path) in capsys.readouterr().err
