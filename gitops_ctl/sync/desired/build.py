"""Build a Sync's desired objects from the documents of one revision. No I/O.

A document error holds its object and stops pruning. An unreadable file holds the objects that came from it. A consent
annotation counts only if provenance shows who introduced it.
"""

import json
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, replace
from typing import Final, NamedTuple

from gitops_ctl.api.names import (
    ANNOTATION_APPLY,
    ANNOTATION_DEPENDS_ON,
    ANNOTATION_INTRODUCED_BY,
    ANNOTATION_INTRODUCED_COMMIT,
    CONSENT_ANNOTATIONS,
    GROUP,
)
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import GroupKind, GroupVersionKind, ObjectId
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.document_set import DocumentSet
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.documents.rules.holds import has_rules
from gitops_ctl.documents.rules.ignored_fields import carries_authority, select_rules
from gitops_ctl.sync.desired.order import CRD, get_stage, order_applies
from gitops_ctl.sync.desired.transform import apply_transform
from gitops_ctl.sync.desired.waves import advance_dependencies, parse_wave
from gitops_ctl.sync.model import (
    ApplyMode,
    ConsentAnnotation,
    DesiredManifest,
    DesiredState,
    FieldAuthorization,
    HeldObject,
    OwnerId,
    short_digest,
)
from gitops_ctl.trust.provenance import FieldOrigin, Provenance

GIT_ONLY: Final = frozenset({GroupKind(GROUP, "TrustPolicy"), GroupKind(GROUP, "Consent")})
"""Kinds that are validated wherever they appear, but never applied."""

NO_AUTHORIZATION: Final = FieldAuthorization()
_EDIT: Final = "edit"
_CONSENT: Final = "consent"

Scope = Callable[[GroupVersionKind], bool | None]
"""Reports whether a kind is namespaced, or None if neither the cluster nor the Sync's CRDs define it."""


@dataclass(frozen=True, slots=True)
class SiblingSync:
    """Another Sync of the same source, which may produce different objects from the same documents."""

    sync: str
    path: str
    namespace: str
    is_other_cluster: bool

    def reads(self, file: str) -> bool:
        """Return True if a repository file is under this Sync's path."""
        directory = self.path.strip("/")
        return directory in ("", ".") or file.startswith(f"{directory}/")


@dataclass(frozen=True, slots=True)
class SyncScope:
    """The settings of a Sync that, together with its documents, determine its desired objects."""

    owner: OwnerId
    target_namespace: str = ""
    hold_all: bool = False
    siblings: tuple[SiblingSync, ...] = ()
    ignore_rules: tuple[JsonObject, ...] = ()
    take_over_from: tuple[str, ...] = ()
    has_waves: bool = False


def build_desired_state(
    documents: DocumentSet,
    *,
    sync_scope: SyncScope,
    provenance: Provenance,
    is_namespaced: Scope,
    known: Mapping[ObjectId, DesiredManifest] | None = None,
) -> DesiredState:
    """Return a Sync's desired objects, its held objects and the other IDs that Git mentions.

    `known` holds the objects of an earlier revision of the same Sync. They are reused if their document is unchanged.
    """
    crds = [document for document in documents.documents if document.id.group_kind == CRD]
    scope = _extend_scope(crds, is_namespaced)
    builder = _Builder(sync_scope, provenance, scope, known or {})
    errors = [problem for problem in documents.problems if problem.is_error]
    builder.hold_problems(errors)
    for document in documents.documents:
        builder.add(document)
    builder.hold_cycles()
    complete = not errors and not builder.has_errors
    state = DesiredState(
        objects=builder.objects,
        held=tuple(builder.held.values()),
        hidden=frozenset(builder.resolve_id(item) for item in documents.hidden_ids),
        hidden_files=documents.hidden_broken,
        broken_files={name: _hold_file(problem) for name, problem in documents.unreadable.items()},
        complete=complete,
        all_held=sync_scope.hold_all and not complete,
        unserved=tuple(desired for desired in builder.objects.values() if scope(desired.gvk) is None),
        crds={_get_defined_kind(document.tree): document.id for document in crds},
    )
    return replace(state, waves=advance_dependencies(builder.waves, state)) if sync_scope.has_waves else state


def _hold_file(problem: Diagnostic) -> HeldObject:
    """Build the hold for an unreadable file, which is used when its objects are unknown."""
    return HeldObject(ObjectId("", "File", "", problem.file), problem.code, problem.message, problem.file, problem.line)


def _get_defined_kind(obj: JsonObject) -> GroupKind:
    return GroupKind(get_str(obj, "spec", "group"), get_str(obj, "spec", "names", "kind"))


def _extend_scope(crds: Iterable[Document], is_namespaced: Scope) -> Scope:
    """Return a version of `is_namespaced` that also consults these CRDs, for kinds that the cluster does not serve."""
    own = {_get_defined_kind(document.tree): get_str(document.tree, "spec", "scope") for document in crds}
    known: dict[GroupVersionKind, bool | None] = {}

    def scope(gvk: GroupVersionKind) -> bool | None:
        if gvk not in known:
            result = is_namespaced(gvk)
            defined = own.get(gvk.group_kind)
            known[gvk] = defined == "Namespaced" if result is None and defined else result
        return known[gvk]

    return scope


class _Controls(NamedTuple):
    """What `spec.takeOverFrom` and `spec.ignoreFields` say about one object."""

    take_over_from: tuple[str, ...] = ()
    ignore_rules: tuple[JsonObject, ...] = ()


_NO_CONTROLS: Final = _Controls()


class _Builder:
    """Collects the desired and held objects of one revision."""

    def __init__(
        self, sync_scope: SyncScope, provenance: Provenance, scope: Scope, known: Mapping[ObjectId, DesiredManifest]
    ) -> None:
        self.sync_scope = sync_scope
        self.provenance = provenance
        self.scope = scope
        self.known = known
        self.objects: dict[ObjectId, DesiredManifest] = {}
        self.held: dict[ObjectId, HeldObject] = {}
        self.waves: dict[ObjectId, int] = {}
        self.has_errors = False

    def resolve_id(self, identity: ObjectId, *, version: str = "") -> ObjectId:
        """Return the server-side ID: with the target namespace as default, or without one if cluster-scoped."""
        if self.scope(GroupVersionKind(identity.group, version, identity.kind)) is False:
            return ObjectId(identity.group, identity.kind, "", identity.name) if identity.namespace else identity
        if identity.namespace or not self.sync_scope.target_namespace:
            return identity
        return ObjectId(identity.group, identity.kind, self.sync_scope.target_namespace, identity.name)

    def hold_problems(self, problems: Iterable[Diagnostic]) -> None:
        for problem in problems:
            if problem.object is not None:
                identity = self.resolve_id(problem.object)
                held = HeldObject(identity, problem.code, problem.message, problem.file, problem.line)
                self.held.setdefault(identity, held)

    def add(self, document: Document) -> None:
        if document.id.group_kind in GIT_ONLY:
            return
        identity = self.resolve_id(document.id, version=document.gvk.version)
        if self.sync_scope.has_waves:
            self._read_wave(identity, document)
        if identity in self.held:
            return
        error_info = self._find_error(identity, document)
        if error_info is not None:
            self.objects.pop(identity, None)
            self._hold(identity, document, *error_info)
            return
        before = self.known.get(identity)
        if before is not None and self._is_unchanged(before, document):
            self.objects[identity] = before
        else:
            self._build(identity, document)

    def _read_wave(self, identity: ObjectId, document: Document) -> None:
        try:
            self.waves[identity] = parse_wave(document.tree)
        except ValueError as error:
            self.objects.pop(identity, None)
            self._hold(identity, document, ErrorCode.ANNOTATION_INVALID, str(error))

    def _build(self, identity: ObjectId, document: Document) -> None:
        annotations = get_object(document.tree, "metadata", "annotations")
        try:
            depends_on = _parse_depends_on(annotations)
            mode = ApplyMode(get_str(annotations, ANNOTATION_APPLY))
        except ValueError as error:
            self._hold(identity, document, ErrorCode.ANNOTATION_INVALID, str(error))
            return
        introducers = self.provenance.list_fields(document.place)
        introduced = _build_provenance_annotations(introducers)
        controls = self._select_controls(identity, introducers.values())
        self.objects[identity] = DesiredManifest(
            id=identity,
            gvk=document.gvk,
            manifest=apply_transform(_drop_stray_namespace(document, identity), kind=identity.group_kind),
            digest=self._compute_digest(document, identity, introduced, controls),
            file=document.file,
            line=document.line,
            stage=get_stage(identity.group_kind),
            owner=self.sync_scope.owner,
            introduced=introduced,
            depends_on=tuple(map(self.resolve_id, depends_on)),
            mode=mode,
            encrypted=document.encrypted,
            consents=_collect_consents(introducers, annotations),
            authorization=self._build_authorization(document, identity, introducers)
            if has_rules(identity.group_kind)
            else NO_AUTHORIZATION,
            ignore_rules=controls.ignore_rules,
            take_over_from=controls.take_over_from,
        )

    def _select_controls(self, identity: ObjectId, introducers: Iterable[FieldOrigin] = ()) -> _Controls:
        """Return the `spec.takeOverFrom` managers and `spec.ignoreFields` rules that apply to an object.

        None apply to an object that authorizes something: it follows Git alone, whatever the Sync says.
        """
        scope = self.sync_scope
        if not (scope.ignore_rules or scope.take_over_from):
            return _NO_CONTROLS
        if carries_authority(identity) or any(item.verb not in (_EDIT, _CONSENT) for item in introducers):
            return _NO_CONTROLS
        return _Controls(scope.take_over_from, select_rules(scope.ignore_rules, identity))

    def _hold(self, identity: ObjectId, document: Document, code: ErrorCode, message: str) -> None:
        self.held[identity] = HeldObject(identity, code, message, document.file, document.line)
        self.has_errors = True

    def _build_authorization(
        self, document: Document, identity: ObjectId, introducers: Mapping[str, FieldOrigin]
    ) -> FieldAuthorization:
        """Return who introduced each authorizing field of a document, and why some of those fields are void.

        A consent is void if another Sync produces a different object from the same document.
        """
        void = self.provenance.list_void(document.place)
        sibling = next(
            (other for other in self.sync_scope.siblings if _renders_other_object(other, document, identity)), None
        )
        if sibling is None:
            return FieldAuthorization(introducers, void)
        shared = {pointer for pointer, item in introducers.items() if item.verb == _CONSENT}
        reason = (
            f"Sync {sibling.sync} creates another object from this document, and a consent covers only one "
            "object: give each its own document with an explicit namespace"
        )
        left = {pointer: item for pointer, item in introducers.items() if pointer not in shared}
        return FieldAuthorization(left, {**void, **dict.fromkeys(shared, reason)})

    def _is_unchanged(self, before: DesiredManifest, document: Document) -> bool:
        """Return True if `before`, built at an earlier revision, can be reused for this document.

        Objects with provenance, consents, hold rules or dependencies are always rebuilt.
        """
        return (
            before.manifest is document.tree_with_nulls
            and (before.file, before.line) == (document.file, document.line)
            and before.owner == self.sync_scope.owner
            and CONSENT_ANNOTATIONS.isdisjoint(get_object(document.tree, "metadata", "annotations"))
            and not has_rules(document.id.group_kind)
            and (before.take_over_from, before.ignore_rules) == self._select_controls(before.id)
            and not before.introduced
            and not before.depends_on
            and not self.provenance.list_fields(document.place)
        )

    def hold_cycles(self) -> None:
        for held in order_applies(
            {item: desired for item, desired in self.objects.items() if desired.depends_on}
        ).cycles:
            self.held[held.id] = held
            del self.objects[held.id]
            self.has_errors = True

    def _find_error(self, identity: ObjectId, document: Document) -> tuple[ErrorCode, str] | None:
        owner = self.sync_scope.owner
        if (identity.group, identity.kind) == (GROUP, "GitSource") and (identity.namespace, identity.name) == (
            owner.namespace,
            owner.source,
        ):
            return ErrorCode.OWN_SOURCE, "the document would change the GitSource that it comes from"
        if (first := self.objects.get(identity)) is not None:
            cause = (
                "by spec.targetNamespace"
                if identity.namespace
                else "under different namespaces, although it is cluster-scoped"
            )
            text = f"{identity} is declared twice {cause}, first in {first.file}:{first.line}"
            return ErrorCode.DUPLICATE_IDENTITY, text
        if not identity.namespace and self.scope(document.gvk):
            return ErrorCode.RULE, "the document has no namespace, and spec.targetNamespace of the Sync is not set"
        return None

    def _compute_digest(
        self, document: Document, identity: ObjectId, introduced: Mapping[str, str], controls: _Controls
    ) -> str:
        suffix = "".join(f"\n{name}={value}" for name, value in sorted(introduced.items()))
        # A change of these needs an apply, but must not run a finished Job again.
        if any(controls) and get_object(document.tree, "spec").get("ttlSecondsAfterFinished") is None:
            suffix += f"\n{json.dumps(controls, sort_keys=True)}"
        return short_digest(f"{document.digest}\n{identity.namespace}\n{self.sync_scope.owner.label}{suffix}".encode())


def _drop_stray_namespace(document: Document, identity: ObjectId) -> JsonObject:
    """Return a document's tree, without `metadata.namespace` if the object is cluster-scoped, as the server would."""
    obj = document.tree_with_nulls
    if identity.namespace or not document.id.namespace:
        return obj
    return {
        **obj,
        "metadata": {name: item for name, item in get_object(obj, "metadata").items() if name != "namespace"},
    }


def _renders_other_object(sibling: SiblingSync, document: Document, identity: ObjectId) -> bool:
    """Return True if another Sync produces a different object from the same document."""
    if not sibling.reads(document.file):
        return False
    moves = bool(sibling.namespace and identity.namespace and not document.id.namespace)
    return sibling.is_other_cluster or (moves and sibling.namespace != identity.namespace)


def _parse_depends_on(annotations: JsonObject) -> tuple[ObjectId, ...]:
    text = get_str(annotations, ANNOTATION_DEPENDS_ON)
    return tuple(ObjectId.parse(part.strip()) for part in text.split(",") if part.strip()) if text else ()


def _collect_consents(introducers: Mapping[str, FieldOrigin], annotations: JsonObject) -> dict[str, ConsentAnnotation]:
    """Return the consent annotations that have a known introducer, by name."""
    result = {
        name: introducers.get(format_pointer(("metadata", "annotations", name)))
        for name in CONSENT_ANNOTATIONS & set(annotations)
    }
    return {
        name: ConsentAnnotation(get_str(annotations, name), item.commit)
        for name, item in result.items()
        if item is not None
    }


def _build_provenance_annotations(fields: Mapping[str, FieldOrigin]) -> dict[str, str]:
    """Build the introduced-by and introduced-commit annotations of an object. Empty if it has no authorizing field.

    For each permission verb other than `edit`, they name the person and commit of the newest field that needs it.
    """
    newest: dict[str, FieldOrigin] = {}
    for item in fields.values():
        if item.verb == _EDIT:
            continue  # the subject of a consent, not an authorizing field
        if item.verb not in newest or item.at > newest[item.verb].at:
            newest[item.verb] = item
    if not newest:
        return {}
    verbs = sorted(newest)
    return {
        ANNOTATION_INTRODUCED_BY: ",".join(f"{verb}={newest[verb].person}" for verb in verbs),
        ANNOTATION_INTRODUCED_COMMIT: ",".join(f"{verb}={newest[verb].commit}" for verb in verbs),
    }


def is_consented(desired: DesiredManifest | None, annotation: str, value: str) -> bool:
    """Return True if a signed commit consented to exactly this annotation value."""
    consent = desired.consents.get(annotation) if desired is not None else None
    return consent is not None and consent.value == value
