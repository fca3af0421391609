"""`gitops-ctl consent` without a subcommand: list all that waits for a consent, in every job."""

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

import click

from gitops_ctl.cli.connection import ClusterTarget, cluster_options, run_with_client
from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, echo, output_option, write_result
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.json_fields import get_strings
from gitops_ctl.core.json_value import JsonObject, get_objects, get_str
from gitops_ctl.jobs.judgement import Verdict, encode_consents
from gitops_ctl.jobs.verdict import judge_objects, list_unread
from gitops_ctl.workflows.status.objects import fetch_live_objects

if TYPE_CHECKING:
    from gitops_ctl.jobs.state import LiveObjects

_CONSENT_WORDS: Final = frozenset(("consent", "approve", "--approve", "--continue"))


@click.command("list")
@cluster_options
@output_option
def list_consents(*, target: ClusterTarget, output: OutputFormat) -> None:
    """List all that waits for a consent or an approval, with the command that gives it (the default).

    It covers switches, upgrades, network controllers, clusters, queues and Syncs, and changes nothing.
    """
    live = run_with_client(target, lambda client: fetch_live_objects(client, target.namespace))
    items = list(_list_waiting(live))
    unread = list_unread(live)
    if output.is_table:
        echo(*_describe_waiting(items))
    else:
        names = tuple(map(_name_object, items))
        write_result(
            CommandResult("ConsentList", {"items": items, "unread": unread}, Table((), ()), names), form=output
        )
    if unread:
        echo(f"warning: you may not list {format_list(unread)}, so more may wait", err=True)


def _list_waiting(live: LiveObjects) -> Iterator[JsonObject]:
    for _, obj, verdict in judge_objects(live):
        commands = list(_list_commands(verdict))
        if verdict.consents or commands:
            yield {
                "kind": get_str(obj, "kind"),
                "namespace": get_str(obj, "metadata", "namespace"),
                "name": get_str(obj, "metadata", "name"),
                "reason": verdict.reason,
                "message": verdict.message,
                "commands": commands,
                "consents": list(encode_consents(verdict.consents)),
            }


def _list_commands(verdict: Verdict) -> Iterator[str]:
    """Yield the commands that give a consent. Other steps only explain, or take the change back."""
    steps = (step for finding in verdict.findings for step in finding.steps if _CONSENT_WORDS.intersection(step.words))
    files = {consent.file for consent in verdict.consents}
    file = files.pop() if len(files) == 1 else ""
    yield from dict.fromkeys(step.with_file(file).format_command() for step in steps)


def _describe_waiting(items: list[JsonObject]) -> Iterator[str]:
    """Yield each cause once, with all objects that wait for it."""
    if not items:
        yield "Nothing waits for a consent."
    names_by_lines: dict[tuple[str, ...], list[str]] = {}
    for item in items:
        commands = [f"run: {command}" for command in get_strings(item, "commands")]
        lines = (get_str(item, "message") or get_str(item, "reason"), *(commands or _describe_by_hand(item)))
        names_by_lines.setdefault(lines, []).append(_name_object(item))
    for lines, names in names_by_lines.items():
        yield from (f"{format_list(names)}:", *(f"  {line}" for line in lines))


def _describe_by_hand(item: JsonObject) -> Iterator[str]:
    for consent in get_objects(item, "consents"):
        key = get_str(consent, "annotation") or get_str(consent, "field")
        place = get_str(consent, "file") or get_str(consent, "object") or "its file"
        yield f"sign in {place}: {key}: {get_str(consent, 'value')}"


def _name_object(item: JsonObject) -> str:
    return "/".join(filter(None, (get_str(item, key) for key in ("kind", "namespace", "name"))))
