"""Server-side apply of one object and of one batch of objects.

The first request never forces, and the response determines what happens next:

- A conflict is forced if `authorize_force` allows it, as when the fields were ours before (drift) or no value changes.
  Any other conflict holds the object.
- A change to an immutable field needs a signed consent that names the live UID.
- A missing namespace or kind holds the object until it exists.

An error affects only its own object.
"""

import contextlib
from collections.abc import Awaitable, Callable, Iterable, Sequence, Set
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Final

from gitops_ctl.api.names import ANNOTATION_RECREATE, FIELD_MANAGER
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import BlockedError, Conflict, GitopsError, TransientError
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_str
from gitops_ctl.core.tasks import map_bounded
from gitops_ctl.documents.sops.encrypted_file import DecryptionError
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.discovery import RestMapper
from gitops_ctl.kube.errors import (
    AlreadyExists,
    FieldCause,
    FieldConflict,
    KindNotServed,
    NamespaceMissing,
    ServerRefused,
)
from gitops_ctl.kube.packed_config import get_packed_text
from gitops_ctl.kube.resources import Resource
from gitops_ctl.sync.apply.create_hooks import get_create_hook, prepare_existing_object, prepare_new_object
from gitops_ctl.sync.apply.decryption import SecretDecryptor
from gitops_ctl.sync.apply.field_path import declares, owns
from gitops_ctl.sync.apply.former_tools import Handover, has_former_manager, plan_handover
from gitops_ctl.sync.apply.managed_fields import (
    build_claim_patch,
    build_migration_patch,
    build_takeover_patch,
    needs_takeover,
    predict_takeover,
)
from gitops_ctl.sync.apply.nulls import send_with_accepted_nulls
from gitops_ctl.sync.apply.outage import OutageDetector
from gitops_ctl.sync.apply.preview import ApplyPreview
from gitops_ctl.sync.apply.unions import find_leftovers
from gitops_ctl.sync.apply.width import APPLY_CONCURRENCY, compute_width
from gitops_ctl.sync.consents import build_missing_consent
from gitops_ctl.sync.desired.build import is_consented
from gitops_ctl.sync.drift.diff import is_unchanged
from gitops_ctl.sync.drift.ignored import keep_ignored_fields
from gitops_ctl.sync.live.digest import build_view, get_applied_fields
from gitops_ctl.sync.model import (
    ApplyAction,
    ApplyMode,
    ApplyReason,
    ApplyResult,
    DesiredManifest,
    HeldObject,
    InventoryEntry,
    LiveView,
    OwnerId,
)
from gitops_ctl.sync.packing import PLAIN, StoredSource, choose_form, is_device_config, read_stored_source
from gitops_ctl.sync.prune.plan import get_propagation

NOT_SERVED_DELAYS_S: Final = (0.05, 0.1, 0.2, 0.4, 0.8)
"""Retry delays after a 404 for a discovered kind. Its endpoint appears some milliseconds after Established."""

RECREATE_TIMEOUT_S: Final = 10.0
"""How long a recreate waits for the old object to be deleted before the reconcile moves on."""

MAX_TAKEOVER_ATTEMPTS: Final = 5
"""Attempts to take over fields from another tool while another writer keeps changing the object."""


@dataclass(frozen=True, slots=True)
class ApplyTarget:
    """The cluster that a Sync applies to, and the identity that it uses.

    Attributes:
        account: user name of the ServiceAccount that every request impersonates. CLI commands pass None to use the
            client's own identity.
        get_last_applied: returns the last applied version of an object, if known. Called only on a conflict or a
            takeover.
        is_claimed_by: reports whether another owner declares an object.
        should_continue: returns False once a newer revision is waiting or the process is stopping. Every wait checks
            it.
        to_view: reduces the server's response to a view.
        decryptor: None if no object is encrypted.
    """

    client: KubeClient
    mapper: RestMapper
    clock: Clock
    account: str | None
    get_last_applied: Callable[[ObjectId], Awaitable[DesiredManifest | None]]
    is_claimed_by: Callable[[OwnerId, ObjectId], bool]
    should_continue: Callable[[], bool]
    to_view: Callable[[DesiredManifest, JsonObject], LiveView] = lambda _desired, obj: build_view(obj)
    decryptor: SecretDecryptor | None = None

    async def decrypt(self, desired: DesiredManifest) -> DesiredManifest:
        """Return the manifest with any encrypted values decrypted, or raise GitopsError. Do not keep the result."""
        if not desired.encrypted:
            return desired
        if self.decryptor is None:
            raise DecryptionError("this process has no keys")
        return await self.decryptor.decrypt(desired)


_MANUAL_EDIT_PREFIX = "the document is incompatible with a manual edit; undo that edit, or delete the object: "
"""An apply leaves other managers' fields alone, and a list item whose key was edited belongs to the editor."""


async def apply_batch(
    actions: Sequence[ApplyAction],
    *,
    target: ApplyTarget,
    on_result: Callable[[ApplyResult], None],
    outage: OutageDetector,
) -> None:
    """Apply a batch, several objects at a time, and pass each result to `on_result` as it completes.

    Once `target.should_continue` returns False, applies in flight finish and no more are started.

    Raises:
        Unavailable: the API server is unreachable. Objects that were not attempted are not reported.
    """

    async def apply(action: ApplyAction) -> None:
        if target.should_continue():
            applied = await apply_one(action, target=target)
            on_result(applied)
            await outage.record(transient=applied.transient)

    await map_bounded(apply, actions, width=compute_width([action.desired.manifest for action in actions]))


async def apply_one(action: ApplyAction, *, target: ApplyTarget) -> ApplyResult:
    """Apply one object with server-side apply. A GitopsError is not raised but returned in the result's `held`."""
    try:
        if action.desired.encrypted:
            return await _apply_encrypted(action, target)
        return await _ApplyAttempt(action, target).apply()
    except GitopsError as error:
        return _hold_for_error(action, error)


def _hold_for_error(action: ApplyAction, error: GitopsError) -> ApplyResult:
    # These can clear without a new commit.
    if isinstance(error, KindNotServed):
        return _hold(action, ErrorCode.KIND_NOT_SERVED, error.message, retry=True)
    if isinstance(error, NamespaceMissing):
        return _hold(action, ErrorCode.DEPENDENCY_NOT_READY, error.message, retry=True)
    if isinstance(error, TransientError):
        held = _hold(action, error.code, error.message, retry=True, reason=ErrorCode.APPLY_REFUSED.reason)
        return ApplyResult(action, held=held.held, retry=True, transient=True)
    if isinstance(error, BlockedError):
        return _hold(action, error.code, error.message, retry=True, reason=ErrorCode.APPLY_REFUSED.reason)

    message = error.message
    if action.reason is ApplyReason.DRIFTED and isinstance(error, ServerRefused) and error.fields:
        message = _MANUAL_EDIT_PREFIX + message
    return _hold(action, ErrorCode.APPLY_REFUSED, message)


async def _apply_encrypted(action: ApplyAction, target: ApplyTarget) -> ApplyResult:
    """Decrypt and apply an object. The result holds the original, encrypted action, so that no plaintext is kept."""
    try:
        plain = replace(action, desired=await target.decrypt(action.desired))
    except DecryptionError as error:
        return _hold(action, error.code, error.message, retry=True)

    result = await _ApplyAttempt(plain, target).apply()
    return replace(result, action=action)


def _hold(action: ApplyAction, code: ErrorCode, message: str, *, retry: bool = False, reason: str = "") -> ApplyResult:
    desired = action.desired
    held = HeldObject(desired.id, code, message, desired.file, desired.line, reason)
    return ApplyResult(action, held=held, retry=retry)


@dataclass
class _ApplyAttempt:
    """Performs one server-side apply of one object, including conflicts, takeovers and consented recreation."""

    action: ApplyAction
    target: ApplyTarget
    took_from: tuple[str, ...] = field(default=())
    response: JsonObject = field(default_factory=dict)
    source: StoredSource = PLAIN

    async def apply(self) -> ApplyResult:
        desired = self.action.desired
        resource = await self.target.mapper.get_resource(desired.gvk)
        if desired.id.namespace and not resource.namespaced:
            # The kind was registered during this reconcile. The next one will resolve the correct object ID.
            text = "its kind was just found to be cluster-scoped"
            return _hold(self.action, ErrorCode.KIND_NOT_SERVED, text, retry=True)
        if is_device_config(desired.id) and get_packed_text(desired.manifest):
            # The workers would unpack what the trust policy has not seen.
            return _hold(self.action, ErrorCode.RULE, "Git has its source packed; commit the data itself")
        path = resource.path(desired.id.namespace, desired.id.name)

        if self.action.read_first or desired.mode is ApplyMode.IF_NOT_PRESENT:
            skipped = await self._check_existing(path)
            if skipped is not None:
                return skipped

        await self._run_create_hook(path)
        self.source = await self._find_source(path)
        if not desired.ignore_rules:
            return await self._send_and_take_over(path, desired.build_body(), resource)

        # If the apply changes nothing, then only ignored fields differed, which is no drift.
        before, body = await self._read_ignored_fields(path)
        result = await self._send_and_take_over(path, body, resource)
        return replace(result, only_ignored=before is not None and is_unchanged(before, self.response))

    async def _check_existing(self, path: str) -> ApplyResult | None:
        """Return the result for an existing object that must be left alone, or None if the apply may go on."""
        desired = self.action.desired
        existing = await self.target.client.find(path, account=self.target.account)
        if existing is None:
            return None

        owner = OwnerId.parse_annotation(build_view(existing).owner, identity=desired.id)
        if owner is not None and owner != desired.owner and self.target.is_claimed_by(owner, desired.id):
            return _hold(self.action, ErrorCode.OWNED_ELSEWHERE, f"belongs to Sync {owner.key}: owner id {owner}")
        if desired.mode is not ApplyMode.IF_NOT_PRESENT:
            return None

        # An object that this Sync created stays in the inventory; one created by others never enters it.
        live = self.target.to_view(desired, existing)
        if live.owner == desired.owner.format_annotation(desired.id):
            return ApplyResult(self.action, live)
        return ApplyResult(self.action)

    async def _find_source(self, path: str) -> StoredSource:
        """Return how the source of a device configuration is stored. Read the object if no informer has shown it."""
        if self.action.source is not None or not is_device_config(self.action.id):
            return self.action.source or PLAIN
        return read_stored_source(await self.target.client.find(path, account=self.target.account) or EMPTY)

    async def _read_ignored_fields(self, path: str) -> tuple[JsonObject | None, JsonObject]:
        """Return the live object, or None, and an apply body that leaves the fields in `spec.ignoreFields` alone."""
        live = await self.target.client.find(path, account=self.target.account)
        return live, keep_ignored_fields(self.action.desired, live=live).build_body()

    async def _run_create_hook(self, path: str) -> None:
        """If the object's kind has a `CreateHook`, send the apply that must precede the document's own."""
        creation = get_create_hook(self.action.desired)
        if creation is None:
            return

        async def send(body: JsonObject, manager: str) -> JsonObject:
            return await self._send(path, body, manager=manager)

        live = await self.target.client.find(path, account=self.target.account)
        if live is None:
            await prepare_new_object(creation, self.action.desired, send=send)
        else:
            await prepare_existing_object(creation, live, send=send)

    async def _send_and_take_over(self, path: str, body: JsonObject, resource: Resource) -> ApplyResult:
        """Apply, then take over the fields that kubectl or a former tool, such as Flux, still manages."""
        try:
            response = await self._send_or_claim_leftovers(path, body, resource)
        except FieldConflict as error:
            return self._hold_for_conflict(error)
        except ServerRefused as error:
            if error.immutable_fields:
                return await self._recreate(path, body, resource, error)
            raise

        try:
            if _needs_takeover(self.action, response):
                response = await self._take_over(path, body, response, build_takeover_patch)
            plan = await _prepare_handover(self.action, response, self.target)
            if plan is not None:
                response = await self._take_over(path, body, response, partial(_build_handover_patch, plan))
        except FieldConflict as error:
            return self._hold_for_conflict(error, retry=True)

        self.response = response
        return ApplyResult(self.action, self.target.to_view(self.action.desired, response), took_from=self.took_from)

    async def _send_or_claim_leftovers(self, path: str, body: JsonObject, resource: Resource) -> JsonObject:
        """Apply. If the server rejects only leftover fields, such as `rollingUpdate`, claim them and apply again."""
        client = self.target.client
        account = self.target.account
        try:
            return await self._send_or_force(path, body, resource)
        except ServerRefused as error:
            if not error.fields or error.immutable_fields:
                raise
            live = await client.find(path, account=account)
            if live is None:
                raise
            preview = _build_preview(self.action, path, self.target)
            leftovers = find_leftovers(error, body=body, live=live, may_take=preview.may_take)
            if not leftovers:
                raise

        await preview.apply_without(leftovers, body=body, live=live)  # dry run first: claim nothing for an invalid body
        await client.patch_json(path, build_claim_patch(live, leftovers), manager=FIELD_MANAGER, account=account)
        return await self._send_or_force(path, body, resource)

    async def _send_or_force(self, path: str, body: JsonObject, resource: Resource) -> JsonObject:
        """Apply. After a field conflict, apply with force if `authorize_force` allows it."""
        try:
            return await self._send_or_migrate(path, body, resource)
        except FieldConflict as error:
            taken = await authorize_force(self.action, error, path=path, target=self.target)
            self.took_from = tuple(sorted({cause.manager for cause in taken if cause.manager}))
            if self.action.desired.ignore_rules:  # the conflict may be a change to an ignored field since the read
                _, body = await self._read_ignored_fields(path)
            return await self._send(path, body, force=True)

    async def _send_or_migrate(self, path: str, body: JsonObject, resource: Resource) -> JsonObject:
        """Apply. If the server rejects an unserved API version in `managedFields`, rewrite those entries and retry."""
        dropped: set[str] = set()
        while True:
            try:
                return await self._send(path, body)
            except ServerRefused as error:
                if not error.dropped_version or error.dropped_version in dropped:
                    raise
                dropped.add(error.dropped_version)
                if not await self._migrate_managed_fields(path, resource, dropped=dropped):
                    raise

    async def _send(
        self, path: str, body: JsonObject, *, force: bool = False, manager: str = FIELD_MANAGER
    ) -> JsonObject:
        """Apply, retrying briefly if the endpoint is not served yet or the write lost a race."""
        client = self.target.client
        account = self.target.account
        send = partial(client.apply, path, manager=manager, force=force, account=account)
        body = choose_form(body, self.source)

        for wait_s in (*NOT_SERVED_DELAYS_S, 0.0):
            try:
                return await send_with_accepted_nulls(send, body)
            except KindNotServed:
                if not wait_s:
                    await self.target.mapper.refresh()
                    raise
                await self.target.clock.sleep(wait_s)
            except FieldConflict:
                raise
            except Conflict:
                if not wait_s:
                    raise
                await self.target.clock.sleep(wait_s)
        raise AssertionError("the last attempt returns or raises")

    def _hold_for_conflict(self, error: FieldConflict, *, retry: bool = False) -> ApplyResult:
        fields = format_list([f"{cause.field} of {cause.manager or 'another manager'}" for cause in error.causes])
        return _hold(self.action, ErrorCode.FIELD_CONFLICT, f"would take {fields}", retry=retry)

    async def _take_over(
        self, path: str, body: JsonObject, response: JsonObject, build_patch: Callable[[JsonObject], list[JsonObject]]
    ) -> JsonObject:
        """Take over the fields of another tool and apply again, which removes those that Git does not declare."""
        client = self.target.client
        account = self.target.account
        for _ in range(MAX_TAKEOVER_ATTEMPTS):
            patch = build_patch(response)
            if not patch:
                return response

            try:
                await client.patch_json(path, patch, manager=FIELD_MANAGER, account=account)
            except Conflict:  # the object changed in between
                response = await client.get(path, account=account)
                continue
            return await self._send(path, body)
        raise TransientError("is updated too often to take over the fields of another tool")

    async def _migrate_managed_fields(self, path: str, resource: Resource, *, dropped: Set[str]) -> bool:
        """Rewrite dropped API versions in `managedFields`. Return True if there were any."""
        client = self.target.client
        account = self.target.account
        live = await client.find(path, account=account)
        if live is None:
            return False

        known = await self.target.mapper.get_discovery()
        kind = resource.gvk.group_kind
        # Discovery still lists a version for a moment after the CRD handler has stopped serving it.
        served = [
            gvk.api_version for gvk in known.resources if gvk.group_kind == kind and gvk.api_version not in dropped
        ]

        patch = build_migration_patch(live, served=served)
        if patch:
            await client.patch_json(path, patch, manager=FIELD_MANAGER, account=account)
        return bool(patch)

    async def _recreate(self, path: str, body: JsonObject, resource: Resource, error: ServerRefused) -> ApplyResult:
        """Delete and recreate an object whose immutable field changed. Hold it unless a consent names its UID."""
        client = self.target.client
        account = self.target.account
        desired = self.action.desired

        live = await client.find(path, account=account)
        uid = get_str(live or {}, "metadata", "uid")
        if not is_consented(desired, ANNOTATION_RECREATE, uid):
            fields = format_list(error.immutable_fields)
            text = f"{fields} cannot change in place; to recreate the object, commit {ANNOTATION_RECREATE}: {uid}"
            consent = build_missing_consent(desired, ANNOTATION_RECREATE, uid)
            held = HeldObject(
                desired.id,
                ErrorCode.RECREATE_REQUIRED,
                text,
                desired.file,
                desired.line,
                recreate_uid=uid,
                consent=consent,
            )
            return ApplyResult(self.action, held=held)

        # Prove with a dry run that the new object is valid, before the old one is deleted.
        collection = resource.path(desired.id.namespace)
        # The old object still has the name. An invalid body fails before that check, so AlreadyExists means valid.
        create = partial(client.create, collection, manager=FIELD_MANAGER, dry_run=True, account=account)
        with contextlib.suppress(AlreadyExists):
            await send_with_accepted_nulls(create, body)

        view = build_view(live or {})
        propagation = get_propagation(InventoryEntry(desired.id, desired.gvk.version, uid), view)
        await client.delete(path, uid=uid, propagation=propagation, account=account)
        if not await self._wait_until_deleted(path, uid):
            return _hold(
                self.action, ErrorCode.DEPENDENCY_NOT_READY, "waiting for the old object to be deleted", retry=True
            )

        await self._run_create_hook(path)
        self.source = PLAIN
        response = await self._send(path, body)
        return ApplyResult(self.action, build_view(response), recreated=uid)

    async def _wait_until_deleted(self, path: str, uid: str) -> bool:
        deadline_s = self.target.clock.boot_s() + RECREATE_TIMEOUT_S
        while True:
            live = await self.target.client.find(path, account=self.target.account)
            if live is None or get_str(live, "metadata", "uid") != uid:
                return True
            if self.target.clock.boot_s() >= deadline_s or not self.target.should_continue():
                return False
            await self.target.clock.sleep(0.1)


async def authorize_force(
    action: ApplyAction, error: FieldConflict, *, path: str, target: ApplyTarget
) -> Sequence[FieldCause]:
    """Check that an apply may be forced after a field conflict, and return the fields that it takes back.

    Force is allowed for fields that were ours, for fields whose values do not change, for the managers in
    `spec.takeOverFrom`, and if the document requests it.

    Raises:
        FieldConflict: forcing would change another manager's field.
    """
    if _may_take_all(action):
        return error.causes

    # A field that our last apply declared was ours.
    before = await target.get_last_applied(action.id)
    sent = before.build_body() if before is not None else EMPTY
    causes = [cause for cause in error.causes if cause.manager not in action.desired.take_over_from]
    others = [cause.field for cause in causes if not declares(sent, cause.field)]
    if not others:
        return causes

    # A field that another manager applied with the same value is still in our `managedFields` entry.
    live = await target.client.find(path, account=target.account) or EMPTY
    others = [field for field in others if not owns(get_applied_fields(live), field)]
    if not others:
        return causes

    # The remaining fields belong to other managers, and must keep their values.
    preview = _build_preview(action, path, target)
    body = keep_ignored_fields(action.desired, live=live).build_body()
    changed = await preview.find_changed(others, body=body, live=live)
    if changed:
        conflicts = tuple(cause for cause in causes if cause.field in changed)
        raise FieldConflict(error.message, causes=conflicts, subject=error.subject) from error
    return [cause for cause in causes if cause.field not in others]


async def preview_apply(action: ApplyAction, *, path: str, target: ApplyTarget) -> JsonObject:
    """Return the object as `apply_one` would leave it, without changing anything.

    Raises:
        GitopsError: the server rejects the object or is unreachable.
    """
    preview = _build_preview(action, path, target)
    body = action.desired.build_body()
    try:
        result = await preview.apply(body)
    except FieldConflict as error:
        await authorize_force(action, error, path=path, target=target)
        result = await preview.apply(body, force=True)

    # Predict what is left after the fields of other tools are taken over.
    left = result
    if _needs_takeover(action, result):
        left = predict_takeover(result)
    plan = await _prepare_handover(action, result, target)
    if plan is not None:
        handover = plan(result)
        if handover is not None:
            left = handover.predict(left)

    if left == result:
        return result
    return await preview.take_over(result, left=left)


async def _prepare_handover(
    action: ApplyAction, response: JsonObject, target: ApplyTarget
) -> Callable[[JsonObject], Handover | None] | None:
    """Return a function that plans taking fields over from a tool such as Flux, or None if no tool must yield any."""
    if not has_former_manager(response, action.desired):
        return None

    previous = EMPTY
    if action.reason is ApplyReason.CHANGED:
        before = await target.get_last_applied(action.id)
        if before is not None:
            previous = keep_ignored_fields(before, live=response).manifest
    return partial(plan_handover, desired=action.desired, previous=previous)


def _build_handover_patch(plan: Callable[[JsonObject], Handover | None], live: JsonObject) -> list[JsonObject]:
    handover = plan(live)
    if handover is None:
        return []
    return handover.build_patch(live)


def _needs_takeover(action: ApplyAction, response: JsonObject) -> bool:
    """Return True if an applied object has fields to take over from kubectl. A changed UID counts as a new adoption."""
    return needs_takeover(response, is_new=get_str(response, "metadata", "uid") != action.known_uid)


def _may_take_all(action: ApplyAction) -> bool:
    return action.was_ours or action.desired.mode is ApplyMode.OVERRIDE


def _build_preview(action: ApplyAction, path: str, target: ApplyTarget) -> ApplyPreview:
    return ApplyPreview(target.client, path, target.account, may_take=_may_take_all(action))


async def dry_run_batch(
    actions: Iterable[ApplyAction], *, target: ApplyTarget, width: int = APPLY_CONCURRENCY
) -> tuple[ApplyResult, ...]:
    """Dry-run the applies and return a hold for each object that the server refuses, except for an immutable field."""

    async def ask(action: ApplyAction) -> ApplyResult | None:
        desired = action.desired
        try:
            resource = await target.mapper.get_resource(desired.gvk)
            path = resource.path(desired.id.namespace, desired.id.name)
            plain = await target.decrypt(desired)
            await _build_preview(action, path, target).apply(plain.build_body())
        except GitopsError as error:
            # The real apply will hit and report any other error.
            if isinstance(error, ServerRefused) and not error.immutable_fields:
                return _hold(action, ErrorCode.APPLY_REFUSED, f"dry run: {error.message}")
        return None

    results = await map_bounded(ask, actions, width=width)
    return tuple(refused for refused in results if refused is not None)
