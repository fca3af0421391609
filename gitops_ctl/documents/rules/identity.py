"""Fill in identity fields, such as `approvedBy` and `approvedAt`, which a document in Git may omit.

The values come from the commit that introduced the enclosing block, so every reconcile produces the same document. They
are filled in before schema validation, CEL and any dry run.

- An explicit name must match the introducer. An explicit time is kept and not compared.
- A value that is already stored in the cluster stays for the life of the object, or for as long as `scope_field` is
  unchanged.
- Time-based decisions never use these values.
- A checkout has no introducer yet. `assume_pending_signer` supplies a placeholder, so that fields that a Sync would
  fill in are not reported as missing or changed.

The kinds are registered here as plain data, so that they are available without importing the controllers.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import Final, Protocol, TypeAlias

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import GroupKind, GroupVersionKind
from gitops_ctl.core.json_value import JsonObject, JsonValue
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.documents.pointer import parse_pointer
from gitops_ctl.documents.shape import ObjectDiagnostic


class Introducer(Protocol):
    """The user whose commit gave a part of an object, such as `spec.approval`, its value, with commit and time."""

    @property
    def kubernetes_user(self) -> str: ...

    @property
    def commit(self) -> str: ...

    @property
    def at(self) -> datetime: ...


IntroducerLookup: TypeAlias = Callable[[str], Introducer | None]
"""Maps a block's JSON pointer to its introducer, or to None if it has not changed since the pinned root."""


PENDING_SIGNER: Final = "gitops-ctl:whoever-signs-this"
"""Placeholder for the future signer in a checkout. It is not a valid user name and is never stored."""

_PLACEHOLDER_TIME: Final = datetime(2000, 1, 1, tzinfo=UTC)


@dataclass(frozen=True, slots=True)
class _PendingSigner:
    """The future signer of an uncommitted change, who matches any explicit name."""

    at: datetime
    kubernetes_user: str = PENDING_SIGNER
    commit: str = ""


def assume_pending_signer(at: datetime = _PLACEHOLDER_TIME) -> IntroducerLookup:
    """Return a lookup that names a placeholder user as the author of every block, for changes not yet committed.

    `at` is used for missing times.
    """
    signer = _PendingSigner(at)
    return lambda _pointer: signer


@dataclass(frozen=True, slots=True)
class IdentityField:
    """Defines a field that records who made a request, such as `approvedBy`, and the field that records when.

    Attributes:
        block: JSON pointer of the mapping that holds the fields. If it is absent, nothing is filled in.
        name, time: field names in the block; `time` is empty if there is no time field.
        scope_field: values stored in the cluster are kept while this field is unchanged. If empty, they are always
            kept.
        trigger_field: while this field is zero or absent, there is no request and nothing is filled in.
    """

    block: str
    name: str
    time: str = ""
    scope_field: str = ""
    trigger_field: str = ""


@dataclass(frozen=True, slots=True)
class _IdentitySpec:
    """The fields of a kind that record who requested or approved something, and when.

    `historic` has the pointers of blocks that respond to a request. A document that has one but no live object is a
    historical record, not a new request.
    """

    fields: tuple[IdentityField, ...]
    historic: tuple[str, ...] = field(default=())


def has_identity(group_kind: GroupKind) -> bool:
    """Return True if the kind has fields such as `approvedBy`, which are filled in from a commit."""
    return group_kind in _IDENTITIES


def fill_identity(
    obj: JsonObject, *, provenance: IntroducerLookup, live: JsonObject | None
) -> JsonObject | ObjectDiagnostic:
    """Return the object with fields such as `approvedBy` and `approvedAt` filled in from commits or the live object.

    An IDENTITY_MISMATCH diagnostic is returned instead if no user is known, or if the document names another one.

    Args:
        obj: the document in Git; it is not modified.
        provenance: looks up who introduced a block. For a checkout, pass `assume_pending_signer()`.
        live: the object in the cluster, if any.
    """
    spec = _IDENTITIES.get(GroupVersionKind.from_object(obj).group_kind)
    if spec is None:
        return obj
    for identity in spec.fields:
        block = _get_mapping(obj, identity.block)
        if block is None or (identity.trigger_field and not block.get(identity.trigger_field)):
            continue
        stored = _get_stored_block(identity, block=block, live=live)
        filled = _fill_block(identity, block=block, stored=stored, introducer=provenance(identity.block))
        if isinstance(filled, ObjectDiagnostic):
            return filled
        obj = _replace_mapping(obj, parse_pointer(identity.block), filled)
    return obj


def check_historic(obj: JsonObject, *, live: JsonObject | None) -> ObjectDiagnostic | None:
    """Return a HISTORIC_ROLLOUT diagnostic if a document has an approval block but no live object, else None.

    Such a document, for example an approved rollout, is a record of the past and must not be created again.
    """
    spec = _IDENTITIES.get(GroupVersionKind.from_object(obj).group_kind)
    pointers = [pointer for pointer in spec.historic if _get_mapping(obj, pointer) is not None] if spec else []
    if live is not None or not pointers:
        return None
    return ObjectDiagnostic(
        ErrorCode.HISTORIC_ROLLOUT,
        f"the object does not exist but its document already has {', '.join(pointers)}, so it is treated as "
        "history and not created",
        pointers[0],
        f"remove {' and '.join(pointers)} to request it again",
    )


def _get_stored_block(identity: IdentityField, *, block: JsonObject, live: JsonObject | None) -> JsonObject | None:
    """Return the live object's block whose user name and time must be kept, or None if they are to be filled in anew.

    It is None if the live block has no user name, or if its `scope_field` differs from that in `block`, from Git.
    """
    result = _get_mapping(live, identity.block) if live is not None else None
    if result is None or result.get(identity.name) is None:
        return None
    if identity.scope_field and result.get(identity.scope_field) != block.get(identity.scope_field):
        return None
    return result


def _fill_block(
    identity: IdentityField, *, block: JsonObject, stored: JsonObject | None, introducer: Introducer | None
) -> JsonObject | ObjectDiagnostic:
    written = block.get(identity.name)
    stored_name = stored.get(identity.name) if stored is not None else None
    desired: JsonValue = introducer.kubernetes_user if introducer is not None else stored_name
    if isinstance(introducer, _PendingSigner) and written is not None:
        desired = written
    elif isinstance(introducer, _PendingSigner) and stored_name is not None:
        desired = stored_name
    pointer = f"{identity.block}/{identity.name}"
    if desired is None:
        return ObjectDiagnostic(
            ErrorCode.IDENTITY_MISMATCH,
            f"cannot fill in {identity.name}: no commit since the pinned root introduced {identity.block}",
            pointer,
            f"remove {identity.block} from Git and commit it again",
        )
    if written is not None and written != desired:
        origin = (
            f"commit {introducer.commit} introduced the block as" if introducer is not None else "the cluster stores"
        )
        return ObjectDiagnostic(
            ErrorCode.IDENTITY_MISMATCH,
            f"{identity.name} is {written!r}, but {origin} {desired!r}",
            pointer,
            f"write {desired}, or omit {identity.name}",
        )
    result: dict[str, JsonValue] = {**block, identity.name: stored_name if stored_name is not None else desired}
    if identity.time:
        time = stored.get(identity.time) if stored is not None else None
        if time is None:
            time = block.get(identity.time) or (to_rfc3339(introducer.at) if introducer is not None else None)
        result |= {identity.time: time} if time is not None else {}
    return result


def _get_mapping(obj: JsonObject | None, pointer: str) -> JsonObject | None:
    """Return the mapping at a pointer, or None if there is no mapping there."""
    value: JsonValue = obj
    for step in parse_pointer(pointer):
        value = value.get(step) if isinstance(value, Mapping) else None
    return value if isinstance(value, Mapping) else None


def _replace_mapping(obj: JsonObject, steps: tuple[str, ...], value: JsonObject) -> JsonObject:
    """Return a copy with the existing mapping at `steps` replaced."""
    if not steps:
        return value
    inner = obj[steps[0]]
    assert isinstance(inner, Mapping)
    return {**obj, steps[0]: _replace_mapping(inner, steps[1:], value)}


_ROLLOUT: Final = GroupKind("ops.cisco.vk", "IOSXESoftwareRollout")

_IDENTITIES: Final[dict[GroupKind, _IdentitySpec]] = {
    _ROLLOUT: _IdentitySpec(
        (
            IdentityField("/spec/plan", "requestedBy", "requestedAt"),
            IdentityField("/spec/approval", "approvedBy", "approvedAt"),
            IdentityField("/spec/activationApproval", "approvedBy", "approvedAt"),
            IdentityField("/spec/preparationInvalidation", "requestedBy", "requestedAt"),
            IdentityField(
                "/spec/control", "requestedBy", "requestedAt", scope_field="revision", trigger_field="revision"
            ),
        ),
        historic=("/spec/approval", "/spec/activationApproval"),
    ),
}
"""The identity fields of each kind, at all its versions."""
