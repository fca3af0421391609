"""Simulated Talos machines, started as the demo starts them."""

from pathlib import Path

import pytest

from gitops_ctl.clusters.talos.client import TalosClient
from gitops_ctl.clusters.talos.machine_config import parse_kube_proxy_settings
from gitops_ctl.clusters.talos.talosconfig import parse_talosconfig
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import TerminalError
from gitops_ctl.lab.simulators.talos_machines import MachineSpec, TalosMachines, render_machine_config
from tests.support.runner.processes import is_running

SECRET = "4fdo1x.this0is0no0real0token"
IMAGE = "registry.k8s.io/kube-proxy:v1.36.3"


def machine(name: str = "cp-1") -> MachineSpec:
    return MachineSpec(name, "controlplane", render_machine_config("controlplane", secret=SECRET, image=IMAGE))


def machines(directory: Path) -> TalosMachines:
    return TalosMachines(directory, clock=SystemClock())


def test_a_control_plane_names_kube_proxy_and_a_worker_does_not() -> None:
    part = parse_kube_proxy_settings(machine().config)
    assert (part.form, part.enabled, part.image) == ("document", True, IMAGE)
    assert parse_kube_proxy_settings(render_machine_config("worker", secret=SECRET, image=IMAGE)).form == "none"


@pytest.mark.slow
async def test_a_machine_answers_its_administrator_and_ends_with_the_others(tmp_path: Path) -> None:
    made = machines(tmp_path)
    await made.start([machine()], kubeconfig=None)
    pids = list(made.pids.values())
    try:
        config = parse_talosconfig(made.talosconfig())
        assert config.roles == ("os:admin",)
        client = TalosClient.connect(made.addresses["cp-1"], talosconfig=config, clock=SystemClock())
        async with client:
            assert await client.version() == "v1.14.0"
            assert await client.machine_config("v1alpha1") == machine().config
    finally:
        await made.stop()
    assert pids
    assert not any(map(is_running, pids))


@pytest.mark.slow
async def test_a_machine_that_ends_immediately_is_named_with_its_log(tmp_path: Path) -> None:
    made = machines(tmp_path)
    with pytest.raises(TerminalError) as caught:
        await made.start([MachineSpec("broken", "controlplane", b"no: [yaml"), machine()], kubeconfig=None)
    assert caught.value.code is ErrorCode.LOCAL_SYSTEM
    assert "machine broken exited with status 1" in caught.value.message
    assert caught.value.subject.endswith(".log")
    assert not made.pids
