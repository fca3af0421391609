"""Reads rollouts and the objects that their hashes cover, with the user's permissions."""

import asyncio
from collections.abc import Iterable
from typing import TYPE_CHECKING

from gitops_ctl.core.errors import Forbidden, NotFound
from gitops_ctl.core.json_value import JsonObject, get_object, get_objects, get_str
from gitops_ctl.devices.model.identity import activation_child_name
from gitops_ctl.devices.model.names import DEVICE_KIND, ROLLOUT_KIND, ROLLOUT_UID_KEY, UPGRADE_KIND
from gitops_ctl.devices.upgrades.verify.hashes import HashCheck, HashVerdict
from gitops_ctl.kube.resources import CONFIG_MAP, DEVICE, NODE, ROLLOUT, UPGRADE

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient

_RESOURCES = {resource.gvk.kind: resource for resource in (UPGRADE, DEVICE, CONFIG_MAP, NODE)}


async def fetch_rollouts(
    client: KubeClient, namespace: str, rollouts: Iterable[str], *, unread: list[HashCheck]
) -> tuple[list[JsonObject], list[JsonObject]]:
    """Read the named rollouts. Return them with their related objects, and separately the devices they do not target.

    For each object that the user may not read, a check with the verdict UNKNOWN is appended to `unread`.
    """
    result: list[JsonObject] = []
    others: list[JsonObject] = []
    for name in rollouts:
        rollout = await client.find(ROLLOUT.path(namespace, name))
        if rollout is None:
            raise NotFound(f"there is no rollout {namespace}/{name}", hint="see `kubectl get xerollout -A`")
        result.append({**rollout, "kind": ROLLOUT_KIND})
        result += await _read_related(client, rollout, namespace, unread)
        others += await _read_other_devices(client, rollout, unread)
    return result, others


async def _read_related(
    client: KubeClient, rollout: JsonObject, namespace: str, unread: list[HashCheck]
) -> list[JsonObject]:
    frozen = get_object(rollout, "status", "frozenPlan")
    policy = get_object(frozen, "policy")
    desired = [("ConfigMap", get_str(policy, "namespace"), get_str(policy, "name"))] if policy else []
    for target in get_objects(frozen, "targets"):
        desired += [
            ("Node", "", get_str(target, "nodeName")),
            (DEVICE_KIND, namespace, get_str(target, "deviceName")),
            (UPGRADE_KIND, namespace, get_str(target, "childName")),
            (UPGRADE_KIND, namespace, activation_child_name(get_str(target, "childName"))),
        ]
    objects = await asyncio.gather(*(_read_object(client, *ref, unread=unread) for ref in desired))
    uid = get_str(rollout, "metadata", "uid")
    return [obj for obj in objects if obj is not None and _belongs_to_rollout(obj, uid)]


async def _read_other_devices(client: KubeClient, rollout: JsonObject, unread: list[HashCheck]) -> list[JsonObject]:
    """Return the CiscoDevices that a rollout does not target, which its hash of risk group membership also covers.

    Returns none if the plan has no such hash. If listing is forbidden, that is appended to `unread`.
    """
    frozen = get_object(rollout, "status", "frozenPlan")
    targets = {get_str(target, "deviceUID") for target in get_objects(frozen, "targets")}
    try:
        fleet = (await client.list_all(DEVICE.path())).items if get_str(frozen, "riskGroupMembershipHash") else ()
    except Forbidden as error:
        unread.append(HashCheck(DEVICE_KIND, "memberships", HashVerdict.UNKNOWN, detail=error.message))
        return []
    return [{**obj, "kind": DEVICE_KIND} for obj in fleet if get_str(obj, "metadata", "uid") not in targets]


def _belongs_to_rollout(obj: JsonObject, uid: str) -> bool:
    """Return True unless the object is an upgrade of another rollout than the one with this UID."""
    return (
        get_str(obj, "kind") != UPGRADE_KIND
        or get_object(obj, "metadata", "annotations").get(ROLLOUT_UID_KEY, uid) == uid
    )


async def _read_object(
    client: KubeClient, kind: str, namespace: str, name: str, *, unread: list[HashCheck]
) -> JsonObject | None:
    """Read one object, or return None if it is missing or forbidden. A forbidden one is also noted in `unread`."""
    try:
        obj = await client.find(_RESOURCES[kind].path(namespace, name))
    except Forbidden as error:
        subject = "/".join(filter(None, (kind, namespace, name)))
        unread.append(HashCheck(subject, "object", HashVerdict.UNKNOWN, detail=error.message))
        return None
    return None if obj is None else {**obj, "kind": kind}
