"""The `rpc-error` of a simulated device."""

from xml.sax.saxutils import escape


class RpcFailure(Exception):
    """A NETCONF `rpc-error` with which a simulated device rejects a request. `info` is the XML of `error-info`."""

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
