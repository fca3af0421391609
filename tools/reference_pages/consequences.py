"""Render the rules by which the consequences of a change are judged."""

from gitops_ctl.devices.consequences.link_rules import LINK_RULES
from gitops_ctl.devices.drivers.iosxe.config.summary.quiet_keys import HARMLESS, JUDGED
from gitops_ctl.devices.drivers.iosxe.config.summary.unjudged_subjects import DEFINITIONS, SUBJECTS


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
        "The preview of a change follows VLANs, routes and IPv4 access lists. A change of any other setting gets one",
        "line, unless that setting is [harmless](#keys-that-get-no-line):",
        "",
        "```text",
        "unknown: core: not judged: BGP, `storm_control.broadcast_level`",
        "```",
        "",
        "That holds nothing: review that part yourself. A setting that is already the cause of another",
        "[consequence](consequences.md) gets no such line.",
        "",
        "Most settings are named by their key. These have a name:",
        "",
        "| Not judged | Example | Only if it is removed or replaced |",
        "|---|---|---|",
        *(f"| {row.words} | `{row.example}` | {'yes' if row.may_be_added else ''} |" for row in SUBJECTS),
        "",
        "A new filter, password or `shutdown` on one of these counts as a replacement. A newly applied access list that the data",
        "lacks is named too. So is any edit of one of these objects, while one of those keys of the data names it:",
        "",
        "| Object | Named by |",
        "|---|---|",
        *(f"| {row.noun} | {', '.join(f'`{key}`' for key in row.users.split())} |" for row in DEFINITIONS),
        "",
        "## Keys that get no line",
        "",
        "A key includes all below it. `*` stands for any text, and `interface` for each interface and template.",
        "",
        "| Harmless | Keys |",
        "|---|---|",
        *(f"| {words} | `{'`, `'.join(keys.split())}` |" for words, keys in HARMLESS.items()),
        "",
        "| Judged | Keys |",
        "|---|---|",
        *(f"| {words} | `{'`, `'.join(keys.split())}` |" for words, keys in JUDGED.items()),
    ]
    return "\n".join((*lines, ""))
