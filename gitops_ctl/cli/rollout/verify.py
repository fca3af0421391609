"""`gitops-ctl verify plan`: recomputes the hashes of rollouts, policies, Nodes, devices and upgrades."""

import asyncio
from collections.abc import Iterable
from pathlib import Path
from typing import TYPE_CHECKING

import click

from gitops_ctl.cli.connection import ClusterTarget, cluster_options, connect, require_namespace, run_async
from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, echo, output_option, write_result
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Forbidden, NotFound, Refused
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_objects, get_str
from gitops_ctl.devices.model.identity import activation_child_name
from gitops_ctl.devices.model.names import CAMPAIGN_UID, DEVICE_KIND, LEDGER_KEY, ROLLOUT_KIND, UPGRADE_KIND
from gitops_ctl.devices.upgrades.verify.consistency import verify_consistency
from gitops_ctl.devices.upgrades.verify.hashes import (
    HashCheck,
    HashVerdict,
    format_subject,
    get_hash_input,
    verify_object,
)
from gitops_ctl.documents.kubectl_output import load_objects
from gitops_ctl.kube.resources import CONFIG_MAP, DEVICE, NODE, ROLLOUT, UPGRADE

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient

EXIT_UNKNOWN = 1
EXIT_DIFFERS = 2
_COLUMNS = ("VERDICT", "MEMBER", "OBJECT", "VALUE", "DETAIL")
_HASH_PREFIX_LENGTH = len("sha256:") + 12
_HASHES = ("hash", "Hash", "hash]")
_RESOURCES = {resource.gvk.kind: resource for resource in (UPGRADE, DEVICE, CONFIG_MAP, NODE)}


@click.command()
@click.argument("what", metavar="FILE|NAME", nargs=-1, required=True)
@click.option("--show-input", is_flag=True, help="With -o json, also print the input of each plan hash.")
@cluster_options
@output_option
def plan(*, what: tuple[str, ...], show_input: bool, target: ClusterTarget, output: OutputFormat) -> int:
    """Recompute published hashes and report the field that differs.

    FILE contains objects as written by `kubectl get -o yaml`: rollouts, the policy and ledger ConfigMaps, Nodes,
    CiscoDevices and upgrades. Several files are checked together. NAME is a rollout in the cluster (see `--namespace`),
    which is checked with its related objects. The table shows hashes and mismatches; `-o wide` shows every value.

    Exit code 0: all values match; 2: a value differs; 1: a value cannot be recomputed.
    """
    files = [Path(item) for item in what if Path(item).is_file()]
    named = [item for item in what if not Path(item).is_file()]
    for name in named:
        _require_name(name, target.namespace)
    objects = [obj for path in files for obj in load_objects(path)]
    others: list[JsonObject] = []
    unread: list[HashCheck] = []
    if named:
        fetched, others = run_async(_read_cluster(target, named, unread=unread))
        objects += fetched
    alone = (check for obj in objects for check in verify_object(obj))
    checks = (*alone, *verify_consistency([*objects, *others]), *unread)
    # A valid ledger without reservations yields no checks.
    if not checks and not any(get_str(obj, "data", LEDGER_KEY) for obj in objects):
        message = f"{', '.join(what)}: no object publishes a hash"
        raise Refused(
            message, code=ErrorCode.USAGE, hint="pass a rollout, policy, ledger, Node, CiscoDevice or upgrade"
        )
    write_result(_build_result(checks, objects if show_input else (), output_format=output), form=output)
    if output.is_table:
        echo(_summarize(checks))
    states = {check.state for check in checks}
    return EXIT_DIFFERS if HashVerdict.DIFFERS in states else EXIT_UNKNOWN if HashVerdict.UNKNOWN in states else 0


def _require_name(name: str, namespace: str) -> None:
    if "/" in name or name.endswith((".yaml", ".yml", ".json")):
        raise Refused(
            f"{name}: there is no such file", code=ErrorCode.USAGE, hint="pass a file or the name of a rollout"
        )
    require_namespace(namespace)


def _build_result(
    checks: Iterable[HashCheck], objects: Iterable[JsonObject], *, output_format: OutputFormat
) -> CommandResult:
    result = tuple(checks)
    inputs = {format_subject(obj): get_hash_input(obj) for obj in objects}
    data: dict[str, JsonValue] = {"findings": [item.to_json() for item in result]}
    shown = {subject: value for subject, value in inputs.items() if value is not None}
    if shown:
        data["inputs"] = shown
    rows = tuple(
        (item.state.value, item.path, item.subject, _format_value(item), item.detail)
        for item in result
        if output_format is OutputFormat.WIDE or item.state is not HashVerdict.SAME or item.path.endswith(_HASHES)
    )
    wrong = tuple(dict.fromkeys(item.subject for item in result if item.state is HashVerdict.DIFFERS))
    return CommandResult("PlanVerification", data, Table(_COLUMNS, rows, droppable=("VALUE",)), wrong)


def _format_value(check: HashCheck) -> str:
    if check.state is HashVerdict.DIFFERS:
        return f"{_shorten(check.published) or 'nothing'}, computed {_shorten(check.computed)}"
    return check.computed or check.published


def _shorten(text: str) -> str:
    """Abbreviate a hash for the table. The JSON output has the full value."""
    return f"{text[:_HASH_PREFIX_LENGTH]}…" if text.startswith("sha256:") else text


def _summarize(checks: Iterable[HashCheck]) -> str:
    states = [check.state for check in checks]
    same, wrong = states.count(HashVerdict.SAME), states.count(HashVerdict.DIFFERS)
    unknown = states.count(HashVerdict.UNKNOWN)
    summary = f"{same} of {same + wrong} published values match"
    return f"{summary}; {unknown} cannot be recomputed." if unknown else f"{summary}."


async def _read_cluster(
    target: ClusterTarget, rollouts: Iterable[str], *, unread: list[HashCheck]
) -> tuple[list[JsonObject], list[JsonObject]]:
    """Read the named rollouts. Return them with their related objects, and separately the devices they do not target.

    For each object that the user may not read, a check with the verdict UNKNOWN is appended to `unread`.
    """
    async with connect(target) as client:
        result: list[JsonObject] = []
        others: list[JsonObject] = []
        for name in rollouts:
            rollout = await client.find(ROLLOUT.path(target.namespace, name))
            if rollout is None:
                raise NotFound(f"there is no rollout {target.namespace}/{name}", hint="see `kubectl get xerollout -A`")
            result.append({**rollout, "kind": ROLLOUT_KIND})
            result += await _read_related(client, rollout, target.namespace, unread)
            others += await _read_other_devices(client, rollout, unread)
        return result, others


async def _read_related(
    client: "KubeClient", rollout: JsonObject, namespace: str, unread: list[HashCheck]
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


async def _read_other_devices(client: "KubeClient", rollout: JsonObject, unread: list[HashCheck]) -> list[JsonObject]:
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
        get_str(obj, "kind") != UPGRADE_KIND or get_object(obj, "metadata", "annotations").get(CAMPAIGN_UID, uid) == uid
    )


async def _read_object(
    client: "KubeClient", kind: str, namespace: str, name: str, *, unread: list[HashCheck]
) -> JsonObject | None:
    """Read one object, or return None if it is missing or forbidden. A forbidden one is also noted in `unread`."""
    try:
        obj = await client.find(_RESOURCES[kind].path(namespace, name))
    except Forbidden as error:
        subject = "/".join(filter(None, (kind, namespace, name)))
        unread.append(HashCheck(subject, "object", HashVerdict.UNKNOWN, detail=error.message))
        return None
    return None if obj is None else {**obj, "kind": kind}
