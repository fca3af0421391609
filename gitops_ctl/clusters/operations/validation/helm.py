"""Reject Helm values that would change Cilium's mode outside a migration, or hide Cilium from the worker."""

from collections.abc import Iterator
from typing import Final

from gitops_ctl.clusters.operations.kube_proxy.helm.spec import describe_refusal, find_refusals, parse_helm_spec
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.documents.shape import ObjectDiagnostic

_VALUES: Final = "/spec/cni/helm/values"


def check_helm(document: Document) -> Iterator[ObjectDiagnostic]:
    """Yield an error for each part of `spec.cni.helm` that the worker would refuse, and warn about nulls."""
    spec = parse_helm_spec(document.tree)
    if spec is not None:
        for location, cause in find_refusals(spec):
            pointer = format_pointer(("spec", "cni", "helm", *location))
            yield ObjectDiagnostic(ErrorCode.HELM_VALUES_REFUSED, describe_refusal(location, cause), pointer)
    for pointer in document.nulls:
        if pointer.startswith(f"{_VALUES}/"):
            yield ObjectDiagnostic(
                ErrorCode.HELM_VALUES_REFUSED,
                f"the null at {pointer} is dropped, so it does not remove the chart's default",
                pointer.rpartition("/")[0],
                hint="give it an explicit value, or remove it",
                severity="warning",
            )
