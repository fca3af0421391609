"""Parse, read and write the network settings of Catalyst Center sites, and the credentials assigned to them.

A site names a profile: an item of `network`, `telemetry` or `aaa_servers` in `network_settings`. The profile is
compared with the site's effective settings, whether the site sets or inherits them. The API has one request per site
and setting, so only declared or previously written ones are read. An inherited setting that differs counts as missing,
so the config adds it and can remove it again.
"""

import json
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, replace
from typing import Any, Final, Literal, NamedTuple

from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_str
from gitops_ctl.core.tasks import map_bounded
from gitops_ctl.network_controllers.adapters.api import ControllerApi, ControllerError, Request
from gitops_ctl.network_controllers.adapters.catalyst_center import credentials
from gitops_ctl.network_controllers.adapters.catalyst_center.client import keep_other_settings
from gitops_ctl.network_controllers.adapters.catalyst_center.handler import (
    READERS,
    SITE,
    ControllerReading,
    Declarations,
    Handler,
    get_id,
)
from gitops_ctl.network_controllers.adapters.catalyst_center.objects import format_endpoint
from gitops_ctl.network_controllers.adapters.catalyst_center.sites import ROOT, Site
from gitops_ctl.network_controllers.adapters.definitions.codec import decode_body, encode_body
from gitops_ctl.network_controllers.adapters.fields import (
    Field,
    FieldTable,
    Values,
    build_choice,
    build_list,
    build_number,
    decode_members,
    encode_members,
    mark_unused,
    read_fields,
    read_items,
    read_mapping,
    to_address,
    to_bool,
    to_host,
    to_name,
    to_text,
)
from gitops_ctl.network_controllers.adapters.model import Entry, EntryOperation, Intent, IntentProblem, Key, Observed

TELEMETRY_DEFAULTS: Final[JsonObject] = {
    "wired_data_collection": True,
    "wireless_telemetry": False,
    "enable_netflow_collector_on_devices": False,
    "catalyst_center_as_network_collector": True,
    "catalyst_center_as_snmp_server": True,
    "catalyst_center_as_syslog_server": True,
}
PROFILES: Final = ("network", "telemetry", "aaa_servers")
_HOSTS: Final = build_list(to_host)


def _to_banner(value: JsonValue) -> str:
    """Normalize a banner's text, so that CRLF from a browser or a YAML block's final newline is not drift."""
    return to_text(value).replace("\r\n", "\n").rstrip()


AAA_SERVER: Final[FieldTable] = {
    "server_type": Field("server_type", build_choice("AAA", "ISE")),
    "protocol": Field("protocol", build_choice("RADIUS", "TACACS")),
    "primary_ip": Field("primary_server_ip", to_address),
    "secondary_ip": Field("secondary_server_ip", to_address),
    "pan": Field("pan", to_host),
    "shared_secret": Field("shared_secret", to_text),
}
AAA_ROLES: Final = {"network_aaa": "network_aaa_", "client_and_endpoint_aaa": "client_aaa_"}
_TELEMETRY: Final[FieldTable] = {
    "wired_data_collection": Field("enable_wired_data_collection", to_bool),
    "wireless_telemetry": Field("enable_wireless_telemetry", to_bool),
    "catalyst_center_as_snmp_server": Field("use_builtin_trap_server", to_bool),
    "snmp_servers": Field("external_trap_servers", _HOSTS),
    "catalyst_center_as_syslog_server": Field("use_builtin_syslog_server", to_bool),
    "syslog_servers": Field("external_syslog_servers", _HOSTS),
    "enable_netflow_collector_on_devices": Field("enable_netflow_collector_on_devices", to_bool),
    "catalyst_center_as_network_collector": Field("is_builtin", to_bool),
    "netflow_collector_ip_address": Field("netflow_collector_ip_address", to_address),
    "netflow_collector_port": Field("netflow_collector_port", build_number(1, 65535)),
}
_DNS: Final[FieldTable] = {"domain_name": Field("domain_name", to_text), "dns_servers": Field("dns_servers", _HOSTS)}
_SLOTS: Final = ("cli_id", "https_read_id", "https_write_id", "snmp_v2_read_id", "snmp_v2_write_id", "snmp_v3_id")
_CREDENTIALS: Final[FieldTable] = {
    key: Field(slot, to_name) for key, slot in zip(credentials.NAMES, _SLOTS, strict=True)
}
_LISTS: Final = frozenset(f"{name}_servers" for name in ("dns", "dhcp", "ntp", "snmp", "syslog"))
_REFERENCES: Final[FieldTable] = dict.fromkeys(PROFILES, Field("", to_name))


_UNSET: Final[JsonObject] = {
    **TELEMETRY_DEFAULTS,
    **{name: [] for name in _LISTS},
    **dict.fromkeys(("domain_name", "netflow_collector_ip_address", "netflow_collector_port", *_CREDENTIALS)),
}
"""What stands for each key that is not set."""


class _Profile(NamedTuple):
    """An item of `network`, `telemetry` or `aaa_servers`, with its values by kind of setting."""

    pointer: str
    settings: dict[str, Values]


def parse_settings(found: Declarations, section: JsonObject, sites: Iterable[Site]) -> None:
    """Add entries to `found` for each site's credentials, and for each setting in the profiles that the site names.

    A profile is an item of `network`, `telemetry` or `aaa_servers` in `section`, which is `network_settings`.
    """
    intent = found.intent
    count = len(intent.problems)
    profiles = {profile: _read_profiles(intent, section, profile) for profile in PROFILES}
    named: set[tuple[str, str]] = set()
    if len(intent.problems) > count:
        return
    if "sites" not in found.sections:
        # Without the sites that name them, the settings must not look removed.
        intent.unsupported += (f"/network_settings/{profile}" for profile in PROFILES if profiles[profile])
    for site in sites:
        if names := read_fields(intent, site.node, site.pointer, _CREDENTIALS, children=site.node):
            needs = (site.key, *(Key(*item) for item in names.items()))
            intent.entries.append(Entry(Key(_ASSIGNED.name, site.key.name), site.pointer, names, needs))
        pointer = f"{site.pointer}/network_settings"
        node = read_mapping(intent, site.node, site.pointer, "network_settings")
        for profile, name in (read_fields(intent, node, pointer, _REFERENCES) or {}).items():
            if name not in profiles[profile]:
                message = f"network_settings.{profile} has no item of this name"
                intent.problems.append(IntentProblem(f"{pointer}/{profile}", message))
                continue
            named.add((profile, name))
            for kind, values in profiles[profile][name].settings.items():
                entry = Entry(Key(kind, site.key.name), f"{pointer}/{profile}", values, (site.key,))
                entry.sources = (profiles[profile][name].pointer, site.pointer)
                entry.is_built_in = site.key == ROOT and kind in _KEPT_BY_ROOT
                found.add(entry, _list_servers(values))
    if "sites" in found.sections:
        for profile in PROFILES:
            items = read_items(intent, section, "/network_settings", profile)
            intent.unused += (
                IntentProblem(at, "no site names it") for at, item in items if (profile, str(item["name"])) not in named
            )


def _list_servers(values: JsonObject) -> tuple[Key, ...]:
    """Return the keys of the `system_settings` entries that may define the AAA servers whose addresses `values` has."""
    addresses = (get_str(values, role, key) for role in AAA_ROLES for key in ("primary_ip", "secondary_ip"))
    return tuple(Key(kind, item) for item in addresses if item for kind in ("aaa_server", "ise_server", "ise_trust"))


def _read_profiles(intent: Intent, section: JsonObject, profile: str) -> dict[str, _Profile]:
    """Parse the list `section[profile]`, such as `network`. Return its items by name."""
    tables = {setting.name: setting.table for setting in _SETTINGS if setting.profile == profile}
    fields = {name: field for table in tables.values() for name, field in table.items()}
    fields["name"] = Field("", to_name, required=True)
    roles = AAA_ROLES if "aaa" in tables else {}
    profiles: dict[str, _Profile] = {}
    for pointer, node in read_items(intent, section, "/network_settings", profile):
        values = read_fields(intent, node, pointer, fields, children=roles)
        if values is None:
            continue
        if values["name"] in profiles:
            intent.problems.append(IntentProblem(pointer, f"another item of {profile} has this name"))
        if values.get("catalyst_center_as_network_collector"):
            external = ("netflow_collector_ip_address", "netflow_collector_port")
            mark_unused(intent, node, pointer, external, "catalyst_center_as_network_collector is true")
            values |= dict.fromkeys(external)
        settings = {kind: {n: values[n] for n in table if values.get(n) is not None} for kind, table in tables.items()}
        for role in roles:
            if server := read_fields(
                intent, read_mapping(intent, node, pointer, role), f"{pointer}/{role}", AAA_SERVER
            ):
                if server.get("server_type") == "AAA" and server.pop("pan", None):
                    intent.unused.append(IntentProblem(f"{pointer}/{role}/pan", "only ISE has an administration node"))
                settings["aaa"][role] = server
        profiles[values["name"]] = _Profile(
            pointer, {kind: declared for kind, declared in settings.items() if declared}
        )
    return profiles


def _is_equal(declared: JsonValue, found: JsonValue) -> bool:
    if isinstance(declared, Mapping) and isinstance(found, Mapping):
        return all(key == "shared_secret" or _is_equal(value, found.get(key)) for key, value in declared.items())
    if declared is None:
        return not found
    return {*declared} == {*found} if isinstance(declared, list) and isinstance(found, list) else declared == found


def _select_own_members(settings: Values, site_id: str) -> Values:
    """Return the members of a reply that the site sets, and does not inherit."""
    return {key: item for key, item in settings.items() if item and item.get("inheritedSiteId") in (None, "", site_id)}


def _build_unset_member(setting: Key) -> JsonObject | None:
    """Return a null, which makes a site inherit again. The root has no parent, so it gets an empty value."""
    return {} if setting.name == ROOT.name else None


@dataclass(frozen=True, kw_only=True, eq=False)
class _SettingType(Handler):
    """Handles one network setting of a site, such as DNS. `table` maps its keys to Terraform provider attributes.

    Attributes:
        profile: the list of `network_settings` that has its keys.
        is_kept_by_root: the site Global always has a value.
    """

    section: str = "network_settings"
    pace: Literal["parallel", "serial", "staged"] = "serial"
    profile: str = "network"
    table: FieldTable
    is_kept_by_root: bool = False
    part_of: tuple[str, ...] = (SITE,)

    def _build_kind_options(self) -> dict[str, Any]:
        clearable = self._list_clearable()
        return {
            "write_only": frozenset({"shared_secret"}),
            "unordered": _LISTS,
            "placed_by": "sites",
            "clearable": clearable,
            "is_shared": bool(clearable),
        }

    def _list_clearable(self) -> dict[tuple[str, ...], JsonValue]:
        # A setting with one key leaves the data as a whole.
        return {(name,): _UNSET[name] for name in self.table} if len(self.table) > 1 else {}

    async def _fetch(self, api: ControllerApi, site_id: str) -> Values:
        path = format_endpoint(self.resource, site_id)
        response = (await api.get(path, {"_inherited": "true"})).json_object().get("response")
        if not isinstance(response, Mapping):
            raise ControllerError("ReplyInvalid", f"the reply to GET {path} has no settings")
        return dict(response)

    async def observe(self, reading: ControllerReading) -> None:
        scope = reading.scope

        async def fetch(site: Key) -> None:
            key = Key(self.name, site.name)
            site_id = reading.observed[site].id
            entry = scope.entries.get(key)
            settings = await self._fetch(reading.api, site_id)
            current = self._decode(reading, settings, entry.values if entry else {}, site_id)
            own = _select_own_members(settings, site_id)
            is_set = bool(own) or (self.is_kept_by_root and site == ROOT)
            managed = scope.get_managed_values(key)
            if entry and own:
                is_set = self._sets_any(reading, own, entry.values, site_id)
            elif own and managed is not None and self.kind.is_shared:
                values = self._decode(reading, own, {}, site_id).values
                current.raw = await self._plan_removal(reading, site, values, {name[1:] for name in managed})
                is_set = current.raw != {}
            if is_set or (entry and _is_equal(entry.values, current.values)):
                reading.observed[key] = replace(current, needs=(site, *current.needs, *_list_servers(current.values)))
            # What a checkpoint keeps would not tell which credentials the site uses.
            if entry and scope.on_read is not None and not self.reads:
                await scope.on_read(key, reading.observed.get(key))

        sites = [entry.needs[0] for entry in reading.list_entries(self.name) if entry.key not in scope.finished]
        if self.name in scope.owned_kinds:
            for site, _ in reading.list_objects(SITE):
                if (key := Key(self.name, site.name)) not in scope.entries and scope.is_owned(key):
                    sites.append(site)
        await map_bounded(fetch, (site for site in sites if site in reading.observed), width=READERS)

    def _sets_any(self, reading: ControllerReading, own: Values, names: Collection[str], site_id: str) -> bool:
        """Return True if the members `own`, which a site does not inherit, hold one of the keys `names`."""
        return True

    async def _plan_removal(
        self, reading: ControllerReading, site: Key, own: JsonObject, managed: Collection[str]
    ) -> Values | None:
        """Return the values that take the `managed` keys out of a site's `own` values; None if nothing else is there.

        A site inherits a setting only as a whole. So beside a value of others, the managed keys get the parent's values.
        """
        inherited: JsonObject = {}
        for parent in reading.observed[site].needs:
            parent_id = reading.observed[parent].id
            inherited = self._decode(reading, await self._fetch(reading.api, parent_id), {}, parent_id).values

        # The request that added the setting has repeated what the site inherited.
        key = Key(self.name, site.name)
        others = (name for name in own if name not in managed and not reading.scope.is_copied(key, name, own[name]))
        if all(own[name] in ("", _UNSET[name], inherited.get(name)) for name in others):
            return None
        wanted = {name: inherited.get(name, _UNSET[name]) for name in managed}
        return {name: value for name, value in wanted.items() if not _is_equal(value, own.get(name, _UNSET[name]))}

    def _decode(self, reading: ControllerReading, settings: Values, declared: JsonObject, site_id: str) -> Observed:
        attributes = decode_body(self.resource, {"response": settings})
        if collector := attributes.get("netflow_collector"):
            attributes["is_builtin"] = collector == "Builtin"
        if attributes.get("type") == "Builtin":
            attributes["message"] = None
        return Observed("", decode_members(attributes, self.table, declared))

    async def build_request(
        self, api: ControllerApi, operation: EntryOperation, observed: Mapping[Key, Observed]
    ) -> Request:
        site_id = get_id(observed, SITE, operation.key.name)
        removal = observed[operation.key].raw if operation.change == "Delete" else {}
        if removal is None:
            members = sorted({item.path.partition(".")[0] for item in self.resource.attributes if item.path})
            body: Any = {member: _build_unset_member(operation.key) for member in members}
        else:
            settings = await self._fetch(api, site_id)
            body = self._encode(replace(operation, values=removal or operation.values), settings, observed, site_id)
            own = _select_own_members(settings, site_id)
            keep_other_settings(self.resource, body, own)
        return Request("PUT", format_endpoint(self.resource, site_id), body)

    def _encode(
        self, operation: EntryOperation, settings: Values, observed: Mapping[Key, Observed], site_id: str
    ) -> Any:
        """Return the body of the PUT that writes the setting. `settings` are the site's current effective values.

        The request replaces the setting, so the body repeats those that are not declared.
        """
        present = decode_body(self.resource, {"response": settings})
        present["is_builtin"] = present.get("netflow_collector") in (None, "Builtin")
        attributes = encode_members(TELEMETRY_DEFAULTS, self.table)
        attributes |= {key: value for key, value in present.items() if value is not None}
        attributes |= encode_members(operation.values, self.table) | {"type": "Custom"}
        attributes["netflow_collector"] = "Builtin" if attributes["is_builtin"] else "TelemetryBrokerOrUDPDirector"
        if attributes["is_builtin"]:
            attributes |= {"netflow_collector_ip_address": None, "netflow_collector_port": None}
        return encode_body(self.resource, attributes)


def _select_server(attributes: Values, role: str) -> Values:
    prefix = AAA_ROLES[role]
    return {key.removeprefix(prefix): value for key, value in attributes.items() if key.startswith(prefix)}


@dataclass(frozen=True, kw_only=True, eq=False)
class _SplitSettingType(_SettingType):
    """Handles a setting whose keys a site sets or inherits one by one. A key that is cleared is inherited again."""

    def _sets_any(self, reading: ControllerReading, own: Values, names: Collection[str], site_id: str) -> bool:
        values = self._decode(reading, own, {}, site_id).values
        return any(values.get(name) for name in names)

    async def _plan_removal(
        self, reading: ControllerReading, site: Key, own: JsonObject, managed: Collection[str]
    ) -> Values | None:
        return {name: None for name in managed if own.get(name)}

    def _clear_members(self, body: Any, operation: EntryOperation, prefixes: Mapping[str, str]) -> Any:
        """Return `body` with each member unset whose key is cleared. `prefixes` has the start of its attributes."""
        cleared = tuple(prefixes[name] for name, value in operation.values.items() if value is None)
        paths = (item.path for item in self.resource.attributes if item.path and item.name.startswith(cleared))
        return {**(body or {}), **{path.partition(".")[0]: _build_unset_member(operation.key) for path in paths}}


@dataclass(frozen=True, kw_only=True, eq=False)
class _AaaType(_SplitSettingType):
    def _list_clearable(self) -> dict[tuple[str, ...], JsonValue]:
        return dict.fromkeys(path for role in AAA_ROLES for path in ((role,), (role, "secondary_ip")))

    def _decode(self, reading: ControllerReading, settings: Values, declared: JsonObject, site_id: str) -> Observed:
        effective = decode_body(self.resource, {"response": settings})
        own = decode_body(self.resource, {"response": _select_own_members(settings, site_id)})
        values: Values = {}
        for role in AAA_ROLES:
            attributes = own if declared.get(role, {}) is None else effective
            values[role] = decode_members(_select_server(attributes, role), AAA_SERVER, get_object(declared, role))
        # While clients have a server too, TACACS for the network reads back as RADIUS:
        # https://github.com/CiscoDevNet/terraform-provider-catalystcenter/pull/266
        is_unreliable = (
            values["network_aaa"].get("protocol") == "RADIUS" and "protocol" in values["client_and_endpoint_aaa"]
        )
        if is_unreliable and get_str(declared, "network_aaa", "protocol") == "TACACS":
            values["network_aaa"]["protocol"] = "TACACS"
            return Observed("", values, hidden=(("network_aaa", "protocol"),))
        return Observed("", values)

    def _encode(
        self, operation: EntryOperation, settings: Values, observed: Mapping[Key, Observed], site_id: str
    ) -> Any:
        present = decode_body(self.resource, {"response": settings})
        attributes = Values()
        own = decode_body(self.resource, {"response": _select_own_members(settings, site_id)})
        for role, prefix in AAA_ROLES.items():
            if operation.values.get(role):
                declared = encode_members(get_object(operation.values, role), AAA_SERVER)
                server = _select_server(present, role) | declared
                server["pan"] = (
                    (server["pan"] or server["primary_server_ip"]) if server["server_type"] == "ISE" else None
                )
                attributes |= {prefix + key: value for key, value in server.items()}
            elif role not in operation.values and any(_select_server(own, role).values()):
                # Its secret cannot be read, so a request could not repeat it.
                fix = (
                    "remove this config's on the controller" if operation.change == "Delete" else "declare that one too"
                )
                raise ControllerError("RequestRefused", f"the site also has a server for {role}; {fix}")
        return self._clear_members(encode_body(self.resource, attributes), operation, AAA_ROLES)


@dataclass(frozen=True, kw_only=True, eq=False)
class _CredentialsType(_SplitSettingType):
    """Handles the assignment of device credentials to a site.

    Cisco's Terraform provider reads it from an internal API. The documented reply, which is used here, has the
    request's shape.
    """

    def _decode(self, reading: ControllerReading, settings: Values, declared: JsonObject, site_id: str) -> Observed:
        def find_names(members: Values) -> Values:
            ids = decode_body(self.resource, members, is_request=True)
            return {key: reading.find_name(key, ids[row.member]) for key, row in self.table.items() if ids[row.member]}

        own = find_names(_select_own_members(settings, site_id))
        inherited = {key: name for key, name in find_names(settings).items() if declared.get(key, name) is not None}
        return Observed("", inherited | own, tuple(Key(*item) for item in own.items()))

    def _encode(
        self, operation: EntryOperation, settings: Values, observed: Mapping[Key, Observed], site_id: str
    ) -> Any:
        slots = {key: row.member for key, row in self.table.items()}
        ids = {slots[key]: get_id(observed, key, str(name)) for key, name in operation.values.items() if name}
        body = encode_body(self.resource, ids)
        if operation.key.name == ROOT.name:
            # The root refuses a request that omits one of the six.
            body = encode_body(self.resource, decode_body(self.resource, settings, is_request=True) | ids)
            body = json.loads(self.resource.options["delete_body"]) | body
        return self._clear_members(body, operation, slots)


_SETTINGS: Final = (
    _SettingType(name="dns", source="dns_settings", table=_DNS),
    _SettingType(name="dhcp", source="dhcp_settings", table={"dhcp_servers": Field("servers", _HOSTS)}),
    _SettingType(name="ntp", source="ntp_settings", table={"ntp_servers": Field("servers", _HOSTS)}),
    _SettingType(
        name="timezone",
        source="timezone_settings",
        table={"timezone": Field("identifier", to_name)},
        is_kept_by_root=True,
    ),
    _SettingType(
        name="banner", source="banner_settings", table={"banner": Field("message", _to_banner)}, is_kept_by_root=True
    ),
    _SettingType(
        name="telemetry",
        source="telemetry_settings",
        profile="telemetry",
        table=_TELEMETRY,
        is_kept_by_root=True,
        is_pushed=True,
    ),
    _AaaType(name="aaa", source="aaa_settings", profile="aaa_servers", table={}),
)
_KEPT_BY_ROOT: Final = frozenset(setting.name for setting in _SETTINGS if setting.is_kept_by_root)
_ASSIGNED: Final = _CredentialsType(
    name="site_credentials", source="assign_credentials", table=_CREDENTIALS, reads=credentials.NAMES
)
HANDLERS: Final = (*_SETTINGS, _ASSIGNED)
