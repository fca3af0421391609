"""Writes the facts of the adapter: python -m tools.network_controllers.catalyst_center PROVIDER_CHECKOUT."""

import sys
from pathlib import Path
from typing import Final

from tools.network_controllers.facts_file import ADAPTERS, write_resources
from tools.network_controllers.provider import build_name, load_definition, read_resource

NAMES: Final = (
    "aaa_settings",
    "anycast_gateway",
    "ap_profile",
    "assign_credentials",
    "assign_device_to_site",
    "assign_devices_to_tag",
    "assign_managed_ap_locations",
    "assign_templates_to_tag",
    "authentication_policy_server",
    "banner_settings",
    "credentials_cli",
    "credentials_https_read",
    "credentials_https_write",
    "credentials_snmpv2_read",
    "credentials_snmpv2_write",
    "credentials_snmpv3",
    "deploy_template",
    "device_role",
    "dhcp_settings",
    "dns_settings",
    "dot11be_profile",
    "extranet_policy",
    "fabric_device",
    "fabric_l2_handoff",
    "fabric_l2_virtual_network",
    "fabric_l3_handoff_ip_transit",
    "fabric_l3_handoff_sda_transit",
    "fabric_l3_virtual_network",
    "fabric_port_assignments",
    "fabric_port_channel",
    "fabric_site",
    "fabric_vlan_to_ssid",
    "fabric_zone",
    "integrate_ise",
    "lan_automation",
    "network_profile",
    "network_profile_for_sites_assignments",
    "ntp_settings",
    "power_profile",
    "project",
    "provision_device",
    "tag",
    "telemetry_settings",
    "template",
    "template_version",
    "timezone_settings",
    "transit_network",
    "update_authentication_profile",
    "wireless_device_provision",
    "wireless_interface",
    "wireless_profile",
    "wireless_rf_profile",
    "wireless_ssid",
)
"""The resource types that the adapter uses."""


def main(provider: Path) -> None:
    found = {build_name(item["name"]): item for item in map(load_definition, provider.glob("gen/definitions/*.yaml"))}
    resources = {name: read_resource(found[name]) for name in NAMES}
    write_resources(
        ADAPTERS / "catalyst_center/resources.json", provider, "terraform-provider-catalystcenter", resources
    )


if __name__ == "__main__":
    main(Path(sys.argv[1]))
