"""The credentials with which Catalyst Center logs in to devices. `settings.py` assigns them to sites."""

from dataclasses import dataclass
from typing import Any, Final

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.network_controllers.adapters.catalyst_center.handler import ControllerReading, Declarations
from gitops_ctl.network_controllers.adapters.catalyst_center.objects import ObjectType
from gitops_ctl.network_controllers.adapters.catalyst_center.rows import build_rows
from gitops_ctl.network_controllers.adapters.definitions.codec import get_member
from gitops_ctl.network_controllers.adapters.fields import read_fields, read_mapping


@dataclass(frozen=True, kw_only=True, eq=False)
class _CredentialType(ObjectType):
    async def _list_items(self, reading: ControllerReading) -> list[Any]:
        reply = await reading.fetch(self.resource.endpoint)
        return get_member({"response": {**reply["response"]}}, self.resource.options["id_from_query_path"]) or []


def _build_type(name: str, keys: str, **defaults: str | int) -> ObjectType:
    rows = build_rows(f"name=description {keys}")
    return _CredentialType(
        name=f"{name}_credentials",
        section="network_settings",
        source=f"credentials_{name}",
        keys=rows,
        defaults=defaults,
        read_only=("credentialType",),
    )


HANDLERS: Final = (
    _build_type("cli", "username password enable=enable_password"),
    _build_type("https_read", "username password port", port=443),
    _build_type("https_write", "username password port", port=443),
    _build_type("snmpv2_read", "read_community"),
    _build_type("snmpv2_write", "write_community"),
    _build_type(
        "snmpv3",
        "username snmp_mode auth_type auth_password privacy_type privacy_password",
        auth_type="SHA",
        privacy_type="AES128",
    ),
)
NAMES: Final = tuple(handler.name for handler in HANDLERS)
"""The keys of the lists, the entry kinds, and the keys with which a site names a credential."""


def parse_credentials(found: Declarations, section: JsonObject) -> None:
    """Add an entry to `found` for each credential in `network_settings.device_credentials`."""
    pointer = "/network_settings/device_credentials"
    node = read_mapping(found.intent, section, "/network_settings", "device_credentials")
    read_fields(found.intent, node, pointer, {}, children=NAMES)
    for handler in HANDLERS:
        handler.declare_items(found, node, pointer, handler.name)
