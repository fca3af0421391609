"""What it costs to say what an edit of a long access list does, beside the ticket that types the list."""

import time
from random import Random

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.consequences.filters.edits import find_list_edits
from gitops_ctl.devices.consequences.filters.text import describe_list_edits
from gitops_ctl.devices.drivers.iosxe.config.summary.switch import read_switch
from gitops_ctl.devices.drivers.iosxe.config.tickets.apply import apply_ticket, read_ticket
from tools.bench.figures import Figure, Report, Target

_SHARE_OF_ANY = 0.1
"""An `any` overlaps most other entries, so it decides the cost."""


def measure_list_edits(report: Report, *, entries: int, rounds: int) -> None:
    """Time three edits of a random list. Each round has its own lists, so no cache helps."""
    typed_s = []
    compared_s: dict[str, list[float]] = {}
    for seed in range(rounds):
        random = Random(seed)
        began = time.process_time()
        applied = _type({}, _build_ticket(random, entries))
        typed_s.append(time.process_time() - began)

        edits: dict[str, tuple[JsonObject, JsonObject]] = {
            "apply it": ({}, applied),
            "one new deny": (applied, _type(applied, "ip access-list extended LONG\n5 deny tcp any any eq 23")),
            "replace all": (applied, _type({}, _build_ticket(random, entries))),
        }
        for name, (before, after) in edits.items():
            compared_s.setdefault(name, []).append(_time_comparison(before, after))

    for name, seconds in compared_s.items():
        title = f"list of {entries} entries: {name}"
        report.add(Figure(title, "s", tuple(seconds), tuple(typed_s), "its ticket", target=Target(1, of_ratio=True)))


def _time_comparison(before: JsonObject, after: JsonObject) -> float:
    began = time.process_time()
    (edit,) = find_list_edits({"dist-1": read_switch(before)}, {"dist-1": read_switch(after)})
    if edit.difference.is_too_long or not list(describe_list_edits([edit])):
        raise RuntimeError("the lists were not compared")
    return time.process_time() - began


def _type(configuration: JsonObject, ticket: str) -> JsonObject:
    return apply_ticket(configuration, read_ticket(ticket), None).configuration


def _build_ticket(random: Random, entries: int) -> str:
    # IOS refuses an entry that the list has already.
    matches: dict[str, None] = {}
    while len(matches) < entries:
        protocol = random.choice(("tcp", "tcp", "udp", "ip"))
        port = "" if protocol == "ip" else f" eq {random.randrange(1024, 3000)}"
        matches[f"{protocol} {_pick_addresses(random)} {_pick_addresses(random)}{port}"] = None
        matches.pop("ip any any", None)

    actions = random.choices(("permit", "deny"), weights=(2, 1), k=entries)
    lines = (
        f"{10 * number} {action} {match}"
        for number, (action, match) in enumerate(zip(actions, matches, strict=True), 1)
    )
    return "\n".join(("ip access-list extended LONG", *lines, "interface Vlan10", "ip access-group LONG in"))


def _pick_addresses(random: Random) -> str:
    if random.random() < _SHARE_OF_ANY:
        return "any"
    subnet = f"10.{random.randrange(9)}.{random.randrange(256)}"
    return random.choice((f"host {subnet}.{random.randrange(256)}", f"{subnet}.0 0.0.0.255"))
