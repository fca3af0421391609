"""Says which optional parts of a template go together, where neither the template nor the YANG types do."""

from typing import Final

from gitops_ctl.devices.drivers.iosxe.config.lookup.data import KeyValues

_ADDRESS_KEYS: Final = ("any", "host", "prefix", "address", "object_group", "fqdn_group", "geo_group")
_OPERATORS: Final = {"additional_equal_ports": ("equal",), "additional_not_equal_ports": ("not_equal",)}


def is_valid_combination(values: KeyValues) -> bool:
    """Return False if IOS would read the words of a command as other values than these, or would refuse them."""
    names = {name for path in values for name in path}
    if {"snmp_server", "hosts"} <= names:
        is_v3 = values.get(("snmp_server", "hosts", "version")) == ("3",)
        return names & {"user", "community"} == {"user" if is_v3 else "community"}
    if {"access_lists", "standard", "action"} <= names:
        return len(names.intersection(_ADDRESS_KEYS)) == 1
    if {"access_lists", "action"} <= names and names & {"extended", "ipv6"}:
        return _is_whole_entry({path[3:]: texts for path, texts in values.items()})
    return True


def _is_whole_entry(entry: KeyValues) -> bool:
    """Check an entry of an extended or IPv6 ACL. The paths start at the entry."""
    (protocol,) = entry.get(("protocol",), ("object-group",))
    if (protocol == "object-group") != (("service_object_group",) in entry):
        return False
    if ("icmp_message_type",) in entry and protocol not in ("icmp", "igmp"):
        return False
    if any(entry.get((path[0], "port_type")) != _OPERATORS[path[-1]] for path in entry if path[-1] in _OPERATORS):
        return False
    return [path[0] for path in entry if path[-1] in _ADDRESS_KEYS] == ["source", "destination"]
