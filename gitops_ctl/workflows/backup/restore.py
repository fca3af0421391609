"""Restores a backup into a new installation.

The manager is stopped from before the first object until after the last, and a new installation has no workers until
the manager starts them. Every write can be repeated, so an interrupted restore is finished by running it again.
"""

import json
from collections.abc import AsyncIterator, Awaitable, Callable, Collection, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass
from typing import Final

from gitops_ctl.api.names import (
    ADMISSION,
    ANNOTATION_FIRST_UID,
    ANNOTATION_RESTORE_TIME,
    ANNOTATION_RESTORED_AT,
    GROUP,
    LABEL_OWNER,
    RESTORE_HOLDER,
)
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Forbidden, Refused
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_bool, get_int, get_list, get_object, get_objects, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.errors import ServerRefused
from gitops_ctl.kube.first_uid import CLUSTER_ID_PATH
from gitops_ctl.kube.resources import CONFIG_MAP, ROLE
from gitops_ctl.kube.reviews import fetch_user_info
from gitops_ctl.workflows.backup.installation import WORKER_ROLES, Installation, fetch_installation, list_objects
from gitops_ctl.workflows.backup.lease import FIELD_MANAGER, start_manager, stop_manager
from gitops_ctl.workflows.backup.model import MODELS, OWN_RESOURCES, Backup, format_name, get_label, get_path
from gitops_ctl.workflows.backup.plan import (
    RestoreStep,
    build_manifest,
    build_status,
    has_other_content,
    is_worker_key,
    list_restored,
    plan_steps,
    replace_uids,
)
from gitops_ctl.workflows.crds import require_crd

ANNOTATION_RESTORED: Final = f"{GROUP}/restored-backup"
"""On kube-system: the digest of the file that was restored."""

_ADMISSION_LAG_S: Final = 20.0
_POLL_S: Final = 0.2
_ADDED: Final = f"{GROUP}/restorer"
"""Annotation of the account lists during a restore: the writer that it added, and the field managers before it."""
_WORKER_OPTIONS: Final = {
    "CiscoDevice": ("--devices", "devices"),
    "NetworkController": ("--controllers", "networkControllers.namespaces"),
}


@dataclass(frozen=True, slots=True)
class RestorePlan:
    """What a restore will write.

    Attributes:
        accounts: the Sync ServiceAccounts to add to the list that the admission policies accept.
        is_resumed: an earlier run with this file was interrupted.
    """

    steps: Sequence[RestoreStep]
    accounts: Sequence[str]
    is_resumed: bool


async def plan_restore(client: KubeClient, backup: Backup, *, digest: str) -> RestorePlan | None:
    """Check that a backup can be restored into this installation, and return the plan, without changing anything.

    Returns None if this file, identified by `digest`, has already been restored into it.

    Raises:
        Refused: RESTORE_REFUSED, the installation is in use or does not fit the backup, or the user is no
            administrator.
        GitopsError: its CRDs are outdated, or it cannot be read.
    """
    installation = await fetch_installation(client)
    is_resumed = installation.lease_holder == RESTORE_HOLDER + digest
    if not is_resumed and (existing := await _find_own_object(client)) is not None:
        if get_str(await client.get(CLUSTER_ID_PATH), "metadata", "annotations", ANNOTATION_RESTORED) == digest:
            return None
        if installation.lease_holder.startswith(RESTORE_HOLDER):
            raise _refuse("the restore of another file is unfinished", "run that restore again, or install anew")
        message = f"this installation is in use: it has {format_name(existing)}, and its state may be newer"
        raise _refuse(message, "restore into a new installation")
    objects = list_restored(backup)
    await _require_installation(client, backup, installation, kinds={get_str(obj, "kind") for obj in objects})
    live = {get_path(obj): found for obj in objects if (found := await client.find(get_path(obj))) is not None}
    steps = plan_steps(backup, live)
    for step in steps:
        has_keys = is_worker_key(step.saved) and step.action == "keep" and get_object(step.saved, "data")
        if has_keys and has_other_content(step.saved, step.live or EMPTY):
            message = f"{format_name(step.saved)} has the key of a worker that ran here earlier"
            raise _refuse(message, "delete that worker's volume and the Secret's data, or install anew")
    return RestorePlan(steps, sorted(set(backup.sync_accounts) - installation.sync_accounts), is_resumed)


def _refuse(message: str, hint: str) -> Refused:
    return Refused(f"{message}; nothing was changed", code=ErrorCode.RESTORE_REFUSED, hint=hint)


async def _find_own_object(client: KubeClient) -> JsonObject | None:
    for resource in OWN_RESOURCES.values():
        if objects := await list_objects(client, resource):
            return objects[0]
    return None


async def _require_installation(
    client: KubeClient, backup: Backup, installation: Installation, *, kinds: Collection[str]
) -> None:
    options = [f"{_WORKER_OPTIONS[kind][0]} {name}" for kind, names in backup.workers.items() for name in names]
    command = (
        f"`gitops-ctl up {' '.join(options)}`, or `server install` with those options" if options else "`gitops-ctl up`"
    )
    if await list_objects(client, OWN_RESOURCES["GitSource"]) is None:
        raise _refuse("gitops-ctl is not installed here", f"install the chart, or run {command}")
    if installation.namespace != backup.namespace:
        message = (
            f"Git has objects for the manager's namespace {backup.namespace}, which is {installation.namespace} here"
        )
        raise _refuse(message, f"install it into {backup.namespace}, or take them out of Git and back up again")
    for kind, namespaces in backup.workers.items():
        for namespace in namespaces:
            if await client.find(ROLE.path(namespace, WORKER_ROLES[kind])) is None:
                hint = f"add it to the chart value {_WORKER_OPTIONS[kind][1]}, or run {command}"
                raise _refuse(f"this installation runs no workers for the {kind}s of {namespace}", hint)
    for kind in sorted(MODELS.keys() & kinds):
        await require_crd(client, MODELS[kind])
    review: JsonObject = {
        "apiVersion": "authorization.k8s.io/v1",
        "kind": "SelfSubjectAccessReview",
        "spec": {"resourceAttributes": {"group": "*", "resource": "*", "verb": "*"}},
    }
    answer = await client.create("/apis/authorization.k8s.io/v1/selfsubjectaccessreviews", review)
    if not get_bool(answer, "status", "allowed"):
        raise _refuse("a restore writes RBAC objects and status", "use the kubeconfig of a cluster administrator")


async def apply_restore(client: KubeClient, backup: Backup, plan: RestorePlan, *, digest: str) -> None:
    """Stop the manager, write the planned objects, record the backup's `digest`, and let the manager start again.

    Raises:
        GitopsError: a write failed. The manager stays stopped.
    """
    namespace = backup.namespace
    await stop_manager(client, namespace, holder=RESTORE_HOLDER + digest)
    uids: dict[str, str] = {}
    async with _admit_restorer(client, namespace, accounts=plan.accounts):
        for step in plan.steps:
            live = await _write_object(client, step, backup, uids)
            uids[get_str(step.saved, "metadata", "uid")] = get_str(live, "metadata", "uid")
    marks = {
        ANNOTATION_FIRST_UID: backup.cluster_id,
        ANNOTATION_RESTORED: digest,
        ANNOTATION_RESTORED_AT: backup.created,
        ANNOTATION_RESTORE_TIME: to_rfc3339(client.clock.wall()),
    }
    await client.patch_merge(CLUSTER_ID_PATH, {"metadata": {"annotations": marks}}, manager=FIELD_MANAGER)
    await start_manager(client, namespace)


async def _write_object(client: KubeClient, step: RestoreStep, backup: Backup, uids: dict[str, str]) -> JsonObject:
    path = get_path(step.saved)
    manifest = build_manifest(step.saved, backup, uids)
    live = step.live
    if live is None:
        collection = path.rpartition("/")[0]
        live = await _retry_denied(client, lambda: client.create(collection, manifest, manager=FIELD_MANAGER))
    elif step.action == "replace" and is_worker_key(live):
        return await client.patch_merge(path, {"data": manifest["data"]}, manager=FIELD_MANAGER)
    elif step.action == "replace":
        live = await client.patch_merge(path, manifest, manager=FIELD_MANAGER)
    elif step.action == "keep" and not _is_left_by_restore(live):
        return live
    if status := build_status(step.saved, backup, generation=get_int(live, "metadata", "generation")):
        body = {"status": status}
        await _retry_denied(client, lambda: client.patch_merge(path, body, manager=FIELD_MANAGER, subresource="status"))
    # The restore now owns every field. The former managers get them back, or their next apply would conflict.
    managers = replace_uids(get_list(step.saved, "metadata", "managedFields"), uids)
    if managers and (step.action != "replace" or get_label(step.saved, LABEL_OWNER)):
        await client.patch_merge(path, {"metadata": {"managedFields": managers}}, manager=FIELD_MANAGER)
    return live


def _is_left_by_restore(live: JsonObject) -> bool:
    return FIELD_MANAGER in [get_str(entry, "manager") for entry in get_objects(live, "metadata", "managedFields")]


async def _retry_denied(client: KubeClient, write: Callable[[], Awaitable[JsonObject]]) -> JsonObject:
    """Run a write, and repeat it for up to 20 seconds while it is forbidden or an admission policy denies it.

    Each API server caches the accounts that the policies accept, so it may not know the restoring user yet.
    """
    deadline_s = client.clock.boot_s() + _ADMISSION_LAG_S
    while True:
        try:
            return await write()
        except (Forbidden, ServerRefused) as error:
            # A policy denies with 403, or with 422 if it could not be evaluated. Only an invalid object has fields.
            is_invalid = isinstance(error, ServerRefused) and (error.fields or error.status not in (403, 422))
            if is_invalid or client.clock.boot_s() > deadline_s:
                raise
            await client.clock.sleep(_POLL_S)


@asynccontextmanager
async def _admit_restorer(client: KubeClient, namespace: str, *, accounts: Sequence[str]) -> AsyncIterator[None]:
    """Make the admission policies let the current user write status during the block, and accept `accounts` for good.

    `accounts` are the Syncs' ServiceAccounts. Nothing is changed if the policies are not installed.
    """
    path = CONFIG_MAP.path(namespace, ADMISSION)
    if await client.find(path) is None:
        yield  # the chart was installed without admission policies
        return
    await _set_lists(client, path, accounts=accounts, restorer=get_str(await fetch_user_info(client), "username"))
    try:
        yield
    finally:
        await _set_lists(client, path, accounts=(), restorer="")


async def _set_lists(client: KubeClient, path: str, *, accounts: Sequence[str], restorer: str) -> None:
    live = await client.get(path)
    before = json.loads(get_str(live, "metadata", "annotations", _ADDED) or "{}")
    writers = [line for line in get_str(live, "data", "writers").splitlines() if line != before.get("added")]
    added = restorer if restorer and restorer not in writers else None
    managers = before.get("managers", get_list(live, "metadata", "managedFields"))
    # The user never joins `syncAccounts`: such an account may not change this object again.
    data = {
        "writers": "\n".join([*writers, added] if added else writers),
        "syncAccounts": "\n".join(sorted({*get_str(live, "data", "syncAccounts").split(), *accounts})),
    }
    metadata: JsonObject = {
        "resourceVersion": get_str(live, "metadata", "resourceVersion"),
        "annotations": {_ADDED: json.dumps({"added": added, "managers": managers})},
    }
    await client.patch_merge(path, {"metadata": metadata, "data": data}, manager=FIELD_MANAGER)
    if not restorer:
        # Helm must own `writers` again, or its next upgrade would conflict.
        metadata = {"annotations": {_ADDED: None}, "managedFields": managers}
        await client.patch_merge(path, {"metadata": metadata}, manager=FIELD_MANAGER)
