"""Random ACLs and prefix lists, and what IOS does with a packet or a route. It shares no code with the driver."""

from functools import cache
from ipaddress import ip_address, ip_network
from itertools import product

KINDS = ("standard", "extended", "ipv6", "prefix", "ipv6 prefix")
_NETWORKS = {
    4: (
        "0.0.0.0/0",
        "10.0.0.0/8",
        "10.0.0.0/9",
        "10.1.0.0/16",
        "10.1.0.2/31",
        "10.1.0.2/32",
        "10.1.0.3/32",
        "192.0.2.1/32",
    ),
    6: (
        "::/0",
        "2001:db8::/32",
        "2001:db8::/33",
        "2001:db8::2/127",
        "2001:db8::2/128",
        "2001:db8::3/128",
        "fd00::1/128",
    ),
}
_ADDRESS_LEAVES = (
    (("host-address", "source-host"), "source-prefix", ("ipv4-address-prefix", "ipv4-address"), "mask"),
    (("dst-host-address", "destination-host"), "destination-prefix", ("dest-ipv4-address",), "dest-mask"),
)
_SERVICES = (("tcp", 22, False), ("tcp", 22, True), ("tcp", 445, False), ("tcp", 445, True), ("udp", 22, False))


def build_list(kind, entries):
    """Return the data of one list. `entries` has the rules by their numbers."""
    if "prefix" in kind:
        seqs = [{"seq": number, **rule} for number, rule in sorted(entries.items())]
        return {"prefix_lists" if kind == "prefix" else "ipv6_prefix_lists": [{"name": "EDGE", "seqs": seqs}]}
    numbered = [{"sequence": number, **rule} for number, rule in sorted(entries.items())]
    return {"access_lists": {kind: [{"name": "EDGE", "entries": numbered}]}}


def generate_lists(random, kind):
    """Return the entries of a list before and after an edit: a swap, a rotation, an insertion, a removal or a mix."""
    rules = []
    while len(rules) < 7:
        if (rule := _generate_rule(random, kind)) not in rules:
            rules.append(rule)
    old = rules[: random.randint(1, 5)]
    new = list(old)
    for _ in range(random.choice((1, 1, 3))):
        first = random.randrange(len(new))
        second = random.randrange(len(new))
        match random.choice(("swap", "rotate", "insert", "remove")):
            case "swap":
                new[first], new[second] = new[second], new[first]
            case "rotate":
                new.append(new.pop(0))
            case "insert" if rules[5:]:
                new.insert(first, rules.pop())
            case "remove" if new[1:]:
                del new[first]
    step = random.choice((1, 10, 10))
    return _number(kind, old, step), _number(kind, new, random.choice((step, step, step, 5)))


def _number(kind, rules, step):
    if kind == "standard":
        # IOS takes no host behind an entry that covers it.
        rules = sorted(rules, key=lambda rule: "host" not in rule)
    return {step * index: rule for index, rule in enumerate(rules, 1)}


def _generate_rule(random, kind):
    version = 6 if "ipv6" in kind else 4
    source, destination = (ip_network(random.choice(_NETWORKS[version])) for _ in range(2))
    rule = {"action": random.choice(("permit", "deny"))}
    if "prefix" in kind:
        lengths = [{}]
        if source.prefixlen < source.max_prefixlen - 1:
            longer = source.prefixlen + 1
            lengths += [{"less_equal": source.max_prefixlen}, {"greater_equal": longer}]
            lengths.append({"greater_equal": longer, "less_equal": longer})
        return rule | {"prefix": str(source)} | random.choice(lengths)
    if kind == "standard":
        return rule | _format_side(source)

    rule |= {"protocol": random.choice(("tcp", "udp", "ipv6" if version == 6 else "ip"))}
    rule |= {"source": _format_side(source), "destination": _format_side(destination)}
    if rule["protocol"] == "tcp" and random.random() < 0.5:
        rule["destination"] |= {"port_type": "equal", "port": random.choice((22, 445))}
    if rule["protocol"] == "tcp" and random.random() < 0.3:
        rule["established"] = True
    return rule


def _format_side(network):
    if not network.prefixlen:
        return {"any": True}
    if network.prefixlen == network.max_prefixlen:
        return {"host": str(network.network_address)}
    if network.version == 6:
        return {"prefix": str(network)}
    return {"prefix": str(network.network_address), "prefix_mask": str(network.hostmask)}


def read_entries(native):
    """Return the leaves of each entry of the only list in a configuration, by the entry's number."""
    entries = {}
    for element in native.iter("{*}access-list-seq-rule", "{*}prefixes"):
        words = {node.tag.partition("}")[2]: node.text or "" for node in element.iterdescendants()}
        number = int(words.pop("sequence", None) or words.pop("no"))
        entries[number] = tuple(sorted(words.items()))
    return entries


def list_probes(kind, entries):
    """Return packets or routes at and beside each edge of what the entries match."""
    bits = 128 if "ipv6" in kind else 32
    if "prefix" in kind:
        networks = {ip_network(dict(entry)["ip"]) for entry in entries}
        routes = (
            (int(address) >> (bits - length) << (bits - length), length)
            for network in networks
            for address in (network[0], network[-1])
            for length in {0, bits, *range(max(network.prefixlen - 1, 0), min(network.prefixlen + 6, bits))}
        )
        return sorted(set(routes))

    sides = []
    for side in (0, 1):
        ranges = {_read_addresses(entry, side, bits) for entry in entries}
        sides.append(sorted({address for value, wildcard in ranges for address in (value, value | wildcard)}))
    if kind == "standard":
        return [(source, 0, _SERVICES[0]) for source in sides[0]]
    return list(product(*sides, _SERVICES))


def find_matches(kind, entry, probes):
    """Return the probes that an entry matches, as the bits of a number."""
    bits = 128 if "ipv6" in kind else 32
    test = _build_route_test(dict(entry), bits) if "prefix" in kind else _build_packet_test(entry, bits)
    return sum(1 << index for index, probe in enumerate(probes) if test(*probe))


def find_permitted(entries, matches, everything):
    """Return the probes that a list permits, as the bits of a number. A list without entries permits all."""
    permitted = 0
    undecided = everything
    for _, entry in sorted(entries.items()):
        if ("action", "permit") in entry or ("permit", "") in entry:
            permitted |= undecided & matches[entry]
        undecided &= ~matches[entry]
    return permitted if entries else everything


def _build_route_test(words, bits):
    network = ip_network(words["ip"])
    shift = bits - network.prefixlen
    first = int(network[0]) >> shift
    shortest = int(words.get("ge", network.prefixlen))
    longest = int(words.get("le", bits if "ge" in words else network.prefixlen))
    assert network.prefixlen < int(words.get("ge", bits + 1)), words
    assert shortest <= longest <= bits, words
    return lambda address, length: address >> shift == first and shortest <= length <= longest


def _build_packet_test(entry, bits):
    words = dict(entry)
    (source, source_wildcard), (target, target_wildcard) = (_read_addresses(entry, side, bits) for side in (0, 1))
    services = {
        (protocol, port, is_established)
        for protocol, port, is_established in _SERVICES
        if words.get("protocol", "ip") in ("ip", "ipv6", protocol)
        and words.get("dst-eq", str(port)) == str(port)
        and (is_established or "established" not in words)
    }
    return lambda sender, receiver, service: (
        service in services and sender & ~source_wildcard == source and receiver & ~target_wildcard == target
    )


@cache
def _read_addresses(entry, side, bits):
    """Return an address and its wildcard."""
    words = dict(entry)
    hosts, prefix, networks, mask = _ADDRESS_LEAVES[side]
    for name in words.keys() & hosts:
        return int(ip_address(words[name])), 0
    for name in words.keys() & networks:
        return int(ip_address(words[name])), int(ip_address(words[mask]))
    if prefix in words:
        network = ip_network(words[prefix])
        return int(network.network_address), int(network.hostmask)
    return 0, (1 << bits) - 1
