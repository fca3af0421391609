"""Holds one configuration during a reconcile, and writes its status.

Each write costs the API server as much as the whole object, and most states of a change last for moments. A state that
nothing depends on is therefore deferred: it goes along with the next write, and gets its own only if it lasts.
"""

import asyncio
from collections.abc import Callable
from typing import Final

import structlog

from gitops_ctl.api.base import parse, parse_or_none
from gitops_ctl.api.cisco.config_kinds import CONFIG_MODELS
from gitops_ctl.api.cisco.iosxe_config_status import Grant, IOSXEConfigStatus
from gitops_ctl.api.names import (
    ANNOTATION_TAKES_OVER,
    FIELD_MANAGER_DEVICE_WORKER,
    PACKED_KEY,
    REQUEST_FOR_SECRET,
    REQUEST_NOT_COMPARED,
    REQUEST_WITHOUT_RETRY,
    RETRY_FOR_SECRET,
)
from gitops_ctl.api.predicates import get_reconcile_request
from gitops_ctl.api.view import get_json
from gitops_ctl.api.write_holds import WriteHold, get_owning_sync
from gitops_ctl.core.canonical import digest
from gitops_ctl.core.errors import Conflict, GitopsError, NotFound
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue, get_object
from gitops_ctl.core.name_formats import is_subdomain
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.devices.access.suppression import log_and_suppress
from gitops_ctl.devices.config.driver import build_profile, describe_unusable_driver, read_status_profile
from gitops_ctl.devices.config.objects import CHECK_TIME_REFRESH_S, get_driver_name, get_inline, view_config
from gitops_ctl.devices.config.reasons import ConfigReason
from gitops_ctl.devices.config.worker.dependencies import ConfigWorkerDependencies
from gitops_ctl.devices.config.worker.events import list_events
from gitops_ctl.devices.config.worker.model import ConfigBlocked, Readiness
from gitops_ctl.devices.config.worker.packing import (
    DAMAGED_SOURCE,
    announce_packing,
    build_history_patch,
    is_packing_enabled,
)
from gitops_ctl.devices.config.worker.reader import ConfigReader
from gitops_ctl.devices.config.worker.status import set_readiness
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.kube.packed_config import has_packed_history
from gitops_ctl.kube.resources import DEVICE_CONFIGS
from gitops_ctl.kube.runtime.status import Precondition, patch_status
from gitops_ctl.kube.write_holds import fetch_hold

DEFER_S: Final = 5.0
LARGE_CHANGE_DEFER_S: Final = 20.0
"""`DEFER_S` under a `singleUse` slot. It ends before the manager takes back a slot that has no plan."""

log = structlog.get_logger(__name__)


class ConfigStore:
    """Holds one device configuration during a reconcile, and writes its status, at once or deferred.

    `spec`, `inline` and `generation` stay as they were first read. `status` is the stored status plus what is deferred.
    Call `close` at the end.
    """

    def __init__(
        self, deps: ConfigWorkerDependencies, reader: ConfigReader, obj: JsonObject, *, on_attempt: Callable[[], None]
    ) -> None:
        """Parse the object. `on_attempt` is called after each stored step of a write, and before a recovery logs in."""
        self.on_attempt = on_attempt
        view = view_config(obj)
        self.kind: str = view.kind
        self.driver = get_driver_name(obj)
        # The inline data is left out here. The mapping engine validates it, off the event loop.
        config = parse(CONFIG_MODELS[self.kind], {**obj, "spec": {**get_json(view.spec), "source": {"inline": {}}}})
        self.key = NamespacedName.from_object(obj)
        self.uid = config.metadata.uid
        self.generation = config.metadata.generation
        self.spec = config.spec
        self._inline = get_inline(view)
        self.status = self._stored = config.status
        self.request = self._first_request = get_reconcile_request(obj)
        self._handled_request = config.status.last_handled_reconcile_at
        self._has_asked_for_request = bool(config.status.by_hand and config.status.by_hand.lacks_flag)
        self._metadata = view.metadata
        self._packs = is_packing_enabled()
        self._has_packed_history = has_packed_history(obj)
        self._deps = deps
        self._reader = reader
        self._client = deps.worker.client
        self._writing = asyncio.Lock()
        self._timer: asyncio.Task[None] | None = None
        self._has_step_file = False
        self.is_request_postponed = False
        """A requested retry has met a busy device, and stays open for the next reconcile."""

    @property
    def inline(self) -> JsonObject:
        """The device's data. Raises ConfigBlocked if it is stored packed, and cannot be unpacked."""
        if PACKED_KEY in self._inline:
            raise ConfigBlocked(ConfigReason.CONFIGURATION_INVALID, DAMAGED_SOURCE)
        return self._inline

    @property
    def reference(self) -> str:
        """The object's name and namespace as arguments of a command, such as `access-1 -n campus`."""
        return f"{self.key.name} -n {self.key.namespace}"

    @property
    def sibling_keys(self) -> frozenset[str]:
        """The top-level keys that Git gives to other objects of the device, according to the manager."""
        return frozenset(self.status.grant.sibling_keys or () if self.status.grant else ())

    @property
    def is_requested(self) -> bool:
        """True if the `requested-at` annotation, as first read, asks for a reconcile that is not yet handled."""
        handled = self.status.last_handled_reconcile_at
        return self._first_request not in ("", handled) and handled == self._handled_request

    @property
    def is_retry_requested(self) -> bool:
        """True if an unhandled `requested-at` annotation also asks to send a failed write again."""
        if self._handled_request == self._first_request + REQUEST_NOT_COMPARED:
            return False
        return self.is_requested and not self._first_request.startswith(REQUEST_WITHOUT_RETRY)

    @property
    def is_save_requested(self) -> bool:
        """True if a retry request answers a status that has asked for one to end the hold of a save."""
        return self._has_asked_for_request and self.is_retry_requested

    @property
    def has_newer_request(self) -> bool:
        """True if the `requested-at` annotation has changed since this reconcile began."""
        return self.request != self._first_request

    @property
    def is_current(self) -> bool:
        """False once the object is known to have a newer spec."""
        return self._metadata.generation == self.generation

    @property
    def must_inherit(self) -> bool:
        """True if the manager says that an earlier object has written the device, and its copy was not looked for."""
        grant = self.status.grant
        return grant is not None and grant.resumes == "Owner" and not self.status.inherited

    @property
    def former_nodes(self) -> tuple[str, ...]:
        """The nodes of earlier specs that the manager asks for, because nothing tells whether the device has them."""
        grant = self.status.grant
        return (grant.former_nodes or ()) if grant is not None and not self.status.last_applied_hash else ()

    @property
    def stored_attempt(self) -> str:
        return self._stored.attempt or ""

    def digest_spec(self) -> str:
        """Return the digest of the spec, which is the same for a plain and a packed source."""
        return digest([self.spec.to_dict(), self._inline])

    def get_profile(self) -> DeviceProfile:
        """Return the profile for the release and platform in the status, which the stored ownership also uses."""
        return read_status_profile(self.driver, self.status)

    def suppress(self, *kinds: type[Exception], action: str) -> log_and_suppress:
        """Suppress errors of these kinds, and log them with the object's device."""
        return log_and_suppress(*kinds, action=action, device=self.spec.device_ref.name)

    def catch_up(self) -> None:
        """Update `status.grant` from the watch's cache, without a request, unless a status write is under way."""
        if not self._writing.locked():
            self._take_grant(self._reader.find_watched(self.key, unless_version=self._version))

    async def refresh(self) -> bool:
        """Read the grant again; return False if the object was deleted, or someone else wrote the rest of the status."""
        async with self._writing:
            return self._take_grant(await self._reader.fetch(self.key))

    async def inherit_former_ownership(self) -> None:
        """Copy the ownership and known secrets of the device's former configuration; raises ConfigBlocked.

        After a rename an annotation names that object, which counts only until this one is compared with the device.
        """
        name, _, uid = self._metadata.annotations.get(ANNOTATION_TAKES_OVER, "").partition("/")
        if is_subdomain(name) and uid and self.status.last_device_check is None and not self.status.ownership:
            former = NamespacedName(self.key.namespace, name)
            deps = self._deps
            device = self.spec.device_ref.name
            status = await deps.takeovers.fetch_status(self._client, former, uid, self.status, device=device)
            await self.update(status)
            if status.ownership:
                deps.takeovers.remove_copy(name, uid)
            await deps.remember_secrets(device, await deps.remember_secrets(name, ()))

        if self.must_inherit:
            takeovers = self._deps.takeovers
            await self.update(
                await takeovers.resume_status(self._client, self.key, self.status, device=self.spec.device_ref.name)
            )

    async def fetch_hold(self) -> WriteHold | None:
        """Return the pause or the suspended Sync that stops writes to the device, or None; raises GitopsError."""
        device = NamespacedName(self.key.namespace, self.spec.device_ref.name)
        context = self._deps.devices.find_context(device)
        device_sync = context.device.owning_sync if context and context.device else None
        own_sync = get_owning_sync({"metadata": get_json(self._metadata)})
        return await fetch_hold(self._client, device, own_sync, device_sync)

    def apply_readiness(self, status: IOSXEConfigStatus, readiness: Readiness) -> IOSXEConfigStatus:
        """Return `status` with this phase and these conditions for the generation that was read."""
        release = "" if describe_unusable_driver(self.driver) else status.device_release
        note = build_profile(self.driver, release).release_note if release else ""
        now = self._client.clock.wall()
        reported = set_readiness(status, readiness, self.generation, now, note)
        return announce_packing(reported, earlier=status, now=now) if self._packs else reported

    def build_report(self, status: IOSXEConfigStatus, readiness: Readiness) -> IOSXEConfigStatus:
        """Return `status` with the phase and conditions of `readiness`, and the `requested-at` request marked handled.

        A request whose retry met a busy device stays open.
        """
        if self.is_requested and not self.is_request_postponed:
            status = status.model_copy(update={"last_handled_reconcile_at": self._first_request})
        return self.apply_readiness(status, readiness)

    async def report(self, status: IOSXEConfigStatus, readiness: Readiness, *, exclusive: bool = False) -> None:
        """Write `status` with the phase and conditions of `readiness`, and mark a reconcile request as handled.

        With `exclusive`, the write fails if the object has changed since it was last read.
        """
        await self.update(self.build_report(status, readiness), exclusive=exclusive)

    async def report_unread(self, status: IOSXEConfigStatus, readiness: Readiness) -> None:
        """Write a status that says why the device was not compared.

        A request from `gitops-ctl secret` is not marked as handled, because the new value is still unsent.
        """
        if self._first_request.startswith(REQUEST_FOR_SECRET):
            await self.update(self.apply_readiness(status, readiness))
        elif self._first_request.startswith(RETRY_FOR_SECRET) and self.is_requested and not self.is_request_postponed:
            answer = {"last_handled_reconcile_at": self._first_request + REQUEST_NOT_COMPARED}
            await self.update(self.apply_readiness(status.model_copy(update=answer), readiness))
        else:
            await self.report(status, readiness)

    def defer(self, status: IOSXEConfigStatus) -> None:
        """Make `status` the current one without writing it yet. The next `update` writes it, or else a timer."""
        self.status = status.model_copy(update={"grant": self._stored.grant})
        if self._timer is None:
            self._timer = asyncio.create_task(self._write_late())

    def keep_step(self, attempt: str) -> bool:
        """Store a step of a write on the volume until the next `update`. Return False if that fails."""
        self._has_step_file = True
        return self._deps.steps.write(self.key.name, attempt, uid=self.uid, after=self.stored_attempt)

    def read_attempt(self) -> str:
        """Return the last step of an interrupted write, from the volume or from status; "" if there is none."""
        kept = self._deps.steps.read(self.key.name, uid=self.uid, after=self.stored_attempt)
        self._has_step_file = bool(kept)
        return kept or self.stored_attempt

    async def update(self, status: IOSXEConfigStatus, *, exclusive: bool = False) -> None:
        """Write the status fields that differ from the stored ones, and emit the Events that follow from them.

        Args:
            exclusive: fail unless the object, and so its grant, is unchanged since it was last read. Otherwise a
                deleted object is not an error: a transaction that has begun runs to its end.

        Raises:
            GitopsError: the status was not written, or the reply was lost.
        """
        async with self._writing:
            self.close()
            await self._write(status, exclusive=exclusive)
            self.status = self._stored
        if status.attempt:
            self.on_attempt()
        if self._has_step_file:
            self._deps.steps.remove(self.key.name)
            self._has_step_file = False

    def close(self) -> None:
        """Stop the timer that would write a deferred status."""
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None

    @property
    def _version(self) -> str:
        return self._metadata.resource_version

    async def _write_late(self) -> None:
        """Write the deferred status whenever it has waited long enough, until `update` or `close` cancels this task.

        The write is exclusive, so that it cannot land after a later status. The next `update` makes up for a failure.
        To avoid a conflict it first takes a newer version from the watch, but only one with the same spec and grant.
        The first step of a write is checked against the spec and grant that the reconcile has seen, so those must not
        change here.
        """
        while True:
            is_large_change = self.status.grant is not None and self.status.grant.single_use
            await self._client.clock.sleep(LARGE_CHANGE_DEFER_S if is_large_change else DEFER_S)
            async with self._writing:
                watched = self._reader.find_watched(self.key, unless_version=self._version) or EMPTY
                config = view_config(watched)
                grant = parse_or_none(Grant, get_json(config.status.grant))
                if config.metadata.generation == self.generation and grant == self.status.grant:
                    self._take_grant(watched)
                with self.suppress(GitopsError, action="write a deferred status"):
                    await self._write(self.status, exclusive=True)

    async def _write(self, status: IOSXEConfigStatus, *, exclusive: bool) -> None:
        """Patch the status fields that changed, if any, and emit their Events. See `update` for `exclusive`.

        Until the reply arrives, cached copies of the object are not trusted, because the write may have landed.
        """
        old = self._stored
        patch = build_status_patch(old, status)
        patch = {**patch, **build_history_patch(old, status, packs=self._packs, is_packed=self._has_packed_history)}
        if not patch:
            return
        path = DEVICE_CONFIGS[self.kind].path(*self.key)
        read = Precondition(self.uid, self._version if exclusive else None)
        self._reader.expect(self.key, "")
        try:
            obj = await patch_status(self._client, path, read, patch, manager=FIELD_MANAGER_DEVICE_WORKER)
        except Conflict:
            self._reader.expect(self.key, self._version)
            raise
        except NotFound:
            if exclusive:
                raise
            self._stored = status
            return
        self._reader.note_reply(self.key, obj)
        self._accept(obj, parse(IOSXEConfigStatus, get_object(obj, "status")))
        self._emit_events(old, status)

    def _take_grant(self, obj: JsonObject | None) -> bool:
        """Adopt `status.grant` and the metadata from a newer copy of the object, and return True.

        Change nothing and return False if `obj` is None, or has another UID or differs in the rest of its status.
        """
        if obj is None or view_config(obj).metadata.uid != self.uid:
            return False
        stored = parse(IOSXEConfigStatus, get_object(obj, "status"))
        if stored.model_copy(update={"grant": self._stored.grant}).to_dict() != self._stored.to_dict():
            return False
        self._accept(obj, stored)
        return True

    def _accept(self, obj: JsonObject, stored: IOSXEConfigStatus) -> None:
        self._stored = stored
        self.status = self.status.model_copy(update={"grant": stored.grant})
        self.request = get_reconcile_request(obj)
        self._metadata = view_config(obj).metadata
        self._has_packed_history = has_packed_history(obj)

    def _emit_events(self, old: IOSXEConfigStatus, new: IOSXEConfigStatus) -> None:
        gvk = DEVICE_CONFIGS[self.kind].gvk
        regarding: JsonObject = {"apiVersion": gvk.api_version, "kind": gvk.kind, "metadata": get_json(self._metadata)}
        for event in list_events(old, new):
            reason = str(event.reason)
            log.info("configuration event", config=str(self.key), reason=reason, note=event.note)
            self._deps.events.emit(regarding, type=event.type, reason=reason, action="Configure", note=event.note)


def build_status_patch(old: IOSXEConfigStatus, new: IOSXEConfigStatus) -> JsonObject:
    """Return the merge patch from the status `old` to `new`, without the manager's `grant`.

    It is empty if nothing differs, or only a `lastDeviceCheck` that is still recent enough.
    """
    before = old.to_dict()
    after = new.to_dict()
    patch: dict[str, JsonValue] = {}
    for name in (before.keys() | after.keys()) - {"grant"}:
        value = after.get(name)
        if value != before.get(name):
            is_object = isinstance(value, dict)
            patch[name] = {**dict.fromkeys(get_object(before, name)), **get_object(after, name)} if is_object else value
    return {} if patch.keys() == {"lastDeviceCheck"} and _is_check_time_recent(old, new) else patch


def _is_check_time_recent(old: IOSXEConfigStatus, new: IOSXEConfigStatus) -> bool:
    """Return True if the stored `lastDeviceCheck` is less than an hour older than the new one, so it can stay.

    It is False if the grant has begun to wait since the stored time, because the manager then expects a newer check.
    """
    if old.last_device_check is None or new.last_device_check is None:
        return False
    stored = from_rfc3339(old.last_device_check)
    grant = old.grant
    if grant is not None and grant.state == "Waiting" and grant.since and from_rfc3339(grant.since) >= stored:
        # The manager takes a check after its decision as the sign that the worker is back.
        return False
    return 0 <= (from_rfc3339(new.last_device_check) - stored).total_seconds() < CHECK_TIME_REFRESH_S
