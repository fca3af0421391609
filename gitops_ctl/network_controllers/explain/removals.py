"""Tells whether the controller loses an entry or a value that leaves the data. It mirrors the worker's rules."""

from collections.abc import Iterable, Iterator
from dataclasses import replace
from typing import Final, NamedTuple

from gitops_ctl.network_controllers.adapters.model import Key
from gitops_ctl.network_controllers.explain.declared import DeclaredConfig
from gitops_ctl.network_controllers.explain.values import format_text
from gitops_ctl.network_controllers.worker.plan.deletes import find_circular_wait
from gitops_ctl.network_controllers.worker.plan.journal import Journal, build_entry_id, get_entry_kind
from gitops_ctl.network_controllers.worker.plan.owned_values import add_values, list_clearable, list_dropped
from gitops_ctl.network_controllers.worker.plan.parts import find_kept_parts, is_added_part
from gitops_ctl.network_controllers.worker.plan.takeover import NOT_RECORDED

DELETED: Final = "-"
STAYS: Final = "="
UNKNOWN: Final = "?"


class Removal(NamedTuple):
    """What becomes of an entry: the sign of its line in a plan, and the cause unless it is deleted.

    `dead_end` is not empty if the entry stays although the commit cannot finish without its delete.
    """

    sign: str
    note: str = ""
    dead_end: str = ""


def predict_removal(key: Key, old: DeclaredConfig, new: DeclaredConfig | None, journal: Journal | None) -> Removal:
    """Return what becomes of an entry that `old` declares and `new` does not.

    `new` is None if the whole config is removed. `journal` is that of the live config, or None if it is not known.
    """
    if cause := _find_policy_cause(key, old, new, journal) or _find_obstacle(key, new or old, is_removed=new is None):
        return _keep(cause)

    # What is not the config's to delete stays anyway, so its users do not stop the other deletes.
    removal = _predict_by_ownership(key, old, new, journal)
    if new and (user := _find_user(key, new)):
        dead_end = f"{format_text(str(user))} still uses {format_text(str(key))}" if removal.sign != STAYS else ""
        return _keep(f"{user} still uses it")._replace(dead_end=dead_end)
    if new and removal.sign != STAYS and (circle := _find_circular_wait(key, old, new)):
        return _keep(circle)._replace(dead_end=format_text(circle))
    return removal


def predict_kept_parts(old: DeclaredConfig, new: DeclaredConfig | None, journal: Journal | None) -> dict[Key, Removal]:
    """Return the parts that stay because of another entry that leaves the data. They override `predict_removal`."""
    if new is None or not new.applies or new.spec.prune_policy == "Delete":
        return {}
    leaving = old.entries.keys() - new.entries.keys()
    parts = {key for key in leaving if _may_be_added_part(key, old, journal)}
    kept = find_kept_parts(parts, leaving, lambda key: old.entries[key].needs if key in old.entries else (), old.kinds)
    return {key: _keep(f"{format_text(str(keeper))} stays, as prunePolicy is Retain") for key, keeper in kept.items()}


def _predict_by_ownership(
    key: Key, old: DeclaredConfig, new: DeclaredConfig | None, journal: Journal | None
) -> Removal:
    if journal is None:
        return Removal(UNKNOWN, "deleted if this config owns it, which only the cluster can tell")
    owned = journal.owned.get(build_entry_id(key))
    owns_declared = (new or old).spec.ownership_policy == "Declared"
    if owned is not None and owned.is_owned(owns_declared=owns_declared):
        return _keep(NOT_RECORDED) if old.kinds[key.kind].is_shared and owned.values is None else Removal(DELETED)
    if owned is not None and owned.is_managed:
        return _keep("this config did not create it; with ownershipPolicy: Declared, it is deleted")
    return _keep("this config does not own it; delete it there")


def add_cleared_values(
    old: DeclaredConfig | None, new: DeclaredConfig, journal: Journal | None, *, is_current: bool
) -> DeclaredConfig:
    """Return `new` with the value that clears each one that has left its entries, and that the config owns.

    Unless `journal` `is_current` for `old`, the worker may yet write what `old` declares, so all of that counts.
    """
    if not new.applies:
        return new
    entries = dict(new.entries)
    for key, entry in new.entries.items():
        kind = new.kinds[key.kind]
        if not kind.clearable:
            continue
        record = journal.owned.get(build_entry_id(key)) if journal else None
        owned = record.list_owned_values(owns_declared=new.spec.ownership_policy == "Declared") if record else []
        if old and old.applies and key in old.entries and not is_current:
            owned += list_clearable(kind, old.entries[key])
        entries[key] = add_values(entry, list_dropped(kind, entry, owned))
    return replace(new, entries=entries)


def _find_user(key: Key, config: DeclaredConfig) -> Key | None:
    return next((entry.key for entry in config.entries.values() if key in entry.needs), None)


def _find_circular_wait(key: Key, old: DeclaredConfig, new: DeclaredConfig) -> str:
    claims = old.entries[key].claims if key in old.entries else frozenset()
    if not claims:
        return ""
    for user in old.entries.values():
        if key not in user.needs or user.key not in new.entries:
            continue
        if circle := find_circular_wait(new.entries[user.key], key, claims, new.entries):
            return circle
    return ""


def list_unnamed_deletes(config: DeclaredConfig, journal: Journal, named: Iterable[Key]) -> Iterator[Key]:
    """Yield a key without a name for each owned object that is deleted, and is not among the `named` ones.

    The journal has only a hash of each name.
    """
    known = set(map(build_entry_id, (*named, *config.entries, *config.intent.excluded)))
    owns_declared = config.spec.ownership_policy == "Declared"
    for entry_id in sorted(journal.owned.keys() - known):
        key = Key(get_entry_kind(entry_id), "?")
        if key.kind not in config.kinds or not journal.owned[entry_id].is_owned(owns_declared=owns_declared):
            continue
        if not (_find_policy_cause(key, config, config, journal) or _find_obstacle(key, config, is_removed=False)):
            yield key


def _keep(cause: str) -> Removal:
    return Removal(STAYS, f"stays on the controller: {cause}")


def _find_policy_cause(key: Key, old: DeclaredConfig, new: DeclaredConfig | None, journal: Journal | None) -> str:
    if not (new or old).applies:
        return "the config is not enforced"
    if new is None:
        return "" if old.spec.deletion_policy == "Delete" else "deletionPolicy is Retain"
    if key in new.intent.excluded:
        return "the module's arguments leave it to another project"
    if old.kinds[key.kind].section not in new.spec.managed_sections:
        return "its section is no longer managed; to delete entries, keep the section and leave it empty"
    if new.spec.prune_policy != "Delete" and not _may_be_added_part(key, old, journal):
        return "prunePolicy is Retain; with Delete, what this config owns is deleted"
    return ""


def _may_be_added_part(key: Key, config: DeclaredConfig, journal: Journal | None) -> bool:
    kind = config.kinds[key.kind]
    if journal is None:
        return bool(kind.part_of)
    record = journal.owned.get(build_entry_id(key))
    return record is not None and is_added_part(kind, record)


def _find_obstacle(key: Key, config: DeclaredConfig, *, is_removed: bool) -> str:
    kind = config.kinds[key.kind]
    if "Delete" not in kind.changes or kind.section not in config.descriptor.apply_sections:
        return "gitops-ctl deletes none of this kind"
    if is_removed:
        return ""

    for pointer in config.intent.unsupported:
        if (section := pointer.split("/")[1]) in (kind.section, kind.placed_by):
            return f"nothing is deleted while the section {section} has unsupported keys"
    return ""
