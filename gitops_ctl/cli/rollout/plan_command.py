"""`gitops-ctl plan rollout`: previews a rollout's plan before it is committed.

It reads from a cluster with the user's permissions, from files written by `kubectl get`, or from the checkout alone.
"""

from dataclasses import asdict
from pathlib import Path
from typing import Final

import click

from gitops_ctl.cli.connection import (
    ClusterTarget,
    connect,
    kubeconfig_options,
    require_namespace,
    run_async,
    suggest_offline_option,
)
from gitops_ctl.cli.option_groups import group_options
from gitops_ctl.cli.output import OutputFormat, echo, output_option, write_result
from gitops_ctl.cli.rollout.forecast import forecast_result
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.devices.model.names import ROLLOUT_KIND
from gitops_ctl.devices.upgrades.explain.preview import format_forecast, preview_rollout
from gitops_ctl.devices.upgrades.explain.preview_files import InputFiles, load_from_files
from gitops_ctl.devices.upgrades.explain.preview_inputs import ClusterReader, PreviewInputs
from gitops_ctl.documents.kubectl_output import load_objects
from gitops_ctl.documents.single_upgrade import convert_upgrade

EXIT_PLANNED: Final = 2
EXIT_BLOCKED: Final = 1
_FILE: Final = click.Path(exists=True, dir_okay=False, path_type=Path)


@click.command()
@click.argument("file", type=_FILE)
@click.option("--name", default="", help="Name of the rollout, if FILE contains several.")
@click.option("--offline", is_flag=True, help="Use the devices and policy in the checkout instead of a cluster.")
@click.option(
    "--devices", type=_FILE, help="CiscoDevices as written by `kubectl get -o yaml`; no cluster is contacted."
)
@click.option("--nodes", type=_FILE, help="Nodes, in the same format.")
@click.option("--policy", type=_FILE, help="The fleet policy ConfigMap, in the same format.")
@click.option("--secrets", type=_FILE, help="Image source Secrets, in the same format; credentials are not read.")
@click.option("--leaves", type=_FILE, help="IOSXESoftwareUpgrades, in the same format.")
@click.option("--policy-name", default="", metavar="NAMESPACE/NAME", help="The fleet policy ConfigMap in the cluster.")
@click.option("-n", "--namespace", default="", help="Namespace for documents that have none.")
@kubeconfig_options
@output_option
@group_options("files", InputFiles)
def rollout(  # noqa: PLR0913  each is an option
    *,
    file: Path,
    name: str,
    offline: bool,
    policy_name: str,
    namespace: str,
    kubeconfig: Path | None,
    context: str | None,
    output: OutputFormat,
    files: InputFiles,
) -> int:
    """Preview the plan of the rollout in FILE.

    Shows each target with its wave and source, and why other devices are excluded or block the plan.

    Exit code 2: it can be planned; 0: it is already planned; 1: it is blocked or cannot be checked.
    """
    now = SystemClock().wall()
    document = _load_document(file, name, namespace)
    target_namespace = get_str(document, "metadata", "namespace")
    if offline or any(asdict(files).values()):
        inputs = load_from_files(files, near=file.resolve(), namespace=target_namespace)
    else:
        with suggest_offline_option("--offline"):
            inputs = run_async(
                _read_cluster(ClusterTarget(kubeconfig, context, target_namespace), document, policy_name)
            )
    preview = preview_rollout(document, inputs, now=now)
    write_result(forecast_result(preview.rollout, preview.forecast), form=output)
    if output.is_table:
        echo(*format_forecast(preview.rollout, preview.forecast))
    if preview.differs:
        message = (
            "the cluster has a rollout with this name and a different plan; plans are immutable, so use a new name"
        )
        raise Refused(message, code=ErrorCode.USAGE, subject=str(file))
    if preview.forecast.is_blocked:
        return EXIT_BLOCKED
    return 0 if preview.is_frozen else EXIT_PLANNED


def _load_document(file: Path, name: str, namespace: str) -> JsonObject:
    """Load the selected rollout from the file and set its namespace."""
    matches = [obj for obj in map(convert_upgrade, load_objects(file)) if get_str(obj, "kind") == ROLLOUT_KIND]
    matches = [obj for obj in matches if name in ("", get_str(obj, "metadata", "name"))]
    if len(matches) != 1:
        count = f"{len(matches)} rollouts" if matches else "no rollout"
        hint = "select one with --name" if matches else f"pass a file that contains an {ROLLOUT_KIND}"
        raise Refused(f"{file} contains {count}", code=ErrorCode.USAGE, subject=str(file), hint=hint)
    meta = get_object(matches[0], "metadata")
    target_namespace = get_str(meta, "namespace") or namespace
    require_namespace(target_namespace, subject=str(file))
    return {**matches[0], "metadata": {**meta, "namespace": target_namespace}}


async def _read_cluster(target: ClusterTarget, document: JsonObject, policy: str) -> PreviewInputs:
    async with connect(target) as client:
        return await ClusterReader(client, target.namespace).read_inputs(document, policy=policy)
