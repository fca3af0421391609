"""App hosting of the simulated switch: Cisco-IOS-XE-app-hosting-cfg and the `app-hosting` RPC of Cisco-IOS-XE-rpc.

The RPC returns the text of the exec command, also for a failure. An install fails only afterwards, which the latest
notification shows. Settings are in `device["iox"]`; see `state.new_device`. Every request is appended to
`device["appRequests"]` as [step, application]; a deletion only if the file existed.

Uploads are in `device["flashFiles"]`, and the files of an application in its `files`, both in hexadecimal.
"""

import re
import shlex
from typing import Any, Final

from lxml import etree

from gitops_ctl.lab.simulators.iosxe import flash
from gitops_ctl.lab.simulators.iosxe.models import CISCO, sum_reserved
from gitops_ctl.lab.simulators.netconf.errors import RpcFailure

CONFIG: Final = f"{CISCO}app-hosting-cfg"
RPC: Final = f"{CISCO}rpc"
_OPERATION: Final = "{urn:ietf:params:xml:ns:netconf:base:1.0}operation"
_TRANSITIONS: Final = {
    "install": (("",), "DEPLOYED"),
    "activate": (("DEPLOYED",), "ACTIVATED"),
    "start": (("ACTIVATED", "STOPPED"), "RUNNING"),
    "stop": (("RUNNING",), "STOPPED"),
    "deactivate": (("ACTIVATED", "STOPPED"), "DEPLOYED"),
    "uninstall": (("DEPLOYED",), ""),
}
_PROFILE: Final = {"cpu": "cpu-units", "memory": "memory-capacity-mb", "disk": "disk-size-mb"}
_DATA_COPY: Final = re.compile(r"app-hosting data appid (\S+) copy (\S+) (\S+)")
_PROGRESS: Final = "Use 'show app-hosting list' for progress."


def edit_apps(device: dict[str, Any], config: etree._Element) -> None:
    """Apply the `config` of an edit-config, which configures or removes hosted applications, to the switch's state.

    Raises RpcFailure for any other configuration, or for creating an application that is configured already.
    """
    if any(tree.tag != f"{{{CONFIG}}}app-hosting-cfg-data" for tree in config):
        raise RpcFailure("operation-not-supported", "only applications can be configured")
    for entry in config.iterfind("*/{*}apps/{*}app"):
        app = _find_or_add(device, entry.findtext("{*}application-name") or "")
        operation = entry.attrib.pop(_OPERATION, "merge")
        if operation == "create" and app["configured"]:
            raise RpcFailure("data-exists", "the application is configured already")
        app["configured"] = operation not in ("delete", "remove")
        app["config"] = etree.tostring(entry, encoding="unicode") if app["configured"] else ""
        device["appRequests"].append(["configure" if app["configured"] else "unconfigure", app["name"]])
    device["unsavedApps"] = True
    _drop_absent(device)


def run_lifecycle(device: dict[str, Any], request: etree._Element, *, now: float) -> str:
    """Execute an `app-hosting` RPC, such as install, activate or start, on the state of a simulated switch.

    Returns the text that the command would print. A failure is reported in that text, not raised.
    """
    step = etree.QName(request[0]).localname
    name = request[0].findtext("{*}appid") or ""
    device["appRequests"].append([step, name])
    if not device["iox"]["enabled"]:
        return "% The process for the command is not responding or is otherwise unavailable"
    app = _find_or_add(device, name)
    sources, target = _TRANSITIONS[step]
    if app["state"] not in sources:
        result = f"Invalid '{step}' request. {name} is in {app['state'] or 'UNINSTALLED'}"
    elif step == "install":
        result = _install(device, app, request[0].findtext("{*}package") or "", now=now)
    elif step == "activate" and (lacking := _reserve(device, app)):
        result = f"% Error: App activation error: not enough {lacking}"
    else:
        app["state"] = target
        result = f"{name}: {step} succeeded\nCurrent state is: {target}" if target else f"Uninstalling. {_PROGRESS}"
    if app["state"] in ("", "DEPLOYED"):
        app.pop("reserved", None)
    if app["state"] == "RUNNING":
        app["probeOutput"] = _find_probe_output(app)
    _drop_absent(device)
    return result


def put_file(device: dict[str, Any], path: str, content: bytes) -> None:
    """Store a file that was uploaded by SCP in the simulated switch's state, and log the upload."""
    device["appRequests"].append(["upload", path])
    device.setdefault("flashFiles", {})[path] = content.hex()


def delete_file(device: dict[str, Any], request: etree._Element) -> str:
    """Delete the uploaded file that a `delete` RPC names. Return "", or IOS's error text if it does not exist."""
    path = request.findtext("{*}filename-drop-node-name") or ""
    if flash.remove_file(device, path, is_everywhere=False):
        return ""
    if device.get("flashFiles", {}).pop(path, None) is None:
        return f"%Error deleting {path} (No such file or directory)"
    device["appRequests"].append(["delete", path])
    return ""


def run_command(device: dict[str, Any], command: str) -> str:
    """Execute `app-hosting data ... copy`, which copies an uploaded file into an application, and return its output.

    As on a real device, an application takes files only once it is activated. Any other command gets IOS's error text.
    """
    if (match := _DATA_COPY.fullmatch(command)) is None:
        return "% Invalid input detected at '^' marker."
    name, source, target = match.groups()
    device["appRequests"].append(["copy", name])
    app: dict[str, Any] = next((app for app in device["apps"] if app["name"] == name), {"state": ""})
    if app["state"] not in ("ACTIVATED", "RUNNING", "STOPPED") or source not in device.get("flashFiles", {}):
        return f"% Error: cannot copy {source} to {name}"
    app.setdefault("files", {})[target] = device["flashFiles"][source]
    return f"Successfully copied file /{source.replace(':', '/')} to {name} as {target}"


def list_options(app: dict[str, Any], flag: str) -> list[str]:
    """Return the value after each use of `flag` in a hosted application's Docker run options, split as a shell does."""
    lines = etree.fromstring(app.get("config") or "<app/>").iterfind(".//{*}line-run-opts")
    words = shlex.split(" ".join(line.text or "" for line in lines))
    return [words[index + 1] for index, word in enumerate(words) if word == flag]


def _find_probe_output(app: dict[str, Any]) -> str:
    """Return what an application's health check prints if it passes: the text after `&& echo` in `--health-cmd`."""
    return "".join(f"{command.partition('&& echo ')[2]}\n" for command in list_options(app, "--health-cmd"))


def _install(device: dict[str, Any], app: dict[str, Any], package: str, *, now: float) -> str:
    iox = device["iox"]
    is_upload = app["name"] in package
    if package in iox["missingPackages"] or (is_upload and package not in device.get("flashFiles", {})):
        iox["failure"] = {"app": app["name"], "message": f"Install failed: {package} does not exist"}
    elif iox["installSeconds"]:
        app.update(state="INSTALLING", installedAt=now + iox["installSeconds"])
    else:
        app["state"] = "DEPLOYED"
    return f"Installing package '{package}' for '{app['name']}'. {_PROGRESS}"


def _reserve(device: dict[str, Any], app: dict[str, Any]) -> str:
    """Reserve the application's CPU, memory and disk, and return "". If one of them is lacking, return its name."""
    config = etree.fromstring(app.get("config") or "<app/>")
    needed = {name: int(config.findtext(f".//{{*}}{leaf}") or 0) for name, leaf in _PROFILE.items()}
    for name, amount in needed.items():
        if sum_reserved(device, name) + amount > device["iox"][name]:
            return name
    app["reserved"] = needed
    return ""


def _find_or_add(device: dict[str, Any], name: str) -> dict[str, Any]:
    apps: list[dict[str, Any]] = device["apps"]
    if all(app["name"] != name for app in apps):
        apps.append({"name": name, "configured": False, "state": ""})
    return next(app for app in apps if app["name"] == name)


def _drop_absent(device: dict[str, Any]) -> None:
    device["apps"] = [app for app in device["apps"] if app["configured"] or app["state"]]
