"""The neighbors and interfaces that a device is configured to have. A driver reads this together with the state.

The network check uses it to tell a deliberate loss from a fault. A change is meant to end a neighbor or an interface if
the configuration asked for it before, and no longer does.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from ipaddress import IPv4Interface, IPv6Interface
from typing import NamedTuple

from gitops_ctl.devices.access.operational.health import HealthEntry
from gitops_ctl.devices.access.operational.model import DeviceReading


class InterfaceIntent(NamedTuple):
    """The settings of one interface, with those that it inherits.

    Attributes:
        bundle: the bundle or port channel of which it is a member.
        templates: those that it takes settings from, under their names in `ChangeImpact.settings`.
        vlans: the numbers of the VLAN interfaces or BVIs that it carries.
        has_dynamic_vlan: it may carry another VLAN, such as one from RADIUS.
    """

    addresses: tuple[IPv4Interface | IPv6Interface, ...] = ()
    bundle: str = ""
    templates: tuple[str, ...] = ()
    vlans: frozenset[int] = frozenset()
    is_trunk: bool = False
    has_dynamic_vlan: bool = False


class BgpOrigins(NamedTuple):
    """Identifies the statements that put prefixes into BGP: those for one prefix, and those for any number."""

    single: frozenset[str] = frozenset()
    redistributed: frozenset[str] = frozenset()


class NetworkIntent:
    """The neighbors and interfaces that a configuration asks for. Drivers subclass it.

    The base class stands for an unknown configuration, under which no loss of a neighbor counts as deliberate.
    """

    @property
    def interfaces(self) -> Mapping[str, InterfaceIntent]:
        return {}

    def list_origins(self) -> BgpOrigins | None:
        return None

    def list_conditions(self, entry: HealthEntry) -> set[str] | None:
        """Return the configured conditions that keep a neighbor or interface up, such as `not shut down`.

        The base class returns None, which means that they are unknown.
        """
        return None

    def runs_level(self, entry: HealthEntry) -> bool:
        """Return False if an IS-IS neighbor's interface is set to the other level only. The base class returns True."""
        return True

    def ends(self, entry: HealthEntry, before: NetworkIntent) -> bool:
        """Return True if the change from `before` to this configuration is meant to take a neighbor or port down.

        That is so if it removes one of the entry's `list_conditions`. It is False if either configuration is unknown.
        """
        old = before.list_conditions(entry)
        new = self.list_conditions(entry)
        return old is not None and new is not None and bool(old - new)


class NetworkState(NamedTuple):
    """A device's observed neighbors, interfaces and routes at one time, and those that its configuration asks for."""

    entries: Sequence[HealthEntry] = ()
    intent: NetworkIntent = NetworkIntent()


@dataclass(frozen=True, slots=True)
class HealthReading(DeviceReading[list[HealthEntry]]):
    """A reading of a device's neighbors, interfaces and routes, with those that its configuration asks for.

    `intent` is the unknown configuration unless the driver reads that too.
    """

    intent: NetworkIntent = field(default_factory=NetworkIntent)
