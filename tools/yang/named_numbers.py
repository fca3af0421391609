"""Names that IOS-XE prints in place of numbers. The YANG enumerations give the number for only some of them."""

# fmt: off
_PORTS = {
    "bgp": 179, "biff": 512, "bootpc": 68, "bootps": 67, "chargen": 19, "cmd": 514, "daytime": 13, "discard": 9,
    "dnsix": 195, "domain": 53, "drip": 3949, "echo": 7, "exec": 512, "finger": 79, "ftp": 21, "ftp-data": 20,
    "gopher": 70, "hostname": 101, "ident": 113, "irc": 194, "isakmp": 500, "klogin": 543, "kshell": 544, "login": 513,
    "lpd": 515, "mobile-ip": 434, "msrpc": 135, "nameserver": 42, "netbios-dgm": 138, "netbios-ns": 137,
    "netbios-ss": 139, "nntp": 119, "non500-isakmp": 4500, "ntp": 123, "onep-plain": 15001, "onep-tls": 15002,
    "pim-auto-rp": 496, "pop2": 109, "pop3": 110, "rip": 520, "ripv6": 521, "smtp": 25, "snmp": 161, "snmptrap": 162,
    "sunrpc": 111, "syslog": 514, "tacacs": 49, "talk": 517, "telnet": 23, "tftp": 69, "time": 37, "uucp": 540,
    "who": 513, "whois": 43, "www": 80, "xdmcp": 177,
}
_PROTOCOLS = {
    "ahp": 51, "eigrp": 88, "esp": 50, "gre": 47, "icmp": 1, "igmp": 2, "ipinip": 4, "nos": 94, "ospf": 89, "pcp": 108,
    "pim": 103, "tcp": 6, "udp": 17,
}
_PRECEDENCES = ("routine", "priority", "immediate", "flash", "flash-override", "critical", "internet", "network")
_SEVERITIES = ("emergencies", "alerts", "critical", "errors", "warnings", "notifications", "informational", "debugging")
# fmt: on
_DSCP = {
    "default": 0,
    "ef": 46,
    **{f"cs{level}": 8 * level for level in range(1, 8)},
    **{f"af{level}{drop}": 8 * level + 2 * drop for level in range(1, 5) for drop in range(1, 4)},
}

# Each family by a name that no other enumeration has.
_FAMILIES = {
    "sunrpc": _PORTS,
    "ipinip": _PROTOCOLS,
    "af11": _DSCP,
    "flash-override": {name: number for number, name in enumerate(_PRECEDENCES)},
    "emergencies": {name: number for number, name in enumerate(_SEVERITIES)},
    "min-monetary-cost": {
        "normal": 0,
        "min-monetary-cost": 1,
        "max-reliability": 2,
        "max-throughput": 4,
        "min-delay": 8,
    },
}


def find_numbers(names: tuple[str, ...]) -> tuple[int | None, ...]:
    """Return the number of each name of an enumeration, or nothing if it is not one of the families."""
    family = next((numbers for marker, numbers in _FAMILIES.items() if marker in names), None)
    return tuple(map(family.get, names)) if family else ()
