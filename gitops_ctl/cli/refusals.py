"""`gitops-ctl explain --refusals`: what a network controller said about the writes that it refused."""

from textwrap import indent

import msgspec

from gitops_ctl.cli.connection import ClusterTarget, require_namespace, run_with_client
from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, echo, write_result
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.kube.resources import NETWORK_CONTROLLER_CONFIG
from gitops_ctl.network_controllers.refusals import fetch_refusals

_NO_TEXT = "(no text: the controller gave none, or the worker has restarted since)"


def write_refusals(objects: list[ObjectId], target: ClusterTarget, form: OutputFormat) -> None:
    """Ask the worker of a NetworkControllerConfig for the controller's own words about each failure, and print them."""
    if [item.kind for item in objects] != [NETWORK_CONTROLLER_CONFIG.gvk.kind]:
        hint = "write it as `gitops-ctl explain nccfg/NAME --refusals`"
        raise Refused("--refusals is only for a NetworkControllerConfig", code=ErrorCode.USAGE, hint=hint)
    (config,) = objects
    namespace = config.namespace or target.namespace
    require_namespace(namespace, subject=str(config))
    refusals = run_with_client(target, lambda api: fetch_refusals(api, namespace, config.name))

    if not form.is_table:
        data = {"refusals": msgspec.to_builtins(refusals)}
        write_result(CommandResult("ControllerRefusals", data, Table((), ())), form=form)
        return
    for refusal in refusals:
        echo(f"{refusal.operation}: {refusal.message}")
        echo(indent(refusal.text or _NO_TEXT, "  "))
    if not refusals:
        echo("The worker knows of no failed request.")
