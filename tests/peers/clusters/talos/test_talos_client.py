"""The Talos client reads a machine and changes it exactly once, over mutual TLS."""

import asyncio
import base64
from contextlib import AbstractAsyncContextManager, contextmanager

import pytest
import yaml

from gitops_ctl.clusters.operations.worker.connections import build_connector
from gitops_ctl.clusters.operations.worker.observe.machine import MachineConnection, MachineSpec
from gitops_ctl.clusters.talos.client import TalosClient
from gitops_ctl.clusters.talos.errors import (
    AnswerUnusable,
    ApplyRefused,
    ApplyUnknown,
    ConfigRefused,
    MachineBusy,
    NotAuthorised,
    WrongMachine,
)
from gitops_ctl.clusters.talos.machine_config import config_hash, set_kube_proxy_mode
from gitops_ctl.clusters.talos.model import KubePrism, MachineIdentity
from gitops_ctl.clusters.talos.talosconfig import parse_talosconfig
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.errors import InternalError
from tests.support.clusters.talos.configs import KEY, SECRET, machine_config
from tests.support.clusters.talos.harness import (
    IMAGE,
    MachineHarness,
    control_plane_machine,
    machine_harness,
    one_control_plane,
    one_worker,
    worker_machine,
)
from tests.support.clusters.talos.peer import start_machine
from tests.support.clusters.talos.pki import TalosPki
from tests.support.waiting import until

pytestmark = [pytest.mark.peers, pytest.mark.slow]
__all__ = ["control_plane_machine", "one_control_plane", "one_worker", "worker_machine"]


def replaced(base: bytes) -> bytes:
    return set_kube_proxy_mode(base, mode="replaced", contract="v1.14", role="controlplane")


def kubeconfig_of_nobody(pki: TalosPki) -> bytes:
    """A kubeconfig for an API server that does not exist."""
    config = parse_talosconfig(pki.talosconfig())
    ca, certificate, key = (base64.b64encode(item).decode() for item in (config.ca, config.certificate, config.key))
    cluster = {"server": "https://127.0.0.1:1", "certificate-authority-data": ca}
    user = {"client-certificate-data": certificate, "client-key-data": key}
    return yaml.safe_dump({"clusters": [{"cluster": cluster}], "users": [{"user": user}]}).encode()


class TestReading:
    async def test_it_says_who_it_is(self, control_plane_machine: MachineHarness, worker_machine: MachineHarness):
        for harness, identity in (
            (control_plane_machine, MachineIdentity("v1.14.0", "north-cp-1", "controlplane")),
            (worker_machine, MachineIdentity("v1.14.0", "north-worker-1", "worker")),
        ):
            async with harness.client() as client:
                assert await client.require_identity() == identity

    async def test_the_configuration_is_exactly_what_was_submitted(self, control_plane_machine: MachineHarness):
        async with control_plane_machine.client() as client:
            active, saved = [await client.machine_config(which) for which in ("v1alpha1", "persistent")]
        assert active == saved == machine_config(form="document", image=IMAGE)

    async def test_a_staged_configuration_shows_as_a_difference(self, control_plane_machine: MachineHarness):
        control_plane_machine.machine.stage_config(replaced(machine_config(form="document", image=IMAGE)))
        async with control_plane_machine.client() as client:
            active, saved = [await client.machine_config(which) for which in ("v1alpha1", "persistent")]
        assert config_hash(active) != config_hash(saved)

    async def test_services_load_balancer_and_static_pods_are_reported(self, control_plane_machine: MachineHarness):
        control_plane_machine.machine.stage(
            unhealthy_services=["etcd"], kubeprism_healthy=False, static_pods_ready=False
        )
        async with control_plane_machine.client() as client:
            services = await client.services()
            assert {name: state.healthy for name, state in services.items()} == {
                "apid": True,
                "etcd": False,
                "kubelet": True,
                "machined": True,
                "trustd": True,
            }
            assert await client.kube_prism() == KubePrism("127.0.0.1", 7445, healthy=False)
            assert {pod.ready for pod in await client.static_pods()} == {False}
            assert (await client.static_pod_versions())["kube-apiserver"] == "1"
            assert await client.boot_id()

    async def test_a_worker_renders_no_manifests(self, worker_machine: MachineHarness):
        async with worker_machine.client() as client:
            assert await client.bootstrap_proxy_enabled() is None
            assert await client.kube_proxy_manifests() is None
            assert await client.static_pods() == ()
            assert "etcd" not in await client.services()

    async def test_the_rendered_objects_are_fit_for_the_api_server(self, control_plane_machine: MachineHarness):
        async with control_plane_machine.client() as client:
            objects = await client.kube_proxy_manifests()
        assert objects is not None
        assert [obj["kind"] for obj in objects] == ["ConfigMap", "ServiceAccount", "ClusterRoleBinding", "DaemonSet"]
        daemon_set = objects[-1]
        most = daemon_set["spec"]["updateStrategy"]["rollingUpdate"]["maxUnavailable"]  # type: ignore[index,call-overload]
        assert (most, type(most)) == (1, int)

    async def test_without_the_load_balancer_there_is_none(self, tmp_path):
        config = machine_config(form="none").partition(b"---\napiVersion: v1alpha1\nkind: KubePrismConfig")[0]
        for harness in machine_harness(tmp_path, config=config):
            async with harness.client() as client:
                assert await client.kube_prism() is None

    async def test_a_control_plane_gives_the_kubeconfig_and_a_worker_does_not(
        self, tmp_path, worker_machine: MachineHarness
    ):
        pki, kubeconfig = worker_machine.pki, tmp_path / "admin.kubeconfig"
        kubeconfig.write_bytes(kubeconfig_of_nobody(pki))
        machine = start_machine(
            tmp_path, name="cp", role="controlplane", pki=pki, config=machine_config(), kubeconfig=kubeconfig
        )
        with machine:
            config = parse_talosconfig(pki.talosconfig())
            async with TalosClient.connect(machine.address, talosconfig=config, clock=SystemClock()) as client:
                assert await client.kubeconfig() == kubeconfig.read_bytes()
        async with worker_machine.client() as client:
            with pytest.raises(AnswerUnusable, match="only available on control plane nodes"):
                await client.kubeconfig()


class TestApplying:
    async def test_a_dry_run_changes_nothing_and_shows_nothing(self, control_plane_machine: MachineHarness):
        async with control_plane_machine.client() as client:
            base = await client.machine_config("v1alpha1")
            result = await client.apply_configuration(replaced(base), dry_run=True)
            again = await client.apply_configuration(base, dry_run=True)
        assert (result.mode, result.changed, again.changed) == ("NO_REBOOT", True, False)
        assert "skipped in dry-run" in result.mode_details
        assert "enabled" not in result.mode_details
        assert control_plane_machine.machine.applies == []

    async def test_an_apply_is_active_and_saved_without_a_reboot(self, control_plane_machine: MachineHarness):
        async with control_plane_machine.client() as client:
            boot = await client.boot_id()
            desired = replaced(await client.machine_config("v1alpha1"))
            result = await client.apply_configuration(desired, dry_run=False)
            assert (result.mode, result.changed) == ("NO_REBOOT", None)
            assert await client.machine_config("v1alpha1") == await client.machine_config("persistent") == desired
            assert await client.bootstrap_proxy_enabled() is False
            assert await client.kube_proxy_manifests() is None
            assert await client.boot_id() == boot
        assert [apply["sha256"] for apply in control_plane_machine.machine.applies] == [config_hash(desired)]

    async def test_the_kubelet_is_away_for_a_moment(self, control_plane_machine: MachineHarness):
        control_plane_machine.machine.stage(restart_s=1.0)
        async with control_plane_machine.client() as client:
            desired = replaced(await client.machine_config("v1alpha1"))
            await client.apply_configuration(desired, dry_run=False)
            assert "kubelet" not in await client.services()
            await until(client.services, holds=lambda services: "kubelet" in services, timeout_s=20)

    async def test_warnings_are_reported(self, control_plane_machine: MachineHarness):
        async with control_plane_machine.client() as client:
            base = await client.machine_config("v1alpha1")
            result = await client.apply_configuration(
                base.replace(b"\nimage: ", b"\nmode: ipvs\nimage: "), dry_run=False
            )
        assert result.warnings == ('proxy mode "ipvs" is not recommended, please switch to nftables if possible',)

    async def test_all_errors_of_a_refusal_are_reported_and_no_secret(self, control_plane_machine: MachineHarness):
        broken = machine_config(form="legacy") + b"---\nkind: KubeProxyConfig\nmode: fast\n"
        async with control_plane_machine.client() as client:
            with pytest.raises(ApplyRefused) as caught:
                await client.apply_configuration(broken, dry_run=True)
        first, *others = caught.value.errors
        assert "can't be used with KubeProxyConfig document" in first
        assert others == [
            "proxy image cannot be empty",
            'invalid proxy mode "fast": supported modes are iptables, ipvs and nftables',
        ]
        assert SECRET not in str(caught.value)
        assert control_plane_machine.machine.applies == []

    async def test_what_does_not_parse_is_refused_without_its_text(self, control_plane_machine: MachineHarness):
        async with control_plane_machine.client() as client:
            with pytest.raises(ApplyRefused) as caught:
                await client.apply_configuration(machine_config() + f"broken: [{KEY}\n".encode(), dry_run=False)
        assert KEY not in str(caught.value)

    async def test_a_document_of_control_planes_is_refused_on_a_worker(self, worker_machine: MachineHarness):
        async with worker_machine.client() as client:
            with pytest.raises(ApplyRefused, match=r"only allowed on control plane machines: \[KubeProxyConfig\]"):
                await client.apply_configuration(
                    machine_config("worker", form="document", enabled=False), dry_run=False
                )

    async def test_a_configuration_without_the_older_document_is_refused(self, control_plane_machine: MachineHarness):
        async with control_plane_machine.client() as client:
            with pytest.raises(ApplyRefused, match="doesn't contain v1alpha1 config"):
                await client.apply_configuration(b"kind: HostnameConfig\n", dry_run=False)


class TestIdentity:
    async def test_another_machine_is_never_configured(self, control_plane_machine: MachineHarness):
        base = machine_config(form="document", image=IMAGE)
        for members in ({"nodename": "north-cp-2"}, {"machine_type": "worker"}):
            async with control_plane_machine.client(**members) as client:
                for dry_run in (True, False):
                    with pytest.raises(WrongMachine, match="north-cp-1"):
                        await client.apply_configuration(replaced(base), dry_run=dry_run)
        assert "ApplyConfiguration" not in control_plane_machine.machine.state()["calls"]

    async def test_a_machine_that_says_another_type_is_another_machine(self, control_plane_machine: MachineHarness):
        control_plane_machine.machine.stage(machine_type="worker")
        async with control_plane_machine.client() as client:
            with pytest.raises(WrongMachine, match="is the worker"):
                await client.require_identity()

    async def test_without_an_expectation_nothing_is_applied(self, control_plane_machine: MachineHarness):
        harness = control_plane_machine
        config = parse_talosconfig(harness.pki.talosconfig())
        async with TalosClient.connect(harness.machine.address, talosconfig=config, clock=SystemClock()) as client:
            with pytest.raises(InternalError):
                await client.apply_configuration(b"", dry_run=True)

    async def test_an_apply_is_not_sent_over_a_connection_that_was_made_after_the_machine_was_identified(
        self, control_plane_machine: MachineHarness
    ):
        harness = control_plane_machine
        async with harness.client() as client:
            desired = replaced(await client.machine_config("v1alpha1"))
            identity = client.require_identity

            async def identified_and_then_gone():
                result = await identity()
                harness.machine.listen(False)
                harness.machine.listen(True)
                return result

            client.require_identity = identified_and_then_gone  # type: ignore[method-assign]
            with pytest.raises(ApplyUnknown, match="may or may not have been applied"):
                await client.apply_configuration(desired, dry_run=False)
        assert harness.machine.applies == []


class TestOneCallAtATime:
    async def test_calls_of_one_client_wait_for_each_other(self, control_plane_machine: MachineHarness):
        control_plane_machine.machine.fault("delay", method="Version", seconds=0.5)
        async with control_plane_machine.client() as client:
            slow = asyncio.create_task(client.version())
            await asyncio.sleep(0)
            quick = asyncio.create_task(client.nodename())
            done, _ = await asyncio.wait({slow, quick}, return_when=asyncio.FIRST_COMPLETED)
            assert slow in done
            await quick

    async def test_a_second_apply_of_another_client_is_reported_as_busy(self, control_plane_machine: MachineHarness):
        control_plane_machine.machine.fault("delay", method="ApplyConfiguration", seconds=1.0)
        base = machine_config(form="document", image=IMAGE)
        async with control_plane_machine.client() as one, control_plane_machine.client() as other:
            first = asyncio.create_task(one.apply_configuration(replaced(base), dry_run=False))
            await until(lambda: control_plane_machine.machine.state()["calls"].get("ApplyConfiguration"), timeout_s=10)
            with pytest.raises(MachineBusy):
                await other.apply_configuration(base, dry_run=True)
            await first


def through(
    plane: MachineHarness, address: str, *, name: str = "north-worker-1"
) -> AbstractAsyncContextManager[MachineConnection]:
    """The worker's connection to a machine whose spec names an endpoint."""
    spec = {"address": address, "endpoint": plane.machine.address, "role": "worker"}
    machine = MachineSpec.from_json({"metadata": {"name": name}, "spec": spec})
    return build_connector(SystemClock())(machine, plane.pki.talosconfig())


async def test_a_machine_behind_an_endpoint_is_read_and_changed_and_the_endpoint_is_not(
    control_plane_machine: MachineHarness, worker_machine: MachineHarness
) -> None:
    plane, worker = control_plane_machine, worker_machine
    plane.machine.forward("192.0.2.7", to=worker.machine, talosconfig=worker.pki.talosconfig())
    desired = set_kube_proxy_mode(worker.config, mode="replaced", contract="v1.13", role="worker")
    async with through(plane, "192.0.2.7", name="north-worker-2") as machine:
        with pytest.raises(WrongMachine):
            await machine.apply_configuration(desired, dry_run=False)
    async with through(plane, "192.0.2.7:50000") as machine:
        await machine.apply_configuration(desired, dry_run=False)
        assert await machine.machine_config("persistent") == desired
        assert "etcd" not in await machine.services()
        with pytest.raises(AnswerUnusable, match="only available on control plane nodes"):
            await machine.kubeconfig()
    assert (len(worker.machine.applies), plane.machine.state()["calls"]) == (1, {})


async def test_what_cannot_be_forwarded_is_reported(control_plane_machine: MachineHarness) -> None:
    with pytest.raises(ConfigRefused, match="only to port 50000"):
        through(control_plane_machine, "192.0.2.7:50001")
    async with through(control_plane_machine, "192.0.2.7") as machine:
        with pytest.raises(NotAuthorised, match="no request forwarding"):
            await machine.require_identity()


async def test_a_refusal_of_talos_1_13_shows_nothing_of_the_old_configuration(tmp_path) -> None:
    base = machine_config(form="legacy")
    with contextmanager(machine_harness)(tmp_path, config=base, version="v1.13.9") as harness:
        async with harness.client() as client:
            with pytest.raises(ApplyRefused) as refused:
                await client.apply_configuration(base.replace(SECRET.encode(), b"another.token"), dry_run=True)
    assert refused.value.errors == ("this config change can't be applied in immediate mode",)
