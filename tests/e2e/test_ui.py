"""The pages of `gitops-ctl ui` in Chromium, on the system of `gitops-ctl demo`. The last test changes that system."""

import shlex
import ssl
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack
from dataclasses import dataclass
from pathlib import Path
from xml.sax.saxutils import escape

import aiohttp
import pytest
import pytest_asyncio
import yaml

from gitops_ctl.api.names import ANNOTATION_REQUESTED_AT
from gitops_ctl.cli.commands.report import fetch_report_state, render_report
from gitops_ctl.core.json_value import get_int, get_str
from gitops_ctl.kube import resources
from gitops_ctl.lab.demo.campus.environment import CampusDriver, start_campus
from gitops_ctl.lab.demo.environment import DemoEnvironment
from gitops_ctl.lab.demo.repository import NETWORK, PLATFORM, build_apply_rule
from gitops_ctl.server.certificates import CertificateAuthority
from gitops_ctl.server.cluster.control_plane import issue_kubeconfig
from gitops_ctl.workflows.bootstrap.rbac import ServiceAccountRef, build_grant
from tests.support.cluster.campus_steps import CampusSteps
from tests.support.ui.browser import Browser, open_browser
from tests.support.ui.oidc import run_oidc_proxy
from tests.support.ui.view import check_page, run_view

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(600), pytest.mark.asyncio(loop_scope="module")]

IN_SUBJECT = "<script>alert(1)</script><img src=x onerror=alert(2)> {{ 7*7 }}"
IN_BODY = "</pre></details><iframe src=javascript:alert(3)></iframe> \u202egnp.exe"
IN_GIT = "</td><svg onload=alert(4)>"
ON_DEVICE = "\"'><img src=x onerror=alert(5)>&amp;"
SECRETS = {"in Git": "Z2l0LXZhbHVlLTQ3MTE=", "live": "bGl2ZS12YWx1ZS00NzEy"}
SITE = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "site", "namespace": "campus"}}
LOGIN = {**SITE, "kind": "Secret"}


@dataclass(frozen=True)
class System:
    """The demo with a drifted switch, two drifted objects and a rejected commit, and a browser for its view."""

    demo: CampusDriver
    browser: Browser
    address: str
    accepted: str
    rejected: str


async def request_reconcile(demo: CampusDriver, resource: resources.Resource, name: str) -> None:
    request = {"metadata": {"annotations": {ANNOTATION_REQUESTED_AT: demo.client.clock.wall().isoformat()}}}
    await demo.client.patch_merge(resource.path("campus", name), request, manager="tests")


async def cause_drift(demo: CampusDriver) -> None:
    rule = build_apply_rule("", "configmaps", "secrets", also=("list",))
    await demo.cluster.apply(build_grant("site", [rule], to=ServiceAccountRef("campus", "applier"), namespace="campus"))
    await demo.client.patch_merge(
        resources.SYNC.path("campus", "campus"), {"spec": {"drift": "Report"}}, manager="tests"
    )
    documents = [{**SITE, "data": {"contact": "noc"}}, {**LOGIN, "data": {"community": SECRETS["in Git"]}}]
    demo.repository.write("clusters/campus/site.yaml", yaml.safe_dump_all(documents))
    demo.git.commit("Add the site's contact", author=PLATFORM)
    demo.repository.replace("network/data/devices.nac.yaml", {"building: B": f"building: '{IN_GIT}'"})
    demo.repository.replace("clusters/campus/configs/access-b1.yaml", {"driftPolicy: revert": "driftPolicy: report"})
    demo.run_cli("nac", "resolve", "network", "--write", "clusters/campus/configs", with_cluster=False)
    uplink = (
        f"<TenGigabitEthernet><name>1/1/1</name><description>{escape(ON_DEVICE)}</description></TenGigabitEthernet>"
    )
    await demo.commit(f"Rename building B {IN_SUBJECT}\n\n{IN_BODY}", author=NETWORK)
    await demo.wait_until_applied()
    demo.switches["access-b1"].edit(f"<interface>{uplink}</interface>")
    demo.switches["access-b1"].save()
    await request_reconcile(demo, resources.IOSXE_CONFIG, "access-b1")
    for resource, data in (
        (resources.CONFIG_MAP, {"contact": ON_DEVICE}),
        (resources.SECRET, {"community": SECRETS["live"]}),
    ):
        await demo.client.patch_merge(resource.path("campus", "site"), {"data": data}, manager="kubectl-edit")
    await request_reconcile(demo, resources.SYNC, "campus")

    async def is_reported() -> bool:
        is_on_device = "alert(5)" in str((await demo.list_configs())["access-b1"]["status"].get("drift"))
        return is_on_device and get_int(await demo.get_sync(), "status", "counts", "drifted") == 2

    await demo.wait_until("the drift is reported", is_reported)


async def push_rejected_commit(demo: CampusDriver) -> str:
    demo.repository.replace("network/data/access.nac.yaml", {"name: voice": "name: servers"})
    commit = await demo.commit(f"Use VLAN 20 for servers {IN_SUBJECT}", author=PLATFORM)

    async def is_rejected() -> bool:
        return get_str(await demo.get_source(), "status", "rejected", "commit") == commit

    await demo.wait_until("the commit is rejected", is_rejected)
    return commit


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def system(tmp_path_factory: pytest.TempPathFactory) -> AsyncIterator[System]:
    home = tmp_path_factory.mktemp("ui")
    async with AsyncExitStack() as stack:
        demo = await start_campus(DemoEnvironment(home, stack, print))
        await CampusSteps(demo).configure()
        await cause_drift(demo)
        accepted, rejected = demo.head(), await push_rejected_commit(demo)
        address = await stack.enter_async_context(run_view(kubeconfig=demo.cluster.kubeconfig, cwd=demo.git.checkout))
        yield System(demo, await stack.enter_async_context(open_browser(home / "browser")), address, accepted, rejected)


async def test_the_overview_puts_the_failure_first_and_gives_each_wait_its_command(system: System) -> None:
    browser = system.browser
    await browser.open(system.address)
    await check_page(browser, "overview")
    assert await browser.read_texts(".task .badge") == ["PathNotAuthorised", "Drifted", "DriftDetected"]
    assert await browser.read_texts(".task .command code") == [
        f"gitops-ctl recover revert {system.accepted}",
        f"gitops-ctl recover ratify {system.accepted}",
        "gitops-ctl diff campus -n campus",
        "gitops-ctl nac diff --observed --device access-b1 -n campus",
        "gitops-ctl commit --enforce access-b1",
    ]
    assert await browser.read_texts(".tiles b") == ["2 of 3 in sync", "2 of 3 enforced", "0 of 1 ready", "1 of 1 ready"]
    await browser.send_devtools(
        "Browser.grantPermissions", permissions=["clipboardReadWrite", "clipboardSanitizedWrite"]
    )
    await browser.click(".command button")
    await browser.wait_until("navigator.clipboard.readText()")
    assert (
        await browser.evaluate("return navigator.clipboard.readText()")
        == f"gitops-ctl recover revert {system.accepted}"
    )


async def test_a_source_lists_signers_and_verdicts_and_a_hostile_commit_message_stays_text(system: System) -> None:
    browser = system.browser
    await browser.open(f"{system.address}sources")
    await check_page(browser, "sources")
    assert [row["Accepted"] for row in await browser.read_rows("main")] == [system.accepted[:12]]
    await browser.follow("campus/campus")
    await browser.click("#commits summary")
    await check_page(browser, "source")
    rows = await browser.read_rows("#commits")
    assert [(row["Verdict"], row["Signer"]) for row in rows] == [
        ("PathNotAuthorised", PLATFORM),
        *(("Accepted", signer) for signer in (NETWORK, PLATFORM, NETWORK, PLATFORM)),
        ("Root", ""),
    ]
    assert (await browser.read_texts("#commits code"))[:2] == [system.rejected[:12], system.accepted[:12]]
    subjects = await browser.read_texts("#commits .subject")
    assert subjects[:2] == [f"Use VLAN 20 for servers {IN_SUBJECT}", f"Rename building B {IN_SUBJECT}"]
    assert await browser.read_texts("#commits pre") == [IN_BODY.replace("\u202e", "\\u202e")]


async def test_a_sync_lists_health_and_drift_and_its_diff_shows_no_secret_value(system: System) -> None:
    browser = system.browser
    await browser.open(f"{system.address}syncs")
    await check_page(browser, "syncs")
    assert [row["Objects"] for row in await browser.read_rows("main")] == ["9 2 drifted"]
    await browser.follow("campus/campus")
    await check_page(browser, "sync")
    rows = await browser.read_rows("#objects")
    assert len(rows) == 9
    assert [(row["Object"], row["Health"], row["Drift"], row["File"]) for row in rows[:2]] == [
        ("ConfigMap/campus/site", "Current", "Changed by kubectl-edit /data/contact", "clusters/campus/site.yaml"),
        ("Secret/campus/site", "Current", "Changed by kubectl-edit /data/community", "clusters/campus/site.yaml"),
    ]
    before = await system.demo.client.get(resources.CONFIG_MAP.path("campus", "site"))
    await browser.follow("Compare Kubernetes objects")
    await check_page(browser, "diff")
    assert await browser.read_texts("#counts") == ["2 change, 7 same"]
    contact, community = await browser.read_texts(".diff")
    assert contact == f"/data/contact: {ON_DEVICE!r} -> 'noc'"
    assert community.startswith("/data/community: ")
    page = await browser.evaluate("return document.documentElement.outerHTML")
    assert [value for value in (*SECRETS.values(), "value-471") if value in page] == []
    assert await system.demo.client.get(resources.CONFIG_MAP.path("campus", "site")) == before


async def test_the_device_table_sorts_and_filters_and_has_the_readiness_of_status(system: System) -> None:
    browser = system.browser
    await browser.open(f"{system.address}devices")
    await check_page(browser, "devices")
    rows = await browser.read_rows("#devices")
    assert [(row["Device"].split()[0], row["State"], row["Reachable"], row["Release"]) for row in rows] == [
        ("access-b1", "DriftDetected", "yes", "17.15"),
        ("access-a1", "InSync", "yes", "17.12"),
        ("access-c1", "InSync", "yes", "17.15"),
    ]
    # Drift under `report` leaves a switch ready.
    assert await browser.read_texts("#devices .True") == ["DriftDetected", "InSync", "InSync"]
    await browser.follow("Release")
    assert await browser.read_texts("#devices td:first-child b") == ["access-a1", "access-b1", "access-c1"]
    assert [(row["Enforcing"], row["Site"]) for row in rows] == [
        ("no", "north / b"),
        ("yes", "north / a"),
        ("yes", "north / c"),
    ]
    await browser.wait_until("document.querySelector('td[data-label=Group]')?.textContent === 'access'")
    await browser.type("input[name=q]", "north 17.12\n")
    await browser.wait_until("location.search.includes('q=') && document.querySelectorAll('tbody tr').length === 1")
    await browser.follow("access-a1")
    await check_page(browser, "device-healthy")
    assert await browser.read_texts("h1 .True, main .Unknown, main .False, .pending") == ["InSync"]


async def test_a_device_shows_its_drift_in_the_keys_of_the_data_and_a_hostile_value_stays_text(system: System) -> None:
    browser = system.browser
    await browser.open(f"{system.address}devices/campus/access-b1")
    await check_page(browser, "device")
    (line,) = [line for line in await browser.read_texts(".pending .data pre") if "alert(5)" in line]
    assert line.startswith("~ interfaces.ethernets[")
    assert line.endswith(f"-> uplink of building {IN_GIT}")
    assert "interface TenGigabitEthernet1/1/1" in await browser.read_texts(".pending .commands pre")
    assert "hostname access-b1" in await browser.read_texts(".intended pre")
    (write,) = await browser.read_rows(".writes")
    assert (write["Result"], write["Author"]) == ("Applied", NETWORK)
    await browser.click(".writes .subject")
    await check_page(browser, "commit")
    assert [row["Stage"] for row in await browser.read_rows("#progress")] == ["Applied"] * 3


async def test_a_rejected_commit_has_a_page_with_what_it_would_change(system: System) -> None:
    browser = system.browser
    await browser.open(system.address)
    await browser.click(".task .subject")
    await check_page(browser, "commit-rejected")
    assert await browser.read_texts("h1 .subject") == [f"Use VLAN 20 for servers {IN_SUBJECT}"]
    assert f"{PLATFORM} lacks the role network" in (await browser.read_texts(".task p"))[0]
    assert await browser.read_texts("#files code") == ["network/data/access.nac.yaml"]


@pytest.mark.parametrize(
    ("path", "status"),
    [("rollouts", 200), ("proposals", 200), ("cluster", 200), ("syncs/campus/%3Cimg%20src=x%3E", 404)],
)
async def test_a_page_without_objects_is_a_whole_page(system: System, path: str, status: int) -> None:
    await system.browser.open(f"{system.address}{path}")
    await check_page(system.browser, f"empty-{path.partition('/')[0]}", status=status)
    assert len(await system.browser.read_texts("main section")) == 1


async def test_the_policy_forbids_inline_styles_and_markup_from_strings(system: System) -> None:
    browser = system.browser
    await browser.open(f"{system.address}cluster")
    attempt = """
        const heading = document.querySelector('h1');
        heading.setAttribute('style', 'display: none');
        try { heading.innerHTML = '<b onclick="alert(6)">injected</b>'; } catch (error) { var refusal = error.name; }
        return [getComputedStyle(heading).display, refusal];"""
    assert await browser.evaluate(attempt) == ["block", "TypeError"]
    assert any("style-src" in line for line in await browser.take_console())


async def test_a_diff_can_be_made_as_the_account_of_the_sync(system: System, tmp_path: Path) -> None:
    demo, browser = system.demo, system.browser
    options = ("--as-sync", "-C", str(demo.git.checkout))
    async with run_view(*options, kubeconfig=demo.cluster.kubeconfig, cwd=tmp_path) as address:
        await browser.open(f"{address}syncs/campus/campus/diff")
        assert await browser.read_texts("#counts") == ["2 change, 7 same"]


async def test_the_report_has_the_same_style_in_one_file(system: System, tmp_path: Path) -> None:
    browser, file = system.browser, tmp_path / "report.html"
    look = "return [getComputedStyle(document.querySelector('section')).borderRadius, document.querySelector('dl').innerText]"
    await browser.open(f"{system.address}sources/campus/campus")
    expected = await browser.evaluate(look)
    file.write_text(render_report(await fetch_report_state(system.demo.client, namespace="")))
    await browser.open(file.as_uri())
    assert await browser.evaluate(look) == expected
    assert await browser.take_console() == []


async def test_a_user_who_may_list_only_two_kinds_is_told_what_is_left_out(system: System, tmp_path: Path) -> None:
    browser, cluster = system.browser, system.demo.cluster
    rule = {"apiGroups": [resources.SYNC.gvk.group], "resources": ["gitsources", "syncs"], "verbs": ["get", "list"]}
    await cluster.apply(build_grant("viewer", [rule], to=ServiceAccountRef("campus", "viewer"), namespace="campus"))
    user = "system:serviceaccount:campus:viewer"
    kubeconfig = issue_kubeconfig(
        cluster.directory, "viewer", server=cluster.state.url, user=user, clock=cluster.client.clock
    )
    async with run_view("-n", "campus", kubeconfig=kubeconfig, cwd=tmp_path) as address:
        await browser.open(address)
        await check_page(browser, "overview-forbidden")
        (kinds,) = await browser.read_texts("#forbidden b")
        assert {"ciscodevices", "iosxeconfigs", "proposals"} <= set(kinds.split(", "))
        assert await browser.read_texts(".task .badge") == ["PathNotAuthorised", "Drifted"]
        await browser.open(f"{address}devices/campus/access-b1")
        await check_page(browser, "device-forbidden", status=403)
        assert await browser.read_texts("#forbidden b") == ["ciscodevices, iosxeconfigs, iosxrconfigs, deviceconfigs"]
        await browser.open(f"{address}syncs/campus/campus")
        assert await browser.read_texts("#inventory b") == ["inventories"]
        assert len(await browser.read_rows("#objects")) == 2
        await browser.open(f"{address}sources/campus/campus")
        await check_page(browser, "source-without-checkout")
        assert await browser.read_texts("#checkout code") == ["gitops-ctl ui", "-C DIRECTORY"]
        assert [row["Verdict"] for row in await browser.read_rows("#commits")] == ["PathNotAuthorised", "Accepted"]
    await browser.wait_until("!document.getElementById('stale').hidden")
    await browser.open("about:blank")
    await browser.take_console()


async def issue_token(system: System, name: str, *kinds: resources.Resource) -> str:
    rules = [{"apiGroups": [kind.gvk.group], "resources": [kind.plural], "verbs": ["list"]} for kind in kinds]
    client, account = system.demo.client, resources.SERVICE_ACCOUNT.path("campus", name)
    await client.create(resources.SERVICE_ACCOUNT.path("campus"), {"metadata": {"name": name}})
    await system.demo.cluster.apply(build_grant(name, rules, to=ServiceAccountRef("campus", name), namespace="campus"))
    return get_str(await client.create(f"{account}/token", {"spec": {}}), "status", "token")


async def test_a_team_sees_what_each_token_may_read_and_never_what_the_kubeconfig_may(
    system: System, tmp_path: Path
) -> None:
    demo, browser = system.demo, system.browser
    devices, syncs = (
        await issue_token(system, "noc", resources.DEVICE),
        await issue_token(system, "platform", resources.SYNC),
    )
    authority = CertificateAuthority(tmp_path, "ca", clock=demo.client.clock)
    certificate, key = authority.issue_server("view")
    tls = ssl.create_default_context(cafile=authority.certificate_path)
    options = ("--team", "-n", "campus", "--tls-cert", str(certificate), "--tls-key", str(key))
    async with (
        run_view(*options, kubeconfig=demo.cluster.kubeconfig, cwd=demo.git.checkout) as address,
        aiohttp.ClientSession(connector=aiohttp.TCPConnector(ssl=tls)) as http,
    ):

        async def read(token: str, method: str = "GET") -> tuple[int, bool]:
            headers = {"Authorization": f"Bearer {token}"} if token else {}
            async with http.request(method, f"{address}devices", headers=headers) as response:
                assert (response.status == 401) == ("WWW-Authenticate" in response.headers)
                return response.status, "access-b1" in await response.text()

        assert [await read(token) for token in (devices, syncs, "", "wrong")] == [
            (200, True),
            (200, False),
            (401, False),
            (401, False),
        ]
        assert await read(devices, "POST") == (405, False)
        await demo.client.delete(resources.SERVICE_ACCOUNT.path("campus", "noc"))

        async def is_revoked() -> bool:
            return await read(devices) == (401, False)

        await demo.wait_until("the token is revoked", is_revoked)
        await browser.send_devtools("Security.setIgnoreCertificateErrors", ignore=True)
        await browser.open(address.replace("://", f"://someone:{syncs}@"))
        await browser.open(address)
        await check_page(browser, "overview-team")
        assert (await browser.read_texts(".scope"))[0].startswith("system:serviceaccount:campus:platform at ")
        assert await browser.read_texts(".task .command code") == ["gitops-ctl diff campus -n campus"]
        await browser.open("about:blank")
    await browser.take_console()


async def test_oauth2_proxy_signs_a_person_in_and_keeps_the_token_to_itself(system: System, tmp_path: Path) -> None:
    token = await issue_token(system, "web-view", resources.DEVICE)
    async with (
        run_view("--team", "-n", "campus", kubeconfig=system.demo.cluster.kubeconfig, cwd=tmp_path) as view,
        run_oidc_proxy(view, token=token) as address,
        aiohttp.ClientSession(cookie_jar=aiohttp.CookieJar(unsafe=True)) as http,
    ):
        async with http.get(f"{address}devices", allow_redirects=False) as response:
            assert (response.status, "/authorize?" in response.headers["Location"]) == (302, True)
        async with http.get(f"{address}devices") as response:
            page = await response.text()
            assert (response.status, "access-b1" in page) == (200, True)
            assert token not in f"{page}{[hop.headers for hop in (*response.history, response)]}"


async def test_the_shown_command_clears_the_rejection_and_the_open_page_follows(system: System) -> None:
    browser, git = system.browser, system.demo.git
    await browser.open(f"{system.address}sources/campus/campus")
    await browser.click("#commits summary")
    await browser.evaluate("window.link = document.querySelector('nav a:last-child'); link.focus()")
    command = (await browser.read_texts(".command code"))[0]
    person = git.person(NETWORK)
    settings = {
        "user.name": person.name,
        "user.email": person.email,
        "user.signingKey": person.key,
        "gpg.format": "ssh",
    }
    for name, value in settings.items():
        git.run("config", name, str(value))
    system.demo.run_cli(*shlex.split(command)[1:], "--yes", with_cluster=False)
    await system.demo.push()
    await browser.wait_until("document.querySelector('h1 .badge').textContent === 'Succeeded'")
    assert [row["Verdict"] for row in await browser.read_rows("#commits")][:3] == ["Accepted", "Skipped", "Accepted"]
    assert await browser.read_texts(".task") == []
    assert await browser.evaluate("return document.activeElement === window.link"), "what is unchanged stays"
    assert await browser.evaluate("return document.querySelectorAll('details[open]').length") == 1
    await check_page(browser, "source-recovered")
