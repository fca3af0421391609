"""`gitops-ctl explain rollout`: shows what a rollout and each of its devices are waiting for."""

from dataclasses import replace
from typing import Final

import click

from gitops_ctl.api.object_names import validate_name, validate_namespace
from gitops_ctl.cli.connection import ClusterTarget, cluster_options, connect, run_async
from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, echo, output_option, write_result
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.devices.upgrades.explain.inputs import ExplainInputs, UnmetCondition
from gitops_ctl.devices.upgrades.explain.progress import wave_name
from gitops_ctl.devices.upgrades.explain.reader import RolloutReader
from gitops_ctl.devices.upgrades.explain.rollout import RolloutExplanation, explain_rollout, explanation_to_json

_COLUMNS: Final = ("DEVICE", "WAVE", "PHASE", "WAITS FOR", "WHY")


@click.command()
@click.argument("name")
@cluster_options
@output_option
def rollout(*, name: str, target: ClusterTarget, output: OutputFormat) -> None:
    """Explain what a rollout is waiting for.

    Shows the first unmet condition of the rollout NAME, or NAMESPACE/NAME, and of each device. It reads with your
    permissions, lists what they do not cover, and changes nothing.
    """
    prefix, _, plain = name.rpartition("/")
    inputs, unseen = run_async(
        _read(replace(target, namespace=validate_namespace(prefix) or target.namespace), validate_name(plain))
    )
    _write(inputs, explain_rollout(inputs), unseen, output_format=output)


async def _read(target: ClusterTarget, name: str) -> tuple[ExplainInputs, tuple[str, ...]]:
    async with connect(target) as client:
        reader = RolloutReader(client)
        return await reader.read(target.namespace, name), reader.unseen


def _write(
    inputs: ExplainInputs, explanation: RolloutExplanation, unseen: tuple[str, ...], *, output_format: OutputFormat
) -> None:
    """Print what a rollout and each device wait for. Table formats show the first unmet condition above the table.

    `unseen` names what could not be checked, such as objects that the user may not read.
    """
    data: JsonObject = {**explanation_to_json(inputs, explanation), "unseen": list(unseen)}
    targets = [(item, item.unmet or UnmetCondition("", "")) for item in explanation.targets]
    rows = tuple(
        (item.device, wave_name(item.wave), item.phase, unmet.reason, unmet.message) for item, unmet in targets
    )
    names = tuple(target.device for target in explanation.targets if target.unmet is not None)
    result = CommandResult("RolloutExplanation", data, Table(_COLUMNS, rows), names)
    if not output_format.is_table:
        write_result(result, form=output_format)
        return
    echo(*_format_headline(inputs, explanation.first))
    if rows:
        echo("")
        write_result(result, form=output_format)
    if unseen:
        echo("", f"Not checked: {format_list(unseen)}.")


def _format_headline(inputs: ExplainInputs, first: UnmetCondition | None) -> tuple[str, ...]:
    meta = get_object(inputs.rollout, "metadata")
    phase = get_str(inputs.rollout, "status", "phase")
    name = "/".join(part for part in (get_str(meta, "namespace"), get_str(meta, "name")) if part)
    if first is None:
        return (f"{name} has finished: {phase}.",)
    message = f"{name} is {phase or 'not planned yet'}. {first.reason}: {first.message}."
    return (message, f"What to do: {first.remedy}.") if first.remedy else (message,)
