"""Tells whether the controller loses an entry that leaves the data. It mirrors the worker's rules for deletes."""

from collections.abc import Iterable, Iterator
from typing import Final, NamedTuple

from gitops_ctl.network_controllers.adapters.model import Key
from gitops_ctl.network_controllers.explain.declared import DeclaredConfig
from gitops_ctl.network_controllers.worker.plan.journal import Journal, build_entry_id, get_entry_kind

DELETED: Final = "-"
STAYS: Final = "="
UNKNOWN: Final = "?"


class Removal(NamedTuple):
    """What becomes of an entry: the sign of its line in a plan, and the cause unless it is deleted."""

    sign: str
    note: str = ""


def predict_removal(key: Key, old: DeclaredConfig, new: DeclaredConfig | None, journal: Journal | None) -> Removal:
    """Return what becomes of an entry that `old` declares and `new` does not.

    `new` is None if the whole config is removed. `journal` is that of the live config, or None if it is not known.
    """
    if cause := _find_policy_cause(key, old, new) or _find_obstacle(key, new or old, is_removed=new is None):
        return _keep(cause)

    if journal is None:
        return Removal(UNKNOWN, "deleted if this config owns it, which only the cluster can tell")
    owned = journal.owned.get(build_entry_id(key))
    owns_declared = (new or old).spec.ownership_policy == "Declared"
    if owned is not None and owned.is_owned(owns_declared=owns_declared):
        return Removal(DELETED)
    if owned is not None and owned.is_managed:
        return _keep("this config did not create it; with ownershipPolicy: Declared, it is deleted")
    return _keep("this config does not own it; delete it there")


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
        if not (_find_policy_cause(key, config, config) or _find_obstacle(key, config, is_removed=False)):
            yield key


def _keep(cause: str) -> Removal:
    return Removal(STAYS, f"stays on the controller: {cause}")


def _find_policy_cause(key: Key, old: DeclaredConfig, new: DeclaredConfig | None) -> str:
    if not (new or old).applies:
        return "the config is not enforced"
    if new is None:
        return "" if old.spec.deletion_policy == "Delete" else "deletionPolicy is Retain"
    if key in new.intent.excluded:
        return "the module's arguments leave it to another project"
    if old.kinds[key.kind].section not in new.spec.managed_sections:
        return "its section is no longer managed; to delete entries, keep the section and leave it empty"
    if new.spec.prune_policy != "Delete":
        return "prunePolicy is Retain; with Delete, what this config owns is deleted"
    return ""


def _find_obstacle(key: Key, config: DeclaredConfig, *, is_removed: bool) -> str:
    kind = config.kinds[key.kind]
    if "Delete" not in kind.changes or kind.section not in config.descriptor.apply_sections:
        return "gitops-ctl deletes none of this kind"
    if is_removed:
        return ""

    for pointer in config.intent.unsupported:
        if (section := pointer.split("/")[1]) in (kind.section, kind.placed_by):
            return f"nothing is deleted while the section {section} has unsupported keys"
    user = next((entry.key for entry in config.entries.values() if key in entry.needs), None)
    return f"{user} still uses it" if user else ""
