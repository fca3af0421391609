"""Applies the examples of Ansible's cisco.ios modules as tickets, and compares the results with the published ones.

Usage: python -m tools.measure_tickets CHECKOUT [--verbose]

CHECKOUT is a clone of https://github.com/ansible-collections/cisco.ios. An example counts if it has a configuration
before, the commands, and a configuration after. Both configurations are read as `explain` reads them. Lines without a
key are left out of both, and a ticket with such a line is refused. The exit code is 1 if a result is wrong.
"""

import argparse
import re
import sys
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.drivers.iosxe.config.listing.spelling import respell
from gitops_ctl.devices.drivers.iosxe.config.lookup.data import render_lines
from gitops_ctl.devices.drivers.iosxe.config.tickets.apply import apply_ticket, read_ticket
from gitops_ctl.devices.drivers.iosxe.config.tickets.explain import look_up_commands
from gitops_ctl.devices.drivers.iosxe.config.tickets.secret_names import SecretNames

CONTRADICTIONS = {
    "ios_acls 1": "it denies 192.168.1.20 and shows 192.168.1.200, and has ACLs that no command creates",
    "ios_acls 3": "R1_TRAFFIC turns from IPv4 to IPv6 without a command",
    "ios_acls 10": "std_acl is gone without a command",
    "ios_evpn_ethernet 5": "segment 5 appears without a command",
    "ios_evpn_global 1": "its only command enters the mode, and three lines change",
    "ios_hsrp_interfaces 2": "it sets priority 5 and shows 6",
    "ios_interfaces 1": "it sets `speed 100` and shows `speed 1000`",
    "ios_interfaces 4": "`speed 1000` stays after `no speed 1000`",
    "ios_interfaces 5": "`speed 1000` appears without a command",
    "ios_l3_interfaces 1": "two helper addresses appear without a command",
    "ios_prefix_lists 5": "it adds seq 20, and shows that entry as seq 10",
}
"""The examples whose published result does not follow from their own commands, at the commit ad788df8."""

_SECTION = re.compile(
    r'(?i)#\s*(?:(before|after) state\b.*|"?(commands)"? ?(?:fired)?:\s*\[?\s*|"?(?:after|before)"?:.*)'
)
_NOT_SHOWN = re.compile(r"switchport|switchport trunk allowed vlan all|hostname Router|no (?!passive-interface).*")
"""Defaults, which the data may state and `show running-config` leaves out."""


@dataclass(frozen=True, slots=True)
class Example:
    name: str
    before: str
    commands: str
    after: str


def list_examples(checkout: Path) -> Iterator[Example]:
    for file in sorted(checkout.glob("plugins/modules/ios_*.py")):
        found = re.search(r'(?s)\nEXAMPLES = r?"""(.*?)"""', file.read_text(encoding="utf-8"))
        if not found:
            continue
        for number, text in enumerate(re.split(r"(?im)^(?=#\s*before state)", found[1])[1:], start=1):
            sections = _split_sections(text)
            commands = [_read_command(line) for line in sections.get("commands", ())]
            if any(commands) and "after" in sections:
                before, after = (_read_configuration(sections[name]) for name in ("before", "after"))
                yield Example(f"{file.stem} {number}", before, "\n".join(filter(None, commands)), after)


def _split_sections(text: str) -> dict[str, list[str]]:
    """Return the comment lines below the first `Before state`, `commands` and `After state` of an example."""
    sections: dict[str, list[str]] = {}
    lines: list[str] = []
    for line in text.splitlines():
        if heading := _SECTION.fullmatch(line):
            lines = []
            if not sections.get(name := (heading[1] or heading[2] or "").lower()):
                sections[name] = lines
        elif line.startswith("- name:") or re.match(r"(?i)#\s*using ", line):
            lines = []
        elif line.startswith("#") and line.strip("#- "):
            lines.append(line[1:])
    return sections


def _read_command(line: str) -> str:
    """Return the command in an item of a YAML or JSON list, or "" for another line."""
    found = re.fullmatch(r"""\s*(?:(?:- +)?["'](.*)["'][,\]]*|- +(.*?)(?: +# .*)?)\s*""", line)
    return (found[1] or found[2] or "").strip() if found else ""


def _read_configuration(lines: list[str]) -> str:
    """Return the text of a configuration. The output of `show access-lists` is turned into one."""
    text = "\n".join(line for line in lines if not re.match(r"\s*\S+#", line))
    text = re.sub(r"(Standard|Extended) IP access list", lambda found: f"ip access-list {found[1].lower()}", text)
    return text.replace("IPv6 access list", "ipv6 access-list").replace(", wildcard bits", "")


def list_shown(configuration: JsonObject) -> set[tuple[str, ...]]:
    """Return the lines of the data as a device would show them."""
    lines = (line for line in render_lines(configuration) if not _NOT_SHOWN.fullmatch(line[-1]))
    return {(*line[:-1], _spell_as_shown(line[-1], "".join(line[-2:-1]))) for line in lines}


def _spell_as_shown(text: str, parent: str) -> str:
    return re.sub(r"\S*::\S*", lambda address: address[0].upper(), respell(text, parent)[0])


def judge(example: Example) -> tuple[str, list[str]]:
    """Return `right`, `refused` or `wrong`, and the refusal or the lines that differ."""
    before = look_up_commands(example.before)
    try:
        result = apply_ticket(before.configuration, read_ticket(example.commands), SecretNames(before.secrets))
    except Refused as error:
        return "refused", [error.message]

    ours = list_shown(result.configuration)
    published = list_shown(look_up_commands(example.after).configuration)
    differences = [f"only ours: {' / '.join(line)}" for line in sorted(ours - published)]
    differences += [f"only published: {' / '.join(line)}" for line in sorted(published - ours)]
    return "wrong" if differences else "right", differences


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("checkout", type=Path)
    parser.add_argument("--verbose", action="store_true", help="print each example whose result differs")
    options = parser.parse_args()

    counts = Counter[str]()
    for example in list_examples(options.checkout):
        verdict, details = judge(example)
        if verdict == "wrong" and example.name in CONTRADICTIONS:
            verdict = "contradicts itself"
            details = [CONTRADICTIONS[example.name], *details]
        counts[verdict] += 1
        print(f"{example.name}: {verdict}", *details, sep="\n    ")
        if options.verbose and details and verdict != "refused":
            print(example.before, example.commands, example.after, "", sep="\n---\n")
    if not counts:
        parser.error(f"{options.checkout} has no examples in plugins/modules")

    print(f"\n{counts.total()} examples:", ", ".join(f"{count} {name}" for name, count in counts.most_common()))
    return int(counts["wrong"] > 0)


if __name__ == "__main__":
    sys.exit(main())
