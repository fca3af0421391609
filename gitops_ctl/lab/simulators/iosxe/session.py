"""One NETCONF session with a simulated switch."""

from collections.abc import Callable
from contextlib import suppress
from typing import Any, Final
from xml.sax.saxutils import escape

from lxml import etree

from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.access.netconf.reply import BASE
from gitops_ctl.devices.drivers.iosxe.config.facts import PLATFORM_MODULES
from gitops_ctl.devices.drivers.iosxe.operational.ping import PING_RPC
from gitops_ctl.devices.drivers.iosxe.session import CISCO_IA, CLI_RPC
from gitops_ctl.lab.simulators.iosxe import app_hosting, models
from gitops_ctl.lab.simulators.iosxe.app_session import AppRequests
from gitops_ctl.lab.simulators.iosxe.command_line import is_reachable
from gitops_ctl.lab.simulators.iosxe.datastore import apply_edit, render_xml
from gitops_ctl.lab.simulators.iosxe.errors import build_refusal
from gitops_ctl.lab.simulators.iosxe.install import INSTALL_REQUESTS, run_install_request
from gitops_ctl.lab.simulators.iosxe.netconf import OPERATIONAL_MODULES
from gitops_ctl.lab.simulators.iosxe.switch import Fault, SimulatedSwitch, SwitchDatastores
from gitops_ctl.lab.simulators.netconf.errors import RpcFailure
from gitops_ctl.lab.simulators.netconf.framing import Wire
from gitops_ctl.lab.simulators.netconf.session import OK, DeviceSession
from gitops_ctl.lab.simulators.netconf.subtree import apply_filter
from gitops_ctl.lab.simulators.netconf.tree import Tree

_NOTIFICATIONS: Final = "urn:ietf:params:xml:ns:netconf:notification:1.0"
_CHANGES: Final = "urn:ietf:params:xml:ns:yang:ietf-netconf-notifications"
_MAX_CLI: Final = 60_000


class SwitchSession(DeviceSession[SimulatedSwitch, SwitchDatastores]):
    """A NETCONF session with a simulated switch. It adds the RPCs and the operational state of IOS-XE."""

    def __init__(self, switch: SimulatedSwitch, wire: Wire, disconnect: Callable[[], None], user: str = "") -> None:
        super().__init__(switch, wire, disconnect, user)
        self._apps = AppRequests(switch)
        self._handlers |= {
            f"{{{_NOTIFICATIONS}}}create-subscription": self._subscribe,
            f"{{{CISCO_IA}}}is-syncing": self._is_syncing,
            f"{{{CISCO_IA}}}sync-from": self._sync_from,
            f"{{{CISCO_IA}}}save-config": self._save_config,
            f"{{{CLI_RPC}}}config-ios-cli-rpc": self._enter_cli,
            f"{{{PING_RPC}}}ip-ping-action": self._start_ping,
            f"{{{app_hosting.RPC}}}delete": self._delete_file,
            f"{{{app_hosting.RPC}}}app-hosting": _refuse_without_iox,
            **dict.fromkeys(INSTALL_REQUESTS, self._run_install),
        }

    def _list_capabilities(self) -> list[str]:
        modules = ("native", "mdt-cfg", "yang-interfaces-cfg", *OPERATIONAL_MODULES)
        capabilities = [
            "urn:ietf:params:netconf:capability:validate:1.0",
            f"{CISCO_IA}?module=cisco-ia",
            *(f"{models.CISCO}{name}?module=Cisco-IOS-XE-{name}" for name in modules),
        ]
        if platform_modules := PLATFORM_MODULES.get(self._device.platform):
            module = platform_modules[0]  # one is enough to tell the platform
            capabilities.append(f"http://openconfig.net/yang/{module}?module={module}")
        return capabilities

    def _build_refusal(self, fault: Fault) -> RpcFailure:
        return build_refusal(fault.bad_command, fault.parser_response, tag=fault.tag, message=fault.message)

    def _dispatch(self, datastores: SwitchDatastores, request: etree._Element) -> str:
        _check_sync(datastores, request)
        return self._apps.answer(request) or super()._dispatch(datastores, request)

    def _render(self, tree: Tree, filters: list[etree._Element] | None) -> str:
        return render_xml(tree, filters)

    def _edit(self, tree: Tree, elements: list[etree._Element], operation: str) -> Tree:
        return apply_edit(tree, elements, operation, profile=self._device.profile)

    def _refuses_lock(self, target: str) -> bool:
        return self._device.is_syncing or super()._refuses_lock(target)

    def _get(self, datastores: SwitchDatastores, request: etree._Element) -> str:
        subtree = request.find(f"{BASE}filter")
        roots = None if subtree is None else {etree.QName(element).localname for element in subtree}
        now = self._device.clock.wall().timestamp()
        device: dict[str, Any] = {**self._device.observe(), "runningConfig": datastores.show_ios()}
        device["startupConfig"] = datastores.startup
        device["pings"] = [job | {"ageS": now - job["at"]} for job in device.get("pings", ())]
        trees = apply_filter(models.build_operational_data(device, now=now, roots=roots), subtree)
        state = "".join(etree.tostring(tree, encoding="unicode") for tree in trees)
        return f"<data>{render_xml(datastores.running, None if subtree is None else list(subtree))}{state}</data>"

    def _respond(self, rpc: etree._Element) -> bool:
        is_open = super()._respond(rpc)
        # A reload begins after the reply to its request.
        self._device.advance_software()
        return is_open

    def _run_install(self, _datastores: SwitchDatastores, request: etree._Element) -> str:
        with self._device.change_software() as device:
            run_install_request(device, request, now=self._device.clock.wall().timestamp())
        return OK

    def _delete_file(self, _datastores: SwitchDatastores, request: etree._Element) -> str:
        with self._device.change_software() as device:
            result = app_hosting.delete_file(device, request)
        return f'<result xmlns="{app_hosting.RPC}">{escape(result)}</result>'

    def _start_ping(self, datastores: SwitchDatastores, request: etree._Element) -> str:
        if tuple(map(int, self._device.profile.release.split(".")[:2])) < (17, 15):
            raise RpcFailure("unknown-namespace", "the switch has no live tools")
        is_in_vrf = request.findtext("{*}ni-type") == "net-inst-vrf"
        vrf = request.findtext("{*}ni-name") if is_in_vrf else "default"
        native = datastores.running.get("native", {})
        is_answered = is_reachable(self._device, native, vrf or "", request.findtext("{*}host-ip", ""))
        jobs = self._device.operational.setdefault("pings", [])
        echoes = int(request.findtext("{*}count") or 5)
        now = self._device.clock.wall().timestamp()
        jobs.append({"id": len(jobs) + 1, "at": now, "echoes": echoes, "isAnswered": is_answered})
        return f'<job-id xmlns="{PING_RPC}">{len(jobs)}</job-id>'

    def _subscribe(self, _datastores: SwitchDatastores, _request: etree._Element) -> str:
        self._device.subscribe(self._id, self._notify)
        self._is_subscribed = True
        return OK

    def _notify(self, user: str) -> None:
        """Send `netconf-config-change` of RFC 6470, without the optional list of edits."""
        origin = f"<username>{escape(user)}</username><session-id>0</session-id>" if user else "<server/>"
        change = f'<netconf-config-change xmlns="{_CHANGES}"><changed-by>{origin}</changed-by></netconf-config-change>'
        time = f"<eventTime>{to_rfc3339(self._device.clock.wall())}</eventTime>"
        with suppress(OSError, EOFError, ReferenceError):  # the subscriber has just left
            self._wire.send(f'<notification xmlns="{_NOTIFICATIONS}">{time}{change}</notification>'.encode())

    def _is_syncing(self, datastores: SwitchDatastores, _request: etree._Element) -> str:
        flags = datastores.describe_sync()
        flags["syncing"] |= self._device.is_syncing
        return "".join(f'<{name} xmlns="{CISCO_IA}">{str(flag).lower()}</{name}>' for name, flag in flags.items())

    def _sync_from(self, datastores: SwitchDatastores, _request: etree._Element) -> str:
        datastores.sync_from_ios()
        return f'<result xmlns="{CISCO_IA}">Sync started</result>'

    def _save_config(self, datastores: SwitchDatastores, _request: etree._Element) -> str:
        datastores.startup = datastores.show_ios()
        return f'<result xmlns="{CISCO_IA}">Save running-config successful</result>'

    def _enter_cli(self, datastores: SwitchDatastores, request: etree._Element) -> str:
        text = request.findtext(f"{{{CLI_RPC}}}config-clis") or ""
        if not 0 < len(text) <= _MAX_CLI:
            raise RpcFailure("invalid-value", f"config-clis takes 1 to {_MAX_CLI} characters")
        # Any NETCONF lock blocks the command line, including one held by this session (RFC 6241, 7.5). Cisco imitates
        # that in its mock of a switch, mock_device_iosxe of https://github.com/CiscoTestAutomation/unicon.plugins.
        datastores.check_unlocked("running", 0)
        self._device.cli_blocks.append(text)
        return f'<result xmlns="{CLI_RPC}">RPC request successful</result>'


def _refuse_without_iox(_datastores: SwitchDatastores, _request: etree._Element) -> str:
    """With `iox`, `AppRequests` answers first."""
    raise RpcFailure("operation-failed", "iox is not configured")


def _check_sync(datastores: SwitchDatastores, request: etree._Element) -> None:
    if datastores.is_syncing() and request.tag == f"{BASE}lock":
        # https://github.com/CiscoDevNet/terraform-provider-iosxe/issues/201
        message = "the configuration database is locked by session 18 yang_mgmt_infra"
        raise RpcFailure("lock-denied", message, info="<session-id>18</session-id>")
    if datastores.is_syncing() and request.tag in (f"{BASE}edit-config", f"{BASE}commit"):
        # netconf_yang/ny_base.py of https://github.com/sapcc/asr1k-neutron-l3
        raise RpcFailure("resource-denied", "resource denied: Sync is in progress")
