"""Everything that chooses what Cilium's Helm Job runs needs the verb `install`."""

from typing import Any

import pytest

from gitops_ctl.trust.changes.verbs import find_verbs, list_authorizing_fields
from gitops_ctl.trust.verify.authorize import FORGE_GATED_VERBS
from tests.support.clusters.operations.helm import build_helm


def cluster(helm: Any) -> Any:
    cni = {"handover": "helmJob", "helm": helm} if helm else {}
    metadata = {"name": "north", "namespace": "lab"}
    return {
        "apiVersion": "ichor.maesh.dev/v1alpha1",
        "kind": "TalosCluster",
        "metadata": metadata,
        "spec": {"cni": cni},
    }


@pytest.mark.parametrize(
    "name", ["image", "serviceAccountName", "repository", "version", "digest", "releaseName", "values"]
)
def test_a_change_of_any_field_is_install(name: str) -> None:
    assert find_verbs(cluster(build_helm()), cluster(build_helm(**{name: "other"}))) == {"install": ("/spec/cni/helm",)}


def test_opting_in_is_install_even_in_a_new_document_and_opting_out_is_not() -> None:
    without, opted_in = cluster(None), cluster(build_helm())
    assert find_verbs(without, opted_in).keys() == find_verbs(None, opted_in).keys() == {"install", "edit"}
    assert find_verbs(opted_in, without).keys() == {"edit"}
    assert list_authorizing_fields(opted_in) == (("install", "/spec/cni/helm"),)


def test_a_review_at_a_forge_does_not_authorize_it_by_default() -> None:
    assert "install" in FORGE_GATED_VERBS


@pytest.mark.parametrize("name", ["machineConfig", "kubernetes"])
def test_requesting_maintenance_is_install_and_withdrawing_it_is_not(name: str) -> None:
    without, requested = cluster(None), cluster(None)
    requested["spec"][name] = {"rerun": 1}
    assert find_verbs(without, requested) == {"install": (f"/spec/{name}",)}
    assert find_verbs(requested, without).keys() == {"edit"}
    assert list_authorizing_fields(requested) == (("install", f"/spec/{name}"),)
