"""Render the lines with which a preview says what a change makes worse."""

from gitops_ctl.devices.consequences.model import Consequence, Effect, Level
from gitops_ctl.devices.consequences.text import describe_effect
from gitops_ctl.devices.consequences.vlans import build_vlan_set

_PORTS = ("Gi1/0/1", "Gi1/0/2", "Gi1/0/3")


def render_effects() -> str:
    lines = [
        "# Effects",
        "",
        "Each line of a [preview](../howto/outages.md) has a level, the switch that suffers, and one of these effects.",
        "*Effect* is its name in `plan -o json`. The examples are for three ports in VLAN 10, and `…` stands for the",
        "address, device or setting that the line names. [What the preview finds](consequences.md) has the causes.",
        "",
        "| The line says | Effect |",
        "|---|---|",
    ]
    for effect in Effect:
        example = Consequence(Level.OUTAGE, effect, "access-1", build_vlan_set([10]), _PORTS, detail="…")
        lines.append(f"| {describe_effect([example])} | `{effect}` |")
    return "\n".join((*lines, ""))
