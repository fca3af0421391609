"""Grants of IOSXEConfigs on a real API server, from commits that real git signs. The test plays the network worker."""

import asyncio
import json
from contextlib import asynccontextmanager

import pytest
import yaml

from gitops_ctl.api.names import ANNOTATION_REQUESTED_AT, POLICY_PATH
from gitops_ctl.app.controllers import build_controllers, run_controllers
from gitops_ctl.app.metrics import measure_configs
from gitops_ctl.cli.commands.report import fetch_report_state, render_report
from gitops_ctl.cli.main import run
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.model.identity import mutation_lease_name
from gitops_ctl.devices.nodes.options import ManagedTopologyOptions
from gitops_ctl.kube.resources import SYNC
from gitops_ctl.kube.runtime.events import EventRecorder
from gitops_ctl.kube.telemetry.metrics import Metrics
from tests.support.api.documents import a_condition
from tests.support.cluster.controllers import ADMIN, PLATFORM, people, policy_text, product  # noqa: F401  a fixture
from tests.support.core.repository.forks import forked_children
from tests.support.devices.config.configs import DIGEST, a_config, a_plan, an_outcome
from tests.support.devices.nodes.admission_check import proven
from tests.support.devices.nodes.fake_workers import build_worker_report
from tests.support.devices.nodes.objects import NETWORK_ACCOUNT, device, policy_objects
from tests.support.runner.cli import run_cli
from tests.support.sync.harness import TIMING
from tests.support.waiting import until

pytestmark = [pytest.mark.cluster, pytest.mark.ci, pytest.mark.timeout(200), pytest.mark.exclusive("device nodes")]

HALL = "topology.cisco.vk/hall"
VERBS = '  - {paths: ["site/**"], verbs: [topology, enforce, secret, unconfirmed, mass-removal], roles: [platform-author-role]}\n'
WORKER_REPORT = {**build_worker_report("worker", DIGEST), "loadedAt": "2027-01-01T00:00:00Z"}
SECRET_REF = {"pointer": "/system/enable_secret", "name": "enable", "key": "secret"}


class Site:
    """A manager with devices that have NETCONF only."""

    def __init__(self, harness):
        self.harness, self.admin, self.namespace = harness, harness.admin, harness.namespace
        self.names = [f"{self.namespace}-{letter}" for letter in "abc"]

    def path(self, name):
        return f"/apis/config.cisco.vk/v1alpha1/namespaces/{self.namespace}/iosxeconfigs/{name}"

    def device_file(self, name, **spec):
        obj = device(name)
        metadata = {"name": name, "labels": {**obj["metadata"]["labels"], HALL: self.namespace}}
        document = {"apiVersion": obj["apiVersion"], "kind": obj["kind"], "metadata": metadata}
        return {f"site/devices/{name}.yaml": json.dumps({**document, "spec": {**obj["spec"], **spec}})}

    def config_files(self, *names, **members):
        return {f"site/{name}.yaml": json.dumps(a_config(name, driftPolicy="revert", **members)) for name in names}

    @asynccontextmanager
    async def running(self):
        events = EventRecorder(self.harness.manager, instance="tests")
        options = ManagedTopologyOptions(
            namespace=self.namespace, policy="fleet", worker_image="gitops-ctl:test", resync_s=1.0
        )
        rooms = self.harness.rooms = build_controllers(
            self.harness.manager,
            cache=self.harness.cache,
            events=events,
            require_leader=lambda: None,
            allow_file=True,
            namespace=self.namespace,
            timing=TIMING,
            devices=options,
        )
        rooms.domains.fleet.when_loaded(lambda fleet: setattr(fleet.devices, "verify_admission", proven))
        stopping = asyncio.Event()
        async with rooms.syncs, asyncio.TaskGroup() as tasks:
            sending = tasks.create_task(events.run())
            tasks.create_task(run_controllers(rooms, until=[tasks.create_task(stopping.wait())]))
            try:
                yield
            finally:
                stopping.set()
                sending.cancel()

    async def report(self, name, **status):
        """Write the status of a configuration. As with the real worker, its device then has a report too."""
        device_path = f"/apis/cisco.vk/v1alpha1/namespaces/{self.namespace}/ciscodevices/{name}"
        await self.until_found(device_path)
        await self.admin.patch_merge(device_path, {"status": {"workerReport": WORKER_REPORT}}, subresource="status")
        await self.admin.patch_merge(self.path(name), {"status": status}, subresource="status")

    async def until_grant(self, name, **desired):
        seen = {}

        async def is_there():
            obj = await self.admin.find(self.path(name)) or {}
            seen.clear()
            seen.update(obj.get("status", {}).get("grant", {}))
            return desired.items() <= seen.items()

        try:
            await until(is_there, timeout_s=30)
        except AssertionError:
            raise AssertionError(f"{name}: {seen}; {await self.harness.condition(sync='site')}") from None
        return seen

    async def until_event(self, reason):
        """Events are sent after the grant is stored, and a manager that stops drops those that wait."""
        path = f"/apis/events.k8s.io/v1/namespaces/{self.namespace}/events"
        await self.until_found(path, lambda events: any(event["reason"] == reason for event in events["items"]))

    async def until_found(self, path, holds=lambda _tree: True):
        async def is_there():
            obj = await self.admin.find(path)
            return obj is not None and holds(obj)

        await until(is_there, what=path)


@pytest.fixture
async def site(kube_admin, namespace, tmp_path, people):  # noqa: F811  the fixture
    with forked_children():
        async with product(kube_admin, kube_admin, namespace, tmp_path, keys=people) as harness:
            site = Site(harness)
            fleet = {"fleetSelector": {"matchLabels": {HALL: namespace}}}
            for obj in policy_objects(namespace, name="fleet", **fleet):
                await kube_admin.create(f"/api/v1/namespaces/{namespace}/configmaps", obj)
            harness.commit({POLICY_PATH: policy_text(people) + VERBS}, by=ADMIN)
            harness.commit({path: text for name in site.names for path, text in site.device_file(name).items()})
            await harness.source()
            await harness.sync()
            yield site
            devices = f"/apis/cisco.vk/v1alpha1/namespaces/{namespace}/ciscodevices"
            for name in site.names:
                await kube_admin.patch_merge(f"{devices}/{name}", {"metadata": {"finalizers": None}})
                for path in (f"{devices}/{name}", site.path(name), f"/api/v1/nodes/{name}"):
                    if await kube_admin.find(path):
                        await kube_admin.delete(path)


async def test_a_commit_goes_out_canary_first_and_stops_at_a_failure_across_a_restart(site, control_plane):
    a, b, c = site.names
    first = site.harness.commit(site.config_files(a, b, c))
    site.harness.commit({"README.md": "a later commit by somebody else"})
    async with site.running():
        for name, reason in ((a, "Canary"), (b, "CanaryPending"), (c, "CanaryPending")):
            await site.until_grant(name, reason="PlanPending")
            await site.report(name, plan=a_plan())
            await site.until_grant(name, reason=reason, commit=first, signer=PLATFORM)
        await site.until_event("Canary")
    await site.report(a, outcome=an_outcome("Applied"))
    async with site.running():
        await site.until_grant(b, state="Granted", reason="Admitted")
        await site.until_grant(c, state="Waiting", reason="BudgetExhausted")
        await site.report(b, outcome=an_outcome("RolledBack"))
        await site.until_grant(c, state="Halted", reason="CommitFailed")
        await site.until_event("CommitFailed")
        metrics = Metrics()
        measure_configs(metrics, site.harness.rooms.domains.fleet.loaded.configs)
        assert b'gitops_ctl_iosxe_config_grants{reason="Completed"} 1.0' in metrics.render()
        assert b'gitops_ctl_iosxe_configs{phase="Pending"} 3.0' in metrics.render()

        async def run(*arguments):
            return await run_cli(*arguments, "-n", site.namespace, "-o", "json", kubeconfig=control_plane.kubeconfig)

        status, explained = await run("status"), await run("explain", f"iosxeconfig/{c}")
        halted = next(item for item in status.json["items"] if item["name"] == c)
        assert (status.code, halted["ready"], halted["reason"]) == (1, "False", "CommitFailed")
        assert explained.json["configuration"]["grant"]["commit"] == first
        assert explained.json["owner"] == f"Sync/{site.namespace}/site"
        assert {"Canary", "CommitFailed"} <= {event["reason"] for event in (await run("events")).json["items"]}
        page = render_report(await fetch_report_state(site.admin, namespace=site.namespace))
        assert "CommitFailed" in page.partition("<h2>Device configurations</h2>")[2].partition("<h2>")[0]

        arguments = ("reconcile", f"iosxeconfig/{b}", "--wait", "-n", site.namespace)
        retry = asyncio.create_task(run_cli(*arguments, kubeconfig=control_plane.kubeconfig))
        await site.until_found(site.path(b), lambda obj: ANNOTATION_REQUESTED_AT in obj["metadata"]["annotations"])
        token = (await site.admin.get(site.path(b)))["metadata"]["annotations"][ANNOTATION_REQUESTED_AT]
        await site.report(b, lastHandledReconcileAt=token)
        assert (await retry).code == 0

        second = site.harness.push(site.config_files(b, c, vlan=20))
        await site.until_grant(c, generation=2, reason="PlanPending")
        await site.report(c, plan=a_plan(2))
        await site.until_grant(c, state="Granted", reason="Canary", commit=second)


async def test_a_halt_outlasts_its_cause_and_a_restart_until_a_consent_is_signed(site):
    a, b, c = site.names
    site.harness.commit(site.config_files(a, b, c))
    async with site.running():
        for name, reason in ((a, "Canary"), (b, "CanaryPending"), (c, "CanaryPending")):
            await site.until_grant(name, reason="PlanPending")
            await site.report(name, plan=a_plan())
            await site.until_grant(name, reason=reason)
        await site.report(a, outcome=an_outcome("RolledBack"))
        halt = dict(await site.until_grant(c, reason="CommitFailed"))["halt"]
        site.harness.push(site.config_files(a, vlan=20))
        await site.until_grant(a, generation=2, reason="PlanPending")
    consent = {"annotations": {"config.cisco.vk/allow-halted-change": halt["digest"]}}
    await site.admin.patch_merge(site.path(b), {"metadata": consent})
    await site.report(a, plan=a_plan(2), outcome=an_outcome("Applied", 2))
    async with site.running():
        await site.until_grant(a, reason="Completed", needsSlot=True)
        for name in (b, c):
            await site.until_grant(name, state="Halted", halt=halt)
        site.harness.push(site.config_files(c, metadata=consent), by=ADMIN)
        await site.until_grant(c, state="Granted", reason="Canary")
        await site.until_grant(b, state="Halted")

        await site.report(a, conditions=[a_condition(status="False", reason="SlotPending", observedGeneration=2)])
        await site.report(c, outcome=an_outcome("Applied"))
        assert not {"needsSlot", "halt"} & (await site.until_grant(b, reason="Admitted")).keys()
        await site.until_grant(a, reason="Completed", needsSlot=True)
        await site.report(b, outcome=an_outcome("Applied"))
        await site.until_grant(a, reason="Repair")
        rollouts = site.harness.rooms.domains.fleet.loaded.rollouts
        await until(lambda: rollouts._options.list_busy() == {NamespacedName(site.namespace, a)})
        await site.report(a, conditions=[a_condition(observedGeneration=2)])
        await until(lambda: rollouts._options.list_busy() == set())


async def test_a_canary_that_is_deleted_during_its_write_halts_the_others(site):
    a, b, _ = site.names
    site.harness.commit(site.config_files(a, b))
    async with site.running():
        for name, reason in ((a, "Canary"), (b, "CanaryPending")):
            await site.until_grant(name, reason="PlanPending")
            await site.report(name, plan=a_plan())
            await site.until_grant(name, reason=reason)
        await site.admin.patch_merge(site.harness.sync_path(), {"spec": {"suspend": True}})
        await site.harness.request(sync="site")
        await site.report(a, attempt="opaque")
        await site.admin.delete(site.path(a))
        assert (await site.until_grant(b, state="Halted"))["halt"]["reason"] == "DeletedDuringWrite"


async def test_only_git_gives_a_spec_a_secret_a_consent_or_an_opt_in_any_effect(site):
    a, b, _ = site.names
    inline = {"system": {"enable_secret": "(from secret)"}}
    declared = {"source": {"inline": inline}, "secretRefs": [SECRET_REF]}
    site.harness.commit(site.config_files(a, **declared))
    role = f"/apis/rbac.authorization.k8s.io/v1/namespaces/{site.namespace}/roles/{NETWORK_ACCOUNT}-secrets"
    async with site.running():
        await site.until_grant(a, reason="PlanPending", secrets=["enable"])
        await site.until_found(role, lambda obj: obj["rules"][0]["resourceNames"] == ["enable", "login"])
        await site.until_found(f"/apis/apps/v1/namespaces/{site.namespace}/deployments/{NETWORK_ACCOUNT}")
        leases = f"/apis/coordination.k8s.io/v1/namespaces/{site.namespace}/leases"
        await site.until_found(f"{leases}/{mutation_lease_name(site.namespace, a)}")

        consent = {"annotations": {"config.cisco.vk/allow-mass-removal": DIGEST}}
        device_path = f"/apis/cisco.vk/v1alpha1/namespaces/{site.namespace}/ciscodevices/{a}"
        await site.admin.patch_merge(site.path(a), {"metadata": consent})
        await site.admin.patch_merge(device_path, {"spec": {"allowUnconfirmedWrites": True}})
        await site.report(a, plan=a_plan(consentsNeeded=["MassRemoval"]))
        await site.until_grant(a, reason="ConsentRequired", consents=[], allowUnconfirmedWrites=False)
        opt_in = site.device_file(a, allowUnconfirmedWrites=True)
        site.harness.push({**site.config_files(a, metadata=consent, **declared), **opt_in})
        given = [{"type": "MassRemoval", "digest": DIGEST, "signer": PLATFORM}]
        await site.until_grant(a, reason="Canary", consents=given, allowUnconfirmedWrites=True)

        await site.admin.patch_merge(site.harness.sync_path(), {"spec": {"suspend": True}})
        await site.harness.request(sync="site")
        await site.admin.patch_merge(site.path(a), {"spec": {"secretRefs": [{**SECRET_REF, "name": "other"}]}})
        denied = await site.until_grant(a, generation=2, state="Denied", reason="NotDeclared", secrets=["enable"])
        assert "commit" not in denied
        await site.admin.create(site.path(""), a_config(b, driftPolicy="revert", secretRefs=[SECRET_REF]))
        await site.until_grant(b, state="Denied", reason="NotDeclared", secrets=[])


async def test_guarantee_10_a_broken_document_for_its_namespace_does_not_stop_a_device(site):
    a, _, _ = site.names
    namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": site.namespace}, "spec": "invalid"}
    site.harness.commit({"site/namespace.yaml": json.dumps(namespace), **site.config_files(a)})
    async with site.running():
        await site.until_grant(a, reason="PlanPending")


async def test_a_freeze_holds_an_applied_change_and_a_signed_consent_takes_a_new_one_through(site, tmp_path):
    a, b, _ = site.names
    site.harness.commit(site.config_files(a, b))
    async with site.running():
        await site.until_grant(b, reason="PlanPending")
        freeze = {"spec": {"windows": [{"kind": "Deny", "schedule": "0 * * * *", "duration": "2h"}]}}
        await site.admin.patch_merge(SYNC.path(site.namespace, "site"), freeze)
    async with site.running():
        await site.report(a, plan=a_plan())
        await site.until_grant(a, state="Waiting", reason="WindowClosed")

        ((path, text),) = site.config_files(b, vlan=20).items()
        (file := tmp_path / "urgent.yaml").write_text(yaml.safe_dump(json.loads(text)))
        assert await asyncio.to_thread(run, ["consent", "outside-window", str(file)]) == 2
        site.harness.push({path: text})
        site.harness.push({path: file.read_text()}, by=ADMIN)
        await site.until_grant(b, generation=2, reason="PlanPending")
        await site.report(b, plan=a_plan(2))
        await site.until_grant(b, state="Granted", reason="Canary")

        site.harness.push({path: file.read_text().replace("id: 20", "id: 30")})
        await site.until_grant(b, generation=3, reason="PlanPending")
        await site.report(b, plan=a_plan(3))
        await site.until_grant(b, generation=3, reason="WindowClosed")
