"""The row of a TalosCluster in `status`."""

from datetime import UTC, datetime

import pytest

from gitops_ctl.clusters.operations.job import ClusterDescription
from gitops_ctl.jobs.state import LiveObjects
from gitops_ctl.kube.resources import TALOS_CLUSTER

USED = {"consumedConsent": {"target": "replaced"}}


@pytest.mark.parametrize(
    ("declared", "recorded", "expected"),
    [
        pytest.param("replaced", {}, ("True", "Observed"), id="imported so"),
        pytest.param("replaced", {**USED, "kubeProxy": "replaced"}, ("True", "Observed"), id="migrated"),
        pytest.param("replaced", USED, ("Unknown", "Pending"), id="first migration cancelled"),
        pytest.param("enabled", USED, ("True", "Observed"), id="cancelled and reverted"),
        pytest.param("enabled", {"kubeProxy": "replaced"}, ("Unknown", "Pending"), id="later migration cancelled"),
    ],
)
def test_a_cluster_is_ready_only_in_the_mode_that_git_asks_for(declared, recorded, expected):
    ready = {"type": "Ready", "status": "True", "reason": "Observed", "observedGeneration": 1}
    cluster = {
        "metadata": {"namespace": "talos", "name": "north", "generation": 1},
        "spec": {"cni": {"kubeProxy": declared}},
        "status": {"observedGeneration": 1, "cni": recorded, "conditions": [ready]},
    }
    row = ClusterDescription(TALOS_CLUSTER).summarize(cluster, LiveObjects(datetime(2027, 1, 1, tzinfo=UTC)))
    assert (row["ready"], row["reason"]) == expected
