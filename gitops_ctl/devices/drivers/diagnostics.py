"""The optional capability of a driver to run read-only commands."""

from dataclasses import dataclass
from typing import TYPE_CHECKING, Final, Protocol

from gitops_ctl.core.clock import Clock
from gitops_ctl.devices.access.operational.health import HealthEntry, PingTarget
from gitops_ctl.devices.access.operational.model import DeviceReading
from gitops_ctl.devices.drivers.registry import DriverCapability

if TYPE_CHECKING:
    from gitops_ctl.devices.access.netconf.client import NetconfSession


@dataclass(frozen=True, slots=True)
class DiagnosticCommand:
    """A read-only command that has passed the allow-list.

    Attributes:
        ping: set for a ping without options, which needs no command line.
    """

    text: str
    ping: PingTarget | None = None


class Diagnostics(Protocol):
    """A driver's support for read-only commands: it checks them, interprets their output, and sends pings.

    A module with these functions implements it.
    """

    def parse_command(self, text: str) -> DiagnosticCommand:
        """Return the command to send for what a user typed; raises Refused unless it is on the allow-list."""

    def is_rejected(self, output: str) -> bool:
        """Return True if the output only says that the device did not run the command."""

    def is_unanswered(self, output: str) -> bool:
        """Return True for the output of a ping without any answer."""

    async def ping(
        self, session: NetconfSession, target: PingTarget, clock: Clock
    ) -> DeviceReading[list[HealthEntry]] | None:
        """Ping `target` from the device over NETCONF, and return the result as one entry.

        Returns None if the device cannot do that, in which case no ping was started.
        """


DIAGNOSTICS: Final[DriverCapability[Diagnostics]] = DriverCapability("diagnostics")
