"""Render the rules by which the consequences of a change are judged."""

from gitops_ctl.devices.consequences.link_rules import LINK_RULES
from gitops_ctl.devices.consequences.removals.keys import DEFINITIONS, GUARDS, HARMLESS, MODELLED, REPLACEMENTS
from gitops_ctl.devices.consequences.removals.subjects import SUBJECTS


def render_link_rules() -> str:
    lines = [
        "# Link rules",
        "",
        "Each of these settings stops traffic on a cable between two switches. That is an [outage](consequences.md) if no",
        "other path is left. *Reason* is that of the cause in `plan -o json`.",
        "",
        "In the examples, `dist-1` has the gateway of VLAN 10, and `access-1` has desks in it. Their only link is a trunk from",
        "`dist-1` Te1/0/1 to `access-1` Te1/1/1. A semicolon separates the lines of a ticket.",
        "",
        "<!-- explain: the cause of a consequence in a preview | Correct the setting, or consent to the outage. -->",
        "",
        "| Cause | Reason | Example |",
        "|---|---|---|",
    ]
    for rule in LINK_RULES:
        tickets = " and ".join(f"`{ticket}`" for ticket in rule.example.split(" + "))
        lines.append(f"| {rule.name}. | `{rule.reason}` | {tickets} |")
    return "\n".join((*lines, ""))


def render_unjudged() -> str:
    lines = [
        "# What is not judged",
        "",
        "The preview of a change follows VLANs, routes and IPv4 access lists. If a change removes or replaces any other",
        "setting that is in use, it is [held](../howto/outages.md#if-a-removal-is-held):",
        "",
        "```text",
        "unknown: edge: may cut off what depends on a tunnel or IPsec; nothing shows that this is safe. To settle that, …",
        "  because edge Tunnel1 replaces `tunnel_destination_ipv4` (data/devices/edge.nac.yaml:31)",
        "```",
        "",
        "An addition is not held. If no table below has its key, it gets the line `not judged`: review that part yourself.",
        "",
        "In the tables, a key includes all below it. `*` stands for any text, `?` for one character, and `interface` for each",
        "interface with its templates.",
        "",
        "## What is not in use",
        "",
        "- An interface that is shut down, a port without a link, and a port without settings or a neighbor.",
        "- A desk's port that moves to another VLAN, or is the only one that the change edits on its switch. That is no",
        "  worse than to shut it.",
        f"- An object that no setting in use names: {_format_keys(DEFINITIONS)}.",
        "",
        "## What clears a removal",
        "",
        "A consent calls each row `SWITCH:setting-NAME`. Any other key has the name of its first step.",
        "",
        "| The line names | Name | Keys | It is free if |",
        "|---|---|---|---|",
        *(f"| {row.words} | `{row.name}` | {_format_keys(row.keys)} | {row.unless} |" for row in SUBJECTS),
        "",
        "## Additions that count as a replacement",
        "",
        "A new `deny` in front of a `permit` is one, and so is the first entry of a list that a setting names.",
        "",
        "| Addition | Keys |",
        "|---|---|",
        f"| A guard, whose removal is free | {_format_keys(GUARDS)} |",
        *(f"| {words} | {_format_keys(keys)} |" for words, keys in REPLACEMENTS.items()),
        "",
        "## Keys that get no such line",
        "",
        "| Harmless | Keys |",
        "|---|---|",
        *(f"| {words} | {_format_keys(keys)} |" for words, keys in HARMLESS.items()),
        "",
        "| [Judged](consequences.md) | Keys |",
        "|---|---|",
        *(f"| {words} | {_format_keys(keys)} |" for words, keys in MODELLED.items()),
    ]
    return "\n".join((*lines, ""))


def _format_keys(keys: str) -> str:
    return ", ".join(f"`{key}`" for key in keys.split())
