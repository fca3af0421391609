"""The worker's command line, and which processes import the Talos client."""

import subprocess
import sys
from pathlib import Path

import pytest
import yaml

from tests.support.runner.cli import run_cli

pytestmark = pytest.mark.ci

LOADED = "import sys, {}; print(sorted(name for name in sys.modules if name in ('grpc', 'gitops_ctl.clusters.talos.client')))"


@pytest.fixture
def kubeconfig(tmp_path: Path) -> Path:
    """A kubeconfig for a cluster that does not respond."""
    obj = {
        "clusters": [{"name": "a", "cluster": {"server": "http://127.0.0.1:1"}}],
        "contexts": [{"name": "a", "context": {"cluster": "a", "user": "a"}}],
        "users": [{"name": "a", "user": {}}],
        "current-context": "a",
    }
    path = tmp_path / "kubeconfig"
    path.write_text(yaml.safe_dump(obj))
    return path


@pytest.mark.slow
@pytest.mark.parametrize(
    "module", ["gitops_ctl.cli.main", "gitops_ctl.cli.run.manager", "gitops_ctl.cli.run.cluster_worker"]
)
def test_only_a_running_worker_loads_the_talos_client(module: str) -> None:
    done = subprocess.run([sys.executable, "-c", LOADED.format(module)], capture_output=True, text=True, check=True)
    assert done.stdout.strip() == "[]"


async def test_a_wrong_address_ends_it_before_anything_is_watched(kubeconfig: Path) -> None:
    done = await run_cli("worker", "cluster", "--health-address=nowhere", kubeconfig=kubeconfig)
    assert done.code == 1
    assert "'nowhere' is not <host>:<port>" in done.err


@pytest.mark.parametrize("option", ["--service-probe=maybe", "--service-probe-port=70000", "--observation-interval=0"])
async def test_wrong_options_are_refused(kubeconfig: Path, option: str) -> None:
    done = await run_cli("worker", "cluster", option, kubeconfig=kubeconfig)
    assert done.code == 1
    assert "GC9002" in done.err
