"""Guarantee 5: the manager never connects to a machine or target cluster, and reads no credential for one."""

import inspect
import subprocess
import sys

import pytest

from gitops_ctl.clusters.operations import authorization, controller, reconciler
from gitops_ctl.clusters.operations.kube_proxy import values_lookup
from gitops_ctl.kube.resources import Resource

FORBIDDEN = (
    "grpc",
    "google.protobuf",
    "gitops_ctl.clusters.talos",
    "gitops_ctl.api.proto",
    "gitops_ctl.clusters.operations.worker",
)


@pytest.mark.ci
def test_guarantee_05_the_manager_loads_nothing_that_could_talk_to_a_machine() -> None:
    code = (
        "import sys; import gitops_ctl.cli.run.manager; "
        f"print([name for name in sys.modules if name.startswith({FORBIDDEN!r})])"
    )
    done = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True, timeout=120)
    assert done.stdout.strip() == "[]"


def test_guarantee_05_the_reconciler_asks_the_api_server_for_no_secret() -> None:
    kinds = [
        value for module in (reconciler, controller) for value in vars(module).values() if isinstance(value, Resource)
    ]
    assert {kind.gvk.kind for kind in kinds} == {
        "TalosCluster",
        "TalosConfigPatch",
        "TalosMachine",
        "TalosOperation",
        "Proposal",
    }
    texts = [inspect.getsource(module) for module in (reconciler, controller, authorization, values_lookup)]
    assert "/secrets" not in "".join(texts)
