"""A NETCONF session with the RPCs of IOS-XE that synchronize its datastore, save it, and send CLI blocks."""

import re
from collections.abc import Sequence
from typing import Final

from lxml import etree

from gitops_ctl.core.clock import Clock
from gitops_ctl.devices.access.netconf.reply import NetconfRefused, RpcError, redact_device_text
from gitops_ctl.devices.access.operational.health import HealthEntry, PingTarget, RouteQuery
from gitops_ctl.devices.access.operational.model import DeviceReading, SavedConfiguration
from gitops_ctl.devices.drivers.iosxe.config.facts import find_platform
from gitops_ctl.devices.drivers.iosxe.config.roots import NativeEditor
from gitops_ctl.devices.drivers.iosxe.operational.health import read_health
from gitops_ctl.devices.drivers.iosxe.operational.ping import ping_targets
from gitops_ctl.devices.drivers.model import DeviceSyncState
from gitops_ctl.devices.drivers.netconf import NetconfConfigSession

CISCO_IA: Final = "http://cisco.com/yang/cisco-ia"
CLI_RPC: Final = "http://cisco.com/ns/yang/Cisco-IOS-XE-cli-rpc"
_SYNC_IN_PROGRESS: Final = re.compile(r"\bsync(s|ing|hroni[sz]\w+)?\b", re.IGNORECASE)
_CLI_TIMEOUT_S: Final = 310.0
"""The device aborts a block after 300 s."""


def is_sync_refusal(refusal: NetconfRefused) -> bool:
    """Return True if a request was refused because the device is synchronizing, not for its content."""
    return all(_SYNC_IN_PROGRESS.search(error.message) and not error.bad_commands for error in refusal.errors)


class IosXeSession(NativeEditor, NetconfConfigSession):
    """A configuration session with IOS-XE, which adds the device sync, saving and CLI blocks.

    The datastore of IOS-XE is a copy of its running configuration, which it brings up to date after each command.
    """

    @property
    def platform(self) -> str:
        return find_platform(self.session.capabilities)

    async def read_release(self, running: etree._Element | None) -> str:
        return "" if running is None else running.findtext("{*}version", "")

    async def read_health(self, routes: Sequence[RouteQuery]) -> DeviceReading[list[HealthEntry]]:
        return await read_health(self.session, routes, with_intent=True)

    async def ping(self, targets: Sequence[PingTarget], clock: Clock) -> DeviceReading[list[HealthEntry]]:
        return await ping_targets(self.session, targets, clock)

    @property
    def has_sync(self) -> bool:
        return self.session.offers(CISCO_IA)

    async def read_sync_state(self) -> DeviceSyncState:
        if not self.session.offers(CISCO_IA):
            return DeviceSyncState.DONE
        output = await self._call_rpc(_build_rpc(CISCO_IA, "is-syncing"))
        # Releases before 17.15 return only a sentence.
        is_in_progress = output.get("result", "").lower().startswith("sync in progress")
        if output.get("candidate-datastore-dirty") == "true":
            return DeviceSyncState.CANDIDATE_DIRTY
        is_busy = is_in_progress or "true" in (output.get("syncing"), output.get("syncs-pending"))
        return DeviceSyncState.BUSY if is_busy else DeviceSyncState.DONE

    async def start_sync(self) -> None:
        if self.session.offers(CISCO_IA):
            await self._call_rpc(_build_rpc(CISCO_IA, "sync-from"), self.session.limits.commit_s)

    async def read_saved(self) -> DeviceReading[SavedConfiguration]:
        # The queries load the NETCONF client, which `plan` and `commit` do not need.
        from gitops_ctl.devices.drivers.iosxe.operational.queries import read_saved_configuration  # noqa: PLC0415

        return await read_saved_configuration(self.session)

    async def save_config(self) -> None:
        """Copy running to startup. Some releases end a session that does this while it holds a lock."""
        output = await self._call_rpc(_build_rpc(CISCO_IA, "save-config"), self.session.limits.commit_s)
        if _reports_failure(output):
            raise self._build_rejection(output["result"])

    async def send_cli(self, text: str) -> None:
        """Send configuration commands. They bypass the candidate, and a failure keeps the earlier ones."""
        request = _build_rpc(CLI_RPC, "config-ios-cli-rpc")
        etree.SubElement(request, f"{{{CLI_RPC}}}config-clis").text = text
        output = await self._call_rpc(request, _CLI_TIMEOUT_S)
        if output.get("error-string") or output.get("error-code", "0") != "0" or _reports_failure(output):
            line = f"line {output['lineno']}" if "lineno" in output else ""
            parts = (line, output.get("error-string"), output.get("result"))
            raise self._build_rejection(": ".join(part for part in parts if part))

    async def _call_rpc(self, request: etree._Element, timeout_s: float | None = None) -> dict[str, str]:
        reply = await self.session.call(request, timeout_s=timeout_s, secrets=tuple(self._list_secrets()))
        return {etree.QName(leaf).localname: (leaf.text or "").strip() for leaf in reply.output}

    def _build_rejection(self, text: str) -> NetconfRefused:
        """Return the error for a failure that one of Cisco's RPCs reports in its output, and not as an `rpc-error`."""
        message = redact_device_text(text, (*self.session.login_secrets, *self._list_secrets()))
        error = RpcError("application", "operation-failed", "error", "", message)
        return NetconfRefused((error,), subject=self.session.name)


def _reports_failure(output: dict[str, str]) -> bool:
    """Return True if the output of a Cisco RPC has a `result` that does not say `successful`.

    Success is `Save running-config successful`, `RPC request successful`, or a plain `<ok/>`.
    """
    return "result" in output and "successful" not in output["result"].lower().replace(".", " ").split()


def _build_rpc(namespace: str, name: str) -> etree._Element:
    return etree.fromstring(f'<{name} xmlns="{namespace}"/>')
