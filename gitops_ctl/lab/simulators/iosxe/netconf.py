"""The NETCONF server of an upgradable switch, run by sshd as the `netconf` subsystem.

Run with the state file as its argument, this module serves one session on stdin and stdout: hello, `get` and
`get-config` with subtree filters, `close-session`, the install RPCs, and app hosting. It can edit no other
configuration. Faults are listed in the state file:

    {"for": "netconf", "kind": KIND, "on": POINT, "times": 1, "skip": 0, ...}

POINT is hello, the name of an RPC, of a datastore or of an app-hosting step, or empty for any. KIND is one of:

    silent        never reply
    late          reply after `seconds`
    drop-before   disconnect before the request takes effect
    drop-after    disconnect after the request takes effect
    error         reply with `errors` (tag, message, severity, info)
    empty         reply without content
    omit          leave out `subtree`
    partial       leave out `leaf` in the last entry of `list`
    malformed     reply with broken XML
    wrong-id      reply with another message-id
    huge          add `bytes` of filler
    slow          finish the commit after `seconds`
    base10        offer only base:1.0 in the hello
    raw           write `text` and disconnect
"""

import os
import select
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from lxml import etree

from gitops_ctl.lab.simulators.iosxe import app_hosting, models, state
from gitops_ctl.lab.simulators.iosxe.install import INSTALL_REQUESTS, run_install_request
from gitops_ctl.lab.simulators.iosxe.shell import serve_command
from gitops_ctl.lab.simulators.netconf.errors import RpcFailure
from gitops_ctl.lab.simulators.netconf.framing import Wire
from gitops_ctl.lab.simulators.netconf.subtree import apply_filter

NETCONF = "urn:ietf:params:xml:ns:netconf:base:1.0"
_BASE = "urn:ietf:params:netconf:base:1."
_CISCO_IA = "http://cisco.com/yang/cisco-ia"
_APP_REQUESTS = ("app-hosting", "delete", "edit-config", "lock", "unlock", "commit", "save-config")
OPERATIONAL_MODULES = (
    "interfaces-oper",
    "cdp-oper",
    "lldp-oper",
    "matm-oper",
    "install-oper",
    "platform-software-oper",
    "device-hardware-oper",
)


class SessionClosed(Exception):
    """Raised to end a simulated NETCONF session without a reply."""


class OperationalSession:
    """One NETCONF session with an upgradable simulated switch: reads, software installs, app hosting and faults."""

    def __init__(
        self,
        file: state.DeviceFile,
        wire: Wire,
        *,
        now: Callable[[], float] = time.time,
        sleep: Callable[[float], None] = time.sleep,
    ) -> None:
        self._file = file
        self._wire = wire
        self._now = now
        self._sleep = sleep
        self._is_closed = False
        self._candidate: list[etree._Element] = []

    def serve(self) -> None:
        """Exchange hellos, and answer requests until the client closes the session or a fault ends it.

        Returns at once if the switch is rebooting or has reached its session limit.
        """
        with self._file.change() as device:
            if device.get("downUntil", 0) > self._now():
                return
            device["sessions"] = {pid: at for pid, at in device["sessions"].items() if _is_alive(int(pid))}
            if len(device["sessions"]) >= device["sessionLimit"]:
                return
            device["sessions"][str(os.getpid())] = self._now()
        try:
            self._hello()
            while not self._is_closed and (message := self._wire.receive()) is not None:
                self.respond(etree.fromstring(message))
        except SessionClosed:
            return
        finally:
            with self._file.change() as device:
                device["sessions"].pop(str(os.getpid()), None)

    def _hello(self) -> None:
        fault = self._take_fault("hello")
        hello = etree.fromstring(f'<hello xmlns="{NETCONF}"/>')
        capabilities = etree.SubElement(hello, f"{{{NETCONF}}}capabilities")
        both = fault.get("kind") != "base10"
        names = [f"{_BASE}0", *([f"{_BASE}1"] if both else [])]
        names += [f"{models.CISCO}{name}?module=Cisco-IOS-XE-{name}" for name in OPERATIONAL_MODULES]
        datastore = "candidate" if self._file.read().get("candidate") else "writable-running"
        for name in (*names, f"urn:ietf:params:netconf:capability:{datastore}:1.0"):
            etree.SubElement(capabilities, f"{{{NETCONF}}}capability").text = name
        etree.SubElement(hello, f"{{{NETCONF}}}session-id").text = str(os.getpid())
        self._wire.send(etree.tostring(hello))
        theirs = self._wire.receive()
        if theirs is None:
            raise SessionClosed
        self._wire.chunked = both and f"{_BASE}1" in theirs.decode()

    def respond(self, rpc: etree._Element) -> None:
        """Reply to one request, or raise SessionClosed to end the session without a reply."""
        operation = rpc[0]
        name = etree.QName(operation).localname
        source = operation if name == "app-hosting" else operation.find(f"{{{NETCONF}}}source")
        points = [name]
        if source is not None:
            points += [etree.QName(store).localname for store in source]
        fault = self._take_fault(*points)
        reply = etree.fromstring(f'<rpc-reply xmlns="{NETCONF}"/>')
        for key, value in rpc.attrib.items():
            reply.set(key, value)
        self._fill(reply, operation, name=name, fault=fault)
        kind = fault.get("kind")
        if kind == "empty":
            reply[:] = []
        if kind == "wrong-id":
            reply.set("message-id", "urn:uuid:somebody-elses")
        if kind == "malformed":
            self._wire.send(etree.tostring(reply)[:-20] + b"<<</rpc-reply>")
            return
        self._wire.send(etree.tostring(reply))

    def _fill(self, reply: etree._Element, operation: etree._Element, *, name: str, fault: dict[str, Any]) -> None:
        if fault.get("kind") == "error":
            for details in fault["errors"]:
                _add_error(reply, details)
        elif name == "get":
            self._log_listing(operation)
            trees = models.build_operational_data(
                self._file.read(), now=self._now(), roots=_list_filter_roots(operation)
            )
            self._add_data(reply, trees, operation, fault)
        elif name == "get-config":
            store = etree.QName(operation.findall(f"{{{NETCONF}}}source/*")[0]).localname
            if store != "running":
                # No hello in vendor/cisco/xe of YangModels/yang offers :startup.
                _add_error(reply, {"type": "protocol", "tag": "invalid-value", "message": f"no datastore {store}"})
                return
            device = self._file.read()
            self._add_data(reply, models.build_configuration(device, device["runningConfig"]), operation, fault)
        elif operation.tag in INSTALL_REQUESTS:
            self._run_install(reply, operation, fault)
        elif name in _APP_REQUESTS:
            self._host_apps(reply, operation, name=name, fault=fault)
        elif name == "close-session":
            self._is_closed = True
            etree.SubElement(reply, f"{{{NETCONF}}}ok")
        else:
            _add_error(reply, {"tag": "operation-not-supported", "message": f"{name} is not supported"})

    def _log_listing(self, operation: etree._Element) -> None:
        """Count a read of a partition's files without their keys, for which a Catalyst 9300 logs SELinux denials."""
        if any(not entry.findtext("{*}full-path") for entry in operation.iterfind(".//{*}partition-content")):
            with self._file.change() as device:
                device["listings"] = device.get("listings", 0) + 1

    def _add_data(
        self, reply: etree._Element, trees: list[etree._Element], operation: etree._Element, fault: dict[str, Any]
    ) -> None:
        data = etree.SubElement(reply, f"{{{NETCONF}}}data")
        data.extend(apply_filter(trees, operation.find(f"{{{NETCONF}}}filter")))
        if fault.get("kind") == "omit":
            for tree in [tree for tree in data if etree.QName(tree).localname == fault["subtree"]]:
                data.remove(tree)
        if fault.get("kind") == "partial":
            entries = [entry for entry in data.iter() if etree.QName(entry).localname == fault["list"]]
            for leaf in [leaf for leaf in entries[-1].iter() if etree.QName(leaf).localname == fault["leaf"]]:
                next(leaf.iterancestors()).remove(leaf)
        if fault.get("kind") == "huge":
            etree.SubElement(data, "filler").text = "x" * fault["bytes"]

    def _run_install(self, reply: etree._Element, operation: etree._Element, fault: dict[str, Any]) -> None:
        commit_s = fault["seconds"] if fault.get("kind") == "slow" else 0.0
        with self._file.change() as device:
            try:
                run_install_request(device, operation, now=self._now(), commit_s=commit_s)
            except RpcFailure as failure:
                _add_error(reply, {"tag": failure.tag, "message": str(failure)})
                return
        if fault.get("kind") == "drop-after":
            raise SessionClosed
        etree.SubElement(reply, f"{{{NETCONF}}}ok")

    def _host_apps(self, reply: etree._Element, operation: etree._Element, *, name: str, fault: dict[str, Any]) -> None:
        try:
            with self._file.change() as device:
                if name == "app-hosting":
                    result = app_hosting.run_lifecycle(device, operation, now=self._now())
                    etree.SubElement(reply, f"{{{app_hosting.RPC}}}result").text = result
                elif name == "delete":
                    etree.SubElement(reply, f"{{{app_hosting.RPC}}}result").text = app_hosting.delete_file(
                        device, operation
                    )
                elif name == "save-config":
                    device.update(startupConfig=device["runningConfig"], unsavedApps=False)
                    etree.SubElement(reply, f"{{{_CISCO_IA}}}result").text = "Save running-config successful"
                else:
                    self._edit(device, operation, name=name)
                    etree.SubElement(reply, f"{{{NETCONF}}}ok")
        except RpcFailure as failure:
            _add_error(reply, {"tag": failure.tag, "message": str(failure)})
        if fault.get("kind") == "drop-after":
            raise SessionClosed

    def _edit(self, device: dict[str, Any], operation: etree._Element, *, name: str) -> None:
        """Handle a request that locks, edits, commits or unlocks the configuration of hosted applications.

        Each session has its own candidate, so locks never conflict. Raises RpcFailure if the request is for a datastore
        that this switch does not write to.
        """
        is_candidate = name == "commit" or operation.find("{*}target/{*}candidate") is not None
        if is_candidate != device["candidate"]:
            raise RpcFailure("operation-not-supported", "the datastore is not writable")
        self._candidate += operation.findall("{*}config")
        if name == "unlock":
            self._candidate = []
        elif name == "commit" or not is_candidate:
            edits = self._candidate
            self._candidate = []
            for config in edits:
                app_hosting.edit_apps(device, config)

    def _take_fault(self, *points: str) -> dict[str, Any]:
        if self._file.read().get("downUntil", 0) > self._now():
            raise SessionClosed
        fault = self._file.take_fault("netconf", *points) or {}
        kind = fault.get("kind")
        if kind == "drop-before":
            raise SessionClosed
        if kind == "late":
            self._sleep(fault["seconds"])
        if kind == "raw":
            self._wire.write(fault["text"].encode())
            raise SessionClosed
        if kind == "silent":
            while self._wire.receive() is not None:
                pass
            raise SessionClosed
        return fault


def _list_filter_roots(operation: etree._Element) -> set[str] | None:
    """Return the root element names in a request's filter, or None without a filter."""
    filtering = operation.find(f"{{{NETCONF}}}filter")
    return None if filtering is None else {etree.QName(pattern).localname for pattern in filtering}


def _add_error(reply: etree._Element, details: dict[str, Any]) -> None:
    error = etree.SubElement(reply, f"{{{NETCONF}}}rpc-error")
    fields = {"error-type": details.get("type", "application"), "error-tag": details["tag"]}
    fields["error-severity"] = details.get("severity", "error")
    if "path" in details:
        fields["error-path"] = details["path"]
    fields["error-message"] = details.get("message", "")
    for name, text in fields.items():
        etree.SubElement(error, f"{{{NETCONF}}}{name}").text = text
    if "info" in details:
        etree.SubElement(error, f"{{{NETCONF}}}error-info").append(etree.fromstring(details["info"]))


def _is_alive(pid: int) -> bool:
    return Path(f"/proc/{pid}").exists()


def _is_peer_closed(stream: int) -> bool:
    ends = select.poll()
    ends.register(stream, 0)
    return any(event & (select.POLLHUP | select.POLLERR) for _, event in ends.poll(0))


def main() -> None:
    """Serve one NETCONF session on stdin and stdout, for the switch whose state file is the process's argument.

    If the SSH client asked for `scp` or `app-hosting`, run that command instead.
    """
    if _is_peer_closed(sys.stdin.fileno()):
        # The client disconnected during startup; leave the device state untouched.
        return
    file = state.DeviceFile(Path(sys.argv[1]))
    if (command := os.environ.get("SSH_ORIGINAL_COMMAND", "")).startswith(("scp ", "app-hosting ")):
        serve_command(file, command, sys.stdin.buffer, sys.stdout.buffer)
        return
    OperationalSession(file, Wire(sys.stdin.buffer, sys.stdout.buffer)).serve()


if __name__ == "__main__":
    main()
