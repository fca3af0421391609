"""Plans what a commit does to each network controller, from both revisions of its config and the live status."""

from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Final, cast

from gitops_ctl.api.cisco.network_controller_config import NetworkControllerConfig
from gitops_ctl.api.view import view_as
from gitops_ctl.core.conditions import format_list, pluralize
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_str
from gitops_ctl.jobs.change import DeclaredChange, Documents, ObjectPlan
from gitops_ctl.jobs.description import is_observed
from gitops_ctl.kube.resources import CONFIG_MAP, NETWORK_CONTROLLER_CONFIG
from gitops_ctl.network_controllers.adapters.model import Key, Observed
from gitops_ctl.network_controllers.adapters.registry import AdapterRegistry
from gitops_ctl.network_controllers.explain.declared import DeclaredConfig, parse_declared
from gitops_ctl.network_controllers.explain.entry_changes import ADDED, CHANGED, EntryChange, EntryComparer
from gitops_ctl.network_controllers.explain.pending import add_pending_writes, mark_missing_objects
from gitops_ctl.network_controllers.explain.removals import (
    DELETED,
    STAYS,
    UNKNOWN,
    add_cleared_values,
    list_unnamed_deletes,
    predict_kept_parts,
    predict_removal,
)
from gitops_ctl.network_controllers.explain.values import ValueFormatter, format_text
from gitops_ctl.network_controllers.installed_adapters import ADAPTERS
from gitops_ctl.network_controllers.validation.documents import find_refused_edit
from gitops_ctl.network_controllers.worker.plan.journal import Journal, decode_journal

_COUNTED: Final = {ADDED: "to add", CHANGED: "to change", DELETED: "to delete", STAYS: "left as they are"}
_RENAME: Final = (
    "To rename an object, pause the controller, rename it there, commit, and resume. Then nothing is written."
)
_NOT_SETTINGS: Final = frozenset({"source", "secretRefs", "modelSource", "controllerRef"})
"""The fields of the spec whose changes show in the entries, or change nothing on the controller."""


@dataclass(frozen=True, slots=True)
class ConfigRevisions:
    """A config before and after a commit. None stands for a revision that lacks it.

    Attributes:
        live: the config in the cluster; empty if it is not there or was not read.
        observed: the objects of the controller, if they were read for this plan.
    """

    name: str
    old: DeclaredConfig | None
    new: DeclaredConfig | None
    live: JsonObject
    observed: Mapping[Key, Observed] | None = None

    @property
    def starts_enforcing(self) -> bool:
        return bool(self.new and self.new.applies and not (self.old and self.old.applies))


def plan_configs(change: DeclaredChange, adapters: AdapterRegistry = ADAPTERS) -> Iterator[ObjectPlan]:
    """Yield the plan of each NetworkControllerConfig that a commit changes, also through its ConfigMap."""
    for name, old, new in _list_changed_configs(change):
        live = change.live.get_object(NETWORK_CONTROLLER_CONFIG, name.namespace or change.namespace, name.name)
        if refusal := find_refused_edit(old, new, live):
            yield ObjectPlan(f"Network controller config {name.name}", refusal=refusal)
            continue
        try:
            declared = parse_revision(name, new, change.read_after, adapters)
        except Refused as error:
            yield ObjectPlan(f"Network controller config {name.name}", risks=(f"Not planned: {error.message}.",))
            continue
        doubts: tuple[str, ...] = ()
        try:
            earlier = parse_revision(name, old, change.read_before, adapters)
        except Refused as error:
            # The commit may be the one that repairs it. Every entry then counts as new.
            earlier = None
            doubts = (f"What left the data is not known, and may be deleted: before this commit, {error.message}.",)
            if declared is None:
                yield ObjectPlan(f"Network controller config {name.name}", risks=(f"Not planned: {error.message}.",))
                continue
        observed = cast("Mapping[Key, Observed] | None", change.observed.get(name))
        plan = plan_config(ConfigRevisions(name.name, earlier, declared, live, observed))
        yield replace(plan, risks=(*plan.risks, *doubts))


def _list_changed_configs(change: DeclaredChange) -> Iterator[tuple[ObjectId, JsonObject, JsonObject]]:
    yield from change.list_changed(NETWORK_CONTROLLER_CONFIG)
    config_maps = {name for name, _, _ in change.list_changed(CONFIG_MAP)}
    if not config_maps:
        return
    for name, config in change.read_after().items():
        is_config = name.group_kind == NETWORK_CONTROLLER_CONFIG.gvk.group_kind
        if is_config and name not in change.new and _name_source(name, config) in config_maps:
            yield name, config, config


def _name_source(name: ObjectId, config: JsonObject) -> ObjectId:
    return ObjectId("", "ConfigMap", name.namespace, get_str(config, "spec", "source", "configMapRef", "name"))


def parse_revision(
    name: ObjectId, config: JsonObject, read_documents: Callable[[], Documents], adapters: AdapterRegistry
) -> DeclaredConfig | None:
    """Parse one revision of a config, with its ConfigMap among that revision's documents. None if it is empty."""
    if not config:
        return None
    text = None
    if key := get_str(config, "spec", "source", "configMapRef", "key"):
        text = get_object(read_documents().get(_name_source(name, config), EMPTY), "data").get(key)
    return parse_declared(config, adapters, source_text=text if isinstance(text, str) else None)


def plan_config(revisions: ConfigRevisions) -> ObjectPlan:
    """Return what one config will add, change and delete on its controller, with the old and the new values."""
    config = revisions.new or revisions.old
    assert config is not None
    journal = decode_journal(get_str(revisions.live, "status", "journal")) if revisions.live else None
    removals = _list_removals(revisions, journal)
    changes = [*_list_writes(revisions, journal, removals), *removals]
    dead_end = next((change.dead_end for change in changes if change.dead_end), "")
    if dead_end:
        for change in removals:
            # Only the controller tells whether the obstacle is real: it may have the declared values already.
            if change.sign == DELETED:
                change.sign = UNKNOWN
                change.note = f"not deleted while {dead_end}"

    lines = [line for change in changes for line in change.format_lines()]
    effects = (*_describe_settings(revisions), *lines, _summarize(revisions, changes))
    subject = f"{config.descriptor.display_name} {revisions.name}"
    risks = list(_list_risks(revisions, changes))
    if dead_end and any(change.sign == UNKNOWN for change in removals):
        advice = _advise_on_renames(revisions, changes)
        risks.insert(0, f"The change cannot finish while {dead_end}, and deletes nothing until then.{advice}")
    return ObjectPlan(subject, effects, tuple(risks))


def _advise_on_renames(revisions: ConfigRevisions, changes: list[EntryChange]) -> str:
    """Return how to finish a rename, if the commit adds an object of a kind that it also removes."""
    if revisions.old is None or revisions.new is None:
        return ""
    removed = [entry for key, entry in revisions.old.entries.items() if key not in revisions.new.entries]
    added = [revisions.new.entries[change.key] for change in changes if change.sign == ADDED]
    held = {claim for entry in removed for claim in entry.claims}
    if taken := [claim for entry in added for claim in entry.claims & held]:
        return f" Keep the old name, or do not give the new object {format_text(min(taken))}."
    is_rename = not {entry.key.kind for entry in added}.isdisjoint(entry.key.kind for entry in removed)
    return f" {_RENAME}" if is_rename else ""


def _list_writes(revisions: ConfigRevisions, journal: Journal | None, removals: list[EntryChange]) -> list[EntryChange]:
    old = revisions.old
    if revisions.new is None:
        return []
    is_current = is_observed(revisions.live) and get_str(revisions.live, "status", "phase") == "InSync"
    new = add_cleared_values(old, revisions.new, journal, is_current=is_current)
    comparer = EntryComparer(new, ValueFormatter.build([new] if old is None else [old, new]))
    changes = {change.key: change for change in comparer.compare_revisions(old.entries if old else {})}

    # What differed while the config was only compared is written too.
    drift = view_as(NetworkControllerConfig, revisions.live).status.drift
    if revisions.starts_enforcing:
        for drifted in comparer.compare_drift(drift):
            edited = changes.get(drifted.key)
            if edited is None or edited.sign == STAYS or drifted.sign == ADDED:
                changes[drifted.key] = drifted
            else:
                edited.add_values(drifted.values)
    elif old is not None and new.applies:
        add_pending_writes(changes, old, comparer, drift)

    # The controller itself tells more exactly, except for what cannot be read back.
    if revisions.observed is not None:
        expected = [change for change in changes.values() if change.sign == CHANGED]
        changes = {change.key: change for change in comparer.compare_observed(revisions.observed)}
        for change in expected:
            secrets = [line for line in change.values if line.is_secret]
            if secrets or not change.values:
                changes.setdefault(change.key, replace(change, values=[])).add_values(secrets)

    deleted = {change.key for change in removals if change.sign != STAYS}
    changes |= {change.key: change for change in comparer.list_pushes(changes, old.entries if old else {}, deleted)}
    return [changes[key] for key in new.entries if key in changes and not _is_state(new, key)]


def _is_state(config: DeclaredConfig, key: Key) -> bool:
    """Return True for an entry that only shows the result of writing others, such as a router's status."""
    kind = config.kinds[key.kind]
    return not kind.changes and kind.section in config.descriptor.apply_sections


def _list_removals(revisions: ConfigRevisions, journal: Journal | None) -> list[EntryChange]:
    removals = list(_list_named_removals(revisions, journal))
    mark_missing_objects(removals, view_as(NetworkControllerConfig, revisions.live).status.drift)
    if revisions.new is None or journal is None:
        return removals

    # The drift in the status may be cut or outdated.
    unnamed = list_unnamed_deletes(revisions.new, journal, (change.key for change in removals))
    note = "it left the data earlier, and the status does not have its name"
    return [*removals, *(EntryChange(DELETED, key, note=note) for key in unnamed)]


def _list_named_removals(revisions: ConfigRevisions, journal: Journal | None) -> Iterator[EntryChange]:
    old = revisions.old
    new = revisions.new
    if old:
        kept_parts = predict_kept_parts(old, new, journal)
        for key in reversed(list(old.entries)):
            if new is not None and key in new.entries:
                continue
            # An entry that cannot be deleted but serves another is a step or a state, such as a router's status.
            kind = old.kinds[key.kind]
            if kind.changes - {"Update"} or not old.entries[key].needs:
                sign, note, dead_end = kept_parts.get(key) or predict_removal(key, old, new, journal)
                yield EntryChange(sign, key, note=note, dead_end=dead_end)

    # An entry that left the data earlier may wait for a policy that this commit sets.
    for item in view_as(NetworkControllerConfig, revisions.live).status.drift:
        name, _, rest = item.resource.partition(" ")
        key = Key(name, rest)
        if new is None or item.change != "Delete" or name not in new.kinds or key in new.entries:
            continue
        if (old is not None and key in old.entries) or predict_removal(key, new, new, journal).sign != DELETED:
            continue
        # If the policy has allowed the delete before, its obstacle is on the controller and may still be there.
        is_held = item.message and old is not None and predict_removal(key, old, old, journal).sign == DELETED
        note = f"left over from an earlier commit; so far: {format_text(item.message)}"
        yield EntryChange(UNKNOWN, key, note=note) if is_held else EntryChange(DELETED, key)


def _describe_settings(revisions: ConfigRevisions) -> Iterator[str]:
    if revisions.old is None or revisions.new is None:
        yield "The config is new." if revisions.new else "The config is removed."
        return
    old = revisions.old.spec.to_dict()
    new = revisions.new.spec.to_dict()
    for name in sorted((old.keys() | new.keys()) - _NOT_SETTINGS):
        if old.get(name) != new.get(name):
            yield f"{CHANGED} {name}: {_format_setting(old.get(name))} -> {_format_setting(new.get(name))}"


def _format_setting(value: object) -> str:
    if isinstance(value, Mapping):
        return f"{{{', '.join(f'{format_text(key)}: {_format_setting(item)}' for key, item in value.items())}}}"
    if isinstance(value, (list, tuple)):
        return f"[{', '.join(map(_format_setting, value))}]"
    return "(default)" if value is None else format_text(str(value))


def _summarize(revisions: ConfigRevisions, changes: list[EntryChange]) -> str:
    counts = Counter(STAYS if change.obstacle else change.sign for change in changes)
    summary = ", ".join(f"{counts[sign]} {words}" for sign, words in _COUNTED.items() if counts[sign])
    if revisions.new is not None and not revisions.new.applies:
        command = f"gitops-ctl commit --enforce {revisions.name}"
        return f"Not enforced, so nothing is written to the controller. To write it, run `{command}`."
    if not changes:
        return "No change of an object is known." if revisions.starts_enforcing else "No object changes."
    return f"Objects: {summary or 'none is known to change'}."


def _list_risks(revisions: ConfigRevisions, changes: list[EntryChange]) -> Iterator[str]:
    new = revisions.new
    if deleted := [format_text(str(change.key)) for change in changes if change.sign == DELETED]:
        yield f"Deletes {format_list(deleted)}."
    if unknown := [format_text(str(change.key)) for change in changes if change.sign == UNKNOWN]:
        yield f"May delete {format_list(unknown)}."
    if new is None:
        return

    if unsupported := [format_text(pointer) for pointer in new.intent.unsupported]:
        yield f"Not supported, so neither compared nor written: {format_list(unsupported)}."
    if held := [format_text(str(key)) for key in new.intent.held if new.kinds[key.kind].changes]:
        yield f"Not written because of these keys: {format_list(held)}."
    if not new.applies:
        return
    yield from _describe_released(revisions.old, new)
    written = (change for change in changes if change.is_written)
    if pushes := [format_text(str(change.key)) for change in written if _reaches_devices(new, change.key)]:
        yield f"Sends configuration to devices: {format_list(pushes)}."
    live = view_as(NetworkControllerConfig, revisions.live)
    if revisions.starts_enforcing and revisions.observed is None:
        yield from _describe_unlisted_drift(live)
    was_sending = revisions.old and revisions.old.applies and revisions.old.spec.write_only_policy == "Send"
    if new.spec.write_only_policy == "Send" and not was_sending:
        uncompared = format_list([format_text(name) for name in live.status.uncompared]) or "every object that has any"
        yield f"Sends the passwords and templates, which cannot be compared, of {uncompared}."


def _describe_released(old: DeclaredConfig | None, new: DeclaredConfig) -> Iterator[str]:
    if not old or not old.applies:
        return
    was_held = old.intent.held
    released = (key for key in was_held if key in new.entries and not new.entries[key].hold and not _is_state(new, key))
    if names := [format_text(str(key)) for key in released]:
        yield f"No longer held by an unsupported key, so whatever differs is written: {format_list(names)}."


def _reaches_devices(config: DeclaredConfig, key: Key) -> bool:
    kind = config.kinds[key.kind]
    return kind.is_staged or kind.pushes_needs or config.entries[key].push is not None


def _describe_unlisted_drift(live: NetworkControllerConfig) -> Iterator[str]:
    status = live.status
    if status.last_controller_check is None or status.observed_generation != live.metadata.generation:
        yield "Enforcing also corrects whatever differs on the controller, and no current comparison tells what that is."
    elif (more := status.drift_count - len(status.drift)) > 0:
        yield f"Enforcing also corrects {pluralize(more, 'more difference')}, which the status does not list."
