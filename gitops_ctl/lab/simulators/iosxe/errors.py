"""How the simulated switch reports a command that IOS refuses."""

from typing import Final
from xml.sax.saxutils import escape

from gitops_ctl.lab.simulators.netconf.errors import RpcFailure

REFUSED: Final = "inconsistent value: Device refused one or more commands"


def build_refusal(command: str, response: str, *, tag: str = "invalid-value", message: str = REFUSED) -> RpcFailure:
    """Return the NETCONF error for a CLI `command` that IOS refused with the text `response`.

    With an empty `command`, the error has no details.
    """
    detail = f"<bad-command>{escape(command)}</bad-command><parser-response>{escape(response)}</parser-response>"
    info = f'<detail xmlns="http://cisco.com/yang/cisco-ia"><bad-cli>{detail}</bad-cli></detail>' if command else ""
    return RpcFailure(tag, message, info=info)
