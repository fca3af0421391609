"""Decide where `onboard` puts the devices' files. What the repository already has wins over the defaults. No I/O."""

import posixpath
import re
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Final

from gitops_ctl.api import patterns
from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.view import view_as
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.documents.nac.export import find_source
from gitops_ctl.workflows.checkout.scope import is_within
from gitops_ctl.workflows.onboarding.repository import RepositoryContents

DEFAULT_NAMESPACE: Final = "network"


@dataclass(frozen=True, slots=True)
class RepositoryLayout:
    """Where `onboard` puts devices: their namespace, their Sync and their directories.

    `path` is the Sync's directory, `inventory` that of the CiscoDevices, and `configs` that of the resolved files.
    `has_sync` is True if the Sync is in Git already.
    """

    namespace: str
    path: str
    inventory: str
    configs: str
    sync: str = "main"
    source: str = "main"
    service_account: str = "gitops-ctl-sync"
    has_sync: bool = False


def choose_layout(contents: RepositoryContents, *, namespace: str, path: str | None, fallback: str) -> RepositoryLayout:
    """Choose the namespace, the Sync and the directories for the files of the devices.

    `namespace` and `path` are the command's options. `fallback` is the namespace if nothing else names one.

    Raises:
        Refused: USAGE, the repository leaves a choice or contradicts an option.
    """
    documents = (*contents.devices.values(), *contents.configs)
    used = _choose("namespaces", (namespace, *(item.id.namespace for item in documents)))
    inventory = next((posixpath.dirname(item.file) for item in contents.devices.values()), "")
    resolved = (item.file for item in contents.configs if find_source(item.file, item.tree) is not None)
    configs = _choose("directories of resolved files", map(posixpath.dirname, resolved))
    syncs = [
        item
        for item in contents.syncs
        if used in ("", item.id.namespace)
        and path in (None, _get_path(item.tree))
        and all(is_within(directory, _get_path(item.tree)) for directory in (inventory, configs) if directory)
    ]
    if len(syncs) > 1:
        message = f"several Syncs could apply the devices: {format_list([item.file for item in syncs])}"
        raise Refused(message, code=ErrorCode.USAGE, hint="choose one with --namespace and --path")
    sync = view_as(Sync, syncs[0].tree if syncs else None)
    used = used or sync.metadata.namespace or fallback
    if path is None:
        parents = [posixpath.dirname(directory) or directory for directory in (inventory, configs) if directory]
        path = _get_path(syncs[0].tree) if syncs else posixpath.commonpath(parents) if parents else f"clusters/{used}"
    _require_usable(path, (inventory, configs))
    return RepositoryLayout(
        used,
        path,
        inventory or posixpath.join(path, "inventory"),
        configs or posixpath.join(path, "configs"),
        sync.metadata.name or "main",
        sync.spec.source_ref.name or "main",
        sync.spec.service_account_name or "gitops-ctl-sync",
        has_sync=bool(syncs),
    )


def _get_path(sync: JsonObject) -> str:
    return patterns.normalize_directory(view_as(Sync, sync).spec.path)


def _choose(what: str, values: Iterable[str]) -> str:
    if len(distinct := sorted(set(values) - {""})) > 1:
        message = f"the devices would be in several {what}: {format_list(distinct)}"
        raise Refused(message, code=ErrorCode.USAGE, hint="`onboard` keeps all devices of a repository in one")
    return distinct[0] if distinct else ""


def _require_usable(path: str, directories: Iterable[str]) -> None:
    if not re.fullmatch(patterns.DIRECTORY_PATH, path):
        hint = "use a path relative to the repository root, without . or .., such as clusters/network"
        raise Refused(f"--path {path!r} is not a valid directory path", code=ErrorCode.USAGE, hint=hint)
    for directory in directories:
        if directory and not is_within(directory, path):
            raise Refused(f"--path {path} does not contain {directory}", code=ErrorCode.USAGE, hint="omit --path")
