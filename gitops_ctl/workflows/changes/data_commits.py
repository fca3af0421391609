"""Find the commits whose change of the Network as Code data is behind the outage of a later one that resolved it."""

from collections.abc import Collection
from functools import cache, partial

from gitops_ctl.core.json_value import JsonObject, get_object, get_objects
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import find_entry
from gitops_ctl.devices.config.driver import build_profile
from gitops_ctl.devices.config.objects import get_driver_name, get_inline, view_config
from gitops_ctl.devices.config.outages.data_commits import SuspectCommit
from gitops_ctl.devices.consequences.switch import Switch, may_worsen
from gitops_ctl.documents.loader import load
from gitops_ctl.kube.resources import DEVICE_CONFIGS
from gitops_ctl.workflows.projects.resolve_cache import ResolveCache
from gitops_ctl.workflows.projects.unresolved import find_unresolved_changes, plan_commit


def find_data_commits(store: ObjectStore, suspect: SuspectCommit, known: ResolveCache) -> tuple[str, ...]:
    """Return the commits that would be suspects if each had been resolved at once, newest first.

    The result is empty if there is none besides the suspect, or if the history does not tell.
    """
    parents = store.links(suspect.commit).parents
    if not parents or not store.contains(parents[0]):
        return ()
    read = partial(_read_file, store)
    files = [path for path in suspect.files if read(parents[0], path) != read(suspect.commit, path)]
    changes = find_unresolved_changes(store, parents[0], files, known)
    if not changes or not all(change.is_exact for change in changes):
        return ()

    plan = cache(partial(plan_commit, store, known))

    def resolve(commit: str, path: str) -> bytes | None:
        return plan(commit).contents.get(path, read(commit, path))

    def may_cause(commit: str, paths: Collection[str]) -> bool:
        earlier = store.links(commit).parents
        if not earlier:  # a revert of the first commit would delete everything
            return False
        pairs = ((resolve(earlier[0], path), resolve(commit, path)) for path in paths)
        return any(_may_worsen(old, new, suspect.interfaces) for old, new in pairs)

    causes = [change.commit for change in changes if may_cause(change.commit, change.files)]
    is_own_too = bool(causes) and may_cause(suspect.commit, files)
    return (suspect.commit, *causes) if is_own_too else tuple(causes)


def _read_file(store: ObjectStore, commit: str, path: str) -> bytes | None:
    entry = find_entry(store, store.links(commit).tree, path)
    return store.blob(entry.id) if entry and entry.is_file else None


def _may_worsen(old: bytes | None, new: bytes | None, interfaces: Collection[str]) -> bool:
    if old == new:
        return False
    before, after = (_read_switch(data, interfaces) for data in (old, new))
    return before is None or after is None or may_worsen(before, after)


def _read_switch(data: bytes | None, interfaces: Collection[str]) -> Switch | None:
    """Return the switch of a resolved file, without the ports that have no part in the outages."""
    documents = load(data or b"", file="").documents
    config = next((item.tree for item in documents if item.id.kind in DEVICE_CONFIGS), None)
    if config is None:
        return None

    def has_part(port: JsonObject) -> bool:
        # A cause names the port channel, and not its member.
        return f"{port.get('type')}{port.get('id')}" in interfaces or "port_channel_id" in port

    configuration = get_inline(view_config(config))
    section = get_object(configuration, "interfaces")
    ports = [port for port in get_objects(section, "ethernets") if has_part(port)]
    dialect = build_profile(get_driver_name(config)).dialect
    return dialect.read_switch({**configuration, "interfaces": {**section, "ethernets": ports}})
