"""The `rpc-error` of the simulated switch."""

from typing import Final
from xml.sax.saxutils import escape

REFUSED: Final = "inconsistent value: Device refused one or more commands"


class RpcFailure(Exception):
    """A request that the switch rejects. `info` is the XML content of `error-info`."""

    def __init__(self, tag: str, message: str, *, path: str = "", info: str = "") -> None:
        super().__init__(message)
        self.tag = tag
        self.path = path
        self.info = info

    def to_xml(self) -> str:
        path = f"<error-path>{escape(self.path)}</error-path>" if self.path else ""
        info = f"<error-info>{self.info}</error-info>" if self.info else ""
        return (
            f"<rpc-error><error-type>application</error-type><error-tag>{self.tag}</error-tag>"
            f"<error-severity>error</error-severity>{path}<error-message>{escape(str(self))}</error-message>{info}"
            "</rpc-error>"
        )


def build_refusal(command: str, response: str, *, tag: str = "invalid-value", message: str = REFUSED) -> RpcFailure:
    """Return the error for a command that IOS did not take."""
    detail = f"<bad-command>{escape(command)}</bad-command><parser-response>{escape(response)}</parser-response>"
    info = f'<detail xmlns="http://cisco.com/yang/cisco-ia"><bad-cli>{detail}</bad-cli></detail>' if command else ""
    return RpcFailure(tag, message, info=info)
