"""Logs in to a network controller for `onboard`, and lists what it has if there is no project to onboard."""

from collections.abc import Sequence

from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, echo, write_result
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.network_controllers.adapters.api import ControllerError
from gitops_ctl.network_controllers.adapters.base import ConfigAdapter
from gitops_ctl.network_controllers.adapters.registry import Registration
from gitops_ctl.network_controllers.direct import ControllerAccess, list_objects, open_client, read_release
from gitops_ctl.network_controllers.worker.client import translate_adapter_errors


async def log_in(access: ControllerAccess, candidates: Sequence[Registration]) -> tuple[Registration, str]:
    """Return the first of the adapters whose login the controller accepts, and the controller's release.

    Each product has its own path for the login, so a wrong password is tried on the controller once.
    """
    failures = []
    for registration in candidates:
        adapter = registration.factory()
        async with open_client(access, adapter) as client:
            try:
                return registration, await read_release(client, adapter)
            except ControllerError as error:
                is_rejected = error.reason == "AuthenticationFailed"
                cause = "the login was rejected" if is_rejected else error.message
                failures.append(f"as {registration.descriptor.display_name}, {cause}")
    message = f"it cannot be read: {'; '.join(failures)}\nnothing was written"
    hint = "check the user name, the password, and that this is the address of that product"
    raise Refused(message, code=ErrorCode.DEVICE_CREDENTIAL_REFUSED, subject=access.endpoint, hint=hint)


async def write_survey(access: ControllerAccess, candidates: Sequence[Registration], form: OutputFormat) -> None:
    """Print the devices and the objects that a controller has, by kind."""
    registration, release = await log_in(access, candidates)
    adapter = registration.factory()
    async with open_client(access, adapter) as client:
        with translate_adapter_errors("read the inventory"):
            inventory = (await adapter.read_inventory(client)).summary
        keys = await list_objects(client, adapter) if isinstance(adapter, ConfigAdapter) else []

    names: dict[str, list[str]] = {}
    for key in keys:
        names.setdefault(key.kind, []).append(key.name)
    descriptor = registration.descriptor
    data: JsonObject = {"type": descriptor.type, "release": release, "inventory": inventory, "objects": names}
    limit = len(keys) if form is OutputFormat.WIDE else 3
    rows = tuple((kind, str(len(own)), format_list(own, limit=limit)) for kind, own in names.items())

    if form.is_table:
        echo("", f"{descriptor.display_name} {release} at {access.endpoint}: {inventory}", "")
    table = Table(("KIND", "COUNT", "NAMES"), rows)
    if keys or not form.is_table:
        write_result(CommandResult("ControllerSurvey", data, table, tuple(map(str, keys))), form=form)
    else:
        echo("It has no object of a kind that gitops-ctl manages.")
    if form.is_table:
        echo(
            "",
            "There is no Network as Code project here, so nothing was set up. `-o wide` lists every name.",
            f"Declare the objects to manage below `{descriptor.stripe}:` in data/NAME.nac.yaml, and run this again.",
        )
