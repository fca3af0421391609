"""The node worker runs Pods on a simulated switch, on virtual time.

The API server in memory has no grace period, so a finalizer keeps a deleted Pod, as the one of a drain does.
"""

from datetime import timedelta

import pytest

from gitops_ctl.api.names import ANNOTATION_NODE, ANNOTATION_RENAMED_FROM, NODE_WHEN_NEEDED
from gitops_ctl.core.conditions import get_condition, is_true
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.apps.model import NODE_LABEL
from gitops_ctl.devices.apps.pod_status import MAYBE_SAVED, UNSAVED
from gitops_ctl.devices.drivers.iosxe.session import IosXeSession
from gitops_ctl.devices.model.apps import APP_HOSTING, TAINT_KEY, get_app_name, is_device_clean
from gitops_ctl.devices.worker.network import maintenance
from gitops_ctl.devices.worker.node.pods import PodRunner
from gitops_ctl.kube.runtime.leader_election import format_micro_time
from gitops_ctl.lab.simulators.iosxe.app_hosting import CONFIG
from gitops_ctl.workflows.changes.hosted_apps import describe_restarts
from tests.support.api.devices import a_session
from tests.support.api.write_holds import MemorySync, build_owner_patch
from tests.support.devices.access.app_host import PODS
from tests.support.devices.access.apps import REMOVED, STARTED, list_steps
from tests.support.devices.nodes.harness import DEVICES, LEASES, NODES
from tests.support.devices.nodes.objects import APP_ACCOUNT, NAMESPACE

pytestmark = pytest.mark.slow

PODS_BINDING = f"/apis/rbac.authorization.k8s.io/v1/clusterrolebindings/{NAMESPACE}-{APP_ACCOUNT}-pods"
FOREIGN = [
    {"name": "guestshell", "configured": True, "state": "RUNNING", "reserved": {"cpu": 800, "memory": 256, "disk": 1}},
    {"name": get_app_name("0" * 32), "configured": True, "state": "RUNNING"},
]


@pytest.mark.ci
@pytest.mark.parametrize("candidate", [False, True], ids=["running", "candidate"])
def test_a_pod_runs_and_is_removed_beside_foreign_applications(hosting, candidate):
    async def scenario(host):
        await host.start()
        status = await host.status()
        assert (get_condition(status, "Ready")["status"], status["podIP"]) == ("True", "192.0.2.12")
        assert (await host.holder(), host.switch.read()["unsavedApps"]) == ("", False)
        host.planes.writes.clear()
        await host.sleep(300)
        assert [path for _verb, path in host.planes.writes if NAMESPACE in path] == []
        node = await host.planes.node_of()
        assert TAINT_KEY in [taint["key"] for taint in node["spec"]["taints"]]
        assert node["status"]["capacity"]["cpu"] == "7400m"
        offered = {"pods": "16", "cpu": "6600m", "memory": "1792Mi", "ephemeral-storage": "119999Mi"}
        assert node["status"]["allocatable"] == offered
        await host.remove()
        assert list_steps(host.switch) == STARTED + REMOVED
        assert (host.switch.read()["apps"], host.switch.read()["unsavedApps"]) == (FOREIGN, False)
        assert await host.holder() == ""

    hosting(scenario, candidate=candidate, apps=FOREIGN)


def test_a_lost_reply_repeats_no_step(hosting):
    async def scenario(host):
        for point in ("install", "activate", "start", "stop", "deactivate", "uninstall"):
            host.switch.fault("drop-after", on=point)
        for point in ("edit-config", "save-config"):
            host.switch.fault("drop-after", on=point, times=2)
        await host.start()
        await host.remove()
        assert (list_steps(host.switch), host.switch.read()["faults"]) == (STARTED + REMOVED, [])

    hosting(scenario, iox={"installSeconds": 100})


@pytest.mark.parametrize("side", [pytest.param("before", marks=pytest.mark.soak), "after"])
def test_a_worker_that_is_killed_at_any_write_repeats_no_step(hosting, side):
    async def scenario(host):
        for number in range(1, 12):
            host.set(appRequests=[])
            for action, ends in ((host.create, ("Running", "Failed")), (delete, ("Succeeded", "Failed"))):
                host.planes.kill_at(number, side)
                await (action(host) if action is delete else action())
                await host.sleep(10)
                await host.planes.stop()
                host.planes.kill_at(0, side)
                await host.planes.node()
                await host.harness.until(lambda ends=ends: is_in(host, ends), what=str(ends), timeout_s=900)
            steps = list_steps(host.switch)
            assert (len(steps), host.switch.read()["apps"]) == (len(set(steps)), [])
            await host.admin.patch_merge(f"{PODS}/probe", {"metadata": {"finalizers": None}})
            await host.sleep(200)
            assert (await host.holder(), host.switch.read()["unsavedApps"]) == ("", False)

    async def delete(host):
        await host.admin.delete(f"{PODS}/probe")

    async def is_in(host, ends):
        return await host.reason() in ends

    hosting(scenario)


@pytest.mark.parametrize(
    ("iox", "fault", "steps"),
    [
        ({"missingPackages": ["flash:probe.tar"]}, "", ["configure", "install", "unconfigure"]),
        ({"memory": 64}, "", ["configure", "install", "activate", "uninstall", "unconfigure"]),
        ({}, "drop-before", ["configure", "unconfigure"]),
    ],
    ids=["no package", "no memory", "request lost"],
)
def test_a_step_without_effect_fails_the_pod_and_leaves_nothing(hosting, iox, fault, steps):
    async def scenario(host):
        if fault:
            host.switch.fault(fault, on="install")
        await host.create()
        await host.reach("StepInProgress" if fault else "StepFailed")
        await host.sleep(30)
        assert bool(await host.holder()) == bool(fault)
        await host.reach("Failed")
        assert ((await host.status())["reason"], list_steps(host.switch)) == ("StepFailed", steps)
        assert host.switch.read()["apps"] == []

    hosting(scenario, iox=iox)


def test_a_removal_without_effect_frees_the_lease_and_is_tried_again(hosting):
    async def scenario(host):
        await host.start()
        host.switch.fault("drop-before", on="stop")
        await host.admin.delete(f"{PODS}/probe")
        await host.reach("StepFailed")
        assert (await host.holder(), list_steps(host.switch)) == ("", STARTED)
        await host.reach("Succeeded")
        assert list_steps(host.switch) == STARTED + REMOVED

    hosting(scenario)


@pytest.mark.quick
def test_a_maintenance_session_stops_steps_even_if_the_lease_is_free(hosting):
    async def scenario(host):
        session = {"maintenanceSession": a_session()}
        await host.harness.stop()
        await host.admin.patch_merge(f"{DEVICES}/access-1", {"status": session}, subresource="status")
        await host.sleep(5)
        await host.create()
        await host.reach("DeviceBusy")
        assert list_steps(host.switch) == []

    hosting(scenario)


@pytest.mark.quick
def test_a_locked_datastore_only_delays_the_pod(hosting):
    async def scenario(host):
        host.switch.fault("error", on="lock", errors=[{"tag": "lock-denied"}], times=2)
        await host.start()
        assert list_steps(host.switch) == STARTED

    hosting(scenario, candidate=True)


def test_a_pod_that_is_deleted_during_its_install_is_not_clean_before_the_install_ends(hosting):
    async def scenario(host):
        await host.create()
        await host.sleep(10)
        await host.remove()
        assert list_steps(host.switch) == ["configure", "install", "uninstall", "unconfigure"]

    hosting(scenario, iox={"installSeconds": 100})


@pytest.mark.parametrize("holder", ["software-upgrade/1", "device-write/1", ""])
def test_nothing_is_sent_against_the_lease_or_during_an_upgrade(hosting, holder):
    async def scenario(host):
        await host.start()
        await host.hand_lease_to(holder or None)
        host.set(operation=None if holder else {"kind": "add"})
        await host.admin.delete(f"{PODS}/probe")
        await host.create(name="second")
        await host.sleep(600)
        assert [await host.reason(name) for name in ("probe", "second")] == ["DeviceBusy"] * 2
        assert list_steps(host.switch) == STARTED
        await host.hand_lease_to(None)
        host.set(operation=None)
        await host.reach("Running", "second")
        assert list_steps(host.switch) == STARTED + REMOVED + STARTED

    hosting(scenario)


@pytest.mark.ci
def test_the_network_plane_waits_for_a_step_until_its_hold_expires(hosting):
    async def scenario(host):
        worker = await host.planes.network()
        await host.sleep(10)
        (context,) = worker.contexts
        await host.planes.stop_plane("node")
        await host.hand_lease_to(f"app-write/{get_app_name('1' * 32)}/Install")
        with pytest.raises(maintenance.LeaseUnavailable):
            await maintenance.hold_for_write(worker.deps, context, uid="1", duration_s=60)
        lease, past = await host.lease(), format_micro_time(host.harness.clock.wall() - timedelta(hours=2))
        await host.admin.patch_merge(f"{LEASES}/{lease['metadata']['name']}", {"spec": {"renewTime": past}})
        await maintenance.hold_for_write(worker.deps, context, uid="1", duration_s=60)
        assert await host.holder() == "device-write/1"

    hosting(scenario)


@pytest.mark.parametrize("doubt", ["chassis", "inventory"])
def test_a_device_in_doubt_is_neither_changed_nor_called_clean(hosting, doubt):
    async def scenario(host):
        await host.start()
        if doubt == "chassis":
            host.set(serial="FOC-other", apps=[])
        else:
            host.switch.fault("omit", on="get", subtree="app-hosting-oper-data", times=1000)
        await host.admin.delete(f"{PODS}/probe")
        await host.sleep(300)
        assert not is_device_clean(await host.harness.get(f"{PODS}/probe"))
        assert list_steps(host.switch) == STARTED

    hosting(scenario)


@pytest.mark.quick
def test_unsaved_changes_of_someone_else_are_not_saved(hosting):
    async def scenario(host):
        await host.start()
        await host.remove()
        assert host.switch.read()["startupConfig"] == "<saved/>"

    hosting(scenario, startupConfig="<saved/>")


@pytest.mark.quick
def test_a_trial_between_the_edit_of_a_pod_and_its_save_is_not_saved(hosting):
    async def scenario(host):
        # The lost reply leaves time between the two.
        host.switch.fault("drop-after", on="edit-config")
        startup = host.switch.read()["startupConfig"]
        await host.create()
        for _ in range(2000):
            if host.switch.read()["unsavedApps"]:
                break
            await host.sleep(0.05)
        assert host.switch.read()["unsavedApps"]
        host.set(runningConfig=startup.replace("</hostname>", "-trial</hostname>"))

        await host.reach("Running")
        assert (host.switch.read()["startupConfig"], is_true(await host.status(), UNSAVED)) == (startup, True)

        host.set(startupConfig=host.switch.read()["runningConfig"], unsavedApps=False)
        await host.sleep(120)
        assert get_condition(await host.status(), UNSAVED) is None

    hosting(scenario)


@pytest.mark.parametrize("is_changed", [False, pytest.param(True, marks=pytest.mark.ci)])
def test_a_change_from_the_moment_of_the_save_is_reported_on_the_pod(hosting, monkeypatch, is_changed):
    save = IosXeSession.save_config

    async def scenario(host):
        async def change_and_save(session):
            if is_changed:
                host.set(runningConfig=host.switch.read()["runningConfig"].replace("</hostname>", "-trial</hostname>"))
            await save(session)

        monkeypatch.setattr(IosXeSession, "save_config", change_and_save)
        await host.start()
        is_reported = is_true(await host.status(), MAYBE_SAVED)
        assert (is_reported, "-trial" in host.switch.read()["startupConfig"]) == (is_changed, is_changed)

    hosting(scenario)


def test_an_application_that_stops_is_started_again(hosting):
    async def scenario(host):
        await host.start()
        host.set(apps=[app | {"state": "STOPPED"} for app in host.switch.read()["apps"]])
        await host.sleep(120)
        (container,) = (await host.status())["containerStatuses"]
        assert (container["restartCount"], container["ready"]) == (1, True)
        assert list_steps(host.switch) == [*STARTED, "start"]

    hosting(scenario)


def test_the_application_of_a_pod_that_was_deleted_by_force_is_removed(hosting):
    async def scenario(host):
        await host.create(metadata={"finalizers": []})
        await host.reach("Running")
        await host.admin.delete(f"{PODS}/probe")
        await host.sleep(60)
        assert (list_steps(host.switch), host.switch.read()["apps"]) == (STARTED + REMOVED, FOREIGN)

    hosting(scenario, apps=FOREIGN)


@pytest.mark.parametrize("is_deleted", [False, True], ids=["Pod failed", "Pod gone"])
def test_an_install_that_ends_after_its_pod_is_removed(hosting, is_deleted):
    foreign = [
        {"name": get_app_name("1" * 32), "configured": True, "state": "DEPLOYED"},
        {"name": "monitor", "configured": False, "state": "DEPLOYED"},
    ]

    async def scenario(host):
        host.switch.fault("drop-before", on="install")
        pod = await host.create(metadata={"finalizers": []})
        await host.reach("Failed")
        if is_deleted:
            await host.admin.delete(f"{PODS}/probe")
        await host.sleep(600)
        host.set(
            apps=[*foreign, {"name": get_app_name(pod["metadata"]["uid"]), "configured": False, "state": "DEPLOYED"}]
        )
        await host.sleep(300)
        assert list_steps(host.switch) == ["configure", "unconfigure", "uninstall"]
        assert (host.switch.read()["apps"], await host.holder()) == (foreign, "")

    hosting(scenario, apps=foreign)


def test_a_removal_without_a_pod_and_without_effect_leaves_the_lease_to_others(hosting):
    async def scenario(host):
        await host.create(metadata={"finalizers": []})
        await host.reach("Running")
        host.switch.fault("drop-before", on="stop")
        await host.admin.delete(f"{PODS}/probe")
        await host.sleep(300)
        assert (await host.holder(), list_steps(host.switch)) == ("", STARTED)
        await host.sleep(200)
        assert list_steps(host.switch) == STARTED + REMOVED

    hosting(scenario)


@pytest.mark.ci
def test_a_refused_pod_says_why_and_reaches_no_device(hosting):
    async def scenario(host):
        await host.create({"command": ["sh"]})
        owner = {"apiVersion": "apps/v1", "kind": "DaemonSet", "name": "agent", "uid": "1"}
        await host.create(name="agent", metadata={"ownerReferences": [owner]})
        await host.reach("UnsupportedPod")
        await host.reach("Failed", "agent")
        assert (await host.status("agent"))["reason"] == "DaemonSetNotSupported"
        await host.remove()
        assert list_steps(host.switch) == []

    hosting(scenario)


def test_opting_out_removes_the_applications_and_then_the_permissions(hosting):
    async def scenario(host):
        await host.start()
        assert await host.harness.get(PODS_BINDING)
        await host.admin.patch_merge(f"{DEVICES}/access-1", {"spec": {"appHosting": {"namespaces": []}}})
        await host.reach("Failed")
        assert ((await host.status())["reason"], host.switch.read()["apps"]) == ("NamespaceNotAllowed", [])
        await host.admin.patch_merge(f"{DEVICES}/access-1", {"spec": {"appHosting": None}})
        await host.sleep(60)
        assert (await host.planes.node_of())["status"]["allocatable"] == {"pods": "0"}
        assert not await host.harness.get(PODS_BINDING)

    hosting(scenario)


@pytest.mark.ci
@pytest.mark.parametrize("is_restarted", [False, True])
def test_the_node_and_the_permissions_stay_until_the_applications_are_gone(hosting, is_restarted):
    async def scenario(host):
        await host.start()
        await host.hand_lease_to("someone")
        optional = {"metadata": {"annotations": {ANNOTATION_NODE: NODE_WHEN_NEEDED}}}
        for patch in (optional, {"spec": {"appHosting": {"namespaces": []}}}, {"spec": {"appHosting": None}}):
            await host.admin.patch_merge(f"{DEVICES}/access-1", patch)
        if is_restarted:
            await host.planes.stop_plane("node")
            await host.planes.node()
        await host.sleep(120)
        assert list_steps(host.switch) == STARTED
        assert await host.harness.get(f"{NODES}/access-1")
        assert await host.harness.get(PODS_BINDING)

        await host.hand_lease_to("")
        await host.reach("Failed")
        await host.sleep(120)
        assert list_steps(host.switch) == STARTED + REMOVED
        assert not await host.harness.get(f"{NODES}/access-1")
        assert not await host.harness.get(PODS_BINDING)

    hosting(scenario)


def test_a_worker_that_could_never_read_pods_ends_app_hosting_too(hosting, monkeypatch):
    async def scenario(host):
        assert (await host.planes.condition(APP_HOSTING))["reason"] == "Preparing"
        for change in ({"namespaces": []}, None):
            await host.admin.patch_merge(f"{DEVICES}/access-1", {"spec": {"appHosting": change}})
        await host.sleep(120)
        assert not await host.harness.get(PODS_BINDING)

    monkeypatch.setattr(PodRunner, "is_watching", False)
    hosting(scenario)


@pytest.mark.ci
def test_a_device_without_iox_offers_no_pods(hosting):
    async def scenario(host):
        assert (await host.planes.condition(APP_HOSTING))["reason"] == "IOxUnavailable"
        assert (await host.planes.node_of())["status"]["allocatable"] == {"pods": "0"}

    hosting(scenario, iox={"enabled": False})


@pytest.mark.quick
def test_a_pod_is_not_installed_on_a_paused_switch(hosting):
    async def scenario(host):
        sync = MemorySync(host.harness.api, NAMESPACE)
        sync.set("WritesPaused")
        (device,) = (await host.admin.list_all(DEVICES)).items
        await host.admin.patch_merge(f"{DEVICES}/{device['metadata']['name']}", build_owner_patch(NAMESPACE))
        await host.sleep(5)
        await host.create()
        await host.reach("WritesPaused")
        assert list_steps(host.switch) == []
        sync.set("")
        await host.reach("Running")

    hosting(scenario)


@pytest.mark.ci
def test_a_new_vlan_names_the_pods_that_keep_the_old_one(hosting):
    async def scenario(host):
        await host.start()
        switches = [NamespacedName(NAMESPACE, "access-1")]
        assert await describe_restarts(host.admin, switches) == []

        await host.admin.patch_merge(f"{DEVICES}/access-1", {"spec": {"appHosting": {"vlan": 77}}})
        await host.sleep(60)
        await host.create(name="later")
        await host.reach("Running", "later")
        assert (await describe_restarts(host.admin, switches))[1:] == [
            f"  next: kubectl -n {NAMESPACE} delete pod probe"
        ]

        await host.remove()
        assert await describe_restarts(host.admin, switches) == []

    hosting(scenario)


@pytest.mark.ci
def test_a_renamed_switch_loses_the_applications_of_its_former_name_and_no_others(hosting):
    def an_app(number, node):
        name = get_app_name(str(number) * 32)
        options = f"<line-index>1</line-index><line-run-opts>--label {NODE_LABEL}={node}</line-run-opts>"
        content = f"<application-name>{name}</application-name><run-optss><run-opts>{options}</run-opts></run-optss>"
        return {
            "name": name,
            "configured": True,
            "state": "RUNNING",
            "config": f'<app xmlns="{CONFIG}">{content}</app>',
        }

    others = [*FOREIGN, an_app(2, "another-cluster")]

    async def scenario(host):
        assert len(host.switch.read()["apps"]) == len(others) + 1
        renamed = {"metadata": {"annotations": {ANNOTATION_RENAMED_FROM: "lobby"}}}
        await host.admin.patch_merge(f"{DEVICES}/access-1", renamed)
        await host.sleep(5)
        await host.start()
        await host.remove()
        assert host.switch.read()["apps"] == others

    hosting(scenario, apps=[*others, an_app(1, "lobby")])
