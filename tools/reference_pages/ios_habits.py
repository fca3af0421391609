"""Render the habits of IOS that a ticket follows."""

from collections.abc import Iterable

from gitops_ctl.devices.drivers.iosxe.config.tickets import habits


def render_ios_habits() -> str:
    lines = [
        "# Habits of IOS",
        "",
        "A [ticket](ios-commands.md) follows these habits, so that the data ends up as the switch would. Each row is one rule,",
        "which can cover more commands than its example. A semicolon separates the lines of an example.",
        "",
        "## Commands that take other lines away",
        "",
        "The last line of each example takes away the one before it.",
        *_format_table(habits.DISPLACEMENTS),
        "## Removals of several lines",
        "",
        "These `no` forms remove every line that starts with their words.",
        *_format_table(habits.FAMILY_REMOVALS),
        "## Defaults",
        "",
        "These repeat what IOS XE 17 does anyway. Where the data has no key for one, it is skipped, with a note.",
        *_format_table(habits.DEFAULTS),
        "## Commands that stay in their mode",
        "",
        "These belong to the mode in which they are typed, although a mode around it has a command with the same words.",
        *_format_table(habits.LOCAL_COMMANDS),
        "## Macros",
        "",
        "IOS stores what a macro runs, and not the macro. A macro whose result depends on the switch is refused.",
        "",
        "| Macro | Purpose | It runs |",
        "|---|---|---|",
        *(f"| `{macro.command}` | {macro.name} | `{'; '.join(macro.expansion)}` |" for macro in habits.MACROS),
        "",
        "## One-time commands",
        "",
        "These do something once, and are no configuration. A ticket skips them, with a note. Type them on the switch.",
        *_format_table(habits.ACTIONS),
    ]
    return "\n".join(lines)


def _format_table(rules: Iterable[habits.Displacement | habits.ModeRule | habits.ActionRule]) -> list[str]:
    rows = (f"| {rule.name} | `{rule.example.replace(';', '; ')}` |" for rule in rules)
    return ["", "| Rule | Example |", "|---|---|", *rows, ""]
