"""`gitops-ctl suspend` and `reconcile`: manual control of a GitSource, a Sync or a device.

`suspend` and `resume` set `spec.suspend` on the live object without keeping ownership of the field. If the object comes
from Git and its document sets the field, now or later, that value wins at the next reconcile; the commands print a note
about this.
"""

from typing import TYPE_CHECKING

import click

from gitops_ctl.api.names import (
    ANNOTATION_OWNER_ID,
    ANNOTATION_REQUESTED_AT,
    CLI_MANAGER,
    REQUEST_NOT_COMPARED,
    REQUEST_WITH_LOGIN,
    RETRY_FOR_SECRET,
)
from gitops_ctl.api.object_names import build_object_name, validate_name, validate_namespace
from gitops_ctl.cli.connection import ClusterTarget, cluster_options, connect, run_async, run_with_client
from gitops_ctl.cli.kinds import (
    DEVICE_CONFIGS,
    GIT_SOURCE,
    NETWORK_CONTROLLER_CONFIG,
    SYNC,
    ObjectRef,
    parse_object_ref,
    suggest_existing_names,
)
from gitops_ctl.cli.output import echo
from gitops_ctl.core.clock import Clock, SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list, get_ready_condition
from gitops_ctl.core.errors import Conflict, NotFound, Refused, TransientError
from gitops_ctl.core.json_value import JsonObject, get_bool, get_object, get_objects, get_str
from gitops_ctl.devices.config.grant_reasons import GrantReason
from gitops_ctl.kube.reconcile_requests import make_request_token

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient

_WRITING_REASONS = ("SlotPending", "NeighborChanging", "Progressing", "TaskRunning")
_POLL_S = 0.2
_TRIES = 5
_WORKERS = {**dict.fromkeys(DEVICE_CONFIGS, "network worker"), NETWORK_CONTROLLER_CONFIG: "controller's worker"}


@click.command()
@click.argument("what")
@cluster_options
def suspend(*, what: str, target: ClusterTarget) -> None:
    """Suspend WHAT (gsrc/NAME or gsync/NAME), so that it fetches or applies nothing.

    A suspended Sync also holds every write to its devices, network controllers and Talos machines. A suspended source
    does not. To stop the writes to some devices only, use `gitops-ctl pause`.
    """
    run_async(set_suspend_and_report(target, ref=parse_object_ref(what, namespace=target.namespace), value=True))


@click.command()
@click.argument("what")
@click.option(
    "--wait/--no-wait", default=True, show_default=True, help="Wait until the controller has handled the request."
)
@click.option("--timeout", default=60.0, show_default=True, help="Seconds to wait.")
@click.option("--with-source", is_flag=True, help="Fetch the GitSource first; for a config, run its Sync too.")
@click.option(
    "--retry-login",
    is_flag=True,
    help="Send a rejected password to this device once more. If it is still wrong, that can lock the account.",
)
@cluster_options
def reconcile(
    *, what: str, wait: bool, timeout: float, with_source: bool, retry_login: bool, target: ClusterTarget
) -> int:
    """Compare a device with Git now, and send a failed change again. WHAT is the name of the device.

    WHAT can also be gsrc/NAME, gsync/NAME, iosxeconfig/NAME, iosxrconfig/NAME or nccfg/NAME. For a
    NetworkControllerConfig, the worker compares the controller with Git; drift in report mode is not an error.

    Exit code: 1 if the request is not handled in time or WHAT is not Ready afterwards, for example because a commit was
    rejected.
    """
    if "/" in (device := what.removeprefix("device/")):
        ref = parse_object_ref(what, namespace=target.namespace, kinds=(GIT_SOURCE, SYNC, *_WORKERS))
    else:
        ref = _find_device(target, device)
    if retry_login and ref.kind not in DEVICE_CONFIGS:
        raise click.UsageError("--retry-login needs the name of a device")

    codes = []
    if with_source:
        # Each step must be handled before the next is requested, even with --no-wait.
        for step in run_async(_list_sources(target, ref)):
            codes.append(run_async(_request_reconcile(target, ref=step, limit_s=timeout, clock=SystemClock())))
    limit_s = timeout if wait else 0.0
    request = _request_reconcile(target, ref=ref, limit_s=limit_s, clock=SystemClock(), retry_login=retry_login)
    codes.append(run_async(request))
    return max(codes)


def _find_device(target: ClusterTarget, given: str) -> ObjectRef:
    """Return a reference to a device's configuration object. `given` is its object name or its name in the data.

    Raises NotFound if the device has no configuration, and Refused if it has several.
    """
    from gitops_ctl.devices.config.objects import find_device_configs  # noqa: PLC0415 - slow to import

    name = build_object_name(given)
    found = run_with_client(target, lambda client: find_device_configs(client, target.namespace, name)) if name else []
    if not found:
        hint = "`gitops-ctl status` lists the devices; for a repository, write gsrc/NAME or gsync/NAME"
        raise NotFound(f"there is no device {given}", hint=hint)
    if len(found) > 1:
        choices = format_list([f"{item.kind.lower()}/{item.name} -n {item.namespace}" for item in found])
        raise Refused(f"{given} has {len(found)} configurations", code=ErrorCode.USAGE, hint=f"name one: {choices}")
    (config,) = found
    return ObjectRef(next(kind for kind in DEVICE_CONFIGS if kind.name == config.kind), config.namespace, config.name)


def _format_name(ref: ObjectRef) -> str:
    return ref.name if ref.kind in DEVICE_CONFIGS else str(ref)


async def _list_sources(target: ClusterTarget, ref: ObjectRef) -> list[ObjectRef]:
    """Return the objects that bring a commit to `ref`, in order: the GitSource, and for a configuration its Sync.

    The list is empty if `ref` is a GitSource. Raises Refused for a configuration that no Sync applied.
    """
    if ref.kind is GIT_SOURCE:
        return []
    async with connect(target) as client, suggest_existing_names(client, ref):
        obj = await client.get(ref.path)
    if ref.kind is SYNC:
        return [ObjectRef(GIT_SOURCE, ref.namespace, get_str(obj, "spec", "sourceRef", "name"))]
    from gitops_ctl.trust.attribution.declared import parse_owner  # noqa: PLC0415 - slow to import

    owner = parse_owner(obj)
    if owner is None:
        raise Refused("no Sync applied this object", code=ErrorCode.USAGE, subject=str(ref), hint="omit --with-source")
    namespace = validate_namespace(owner.namespace)
    return [
        ObjectRef(GIT_SOURCE, namespace, validate_name(owner.source)),
        ObjectRef(SYNC, namespace, validate_name(owner.sync)),
    ]


async def set_suspend_and_report(target: ClusterTarget, *, ref: ObjectRef, value: bool) -> None:
    """Suspend (`value` is True) or resume a GitSource or Sync and print that, with a note if Git declares it."""
    async with connect(target) as client, suggest_existing_names(client, ref):
        obj = await set_suspend(client, ref=ref, value=value)
    echo(f"{ref} {'suspended' if value else 'resumed'}")
    if get_str(obj, "metadata", "annotations", ANNOTATION_OWNER_ID):
        echo(
            "note: this object comes from Git; if its document sets spec.suspend, that value wins at the next "
            "reconcile of the Sync that applies it"
        )


async def set_suspend(client: KubeClient, *, ref: ObjectRef, value: bool) -> JsonObject:
    """Set `spec.suspend` on an object, give up this client's field ownership of it, and return the object.

    If this client kept the field, every later commit that sets another value would be held with a conflict.

    Raises:
        GitopsError: the field cannot be written.
        TransientError: the field is set, but its ownership could not be released.
    """
    obj = await client.patch_merge(ref.path, {"spec": {"suspend": value}}, manager=CLI_MANAGER)
    for _ in range(_TRIES):
        managers = [get_str(entry, "manager") for entry in get_objects(obj, "metadata", "managedFields")]
        if CLI_MANAGER not in managers:
            return obj
        pointer = f"/metadata/managedFields/{managers.index(CLI_MANAGER)}"
        is_ours: JsonObject = {"op": "test", "path": f"{pointer}/manager", "value": CLI_MANAGER}
        try:
            obj = await client.patch_json(ref.path, [is_ours, {"op": "remove", "path": pointer}], manager=CLI_MANAGER)
        except Conflict:  # a status write reordered the entries
            obj = await client.get(ref.path)
    raise TransientError(
        "spec.suspend is set, but concurrent writes prevented releasing the field, so a commit that sets it "
        "would be held",
        subject=str(ref),
        hint="run the command again",
    )


def _report_outcome(obj: JsonObject, ref: ObjectRef) -> int:
    """Print why a reconciled object is suspended or not Ready, if it is, and return the exit code.

    The code is 1 if Ready is False, unless the object is suspended or is a controller config with drift in report mode.
    Otherwise it is 0.
    """
    ready = get_ready_condition(obj)
    if get_bool(obj, "spec", "suspend"):
        command = f"gitops-ctl resume {ref.kind.aliases[2]}/{ref.name} -n {ref.namespace}"
        echo(f"note: {ref} is suspended, so nothing was fetched or applied; to go on, run `{command}`")
    elif ref.kind is NETWORK_CONTROLLER_CONFIG and get_str(ready, "status") == "False":
        is_expected = get_str(obj, "spec", "mode") == "report" and get_str(ready, "reason") == "Drifted"
        text = f"{ref} is not Ready: {get_str(ready, 'reason')}: {get_str(ready, 'message')}"
        echo(f"note: {text}" if is_expected else f"error: {text}", err=True)
        return 0 if is_expected else 1
    elif get_str(ready, "status") == "False":
        command = f"explain device/{ref.name} -n {ref.namespace}" if ref.kind in DEVICE_CONFIGS else "status"
        text = f"{_format_name(ref)} is not Ready: {get_str(ready, 'reason')}"
        echo(f"error: {text}; see `gitops-ctl {command}`", err=True)
        return 1
    elif get_str(ready, "status") != "True":
        echo(f"note: {_format_name(ref)} is not Ready yet; follow it with `gitops-ctl status --watch`", err=True)
    return 0


def _is_writing(config: JsonObject) -> bool:
    """Return True while a configuration is being written, or waits for its slot or for a neighbor's write.

    A worker can acknowledge a request before the write has ended.
    """
    phase = get_str(config, "status", "phase")
    reason = get_str(get_ready_condition(config), "reason")
    if reason == GrantReason.DEVICE_BLOCKED:
        from gitops_ctl.devices.config.explain.live_config import LiveConfig  # noqa: PLC0415 - slow to import

        return not LiveConfig(config).has_blocker  # the device is back, and the manager has not seen that yet
    return phase in ("Applying", "Verifying") or reason in _WRITING_REASONS


async def _lacks_secret(client: KubeClient, ref: ObjectRef) -> bool:
    if ref.kind not in DEVICE_CONFIGS:
        return False
    from gitops_ctl.devices.config.explain.live_config import LiveConfig  # noqa: PLC0415 - slow to import

    return LiveConfig(await client.get(ref.path)).lacks_secret


async def _request_reconcile(
    target: ClusterTarget, *, ref: ObjectRef, limit_s: float, clock: Clock, retry_login: bool = False
) -> int:
    token = make_request_token(clock)
    if retry_login:
        token += REQUEST_WITH_LOGIN
    handled = None
    async with connect(target) as client, suggest_existing_names(client, ref):
        if await _lacks_secret(client, ref):
            token = RETRY_FOR_SECRET + token  # `follow` finds a secret that is not sent yet by its request
        body: JsonObject = {"metadata": {"annotations": {ANNOTATION_REQUESTED_AT: token}}}
        await client.patch_merge(ref.path, body, manager=CLI_MANAGER)
        echo(f"{_format_name(ref)} requested")
        deadline_s = clock.boot_s() + limit_s
        while limit_s and clock.boot_s() < deadline_s:
            obj = await client.get(ref.path)
            status = get_object(obj, "status")
            handled = (
                obj if get_str(status, "lastHandledReconcileAt") in (token, token + REQUEST_NOT_COMPARED) else None
            )
            if handled is not None and not (ref.kind in _WORKERS and _is_writing(handled)):
                break
            await clock.sleep(_POLL_S)
    if handled is not None:
        if ref.kind not in DEVICE_CONFIGS or get_str(get_ready_condition(handled), "status") != "False":
            echo(f"{_format_name(ref)} reconciled")
        return _report_outcome(handled, ref)
    if limit_s and ref.kind in DEVICE_CONFIGS and _is_writing(obj):
        echo(f"{ref.name} is still being written after {limit_s:g} s; `gitops-ctl follow` shows the result", err=True)
        return 1
    if limit_s:
        raise TransientError(
            f"the request was not handled within {limit_s:g} s",
            code=ErrorCode.UNAVAILABLE,
            subject=_format_name(ref),
            hint=f"is the {_WORKERS.get(ref.kind, 'manager')} running? see `gitops-ctl status`",
        )
    return 0
