"""Evaluate `spec.healthChecks`: CEL health expressions, and named objects to wait for.

The expressions are tried in the order `inProgress`, `failed`, `current`. The first true one decides; if none is true,
the object is InProgress.
"""

from collections.abc import Iterable
from dataclasses import dataclass

from gitops_ctl.api.gitops.sync import HealthCheck
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import GroupKind, ObjectId
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.libraries import CEL_LIBRARY
from gitops_ctl.documents.cel.errors import EvaluationError
from gitops_ctl.documents.cel.health_sandbox import HealthSandbox
from gitops_ctl.sync.health.kstatus import OUTDATED, compute_health, is_status_outdated
from gitops_ctl.sync.model import CURRENT, HealthStatus, ObjectHealth


@dataclass(frozen=True, slots=True)
class CompiledHealthCheck:
    """A health check whose expressions compile. `name` is empty if it applies to every object of the kind."""

    kind: GroupKind
    namespace: str
    name: str
    in_progress: str | None = None
    failed: str | None = None
    current: str | None = None

    def evaluate(self, obj: JsonObject, *, sandbox: HealthSandbox) -> ObjectHealth:
        """Return the health of a live object. This blocks for up to the sandbox's deadline, so call it in a thread."""
        plain = compute_health(obj)
        if plain.status is HealthStatus.TERMINATING or self.current is None:
            return plain
        if is_status_outdated(obj):
            return OUTDATED
        expressions = [
            (text, verdict)
            for text, verdict in (
                (self.in_progress, ObjectHealth(HealthStatus.IN_PROGRESS, "the inProgress expression is true")),
                (self.failed, ObjectHealth(HealthStatus.FAILED, "the failed expression is true")),
                (self.current, CURRENT),
            )
            if text is not None
        ]
        try:
            index = sandbox.find_first_true([text for text, _ in expressions], {"object": obj})
        except EvaluationError as error:
            # An evaluation error is not a failure: the field that the expression reads may not exist yet.
            return ObjectHealth(HealthStatus.IN_PROGRESS, f"cannot evaluate its health check: {error}")
        if index is None:
            return ObjectHealth(HealthStatus.IN_PROGRESS, "the current expression is not true yet")
        return expressions[index][1]


@dataclass(frozen=True, slots=True)
class HealthChecks:
    """The health checks of one Sync."""

    by_kind: dict[GroupKind, CompiledHealthCheck]
    by_name: dict[ObjectId, CompiledHealthCheck]

    def find(self, identity: ObjectId) -> CompiledHealthCheck | None:
        """Return the check for an object. A named check with expressions takes precedence over that of the kind."""
        named = self.by_name.get(identity)
        if named is not None and named.current is not None:
            return named
        return self.by_kind.get(identity.group_kind) or named

    @property
    def named(self) -> Iterable[ObjectId]:
        return self.by_name


def compile_checks(checks: Iterable[HealthCheck], *, namespace: str) -> HealthChecks:
    """Compile the checks of a Sync. `namespace` is the default for named checks.

    Raises:
        Refused: an expression is not valid CEL, or the CEL library is missing; the message names it.
    """
    by_kind: dict[GroupKind, CompiledHealthCheck] = {}
    by_name: dict[ObjectId, CompiledHealthCheck] = {}
    for number, item in enumerate(checks):
        compiled = _compile_check(item, number=number)
        if item.name is None:
            by_kind[compiled.kind] = compiled
        else:
            check_namespace = item.namespace if item.namespace is not None else namespace
            by_name[ObjectId(item.group, item.kind, check_namespace, item.name)] = compiled
    return HealthChecks(by_kind, by_name)


def _compile_check(item: HealthCheck, *, number: int) -> CompiledHealthCheck:
    for field_name, text in (("inProgress", item.in_progress), ("failed", item.failed), ("current", item.current)):
        if text is not None:
            _require_condition(text, path=f"spec.healthChecks[{number}].{field_name}")
    return CompiledHealthCheck(
        GroupKind(item.group, item.kind),
        item.namespace or "",
        item.name or "",
        in_progress=item.in_progress,
        failed=item.failed,
        current=item.current,
    )


def _require_condition(text: str, *, path: str) -> None:
    CEL_LIBRARY.require(path, subject=path)
    from gitops_ctl.documents.cel.expressions import compile_condition  # noqa: PLC0415 - keeps the idle manager small

    try:
        compile_condition(text, variables=("object",))
    except Refused as error:
        raise Refused(f"{path}: {error.message}", code=error.code, subject=path) from None
