"""A fabric and its switches, as the Fabric Controller API shows them and as a document names them."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, Final, NamedTuple

from gitops_ctl.network_controllers.adapters.api import NO_PARAMS, ControllerApi, ControllerError, Params, join_path
from gitops_ctl.network_controllers.adapters.nexus_dashboard.codec import Members

REST_PATH: Final = "/appcenter/cisco/ndfc/api/v1/lan-fabric/rest"
FABRICS_PATH: Final = f"{REST_PATH}/control/fabrics"


class SwitchRef(NamedTuple):
    """A switch of the document. `name` is in lower case, and `serial` may be empty."""

    name: str
    serial: str


@dataclass(slots=True)
class Fabric:
    """One observation of a fabric.

    Attributes:
        settings: the members of its template, with `fabricName` and `templateName`.
        switches: by serial number.
        attachments: by kind and name of a VRF or network, its state on each switch by serial number.
    """

    name: str
    settings: Members
    switches: dict[str, Members] = field(default_factory=dict)
    attachments: dict[tuple[str, str], dict[str, Members]] = field(default_factory=dict)
    _policies: dict[str, list[Members]] = field(default_factory=dict)
    _by_name: dict[str, Members] = field(default_factory=dict)

    async def read_switches(self, api: ControllerApi) -> None:
        listed = await read_list(api, f"{join_path(FABRICS_PATH, self.name)}/inventory/switchesByFabric")
        self.switches = {switch["serialNumber"]: switch for switch in listed}
        self._by_name = {get_switch_name(switch): switch for switch in listed}

    async def read_policies(self, api: ControllerApi, serial: str) -> list[Members]:
        """Return the policies of a switch, except those marked as deleted. They are requested once and then cached."""
        if serial not in self._policies:
            listed = await read_list(api, join_path(f"{REST_PATH}/control/policies/switches", serial))
            self._policies[serial] = [policy for policy in listed if not policy.get("deleted")]
        return self._policies[serial]

    def find_switch(self, ref: SwitchRef) -> Members | None:
        """Return the switch with this serial number, or else with this name; None if there is none.

        The serial number comes first, so that a switch with another name is not taken for a missing one.
        """
        return self.switches.get(ref.serial) or self._by_name.get(ref.name)

    def find_peer(self, switch: Members) -> Members | None:
        """Return the other switch of a vPC pair, or None if `switch` has no peer in this fabric."""
        return self.switches.get(switch.get("peerSerialNumber") or "") if switch.get("isVpcConfigured") else None


def get_switch_name(switch: Members) -> str:
    """Return a switch's name in lower case, or its serial number if it has none. Entry keys use this name."""
    return str(switch.get("logicalName") or switch["serialNumber"]).lower()


async def read_list(api: ControllerApi, path: str, params: Params = NO_PARAMS) -> list[Any]:
    """GET a JSON list of objects, or raise ControllerError. This API has no pages; an empty body is an empty list."""
    reply = await api.get(path, params)
    items = reply.json() if reply.body.strip() else []
    if not isinstance(items, list) or not all(isinstance(item, Mapping) for item in items):
        raise ControllerError("ReplyInvalid", f"the reply to {reply.request} is not a list of objects")
    return items


async def read_fabrics(api: ControllerApi) -> list[Fabric]:
    """Return all fabrics, without their switches."""
    return [
        Fabric(item["fabricName"], {**item["nvPairs"], **{key: item[key] for key in ("fabricName", "templateName")}})
        for item in await read_list(api, FABRICS_PATH)
    ]
