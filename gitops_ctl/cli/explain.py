"""`gitops-ctl explain`: where an object comes from and what is true of it now, what an error code means, or why scheduling is as it is.

The cluster says which Sync owns the object, whether it is held or drifted, and which revision is accepted.  A checkout that
holds that revision says the file, the commit that gave the document its content, who signed it and by which rule.
"""

from collections.abc import Collection, Sequence
from pathlib import Path

import click

from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.cli.connection import (
    Target,
    checked_namespace,
    cluster_options,
    connected,
    require_namespace,
    run_async,
)
from gitops_ctl.cli.history import Checkout, RangeText, open_checkout
from gitops_ctl.cli.iosxe.status import explain_config, format_config_facts
from gitops_ctl.cli.kinds import GIT_SOURCE, IOSXE_CONFIG, SYNC, ready_of
from gitops_ctl.cli.output import Format, Result, Table, output_option, write_result
from gitops_ctl.cli.rollout.explain import rollout
from gitops_ctl.cli.switches import OPERATION, operation_facts
from gitops_ctl.cli.topology.explain import node, queue
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import condition_of
from gitops_ctl.core.errors import BlockedError, GitopsError, NotFound, Refused
from gitops_ctl.core.ids import GroupKind, NamespacedName, ObjectId
from gitops_ctl.core.jsonvalue import EMPTY, JsonObject, JsonValue, int_at, object_at, objects_at, text_at
from gitops_ctl.documents.index import DocumentCache, load_set
from gitops_ctl.kube.mapper import Mapper
from gitops_ctl.kube.transport import KubeClient
from gitops_ctl.trust.chain import VerdictCache
from gitops_ctl.trust.declared import declared, owner_of
from gitops_ctl.trust.introduced import last_change
from gitops_ctl.trust.report import to_json
from gitops_ctl.trust.survey import survey

_OBJECT = "object"


class _Explanations(click.Group):
    """What is no name of a command is an object or a code: `explain GC1003` is short for `explain object GC1003`."""

    def get_command(self, ctx: click.Context, cmd_name: str) -> click.Command | None:
        return super().get_command(ctx, cmd_name) or self.commands[_OBJECT]

    def resolve_command(
        self, ctx: click.Context, args: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        return super().resolve_command(ctx, args if args[0] in self.commands else [_OBJECT, *args])

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        own = {"-h", "--help"}
        return super().parse_args(
            ctx, [_OBJECT, *args] if args and args[0][:1] == "-" and not own & set(args) else args
        )


@click.group(cls=_Explanations)
def explain() -> None:
    """Say where an object comes from, what a code means, why scheduling is as it is, or why nothing happens in a rollout.

    `explain WHAT` is short for `explain object WHAT`.
    """


explain.add_command(node)
explain.add_command(queue)
explain.add_command(rollout)


@explain.command(_OBJECT)
@click.argument("what")
@click.option(
    "-C", "directory", type=click.Path(file_okay=False, path_type=Path), default=Path(), help="Checkout to look in."
)
@click.option("--policy-path", default="", help="Path of the trust policy; that of the source when left out.")
@cluster_options
@output_option
def explain_object(  # noqa: PLR0913  each is an option
    *,
    what: str,
    directory: Path,
    policy_path: str,
    kubeconfig: Path | None,
    context: str | None,
    namespace: str,
    output: Format,
) -> None:
    """Explain WHAT: an object (`<Kind>.<group>/<namespace>/<name>`), a code such as GC1003, or the reason of one, such as Unsigned.

    `iosxeconfig/NAME` also shows the grant, the plan, the differences from the device and the last writes.
    """
    codes = [code for code in ErrorCode if what.upper() == code.label or what == code.slug]
    codes = codes or [code for code in ErrorCode if what.lower() == code.reason.lower()]
    if codes:
        write_result(_code_result(codes[0]) if len(codes) == 1 else _codes_result(codes), form=output)
        return
    word, slash, rest = what.partition("/")
    if slash and word.lower() in IOSXE_CONFIG.words:
        what = f"{IOSXE_CONFIG.name}.{IOSXE_CONFIG.group}/{rest}"
    try:
        wanted = ObjectId.parse(what)
    except ValueError as error:
        raise Refused(
            str(error), code=ErrorCode.USAGE, hint="write ConfigMap/network/site-a, or a code such as GC1003"
        ) from error
    checked_namespace(wanted.namespace)
    facts = run_async(_facts(Target(kubeconfig, context, namespace), wanted=wanted))
    wanted = ObjectId.parse(text_at(facts, "object"))
    if wanted.group_kind != OPERATION:
        facts |= _from_checkout(directory, wanted=wanted, facts=facts, policy_path=policy_path)
    plain = {name: value for name, value in facts.items() if name not in ("commit", "configuration")}
    if "configuration" in facts:
        # These describe the object in its Sync, and would be mistaken for the state of the device.
        plain = {f"sync {name}" if name in ("ready", "drift") else name: value for name, value in plain.items()}
    rows = tuple((name, str(value)) for name, value in plain.items() if value not in ("", None))
    commit = object_at(facts, "commit")
    rows += tuple((name, str(value)) for name, value in _commit_rows(commit))
    rows += tuple(format_config_facts(object_at(facts, "configuration")))
    write_result(Result("Explanation", facts, Table(("FACT", "VALUE"), rows), (str(wanted),)), form=output)


def _code_result(code: ErrorCode) -> Result:
    data: JsonObject = {"code": code.label, "slug": code.slug, "reason": code.reason, "fix": code.fix}
    return Result("Code", data, Table(("FACT", "VALUE"), tuple((k, str(v)) for k, v in data.items())), (code.label,))


def _codes_result(codes: Sequence[ErrorCode]) -> Result:
    """For a reason that several codes share."""
    table = Table(("CODE", "SLUG", "FIX"), tuple((code.label, code.slug, code.fix) for code in codes))
    data: JsonObject = {"items": [_code_result(code).data for code in codes]}
    return Result("CodeList", data, table, tuple(code.label for code in codes))


def _as_served(wanted: ObjectId, served: Collection[GroupKind]) -> ObjectId:
    """With its kind as the server writes it: as kubectl does, take any case, and no group if the name is unique."""
    alike = [kind for kind in served if str(kind).lower() == str(wanted.group_kind).lower()]
    if not alike and not wanted.group:
        alike = [kind for kind in served if kind.kind.lower() == wanted.kind.lower()]
    return wanted._replace(group=alike[0].group, kind=alike[0].kind) if len(alike) == 1 else wanted


async def _facts(target: Target, *, wanted: ObjectId) -> dict[str, JsonValue]:
    """What the cluster knows about the object."""
    async with connected(target) as client:
        mapper = Mapper(client)
        wanted = _as_served(wanted, (await mapper.all()).preferred)
        resource = await mapper.group_kind(wanted.group_kind)
        wanted = _placed(wanted, is_namespaced=resource.namespaced, namespace=target.namespace)
        live = await client.find(resource.path(wanted.namespace, wanted.name)) or EMPTY
        if wanted.group_kind == OPERATION:
            return {"object": str(wanted), "live": "present", **operation_facts(live)} if live else _gone(wanted)
        sync = await _sync_of(client, live, wanted=wanted, namespace=target.namespace)
        facts: dict[str, JsonValue] = {"object": str(wanted), "live": "present" if live else "absent"}
        if live and wanted.group_kind == (IOSXE_CONFIG.group, IOSXE_CONFIG.name):
            facts["configuration"] = explain_config(live)
        if not sync:
            return facts | {"owner": "no Sync of gitops-ctl" if live else "unknown: there is no live object"}
        owner, followed = NamespacedName.of(sync), text_at(sync, "spec", "sourceRef", "name")
        source = await client.find(GIT_SOURCE.path(owner.namespace, followed)) or EMPTY
    ready = ready_of(sync)
    facts |= {
        "owner": f"Sync/{owner}",
        "source": f"GitSource/{owner.namespace}/{followed}",
        "url": text_at(source, "spec", "url"),
        "policyPath": text_at(source, "spec", "trust", "policyPath"),
        "root": text_at(source, "spec", "trust", "root", "commit"),
        "path": text_at(sync, "spec", "path") or "(root)",
        "targetNamespace": text_at(sync, "spec", "targetNamespace"),
        "accepted": text_at(source, "status", "accepted", "revision"),
        "applied": text_at(sync, "status", "lastAppliedRevision"),
        "ready": f"{text_at(ready, 'status')} {text_at(ready, 'reason')}".strip(),
        "lastApply": last_apply(live),
    }
    return facts | _state(sync, wanted)


def _gone(wanted: ObjectId) -> dict[str, JsonValue]:
    return {"object": str(wanted), "live": "absent", "owner": "unknown: there is no live object"}


def _placed(wanted: ObjectId, *, is_namespaced: bool, namespace: str) -> ObjectId:
    """With the namespace that its kind asks for: its own, or that of the option."""
    if wanted.name in (".", "..") or (wanted.namespace and not is_namespaced):
        form = "<namespace>/<name>" if is_namespaced else "<name>"
        raise Refused(f"{wanted} can name no object", code=ErrorCode.USAGE, hint=f"write {wanted.group_kind}/{form}")
    if wanted.namespace or not is_namespaced:
        return wanted
    require_namespace(namespace, subject=str(wanted))
    return wanted._replace(namespace=namespace)


async def _sync_of(client: KubeClient, live: JsonObject, *, wanted: ObjectId, namespace: str) -> JsonObject:
    """The Sync that the mark names; for an object that was never applied or is missing, one whose status speaks of it."""
    if owner := owner_of(live):
        return await client.find(SYNC.path(owner.namespace, owner.sync)) or EMPTY
    try:
        syncs = (await client.list_all(SYNC.path(namespace))).items
    except (BlockedError, NotFound):
        return EMPTY  # whoever may read the object need not be allowed to list Syncs
    for sync in syncs:
        told = (*objects_at(sync, "status", "held"), *objects_at(sync, "status", "drift"))
        if any(text_at(entry, "object") == str(wanted) for entry in told):
            return sync
    return EMPTY


def last_apply(live: JsonObject) -> str:
    """When our manager wrote the object last, by the server's clock."""
    times = [
        text_at(entry, "time")
        for entry in objects_at(live, "metadata", "managedFields")
        if text_at(entry, "manager") == "gitops-ctl" and text_at(entry, "operation") == "Apply"
    ]
    return max(times, default="")


def _state(sync: JsonObject, wanted: ObjectId) -> dict[str, JsonValue]:
    """Held or drifted, with the place in Git where that is known."""
    for entry in objects_at(sync, "status", "held"):
        if text_at(entry, "object") == str(wanted):
            place = f"{text_at(entry, 'file')}:{entry.get('line', 0)}" if text_at(entry, "file") else ""
            return {"held": f"{text_at(entry, 'reason')}: {text_at(entry, 'message')}", "place": place}
    for entry in objects_at(sync, "status", "drift"):
        if text_at(entry, "object") == str(wanted):
            pointers = entry.get("pointers")
            fields = ", ".join(map(str, pointers)) if isinstance(pointers, (list, tuple)) else ""
            fields += f" and {int_at(entry, 'more')} more fields" if int_at(entry, "more") else ""
            return {"drift": f"{text_at(entry, 'change')} {fields} {text_at(entry, 'manager')}".strip()}
    return {"drift": "none reported", **_kept(sync, wanted), **_beyond_the_list(sync)}


def _kept(sync: JsonObject, wanted: ObjectId) -> dict[str, JsonValue]:
    """What is kept is named in the message of Ready alone."""
    message = text_at(condition_of(object_at(sync, "status"), "Ready") or EMPTY, "message")
    kept = message.partition("kept on purpose: ")[2]
    return {"kept": kept} if f"{wanted}: " in kept else {}


def _beyond_the_list(sync: JsonObject) -> dict[str, JsonValue]:
    """A status lists a part of what is held; the object may be one of the others."""
    shown = len(objects_at(sync, "status", "held"))
    count = int_at(sync, "status", "counts", "held")
    return {"held": f"not known: the status lists {shown} of {count} held objects"} if count > shown else {}


def _from_checkout(directory: Path, *, wanted: ObjectId, facts: JsonObject, policy_path: str) -> dict[str, JsonValue]:
    """File, commit, signer and rule, where the folder is a checkout that holds the accepted revision."""
    try:
        with open_checkout(directory) as checkout:
            return _history(checkout, wanted=wanted, facts=facts, policy_path=policy_path)
    except GitopsError as error:
        return {"history": f"not looked up: {error.message}"}


def _history(checkout: Checkout, *, wanted: ObjectId, facts: JsonObject, policy_path: str) -> dict[str, JsonValue]:
    revision, root = text_at(facts, "accepted") or "HEAD", text_at(facts, "root")
    policy_path = policy_path or text_at(facts, "policyPath") or POLICY_PATH
    request = checkout.request(RangeText(revision, root), policy_path=policy_path, now=SystemClock().wall())
    store = checkout.store
    path = text_at(facts, "path").removeprefix("(root)")
    found = load_set(store, tree=store.links(request.tip).tree, path=path, cache=DocumentCache())
    document = declared(found, wanted, target=text_at(facts, "targetNamespace"))
    if document is None:
        raise NotFound(f"{wanted} is not declared in {request.tip}")
    cache = VerdictCache()
    touched = last_change(store, request=request, document=document, cache=cache)
    place: dict[str, JsonValue] = {"file": f"{document.file}:{document.line}"}
    if touched is None:
        return place | {"history": f"unchanged since the root {request.root.commit}"}
    parent = store.links(touched).parents[0]
    one = checkout.request(RangeText(f"{parent}..{touched}", root), policy_path=policy_path, now=SystemClock().wall())
    report = next((report for report in survey(store, request=one, cache=cache) if report.commit == touched), None)
    return place | ({"commit": to_json(report)} if report is not None else {"commit": {"commit": touched}})


def _commit_rows(commit: JsonObject) -> list[tuple[str, object]]:
    rows: list[tuple[str, object]] = []
    for name, value in commit.items():
        if isinstance(value, (list, tuple)):
            rows += [
                (name, ", ".join(f"{k}={v}" for k, v in item.items()) if isinstance(item, dict) else item)
                for item in value
            ]
        elif value not in ("", None):
            rows.append((name, value))
    return rows
