"""`gitops-ctl explain`: explain an IOS command, an object, an error code, a scheduling decision or a rollout.

For an object, the cluster provides its own state, the owning Sync, the accepted revision, and whether it is held or drifted. A
checkout that contains this revision adds the file, the commit that last changed the document, its signer and the
authorizing rule.
"""

from collections.abc import Collection, Mapping
from dataclasses import dataclass, replace
from pathlib import Path

import click

from gitops_ctl.api.gitops.git_source import GitSource
from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.object_names import build_object_name, validate_namespace
from gitops_ctl.api.view import view_as
from gitops_ctl.cli.checkout_options import open_renderer
from gitops_ctl.cli.config_status import format_config_explanation, format_config_verdict, locate_unverified
from gitops_ctl.cli.connection import (
    ClusterTarget,
    cluster_options,
    connect,
    is_cluster_named,
    require_namespace,
    run_async,
    run_with_client,
)
from gitops_ctl.cli.default_group import DefaultGroup
from gitops_ctl.cli.explain_ios import write_lookup
from gitops_ctl.cli.explain_reason import explain_word, is_reason
from gitops_ctl.cli.kinds import CONTROLLER_KINDS, DEVICE_CONFIGS, GIT_SOURCE, SYNC
from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, echo, output_option, write_result
from gitops_ctl.cli.rollout.explain import rollout
from gitops_ctl.cli.scheduling.explain import node, queue
from gitops_ctl.cli.ticket_text import read_ticket_text
from gitops_ctl.clusters.operations.summary import OPERATION, explain_operation
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import GroupKind, ObjectId
from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue, get_object, get_objects, get_str
from gitops_ctl.devices.config.explain.status_rows import explain_config
from gitops_ctl.devices.config.explain.verdict import judge_device
from gitops_ctl.devices.config.objects import find_device_configs, find_similar_device
from gitops_ctl.devices.drivers.iosxe.config.lookup.model import CommandLookup, LookupResult
from gitops_ctl.kube.discovery import RestMapper
from gitops_ctl.network_controllers.summary import explain_controller_object, format_controller_explanation
from gitops_ctl.workflows.checkout.origin import describe_origin
from gitops_ctl.workflows.status.own_state import fetch_own_state, format_own_state
from gitops_ctl.workflows.status.ownership import EVIDENCE_KEY, RENDERING_SYNC_KEY, describe_ownership, find_owning_sync

_OBJECT = "object"
_INTERNAL_ROWS = frozenset(
    [
        "object",
        "live",
        "owner",
        "source",
        "url",
        "policyPath",
        "root",
        "path",
        "targetNamespace",
        "accepted",
        "applied",
        "lastApply",
        "firstParentLine",
        "judged",
        "changes",
    ]
)
"""Rows about Kubernetes and the verification of commits. A device shows them only with `-o wide`."""
_PARTS = ("state", "commit", "configuration", "controller")
"""Facts that have several rows."""
_SETTLED_ROWS = (("sync ready", "True Succeeded"), ("sync drift", "none reported"))
_KIND_BY_ALIAS = {"repository": GIT_SOURCE} | {alias: kind for kind in (GIT_SOURCE, SYNC) for alias in kind.aliases}
"""The names that `status` and other commands use for a GitSource and a Sync."""


@dataclass(frozen=True, slots=True)
class _LiveDetails:
    """The facts that the cluster has about an object, for `explain`.

    `config` is the object itself if it is a device configuration, and `source` is its Sync's GitSource. Either may be
    empty.
    """

    facts: dict[str, JsonValue]
    config: JsonObject
    source: JsonObject


class _ExplainGroup(DefaultGroup):
    default = _OBJECT
    runs_without_arguments = False


@click.group(cls=_ExplainGroup)
def explain() -> None:
    """Explain a device, an IOS command, an object, an error code, a scheduling decision or a rollout.

    `explain WHAT` is short for `explain object WHAT`.
    """


explain.add_command(node)
explain.add_command(queue)
explain.add_command(rollout)


@explain.command(_OBJECT)
@click.argument("what", nargs=-1, required=True)
@click.option(
    "-C",
    "directory",
    type=click.Path(file_okay=False, path_type=Path),
    default=Path(),
    help="Checkout to read the history from.",
)
@click.option("--policy-path", default="", help="Path of the trust policy. Default: that of the GitSource.")
@click.option("--refusals", is_flag=True, help="For nccfg/NAME: show the controller's own words, with secrets masked.")
@cluster_options
@output_option
def explain_object(
    *,
    what: tuple[str, ...],
    directory: Path,
    policy_path: str,
    refusals: bool,
    target: ClusterTarget,
    output: OutputFormat,
) -> int:
    """Explain a device, an IOS command, an object, an error code or a reason.

    WHAT is the name of a device, an object (`<Kind>.<group>/<namespace>/<name>`), a code such as GC1003, or any reason
    or phase. Write `device/NAME` if a reason has the same name.

    For a device, it begins with the state, the cause and the next command. The plan, the differences and the last
    writes follow, and `-o wide` adds the Kubernetes objects and the rules of the trust policy. `netctrl/NAME` and `nccfg/NAME` show the conditions, sections, tasks and differences of a network
    controller.

    For an IOS XE command, it prints the YAML to write, or says that no key exists. That needs no cluster. Give a parent
    line as an argument of its own, or pass - to read a block from stdin. It exits with 1 if the data cannot express a line.
    """
    if what == ("-",):
        return write_lookup(_look_up(read_ticket_text(what, errors="replace")), form=output)
    has_lines = any(" " in argument for argument in what)
    text = ("\n" if has_lines else " ").join(what)

    lookup = _look_up(text) if _is_like_command(text) else None
    if lookup and not _may_be_name(text, lookup):
        return write_lookup(lookup, form=output)
    try:
        objects = _select_objects(text, target, output)
    except Refused as error:
        return write_lookup(_require_command(text, lookup, error), form=output)

    if refusals:
        from gitops_ctl.cli.refusals import write_refusals  # noqa: PLC0415 - it loads the encryption library

        write_refusals(objects, target, output)
        return 0
    for object_id in objects:
        found = run_async(_fetch_details(target, object_id=object_id, directory=directory))
        _write_explanation(found, directory=directory, policy_path=policy_path, form=output)
    return 0


def _is_like_command(text: str) -> bool:
    words = text.split()
    return len(words) > 1 and "/" not in words[0] and not is_reason(text)


def _may_be_name(text: str, lookup: CommandLookup) -> bool:
    """Return True if a text with spaces is no command, and could be a device such as `Core 1`."""
    is_unknown = [line.result for line in lookup.lines] == [LookupResult.NOT_UNDERSTOOD]
    return is_unknown and lookup.lines[0].command in ("...", "no ...", "switch ...", "router ...") and "/" not in text


def _look_up(text: str) -> CommandLookup:
    # The tables take time to import, and the other uses of `explain` do not need them.
    from gitops_ctl.devices.drivers.iosxe.config.tickets.explain import look_up_commands  # noqa: PLC0415

    return look_up_commands(text)


def _require_command(text: str, lookup: CommandLookup | None, error: Refused) -> CommandLookup:
    """Return the lookup of a one-word command, such as `shutdown`, after `error` said that nothing has that name."""
    if error.code is not ErrorCode.USAGE:
        raise error
    if lookup:
        # The text is not quoted, since a mistyped command can hold a secret.
        message = f"this is no device or reason, and is not understood as an IOS command: {lookup.lines[0].message}"
        raise Refused(message, code=ErrorCode.USAGE, hint=error.hint) from None

    # An abbreviation is more likely the mistyped name of a device.
    lookup = _look_up(text)
    understood = [line.command for line in lookup.lines if line.result is not LookupResult.NOT_UNDERSTOOD]
    if understood != [text.rpartition("#")[2].strip()]:
        raise error
    return lookup


def _select_objects(what: str, target: ClusterTarget, form: OutputFormat) -> list[ObjectId]:
    """Return the objects that the argument of `explain` names: one object, or a device's configurations.

    For an error code or a reason, it prints the explanation without a cluster and returns an empty list.
    """
    word, slash, rest = what.partition("/")
    if not slash:
        try:
            explain_word(what, form=form)
        except Refused as unknown:
            if not is_cluster_named(target) and not target.namespace:
                raise
            return _select_device(what, target, form, hint=unknown.hint)
        return []
    if word.lower() == "device" and "/" not in rest:
        return _select_device(rest, target, form, hint="`gitops-ctl status` lists the devices")
    if word.lower() == "upgrade" and "/" not in rest:  # `status` lists a rollout so
        hint = f"run `gitops-ctl explain rollout {rest}`"
        raise Refused("an upgrade is explained as a rollout", code=ErrorCode.USAGE, hint=hint)
    for kind in (*DEVICE_CONFIGS, *CONTROLLER_KINDS):
        if word.lower() in kind.aliases:
            what = f"{kind.name}.{kind.group}/{rest}"
    try:
        object_id = ObjectId.parse(what)
    except ValueError as error:
        hint = "use a form such as ConfigMap/network/site-a, or a code such as GC1003"
        raise Refused(str(error), code=ErrorCode.USAGE, hint=hint) from error
    validate_namespace(object_id.namespace)
    return [object_id]


def _select_device(name: str, target: ClusterTarget, form: OutputFormat, *, hint: str) -> list[ObjectId]:
    wanted = build_object_name(name)
    configs = run_with_client(target, lambda api: find_device_configs(api, target.namespace, wanted)) if wanted else []
    if not configs:
        if wanted and (
            similar := run_with_client(target, lambda api: find_similar_device(api, target.namespace, wanted))
        ):
            hint = f"did you mean the device {similar}?"
        raise Refused(f"{name!r} is not a device, a reason, a phase or an error code", code=ErrorCode.USAGE, hint=hint)
    if len(configs) > 1 and not form.is_table:
        hint = f"name one: {format_list([str(config) for config in configs])}"
        raise Refused(f"{name} has {len(configs)} configurations", code=ErrorCode.USAGE, hint=hint)
    return configs


def _write_explanation(found: _LiveDetails, *, directory: Path, policy_path: str, form: OutputFormat) -> None:
    details = found.facts
    object_id = ObjectId.parse(get_str(details, "object"))
    if object_id.group_kind != OPERATION:
        details |= describe_origin(
            directory, object_id=object_id, details=details, policy_path=policy_path, open_renderer=open_renderer
        )
    details.pop(EVIDENCE_KEY, None)
    details.pop(RENDERING_SYNC_KEY, None)
    file = get_str(details, "file").rpartition(":")[0]
    if found.config:
        verdict = judge_device(found.config, now=SystemClock().wall(), source=found.source)
        verdict = replace(verdict, steps=tuple(step.with_file(file) for step in verdict.steps))
        details["configuration"] = explain_config(found.config, verdict)
    # These describe the object in its Sync, and would be mistaken for its own state.
    of_sync = ("ready", "drift")
    plain = {
        f"sync {name}" if name in of_sync else name: value for name, value in details.items() if name not in _PARTS
    }
    rows = (
        *format_own_state(get_object(details, "state"), with_conditions="controller" not in details),
        *format_config_explanation(get_object(details, "configuration")),
        *((name, _format_fact(value)) for name, value in plain.items() if value not in ("", None)),
        *_format_commit_rows(get_object(details, "commit"), file=file),
        *format_controller_explanation(get_object(details, "controller")),
    )
    if found.config and form is OutputFormat.TABLE:
        rows = tuple(row for row in rows if row[0] not in _INTERNAL_ROWS and row not in _SETTLED_ROWS)
    if found.config and form.is_table:
        echo(*format_config_verdict(get_object(details, "configuration")), "")
    write_result(CommandResult("Explanation", details, Table(("FACT", "VALUE"), rows), (str(object_id),)), form=form)


def _resolve_kind(object_id: ObjectId, served: Collection[GroupKind]) -> ObjectId:
    """Return the ID with its kind matched to a served one, ignoring case, and without a group if that is unique.

    An alias such as `gsync` counts only if no served kind has that name. If there is not exactly one match, the ID
    is returned unchanged.
    """
    matches = [kind for kind in served if str(kind).lower() == str(object_id.group_kind).lower()]
    if not matches and not object_id.group:
        matches = [kind for kind in served if kind.kind.lower() == object_id.kind.lower()]
        if not matches and (own := _KIND_BY_ALIAS.get(object_id.kind.lower())):
            matches = [GroupKind(own.group, own.name)]
    return object_id._replace(group=matches[0].group, kind=matches[0].kind) if len(matches) == 1 else object_id


async def _fetch_details(target: ClusterTarget, *, object_id: ObjectId, directory: Path) -> _LiveDetails:
    """Read an object, its owning Sync and that Sync's GitSource, and return the facts that `explain` shows.

    `directory` is the checkout in which the values of a device configuration are located.
    """
    async with connect(target) as client:
        mapper = RestMapper(client)
        object_id = _resolve_kind(object_id, (await mapper.get_discovery()).preferred)
        resource = await mapper.get_preferred(object_id.group_kind)
        object_id = _resolve_namespace(object_id, is_namespaced=resource.namespaced, namespace=target.namespace)
        live = await client.find(resource.path(object_id.namespace, object_id.name)) or EMPTY
        details: dict[str, JsonValue] = {"object": str(object_id), "live": "present" if live else "absent"}
        if object_id.group_kind == OPERATION:
            if not live:
                return _LiveDetails(_describe_absent(object_id), EMPTY, EMPTY)
            details["state"] = await fetch_own_state(client, live, object_id=object_id, sync=EMPTY)
            return _LiveDetails(details | explain_operation(live), EMPTY, EMPTY)
        sync = await find_owning_sync(client, live, object_id=object_id, namespace=target.namespace)
        is_config = any(object_id.group_kind == (kind.group, kind.name) for kind in DEVICE_CONFIGS)
        config = locate_unverified(live, directory) if is_config else EMPTY
        if live and not is_config and (state := await fetch_own_state(client, live, object_id=object_id, sync=sync)):
            details["state"] = state
        if live and any(object_id.group_kind == (kind.group, kind.name) for kind in CONTROLLER_KINDS):
            details["controller"] = explain_controller_object(live)
        if not sync:
            facts = details | {"owner": "not managed by a Sync"} if live else _describe_absent(object_id)
            return _LiveDetails(facts, config, EMPTY)
        owner = view_as(Sync, sync)
        source = await client.find(GIT_SOURCE.path(owner.metadata.namespace, owner.spec.source_ref.name)) or EMPTY
    now = SystemClock().wall()
    facts = details | describe_ownership(owner, view_as(GitSource, source), live, object_id=object_id, now=now)
    return _LiveDetails(facts, config, source)


def _describe_absent(object_id: ObjectId) -> dict[str, JsonValue]:
    return {"object": str(object_id), "live": "absent", "owner": "unknown: the object does not exist"}


def _resolve_namespace(object_id: ObjectId, *, is_namespaced: bool, namespace: str) -> ObjectId:
    """Fill in the namespace from `--namespace` if the kind needs one and the argument has none."""
    if object_id.name in (".", "..") or (object_id.namespace and not is_namespaced):
        form = "<namespace>/<name>" if is_namespaced else "<name>"
        raise Refused(
            f"{object_id} is not a valid object reference",
            code=ErrorCode.USAGE,
            hint=f"use {object_id.group_kind}/{form}",
        )
    if object_id.namespace or not is_namespaced:
        return object_id
    require_namespace(namespace, subject=str(object_id))
    return object_id._replace(namespace=namespace)


def _format_commit_rows(commit: JsonObject, *, file: str) -> list[tuple[str, str]]:
    """Return (name, text) table rows for the facts of a commit. Of its changes, only those to `file` are kept."""
    rows: list[tuple[str, str]] = []
    for name, value in commit.items():
        if name == "changes":
            changes = [change for change in get_objects(commit, name) if get_str(change, "path") == file]
            rows += [(name, _format_fact(change)) for change in changes]
        elif value not in ("", None, []):
            rows.append((name, _format_fact(value)))
    return rows


def _format_fact(value: object) -> str:
    if isinstance(value, Mapping):
        return "; ".join(f"{name}: {_format_fact(item)}" for name, item in value.items() if item not in ("", None, []))
    return ", ".join(map(_format_fact, value)) if isinstance(value, list | tuple) else str(value)
