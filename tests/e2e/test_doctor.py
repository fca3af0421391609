"""`gitops-ctl doctor` on the system of `gitops-ctl demo`: healthy, and with one thing broken at a time."""

import asyncio
import base64
import json
from contextlib import AsyncExitStack

import pytest
import pytest_asyncio

from gitops_ctl.cli.main import run
from gitops_ctl.core.json_value import get_str
from gitops_ctl.kube import resources
from gitops_ctl.lab.demo.campus.environment import start_campus
from gitops_ctl.lab.demo.environment import DemoEnvironment
from gitops_ctl.server.cluster.control_plane import issue_kubeconfig
from gitops_ctl.workflows.doctor.cluster import check_cluster
from tests.support.api.documents import a_source, a_sync
from tests.support.cluster.campus_steps import CampusSteps

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(600), pytest.mark.asyncio(loop_scope="module")]

ADMISSION = "/apis/admissionregistration.k8s.io/v1"


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def demo(tmp_path_factory):
    async with AsyncExitStack() as stack:
        demo = await start_campus(DemoEnvironment(tmp_path_factory.mktemp("doctor"), stack, print))
        await CampusSteps(demo).configure()
        yield demo


async def run_doctor(kubeconfig, capsys, *options):
    capsys.readouterr()
    code = await asyncio.to_thread(run, ["doctor", "--kubeconfig", str(kubeconfig), *options])
    return code, capsys.readouterr().out


async def wait_for_subjects(demo, check, expected):
    async def is_found():
        findings = (await check_cluster(demo.client, namespace=""))[check]
        assert all(finding.fix for finding in findings)
        return {finding.subject: finding.outcome for finding in findings} == expected

    await demo.wait_until(f"{check} finds {expected}", is_found)


async def test_a_working_system_passes_every_check(demo, capsys):
    await wait_for_subjects(demo, "syncs", {})
    capsys.readouterr()
    code = await asyncio.to_thread(run, ["doctor", "--directory", str(demo.cluster.directory.path), "-o", "json"])
    checks = {check["name"]: check for check in json.loads(capsys.readouterr().out)["checks"]}
    assert {"processes", "certificates", "store", "secrets"} < checks.keys()
    # These two depend on the machine, and on how long the system has run.
    assert (code, [checks[name] for name in checks.keys() - {"disk", "encryption"} if checks[name]["findings"]]) == (
        0,
        [],
    )


async def test_a_bundle_has_statuses_events_and_logs_without_names_and_logins(demo, tmp_path):
    path, devices = tmp_path / "bundle.json", (await demo.client.list_all(resources.DEVICE.path("campus"))).items
    await asyncio.to_thread(run, ["doctor", "--directory", str(demo.cluster.directory.path), "--bundle", str(path)])
    text = path.read_text()
    bundle = json.loads(text)
    secret = await demo.client.get(resources.SECRET.path("campus", devices[0]["spec"]["credentialSecretRef"]["name"]))
    private = [base64.b64decode(secret["data"]["password"]).decode(), "campus"]
    private += [value for item in devices for value in (item["metadata"]["name"], item["spec"]["physicalIdentity"])]

    assert [value for value in private if value.lower() in text.lower()] == []
    assert bundle["gaps"] == []
    assert {"GitSource", "Sync", "CiscoDevice", "IOSXEConfig"} <= {item["kind"] for item in bundle["statuses"]}
    assert "Ready" in {item["type"] for obj in bundle["statuses"] for item in obj["status"].get("conditions", ())}
    assert bundle["events"]
    assert {log["of"]: log["lines"] for log in bundle["logs"]}["manager"]


async def test_a_check_without_permission_does_not_pass(demo, capsys):
    cluster = demo.cluster
    kubeconfig = issue_kubeconfig(
        cluster.directory, "guest", server=cluster.state.url, user="guest", clock=demo.client.clock
    )
    code, output = await run_doctor(kubeconfig, capsys, "-o", "json")
    outcomes = {check["name"]: check["outcome"] for check in json.loads(output)["checks"]}
    assert (code, outcomes["kubernetes"], outcomes["crds"], outcomes["secrets"]) == (1, "OK", "Unchecked", "Unchecked")


async def test_a_source_that_cannot_be_fetched_and_a_sync_without_an_account_are_named(demo):
    for resource, obj in (
        (resources.GIT_SOURCE, a_source(url="file:///nowhere")),
        (resources.SYNC, a_sync(serviceAccountName="nobody")),
    ):
        await demo.client.create(resource.path("campus"), {**obj, "metadata": {"name": "other"}})
    await wait_for_subjects(demo, "sources", {"GitSource/campus/other": "Problem"})
    await wait_for_subjects(demo, "syncs", {"Sync/campus/other": "Problem"})


async def test_devices_in_a_namespace_without_a_worker_are_named(demo):
    device = await demo.client.get(resources.DEVICE.path("campus", "access-a1"))
    spec = {**device["spec"], "physicalIdentity": "FOC0000A0AA"}
    await demo.client.create(resources.DEVICE.path("default"), {**device, "metadata": {"name": "stray"}, "spec": spec})
    await wait_for_subjects(demo, "workers", {"Namespace/default": "Problem"})
    await wait_for_subjects(demo, "secrets", {"CiscoDevice/default/stray": "Problem"})


async def test_a_login_without_a_host_key_is_named_and_never_shown(demo, capsys):
    device = await demo.client.get(resources.DEVICE.path("campus", "access-b1"))
    path = resources.SECRET.path("campus", get_str(device, "spec", "credentialSecretRef", "name"))
    await demo.client.patch_merge(path, {"data": {"known_hosts": None}, "stringData": {"password": "hunter2-4711"}})
    code, output = await run_doctor(demo.cluster.kubeconfig, capsys, "-n", "campus")
    assert (code, "CiscoDevice/campus/access-b1" in output, "stray" in output, "hunter2" in output) == (
        1,
        True,
        False,
        False,
    )


async def test_a_missing_crd_and_policies_that_do_not_hold_are_named(demo):
    client = demo.client
    await client.delete("/apis/apiextensions.k8s.io/v1/customresourcedefinitions/modeldeployments.gitops-ctl.dev")
    drop = [{"op": "remove", "path": "/spec/versions/0/schema/openAPIV3Schema/properties/status"}]
    await client.patch_json("/apis/apiextensions.k8s.io/v1/customresourcedefinitions/proposals.gitops-ctl.dev", drop)
    await wait_for_subjects(
        demo, "crds", {"modeldeployments.gitops-ctl.dev": "Warning", "proposals.gitops-ctl.dev": "Problem"}
    )
    await client.delete(f"{ADMISSION}/validatingadmissionpolicies/gitops-ctl-owner-marks")
    await client.patch_merge(
        f"{ADMISSION}/validatingadmissionpolicybindings/gitops-ctl-status-writers",
        {"spec": {"validationActions": ["Warn"]}},
    )
    await client.patch_merge(
        f"{ADMISSION}/validatingadmissionpolicies/gitops-ctl-device-nodes",
        {"spec": {"validations": [{"expression": "true"}]}},
    )
    names = ("gitops-ctl-owner-marks", "gitops-ctl-status-writers", "gitops-ctl-device-nodes")
    await wait_for_subjects(demo, "admission", dict.fromkeys(names, "Problem"))
