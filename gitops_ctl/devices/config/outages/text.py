"""Says why a write is held or waits, in the same words for a grant and for a preview."""

from collections.abc import Mapping, Sequence

from gitops_ctl.core.conditions import format_list, pluralize
from gitops_ctl.devices.config.plan.order import WriteWait
from gitops_ctl.devices.consequences.model import Consequence, Level
from gitops_ctl.devices.consequences.text import describe_consequences, fold_consequences


def describe_outages(outages: Sequence[Consequence]) -> str:
    """Return the first outage with its cause in one line, as in `outage: access-2: …, because …`."""
    first, *others = fold_consequences(outages)
    headline, *causes = describe_consequences(first, lambda _cause: "")
    text = ", ".join(line.strip() for line in (headline, *causes[:1]))
    if first[0].level is not Level.OUTAGE:
        text = f"outage, unless this doubt is settled:{text.removeprefix(f'{first[0].level}:')}"
    return f"{text} (and {pluralize(len(others), 'more outage')})" if others else text


def describe_obstacle(wait: WriteWait, obstacles: Mapping[str, str]) -> str:
    """Say which of the devices that a write waits for cannot be written now, and why the first one cannot."""
    return f"{format_list(wait.obstructed)} cannot be written now: {obstacles[wait.obstructed[0]]}"
