"""`gitops-ctl transcript`: print the last failed transaction of a device, which its network worker keeps."""

from functools import partial
from typing import TYPE_CHECKING

import click

from gitops_ctl.api.object_names import validate_name
from gitops_ctl.cli.commands.diagnose import run_operation
from gitops_ctl.cli.connection import ClusterTarget, cluster_options, require_namespace, run_with_client
from gitops_ctl.cli.kinds import CliKind, ObjectRef
from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, echo, output_option, write_result
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import get_ready_condition
from gitops_ctl.core.errors import BlockedError, NotFound
from gitops_ctl.core.json_value import JsonObject, get_objects, get_str
from gitops_ctl.kube.resources import DEVICE

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient


@click.command()
@click.argument("device")
@click.option("--timeout", default=60, show_default=True, help="Seconds to wait for the network worker.")
@cluster_options
@output_option
def transcript(*, device: str, timeout: int, target: ClusterTarget, output: OutputFormat) -> int:
    """Print the steps, requests and replies of the last failed transaction on DEVICE.

    The network worker keeps them, with secrets masked. The device is not contacted. You need the same rights as for
    `diagnose`.

    Exit code: 1 if the worker has no such transaction.
    """
    require_namespace(target.namespace)
    fetch = partial(fetch_transcript, namespace=target.namespace, device=validate_name(device), limit_s=timeout)
    if not (text := run_with_client(target, fetch)):
        raise NotFound(
            "the network worker has kept no failed transaction of this device",
            subject=f"{DEVICE.gvk.kind}/{target.namespace}/{device}",
            hint="a failure before a transaction, such as that of a login, is shown by `gitops-ctl status`",
        )
    if output.is_table:
        echo(*text.splitlines())
    else:
        result: JsonObject = {"namespace": target.namespace, "device": device, "transcript": text}
        name = f"{DEVICE.gvk.kind}/{target.namespace}/{device}"
        write_result(CommandResult("Transcript", result, Table((), ()), (name,)), form=output)
    return 0


async def fetch_transcript(client: KubeClient, namespace: str, device: str, *, limit_s: float) -> str:
    """Ask the network worker for the transcript of the device's last failed transaction. Return "" if it has none.

    Raises GitopsError if the request fails, or is not answered within `limit_s` seconds.
    """
    ref = ObjectRef(CliKind(DEVICE, ()), namespace, device)
    operation = await run_operation(client, ref=ref, command="transcript", limit_s=limit_s, kind="Transcript")
    if get_str(operation, "status", "phase") != "Succeeded":
        message = f"{get_str(get_ready_condition(operation), 'reason')}: {get_str(operation, 'status', 'message')}"
        raise BlockedError(message, code=ErrorCode.BLOCKED, subject=str(ref), hint="see `gitops-ctl doctor`")
    return "".join(get_str(item, "output") for item in get_objects(operation, "status", "outputs"))
