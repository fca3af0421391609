"""When options change, worker templates wait for open claims and RBAC follows the access level."""

from dataclasses import replace
from typing import Any

import pytest

from gitops_ctl.api.names import ENV_PACKED_STORAGE
from gitops_ctl.devices.model import names
from gitops_ctl.devices.nodes.options import WorkerAccess
from gitops_ctl.workflows.onboarding.storage import is_installation_new, make_packing_default
from tests.support.api.rollouts import an_upgrade
from tests.support.api.upgrades import a_claim, an_admission
from tests.support.devices.nodes.harness import DEPLOYMENTS, OPTIONS, UPGRADES, DeviceHarness, with_device_harness
from tests.support.devices.nodes.objects import APP_ACCOUNT, NAMESPACE, NETWORK_ACCOUNT

pytestmark = pytest.mark.ci

BINDINGS = f"/apis/rbac.authorization.k8s.io/v1/namespaces/{NAMESPACE}/rolebindings"
ACCOUNTS = f"/api/v1/namespaces/{NAMESPACE}/serviceaccounts"
NEWER = replace(OPTIONS, worker_image="gitops-ctl:newer")


async def begin(harness: DeviceHarness) -> None:
    await harness.policy()
    await harness.device()
    await harness.start()
    await harness.ready()


async def image(harness: DeviceHarness, account: str) -> str:
    deployment: Any = await harness.get(f"{DEPLOYMENTS}/{account}")
    return str(deployment["spec"]["template"]["spec"]["containers"][0]["image"])


async def claimed_leaf(harness: DeviceHarness) -> None:
    upgrade: Any = an_upgrade()
    annotations = {names.DEVICE_NAMESPACE: NAMESPACE, names.DEVICE_NAME: "access-1"}
    upgrade["metadata"] = {"name": "leaf-1", "namespace": NAMESPACE, "annotations": annotations}
    await harness.admin.create(UPGRADES, upgrade)
    for status in ({"managerAdmission": an_admission(state="Granted")}, {"managedMutationClaims": [a_claim()]}):
        await harness.admin.patch_merge(f"{UPGRADES}/leaf-1", {"status": status}, subresource="status")


@pytest.mark.slow
def test_another_template_of_the_network_plane_waits_for_an_unresolved_claim_and_says_for_which() -> None:
    async def scenario(harness: DeviceHarness) -> None:
        await begin(harness)
        await claimed_leaf(harness)
        await harness.stop()
        await harness.start(NEWER)
        await harness.clock.sleep(120.0)
        assert await image(harness, NETWORK_ACCOUNT) == OPTIONS.worker_image
        [note] = {entry[3] for entry in harness.told if entry[2] == NAMESPACE}
        assert f"{NAMESPACE}/leaf-1" in note
        settled = {"type": names.MUTATION_SETTLED, "status": "True", "reason": "OutcomeVerified", "message": ""}
        settled["lastTransitionTime"] = "2026-02-01T00:00:00Z"
        body = {"status": {"conditions": [settled]}}
        await harness.admin.patch_merge(f"{UPGRADES}/leaf-1", body, subresource="status")

        async def is_newer() -> bool:
            return await image(harness, NETWORK_ACCOUNT) == NEWER.worker_image

        await harness.until(is_newer, what="the template is the new one", timeout_s=5.0)

    with_device_harness(scenario)


def test_another_template_asks_for_a_new_proof_of_every_device() -> None:
    async def scenario(harness: DeviceHarness) -> None:
        await begin(harness)
        before = (await harness.seen())["status"]["networkWorkerRevision"]
        await harness.stop()
        await harness.start(NEWER)

        async def is_proven_anew() -> bool:
            revision = (await harness.seen())["status"]["networkWorkerRevision"]
            return revision.get("podUID", before["podUID"]) != before["podUID"] and await harness.is_ready()

        await harness.until(is_proven_anew, what="the new Pod has proved it")
        after = (await harness.seen())["status"]["networkWorkerRevision"]
        assert after["desiredRevision"] == after["observedRevision"] != before["desiredRevision"]

    with_device_harness(scenario)


def test_read_only_takes_the_writing_roles_away_and_disabled_the_accounts() -> None:
    async def scenario(harness: DeviceHarness) -> None:
        await begin(harness)
        await harness.stop()
        await harness.start(replace(OPTIONS, network=WorkerAccess.READ_ONLY, app_hosting=WorkerAccess.DISABLED))

        async def is_reduced() -> bool:
            bindings: Any = (await harness.admin.list_all(BINDINGS)).items
            roles = {each["roleRef"]["name"] for each in bindings}
            gone = not await harness.get(f"{ACCOUNTS}/{APP_ACCOUNT}") and not await harness.get(
                f"{DEPLOYMENTS}/{APP_ACCOUNT}"
            )
            return gone and not [role for role in roles if role.endswith("read-write")]

        await harness.until(is_reduced, what="nothing may write")
        assert await harness.get(f"{ACCOUNTS}/{NETWORK_ACCOUNT}")
        args = (await harness.get(f"{DEPLOYMENTS}/{NETWORK_ACCOUNT}"))["spec"]["template"]["spec"]["containers"][0][
            "args"
        ]
        assert "--read-only" in args

    with_device_harness(scenario)


def test_what_someone_changed_in_a_workers_role_is_put_back_by_the_next_reconcile() -> None:
    async def scenario(harness: DeviceHarness) -> None:
        await begin(harness)
        path = f"{BINDINGS.replace('rolebindings', 'roles')}/{NETWORK_ACCOUNT}-secrets"
        stored: Any = await harness.get(path)
        wider = [{**stored["rules"][0], "resourceNames": ["login", "other"]}]
        await harness.admin.patch_merge(path, {"rules": wider})
        await harness.device(credentialSecretRef={"name": "login"}, address="192.0.2.9")

        async def is_back() -> bool:
            return bool((await harness.get(path))["rules"] == stored["rules"])

        await harness.until(is_back, what="the role names the device's Secrets again")

    with_device_harness(scenario)


def test_no_template_waits_for_the_claim_on_a_retired_device() -> None:
    async def scenario(harness: DeviceHarness) -> None:
        await begin(harness)
        await claimed_leaf(harness)
        settled = {"status": {"managerAdmission": {"state": "Settled"}}}
        await harness.admin.patch_merge(f"{UPGRADES}/leaf-1", settled, subresource="status")
        await harness.stop()
        await harness.start(NEWER)

        async def is_newer() -> bool:
            return await image(harness, NETWORK_ACCOUNT) == NEWER.worker_image

        await harness.until(is_newer, what="the template is the new one", timeout_s=60.0)

    with_device_harness(scenario)


@pytest.mark.slow
def test_a_claim_without_a_class_gets_the_named_one_and_then_keeps_it() -> None:
    async def scenario(harness: DeviceHarness) -> None:
        await begin(harness)
        for name in ("fast", "other"):
            await harness.stop()
            await harness.start(replace(OPTIONS, worker_storage_class=name, worker_image=f"gitops-ctl:{name}"))
            await harness.clock.sleep(30.0)
            claim = await harness.get(
                f"/api/v1/namespaces/{NAMESPACE}/persistentvolumeclaims/{NETWORK_ACCOUNT}-journal"
            )
            assert claim["spec"]["storageClassName"] == "fast"
            assert await image(harness, NETWORK_ACCOUNT) == f"gitops-ctl:{name}"
            assert any(entry[1] == "StorageClassKept" for entry in harness.told) is (name == "other")

    with_device_harness(scenario)


@pytest.mark.parametrize(("option", "packs"), [(None, True), (False, False)])
def test_a_running_manager_follows_the_default_of_packed_storage_unless_it_has_the_option(option, packs):
    async def is_packing(harness):
        return ENV_PACKED_STORAGE in str(await harness.get(f"{DEPLOYMENTS}/{NETWORK_ACCOUNT}"))

    async def scenario(harness):
        assert await is_installation_new(harness.admin)
        await harness.policy()
        await harness.device()
        await harness.start(replace(OPTIONS, packed_storage=option))
        await harness.ready()
        assert not await is_installation_new(harness.admin)
        assert not await is_packing(harness)

        await make_packing_default(harness.admin)
        await harness.clock.sleep(5.0)
        await harness.ready()
        assert await is_packing(harness) is packs

    with_device_harness(scenario)
