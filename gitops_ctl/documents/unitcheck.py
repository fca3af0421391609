"""Checks the documents of a whole repository, each with what the Sync that reads it would know (gitops.md, section 5.1)."""

from collections.abc import Sequence
from typing import TYPE_CHECKING

from gitops_ctl.api.names import OWN_GROUPS
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.jsonvalue import JsonObject
from gitops_ctl.documents.check import Checker, PolicyJudge
from gitops_ctl.documents.kindschema import SchemaRefusedError
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.problem import Problem
from gitops_ctl.documents.schema import SchemaCatalog
from gitops_ctl.documents.shape import Flaw
from gitops_ctl.documents.units import Units

if TYPE_CHECKING:
    from gitops_ctl.documents.celrules import RuleEvaluator


class UnitChecker:
    """A kind is defined by the CustomResourceDefinition of the document's own unit, else by another one, else by a spare one."""

    def __init__(
        self,
        units: Units,
        *,
        crds: Sequence[Document],
        spare_crds: Sequence[Document] = (),
        policies: PolicyJudge | None = None,
    ) -> None:
        self._units, self._policies = units, policies
        self._fallback = {crd.id: crd for crd in reversed([*crds, *spare_crds])}
        self._own: dict[str, list[Document]] = {}
        for crd in crds:
            self._own.setdefault(units.of(crd.file), []).append(crd)
        self._by_unit: dict[str, Checker] = {}
        self._by_digests: dict[tuple[str, ...], Checker] = {}
        self._evaluator: RuleEvaluator | None = None
        self.server_only: set[str] = set()
        """Rules that were left to the API server, until the caller clears this."""

    def close(self) -> None:
        """End the process that evaluates CEL rules, if there is one."""
        if self._evaluator is not None:
            self._evaluator.close()

    def check(self, document: Document, *, before: JsonObject | None) -> list[Problem]:
        """Everything that is wrong in one document; `before` is its accepted version."""
        holders = self._units.holders(document.file)
        checker = self._checker(holders[0] if holders else "")
        namespaces = [] if document.id.namespace else self._units.namespaces(document.file)
        found = checker.check(document, before=before, namespaces=namespaces)
        if not any(problem.is_error for problem in found):
            found += map(document.problem, self._check_cel_rules(document, checker.catalog))
        is_placed = document.id.namespace or not holders or namespaces
        if not is_placed and checker.catalog.is_namespaced(document.gvk):
            message = "the document names no namespace, and spec.targetNamespace of its Sync is not set"
            # A Sync without a path may just as well read another repository.
            flaw = Flaw(
                ErrorCode.RULE, message, "/metadata", "set one of the two", "error" if holders[-1] else "warning"
            )
            found.append(document.problem(flaw))
        return found

    def _check_cel_rules(self, document: Document, catalog: SchemaCatalog) -> list[Flaw]:
        """The rules of our own kinds were evaluated already, by their models."""
        schema = None if document.gvk.group in OWN_GROUPS else catalog.schema_of(document.gvk)
        if schema is None or schema.defaults is None or not schema.has_cel_rules:
            return []
        from gitops_ctl.documents.celrules import RuleEvaluator  # noqa: PLC0415 - few repositories need it

        self._evaluator = self._evaluator or RuleEvaluator()
        try:
            flaws, is_complete = self._evaluator.evaluate(schema.fill_defaults(document.tree), schema.defaults)
        except SchemaRefusedError:
            flaws, is_complete = [], False
        if not is_complete:
            self.server_only.add(f"some CEL rules of {document.gvk.kind}")
        return flaws

    def _checker(self, unit: str) -> Checker:
        """Units with the same definitions share one, because schemas take time to prepare."""
        if unit not in self._by_unit:
            crds = (self._fallback | {crd.id: crd for crd in reversed(self._own.get(unit, []))}).values()
            digests = tuple(crd.digest for crd in crds)
            if digests not in self._by_digests:
                self._by_digests[digests] = Checker(SchemaCatalog(crds=crds), self._policies)
            self._by_unit[unit] = self._by_digests[digests]
        return self._by_unit[unit]
