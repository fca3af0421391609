"""`gitops-ctl diagnose`: have the network worker run a read-only command on a device."""

from functools import partial
from http import HTTPStatus
from typing import TYPE_CHECKING, Final

import click

from gitops_ctl.api.cisco.device_operation import RUN_WITHIN_S, START_WITHIN_S, DeviceOperation, OperationOutput
from gitops_ctl.api.names import CLI_MANAGER
from gitops_ctl.api.object_names import validate_name
from gitops_ctl.api.view import get_json, view_as
from gitops_ctl.cli.connection import ClusterTarget, cluster_options, require_namespace, run_with_client
from gitops_ctl.cli.kinds import CliKind, ObjectRef, suggest_existing_names
from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, echo, output_option, write_result
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import get_ready_condition
from gitops_ctl.core.errors import BlockedError, Forbidden, TransientError
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.devices.drivers.iosxe.diagnostics import list_commands, parse_command
from gitops_ctl.kube.errors import KindNotServed, ServerRefused
from gitops_ctl.kube.resources import DEVICE, DEVICE_OPERATION
from gitops_ctl.kube.reviews import fetch_user_info

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient

_KEEP_S: Final = 24 * 3600
_POLL_S: Final = 0.3
_NOTE_AFTER_S: Final = 10.0
_NO_WORKER: Final = "no network worker has taken the request yet; see `gitops-ctl doctor`"


def _print_commands(context: click.Context, _option: click.Parameter, is_given: bool) -> None:
    if is_given:
        echo(*list_commands())
        context.exit()


@click.command()
@click.argument("device")
@click.argument("words", metavar="COMMAND...", nargs=-1, required=True)
@click.option(
    "--list", is_flag=True, is_eager=True, expose_value=False, callback=_print_commands, help="List the commands."
)
@click.option("--timeout", default=START_WITHIN_S + RUN_WITHIN_S, show_default=True, help="Seconds to wait.")
@cluster_options
@output_option
def diagnose(*, device: str, words: tuple[str, ...], timeout: int, target: ClusterTarget, output: OutputFormat) -> int:
    """Run ping, traceroute or a show command on DEVICE, as in `diagnose access-1 show vlan brief`.

    The network worker logs in, so you need no password for the device. A DeviceOperation records your user name, the
    command and its output, in which secrets are masked.

    Exit code: 1 if the command did not run to its end, or a ping got no answer.
    """
    command = parse_command(" ".join(words)).text
    require_namespace(target.namespace)
    ref = ObjectRef(CliKind(DEVICE, ()), target.namespace, validate_name(device))
    result = _summarize(run_with_client(target, partial(run_operation, ref=ref, command=command, limit_s=timeout)))
    if output.is_table:
        echo(*get_str(result, "output").splitlines())
        if result["truncated"]:
            echo("note: the end of the output is missing", err=True)
        if result["phase"] != "Succeeded":
            echo(f"error: {result['reason']}: {result['message']}", err=True)
    else:
        name = f"{DEVICE_OPERATION.gvk.kind}/{ref.namespace}/{result['operation']}"
        write_result(CommandResult("Diagnosis", result, Table((), ()), (name,)), form=output)
    return 0 if result["phase"] == "Succeeded" else 1


async def run_operation(
    client: KubeClient, *, ref: ObjectRef, command: str, limit_s: float, kind: str = "ShowCommand"
) -> JsonObject:
    """Have the network worker run `command` on the device `ref`, and return the DeviceOperation once it has ended.

    `kind` is the type of the operation. Reasons for waiting are printed to stderr. Raises TransientError if it has not
    ended after `limit_s`.
    """
    async with suggest_existing_names(client, ref):
        await client.get(ref.path)
    operation = await _create_operation(client, ref, kind, command)
    clock = client.clock
    name = get_str(operation, "metadata", "name")
    started_s = clock.boot_s()
    noted = ""
    while not (status := view_as(DeviceOperation, operation).status).completion_time:
        is_taken = bool(get_json(status))
        waited_s = clock.boot_s() - started_s
        cause = status.message if is_taken else _NO_WORKER
        if waited_s >= limit_s:
            raise TransientError(
                f"the command did not end within {limit_s:g} s: {cause or 'it is running'}",
                code=ErrorCode.UNAVAILABLE,
                subject=str(ref),
                hint=f"`kubectl get devop {name} -n {ref.namespace} -o yaml` shows a later result",
            )
        if cause and cause != noted and (is_taken or waited_s >= _NOTE_AFTER_S):
            echo(f"waiting: {(noted := cause)}", err=True)
        await clock.sleep(_POLL_S)
        operation = await client.get(DEVICE_OPERATION.path(ref.namespace, name))
    return operation


async def _create_operation(client: KubeClient, ref: ObjectRef, kind: str, command: str) -> JsonObject:
    gvk = DEVICE_OPERATION.gvk
    spec: JsonObject = {
        "deviceRef": {"name": ref.name},
        "operation": {"kind": kind, "commands": [command]},
        "requestedBy": get_str(await fetch_user_info(client), "username"),
        "ttlSecondsAfterFinished": _KEEP_S,
    }
    metadata = {"generateName": f"{ref.name[:40].rstrip('.-')}-"}
    body: JsonObject = {"apiVersion": gvk.api_version, "kind": gvk.kind, "metadata": metadata, "spec": spec}
    try:
        return await client.create(DEVICE_OPERATION.path(ref.namespace), body, manager=CLI_MANAGER)
    except KindNotServed:
        hint = "apply the CRDs of this release, and upgrade the chart"
        raise BlockedError("the cluster has no DeviceOperation CRD", code=ErrorCode.CRD_OUTDATED, hint=hint) from None
    except (Forbidden, ServerRefused) as error:
        if isinstance(error, Forbidden) or error.status == HTTPStatus.FORBIDDEN:  # by a role, or by a policy
            error.hint = "ask for the role gitops-ctl-device-diagnostics in this namespace, or on a server for operator"
        raise


def _summarize(operation: JsonObject) -> JsonObject:
    view = view_as(DeviceOperation, operation)
    spec = view.spec
    status = view.status
    output = next(iter(status.outputs), view_as(OperationOutput, None))
    return {
        "operation": view.metadata.name,
        "device": spec.device_ref.name,
        "user": spec.requested_by,
        "command": spec.operation.commands[0],
        "phase": status.phase or "",
        "reason": get_str(get_ready_condition(operation), "reason"),
        "message": status.message,
        "output": output.output,
        "truncated": output.truncated,
        "redacted": output.redacted,
    }
