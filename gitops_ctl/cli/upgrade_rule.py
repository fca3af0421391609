"""How `review on` and `forge connect` offer the trust rule for upgrades."""

from collections.abc import Sequence

import click

from gitops_ctl.cli.output import echo

upgrade_rule_option = click.option(
    "--upgrade-rule/--no-upgrade-rule",
    default=None,
    help="Also say in the trust policy who may upgrade switches. Default: at the first run.",
)


def print_rule_offer(steps: Sequence[str]) -> None:
    """Say what the change of the trust policy does for upgrades, and how to decline that."""
    if steps:
        echo("So that the first upgrade of switches needs no change of the trust policy, this will also:")
        echo(*(f"  - {step}" for step in steps), "To leave that out, add --no-upgrade-rule.", "")
