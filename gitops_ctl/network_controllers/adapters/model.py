"""The configuration, health and inventory values that adapters exchange with the worker's shared code."""

from collections.abc import Awaitable, Callable, Collection, Container, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Final, NamedTuple, TypeAlias

from gitops_ctl.api.cisco.network_controller_config_status import ChangeType, TaskPhase
from gitops_ctl.core.json_value import JsonObject, JsonValue

LeafPath: TypeAlias = tuple[str | int, ...]
RELEASE: Final = "release"
"""The part of an update that only gives up the claims which the entry no longer has."""


class Key(NamedTuple):
    """The kind and name that identify a controller object, such as `Key("area", "Global/Europe")`. Shown in status."""

    kind: str
    name: str

    def __str__(self) -> str:
        return f"{self.kind} {self.name}"


@dataclass(frozen=True, slots=True)
class EntryKind:
    """Describes one kind of object on the controller, and how the engine may compare and change it.

    Attributes:
        section: the section that owns entries of this kind.
        changes: what the adapter can do to such an entry. Empty if it is only reported.
        write_only: keys, at any depth, whose value the controller hides or rewrites. They are never compared.
        unordered: keys, at any depth, whose list of scalars is compared as a set.
        immutable: top-level keys that an update cannot change. A difference is reported and not applied.
        is_retried: False for a push to devices, which is repeated by itself only if the controller did not start it.
        keeps_failure: a failed write may have reached only some devices although the controller shows it, so the
            failure stays, and holds back what needs the entry.
        is_stored_first: the controller stores a change before its task sends it to devices. If the task fails, the
            controller shows the change although a device lacks it. An update with the same values sends it again.
        follows_needs: the entry is written again after an update of anything that it needs, also through other
            entries, because the controller does not show that it is outdated.
        was_partly_compared: the first releases of 0.1.0 overlooked settings that an update resets.
        is_newly_applied: a release up to 0.2.0 did not write this kind, so an upgrade alone does not start to.
        is_serial: it is sent only while no other operation of a serial kind is under way.
        deployed_by: the kind whose entry of the same name sends this one to devices. It is ours whenever this one is.
        placed_by: the other section that declares such entries. While it has unsupported keys, none is deleted.
        clearable: by the path of each optional key, the value that an update sends once the key has left the data.
            `*` stands for any key. `observe` gets that value as a declared one.
        defaulted: the pointers of the clearable keys for which the controller then shows a default of its own, so that
            only its receipt tells that they are cleared. `observe` does not get those.
        pushes_needs: the controller sends it to devices again with each update of what it needs.
        part_of: it exists only within the objects of these kinds that it needs, as a feature does in its profile. One
            that the config has created goes when it leaves the data without them, whatever the prune policy.
        is_shared: others may set further values of the same object, so a delete clears only the config's own.
    """

    name: str
    section: str
    changes: frozenset[ChangeType] = frozenset({"Add", "Update", "Delete"})
    write_only: frozenset[str] = frozenset()
    unordered: frozenset[str] = frozenset()
    immutable: frozenset[str] = frozenset()
    is_retried: bool = True
    keeps_failure: bool = False
    is_stored_first: bool = False
    follows_needs: bool = False
    was_partly_compared: bool = False
    is_newly_applied: bool = False
    is_serial: bool = False
    deployed_by: str = ""
    placed_by: str = ""
    clearable: Mapping[tuple[str, ...], JsonValue] = field(default_factory=dict, hash=False)
    defaulted: frozenset[str] = frozenset()
    pushes_needs: bool = False
    part_of: frozenset[str] = frozenset()
    is_shared: bool = False

    @property
    def is_staged(self) -> bool:
        """True if writes of this kind are sent one at a time and not retried. When one fails, all such writes stop."""
        return self.is_serial and not self.is_retried


class DevicePush(NamedTuple):
    """Marks an entry as a push of `subject`, such as a template, to devices.

    The first push of a subject goes to one device, and the others wait until that device runs it.

    Attributes:
        statuses: for each device, the declared entry that differs unless the device runs what it was sent. The key is
            the device's pointer into the values, or empty if the whole entry is about one device.
    """

    subject: Key
    statuses: Mapping[str, Key]


@dataclass(slots=True)
class Entry:
    """One controller object as a Network as Code document declares it.

    Attributes:
        pointer: its position below the document's top-level key, such as `/sites/areas/0`.
        values: the managed values under their Network as Code names, normalized as in `Observed.values`. A key that is
            absent is not compared. A list must have the same length, and its items are compared in the same way.
        needs: the entries that must exist, and be in sync if they are declared, before this one is changed.
        hold: if not empty, the reason why the entry is reported but not changed. It must not contain a value.
        is_sent_once: a change of its write-only values does not send them again.
        is_built_in: every controller has the object, so no config comes to own it by declaring it.
        origins: if `values` has other names than the document, the document's pointer for each one that differs.
        sources: the pointers of the other items that it takes values from. An unsupported key there holds it too.
        add_hold: why it cannot be created. It does not concern an object that exists.
        kept: the pointers of the clearable values that stay all the same when they leave the data.
        claims: what it takes that another object may have to give up first, such as a VNI or the ports of a switch.
    """

    key: Key
    pointer: str
    values: JsonObject
    needs: tuple[Key, ...] = ()
    hold: str = ""
    is_sent_once: bool = False
    origins: Mapping[str, str] | None = None
    push: DevicePush | None = None
    is_built_in: bool = False
    sources: tuple[str, ...] = ()
    add_hold: str = ""
    kept: frozenset[str] = frozenset()
    claims: frozenset[str] = frozenset()

    def locate(self, pointer: str) -> str:
        """Translate a pointer into `values` to the pointer of that key in the document, relative to the entry."""
        if not self.origins:
            return pointer
        head = pointer
        while head and head not in self.origins:
            head = head.rpartition("/")[0]
        return self.origins.get(head, "") + pointer[len(head) :]


@dataclass(slots=True)
class Observed:
    """An object on the controller.

    Attributes:
        id: the controller's id, or empty if it has none. An object that comes back with another id is not ours.
        needs: the objects that it lives in or uses. They are deleted only after it.
        raw: whatever the adapter needs to build a request; the engine does not read it.
        hidden: the declared leaves whose value this reply does not reveal. `values` has the declared value there, and
            the engine treats them as write-only.
        notes: by pointer, what to say about a difference. A note names keys and never values.
        is_on_devices: an update is pushed to devices and locks what uses the object. Such updates go one at a time,
            in the order of the table of kinds, and none follows one that has failed.
        is_unsent: the controller shows that it cannot have the declared write-only values yet.
        claims: what it has now, named as in `Entry.claims`.
        lacking: for a push that sends all that is saved, whoever saved it: the devices that lack some of that.
    """

    id: str
    values: JsonObject
    needs: tuple[Key, ...] = ()
    raw: Any = field(default=None, repr=False)
    hidden: tuple[LeafPath, ...] = ()
    notes: Mapping[str, str] | None = None
    is_on_devices: bool = False
    is_unsent: bool = False
    claims: frozenset[str] = frozenset()
    lacking: tuple[str, ...] | None = None


class IntentProblem(NamedTuple):
    """A mistake in a document. The message appears in status, so it names keys and never values."""

    pointer: str
    message: str


@dataclass(slots=True)
class Intent:
    """A parsed document. Pointers start at the section, as in `/sites/areas/0/name`.

    Attributes:
        unsupported: the pointers of the keys that the adapter does not cover.
        warnings: what the controller may refuse, depending on its state.
        unused: the keys that are valid but have no effect, each with the cause.
        excluded: the entries that the module's arguments leave to another project. They are not in `entries`.
        held: the entries that are not written because of an unsupported key. The engine fills it in.
    """

    entries: list[Entry] = field(default_factory=list)
    problems: list[IntentProblem] = field(default_factory=list)
    unsupported: list[str] = field(default_factory=list)
    warnings: list[IntentProblem] = field(default_factory=list)
    unused: list[IntentProblem] = field(default_factory=list)
    excluded: list[Key] = field(default_factory=list)
    held: list[Key] = field(default_factory=list)


@dataclass(frozen=True, slots=True)
class ObserveScope:
    """The part of the controller to read. Reading more is harmless.

    Attributes:
        kinds: the kinds of the managed sections that are in use, and those that their entries need.
        entries: the declared entries. Each must be returned if it exists, and so must those that it needs.
        is_complete: entries may be deleted, so every object of these kinds must be returned, declared or not, and
            every object that needs one of them.
        finished: the entries that this report has read already. They need not be returned.
        on_read: to be awaited for each entry that takes a request of its own, with None if it is missing, so that a
            long report can resume. `build_request` must read such an entry again.
        owned_kinds: if `is_complete`, the kinds of which the config has written an entry.
        is_owned: if `is_complete`, tells whether it has written this one. That serves kinds which cannot be listed.
        get_managed_values: returns the pointers of the clearable values that the config manages in an object, or None
            if that is not known. An undeclared object of a shared kind exists for as long as it has one of them.
        is_copied: tells whether a key of such an object still has the inherited value that the config's create repeated.
    """

    kinds: frozenset[str]
    entries: Mapping[Key, Entry]
    is_complete: bool = False
    finished: Container[Key] = ()
    on_read: Callable[[Key, Observed | None], Awaitable[None]] | None = None
    owned_kinds: frozenset[str] = frozenset()
    is_owned: Callable[[Key], bool] = lambda _: False
    get_managed_values: Callable[[Key], Collection[str] | None] = lambda _: None
    is_copied: Callable[[Key, str, JsonValue], bool] = lambda *_: False


@dataclass(frozen=True, slots=True)
class EntryOperation:
    """An Add, Update or Delete of one controller object, which takes one request.

    Attributes:
        values: the declared values with their secrets filled in; empty for a Delete.
        needs: the objects that the declared entry depends on; empty for a Delete.
        part: if not empty, the pointer of the only device to push to, from `DevicePush.statuses`, or `RELEASE`.
    """

    change: ChangeType
    key: Key
    values: JsonObject = field(repr=False)
    needs: tuple[Key, ...] = ()
    part: str = ""


class TaskState(NamedTuple):
    """The state of a task on the controller. `code` is its error code, never its error text.

    Attributes:
        is_skipped: it failed because the controller did not start the work, so another try is safe.
        is_final: it failed on a device, so another try is unsafe.
        details: what the controller says about a failure. It may quote the request, so it is never stored or logged.
    """

    phase: TaskPhase
    code: str = ""
    is_skipped: bool = False
    is_final: bool = False
    details: JsonValue = None


class ControllerHealth(NamedTuple):
    """The result of a health probe: the versions of the controller and its API, each empty if not reported."""

    controller_version: str = ""
    api_version: str = ""


class ControllerInventory(NamedTuple):
    """The complete list of a controller's devices.

    Attributes:
        summary: appears in status, and has counts only.
        scopes: the parts of the inventory that were read.
        read_s: the Unix time of the reading. The worker sets it, not the adapter.
    """

    summary: str
    devices: Sequence[JsonObject] = ()
    scopes: Sequence[str] = ()
    read_s: float = 0.0
