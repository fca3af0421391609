"""Asks the command line of a device for its running configuration."""

from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, Refused, Unavailable
from gitops_ctl.core.host_key import HostKey
from gitops_ctl.devices.access.command_client import CommandClient
from gitops_ctl.devices.access.config_text.saved import MAX_TEXT_BYTES, SavedConfiguration, find_configuration
from gitops_ctl.devices.access.credentials import SshEndpoint, select_ssh_port

_LIMIT_S: Final = 120.0
_CAUSES: Final = {
    ErrorCode.DEVICE_CREDENTIAL_REFUSED: "its command line rejected the login",
    ErrorCode.DEVICE_HOST_KEY_REFUSED: "its command line has another host key than NETCONF, and known_hosts lacks it",
}


def build_command_endpoint(netconf: SshEndpoint, find_keys: Callable[[str, int], Sequence[HostKey]]) -> SshEndpoint:
    """Return the endpoint of a device's command line. It may have the key of NETCONF, or one that `find_keys` pins."""
    port = select_ssh_port({}, netconf)
    assert port is not None
    keys = dict.fromkeys((*find_keys(netconf.address, port), *netconf.host_keys))
    return replace(netconf, port=port, host_keys=tuple(keys))


async def fetch_configuration(endpoint: SshEndpoint) -> SavedConfiguration:
    """Run `show running-config` on a device. An error says why there is no text, and has nothing of the reply."""
    try:
        reply = await CommandClient().run_command(
            endpoint, "show running-config", limit_bytes=MAX_TEXT_BYTES, limit_s=_LIMIT_S
        )
    except BlockedError as error:
        raise BlockedError(_CAUSES.get(error.code, error.message), code=error.code, subject=endpoint.name) from error
    except Unavailable as error:
        raise Unavailable("its command line does not answer", subject=endpoint.name) from error

    if reply.end != "complete":
        raise Unavailable(f"the reply to `show running-config` is not complete: {reply.end}", subject=endpoint.name)
    try:
        return find_configuration(reply.text)
    except Refused:
        message = "it did not answer `show running-config` with a configuration; the login may lack that command"
        raise Unavailable(message, subject=endpoint.name) from None
