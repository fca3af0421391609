"""Validate ModelDeployments in Git, including their Pod templates, which the CRD stores unchecked."""

from collections.abc import Iterator
from dataclasses import replace
from functools import cache

from gitops_ctl.clusters.scheduling.deployments.spec_rules import check_spec
from gitops_ctl.core.json_value import JsonObject, get_object, get_objects
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.schemas.catalog import SchemaCatalog
from gitops_ctl.documents.schemas.kind_schema import KindSchema
from gitops_ctl.documents.schemas.server_rules import check_server_rules
from gitops_ctl.documents.shape import ObjectDiagnostic
from gitops_ctl.kube.resources import POD


def check_model_deployment(document: Document) -> Iterator[ObjectDiagnostic]:
    """Validate a ModelDeployment document."""
    yield from check_spec(document.tree)
    for index, role in enumerate(get_objects(document.tree, "spec", "roles")):
        spec = get_object(role, "template", "spec")
        if not spec.get("containers"):
            continue
        pod: JsonObject = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "pod"}, "spec": spec}
        for problem in (*_load_pod_schema().validate(pod), *check_server_rules(pod, POD.gvk, is_custom=False)):
            yield replace(problem, pointer=f"/spec/roles/{index}/template{problem.pointer}")


@cache
def _load_pod_schema() -> KindSchema:
    schema = SchemaCatalog().get_schema(POD.gvk)
    assert schema is not None
    return schema
