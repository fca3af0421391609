"""A simulated BGP neighbor for a simulated switch."""

from dataclasses import dataclass, field
from typing import Any

from gitops_ctl.lab.simulators.netconf.tree import Tree, get_node


@dataclass(slots=True)
class BgpPeer:
    """A simulated BGP neighbor of a switch.

    Its session is up while the switch configures its address with the right AS number, and has not shut it down.
    """

    address: str
    as_number: int
    hold_s: int = 180
    prefixes: int = 12
    _neighbor: Tree | None = field(default=None, init=False)

    def configure(self, native: Tree) -> None:
        process = next(iter((get_node(native, "router", "bgp") or {}).values()), None)
        self._neighbor = get_node(process, "neighbor", (self.address,))

    def observe(self) -> dict[str, Any]:
        if self._neighbor is None:
            return {}
        if self._neighbor.get("remote-as") != str(self.as_number) or "shutdown" in self._neighbor:
            return {"bgp": [{"id": self.address, "state": "idle", "holdS": 0, "sent": 0, "received": 0}]}
        session = {"state": "established", "holdS": self.hold_s, "sent": 1, "received": self.prefixes}
        return {"bgp": [{"id": self.address, **session}]}
