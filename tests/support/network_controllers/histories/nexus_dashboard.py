"""Random edits of the data for a Nexus Dashboard."""

import copy
import json
from dataclasses import replace

from tests.support.network_controllers import nexus_dashboard
from tests.support.network_controllers.histories.base import History
from tests.support.network_controllers.other_settings import nexus_dashboard as fabric_settings


class FabricHistory(History):
    """The other team has a network on the same switch. Each port is an access port."""

    pushes = ("vrf_deployment", "network_deployment")
    _PORTS = ("Ethernet1/1", "Ethernet1/2", "Ethernet1/3")

    def __init__(self, random):
        super().__init__(random)
        networks = [
            {"name": name, "vrf_name": "blue", "net_id": 30000 + at, "vlan_id": 2300 + at, "network_attach_group": name}
            for at, name in enumerate(("web", "db"))
        ]
        overlay = {
            "vrfs": [{"name": "blue", "vrf_id": 50000, "vlan_id": 2000, "vrf_attach_group": "border"}],
            "vrf_attach_groups": [{"name": "border", "switches": [{"hostname": "leaf-3"}]}],
            "networks": networks,
            "network_attach_groups": [
                {"name": name, "switches": [{"hostname": "leaf-3", "ports": [port]}]}
                for name, port in zip(("web", "db"), self._PORTS, strict=False)
            ],
        }
        self.case = replace(
            fabric_settings.load_cases()[0], sections={**nexus_dashboard.build_sections(), "overlay": overlay}
        )

    def add_other_team(self, simulator):
        east = simulator.configuration.get_fabric("east")
        east.interfaces += [
            {"policy": "int_access_host", "serialNumber": "EAST3", "ifName": port, "nvPairs": {}}
            for port in self._PORTS
        ]
        record = copy.deepcopy(east.definitions["network", "web"])
        east.definitions["network", "theirs"] = {**record, "networkName": "theirs", "networkId": 30900}
        attachment = copy.deepcopy(east.attachments["network", "web", "EAST3"])
        east.attachments["network", "theirs", "EAST3"] = replace(attachment, vlan=2900, ports=["Ethernet1/20"])

    def edit(self, sections):
        overlay = sections["overlay"]
        network = self.random.choice(overlay["networks"])
        choice = self.random.randrange(6)
        if choice == 0:
            self.toggle(overlay["vrfs"][0], "vrf_description", "text-{}")
        elif choice == 1:
            self.toggle(overlay["vrf_attach_groups"][0]["switches"][0], "loopback_ipv4", "203.0.113.{}")
        elif choice == 2:
            self.toggle(network, "dhcp_servers", "192.0.2.{}", lambda value: [{"ip_address": value, "vrf": "blue"}])
        elif choice == 3:
            self.toggle(network, "int_desc", "text-{}")
        else:
            owners = {port: self.random.randrange(3) for port in self._PORTS}
            for at, group in enumerate(overlay["network_attach_groups"]):
                group["switches"][0]["ports"] = [port for port in self._PORTS if owners[port] == at]

    def rename(self, sections):
        """The VRF cannot be renamed, because it would need its own VNI."""
        overlay = sections["overlay"]
        renamed = self.random.choice([*overlay["networks"], *overlay["vrfs"]])
        renamed["name"] = self.create_name()
        for network in overlay["networks"]:
            network["vrf_name"] = overlay["vrfs"][0]["name"]
        return "net_id" in renamed

    def read_objects(self, simulator):
        east = simulator.configuration.get_fabric("east")
        objects = {f"{kind} east/{name}": record for (kind, name), record in east.definitions.items()}
        for (kind, name, serial), item in east.attachments.items():
            if item.state != "NA":
                loopback = json.loads(item.details["instanceValues"] or "{}").get("loopbackIpAddress") or None
                objects[f"{kind}_attachment east/{name}/leaf-{serial[-1]}"] = [
                    item.state,
                    item.vlan,
                    item.ports,
                    loopback,
                ]
        return objects

    def list_pushed(self, simulator):
        pushed = [f"{kind}_deployment east/{name}/" for kind, name, *_ in simulator.configuration.deployments]
        simulator.configuration.deployments.clear()
        return pushed


HISTORY = FabricHistory
