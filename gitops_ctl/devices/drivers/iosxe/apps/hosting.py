"""The capability `APPS` for IOS-XE: sends the steps of an application, and reads what the device has.

It uses Cisco-IOS-XE-app-hosting-cfg and -oper, and `app-hosting` and `delete` of Cisco-IOS-XE-rpc. No RPC writes a
given file to flash or into an application, so packages and files go over SCP and an exec command.
"""

import re
from collections.abc import AsyncIterator, Mapping
from contextlib import suppress
from dataclasses import replace
from typing import Final

import structlog
from lxml import etree

from gitops_ctl.core.errors import GitopsError, ReplyLost, Unavailable
from gitops_ctl.devices.access.netconf.client import NetconfRefused, NetconfSession, UnusableResponse
from gitops_ctl.devices.access.netconf.editor import NetconfEditor, has_capability
from gitops_ctl.devices.access.netconf.reply import BASE, redact_device_text
from gitops_ctl.devices.access.operational.leaves import XmlTrees, get_leaf, iter_entries
from gitops_ctl.devices.access.operational.model import DeviceReading
from gitops_ctl.devices.access.outcome import CallAccepted, CallOutcome, CallRejected, CallUnknown
from gitops_ctl.devices.access.shell import DeviceShell
from gitops_ctl.devices.apps.inputs import SECRET, list_variable_sources
from gitops_ctl.devices.apps.model import (
    CONFIGURING,
    FLASH_LABEL,
    NODE_LABEL,
    UNCONFIGURING,
    AppInventory,
    AppResources,
    AppSpec,
    AppStep,
    AppWorkload,
    DeviceApp,
)
from gitops_ctl.devices.drivers.iosxe.apps.files import get_package_path, get_staging_path
from gitops_ctl.devices.drivers.iosxe.apps.options import PROBE_PASSED
from gitops_ctl.devices.drivers.iosxe.operational import queries
from gitops_ctl.devices.drivers.iosxe.operational.parser import MODELS, LeafReader, parse_apps
from gitops_ctl.devices.model.apps import AppNetwork

log = structlog.get_logger(__name__)

_FAILURE: Final = re.compile(r"^\s*(?:%|Invalid\b|Error\b)", re.MULTILINE)
"""The RPC returns the output of the exec command, also if that failed."""
_BUSY: Final = ("in-use", "lock-denied", "resource-denied")
_OWNER: Final = re.compile(rf"--label {re.escape(NODE_LABEL)}=([\w.-]+)")
_PERSISTENT_DISK: Final = "IOx persist-disk"
_MAX_MESSAGE_LENGTH: Final = 256
_COPIED: Final = "Successfully copied file"
_WITHHELD: Final = "the device's text is withheld, because it may quote a Secret from the run options"
_ABSENT: Final = re.compile(r"no such file|not found|does not exist", re.IGNORECASE)


async def send_step(session: NetconfSession, step: AppStep, workload: AppWorkload) -> CallOutcome:
    """Send the request for one step of an application, such as its install or start, once, and return the outcome.

    The device's error text is withheld if it could quote a Secret from the application's variables.

    Raises:
        Unavailable: the step did not reach the device, or found its datastore locked. It may be sent again.
    """
    # A device may quote any part of a value, so redacting known values would not be enough.
    is_secret = step not in (AppStep.INSTALL, AppStep.DELETE_FILES) and _may_have_secrets(workload)
    try:
        outcome = await _send(session, step, workload)
    except Unavailable as error:
        if is_secret:
            raise Unavailable(f"{step} was not sent; {_WITHHELD}", code=error.code, subject=session.name) from None
        raise
    return replace(outcome, message=_WITHHELD) if is_secret and not isinstance(outcome, CallAccepted) else outcome


def _may_have_secrets(workload: AppWorkload) -> bool:
    return not workload.pod or any(source.kind == SECRET for source in list_variable_sources(workload.pod))


async def _send(session: NetconfSession, step: AppStep, workload: AppWorkload) -> CallOutcome:
    try:
        if step in CONFIGURING | UNCONFIGURING:
            await _edit(NetconfEditor(session), build_request(step, workload))
        elif step is AppStep.DELETE_FILES:
            await _delete_leftovers(session, workload.name)
        else:
            return await _call(session, build_request(step, workload), timeout_s=workload.timeout_s)
    except NetconfRefused as error:
        if error.errors[0].tag in _BUSY:
            raise Unavailable(f"the device is busy: {error.message}", subject=session.name) from error
        return CallRejected(error.errors[0].tag, error.message)
    except (ReplyLost, UnusableResponse) as error:
        return CallUnknown(error.message)
    return CallAccepted()


async def _call(
    session: NetconfSession, request: etree._Element, *, timeout_s: int | None = None
) -> CallAccepted | CallRejected:
    reply = await session.call(request, timeout_s=timeout_s, secrets=())
    result = "\n".join(leaf.text or "" for leaf in reply.output)
    if _FAILURE.search(result):
        return CallRejected("result", redact_device_text(result, session.login_secrets))
    return CallAccepted()


async def _delete_leftovers(session: NetconfSession, app: str) -> None:
    """Delete an application's staging file and package from flash. Usually one of them does not exist.

    A refusal is only logged, so that it cannot block the deletion of a Pod forever.
    """
    for path in (get_staging_path(app), get_package_path(app)):
        try:
            outcome = await _call(session, build_delete_request(path))
        except NetconfRefused as error:
            outcome = CallRejected(error.errors[0].tag, error.message)
        if isinstance(outcome, CallRejected) and not _ABSENT.search(outcome.message):
            log.warning("a file may be left on flash", device=session.name, path=path, error=outcome.message)


def build_delete_request(path: str) -> etree._Element:
    """Return the RPC that deletes a file."""
    return _build_tree("rpc", "delete", {"filename-drop-node-name": path})


async def send_package(shell: DeviceShell, spec: AppSpec, size: int, chunks: AsyncIterator[bytes]) -> CallOutcome:
    """Upload an application's package to `spec.package` on the device with SCP. Raises GitopsError if that fails.

    The device could fetch the URL itself, but no RPC replies with the SHA-256 of a file.
    """
    await shell.put_file(spec.package, size, chunks)
    return CallAccepted()


async def send_files(session: NetconfSession, shell: DeviceShell, app: str, spec: AppSpec) -> CallOutcome:
    """Copy `spec.files` into the application `app`, each through a temporary file on flash, and return the outcome.

    It stops at the first failure. The removal of the application then deletes what is left on flash.
    """
    staged = get_staging_path(app)
    for path, content in spec.files.items():
        await shell.put_file(staged, len(content), _iter_once(content))
        output = await shell.run_command(f"app-hosting data appid {app} copy {staged} {path}")
        if _COPIED not in output:
            return CallRejected("result", f"{path}: {output or 'the device did not confirm the copy'}")
        if isinstance(outcome := await _call(session, build_delete_request(staged)), CallRejected):
            return outcome
    return CallAccepted()


async def _iter_once(content: bytes) -> AsyncIterator[bytes]:
    yield content


async def _edit(editor: NetconfEditor, config: etree._Element) -> None:
    if has_capability(editor.session.capabilities, "writable-running:1.0"):
        await editor.edit("running", config)
        return
    try:
        try:
            # The lock is denied if the candidate has someone else's changes, which a commit would apply too.
            await editor.lock("candidate")
            await editor.edit("candidate", config)
        except (ReplyLost, UnusableResponse) as error:
            raise Unavailable(f"nothing was committed: {error.message}", subject=editor.session.name) from error
        await editor.commit()
    finally:
        with suppress(GitopsError):  # the end of the session releases the lock too
            await editor.unlock()


def build_request(step: AppStep, workload: AppWorkload) -> etree._Element:
    """Return the XML for an application's step: an edit that creates or removes its configuration, or an RPC."""
    spec = workload.spec if isinstance(workload.spec, AppSpec) else None
    if step not in CONFIGURING | UNCONFIGURING:
        package = {"package": spec.package} if spec is not None and step is AppStep.INSTALL else {}
        return _build_tree("rpc", "app-hosting", {step.lower(): {"appid": workload.name, **package}})
    settings = _build_settings(spec) if spec is not None and step in CONFIGURING else {}
    app = {"application-name": workload.name, **settings}
    config = _build_tree("app-hosting-cfg", "app-hosting-cfg-data", {"apps": {"app": app}})
    config[0][0].set(f"{BASE}operation", "create" if step in CONFIGURING else "remove")
    return config


def _build_settings(spec: AppSpec) -> dict[str, object]:
    """Return an application's network, resources and run options, as the leaves of its YANG configuration.

    `start` is left out: with it, the device would activate and start the application by itself, while the worker may
    not hold the Lease that allows changes.
    """
    cpu, memory, disk = spec.resources
    profile = {"cpu-units": cpu, "memory-capacity-mb": memory, "disk-size-mb": disk}
    lines = [{"line-index": index, "line-run-opts": line} for index, line in enumerate(spec.options, start=1)]
    return {
        **_build_network(spec),
        "application-resource-profile": {"profile-name": "custom", "vcpu": spec.vcpus, **profile},
        "docker-resource": "true",
        "run-optss": {"run-opts": lines},
    }


def _build_network(spec: AppSpec) -> dict[str, object]:
    """Return the network settings of an application.

    The leaves are those that cisco-virtual-kubelet sends (`internal/drivers/iosxe/testdata`).
    """
    network = "application-network-resource"
    if spec.interface == "VirtualPortGroup":
        return {network: {"vnic-gateway-0": 0, "virtualportgroup-guest-interface-name-1": 0}}
    if spec.interface == "Management":
        return {network: {"management-interface-name": 0}, "appintf-mgmt": {"access-if-num": 0}}
    if not spec.vlan:
        return {network: {"appintf-vlan-mode": "appintf-access", "appintf-access-interface-number": 0}}
    rules = {"appintf-vlan-rule": {"vlan-id": spec.vlan, "guest-interface": 0}}
    return {network: {"appintf-vlan-mode": "appintf-trunk"}, "appintf-vlan-rules": rules}


def _build_tree(model: str, name: str, content: Mapping[str, object]) -> etree._Element:
    root = etree.fromstring(f'<{name} xmlns="{MODELS}{model}"/>')
    _add_children(root, content)
    return root


def _add_children(parent: etree._Element, content: Mapping[str, object]) -> None:
    for name, value in content.items():
        for item in value if isinstance(value, list) else [value]:
            child = etree.SubElement(parent, f"{{{etree.QName(parent).namespace}}}{name}")
            if isinstance(item, Mapping):
                _add_children(child, item)
            else:
                child.text = str(item)


async def read_inventory(session: NetconfSession) -> DeviceReading[AppInventory]:
    """Read the device's applications and resources, and whether its configuration is saved.

    Only a complete reading proves that an application is absent.
    """
    present, configured, error_text = await queries.read_app_trees(session)
    saved = await queries.read_saved_configuration(session)
    reading = parse_inventory(present, configured)
    gaps = (error_text, *reading.gaps) if error_text else reading.gaps
    return DeviceReading(replace(reading.value, is_saved=saved.value.saved), gaps)


def parse_inventory(operational: XmlTrees, configuration: XmlTrees) -> DeviceReading[AppInventory]:
    """Return a device's applications and resources, from its Cisco-IOS-XE-app-hosting-oper and -cfg data."""
    reader = LeafReader()
    # A device that hosts Pods has this container. Its absence must not prove that an application was removed.
    data = reader.require_container(operational, "app-hosting-oper", "app-hosting-oper-data")
    apps = {get_leaf(entry, "name"): _parse_app(entry) for entry in iter_entries(data, "app")}
    for listed in iter_entries(reader.find_container(configuration, "app-hosting-cfg", "app-hosting-cfg-data"), "apps"):
        for entry in iter_entries(listed, "app"):
            name = get_leaf(entry, "application-name")
            options = " ".join(line.text or "" for line in entry.iter("{*}line-run-opts"))
            owner = _OWNER.search(options)
            apps[name] = replace(
                apps.get(name, DeviceApp()),
                is_configured=True,
                node=owner[1] if owner else "",
                uses_flash=f"--label {FLASH_LABEL}=" in options,
                network=_parse_network(entry),
            )
    failed = {
        get_leaf(event, "app-id"): get_leaf(event, "message")[:_MAX_MESSAGE_LENGTH] or "the install failed"
        for event in iter_entries(data, "app-notifications")
        if (get_leaf(event, "ev-type"), get_leaf(event, "status")) == ("im-app-install", "im-app-fail")
    }
    inventory = AppInventory(
        apps=apps,
        quota=_parse_resources(data, "quota"),
        available=_parse_resources(data, "available"),
        failed_installs=failed,
    )
    return DeviceReading(inventory, (*reader.gaps, *parse_apps(operational, configuration).gaps))


def _parse_network(entry: etree._Element) -> AppNetwork | None:
    """Return the network in an application's configuration, as `_build_network` writes it."""
    if get_leaf(entry, "application-network-resource/virtualportgroup-guest-interface-name-1"):
        return AppNetwork("VirtualPortGroup")
    if get_leaf(entry, "application-network-resource/management-interface-name"):
        return AppNetwork("Management")
    if get_leaf(entry, "application-network-resource/appintf-vlan-mode"):
        return AppNetwork("AppGigabitEthernet", _read_number(entry, "appintf-vlan-rules/appintf-vlan-rule/vlan-id"))
    return None


def _parse_app(entry: etree._Element) -> DeviceApp:
    addresses = (leaf.text or "" for leaf in entry.iterfind("{*}network-interfaces/*/{*}ipv4-address"))
    return DeviceApp(
        # A listed application is present, whatever its state.
        state=get_leaf(entry, "details/state").upper()[:32] or "UNKNOWN",
        is_healthy=_parse_health(entry),
        address=next((address for address in addresses if address not in ("", "0.0.0.0")), ""),  # noqa: S104
        reserved=AppResources(
            *(_read_number(entry, f"details/resource-reservation/{name}") for name in AppResources._fields)
        ),
    )


def _parse_health(entry: etree._Element) -> bool | None:
    if _read_number(entry, "details/health-status"):
        return False
    return get_leaf(entry, "details/last-health-probe-output").strip() == PROBE_PASSED or None


def _parse_resources(data: etree._Element | None, leaf: str) -> AppResources | None:
    resources = next(iter_entries(data, "app-resources"), None)
    if data is None or resources is None or get_leaf(data, "app-globals/iox-enabled") == "false":
        return None
    disks = {get_leaf(disk, "name"): _read_number(disk, leaf) for disk in iter_entries(resources, "storage-device")}
    disk = disks.get(_PERSISTENT_DISK, min(disks.values(), default=0))
    return AppResources(_read_number(resources, f"cpu/{leaf}-unit"), _read_number(resources, f"memory/{leaf}"), disk)


def _read_number(entry: etree._Element, path: str) -> int:
    return LeafReader().read_int(entry, path, subject="") or 0
