"""A software rollout on a real API server, with only the chart's permissions.

Covers what only a real server shows: transition rules and defaults on every write, field ownership, RBAC, and the audit
log of a waiting rollout.
"""

import asyncio
import contextlib
import json
import secrets
from collections.abc import AsyncIterator
from typing import Any

import pytest

from gitops_ctl.api.names import DEVICE_RECORDS, SYSTEM_NAMESPACE
from gitops_ctl.app.fleet_view import ManagedFleet
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.json_value import get_str
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.policy.evaluate import FleetPolicy
from gitops_ctl.devices.nodes import admission_check
from gitops_ctl.devices.nodes.controller import ManagedTopologyController
from gitops_ctl.devices.nodes.options import ManagedTopologyOptions
from gitops_ctl.devices.upgrades.controller import RolloutController, RolloutOptions
from gitops_ctl.devices.upgrades.intervals import RolloutIntervals
from gitops_ctl.devices.upgrades.ledger.bootstrap import bind_policy
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.config import load_cluster
from gitops_ctl.trust.provenance import AcceptedRevisions
from tests.support.cluster.control_plane import AuditLog, ControlPlaneHandle
from tests.support.cluster.rbac import Permission, denied, needs_of, of_the_manager, rights_of, unused
from tests.support.devices.nodes.fake_workers import FakeDeviceWorkers
from tests.support.devices.nodes.objects import APP_ACCOUNT, POLICY, REGION, ZONE, device, policy_objects
from tests.support.devices.upgrades.fake_workers import FakeUpgradeWorkers
from tests.support.devices.upgrades.harness import COHORT, FAMILY, document
from tests.support.devices.upgrades.revision import RolloutInGit
from tests.support.sync.harness import TIMING, install_crds
from tests.support.waiting import until
from tools.render_install import chart_objects

pytestmark = [pytest.mark.cluster, pytest.mark.slow, pytest.mark.timeout(400), pytest.mark.exclusive("device nodes")]

HALL = f"{names.TOPOLOGY}hall"
POLICY_NAME = "topology-policy"
AGENT = "rollout-rooms"
OWN = ("/iosxesoftware", "/configmaps", "/proposals")
"""Objects that only the rollout controller writes. Device evidence is renewed continuously."""
RBAC = "/apis/rbac.authorization.k8s.io/v1"


class Site:
    """A device and a rollout over it, in a namespace of its own, with both rooms and all workers at work."""

    def __init__(self, admin: KubeClient, namespace: str) -> None:
        self.admin, self.namespace = admin, namespace
        self.name = f"hall-{secrets.token_hex(4)}"
        self.devices = f"/apis/cisco.vk/v1alpha1/namespaces/{namespace}/ciscodevices"
        self.rollouts = f"/apis/ops.cisco.vk/v1alpha1/namespaces/{namespace}/iosxesoftwarerollouts"
        self.revisions = AcceptedRevisions()
        self.entitled: list[str] = []
        self.added: set[Permission] = set()
        obj = document(canaries=(f"{self.name}-1",))
        obj["metadata"]["namespace"] = namespace
        obj["spec"]["plan"]["targets"]["selector"] = {"matchLabels": {HALL: self.name}}
        obj["spec"]["plan"]["health"]["maxObservationAgeSeconds"] = 30
        self.git = RolloutInGit(self.revisions, obj)

    async def entitle(self) -> None:
        """Give the rooms' user what the chart gives the manager, under names of this test."""
        values = {
            "enabled": True,
            "namespaces": [self.namespace],
            "fleetPolicy": POLICY_NAME,
            "ledger": POLICY["ledgerName"],
            "quarantine": False,  # the controllers of this test run without it
        }
        user = {"apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": self.name}
        always = of_the_manager(chart_objects())
        for obj in of_the_manager(chart_objects({"managedTopology": values})):
            if obj in always and obj["metadata"]["name"] != "gitops-ctl-manager":
                continue
            if obj["metadata"]["name"] == "gitops-ctl-device-configuration":
                continue  # a rollout has to do without it
            own: Any = json.loads(json.dumps(obj))
            scope = ""
            if own["metadata"].get("namespace") in (SYSTEM_NAMESPACE, self.namespace):
                own["metadata"]["namespace"] = self.namespace
                scope = f"/namespaces/{self.namespace}"
            else:
                if "namespace" in own["metadata"]:
                    scope = f"/namespaces/{own['metadata']['namespace']}"
                own["metadata"]["name"] += f"-{self.name}"
                if "roleRef" in own:
                    own["roleRef"]["name"] += f"-{self.name}"
            self.entitled.append(f"{RBAC}{scope}/{own['kind'].lower()}s/{own['metadata']['name']}")
            if obj not in always:
                self.added |= rights_of([own])
            if "subjects" in own:
                own["subjects"] = [user]
            await self.admin.create(f"{RBAC}{scope}/{own['kind'].lower()}s", own)
            if "roleRef" in own:
                await self._until_bound(own)

    async def _until_bound(self, binding: Any) -> None:
        """The authoriser learns of a role a moment after it was stored; rooms that ask earlier would see 403."""
        namespace = binding["metadata"].get("namespace", "")
        scope = f"/namespaces/{namespace}" if binding["roleRef"]["kind"] == "Role" else ""
        role: Any = await self.admin.get(
            f"{RBAC}{scope}/{binding['roleRef']['kind'].lower()}s/{binding['roleRef']['name']}"
        )
        for rule in role["rules"]:
            asked = {
                "namespace": namespace,
                "verb": rule["verbs"][0],
                "group": rule["apiGroups"][0],
                "resource": rule["resources"][0].partition("/")[0],
                "subresource": rule["resources"][0].partition("/")[2],
                "name": rule.get("resourceNames", [""])[0],
            }
            await until(lambda asked=asked: self._may(asked), what=f"the authoriser knows of {asked}")

    async def _may(self, asked: Any) -> bool:
        review: Any = {
            "apiVersion": "authorization.k8s.io/v1",
            "kind": "SubjectAccessReview",
            "spec": {"user": self.name, "resourceAttributes": asked},
        }
        response: Any = await self.admin.create("/apis/authorization.k8s.io/v1/subjectaccessreviews", review)
        return bool(response["status"]["allowed"])

    async def prepare(self) -> None:
        """The policy, a Secret, and the device with a heartbeat Lease that an earlier kubelet left."""
        maps = f"/api/v1/namespaces/{self.namespace}/configmaps"
        selector = {"matchLabels": {HALL: self.name}}
        fast = {"fleetSelector": selector, "healthFreshnessSeconds": 30}
        for obj in policy_objects(self.namespace, name=POLICY_NAME, **fast):
            await self.admin.create(maps, obj)
        secret: Any = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "login"}, "stringData": {"user": "x"}}
        await self.admin.create(f"/api/v1/namespaces/{self.namespace}/secrets", secret)
        name = f"{self.name}-1"
        labels = {HALL: self.name, REGION: "north", ZONE: "hall-1", COHORT: "c9300", FAMILY: "cat9k"}
        metadata: Any = {"name": name, "namespace": self.namespace, "labels": labels}
        left: Any = {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"name": name}}
        await self.admin.create("/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases", left)
        await self.admin.create(self.devices, {**device(name), "metadata": metadata, "status": {}})

    @contextlib.asynccontextmanager
    async def working(self, control_plane: ControlPlaneHandle) -> AsyncIterator[Site]:
        config = await load_cluster(control_plane.kubeconfig, allow_exec=False)
        self.audit = AuditLog(control_plane.audit)
        limited = await load_cluster(control_plane.kubeconfig_for(self.name), allow_exec=False)
        async with (
            KubeClient(limited, component=AGENT, clock=SystemClock()) as client,
            KubeClient(config, component="workers", clock=SystemClock()) as workers,
        ):
            managed, rolling = self._rooms(client)
            planes = FakeDeviceWorkers(workers, namespace=self.namespace, has_controllers=True)
            upgrades = FakeUpgradeWorkers(workers, namespace=self.namespace)
            rooms = [asyncio.create_task(controller.run()) for controller in (managed, rolling)]
            others = [asyncio.create_task(item.run(every_s=0.3)) for item in (planes, upgrades)]
            try:
                yield self
            finally:
                managed.stop()
                rolling.stop()
                for task in others:
                    task.cancel()
                await asyncio.gather(*rooms, *others, return_exceptions=True)

    def _rooms(self, client: KubeClient) -> tuple[ManagedTopologyController, RolloutController]:
        async def bound(namespace: str, name: str) -> FleetPolicy:
            return (await bind_policy(client, namespace=namespace, name=name)).record.policy

        options = ManagedTopologyOptions(
            namespace=self.namespace, policy=POLICY_NAME, worker_image="gitops-ctl:test", resync_s=1.0
        )
        managed = ManagedTopologyController(client, bind=bound, options=options, timing=TIMING)
        rolling = RolloutController(
            client,
            revisions=self.revisions,
            read=self.git.read,
            read_file=lambda _revision, _path: self.git.data,
            fleet_source=ManagedFleet(managed.caches, options),
            options=RolloutOptions(
                namespace=self.namespace,
                policy=POLICY_NAME,
                intervals=RolloutIntervals(resync_s=1.0, planning_retry_s=0.5),
                require_leader=managed.require_writable,
                timing=TIMING,
            ),
        )
        return managed, rolling

    async def status(self) -> Any:
        result: Any = await self.admin.find(f"{self.rollouts}/spring") or {}
        return result.get("status", {})

    async def reaches(self, phase: str) -> Any:
        async def is_there() -> bool:
            return bool((await self.status()).get("phase") == phase)

        try:
            await until(is_there, what=f"phase {phase}", timeout_s=120.0)
        except AssertionError as error:
            raise AssertionError(f"{error}: {(await self.status()).get('targets')}") from None
        return await self.status()

    async def proposal(self) -> Any:
        path = f"/apis/gitops-ctl.dev/v1alpha1/namespaces/{self.namespace}/proposals/spring-approval"
        return await self.admin.find(path) or {}


@pytest.fixture
def lenient_proof(monkeypatch: pytest.MonkeyPatch) -> None:
    """The proof of admission reads all that it reads and objects to nothing: the policies are not on this server."""
    monkeypatch.setattr(admission_check, "build_probes", lambda _namespace: ())
    for check in ("check_policy", "check_binding", "check_role"):
        monkeypatch.setattr(admission_check, check, lambda *_given, **_named: "")


@pytest.fixture
async def site(
    kube_admin: KubeClient, control_plane: ControlPlaneHandle, namespace: str, lenient_proof: None
) -> AsyncIterator[Site]:
    await install_crds(kube_admin)
    result = Site(kube_admin, namespace)
    await result.entitle()
    await result.prepare()
    async with result.working(control_plane):
        yield result
    for path in result.entitled:
        await kube_admin.delete(path)


async def test_a_rollout_lives_from_its_request_to_its_success_under_the_shipped_rights(
    site: Site, audit_log: AuditLog
) -> None:
    site.git.accept()
    await site.git.apply(site.admin)
    plan_hash = (await site.reaches("AwaitingApproval"))["frozenPlan"]["hash"]

    async def is_proposed() -> bool:
        return bool((await site.proposal()).get("spec", {}).get("changes"))

    await until(is_proposed, what="the approval is proposed", timeout_s=60.0)
    await _writes_nothing(audit_log)

    site.git.tree["spec"]["approval"] = {"planHash": plan_hash}
    site.git.who["/spec/approval"] = ("approve", "change-approver")
    site.git.accept()
    await site.git.apply(site.admin)
    status = await site.reaches("Succeeded")
    assert {item["phase"] for item in status["targets"]} == {"Succeeded"}
    assert not (await site.proposal())["spec"].get("changes")

    upgrades = f"/apis/ops.cisco.vk/v1alpha1/namespaces/{site.namespace}/iosxesoftwareupgrades"
    await site.admin.delete(f"{site.rollouts}/spring")

    async def is_gone() -> bool:
        return await site.admin.find(f"{site.rollouts}/spring") is None

    await until(is_gone, what="the rollout is gone", timeout_s=60.0)
    for upgrade in (await site.admin.list_all(upgrades)).items:
        await site.admin.delete(f"{upgrades}/{get_str(upgrade, 'metadata', 'name')}")

    async def are_gone() -> bool:
        return not (await site.admin.list_all(upgrades)).items

    await until(are_gone, what="its upgrades are let go", timeout_s=60.0)
    await _has_used_every_right_once_the_device_is_gone(site)


async def _has_used_every_right_once_the_device_is_gone(site: Site) -> None:
    """No audit log shows `bind` or `host`, which only authorizers ask for.

    tests/unit/chart/test_rollout_rights.py holds `bind` to exactly the roles that the manager binds, and
    tests/cluster/devices/test_app_hosting.py fails without `host`. The records of the switches belong to the controller
    of configurations, which does not run here; test_config_admission.py has them.
    """
    roles: Any = (await site.admin.list_all(f"{RBAC}/namespaces/{site.namespace}/roles")).items
    # Whoever writes a Role needs every right that it gives.
    passed_on = rights_of(role for role in roles if role["metadata"]["name"].endswith("-secrets"))
    await site.admin.delete(f"{site.devices}/{site.name}-1")
    share = [right for right in site.added if right.verb not in ("bind", "host") and right.name != DEVICE_RECORDS]

    async def is_cleared() -> bool:
        return await site.admin.find(f"/api/v1/namespaces/{site.namespace}/serviceaccounts/{APP_ACCOUNT}") is None

    await until(is_cleared, what="the accounts of the workers are gone", timeout_s=60.0)
    entries = site.audit.entries(user=site.name)
    assert unused(share, [*needs_of(entries), *passed_on]) == []
    # Others' devices live in namespaces that the chart was not told of.
    reported = ("", site.namespace, "kube-node-lease")
    assert denied(entry for entry in entries if entry.get("objectRef", {}).get("namespace", "") in reported) == []


async def _writes_nothing(audit_log: AuditLog) -> None:
    """A waiting rollout writes nothing over one or two reconciles."""

    async def is_silent() -> bool:
        audit_log.mark()
        await asyncio.sleep(1.5)
        result = audit_log.entries(user_agent=AGENT, verbs=("create", "update", "patch", "delete"))
        return not [entry for entry in result if any(kind in entry["requestURI"] for kind in OWN)]

    await until(is_silent, what="a while without a write", timeout_s=60.0)
