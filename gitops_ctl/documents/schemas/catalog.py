"""Look up the schema of a document: built-in, one of gitops-ctl's own kinds, or from a CRD.

No cluster is contacted. An unknown kind is usually an error if its API group is completely known. Otherwise it is a
warning, because its CRD may be installed separately.
"""

import re
from collections.abc import Iterable, Iterator
from dataclasses import replace

from gitops_ctl.api.names import API_VERSION, GROUP, ICHOR_GROUP, OWN_GROUPS
from gitops_ctl.core.canonical import digest_lines
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import GroupVersionKind
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.documents.diagnostic import Diagnostic, Severity
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.schemas.builtin import load_builtin_kinds
from gitops_ctl.documents.schemas.crds import CRD, build_kind_schema, check_crd, list_served_kinds
from gitops_ctl.documents.schemas.kind_schema import KindSchema, SchemaRefusedError
from gitops_ctl.documents.schemas.server_rules import check_server_rules
from gitops_ctl.documents.shape import GIT_ONLY_KINDS, ObjectDiagnostic

_REMOVED_GROUP = "extensions"
"""Its kinds moved to other groups, and Kubernetes 1.22 stopped serving it."""
_GATE_HINT = "the cluster needs the feature gate GenericWorkload and this API version in --runtime-config"
_KUEUE_HINT = "`gitops-ctl check --cluster` uses the schemas of the installed Kueue"
_HINTS_WITHOUT_SCHEMA = {
    # Their version changes with each release of Kubernetes.
    ("scheduling.k8s.io", "Workload"): _GATE_HINT,
    ("scheduling.k8s.io", "PodGroup"): _GATE_HINT,
    # `topology import` writes these. Kueue installs their CRDs, so those do not belong in the repository.
    ("kueue.x-k8s.io", "ClusterQueue"): _KUEUE_HINT,
    ("kueue.x-k8s.io", "LocalQueue"): _KUEUE_HINT,
}


class SchemaCatalog:
    """Schemas by kind, compiled on first use.

    Args:
        crds: CRDs from the repository or from a cluster.
        lenient: for a Sync, whose server may be another release. Fields and values of built-in kinds that a newer
            server might accept are only warnings.
    """

    def __init__(self, *, crds: Iterable[Document] = (), lenient: bool = False) -> None:
        self._crds: dict[GroupVersionKind, JsonObject] = {}
        self._digests: list[str] = []
        self._lenient = lenient
        self._schemas: dict[GroupVersionKind, KindSchema | None] = {}
        for crd in crds:
            self.add(crd.tree, digest=crd.digest)

    def add(self, crd: JsonObject, *, digest: str) -> None:
        """Add the kinds and versions that a CRD serves. `digest`, of its content, goes into the catalog's digest."""
        self._digests.append(digest)
        for gvk in list_served_kinds(crd):
            self._crds[gvk] = crd
            self._schemas.pop(gvk, None)

    @property
    def digest(self) -> str:
        """A digest that changes whenever a validation result could."""
        return digest_lines([*self._digests, load_builtin_kinds().version, f"lenient {self._lenient}"])

    def get_schema(self, gvk: GroupVersionKind) -> KindSchema | None:
        """Return the schema of a kind, or None if it is unknown."""
        if gvk not in self._schemas:
            self._schemas[gvk] = self._find(gvk)
        return self._schemas[gvk]

    def is_namespaced(self, gvk: GroupVersionKind) -> bool | None:
        """Return whether a kind is namespaced, or None if it is unknown."""
        schema = self.get_schema(gvk)
        return None if schema is None else schema.namespaced

    def get_plural(self, gvk: GroupVersionKind) -> str:
        """Return the resource name of a kind, guessing it for an unknown kind."""
        crd = self._crds.get(gvk)
        known = load_builtin_kinds().get_plural(gvk) if crd is None else get_str(crd, "spec", "names", "plural")
        return known or _guess_plural(gvk.kind.lower())

    def check(self, document: Document) -> list[Diagnostic]:
        """Return a document's diagnostics from its schema and, unless lenient, from the API server's other rules.

        An unknown kind is reported too. Kinds that exist only in Git are not checked.
        """
        return [document.to_diagnostic(diagnostic) for diagnostic in self._validate(document)]

    def _validate(self, document: Document) -> Iterator[ObjectDiagnostic]:
        if document.id.group_kind in GIT_ONLY_KINDS:
            return
        if document.id.group_kind == CRD:
            yield from check_crd(document.tree)
        if not self._lenient:
            yield from check_server_rules(document.tree, document.gvk, is_custom=document.gvk in self._crds)
        schema = self.get_schema(document.gvk)
        if schema is None:
            yield self._report_unknown_kind(document.gvk)
            return
        if schema.namespaced is False and document.id.namespace:
            message = f"{document.gvk.kind} is cluster-scoped and has no namespace"
            # The server drops the namespace. For own kinds it is an error, because approvals use the ID as written.
            severity: Severity = "error" if document.gvk.group in OWN_GROUPS else "warning"
            yield ObjectDiagnostic(ErrorCode.SCHEMA, message, "/metadata/namespace", "remove the namespace", severity)
        try:
            yield from schema.validate(document.tree, nulls=document.nulls)
        except SchemaRefusedError as error:
            yield ObjectDiagnostic(
                ErrorCode.SCHEMA_REFUSED,
                f"the schema of {document.gvk.kind} cannot be used: {error}",
                severity="warning",
            )

    def _find(self, gvk: GroupVersionKind) -> KindSchema | None:
        builtin = load_builtin_kinds()
        name = builtin.get_definition_name(gvk)
        if name:
            schema: JsonObject = {"$ref": f"#/$defs/{name}", "$defs": builtin.collect_definitions(name)}
            return KindSchema(gvk, schema, builtin.is_namespaced(gvk), lenient=self._lenient)
        own = _build_own_schema(gvk) if gvk.group in OWN_GROUPS else None
        if own is not None or gvk.api_version == API_VERSION:
            return own
        crd = self._crds.get(gvk)
        return None if crd is None else build_kind_schema(crd, gvk)

    def _report_unknown_kind(self, gvk: GroupVersionKind) -> ObjectDiagnostic:
        siblings = sorted(known.version for known in self._crds if known.group_kind == gvk.group_kind)
        if siblings:
            return ObjectDiagnostic(
                ErrorCode.KIND_UNKNOWN,
                f"{gvk} is not served; versions of {gvk.kind}: {', '.join(siblings)}",
                "/apiVersion",
            )
        if hint := _HINTS_WITHOUT_SCHEMA.get((gvk.group, gvk.kind)):
            message = f"there is no schema for {gvk}, so only the server finds unknown fields"
            return ObjectDiagnostic(ErrorCode.KIND_UNKNOWN, message, "/kind", hint, "warning")
        builtin = load_builtin_kinds()
        is_builtin = gvk.group in builtin.groups or gvk.group == _REMOVED_GROUP
        is_certain = is_builtin or gvk.group in (GROUP, ICHOR_GROUP)
        severity: Severity = "error" if is_certain and not self._lenient else "warning"
        served = builtin.find_api_versions(gvk.kind) if is_builtin else []
        if served:
            versions = " or ".join([item for item in served if item.rpartition("/")[0] == gvk.group] or served)
            message = f"Kubernetes {builtin.version} does not serve {gvk.kind} as {gvk.api_version}"
            hint = f"use apiVersion: {versions}, and update the fields that changed"
            return ObjectDiagnostic(ErrorCode.KIND_UNKNOWN, message, "/apiVersion", hint, severity)
        hint = (
            f"correct apiVersion and kind, or remove it: Kubernetes {builtin.version} has no such kind"
            if is_builtin
            else ""
        )
        return ObjectDiagnostic(ErrorCode.KIND_UNKNOWN, f"unknown kind {gvk}", "/kind", hint, severity)


def is_crd(document: Document) -> bool:
    """Return True if the document is a CustomResourceDefinition."""
    return document.id.group_kind == CRD


def _guess_plural(name: str) -> str:
    if re.search("[^aeiou]y$", name):
        return f"{name[:-1]}ies"
    return f"{name}es" if name.endswith(("s", "x", "z", "ch", "sh")) else f"{name}s"


def _build_own_schema(gvk: GroupVersionKind) -> KindSchema | None:
    # Importing pydantic is a third of the startup time, so do it only for repositories that use these kinds.
    from gitops_ctl.api.kinds import ALL_KINDS  # noqa: PLC0415
    from gitops_ctl.api.schemas.crd import build_crd, get_custom_kind  # noqa: PLC0415

    for kind, model in ((get_custom_kind(model), model) for model in ALL_KINDS):
        if (kind.group, kind.kind) == (gvk.group, gvk.kind) and gvk.version in kind.versions:
            schema = build_kind_schema(build_crd(model), gvk)
            prefixes = tuple(f"/spec/{name}/" for name in kind.guarding_fields)
            return schema and replace(schema, strict_prefixes=prefixes)
    return None
