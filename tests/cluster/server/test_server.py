"""What keeps a local system running for years, and the access of its users, on the real programs."""

import asyncio
import base64
import json
import re
import stat
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from datetime import timedelta
from pathlib import Path
from unittest.mock import AsyncMock

import pytest

from gitops_ctl.api.names import ANNOTATION_REQUESTED_AT, FIELD_MANAGER, MANAGER_LEASE, MOVED_HOLDER, SYSTEM_NAMESPACE
from gitops_ctl.cli.commands.control import set_suspend
from gitops_ctl.cli.commands.server import wait_for_manager
from gitops_ctl.cli.connection import ClusterTarget, connect
from gitops_ctl.cli.kinds import parse_object_ref
from gitops_ctl.core.clock import Clock, SystemClock
from gitops_ctl.core.errors import Forbidden, GitopsError, Refused
from gitops_ctl.core.progress import stderr_progress
from gitops_ctl.core.system.ports import pick_ports
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.kube.discovery import RestMapper
from gitops_ctl.kube.errors import Unauthenticated
from gitops_ctl.kube.resources import CLUSTER_ROLE_BINDING, GIT_SOURCE, IOSXE_CONFIG, LEASE, POD, SECRET, SYNC
from gitops_ctl.server.certificates import CertificateAuthority, read_validity
from gitops_ctl.server.cluster import scheduler
from gitops_ctl.server.cluster.control_plane import ControlPlane, ControlPlaneOptions, build_client
from gitops_ctl.server.cluster.store import open_store
from gitops_ctl.server.health import find_problems
from gitops_ctl.server.images import require_image_directory
from gitops_ctl.server.job import SupervisorJob
from gitops_ctl.server.manager import install_object
from gitops_ctl.server.options import SystemOptions
from gitops_ctl.server.process_system import ProcessSystem
from gitops_ctl.server.processes import ProcessGroup, ProcessSpec, cancel_task
from gitops_ctl.server.programs.binaries import Binaries, find_binaries
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.workflows.backup.lease import start_manager
from gitops_ctl.workflows.bootstrap.manifests import force_apply, load_product_objects
from gitops_ctl.workflows.bootstrap.rbac import ROLLOUT_VERBS, ServiceAccountRef
from gitops_ctl.workflows.bootstrap.rollout_rights import add_rollout_rights, list_missing_rollout_rights
from tests.support.api.write_holds import PAUSED, RELEASED
from tests.support.clocks import ShiftedClock
from tests.support.devices.config.nac_checkout import build_config
from tests.support.runner.cli import run_cli
from tests.support.waiting import until

pytestmark = [pytest.mark.cluster, pytest.mark.slow, pytest.mark.timeout(400)]


def build_clock(*, days: float = 0) -> ShiftedClock:
    """Return a clock whose date is off by `days`, and on which no wait lasts more than a moment."""
    return ShiftedClock(wall_s=timedelta(days=days).total_seconds(), longest_sleep_s=0.5)


@pytest.fixture
async def binaries() -> Binaries:
    """Those that `up` uses."""
    return await find_binaries(progress=stderr_progress())


@asynccontextmanager
async def run_system(path: Path, binaries: Binaries, clock: ShiftedClock) -> AsyncIterator[ProcessSystem]:
    job = SupervisorJob(path, binaries, ControlPlaneOptions(controllers=False))
    system, running = ProcessSystem(job, binaries, clock=clock, log=print), None
    with SystemDirectory(path).lock():
        try:
            await system.start()
            running = asyncio.create_task(system.keep_running())
            yield system
        finally:
            await cancel_task(running)
            await system.stop()


def connect_as_admin(directory: SystemDirectory, url: str):
    return build_client(directory, directory.admin_kubeconfig, url=url, clock=SystemClock())


async def create_secret(client, name: str, value: str) -> None:
    await client.create(SECRET.path("default"), {"metadata": {"name": name}, "stringData": {"password": value}})


def find_in_store(directory: SystemDirectory, text: str) -> set[str]:
    """Return the kinds of etcd's files that hold the text."""
    files = [file for file in directory.etcd.rglob("*") if file.is_file()]
    return {file.suffix or file.name for file in files if text.encode() in file.read_bytes()}


async def list_checks(directory: SystemDirectory, clock: Clock) -> list[str]:
    return [problem.check for problem in await find_problems(directory, clock=clock) if problem.check != "disk"]


async def test_certificates_are_renewed_while_it_runs_and_an_old_kubeconfig_still_works(binaries, tmp_path):
    directory, clock = SystemDirectory(tmp_path / "system"), build_clock(days=-300)
    # A CA that was just not due at the start.
    ca = CertificateAuthority(directory.certs, "ca", clock=build_clock(days=-2800), fast_verify=True).certificate_path
    async with run_system(directory.path, binaries, clock) as system:
        url, old_kubeconfig = system.url, tmp_path / "old.kubeconfig"
        old_kubeconfig.write_bytes(directory.admin_kubeconfig.read_bytes())
        old_state, old_ca_end = directory.state(), read_validity(ca)[1]
        async with connect_as_admin(directory, url) as client:
            await create_secret(client, "kept", "never-in-plain-text")

        clock.wall_s = 0
        await until(lambda: directory.state() not in (None, old_state), timeout_s=120)
        assert read_validity(ca)[1] - old_ca_end > timedelta(days=2790)
        assert await list_checks(directory, build_clock(days=200)) == []
        async with connect(ClusterTarget(old_kubeconfig, None, "")) as client:
            assert await client.find(SECRET.path("default", "kept"))
        assert system.url == url
    assert find_in_store(directory, "never-in-plain-text") == set()


@pytest.mark.soak
async def test_secrets_of_an_earlier_release_leave_every_file_of_etcd_and_nospace_is_cleared(binaries, tmp_path):
    directory = SystemDirectory(tmp_path / "system")
    # As in earlier releases, such a control plane does not encrypt.
    earlier = ControlPlane(binaries, directory.path, options=ControlPlaneOptions(durable=False, controllers=False))
    await earlier.start()
    try:
        async with connect_as_admin(directory, earlier.url) as client:
            await create_secret(client, "kept", "plain-kept")
            await create_secret(client, "deleted", "plain-deleted")
            await client.delete(SECRET.path("default", "deleted"))
    finally:
        await earlier.stop()
    assert find_in_store(directory, "plain-kept") == {"db", ".wal"}
    assert "encryption" in await list_checks(directory, SystemClock())

    async with run_system(directory.path, binaries, build_clock()) as system:
        await until(directory.encryption_marker.exists, timeout_s=200)
        assert find_in_store(directory, "plain-kept") | find_in_store(directory, "plain-deleted") == set()

        async with open_store(directory) as store, connect_as_admin(directory, system.url) as client:
            member = (await store.call("maintenance/status", {}))["header"]["member_id"]
            raised = await store.call(
                "maintenance/alarm", {"action": "ACTIVATE", "alarm": "NOSPACE", "memberID": member}
            )
            assert [alarm["alarm"] for alarm in raised["alarms"]] == ["NOSPACE"]

            async def is_cleared() -> bool:
                return not (await store.fetch_status()).is_full

            await until(is_cleared, timeout_s=60)
            await create_secret(client, "later", "value")

    async with run_system(directory.path, binaries, build_clock()) as system:
        async with connect_as_admin(directory, system.url) as client:
            stored = await client.get(SECRET.path("default", "kept"))
        assert base64.b64decode(stored["data"]["password"]) == b"plain-kept"


@pytest.fixture(scope="module")
def team(tmp_path_factory):
    """A system that listens on a second loopback address, with a Sync and an IOSXEConfig."""
    directory = SystemDirectory(tmp_path_factory.mktemp("team") / "system")
    where, (port,) = ("--directory", str(directory.path)), pick_ports(1)
    try:
        done = asyncio.run(run_cli("up", "--devices", "net", "--listen", f"127.0.0.2:{port}", *where))
        assert done.code == 0, done.err
        asyncio.run(create_objects(directory))
        yield directory
    finally:
        asyncio.run(run_cli("down", "--purge", *where))


async def create_objects(directory: SystemDirectory) -> None:
    async with connect_as_admin(directory, directory.state().url) as client:
        for name, more in (("main", {}), ("held", {"suspend": True})):
            spec = {"sourceRef": {"name": "main"}, "serviceAccountName": "sync", "path": "site", **more}
            sync = {"apiVersion": "gitops-ctl.dev/v1alpha1", "kind": "Sync", "metadata": {"name": name}, "spec": spec}
            await client.apply(SYNC.path("net", name), sync, manager=FIELD_MANAGER)
        await client.create(IOSXE_CONFIG.path("net"), build_config({"vlan": {"vlans": [{"id": 10}]}}))


async def run_server_command(team: SystemDirectory, *arguments: str):
    return await run_cli("server", *arguments, "--directory", str(team.path))


async def grant(team: SystemDirectory, name: str, role: str, file: Path) -> ClusterTarget:
    done = await run_server_command(team, "grant", name, "--role", role, "--file", str(file))
    assert done.code == 0, done.err
    assert stat.S_IMODE(file.stat().st_mode) == 0o600
    return ClusterTarget(file, None, "")


async def test_a_viewer_reads_the_status_and_nothing_secret_until_revoked(team, tmp_path):
    assert SystemOptions.load(team).address == "127.0.0.2"
    viewer = await grant(team, "noc", "viewer", tmp_path / "noc")
    assert "https://127.0.0.2:" in viewer.kubeconfig.read_text()
    shown = await run_cli("status", "-o", "json", kubeconfig=viewer.kubeconfig)
    assert {"main", "sw1"} <= {item["name"] for item in json.loads(shown.out)["items"]}, shown.err
    assert (await run_cli("events", kubeconfig=viewer.kubeconfig)).code == 0
    assert (await run_cli("suspend", "gsync/main", "-n", "net", kubeconfig=viewer.kubeconfig)).code == 1
    people = (await run_server_command(team, "people", "-o", "json")).json["people"]
    assert ("noc", "viewer", False) in [(item["name"], item["role"], item["expired"]) for item in people]

    assert (await run_server_command(team, "grant", "noc", "--file", str(viewer.kubeconfig))).code == 1
    async with connect(viewer) as client:
        await client.list_all(GIT_SOURCE.path())
        with pytest.raises(Forbidden):
            await client.list_all(SECRET.path("net"))
        assert (await run_server_command(team, "revoke", "noc")).code == 0
        assert (await run_server_command(team, "revoke", "noc")).code == 1
        await grant(team, "noc", "viewer", tmp_path / "again")

        async def is_unknown() -> bool:
            try:
                await client.get("/version")
            except Unauthenticated:
                return True
            return False

        await until(is_unknown, timeout_s=60)


async def test_an_operator_suspends_and_reconciles_and_changes_nothing_that_git_decides(team, tmp_path):
    sync, config = SYNC.path("net", "main"), IOSXE_CONFIG.path("net", "sw1")
    async with connect(await grant(team, "oncall", "operator", tmp_path / "oncall")) as client:
        for value in (True, False):
            changed = await set_suspend(client, ref=parse_object_ref("gsync/main", namespace="net"), value=value)
            assert changed["spec"]["suspend"] is value
        for path in (sync, config):
            await client.patch_merge(path, {"metadata": {"annotations": {ANNOTATION_REQUESTED_AT: "now"}}})
        for patch in (PAUSED, RELEASED):
            await client.patch_merge(sync, patch)

        for path, patch in (
            (config, PAUSED),
            (sync, {"spec": {"path": "other"}}),
            (sync, {"spec": {"path": None}}),
            (sync, {"spec": {"targetNamespace": "other"}}),
            (sync, {"metadata": {"labels": {"a": "b"}}}),
            (sync, {"metadata": {"finalizers": ["example.net/hold"]}}),
            (sync, {"metadata": {"managedFields": [{}]}}),
            (sync, {"metadata": {"managedFields": [{}]}, "spec": {"suspend": True}}),
            (SYNC.path("net", "held"), {"spec": {"suspend": False}}),
            (config, {"spec": {"driftPolicy": "pause"}}),
            (config, {"spec": {"source": {"inline": {"vlan": {"vlans": [{"id": 11}]}}}}}),
            (config, {"metadata": {"annotations": {"example.net/note": "a"}}}),
        ):
            with pytest.raises(GitopsError, match="gitops-ctl-operators"):
                await client.patch_merge(path, patch)
        for attempt in (
            client.list_all(SECRET.path("net")),
            client.create(SECRET.path("net"), {"metadata": {"name": "login"}}),
            client.delete(config),
            client.patch_merge(config, {"status": {"phase": "InSync"}}, subresource="status"),
            client.create(CLUSTER_ROLE_BINDING.path(), {"metadata": {"name": "more"}}),
        ):
            with pytest.raises(Forbidden):
                await attempt


async def test_an_operator_sees_that_upgrades_are_not_allowed_and_an_admin_follows_the_hint(team, tmp_path):
    account = ServiceAccountRef("net", "sync")
    admin = await grant(team, "lead", "admin", tmp_path / "lead")
    async with connect(await grant(team, "planner", "operator", tmp_path / "planner")) as client:
        await require_image_directory(client)
        assert await list_missing_rollout_rights(client, account) == list(ROLLOUT_VERBS)
        with pytest.raises(Refused) as caught:
            await add_rollout_rights(client, account, sync="main")

        (command,) = re.findall(r"`gitops-ctl ([^`]+)`", caught.value.hint)
        done = await run_cli(*command.split(), kubeconfig=admin.kubeconfig)
        assert done.code == 0, done.err

        async def is_allowed() -> bool:
            return await list_missing_rollout_rights(client, account) == []

        await until(is_allowed, timeout_s=30)


async def test_an_installation_waits_for_the_manager_unless_a_move_has_stopped_it(team):
    path = LEASE.path(SYSTEM_NAMESPACE, MANAGER_LEASE)
    async with connect_as_admin(team, team.state().url) as client:
        before = client.clock.wall()
        assert await wait_for_manager(team) == ""
        assert from_rfc3339((await client.get(path))["spec"]["renewTime"]) >= before

        await client.patch_merge(path, {"spec": {"holderIdentity": MOVED_HOLDER}}, manager="test")
        try:
            assert "--move" in await wait_for_manager(team)
        finally:
            await start_manager(client, SYSTEM_NAMESPACE)


async def test_a_start_repairs_a_changed_policy_and_leaves_the_others_alone(team, monkeypatch):
    name = "gitops-ctl-status-writers"
    path = f"/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/{name}"
    apply = AsyncMock(wraps=force_apply)
    monkeypatch.setattr("gitops_ctl.server.manager.force_apply", apply)
    compiled = [obj for obj in load_product_objects() if obj["kind"].endswith(("Definition", "Policy"))]
    async with connect_as_admin(team, team.state().url) as client:
        spec = (await client.get(path))["spec"]
        rules = [{**rule, "resourceNames": ["none"]} for rule in spec["matchConstraints"]["resourceRules"]]
        await client.patch_merge(path, {"spec": {"matchConstraints": {"resourceRules": rules}}}, manager="test")
        mapper = RestMapper(client)
        for obj in compiled:
            await install_object(client, mapper, obj)
        assert (await client.get(path))["spec"] == spec
    assert [call.kwargs["obj"]["metadata"]["name"] for call in apply.call_args_list] == [name]


async def test_the_scheduler_runs_only_while_a_pod_waits(team, tmp_path, monkeypatch):
    monkeypatch.setattr(scheduler, "IDLE_S", 0.2)
    group, spec = ProcessGroup(), ProcessSpec("scheduler", ("/bin/sleep", "400"), tmp_path / "log")
    pod = {"schedulerName": "none", "containers": [{"name": "a", "image": "a"}]}
    async with connect_as_admin(team, team.state().url) as client:
        running = asyncio.create_task(scheduler.run_on_demand(client, group, spec=spec, on_restart=print))
        try:
            await until(lambda: spec.log.exists() and not group.pids, what="it stops after the start")
            await client.create(POD.path("default"), {"metadata": {"name": "waits"}, "spec": pod})
            await until(lambda: group.pids, what="it starts for the Pod")
            binding = {"metadata": {"name": "waits"}, "target": {"name": "node-0"}}
            await client.create(POD.path("default", "waits") + "/binding", binding)
            await until(lambda: not group.pids, what="it stops once the Pod has a Node")
        finally:
            await cancel_task(running)
            await group.stop()
