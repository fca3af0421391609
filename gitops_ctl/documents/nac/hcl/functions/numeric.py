"""Functions on numbers and IP prefixes."""

import ipaddress
import math
import re
from typing import Any, Final, TypeAlias

from gitops_ctl.documents.nac.hcl.functions.signature import Builtin
from gitops_ctl.documents.nac.hcl.values import (
    HclError,
    Number,
    normalize_number,
    to_integer,
    to_list,
    to_number,
    to_text,
)

Network: TypeAlias = ipaddress.IPv4Network | ipaddress.IPv6Network


def _parse_integer(text: str, base: int) -> Number:
    if base < 2 or not re.fullmatch(r"[-+]?(?!0[xXoObB])[0-9a-zA-Z]{1,400}", text):
        raise HclError(f"the string is not a whole number in base {base}")
    return normalize_number(int(text, base))


def _add_all(values: list[Any]) -> Number:
    if not values:
        raise HclError("the list is empty")
    total: Number = 0
    for value in values:
        total = normalize_number(total + to_number(value))
    return total


def _to_network(value: Any) -> Network:
    text = to_text(value)
    if not re.fullmatch(r"[0-9a-fA-F:.]+/[0-9]+", text):
        raise HclError("a prefix such as 192.0.2.0/24 is required")
    return ipaddress.ip_network(text, strict=False)


def _compute_host(network: Network, number: int) -> str:
    if not -network.num_addresses <= number < network.num_addresses:
        raise HclError(f"{network} has no host number {number}")
    return str(network[number])


def _compute_netmask(network: Network) -> str:
    if network.version != 4:
        raise HclError("only IPv4 prefixes have a netmask")
    return str(network.netmask)


def _compute_subnet_size(network: Network, bits: int) -> int:
    if not 0 <= bits <= network.max_prefixlen - network.prefixlen:
        raise HclError(f"{network} cannot be extended by {bits} bits")
    return network.num_addresses >> bits


def _compute_subnet(network: Network, bits: int, number: int) -> str:
    size = _compute_subnet_size(network, bits)
    if not 0 <= number < 2**bits:
        raise HclError(f"{network} has no subnet number {number} of {bits} bits")
    return f"{network[number * size]}/{network.prefixlen + bits}"


def _allocate_subnets(network: Network, *all_bits: int) -> list[str]:
    subnets = []
    used = 0
    for bits in all_bits:
        size = _compute_subnet_size(network, bits)
        number = -(-used // size)
        subnets.append(_compute_subnet(network, bits, number))
        used = (number + 1) * size
    return subnets


def _contains_address(network: Network, text: str) -> bool:
    inner = ipaddress.ip_network(text, strict=False)
    if inner.version != network.version:
        raise HclError("the two arguments are of different address families")
    return inner[0] in network and inner[-1] in network


_ONE: Final = (to_number,)

FUNCTIONS: Final = {
    "abs": Builtin(abs, _ONE),
    "ceil": Builtin(math.ceil, _ONE),
    "floor": Builtin(math.floor, _ONE),
    "log": Builtin(lambda number, base: to_number(math.log(number) / math.log(base)), (to_number, to_number)),
    "max": Builtin(lambda *numbers: max(numbers), _ONE, to_number),
    "min": Builtin(lambda *numbers: min(numbers), _ONE, to_number),
    "parseint": Builtin(_parse_integer, (to_text, to_integer)),
    "pow": Builtin(lambda base, exponent: to_number(math.pow(base, exponent)), (to_number, to_number)),
    "signum": Builtin(lambda number: (number > 0) - (number < 0), _ONE),
    "sum": Builtin(_add_all, (to_list,)),
    "cidrcontains": Builtin(_contains_address, (_to_network, to_text)),
    "cidrhost": Builtin(_compute_host, (_to_network, to_integer)),
    "cidrnetmask": Builtin(_compute_netmask, (_to_network,)),
    "cidrsubnet": Builtin(_compute_subnet, (_to_network, to_integer, to_integer)),
    "cidrsubnets": Builtin(_allocate_subnets, (_to_network,), to_integer),
}
