"""Rotation and quarantine of worker accounts, in the running controller."""

from collections.abc import Awaitable, Callable
from dataclasses import replace
from functools import partial
from typing import Any
from unittest import mock

import pytest

from gitops_ctl.api.names import FIELD_MANAGER_TOPOLOGY
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.devices.model import names
from gitops_ctl.devices.nodes.admission_check import verify_policies
from gitops_ctl.devices.nodes.deployments import plan
from gitops_ctl.devices.nodes.deployments.plan import ACCOUNT_EPOCH
from gitops_ctl.devices.nodes.options import WorkerAccess
from gitops_ctl.kube.runtime.leader_election import format_micro_time
from tests.support.devices.nodes.harness import (
    DEPLOYMENTS,
    LEASES,
    OPTIONS,
    SECRETS,
    UPGRADES,
    DeviceHarness,
    with_device_harness,
)
from tests.support.devices.nodes.objects import APP_ACCOUNT, NAMESPACE, NETWORK_ACCOUNT
from tests.unit.devices.nodes.test_admission_check import Installed
from tests.unit.devices.nodes.test_controller_workers import ACCOUNTS, BINDINGS, NEWER, claimed_leaf, image

pytestmark = pytest.mark.slow

RBAC = "/apis/rbac.authorization.k8s.io/v1"
PODS = f"/api/v1/namespaces/{NAMESPACE}/pods"
ROLE = f"{RBAC}/namespaces/{NAMESPACE}/roles/{NETWORK_ACCOUNT}-secrets"
AUDITED = replace(OPTIONS, quarantine=True)
SUBJECT = {"kind": "ServiceAccount", "name": NETWORK_ACCOUNT, "namespace": NAMESPACE}
SOMEBODY = {"kind": "User", "name": "somebody@example.net"}
Change = Callable[[DeviceHarness], Awaitable[object]]


async def begin(harness: DeviceHarness, options: Any = OPTIONS) -> dict[str, str]:
    await harness.policy()
    await harness.device()
    await harness.start(options)
    await harness.ready()
    return await read_uids(harness)


async def read_uids(harness: DeviceHarness) -> dict[str, str]:
    accounts: Any = (await harness.admin.list_all(ACCOUNTS)).items
    return {item["metadata"]["name"]: item["metadata"]["uid"] for item in accounts}


async def list_replaced(harness: DeviceHarness, before: dict[str, str], *, after_s: float = 90.0) -> set[str]:
    await harness.clock.sleep(after_s)
    return {name for name, uid in (await read_uids(harness)).items() if uid != before[name]}


async def restart_in_another_epoch(harness: DeviceHarness, options: Any = OPTIONS) -> None:
    async def prove(*_: object) -> str:
        return "second"

    await harness.stop()
    harness.prove = prove
    await harness.start(options)


async def hold_lease(harness: DeviceHarness, holder: str | None, *, duration_s: int = 3600) -> None:
    lease: Any = (await harness.admin.list_all(LEASES)).items[0]
    spec: Any = {"holderIdentity": holder, "leaseDurationSeconds": duration_s}
    spec["renewTime"] = format_micro_time(harness.clock.wall())
    await harness.admin.patch_merge(f"{LEASES}/{lease['metadata']['name']}", {"spec": spec})


def list_notes(harness: DeviceHarness, code: ErrorCode) -> str:
    return "\n".join(note for _, reason, _, note in harness.told if reason == code.reason)


async def test_the_epoch_follows_the_account_policies_and_nothing_else(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("gitops_ctl.devices.nodes.admission_check.build_probes", lambda _namespace: ())

    async def compute(kind: str = "policies", name: str = "accounts", **metadata: Any) -> str:
        cluster: Any = Installed(policy="")
        obj = await cluster.find(f"validatingadmission{kind}/gitops-ctl-device-{name}")
        obj["metadata"] = {**obj["metadata"], **metadata}
        return await verify_policies(cluster, "gitops-ctl-system")

    first = await compute()
    assert {await compute(labels={"a": "b"}, resourceVersion="9"), await compute(name="nodes", uid="new")} == {first}
    changed = {await compute(uid="new"), await compute(name="workloads", generation=2)}
    assert len({first, *changed, await compute("policybindings", generation=2)}) == 4


def test_accounts_without_an_epoch_are_replaced_once_in_order() -> None:
    async def scenario(harness: DeviceHarness) -> None:
        before = await begin(harness)
        await harness.stop()
        for name in before:
            await harness.admin.patch_merge(f"{ACCOUNTS}/{name}", {"metadata": {"annotations": None}})
        harness.writes.clear()
        await harness.start()
        assert await list_replaced(harness, before) == {APP_ACCOUNT, NETWORK_ACCOUNT}
        steps = [f"{call.verb} {call.path.split('/')[-2]}" for call in harness.writes if NETWORK_ACCOUNT in call.path]
        assert list(dict.fromkeys(steps))[:5] == [
            "delete rolebindings",
            "delete clusterrolebindings",
            "delete serviceaccounts",
            "delete deployments",
            "apply serviceaccounts",
        ]
        await harness.ready()
        leases: Any = (await harness.admin.list_all(LEASES)).items
        assert [lease["spec"].get("holderIdentity") for lease in leases] == [None]
        await harness.stop()
        harness.writes.clear()
        await harness.start(AUDITED)
        await harness.clock.sleep(700.0)
        written = [call.path for call in harness.writes if not call.path.endswith("/access-1/status")]
        assert sorted(written) == [f"{ACCOUNTS}/{name}" for name in sorted(before)]  # the record of their grants

    with_device_harness(scenario)


def test_the_network_account_waits_for_an_upgrade_but_the_node_account_does_not() -> None:
    async def scenario(harness: DeviceHarness) -> None:
        before = await begin(harness)
        await claimed_leaf(harness)
        await restart_in_another_epoch(harness, NEWER)
        assert await list_replaced(harness, before) == {APP_ACCOUNT}
        assert await image(harness, APP_ACCOUNT) == NEWER.worker_image
        assert f"{NAMESPACE}/leaf-1" in list_notes(harness, ErrorCode.ROTATION_PENDING)
        assert (await harness.get(f"{ACCOUNTS}/{NETWORK_ACCOUNT}"))["metadata"]["annotations"][ACCOUNT_EPOCH] == "first"
        settled = {"status": {"managerAdmission": {"state": "Settled"}}}
        await harness.admin.patch_merge(f"{UPGRADES}/leaf-1", settled, subresource="status")
        assert await list_replaced(harness, before) == {APP_ACCOUNT, NETWORK_ACCOUNT}

    with_device_harness(scenario)


@pytest.mark.parametrize(
    ("holder", "at_once", "after_expiry"),
    [
        ("device-write/1", {APP_ACCOUNT}, {APP_ACCOUNT, NETWORK_ACCOUNT}),
        ("app-write/gitops_1/install", set(), {APP_ACCOUNT, NETWORK_ACCOUNT}),
        ("software-upgrade/1", {APP_ACCOUNT}, {APP_ACCOUNT}),
    ],
)
def test_a_held_lease_delays_a_rotation(holder: str, at_once: set[str], after_expiry: set[str]) -> None:
    async def scenario(harness: DeviceHarness) -> None:
        before = await begin(harness)
        await hold_lease(harness, holder, duration_s=100)
        await restart_in_another_epoch(harness, NEWER)
        assert await list_replaced(harness, before) == at_once
        assert await image(harness, NETWORK_ACCOUNT) == NEWER.worker_image  # or no rollout could settle
        assert await list_replaced(harness, before) == after_expiry

    with_device_harness(scenario)


def test_a_pod_that_does_not_stop_keeps_the_new_account_away() -> None:
    async def scenario(harness: DeviceHarness) -> None:
        before, pod = await begin(harness), f"{PODS}/{NETWORK_ACCOUNT}-x"
        await harness.admin.patch_merge(pod, {"metadata": {"finalizers": ["example.net/stuck"]}})
        await harness.admin.delete(f"{ACCOUNTS}/{NETWORK_ACCOUNT}")
        assert await list_replaced(harness, before) == set()
        assert any(reason == "WorkerStopping" and f"{NETWORK_ACCOUNT}-x" in note for _, reason, _, note in harness.told)
        await harness.admin.patch_merge(pod, {"metadata": {"finalizers": None}})
        assert await list_replaced(harness, before) == {NETWORK_ACCOUNT}

    with_device_harness(scenario)


async def bind(harness: DeviceHarness, *subjects: Any, namespace: str = NAMESPACE, role: str = "edit") -> str:
    kind, scope = ("RoleBinding", f"/namespaces/{namespace}") if namespace else ("ClusterRoleBinding", "")
    binding: Any = {
        "apiVersion": "rbac.authorization.k8s.io/v1",
        "kind": kind,
        "metadata": {"name": "debug"},
        "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": role},
        "subjects": list(subjects),
    }
    await harness.admin.create(f"{RBAC}{scope}/{kind.lower()}s", binding)
    return f"{RBAC}{scope}/{kind.lower()}s/debug"


async def add_secret(harness: DeviceHarness, kind: str = "kubernetes.io/service-account-token") -> str:
    metadata = {"name": "debug", "annotations": {"kubernetes.io/service-account.name": NETWORK_ACCOUNT}}
    await harness.admin.create(SECRETS, {"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "type": kind})
    return f"{SECRETS}/debug"


async def add_pod(harness: DeviceHarness, account: str = NETWORK_ACCOUNT) -> None:
    spec: Any = {"serviceAccountName": account, "containers": [{"name": "shell", "image": "shell"}]}
    await harness.admin.create(PODS, {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "debug"}, "spec": spec})


async def widen_role(harness: DeviceHarness) -> None:
    rules: Any = [{"apiGroups": [""], "resources": ["secrets"], "verbs": ["get"]}]
    await harness.admin.patch_merge(ROLE, {"rules": rules})


async def share_binding(harness: DeviceHarness) -> None:
    await harness.admin.patch_merge(f"{BINDINGS}/{NETWORK_ACCOUNT}", {"subjects": [SUBJECT, SOMEBODY]})


_AS_USER = {"kind": "User", "name": f"system:serviceaccount:{NAMESPACE}:{NETWORK_ACCOUNT}"}


@pytest.mark.parametrize(
    ("expose", "within_s"),
    [
        (lambda harness: bind(harness, {"kind": "ServiceAccount", "name": NETWORK_ACCOUNT}), 60),
        (lambda harness: bind(harness, _AS_USER, namespace="kube-node-lease"), 60),
        (share_binding, 60),
        (widen_role, 360),
        (add_pod, 360),
    ],
)
def test_an_exposed_account_is_replaced_without_waiting_for_a_claim(expose: Change, within_s: float) -> None:
    async def scenario(harness: DeviceHarness) -> None:
        before = await begin(harness, AUDITED)
        await claimed_leaf(harness)
        await expose(harness)
        assert await list_replaced(harness, before, after_s=within_s) == {NETWORK_ACCOUNT}
        assert list_notes(harness, ErrorCode.WORKER_QUARANTINED)
        await harness.ready()
        assert await list_replaced(harness, await read_uids(harness), after_s=400) == set()

    with_device_harness(scenario)


@pytest.mark.parametrize(
    "expose",
    [
        lambda harness: bind(harness, SUBJECT, namespace=""),
        lambda harness: bind(harness, SUBJECT, SOMEBODY),
        add_secret,
    ],
)
def test_what_the_manager_may_not_delete_keeps_the_account_in_quarantine(expose: Change) -> None:
    async def scenario(harness: DeviceHarness) -> None:
        before = await begin(harness, AUDITED)
        path = str(await expose(harness))
        await harness.clock.sleep(360.0)
        assert await read_uids(harness) == {APP_ACCOUNT: before[APP_ACCOUNT]}
        assert await harness.get(path)
        assert not await harness.get(f"{DEPLOYMENTS}/{NETWORK_ACCOUNT}")
        assert await harness.condition(names.GNOI_READY) == "False/WorkerQuarantined"
        await harness.admin.delete(path)
        await harness.ready()

    with_device_harness(scenario)


def test_nothing_else_causes_a_quarantine() -> None:
    async def scenario(harness: DeviceHarness) -> None:
        before = await begin(harness, AUDITED)
        harmless: list[Change] = [
            lambda _: bind(harness, SUBJECT, namespace="default"),
            lambda _: bind(harness, SOMEBODY, {"kind": "Group", "name": f"system:serviceaccounts:{NAMESPACE}"}),
            partial(add_secret, kind="Opaque"),
            partial(add_pod, account="default"),
        ]
        for change in harmless:
            await change(harness)
        await harness.stop()
        await harness.start(replace(AUDITED, network=WorkerAccess.READ_ONLY))
        assert await list_replaced(harness, before, after_s=400) == set()
        assert not list_notes(harness, ErrorCode.WORKER_QUARANTINED)

    with_device_harness(scenario)


def build_wider_object(
    resource: Any, at: str, name: str, plane: Any, body: Any, build: Any = plan._build_object
) -> Any:
    """Plan as a release would whose Roles have one more verb, and whose cluster-wide bindings have other names."""
    if "rules" in (body or {}):
        body = {"rules": [{**rule, "verbs": [*rule["verbs"], "watch"]} for rule in body["rules"]]}
    return build(resource, at, name if resource.namespaced else f"{name}-v2", plane, body)


async def read_grants(harness: DeviceHarness) -> tuple[Any, set[bool]]:
    bindings: Any = (await harness.admin.list_all(f"{RBAC}/clusterrolebindings")).items
    names = [item["metadata"]["name"] for item in bindings if item["metadata"]["name"].startswith(NAMESPACE)]
    return (await harness.get(ROLE))["rules"][0]["verbs"], {name.endswith("-v2") for name in names}


@pytest.mark.parametrize(
    ("first", "is_rotated"), [(AUDITED, False), (OPTIONS, False), (AUDITED, True)], ids=["record", "none", "rotation"]
)
def test_a_release_with_other_roles_and_its_rollback_cause_no_quarantine(first: Any, is_rotated: bool) -> None:
    async def scenario(harness: DeviceHarness) -> None:
        before = await begin(harness, first)
        await harness.stop()
        with mock.patch.object(plan, "_build_object", build_wider_object):
            await (restart_in_another_epoch(harness, AUDITED) if is_rotated else harness.start(AUDITED))
            assert bool(await list_replaced(harness, before)) is is_rotated
            assert await read_grants(harness) == (["get", "watch"], {True})
            await harness.stop()
        await harness.start(AUDITED)
        assert await list_replaced(harness, await read_uids(harness), after_s=400) == set()
        assert await read_grants(harness) == (["get"], {False})
        assert not list_notes(harness, ErrorCode.WORKER_QUARANTINED)

    with_device_harness(scenario)


@pytest.mark.parametrize(("first", "field_manager"), [(AUDITED, FIELD_MANAGER_TOPOLOGY), (OPTIONS, "kubectl-edit")])
def test_a_widening_during_an_upgrade_causes_a_quarantine(first: Any, field_manager: str) -> None:
    async def scenario(harness: DeviceHarness) -> None:
        before = await begin(harness, first)
        await harness.stop()
        rules = [{**rule, "verbs": ["get", "patch"]} for rule in (await harness.get(ROLE))["rules"]]
        await harness.admin.patch_merge(ROLE, {"rules": rules}, manager=field_manager)
        with mock.patch.object(plan, "_build_object", build_wider_object):
            await harness.start(AUDITED)
            assert await list_replaced(harness, before) == {NETWORK_ACCOUNT}
            assert await read_grants(harness) == (["get", "watch"], {True})

    with_device_harness(scenario)


def test_the_rules_of_an_earlier_release_cannot_be_brought_back() -> None:
    async def scenario(harness: DeviceHarness) -> None:
        with mock.patch.object(plan, "_build_object", build_wider_object):
            before = await begin(harness, AUDITED)
            wider = {"rules": (await harness.get(ROLE))["rules"]}
            await harness.stop()
        await harness.start(AUDITED)
        assert await list_replaced(harness, before) == set()
        await harness.admin.patch_merge(ROLE, wider, manager=FIELD_MANAGER_TOPOLOGY)
        assert await list_replaced(harness, before, after_s=360) == {NETWORK_ACCOUNT}

    with_device_harness(scenario)


@pytest.mark.ci
def test_a_foreign_binding_is_left_alone_unless_quarantine_is_on() -> None:
    async def scenario(harness: DeviceHarness) -> None:
        before = await begin(harness)
        path = await bind(harness, SUBJECT)
        await harness.device(address="192.0.2.9")
        assert await list_replaced(harness, before) == set()
        assert await harness.get(path)

    with_device_harness(scenario)
