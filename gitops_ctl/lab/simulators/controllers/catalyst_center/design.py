"""The state of a simulated Catalyst Center: sites, pools, reservations and settings, and the rules for changing them."""

import itertools
import re
from collections.abc import Iterable, Mapping
from ipaddress import IPv4Network, IPv6Network, ip_address, ip_network
from typing import Any, Final, Literal, TypeAlias
from uuid import UUID

import msgspec
from msgspec import Struct

from gitops_ctl.lab.simulators.controllers.catalyst_center.shapes import define

Record: TypeAlias = dict[str, Any]

_AAA: Final = define(
    "primaryServerIp secondaryServerIp pan sharedSecret", serverType=("ISE", "AAA"), protocol=("RADIUS", "TACACS")
)
SETTING_MEMBERS: Final = {
    "aaa": {"aaaNetwork": _AAA, "aaaClient": _AAA},
    "banner": {"banner": define("message", type=("Builtin", "Custom"))},
    "dhcp": {"dhcp": define(lists="servers")},
    "dns": {"dns": define("domainName", lists="dnsServers")},
    "ntp": {"ntp": define(lists="servers")},
    "telemetry": {
        "wiredDataCollection": define(flags="enableWiredDataCollection"),
        "wirelessTelemetry": define(flags="enableWirelessTelemetry"),
        "snmpTraps": define(flags="useBuiltinTrapServer", lists="externalTrapServers"),
        "syslogs": define(flags="useBuiltinSyslogServer", lists="externalSyslogServers"),
        "applicationVisibility": define(
            flags="enableOnWiredAccessDevices",
            collector=define("address", numbers="port", collectorType=("Builtin", "TelemetryBrokerOrUDPDirector")),
        ),
    },
    "timeZone": {"timeZone": define("identifier")},
}
CREDENTIAL_SLOTS: Final = tuple(
    f"{kind}CredentialsId" for kind in ("cli", "snmpv2cRead", "snmpv2cWrite", "snmpv3", "httpRead", "httpWrite")
)
_PARENT_TYPES: Final = {"area": ("global", "area"), "building": ("global", "area"), "floor": ("building",)}
_METERS: Final = {"meters": 1.0, "feet": 0.3048}
_DIMENSIONS: Final = ("width", "length", "height")
_SPACES: Final = {"ipV4AddressSpace": 4, "ipV6AddressSpace": 6}


class Rejection(Exception):
    """Raised when a change breaks a rule of the simulated Catalyst Center. The change's task then fails with `code`."""

    def __init__(self, reason: str, code: str = "") -> None:
        super().__init__(reason)
        self.code = code


class _Area(Struct, rename="camel", forbid_unknown_fields=True, omit_defaults=True):
    parent_id: str
    name: str


class _Building(_Area):
    country: str
    address: str | None = None
    latitude: float | None = None
    longitude: float | None = None


class _Floor(_Area):
    floor_number: int
    rf_model: Literal[
        "Cubes And Walled Offices", "Drywall Office Only", "Free Space", "Indoor High Ceiling", "Outdoor Open Space"
    ]
    width: float
    length: float
    height: float
    units_of_measure: Literal["feet", "meters"]


class _Space(Struct, rename="camel", forbid_unknown_fields=True, omit_defaults=True, kw_only=True):
    subnet: str
    prefix_length: int
    gateway_ip_address: str | None = None
    dhcp_servers: list[str] | None = None
    dns_servers: list[str] | None = None


class _ReservedSpace(_Space, kw_only=True):
    global_pool_id: str
    slaac_support: bool | None = None


class _Pool(Struct, rename="camel", forbid_unknown_fields=True):
    name: str
    pool_type: Literal["Generic", "Tunnel"]
    address_space: _Space


class _Reservation(Struct, rename="camel", forbid_unknown_fields=True, omit_defaults=True):
    name: str
    pool_type: Literal["Generic", "LAN", "Management", "Service", "WAN"]
    site_id: str
    ipv4: _ReservedSpace = msgspec.field(name="ipV4AddressSpace")
    ipv6: _ReservedSpace | None = msgspec.field(name="ipV6AddressSpace", default=None)


_SCHEMAS: Final[Mapping[str, type[Struct]]] = {
    "area": _Area,
    "building": _Building,
    "floor": _Floor,
    "pool": _Pool,
    "reservation": _Reservation,
}


def validate_body(kind: str, body: bytes) -> Record:
    """Parse and validate the JSON body for an area, building, floor, pool or reservation, and drop its nulls.

    Raises:
        msgspec.DecodeError: a member is missing, unknown or of the wrong type.
    """
    record: Record = msgspec.to_builtins(msgspec.json.decode(body, type=_SCHEMAS[kind]))
    return record


def require(condition: object, reason: str) -> None:
    """Raise Rejection with `reason`, which fails the simulated task, unless `condition` is true."""
    if not condition:
        raise Rejection(reason)


def _parse_space(space: Record) -> IPv4Network | IPv6Network:
    try:
        network = ip_network((space["subnet"], space["prefixLength"]))
        gateway = ip_address(space.get("gatewayIpAddress") or space["subnet"])
        for server in (*space.get("dhcpServers", ()), *space.get("dnsServers", ())):
            ip_address(server)
    except ValueError as error:
        raise Rejection(str(error)) from None
    require(gateway in network, "The gateway is outside the subnet")
    return network


def _require_free(network: IPv4Network | IPv6Network, others: Iterable[Record]) -> None:
    for other in map(_parse_space, others):
        require(other.version != network.version or not other.overlaps(network), f"{network} overlaps {other}")


def _complete_space(space: Record) -> Record:
    total = str(_parse_space(space).num_addresses)
    return {"dhcpServers": [], "dnsServers": [], **space, "totalAddresses": total, "assignedAddresses": "0"}


def _require_unchanged(old: Record | None, new: Record, *members: str) -> None:
    for member in members:
        require(old is None or old.get(member) == new.get(member), f"{member} cannot be changed")


class NetworkDesign:
    """The sites, IP pools, reservations and site settings of a simulated Catalyst Center, with their rules.

    Objects are kept by id, as the API's replies show them. A method that raises Rejection changes none.

    Attributes:
        sites: the dimensions of a floor are in meters; `render_site` converts them.
        settings: by site id, the settings that the site does not inherit.
        devices: the inventory. A device with a `siteId` keeps that site from being deleted.
    """

    def __init__(self) -> None:
        self._serials = itertools.count(1)
        self.root_id = self.create_id()
        # Some releases give the root no nameHierarchy.
        self.sites: dict[str, Record] = {self.root_id: {"id": self.root_id, "name": "Global", "type": "global"}}
        self._ids_by_path = {"Global": self.root_id}
        self.pools: dict[str, Record] = {}
        self.reservations: dict[str, Record] = {}
        self.settings: dict[str, Record] = {}
        self.devices: list[Record] = []

    def create_id(self) -> str:
        return str(UUID(int=next(self._serials), version=4))

    def get_site(self, path: str) -> Record:
        """Return the site at a path such as `Global/Europe`, or raise KeyError."""
        return self.sites[self._ids_by_path[path]]

    def list_paths(self) -> list[str]:
        return sorted(self._ids_by_path)

    def list_lineage(self, site_id: str) -> list[str]:
        """Return the ids of a site and of those above it, the nearest first."""
        parent_id = self.sites[site_id].get("parentId")
        return [site_id, *(self.list_lineage(parent_id) if parent_id else ())]

    def get_records(self, kind: str) -> dict[str, Record]:
        return {"pool": self.pools, "reservation": self.reservations}.get(kind, self.sites)

    def save(self, kind: str, body: Record, identifier: str = "") -> str:
        """Create a site, pool or reservation, or replace the one with `identifier`, and return its id.

        Raises Rejection if the result would break a rule.
        """
        records = self.get_records(kind)
        require(not identifier or identifier in records, "The object does not exist")
        record = {"id": identifier or self.create_id(), **body}
        old = records.get(identifier)
        if kind in _PARENT_TYPES:
            self._prepare_site(kind, record, old)
        else:
            require(re.fullmatch(r"[-\w./]+", record["name"]), "The name has an invalid character")
            (self._prepare_pool if kind == "pool" else self._prepare_reservation)(record, old)
        records[record["id"]] = record
        return str(record["id"])

    def delete(self, kind: str, identifier: str) -> None:
        require(identifier in self.get_records(kind), "The object does not exist")
        reserved = (r[member] for r in self.reservations.values() for member in _SPACES if member in r)
        require(all(space["globalPoolId"] != identifier for space in reserved), "The pool has reservations")
        require(all(site.get("parentId") != identifier for site in self.sites.values()), "The site has children")
        users = (*self.devices, *self.reservations.values())
        require(all(user.get("siteId") != identifier for user in users), "The site is in use")
        self._ids_by_path.pop(self.get_records(kind).pop(identifier).get("nameHierarchy", ""), None)
        self.settings.pop(identifier, None)

    def _prepare_site(self, kind: str, site: Record, old: Record | None) -> None:
        parent = self.sites.get(site["parentId"], {})
        require(parent.get("type") in _PARENT_TYPES[kind], f"The parent cannot contain a site of type {kind}")
        path = f"{parent.get('nameHierarchy', 'Global')}/{site['name']}"
        require(self._ids_by_path.get(path, site["id"]) == site["id"], f"{path} already exists")
        site |= {"type": kind, "nameHierarchy": path}
        if kind == "floor":
            site |= {name: site[name] * _METERS[site["unitsOfMeasure"]] for name in _DIMENSIONS}
            site["unitsOfMeasure"] = "meters"
        if old and old["nameHierarchy"] != path:
            self._move_sites(old["nameHierarchy"], path)
        self._ids_by_path[path] = site["id"]

    def _move_sites(self, old: str, new: str) -> None:
        require(not new.startswith(f"{old}/"), "A site cannot contain itself")
        for path in [path for path in self._ids_by_path if f"{path}/".startswith(f"{old}/")]:
            moved = new + path.removeprefix(old)
            self._ids_by_path[moved] = self._ids_by_path.pop(path)
            self.get_site(moved)["nameHierarchy"] = moved

    def _prepare_pool(self, pool: Record, old: Record | None) -> None:
        others = [other for other in self.pools.values() if other is not old]
        require(all(other["name"] != pool["name"] for other in others), "A pool of this name already exists")
        _require_unchanged(old, pool, "poolType")
        _require_unchanged(old and old["addressSpace"], pool["addressSpace"], "subnet", "prefixLength")
        _require_free(_parse_space(pool["addressSpace"]), (other["addressSpace"] for other in others))
        pool["addressSpace"] = _complete_space(pool["addressSpace"])

    def _prepare_reservation(self, reservation: Record, old: Record | None) -> None:
        site = self.sites.get(reservation["siteId"], {})
        require(site.get("type") in _PARENT_TYPES, "A reservation needs a site other than Global")
        _require_unchanged(old, reservation, "poolType", "siteId")
        others = [other for other in self.reservations.values() if other is not old]
        names = [other["name"] for other in others if other["siteId"] == site["id"]]
        require(reservation["name"] not in names, "The site already has a reservation of this name")
        for member, version in _SPACES.items():
            space = reservation.get(member, {})
            _require_unchanged((old or {}).get(member), space, "globalPoolId", "subnet", "prefixLength")
            if space:
                self._check_reserved_space(space, version)
                _require_free(_parse_space(space), (other[member] for other in others if member in other))
                reservation[member] = _complete_space(space)
        reservation["siteName"] = site["name"]

    def _check_reserved_space(self, space: Record, version: int) -> None:
        pool = self.pools.get(space["globalPoolId"], {})
        network = _parse_space(space)
        require(pool.get("poolType") == "Generic", "The global pool does not exist or is a tunnel pool")
        whole = _parse_space(pool["addressSpace"])
        is_inside = network[0] in whole and network[-1] in whole
        require(network.version == version and is_inside, f"{network} is outside the global pool")
        require(not space.get("slaacSupport") or network.prefixlen == 64, "SLAAC needs a prefix length of 64")

    def read_settings(self, site_id: str, members: Iterable[str], *, inherited: bool) -> Record:
        """Return the settings `members` of a site by name, without shared secrets.

        With `inherited`, a setting that the site lacks comes from the nearest site above that has it, and names that
        site. Without it, such a setting is None. An empty object means that the setting is unset.
        """
        result: Record = {}
        for member in members:
            site = self.sites[site_id]
            while (value := self.settings.get(site["id"], {}).get(member)) is None and inherited and "parentId" in site:
                site = self.sites[site["parentId"]]
            if value and site["id"] != site_id:
                value = {"inheritedSiteId": site["id"], "inheritedSiteName": site["name"], **value}
            if value:
                result[member] = {key: item for key, item in value.items() if key != "sharedSecret"}
            else:
                result[member] = {} if inherited else value
        return result


def render_site(site: Record, unit: str) -> Record:
    """Return a site as a reply shows it, with a floor's dimensions converted to `unit`, feet or meters.

    Like the real controller's, a converted length has a rounding error.
    """
    if site["type"] != "floor":
        return site
    return {**site, **{name: round(site[name], 4) / _METERS[unit] for name in _DIMENSIONS}, "unitsOfMeasure": unit}
