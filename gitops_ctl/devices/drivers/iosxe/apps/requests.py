"""Builds and sends the steps of an application: Cisco-IOS-XE-app-hosting-cfg, and `app-hosting` of Cisco-IOS-XE-rpc."""

import re
from collections.abc import Mapping
from contextlib import suppress
from typing import Final

from lxml import etree

from gitops_ctl.core.errors import GitopsError, ReplyLost, Unavailable
from gitops_ctl.devices.access.netconf.client import NetconfRefused, NetconfSession, UnusableResponse
from gitops_ctl.devices.access.netconf.editor import NetconfEditor, has_capability
from gitops_ctl.devices.access.netconf.reply import BASE, redact_device_text
from gitops_ctl.devices.access.outcome import CallAccepted, CallOutcome, CallRejected, CallUnknown
from gitops_ctl.devices.apps.model import CONFIGURING, UNCONFIGURING, AppSpec, Step, Workload
from gitops_ctl.devices.drivers.iosxe.operational.parser import MODELS

_FAILURE: Final = re.compile(r"^\s*(?:%|Invalid\b|Error\b)", re.MULTILINE)
"""The RPC returns the output of the exec command, also if that failed."""
_BUSY: Final = ("in-use", "lock-denied", "resource-denied")


async def send_step(session: NetconfSession, step: Step, workload: Workload) -> CallOutcome:
    """Send one step, once.

    Raises:
        Unavailable: the step did not reach the device, or found its datastore locked. It may be sent again.
    """
    try:
        if step is Step.SAVE:
            await NetconfEditor(session).save_config()
        elif step in CONFIGURING | UNCONFIGURING:
            await _edit(NetconfEditor(session), build_request(step, workload))
        else:
            reply = await session.call(build_request(step, workload), timeout_s=workload.timeout_s, secrets=())
            result = "\n".join(leaf.text or "" for leaf in reply.output)
            if _FAILURE.search(result):
                return CallRejected("result", redact_device_text(result, session.login_secrets))
    except NetconfRefused as error:
        if error.errors[0].tag in _BUSY:
            raise Unavailable(f"the device is busy: {error.message}", subject=session.name) from error
        return CallRejected(error.errors[0].tag, error.message)
    except (ReplyLost, UnusableResponse) as error:
        return CallUnknown(error.message)
    return CallAccepted()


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


def build_request(step: Step, workload: Workload) -> etree._Element:
    """Return the configuration or the RPC of a step."""
    spec = workload.spec if isinstance(workload.spec, AppSpec) else None
    if step not in CONFIGURING | UNCONFIGURING:
        package = {"package": spec.package} if spec is not None and step is Step.INSTALL else {}
        return _build_tree("rpc", "app-hosting", {step.lower(): {"appid": workload.name, **package}})
    settings = _build_settings(spec) if spec is not None and step in CONFIGURING else {}
    app = {"application-name": workload.name, **settings}
    config = _build_tree("app-hosting-cfg", "app-hosting-cfg-data", {"apps": {"app": app}})
    config[0][0].set(f"{BASE}operation", "create" if step in CONFIGURING else "remove")
    return config


def _build_settings(spec: AppSpec) -> dict[str, object]:
    """`start` is left out: with it, the device would activate and start the application outside the mutation Lease."""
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
    """The leaves are those that cisco-virtual-kubelet sends (`internal/drivers/iosxe/testdata`)."""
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
