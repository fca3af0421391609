"""The CPU time of a first `try` on one backup with a long list, beside that of another installation.

    python -m tools.bench.long_lists OTHER/bin/gitops-ctl [--lines 5000] [SHAPE...]

Each run is a new process with an empty cache, and its time includes its start.
"""

import argparse
import json
import os
import resource
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator, Mapping, Sequence
from ipaddress import IPv4Address
from pathlib import Path
from typing import Final

from tools.bench.figures import Figure, Target, table

_HEAD: Final = (
    "version 17.12",
    "hostname edge",
    "ip routing",
    "interface Vlan10",
    " ip address 192.0.2.1 255.255.255.0",
)
_FIRST_ADDRESS: Final = IPv4Address("10.0.0.0")
_SHORT_LIST: Final = 25


def _build_entry(number: int) -> str:
    host = _FIRST_ADDRESS + number + 1
    network = _FIRST_ADDRESS + number * 256
    entries = (
        f"permit tcp any host {host} eq {1000 + number}",
        f"permit udp {network} 0.0.0.255 any range {2000 + number} {2010 + number}",
        f"deny ip host {host} any log",
        f"permit tcp {network} 0.0.0.255 host {host} eq 443",
    )
    return entries[number % len(entries)]


def _list_acls(lines: int, length: int) -> Iterator[str]:
    for number in range(lines):
        if number % length == 0:
            yield f"ip access-list extended LIST-{number // length}"
        yield f" {(number % length + 1) * 10} {_build_entry(number)}"


def _list_routes(lines: int) -> Iterator[str]:
    for number in range(lines):
        yield f"ip route {_FIRST_ADDRESS + number * 256} 255.255.255.0 192.0.2.{number % 200 + 2}"


def _list_prefixes(lines: int) -> Iterator[str]:
    for number in range(lines):
        yield f"ip prefix-list IN seq {(number + 1) * 5} permit {_FIRST_ADDRESS + number * 256}/24 le 28"


def _list_neighbors(lines: int) -> Iterator[str]:
    neighbors = {number: f"neighbor {_FIRST_ADDRESS + number}" for number in range(1, lines // 5 + 1)}
    yield "router bgp 65000"
    for number, neighbor in neighbors.items():
        yield f" {neighbor} remote-as {60000 + number}"
        yield f" {neighbor} description peer {number}"
    yield " address-family ipv4"
    for neighbor in neighbors.values():
        yield f"  {neighbor} activate"
        yield f"  {neighbor} send-community both"
        yield f"  {neighbor} route-map PEERS in"
    yield " exit-address-family"


def _list_hosts(lines: int) -> Iterator[str]:
    yield "object-group network SERVERS"
    for number in range(lines):
        yield f" host {_FIRST_ADDRESS + number + 1}"


SHAPES: Final[Mapping[str, Callable[[int], Iterator[str]]]] = {
    "acl": lambda lines: _list_acls(lines, lines),
    "short-acls": lambda lines: _list_acls(lines, _SHORT_LIST),
    "routes": _list_routes,
    "prefixes": _list_prefixes,
    "neighbors": _list_neighbors,
    "hosts": _list_hosts,
}


def measure_shape(shape: str, lines: int, other: str) -> Figure:
    with tempfile.TemporaryDirectory() as directory:
        backup = Path(directory, "edge.cfg")
        backup.write_text("\n".join([*_HEAD, *SHAPES[shape](lines), "end\n"]))
        ours = _time_try((sys.executable, "-m", "gitops_ctl"), backup)
        reference = _time_try((other,), backup)
    name = f"first try, {shape}, {lines} lines, CPU"
    return Figure(name, "s", (ours,), (reference,), "the other installation", target=Target(0.25, of_ratio=True))


def _time_try(program: Sequence[str], backup: Path) -> float:
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    with tempfile.TemporaryDirectory() as cache:
        environment = {**os.environ, "XDG_CACHE_HOME": cache}
        done = subprocess.run((*program, "try", backup, "-o", "json"), env=environment, capture_output=True, check=True)
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    assert [read["leftOut"] for read in json.loads(done.stdout)["backups"]] == [[]], done.stdout
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("other", help="the program to compare with")
    parser.add_argument("shapes", nargs="*", choices=SHAPES, help="default: all")
    parser.add_argument("--lines", type=int, default=5000)
    options = parser.parse_intermixed_args()
    print(table([measure_shape(shape, options.lines, options.other) for shape in options.shapes or SHAPES]))


if __name__ == "__main__":
    main()
