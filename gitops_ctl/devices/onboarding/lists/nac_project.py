"""Reads the addresses of the devices in Network as Code data."""

from dataclasses import replace

from gitops_ctl.devices.config.validation.products import load_product_model
from gitops_ctl.devices.onboarding.lists.model import DeviceList, build_device, build_refusal, describe_skipped
from gitops_ctl.documents.nac.device_inputs import find_device_inputs
from gitops_ctl.documents.nac.files import ProjectFiles
from gitops_ctl.documents.nac.model import NacError
from gitops_ctl.documents.nac.project_inventory import load_inventory
from gitops_ctl.documents.nac.resolve import resolve_project
from gitops_ctl.documents.nac.secrets import contains_secret


def read_project_hosts(files: ProjectFiles, root: str) -> DeviceList:
    """List the managed devices of the project at `root`, with the address in their `host` or the older `url`.

    A device that is unmanaged or has no plain address is skipped with a note.
    """
    try:
        inventories = [load_inventory(files, inputs, key) for key, inputs in find_device_inputs(files, root).items()]
    except NacError as error:
        problem = error.problem
        place = f"{problem.file}:{problem.line}" if problem.line else problem.file
        raise build_refusal(problem.message, place, problem.hint or "correct the data") from None
    unmanaged = resolve_project(files, root, load_model=load_product_model).skipped
    devices = []
    skipped: dict[str, list[str]] = {}
    for inventory, name, device in ((item, *entry) for item in inventories for entry in item.devices.items()):
        node = device.fields.get("host") or device.fields.get("url")
        address = str(node.value).strip() if node else ""
        if name in unmanaged or node is None or contains_secret(address) or "${" in address:
            reason = unmanaged.get(name) or ("its address is not plain text" if node else "no host or url")
            skipped.setdefault(reason, []).append(name)
            continue
        place = f"{node.origin.file}:{node.origin.line}"
        is_url = "://" in address
        groups = [group.name for group in inventory.groups_by_device[name]]
        listed = build_device(
            name, address.partition("://")[2].partition("/")[0] if is_url else address, place, groups=groups
        )
        # The port of a URL, or of a device that Terraform reaches by RESTCONF or gNMI, is not the NETCONF port.
        if is_url or device.get("protocol", load_product_model(inventory.key).module.protocol) in ("restconf", "gnmi"):
            listed = replace(listed, port=None)
        devices.append(replace(listed, name=name))
    return DeviceList(tuple(devices), describe_skipped(skipped))
