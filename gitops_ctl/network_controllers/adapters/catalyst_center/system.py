"""The section `system_settings`: the servers for authentication and policy."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any, Final

from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object
from gitops_ctl.network_controllers.adapters.api import ControllerApi, Request
from gitops_ctl.network_controllers.adapters.catalyst_center.handler import ControllerReading, Declarations, Handler
from gitops_ctl.network_controllers.adapters.catalyst_center.objects import ObjectType, format_endpoint
from gitops_ctl.network_controllers.adapters.catalyst_center.rows import AttributeRow, build_rows
from gitops_ctl.network_controllers.adapters.definitions.codec import encode_body
from gitops_ctl.network_controllers.adapters.definitions.model import Attributes, ProviderAttribute
from gitops_ctl.network_controllers.adapters.fields import Values, read_fields, read_items, read_mapping
from gitops_ctl.network_controllers.adapters.model import Entry, EntryOperation, IntentProblem, Key, Observed

_SECTION: Final = "system_settings"
_SERVERS: Final = "authentication_and_policy_servers"
_WRAP: Final = "protocols.radius.enable_key_wrap"


@dataclass(frozen=True, kw_only=True, eq=False)
class _ServerType(ObjectType):
    is_ise: bool = False

    async def _list_items(self, reading: ControllerReading) -> list[Any]:
        items = (await reading.fetch(self.resource.endpoint))["response"]
        return [item for item in items if bool(item.get("isIseEnabled") or item.get("iseEnabled")) == self.is_ise]

    def _decode(self, item: Values) -> Attributes:
        return super()._decode(item) | {"user_name": (item.get("ciscoIseDtos") or [{}])[0].get("userName")}

    def _build_attributes(self, operation: EntryOperation, observed: Mapping[Key, Observed]) -> Attributes:
        attributes = super()._build_attributes(operation, observed)
        attributes["role"] = attributes["role"] or "primary"
        if attributes.get("encryption_key"):
            attributes["encryption_scheme"] = "KEYWRAP"
        if self.is_ise:
            node = {key: attributes[key] for key in ("user_name", "password", "fqdn", "ip_address")}
            attributes |= {"is_ise_enabled": True, "cisco_ise_dtos": [node | {"subscriber_name": node["ip_address"]}]}
        return attributes


@dataclass(frozen=True, kw_only=True, eq=False)
class _IntegrationType(Handler):
    """Handles the acceptance of an ISE server's certificate, after which the server becomes active."""

    def _build_kind_options(self) -> dict[str, Any]:
        return {"changes": frozenset({"Add"})}

    async def observe(self, reading: ControllerReading) -> None:
        for key, server in reading.list_objects("ise_server"):
            states = {node.get("trustState") for node in server.raw.get("ciscoIseDtos") or ()}
            if "TRUSTED" in states or server.raw.get("state") == "ACTIVE":
                reading.add(Key(self.name, key.name), Observed(server.id, EMPTY))

    async def build_request(
        self, api: ControllerApi, operation: EntryOperation, observed: Mapping[Key, Observed]
    ) -> Request:
        path = format_endpoint(self.resource, observed[operation.needs[0]].id)
        return Request("PUT", path, encode_body(self.resource, {}))


_ROWS: Final = build_rows(
    "ip_address protocol retries timeout=timeout_seconds shared_secret protocols.tacacs.port=port"
    " protocols.radius.authentication_port=authentication_port protocols.radius.accounting_port=accounting_port"
    f" {_WRAP}.encryption_key=encryption_key {_WRAP}.message_key=message_key"
)
_COMMON: Final[Values] = {
    "section": _SECTION,
    "source": "authentication_policy_server",
    "identity": ("ip_address",),
    "id_member": "instanceUuid",
    "pace": "serial",
    "read_only": ("state", "iseEnabled", "rbacUuid", "multiDnacEnabled", "trustState", "failureReason", "role", "type"),
}
_AAA: Final = _ServerType(name="aaa_server", keys=_ROWS, **_COMMON)
_ISE: Final = _ServerType(
    name="ise_server",
    keys=_ROWS
    | build_rows(
        "pxgrid_enabled use_catc_cert_for_pxgrid=use_dnac_cert_for_pxgrid",
        username=AttributeRow(facts=ProviderAttribute("user_name", flags=("required",))),
        **{
            key: AttributeRow(facts=ProviderAttribute(key, flags=("required", "write_only")))
            for key in ("password", "fqdn")
        },
    ),
    is_ise=True,
    **_COMMON,
)
INTEGRATION: Final = _IntegrationType(name="ise_trust", section=_SECTION, source="integrate_ise", reads=(_ISE.name,))
HANDLERS: Final = (_AAA, _ISE, INTEGRATION)


def parse_system_settings(found: Declarations) -> None:
    """Add the entries for the AAA and ISE servers in the section `system_settings` to `found`."""
    intent = found.intent
    pointer = f"/{_SECTION}/{_SERVERS}"
    section = read_mapping(intent, found.sections, "", _SECTION)
    read_fields(intent, section, f"/{_SECTION}", {}, children=(_SERVERS,))
    servers = read_mapping(intent, section, f"/{_SECTION}", _SERVERS)
    read_fields(intent, servers, pointer, {}, children=("aaa", "ise"))
    for here, node in read_items(intent, servers, pointer, "aaa"):
        _parse_server(found, _AAA, node, here)
    node = read_mapping(intent, servers, pointer, "ise")
    if node and (ise := _parse_server(found, _ISE, node, f"{pointer}/ise")):
        found.add(Entry(Key(INTEGRATION.name, ise.key.name), ise.pointer, EMPTY, (ise.key,)))


def _parse_server(found: Declarations, handler: ObjectType, node: JsonObject, pointer: str) -> Entry | None:
    protocol = "_".join(name.upper() for name in ("radius", "tacacs") if name in get_object(node, "protocols"))
    if not protocol:
        found.intent.problems.append(IntentProblem(pointer, "protocols must have radius, tacacs or both"))
    values = protocol and handler.read(found, node, pointer, {"protocol": protocol})
    return handler.declare(found, values, pointer) if values else None
