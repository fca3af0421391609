"""Before an apply, check the per-kind rules that can hold an object back, and fill in its identity fields.

Identity fields say who requested or approved something, and come from the signed Git history. Only kinds that have
rules are read from the server. Rules compare against the live object, so a held object stays held until the cause is
fixed, and identity fields that are already stored stay unchanged.
"""

from collections.abc import Awaitable, Callable, Iterable
from dataclasses import dataclass, field, replace
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, TransientError
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.documents.rules.holds import HoldInputs, find_hold, has_rules
from gitops_ctl.documents.rules.identity import IntroducerLookup, check_historic, fill_identity
from gitops_ctl.documents.rules.live_overrides import apply_live_override
from gitops_ctl.documents.shape import ObjectDiagnostic
from gitops_ctl.kube.errors import KindNotServed, NamespaceMissing
from gitops_ctl.sync.apply.ssa import ApplyTarget
from gitops_ctl.sync.consents import build_missing_consent
from gitops_ctl.sync.model import ApplyAction, ApplyResult, DesiredManifest, HeldObject

TRANSIENT_HOLDS: Final = frozenset(
    {ErrorCode.SWITCH_IN_PROGRESS, ErrorCode.DEVICE_LOCKED, ErrorCode.ROLLOUT_STATE, ErrorCode.DEPENDENCY_NOT_READY}
)
"""Holds that can clear without a new commit."""

RestoreTest = Callable[[str], Awaitable[bool]]
"""Returns True if a backup was restored, and a commit was in Git by then."""


@dataclass(slots=True)
class HoldResult:
    """A batch of applies, split into those to send, with their final bodies, and those that are held back."""

    ready: list[ApplyAction] = field(default_factory=list)
    held: list[ApplyResult] = field(default_factory=list)


async def evaluate_holds(
    actions: Iterable[ApplyAction], *, target: ApplyTarget, predates_restore: RestoreTest
) -> HoldResult:
    """Split applies into those that may be sent and those that a rule of their kind holds back.

    Objects of kinds with such rules are read from the server. Nothing is written.
    """
    result = HoldResult()
    for action in actions:
        outcome = (
            await _evaluate_action(action, target, predates_restore) if has_rules(action.id.group_kind) else action
        )
        if isinstance(outcome, ApplyAction):
            result.ready.append(outcome)
        else:
            result.held.append(outcome)
    return result


async def _evaluate_action(
    action: ApplyAction, target: ApplyTarget, predates_restore: RestoreTest
) -> ApplyAction | ApplyResult:
    desired = action.desired
    try:
        resource = await target.mapper.get_resource(desired.gvk)
        path = resource.path(desired.id.namespace, desired.id.name)
        live = await target.client.find(path, account=target.account)
    except KindNotServed, NamespaceMissing:
        return action  # there is no live version, and the apply will report what is missing
    except GitopsError as error:
        held = HeldObject(
            desired.id, error.code, error.message, desired.file, desired.line, ErrorCode.APPLY_REFUSED.reason
        )
        return ApplyResult(action, held=held, retry=True, transient=isinstance(error, TransientError))

    before_restore = await _list_before_restore(desired, predates_restore) if live is None else frozenset[str]()
    result = evaluate_hold(desired, live=live, before_restore=before_restore)
    if isinstance(result, DesiredManifest):
        return replace(action, desired=result)
    consent = build_missing_consent(desired, *result.consent) if result.consent else None
    held = HeldObject(desired.id, result.code, result.message, desired.file, desired.line, consent=consent)
    return ApplyResult(action, held=held, retry=result.code in TRANSIENT_HOLDS)


async def _list_before_restore(desired: DesiredManifest, predates_restore: RestoreTest) -> frozenset[str]:
    """Return the authorizing fields on which the installation of a restored backup may have acted."""
    origins = desired.authorization.introduced.items()
    return frozenset([pointer for pointer, origin in origins if await predates_restore(origin.commit)])


def fill_from_live(desired: DesiredManifest, *, live: JsonObject | None) -> DesiredManifest:
    """Return the manifest with the values that its kind keeps from the live object, such as for a comparison.

    Identity fields, which say who requested or approved something, are filled in where possible.
    """
    obj = apply_live_override(desired.manifest, live=live)
    filled = fill_identity(obj, provenance=desired.authorization.get_introducer, live=live)
    result = obj if isinstance(filled, ObjectDiagnostic) else filled
    return desired if result is desired.manifest else replace(desired, manifest=result)


def evaluate_hold(
    desired: DesiredManifest,
    *,
    live: JsonObject | None,
    introducer: IntroducerLookup | None = None,
    before_restore: frozenset[str] = frozenset(),
) -> DesiredManifest | ObjectDiagnostic:
    """Check an object against the rules of its kind. Return the manifest to apply, or the reason to hold it back.

    The manifest has its identity fields, such as who approved it, filled in from the signed history. `introducer`
    replaces that history where there is none. The rules then receive no provenance.
    """
    diagnostic = check_historic(desired.manifest, live=live)
    if diagnostic is not None:
        return diagnostic

    find_introducer = introducer or desired.authorization.get_introducer
    filled = fill_identity(desired.manifest, provenance=find_introducer, live=live)
    if isinstance(filled, ObjectDiagnostic):
        return filled

    diagnostic = find_hold(
        HoldInputs(filled, live, desired.authorization if introducer is None else None, before_restore)
    )
    if diagnostic is not None:
        return diagnostic

    kept = apply_live_override(desired.manifest, live=live)
    if kept is not desired.manifest:
        filled = fill_identity(kept, provenance=find_introducer, live=live)
    if isinstance(filled, ObjectDiagnostic):
        return filled
    return desired if filled is desired.manifest else replace(desired, manifest=filled)
