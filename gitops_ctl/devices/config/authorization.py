"""Checks live device configurations, and each device's `allowUnconfirmedWrites`, against the accepted Git revision.

That way only Git can cause a write to a device.
"""

import asyncio
from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Final, NamedTuple

from gitops_ctl.api.base import digest_spec, parse
from gitops_ctl.api.cisco.config_kinds import CONFIG_SPECS
from gitops_ctl.api.cisco.device import CiscoDevice
from gitops_ctl.api.cisco.iosxe_config import CONSENT_ANNOTATION_BY_TYPE
from gitops_ctl.api.cisco.iosxe_config_status import GrantedConsent
from gitops_ctl.api.names import (
    ANNOTATION_ALLOW_HALTED_CHANGE,
    ANNOTATION_ALLOW_OUTAGE,
    ANNOTATION_ALLOW_OUTSIDE_WINDOW,
    ANNOTATION_APPLY,
    CISCO_GROUP,
    CONFIG_GROUP,
    CONSENT_ANNOTATIONS,
)
from gitops_ctl.api.view import view_as
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.json_fields import get_str_map
from gitops_ctl.core.json_value import get_int, get_object, get_objects, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.config.cached import CachedConfig
from gitops_ctl.devices.config.dependencies import Enforcement, ListDeletedValues, ListEarlierCommits
from gitops_ctl.devices.config.model import HALTED_CHANGE, OUTAGE, ConfigState, DeclaredConfig, SeenCommit
from gitops_ctl.devices.config.objects import view_config
from gitops_ctl.devices.config.outages.consent import is_guarded
from gitops_ctl.devices.config.plan.records import build_records, find_gap
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.trust.attribution.declared import DeclarationReader, GitDeclaration, OwnedObject, check_spec
from gitops_ctl.trust.attribution.restored import predates_restore
from gitops_ctl.trust.authority.needs import digest_device_access
from gitops_ctl.trust.changes.model import SPEC
from gitops_ctl.trust.provenance import AcceptedRevision, Provenance

_HALT_CONSENT: Final = ("metadata", "annotations", ANNOTATION_ALLOW_HALTED_CHANGE)
_WINDOW_CONSENT: Final = ("metadata", "annotations", ANNOTATION_ALLOW_OUTSIDE_WINDOW)
_OUTAGE_CONSENT: Final = format_pointer(("metadata", "annotations", ANNOTATION_ALLOW_OUTAGE))


class _CheckedSpec(NamedTuple):
    """The cached comparison of one live spec with Git. `declaration` is None until its GitSource has been read."""

    marked: OwnedObject
    spec_digest: str
    declaration: DeclaredConfig | None
    applied_commit: str

    def is_about(self, config: CachedConfig) -> bool:
        # A write that was under way can make Git the owner of the deleted values.
        if self.declaration and self.declaration.deleted_values and self.applied_commit != config.state.applied_commit:
            return False
        return self.marked == config.marked and self.spec_digest == config.spec_digest


class _Compared(NamedTuple):
    config: ConfigState
    declaration: DeclaredConfig
    document: Document


class _SpecDigest(NamedTuple):
    document_digest: str
    spec_digest: str


class ConfigAuthorizer:
    """Checks live objects against Git, and caches each result until the spec changes or `invalidate` is called.

    Git can move while a check waits for a read. `invalidate` therefore replaces the caches instead of clearing them, so
    that such a check stores its outdated result in a cache that is no longer used. It also increments `epoch`, by which
    the caller sees that it must not act on that result.
    """

    def __init__(
        self,
        reader: DeclarationReader,
        list_earlier_commits: ListEarlierCommits,
        list_deleted_values: ListDeletedValues,
    ) -> None:
        self._reader = reader
        self._list_earlier_commits = list_earlier_commits
        self._list_deleted_values = list_deleted_values
        self._declarations: dict[NamespacedName, _CheckedSpec] = {}
        self._opt_ins: dict[tuple[NamespacedName, OwnedObject], bool] = {}
        self._spec_digests: dict[NamespacedName, _SpecDigest] = {}
        self.epoch = 0
        """Incremented by `invalidate`. Results from an earlier epoch must not be acted on."""

    def invalidate(self) -> None:
        """Drop all cached results."""
        self._declarations = {}
        self._opt_ins = {}
        self.epoch += 1

    async def read_declarations(
        self, configs: Mapping[NamespacedName, CachedConfig]
    ) -> dict[NamespacedName, DeclaredConfig]:
        """Return what Git declares for each live configuration, with a `problem` if Git does not authorize its spec.

        Those whose GitSource has not been read yet are left out.

        Raises:
            TransientError, BlockedError: a Sync cannot be read.
        """
        known = self._declarations  # an invalidation during the awaits below drops what is added here
        stale = {
            ObjectId(CONFIG_GROUP, config.state.kind, *key): config
            for key, config in configs.items()
            if key not in known or not known[key].is_about(config)
        }
        if stale:
            for key, declaration in (await self._check_all(stale)).items():
                config = configs[key]
                known[key] = _CheckedSpec(config.marked, config.spec_digest, declaration, config.state.applied_commit)

        for key in self._spec_digests.keys() - configs.keys():
            del self._spec_digests[key]
        return {
            key: cover_first_write(declaration, config)
            for key, config in configs.items()
            if (declaration := known[key].declaration)
        }

    async def confirm_opt_ins(self, devices: Mapping[NamespacedName, OwnedObject]) -> frozenset[NamespacedName]:
        """Return the devices whose `allowUnconfirmedWrites` is also set in Git.

        Raises:
            TransientError, BlockedError: a Sync cannot be read.
        """
        known = self._opt_ins
        stale = {
            ObjectId(CISCO_GROUP, "CiscoDevice", *key): marked
            for key, marked in devices.items()
            if (key, marked) not in known
        }

        for identity, declared in (await self._reader.read_all(stale)).items():
            document = declared.document
            is_declared = document is not None and bool(
                view_as(CiscoDevice, document.tree).spec.allow_unconfirmed_writes
            )
            known[NamespacedName(identity.namespace, identity.name), stale[identity]] = is_declared
        return frozenset(key for key, marked in devices.items() if known[key, marked])

    async def _check_all(self, configs: Mapping[ObjectId, CachedConfig]) -> dict[NamespacedName, DeclaredConfig | None]:
        """Return what Git declares for these configurations, with what its history says about their devices."""
        declared = await self._reader.read_all({identity: config.marked for identity, config in configs.items()})
        declarations: dict[NamespacedName, DeclaredConfig | None] = {}
        revisions = {}
        groups: dict[tuple[NamespacedName, str], list[_Compared]] = defaultdict(list)
        for identity, config in configs.items():
            declaration = declarations[config.state.key] = await self._compare(config, declared[identity])
            document = declared[identity].document
            revision = declared[identity].revision
            if declaration and document and revision:
                revisions[revision.source, revision.commit] = revision
                groups[revision.source, revision.commit].append(_Compared(config.state, declaration, document))

        for source, group in groups.items():
            declarations |= await self._add_history(revisions[source], group)
        return declarations

    async def _add_history(
        self, revision: AcceptedRevision, group: Sequence[_Compared]
    ) -> dict[NamespacedName, DeclaredConfig]:
        """Return the declarations with the earlier commits that their devices lack, and unanswered deleted values.

        One read of the repository serves all devices of the revision.
        """
        declarations = {item.config.key: item.declaration for item in group}
        gaps = {item.config.key: gap for item in group if (gap := find_gap(item.config, item.declaration))}
        if gaps:
            answers = await asyncio.to_thread(self._list_earlier_commits, revision, [*gaps.values()])
            for key, lacked in zip(gaps, answers, strict=True):
                declarations[key] = replace(declarations[key], lacked_commits=lacked)

        enforcements = {
            config.key: Enforcement(document, config.applied_commit, config.created)
            for config, _, document in group
            if _may_be_first_write(config, declarations[config.key])
        }
        if enforcements:
            deleted = await asyncio.to_thread(self._list_deleted_values, revision, [*enforcements.values()])
            for key, enforcement in enforcements.items():
                declarations[key] = replace(declarations[key], deleted_values=deleted.get(enforcement.document.id, ()))
        return declarations

    async def _compare(self, config: CachedConfig, declared: GitDeclaration) -> DeclaredConfig | None:
        """Return what Git declares for a live configuration; None if Git has not been read yet.

        The result has a `problem` if the object is not declared, or if its live spec is not the declared one.
        """
        document = declared.document
        revision = declared.revision
        if document is None or revision is None:
            if not declared.message:
                return None
            return DeclaredConfig(problem=f"{declared.message}; only a signed commit can change a device")

        declared_digest = await self._digest_declared_spec(config, document)
        declaration = DeclaredConfig(file=document.file)  # an invalid spec names no device and no Secret
        if declared_digest:
            declaration = _describe_document(document, revision, declared_digest)
        if get_objects(declared.sync, "spec", "stages"):
            declaration = replace(
                declaration,
                staged_generation=get_int(declared.sync, "metadata", "generation"),
                device_labels=_find_device_labels(document, revision.provenance),
            )

        if refusal := check_spec(declared, live_digest=config.spec_digest, declared_digest=declared_digest):
            secrets = declaration.secrets if refusal.is_outdated else ()
            return replace(declaration, problem=refusal.message, is_outdated=refusal.is_outdated, secrets=secrets)

        return replace(
            declaration,
            ignores_window=declaration.has_window_consent,
            predates_restore=await predates_restore(revision, declaration.commit),
        )

    async def _digest_declared_spec(self, config: CachedConfig, document: Document) -> str:
        """Return the digest of the spec in Git, or "" if it is invalid. It is cached until the document changes."""
        known = self._spec_digests.get(config.state.key)
        if known is None or known.document_digest != document.digest:
            spec_digest = await asyncio.to_thread(digest_spec, CONFIG_SPECS[config.state.kind], document.tree)
            known = self._spec_digests[config.state.key] = _SpecDigest(document.digest, spec_digest)
        return known.spec_digest


def _may_be_first_write(config: ConfigState, declaration: DeclaredConfig) -> bool:
    """Return True if the next write may be the first since `report`."""
    if declaration.problem or declaration.drift_policy != "revert" or not declaration.commit:
        return False

    # The usual commit costs no read: the device has had this spec, or the one before it.
    earlier = (item.commit for item in (build_records(config, declaration) or ())[:2])
    return config.applied_commit not in (declaration.commit, *earlier)


def cover_first_write(declaration: DeclaredConfig, config: CachedConfig) -> DeclaredConfig:
    """Return the declaration with a `ManagementChange` consent for the spec's digest changed to the plan's digest.

    This applies only if there is a plan and the device has had no spec of this object yet. The plan for a replaced
    device does not exist when the replacement is signed, so the consent cannot name it.
    """
    plan = config.state.plan
    if not declaration.consents or plan is None or config.state.applied_commit:
        return declaration

    wanted = ("ManagementChange", config.spec_digest)
    consents = (
        consent.model_copy(update={"digest": plan.digest}) if (consent.type, consent.digest) == wanted else consent
        for consent in declaration.consents
    )
    return replace(declaration, consents=tuple(consents))


def _list_device_access(config: Document, provenance: Provenance) -> frozenset[str]:
    """Return the digests of the identity, address and credential references that Git declares for a config's device."""
    return frozenset(digest_device_access(device.tree) for device in _list_devices(config, provenance))


def _find_device_labels(config: Document, provenance: Provenance) -> Mapping[str, str] | None:
    """Return the labels of a config's CiscoDevice in Git, or None unless Git decides them."""
    labels = [get_str_map(device.tree, "metadata", "labels") for device in _list_devices(config, provenance)]
    return labels[0] if labels and all(other == labels[0] for other in labels) else None


def _list_devices(config: Document, provenance: Provenance) -> list[Document]:
    """Return the CiscoDevices in Git that may be a config's device.

    The list is empty if a document of that device is held back for lack of authorization, or is annotated `Ignore` or
    `IfNotPresent`. Such a document does not say what the cluster must have.
    """
    devices = provenance.authority.writes.list_devices(config)
    modes = {get_str(device.tree, "metadata", "annotations", ANNOTATION_APPLY) for device in devices}
    if modes & {"Ignore", "IfNotPresent"} or any(device.place in provenance.authority.held for device in devices):
        return []
    return devices


def _describe_document(document: Document, revision: AcceptedRevision, spec_digest: str) -> DeclaredConfig:
    """Return the `DeclaredConfig` of a valid configuration in Git: its commit and signer, settings and consents."""
    provenance = revision.provenance
    config = view_config(document.tree)
    introduced = provenance.get(document.place, SPEC)
    consents, void = _read_consents(document, provenance)

    allowed_halt = ""
    if provenance.get(document.place, format_pointer(_HALT_CONSENT)) is not None:
        allowed_halt = get_str(document.tree, *_HALT_CONSENT)
    if detail := provenance.get_void_reason(document.place, format_pointer(_HALT_CONSENT)):
        void[HALTED_CHANGE] = detail
    if detail := provenance.get_void_reason(document.place, _OUTAGE_CONSENT):
        void[OUTAGE] = detail
    if detail := provenance.get_void_reason(document.place, format_pointer(_WINDOW_CONSENT)):
        void[ANNOTATION_ALLOW_OUTSIDE_WINDOW] = detail

    annotations = get_object(document.tree, "metadata", "annotations")
    window_consent = provenance.get(document.place, format_pointer(_WINDOW_CONSENT))
    origins = provenance.list_fields(document.place).values()
    last = max(origins, key=lambda origin: (origin.first_seen, origin.at), default=None)
    return DeclaredConfig(
        file=document.file,
        last_change=SeenCommit(to_rfc3339(last.first_seen), to_rfc3339(last.at), last.commit) if last else None,
        # The operator vouched for the pinned root, so its content needs no signer.
        commit=introduced.commit if introduced is not None else provenance.root or None,
        signer=introduced.person if introduced is not None else "",
        device=config.spec.device_ref.name,
        device_access=_list_device_access(document, provenance),
        drift_policy=config.spec.drift_policy,
        keys=frozenset(config.spec.source.inline),
        secrets=tuple(sorted({ref.name for ref in config.spec.secret_refs})),
        consents=tuple(consents),
        allowed_halt=allowed_halt,
        source=revision.source,
        blob=document.blob,
        has_default_check_mode=config.spec.checks is not None and config.spec.checks.mode is None,
        holds_outages=is_guarded(document.tree),
        spec_digest=spec_digest,
        has_window_consent=window_consent is not None and get_str(document.tree, *_WINDOW_CONSENT) == spec_digest,
        window_consent_at=to_rfc3339(window_consent.first_seen) if window_consent else "",
        given_consents={name: get_str(annotations, name) for name in CONSENT_ANNOTATIONS.intersection(annotations)},
        has_outage_consent=provenance.get(document.place, _OUTAGE_CONSENT) is not None,
        void_consents=void,
    )


def _read_consents(document: Document, provenance: Provenance) -> tuple[list[GrantedConsent], dict[str, str]]:
    """Return the signed consents to a plan, and for each consent that does not count, the reason."""
    consents: list[GrantedConsent] = []
    void: dict[str, str] = {}
    for consent, annotation in CONSENT_ANNOTATION_BY_TYPE.items():
        pointer = format_pointer(("metadata", "annotations", annotation))
        if (given := provenance.get(document.place, pointer)) is not None:
            digest = get_str(document.tree, "metadata", "annotations", annotation)
            try:
                consents.append(parse(GrantedConsent, {"type": consent, "digest": digest, "signer": given.person}))
            except Refused:
                void[consent] = f"{annotation} is not a plan digest"
        elif detail := provenance.get_void_reason(document.place, pointer):
            void[consent] = detail
    return consents, void
