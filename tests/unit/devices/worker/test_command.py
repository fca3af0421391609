"""The command line of the device worker: what it refuses, what it makes of it, and what it serves about itself."""

import asyncio
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner

from gitops_ctl.app.device_worker import build_intervals, build_plane_worker, new_uuid, open_journal, wait_for_journal
from gitops_ctl.app.device_worker_settings import DeviceWorkerSettings
from gitops_ctl.cli.run.device_worker import _build_apps, _refresh_metrics, device
from gitops_ctl.devices.access.journal.store import JournalUnavailable
from gitops_ctl.devices.worker.device_context import DeviceWorkerDependencies
from gitops_ctl.devices.worker.identity import WorkerIdentity
from gitops_ctl.devices.worker.network.worker import NetworkWorker
from gitops_ctl.devices.worker.node.worker import NodeWorker
from gitops_ctl.devices.worker.secret_reader import SecretReader
from gitops_ctl.kube.telemetry.device_worker_metrics import DeviceMetrics
from gitops_ctl.kube.worker_pod import GRACE_PERIOD_S
from tests.doubles.apiserver.api import ApiServer
from tests.doubles.apiserver.direct import direct_client
from tests.support.simulation.loop import LoopClock, run_virtually

pytestmark = pytest.mark.ci

DIGEST = "sha256:" + "0a" * 32
LEAST = ["--namespace=campus", f"--template-digest={DIGEST}"]


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["--plane=network", "--namespace=campus"], "--template-digest"),
        (["--plane=network", f"--template-digest={DIGEST}"], "--namespace"),
        (LEAST, "--plane"),
        (["--plane=network", "--namespace=campus", "--template-digest=latest"], "--template-digest must be sha256:"),
        (["--plane=node", "--read-only", *LEAST], "--read-only cannot be used with --plane node"),
        (["--plane=network", "--image-source-allow=nowhere", *LEAST], "--image-source-allow"),
        (["--plane=network", "--share=3/2", *LEAST], "--share"),
        (["--plane=node", "--share=1/2", *LEAST], "--share cannot be used with --plane node"),
        (["--plane=network", "--spool-limit=0", *LEAST], "--spool-limit"),
        (["--plane=network", *LEAST, *(f"--image-source-allow=10.{n}.0.0/16" for n in range(17))], "17 times"),
    ],
    ids=[
        "digest",
        "namespace",
        "plane",
        "no-digest",
        "read-only",
        "network",
        "share",
        "node-share",
        "limit",
        "networks",
    ],
)
def test_wrong_options_are_refused(arguments: list[str], message: str, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.delenv("CISCO_VK_WORKER_NAMESPACE", raising=False)
    monkeypatch.delenv("CISCO_VK_WORKER_TEMPLATE_DIGEST", raising=False)
    done = CliRunner().invoke(device, arguments)
    assert done.exit_code == 2
    assert message in done.output


@pytest.mark.slow
def test_a_worker_loads_grpc_only_for_its_first_gnoi_session():
    loaded = "import sys, gitops_ctl.app.device_worker; print(sorted({'grpc', 'google.protobuf'} & set(sys.modules)))"
    assert subprocess.run([sys.executable, "-c", loaded], capture_output=True, text=True, check=True).stdout == "[]\n"


def test_only_a_running_worker_loads_the_clients_of_devices():
    loaded = "import sys, gitops_ctl.cli.run.cluster_worker; print(sorted({'grpc', 'ncclient', 'paramiko'} & set(sys.modules)))"
    done = subprocess.run([sys.executable, "-c", loaded], capture_output=True, text=True, check=True)
    assert done.stdout.strip() == "[]"


def settings(directory: Path, **members: Any) -> DeviceWorkerSettings:
    given: Any = {"journal_dir": directory / "journal", "spool_dir": directory / "spool", "plane": "network", **members}
    return DeviceWorkerSettings(namespace="campus", template_digest=DIGEST, **given)


@pytest.fixture
def worker_dependencies() -> DeviceWorkerDependencies:
    client = direct_client(ApiServer(), component="worker", clock=LoopClock())
    return DeviceWorkerDependencies(
        client=client,
        namespace="campus",
        lease_namespace="campus",
        identity=WorkerIdentity("worker", "worker-1", "uid-1"),
        template_digest=DIGEST,
        secrets=SecretReader(client, namespace="campus"),
    )


def test_each_worker_gets_its_space_and_the_network_worker_its_journal(
    tmp_path: Path, worker_dependencies: DeviceWorkerDependencies
):
    node = settings(tmp_path, plane="node")
    with open_journal(node) as none:
        assert isinstance(build_plane_worker(worker_dependencies, node, none), NodeWorker)
    assert not (tmp_path / "journal").exists()
    ca = tmp_path / "ca.crt"
    network = settings(
        tmp_path, image_source_allow=("10.0.0.0/8",), image_source_ca_file=ca, unsaved_configuration="warn"
    )
    with open_journal(network) as journal:
        worker = build_plane_worker(worker_dependencies, network, journal)
        assert isinstance(worker, NetworkWorker)
        assert worker._executor is not None
        equipment = worker._deps
        assert equipment.sources.ca_file == ca
        assert (equipment.lease_namespace, equipment.allowed_networks, equipment.block_on_unsaved) == (
            "campus",
            ("10.0.0.0/8",),
            False,
        )
    with open_journal(network) as again:
        assert journal is not None
        assert again is not None
        assert again.id == journal.id, "the journal outlives its worker"


def test_a_worker_waits_for_the_journal_of_a_stopping_one_but_not_for_ever(tmp_path: Path):
    async def scenario() -> None:
        network, clock = settings(tmp_path), LoopClock()
        with open_journal(network) as old:
            with pytest.raises(JournalUnavailable):
                await wait_for_journal(network, clock=clock)
            waiting = asyncio.create_task(wait_for_journal(network, clock=clock))
            await clock.sleep(GRACE_PERIOD_S)
            assert not waiting.done()
        with await waiting as new:
            assert old is not None
            assert new is not None
            assert new.id == old.id

    run_virtually(scenario())


def test_read_only_has_no_executor(tmp_path: Path, worker_dependencies: DeviceWorkerDependencies):
    read_only = settings(tmp_path, read_only=True)
    with open_journal(read_only) as journal:
        worker = build_plane_worker(worker_dependencies, read_only, journal)
        assert isinstance(worker, NetworkWorker)
        assert worker._executor is None


def test_the_intervals_are_those_of_the_command_line(tmp_path: Path):
    result = build_intervals(settings(tmp_path, worker_poll=1.0, heartbeat_interval=2.0, start_spread=0.0))
    assert (result.worker_poll_s, result.heartbeat_s, result.spread_s, result.preflight_s) == (1.0, 2.0, 0.0, 3600.0)


def test_identifiers_are_new_each_time():
    assert len({new_uuid() for _ in range(20)}) == 20


class _FakeContext:
    def __init__(self, problem: str | None) -> None:
        self.credentials = None if problem is None else type("Material", (), {"problem": problem})()


class _FakeWorker:
    is_ready = True
    contexts = (_FakeContext(""), _FakeContext(""), _FakeContext("no host key"), _FakeContext(None))


def test_the_metrics_count_devices_by_state_and_name_none(tmp_path: Path):
    metrics, worker = DeviceMetrics(), _FakeWorker()
    metrics.count("sample", True)
    metrics.count("sample", False)
    _refresh_metrics(worker, metrics)  # type: ignore[arg-type]
    lines = metrics.render().decode().splitlines()
    assert 'gitops_ctl_device_worker_devices{state="loaded"} 2.0' in lines
    assert 'gitops_ctl_device_worker_devices{state="unusable"} 1.0' in lines
    assert 'gitops_ctl_device_worker_devices{state="unseen"} 1.0' in lines
    assert 'gitops_ctl_device_worker_looks_total{duty="sample",result="failure"} 1.0' in lines
    assert set(_build_apps(settings(tmp_path), worker, metrics)) == {"health"}  # type: ignore[arg-type]
