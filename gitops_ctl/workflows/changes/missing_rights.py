"""Tells, before a commit is made or merged, which of its objects their Sync may not apply."""

import shlex
from collections.abc import Awaitable, Callable, Collection, Iterator, Sequence
from typing import Final, NamedTuple, TypeAlias

from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.names import RBAC_GROUP
from gitops_ctl.api.patterns import normalize_directory
from gitops_ctl.api.view import view_as
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.model.names import service_account_username
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.discovery import RestMapper
from gitops_ctl.kube.resources import SYNC, Resource
from gitops_ctl.workflows.bootstrap.rbac import is_grantable
from gitops_ctl.workflows.checkout.scope import is_within

_VERBS: Final = ("get", "create", "patch")
_MAX_NAMED: Final = 3
"""The objects that one message names. Its command must fit into a line of a pull request's comment."""

AskServer: TypeAlias = Callable[[str, JsonObject], Awaitable[bool]]
"""Tells whether the user of a ServiceAccount may do an action, given as the `resourceAttributes` of an access review."""


class DeclaredObject(NamedTuple):
    """An object that a commit adds or changes, and its file."""

    id: ObjectId
    file: str


async def list_missing_rights(
    client: KubeClient,
    source: NamespacedName,
    objects: Collection[DeclaredObject],
    ask: AskServer,
    *,
    manager_namespace: str,
) -> list[str]:
    """Return a sentence for the rights that each Sync of a GitSource lacks for `objects`, with the command that adds them.

    Raises:
        GitopsError: the Syncs cannot be listed, or the server does not answer `ask`.
    """
    syncs = await _list_syncs(client, source)
    served = (await RestMapper(client).get_discovery()).preferred
    lines: list[str] = []

    for sync in syncs:
        own = [item.id for item in objects if _applies_file(sync, item.file, syncs)]
        account = _SyncAccount(service_account_username(source.namespace, sync.spec.service_account_name), ask)
        missing: dict[ObjectId, list[str]] = {}
        for name in own:
            if resource := served.get(name.group_kind):
                namespace = name.namespace or sync.spec.target_namespace or ""
                placed = name._replace(namespace=namespace if resource.namespaced else "")
                missing[placed] = await account.list_denied(placed, resource)

        if denied := {name: verbs for name, verbs in missing.items() if verbs}:
            lines += _describe(sync, denied, manager_namespace)
        if unknown := sorted({name.kind for name in own if name.group_kind not in served}):
            kinds = format_list(unknown)
            lines.append(
                f"Not known: whether the Sync {sync.metadata.name} may apply {kinds}, which is not served yet."
            )
    return lines


async def list_denied_objects(
    client: KubeClient, account: NamespacedName, names: Collection[ObjectId], ask: AskServer
) -> list[ObjectId]:
    """Return the objects that a ServiceAccount may not apply. Raises as `list_missing_rights`."""
    served = (await RestMapper(client).get_discovery()).preferred
    rights = _SyncAccount(service_account_username(*account), ask)
    denied = []
    for name in names:
        if resource := served.get(name.group_kind):
            placed = name if resource.namespaced else name._replace(namespace="")
            if await rights.list_denied(placed, resource):
                denied.append(placed)
    return denied


async def is_any_applied(client: KubeClient, source: NamespacedName, files: Collection[str]) -> bool:
    """Return True if a Sync of a GitSource applies one of the files to this cluster, given the rights."""
    syncs = await _list_syncs(client, source)
    return any(_applies_file(sync, file, syncs) for sync in syncs for file in files)


async def _list_syncs(client: KubeClient, source: NamespacedName) -> list[Sync]:
    listed = (view_as(Sync, obj) for obj in (await client.list_all(SYNC.path(source.namespace))).items)
    return [sync for sync in listed if sync.spec.source_ref.name == source.name]


class _SyncAccount:
    """Asks what one ServiceAccount may do. Most rights hold for every name, so that is asked first, and only once."""

    def __init__(self, account: str, ask: AskServer) -> None:
        self._account = account
        self._ask = ask
        self._for_any_name: dict[tuple[Resource, str, str], bool] = {}

    async def list_denied(self, name: ObjectId, resource: Resource) -> list[str]:
        """Return the verbs of an apply that are denied for an object."""
        if resource.namespaced and not name.namespace:
            return []  # no right would help; `check` reports the missing namespace
        denied = []
        for verb in _VERBS:
            action = {"group": name.group, "resource": resource.plural, "namespace": name.namespace, "verb": verb}
            key = (resource, name.namespace, verb)
            if key not in self._for_any_name:
                self._for_any_name[key] = await self._ask(self._account, action)
            if not self._for_any_name[key] and not await self._ask(self._account, {**action, "name": name.name}):
                denied.append(verb)
        return denied


def _applies_file(sync: Sync, file: str, syncs: Sequence[Sync]) -> bool:
    """Return True if a Sync applies a file as it is, and to this cluster. Of nested directories, the innermost counts."""
    if sync.spec.render is not None or sync.spec.kube_config_secret_ref is not None:
        return False
    paths = (normalize_directory(other.spec.path) for other in syncs)
    innermost = max((path for path in paths if is_within(file, path)), key=len, default=None)
    return innermost == normalize_directory(sync.spec.path)


def _describe(sync: Sync, denied: dict[ObjectId, list[str]], manager_namespace: str) -> Iterator[str]:
    name = sync.metadata.name
    namespace = sync.metadata.namespace
    roles = [item for item in sorted(denied) if item.group == RBAC_GROUP]
    grantable = [item for item in sorted(denied) if item not in roles and is_grantable(item, manager_namespace)]
    for start in range(0, len(grantable), _MAX_NAMED):
        items = grantable[start : start + _MAX_NAMED]
        verbs = ", ".join(verb for verb in _VERBS if any(verb in denied[item] for item in items))
        options = (word for item in items for word in ("--grant", str(item)))
        command = shlex.join(("gitops-ctl", "rights", name, "-n", namespace, *options))
        kinds = format_list([f"{item.kind} {item.name}" for item in items])
        yield f"The Sync {name} may not {verbs} {kinds}. It holds that until an admin runs `{command}`."
    if roles:
        # A role also needs every right that it grants, so the right for its kind would not do.
        command = shlex.join(("gitops-ctl", "rights", name, "-n", namespace))
        names = format_list([str(item) for item in roles])
        yield f"The Sync {name} may not apply {names}. Once it holds that, `{command}` prints what roles need."
    if others := [str(item) for item in sorted(denied) if item not in (*grantable, *roles)]:
        yield f"The Sync {name} may not apply {format_list(others)}. `gitops-ctl rights` never grants that."
