"""Compute the verbs of a document change from its old and new versions.

A kind defines its special verbs in `KIND_VERBS`, as a pure function of both versions that returns the changed fields
and the verb that each requires. Any other change is `edit`. Consent annotations work the same way for every kind.
"""

from collections.abc import Mapping
from functools import lru_cache

from gitops_ctl.api.names import ANNOTATION_ALLOW_PRUNE, ANNOTATION_RECREATE, CONSENT_ANNOTATIONS, GROUP
from gitops_ctl.core.ids import GroupKind, GroupVersionKind
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object
from gitops_ctl.documents.pointer import format_pointer, parse_pointer
from gitops_ctl.trust.changes.kind_verbs import KIND_VERBS
from gitops_ctl.trust.changes.model import SPEC, WHOLE, KindVerbs, VerbFields, get_value, is_same_json

CONSENT_VERBS = frozenset({"consent", "mass-removal", "management-change"})
"""Verbs of consent annotations. Such a consent counts only while the newest policy still gives its verb to its signer."""
CONSENT_KIND = GroupKind(GROUP, "Consent")
_POLICY_KIND = GroupKind(GROUP, "TrustPolicy")
_SYNC_KIND = GroupKind(GROUP, "Sync")


def list_registered_kinds() -> frozenset[GroupKind]:
    """Return the kinds that have special verbs."""
    return frozenset(_VERBS_BY_KIND)


def list_markers() -> frozenset[str]:
    """Return the strings that mark a document as possibly needing more than `edit` or `delete`.

    One of them appears as a whole key or value in the old or new version of such a document.
    """
    annotations = (ANNOTATION_RECREATE, ANNOTATION_ALLOW_PRUNE)
    markers = (marker for kind, verbs in _VERBS_BY_KIND.items() for marker in verbs.markers or (kind.kind,))
    return frozenset((*annotations, *markers))


def find_verbs(old: JsonObject | None, new: JsonObject | None) -> VerbFields:
    """Return the policy verbs that a document change needs, each with the JSON pointers of the fields that need it.

    None means that the document is absent on that side. The result is empty if the versions are equal.
    """
    if is_same_json(old, new):
        return {}
    verbs = _find_special_verbs(old, new)
    if new is None:
        return verbs or {"delete": (WHOLE,)}
    covered = {pointer for pointers in verbs.values() for pointer in pointers}
    if WHOLE not in covered and not is_same_json(_drop_fields(old, covered), _drop_fields(new, covered)):
        verbs.setdefault("edit", ())
        verbs["edit"] += (WHOLE,)
    return verbs


def get_authorized_fields(kind: GroupKind | None, verb: str) -> tuple[str, ...] | None:
    """Return the pointers of the fields that a verb approves for a kind, such as a rollout's plan for `approve`.

    For `distinctFromAuthor`, those who introduced these fields are the authors. None means that the signer is.
    """
    registered = _VERBS_BY_KIND.get(kind) if kind is not None else None
    fields = registered.authorizes.get(verb) if registered is not None else None
    return (SPEC,) if fields is None and verb == "consent" else fields


def get_field_verb(kind: GroupKind, pointer: str) -> str:
    """Return the verb for a change at exactly this pointer; `edit` by default."""
    registered = _VERBS_BY_KIND.get(kind)
    verbs = (*_list_consent_pointers(kind), *(registered.fields if registered else ()))
    return next((verb for verb, candidate in verbs if candidate == pointer), "edit")


def get_consented_fields(kind: GroupKind, pointer: str, *, verb: str) -> tuple[str, ...]:
    """Return the fields that the consent at `pointer` covers. Generic consents cover the whole spec."""
    everywhere = any(pointer == item for _, item in _list_consent_pointers(kind))
    return (SPEC,) if everywhere else get_authorized_fields(kind, verb) or ()


def list_authorizing_fields(obj: JsonObject, *, kind: GroupKind | None = None) -> tuple[tuple[str, str], ...]:
    """Return (verb, pointer) for each field in a document whose introducer matters, such as an approval or consent.

    `kind` defaults to the document's own.
    """
    kind = kind or GroupVersionKind.from_object(obj).group_kind
    registered = _VERBS_BY_KIND.get(kind)
    own = registered.fields if registered is not None else ()
    if CONSENT_ANNOTATIONS.isdisjoint(get_object(obj, "metadata", "annotations")):
        candidates = own
    else:
        candidates = (*_list_consent_pointers(kind), *own)
    return tuple([(verb, pointer) for verb, pointer in candidates if get_value(obj, pointer) is not None])


def list_tracked_fields(obj: JsonObject, *, kind: GroupKind | None = None) -> tuple[tuple[str, str], ...]:
    """Return (verb, pointer) of the document's authorizing fields and the fields that they authorize."""
    kind = kind or GroupVersionKind.from_object(obj).group_kind
    registered = _VERBS_BY_KIND.get(kind)
    if registered is None and CONSENT_ANNOTATIONS.isdisjoint(get_object(obj, "metadata", "annotations")):
        return ()  # the common case
    own = list_authorizing_fields(obj, kind=kind)
    if registered is None or not registered.authorizes:
        return own
    known = {pointer for _, pointer in own}
    authorized = {pointer for pointers in registered.authorizes.values() for pointer in pointers}
    others = sorted(pointer for pointer in authorized - known if get_value(obj, pointer) is not None)
    return (*own, *(("edit", pointer) for pointer in others))


def _find_special_verbs(old: JsonObject | None, new: JsonObject | None) -> dict[str, tuple[str, ...]]:
    present = new if new is not None else old
    assert present is not None
    kind = GroupVersionKind.from_object(present).group_kind
    registered = _VERBS_BY_KIND.get(kind)
    verbs = dict(registered.find_verbs(old, new)) if registered else {}
    if new is not None:
        for verb, pointer in _list_consent_pointers(kind):
            value = get_value(new, pointer)
            if value is not None and not is_same_json(value, get_value(old, pointer)):
                verbs[verb] = (*verbs.get(verb, ()), pointer)
    return verbs


@lru_cache(maxsize=1024)
def _list_consent_pointers(kind: GroupKind) -> tuple[tuple[str, str], ...]:
    """Return (verb, pointer) of the consent annotations: `recreate`, and `allow-prune` on a Sync."""
    names = [ANNOTATION_RECREATE, ANNOTATION_ALLOW_PRUNE] if kind == _SYNC_KIND else [ANNOTATION_RECREATE]
    return tuple(("consent", format_pointer(("metadata", "annotations", name))) for name in names)


def _drop_fields(obj: JsonObject | None, pointers: set[str]) -> JsonValue:
    """Return a copy without the fields, and without any mappings that become empty."""
    value: JsonValue = obj
    for pointer in pointers:
        value = _drop_field(value, parse_pointer(pointer))
    return value


def _drop_field(value: JsonValue, steps: tuple[str, ...]) -> JsonValue:
    if not isinstance(value, Mapping) or not steps or steps[0] not in value:
        return value
    inner = _drop_field(value[steps[0]], steps[1:]) if len(steps) > 1 else None
    keep = inner is not None and inner != {}
    return {key: inner if key == steps[0] else child for key, child in value.items() if key != steps[0] or keep}


def _find_trust_policy_verbs(_old: JsonObject | None, _new: JsonObject | None) -> VerbFields:
    return {"trust": (WHOLE,)}


def _find_consent_verbs(_old: JsonObject | None, new: JsonObject | None) -> VerbFields:
    """Return `consent`, or `edit` for the removal of a Consent, spent or not."""
    return {"edit": (WHOLE,)} if new is None else {"consent": (WHOLE,)}


_VERBS_BY_KIND: Mapping[GroupKind, KindVerbs] = {
    _POLICY_KIND: KindVerbs(_find_trust_policy_verbs),
    CONSENT_KIND: KindVerbs(_find_consent_verbs, authorizes={"consent": ()}),
    **KIND_VERBS,
}
