"""`gitops-ctl verify plan`: recomputes the hashes of rollouts, policies, Nodes, devices and upgrades."""

from collections.abc import Iterable
from pathlib import Path

import click

from gitops_ctl.cli.connection import ClusterTarget, cluster_options, require_namespace, run_with_client
from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, echo, output_option, write_result
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_str
from gitops_ctl.devices.model.names import LEDGER_KEY
from gitops_ctl.devices.upgrades.verify.consistency import verify_consistency
from gitops_ctl.devices.upgrades.verify.hashes import (
    HashCheck,
    HashVerdict,
    format_subject,
    get_hash_input,
    verify_object,
)
from gitops_ctl.devices.upgrades.verify.reader import fetch_rollouts
from gitops_ctl.documents.kubectl_output import load_objects

EXIT_UNKNOWN = 1
EXIT_DIFFERS = 2
_COLUMNS = ("VERDICT", "MEMBER", "OBJECT", "VALUE", "DETAIL")
_HASH_PREFIX_LENGTH = len("sha256:") + 12
_HASHES = ("hash", "Hash", "hash]")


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
        fetched, others = run_with_client(
            target, lambda client: fetch_rollouts(client, target.namespace, named, unread=unread)
        )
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
    same = states.count(HashVerdict.SAME)
    wrong = states.count(HashVerdict.DIFFERS)
    unknown = states.count(HashVerdict.UNKNOWN)
    summary = f"{same} of {same + wrong} published values match"
    return f"{summary}; {unknown} cannot be recomputed." if unknown else f"{summary}."
