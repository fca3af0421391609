"""The example network: one distribution switch and four access switches, as if configured by hand."""

from typing import Any, Final

from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.drivers.model import TransactionMode
from gitops_ctl.lab.devices.state import LabSwitch
from gitops_ctl.lab.simulators.iosxe.passwords import hash_secret
from gitops_ctl.workflows.twins.cabling.records import Cable
from gitops_ctl.workflows.twins.seed import render_seed

EXAMPLE_PASSWORD: Final = "lab-password"  # noqa: S105 - of simulated switches on the loopback address
EXAMPLE_CABLES: Final[tuple[Cable, ...]] = tuple(
    ("dist-1", f"TenGigabitEthernet1/0/{floor}", f"access-{floor}", "TenGigabitEthernet1/1/1") for floor in range(1, 5)
)
EXAMPLE_VERSION: Final = "17.15.04.0.6839.1754000000"
"""The version of the example image. It is newer than that of each switch."""
_MANAGEMENT_VLAN: Final = 99
_RELEASES: Final = {
    "dist-1": "17.15",
    "access-1": "17.15",
    "access-2": "17.15",
    "access-3": "17.12",
    "access-4": "17.12",
}
_WITHOUT_CANDIDATE: Final = "access-4"


def build_example_switches() -> tuple[LabSwitch, ...]:
    """Return the five switches of the example lab. They run two releases, and the last has no candidate datastore."""
    switches = []
    for number, (name, release) in enumerate(_RELEASES.items()):
        address = f"192.0.2.{10 + number}"
        native = render_seed(_build_configuration(name, number, address), Profile(release, "C9000"))
        management = (str(_MANAGEMENT_VLAN), address)
        mode = TransactionMode.WRITABLE_RUNNING if name == _WITHOUT_CANDIDATE else TransactionMode.CONFIRMED_COMMIT
        switches.append(LabSwitch(name, f"LAB0000000{number + 1}", release, "C9000", mode, native, management))
    return tuple(switches)


def _build_configuration(name: str, number: int, address: str) -> dict[str, Any]:
    vlans = {10: "users", 20: "voice", _MANAGEMENT_VLAN: "management"}
    permit = {"sequence": 10, "action": "permit", "prefix": "192.0.2.0", "prefix_mask": "0.0.0.255"}
    access_class = {"direction": "in", "access_list": "MANAGEMENT", "vrf_also": True}
    secret = hash_secret(EXAMPLE_PASSWORD, f"lab.admin.{number:04}")
    admin = {"name": "admin", "privilege": 15, "secret_encryption": "9", "secret": secret}
    configuration: dict[str, Any] = {
        "system": {
            "hostname": name,
            "ip_domain_name": "example.net",
            "ip_default_gateway": "192.0.2.254",
            "ip_scp_server_enable": True,
            "enable_secret_type": "9",
            "enable_secret": f"$9$lab.enable.{number}$NotTheHashOfAnyPassword",
        },
        "aaa": {"usernames": [admin]},
        "vlan": {"vlans": [{"id": vlan, "name": label} for vlan, label in vlans.items()]},
        "interfaces": {
            "ethernets": _build_access_ports(number) if number else _build_downlinks(),
            "vlans": [{"id": _MANAGEMENT_VLAN, "ipv4": {"address": address, "address_mask": "255.255.255.0"}}],
        },
        "access_lists": {"standard": [{"name": "MANAGEMENT", "entries": [permit]}]},
        "line": {
            "vtys": [{"number_from": 0, "number_to": 4, "transport_input": ["ssh"], "access_classes": [access_class]}]
        },
        "ntp": {"servers": [{"ip": "192.0.2.123"}]},
        "snmp_server": {
            "contact": "noc@example.net",
            "location": f"floor {number}" if number else "server room",
            "snmp_communities": [{"name": "lab-community", "permission": "ro"}],
        },
    }
    if number:
        configuration["spanning_tree"] = {"portfast_bpduguard_default": True}
    return configuration


def _build_trunk(port: str, peer: str) -> dict[str, Any]:
    switchport = {"mode": "trunk", "trunk_allowed_vlans": {"vlans": {"ids": [10, 20, _MANAGEMENT_VLAN]}}}
    return {"type": "TenGigabitEthernet", "id": port, "description": f"to {peer}", "switchport": switchport}


def _build_downlinks() -> list[dict[str, Any]]:
    return [_build_trunk(f"1/0/{number}", f"access-{number}") for number in range(1, 5)]


def _build_access_ports(floor: int) -> list[dict[str, Any]]:
    desks: list[dict[str, Any]] = [
        {
            "type": "GigabitEthernet",
            "id": f"1/0/{port}",
            "description": f"desk {floor}.{port}",
            "switchport": {"mode": "access", "access_vlan": 10, "voice_vlan": 20},
            "spanning_tree": {"portfast": True},
        }
        for port in range(1, 4)
    ]
    spare = {"type": "GigabitEthernet", "id": "1/0/4", "description": "spare", "shutdown": True}
    return [*desks, spare, _build_trunk("1/1/1", "dist-1")]
