"""For two random configurations, the commands of `nac diff -o cli`, applied to the first, give the second."""

import random

import pytest

from gitops_ctl.devices.drivers.iosxe.config.lookup.data import find_error, format_commands
from gitops_ctl.devices.drivers.iosxe.config.profile import IOS_XE, TABLES
from gitops_ctl.devices.drivers.iosxe.config.tickets.apply import apply_ticket, read_ticket
from gitops_ctl.devices.drivers.iosxe.config.tickets.explain import look_up_commands
from gitops_ctl.devices.drivers.iosxe.config.tickets.secret_names import SecretNames
from gitops_ctl.devices.yang.data.diff import diff_data
from gitops_ctl.devices.yang.data.tree import build_data_tree

HOSTS = ("192.0.2.1", "192.0.2.2", "192.0.2.3")
MASK = "255.255.255.0"
PLAIN_FLAGS = ("shutdown", "nonegotiate", "portfast", "bpduguard", "snooping")
SAME_AS_MISSING = {("all", "true"), ("enable", "true"), *((flag, "false") for flag in PLAIN_FLAGS)}


class RandomData(random.Random):
    """Draws from few values, so that two configurations share entries and differ inside them."""

    def some(self, items):
        return [item for item in items if self.random() < 0.6]

    def keys(self, **choices):
        return {key: self.choice(values) for key, values in self.some(choices.items())}

    def vlans(self):
        return ",".join(self.some(["10", "20-25", "26", "100-199"]) or ["30"])

    def port(self, number):
        access = {"mode": "access", **self.keys(access_vlan=[10, 20], voice_vlan=[30], nonegotiate=[True])}
        allowed = [{"vlans": self.vlans()}, {"vlans": self.vlans()}, {"none": True}]
        trunk = {"mode": "trunk", **self.keys(trunk_allowed_vlans=allowed, trunk_native_vlan_id=[10, 99])}
        switched = self.keys(
            switchport=[access, trunk],
            spanning_tree=[{"portfast": True}, {"portfast": True, "bpduguard": True}, {"guard": "root"}],
        )
        routed = {"switchport": {"enable": False}, **self.addresses(number)}
        common = self.keys(description=["desk", "to core #1"], shutdown=[True], mtu=[1600, 9000], cdp=[True, False])
        return {"type": "GigabitEthernet", "id": f"1/0/{number}", **common, **self.choice([switched] * 3 + [routed])}

    def addresses(self, number):
        ipv4 = {"address": f"10.0.{number}.{self.randint(1, 2)}", "address_mask": MASK}
        ipv4 |= self.keys(access_group_in=["A", "B"], redirects=[True, False])
        ipv4["helper_addresses"] = [{"address": host} for host in self.some(HOSTS)]
        ipv4["secondary_addresses"] = self.some([{"address": f"10.1.{number}.1", "address_mask": MASK}])
        return {"ipv4": ipv4, **self.keys(vrf_forwarding=["RED", "BLUE"])}

    def acl(self, name):
        entries = []
        for sequence in self.some((10, 20, 30)):
            destination = {"any": True, "port_type": "equal", "port": sequence * 100 + self.randint(1, 2)}
            entry = {"sequence": sequence, "action": self.choice(["permit", "deny"]), "protocol": "tcp"}
            entry |= {"source": self.choice([{"any": True}, {"host": HOSTS[0]}]), "destination": destination}
            entries.append(entry | self.keys(log=[True], remark=["one", "two"]))
        return {"name": name, "entries": entries}

    def routing(self):
        ospf = {"id": 1, **self.keys(router_id=HOSTS)}
        ports = [{"interface_type": "Vlan", "interface_id": number} for number in self.some((10, 20))]
        default = {"passive_interface_default": True, "non_passive_interfaces": ports}
        ospf |= self.choice([default, {"passive_interfaces": ports}])
        ospf["networks"] = [{"ip": ip, "wildcard": "0.0.0.0", "area": self.randint(0, 1)} for ip in self.some(HOSTS)]

        neighbors = [
            {"ip": ip, "remote_as": self.randint(2, 3), **self.keys(description=["a", "b"])} for ip in self.some(HOSTS)
        ]
        hops = [{"ip": ip, **self.keys(distance=[5, 9], name=["a"])} for ip in self.some(HOSTS) or HOSTS[:1]]
        return self.keys(
            ospf_processes=[[ospf]],
            bgp=[{"as_number": 1, "neighbors": neighbors}],
            static_routes=[[{"prefix": "10.9.0.0", "mask": MASK, "next_hops": hops}]],
        )

    def configuration(self):
        users = [{"name": name, "privilege": self.choice([5, 15])} for name in self.some("ab")]
        prefixes = [{"seq": seq, "action": "permit", "prefix": f"10.{seq}.0.0/16"} for seq in self.some((5, 10)) or [5]]
        maps = [
            {
                "seq": seq,
                "operation": self.choice(["permit", "deny"]),
                **self.keys(match=[{"tags": [1]}, {"tags": [2]}]),
            }
            for seq in self.some((10, 20)) or [10]
        ]
        return {
            "system": self.keys(hostname=["a", "b"], ip_routing=[True, False], ip_name_servers=[[*HOSTS], [HOSTS[1]]]),
            "banner": self.keys(motd=["No entry", "No entry\n! really"]),
            "aaa": {"usernames": users},
            "vrfs": [{"name": name, "address_family_ipv4": {"enable": True}} for name in ("RED", "BLUE")],
            "vlan": {"vlans": [{"id": vlan, **self.keys(name=["a", "b"])} for vlan in self.some((10, 20, 30))]},
            "dhcp": self.keys(snooping=[True], snooping_vlans=[self.vlans()]),
            "interfaces": {
                "ethernets": [self.port(number) for number in (1, 2, 3)],
                "vlans": [{"id": vlan, **self.addresses(vlan)} for vlan in self.some((10, 20))],
            },
            "access_lists": {"extended": [self.acl(name) for name in self.some("AB")]},
            "prefix_lists": self.some([{"name": "P", "seqs": prefixes}]),
            "route_maps": self.some([{"name": "M", "entries": maps}]),
            "routing": self.routing(),
            "ntp": {"servers": [{"ip": ip, **self.keys(prefer=[True])} for ip in self.some(HOSTS)]},
            "logging": {**self.keys(buffered_size=[4096, 8192], buffered_severity=["warnings"])},
            "snmp_server": self.keys(location=["rack 1", "rack 2"]),
            "line": {"vtys": [{"number_from": 0, "number_to": 4, "length": 9, **self.keys(transport_input=[["ssh"]])}]},
        }


def list_values(configuration):
    """Return the values and entries of the data. Two spellings that have the same command count as equal."""
    nodes = (node for node in build_data_tree(TABLES, configuration).walk() if node.kind != "mapping")
    return {node.key: node.items for node in nodes if (node.name, *node.items) not in SAME_AS_MISSING}


@pytest.mark.parametrize(
    "seeds", [pytest.param(range(20), marks=pytest.mark.ci), pytest.param(range(20, 400), marks=pytest.mark.soak)]
)
def test_the_commands_of_a_diff_lead_from_one_configuration_to_the_other(seeds):
    for seed in seeds:
        draw = RandomData(seed)
        first = draw.configuration()
        second = draw.configuration()
        assert find_error(second) == "", seed

        trees = [build_data_tree(TABLES, configuration) for configuration in (first, second)]
        commands, _ = IOS_XE.render_commands(*trees, list(diff_data(*trees)))
        ticket = "\n".join(commands)
        result = apply_ticket(first, read_ticket(ticket), SecretNames(()))

        assert list_values(result.configuration) == list_values(second), f"seed {seed}:\n{ticket}"


def disguise(line, draw):
    """Return a line as a terminal may show it."""
    pager = draw.choice(["", "", " " * 10, " --More-- " + "\b" * 9 + " " * 8 + "\b" * 9, " --More--         "])
    prompt = draw.choice(["", "", "sw(config)#", "sw(config-if)# ", "sw(config-sg-tacacs+)#"])
    return pager + prompt + draw.choice(["", " ", "   ", "\t"]) + line.strip()


@pytest.mark.parametrize(
    "seeds", [pytest.param(range(10), marks=pytest.mark.ci), pytest.param(range(10, 150), marks=pytest.mark.soak)]
)
def test_indentation_prompts_and_the_marks_of_a_pager_never_change_the_result(seeds):
    for seed in seeds:
        draw = RandomData(seed)
        configuration = draw.configuration()
        text = "\n".join(disguise(line, draw) for line in format_commands(configuration))

        for result in (apply_ticket({}, read_ticket(text), SecretNames(())), look_up_commands(text)):
            assert list_values(result.configuration) == list_values(configuration), f"seed {seed}:\n{text}"
