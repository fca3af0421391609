"""A browser follows the card of a Talos cluster through a migration that the card's own command starts."""

import shlex
from contextlib import AsyncExitStack

import pytest
import yaml

from gitops_ctl.lab.demo.cni.environment import start_cni
from gitops_ctl.lab.demo.cni.repository import CLUSTER, CLUSTER_FILE, NAMESPACE
from gitops_ctl.lab.demo.cni.scenario import MigrationScenario
from gitops_ctl.lab.demo.environment import DemoEnvironment
from gitops_ctl.lab.demo.repository import APPROVER
from gitops_ctl.lab.simulators.target_cluster import CiliumValues, deploy_cilium
from tests.support.ui.browser import open_browser
from tests.support.ui.view import check_page, run_view
from tests.support.waiting import until

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(900)]

CARD = f'[id="TalosCluster/{NAMESPACE}/{CLUSTER}"]'


async def wait_for_card(browser, expected):
    """Wait, without loading the page again, until each fact has its expected text. Return all facts."""
    seen = []

    async def read_if_shown():
        texts = await browser.read_texts(f"{CARD} .facts > *")
        facts = dict(zip(texts[::2], texts[1::2], strict=True))
        if facts not in seen:
            seen.append(facts)
            print(facts)
        return facts if all(text in facts.get(label, "") for label, text in expected.items()) else None

    return await until(read_if_shown, what=f"the card shows {expected}", timeout_s=120)


async def start_from_card(browser, demo):
    await browser.click(f"{CARD} summary")
    await check_page(browser, "cluster-before")
    script = "return [...document.querySelectorAll(arguments[0])].map(element => element.textContent)"
    fields, prepare, *rest = await browser.evaluate(script, f"{CARD} .start .command code")
    assert rest == ["gitops-ctl commit --push", "gitops-ctl follow"]

    demo.run_cli(*shlex.split(prepare)[1:], code=2, with_cluster=False)
    shown = yaml.safe_load(fields)
    written = yaml.safe_load((demo.git.checkout / CLUSTER_FILE).read_text())
    assert written["metadata"]["annotations"] == shown["metadata"]["annotations"]
    assert written["spec"]["cni"]["kubeProxy"] == shown["spec"]["cni"]["kubeProxy"]
    await demo.commit("Let Cilium serve the Services of north", author=APPROVER)


async def test_the_card_follows_a_migration_from_start_to_end_and_then_shows_drift(tmp_path):
    async with AsyncExitStack() as stack:
        demo = await start_cni(DemoEnvironment(tmp_path, stack, print), separate=False)
        scenario = MigrationScenario(demo)
        await demo.wait_until_applied()
        address = await stack.enter_async_context(run_view(kubeconfig=demo.cluster.kubeconfig, cwd=demo.git.checkout))
        browser = await stack.enter_async_context(open_browser(tmp_path / "browser"))
        await browser.open(address)
        await browser.follow("Cluster")
        await wait_for_card(browser, dict.fromkeys(("In Git", "In Cilium"), "enabled"))
        await start_from_card(browser, demo)

        waiting = {"In Git": "replaced", "Progress": "2-await-cni: running", "Pull request": "Open"}
        facts = await wait_for_card(browser, waiting)
        await check_page(browser, "cluster-waiting")
        url = (await demo.find_operation("replaced"))["status"]["pullRequest"]["url"]
        assert url in facts["Pull request"]
        assert await browser.read_texts(f"{CARD} .start, form[method=post]") == []

        await scenario.merge_values()
        await scenario.deploy_values("replaced")
        done = {"Operation": "Succeeded", "Progress": "7-probe-service: done", "Machines": "5 of 5 done"}
        facts = await wait_for_card(browser, done | dict.fromkeys(("On the machines", "In Cilium"), "replaced"))
        assert facts["Drift"] == "none reported"

        await deploy_cilium(demo.target.client, CiliumValues(roll_out_pods=True))
        await wait_for_card(browser, {"Drift": "KubeProxyDrift", "In Cilium": "enabled"})
        await check_page(browser, "cluster-drift")
        assert "gitops-ctl cni kube-proxy enabled --cluster north" in await browser.read_texts(f"{CARD} .start code")
