"""`gitops-ctl consent waiting`: show all that waits for a consent, and write those consents into the checkout."""

import shlex
from collections.abc import Collection, Iterator, Sequence
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Final

import click

from gitops_ctl.api.cisco.config_kinds import parse_config
from gitops_ctl.api.cisco.iosxe_config import CONSENT_ANNOTATION_BY_TYPE
from gitops_ctl.api.names import ANNOTATION_ALLOW_OUTAGE
from gitops_ctl.cli.checkout_options import checkout_option
from gitops_ctl.cli.connection import ClusterTarget, cluster_options, run_with_client
from gitops_ctl.cli.output import echo
from gitops_ctl.cli.prepare_change import EXIT_CHANGED, EXIT_UNCHANGED, print_file_lines
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.conditions import format_list, pluralize
from gitops_ctl.documents.edit.location import read_regular_file, replace_file
from gitops_ctl.workflows.changes.annotations import ConfigAnnotation, annotate_configs

if TYPE_CHECKING:
    from gitops_ctl.workflows.changes.waiting import WaitingPlan, WaitingWork

_PLAN_CONSENTS: Final = {
    "management-change": ("ManagementChange", "change a login, remove a secret, or risk management access"),
    "mass-removal": ("MassRemoval", "remove much of the configuration"),
}


@click.command("waiting")
@click.option(
    "--only",
    type=click.Choice(("outage", *_PLAN_CONSENTS)),
    multiple=True,
    help="Give only this kind of consent. Repeatable.",
)
@click.option("--no-check", is_flag=True, help="Write the consents even if your key may not sign them.")
@checkout_option
@cluster_options
def consent_waiting(*, only: tuple[str, ...], no_check: bool, directory: Path, target: ClusterTarget) -> int:
    """Consent to all outages and plans that wait, on all devices.

    It first shows each outage that HEAD would cause, and each plan that changes a login or removes much. Equal plans
    are shown once. After `gitops-ctl secret`, it waits for the new plans. For an outage, HEAD need not be pushed or merged yet. Edits that are not committed do not count.
    """
    from gitops_ctl.cli.consent_checks import require_authorized  # noqa: PLC0415 - they load Git and the API client
    from gitops_ctl.trust.checkout import open_checkout  # noqa: PLC0415
    from gitops_ctl.workflows.changes.waiting import WaitingWork, fetch_live_fleet  # noqa: PLC0415

    kinds = only or ("outage", *_PLAN_CONSENTS)
    has_plans = set(kinds) != {"outage"}
    with open_checkout(directory) as checkout:
        root = checkout.path
        fetch = partial(fetch_live_fleet, checkout=checkout, namespace=target.namespace, awaits_plans=has_plans)
        work = WaitingWork(checkout, run_with_client(target, fetch))
        annotations = list(_show_waiting(work, kinds))

    if has_plans and (unplanned := work.list_unplanned()):
        advice = "if `gitops-ctl follow` then asks for a consent, run this again"
        echo(f"note: not covered, because there is no current plan yet: {format_list(unplanned)}; {advice}", err=True)

    before = {path: read_regular_file(root / path) for path in {item.path for item in annotations}}
    contents = annotate_configs(annotations, before.__getitem__)
    if not contents:
        state = (
            "the checkout has these consents; commit them" if annotations else "nothing in HEAD lacks such a consent"
        )
        echo(f"nothing to do: {state}")
        return EXIT_UNCHANGED

    if not no_check:
        require_authorized({root / path: content for path, content in contents.items()})
    for path, content in contents.items():
        replace_file(root / path, content, before=before[path])
    meaning = f"This consents to all that is shown above, in {pluralize(len(contents), 'file')}."
    option = "" if Path.cwd().is_relative_to(root) else f" -C {shlex.quote(str(root))}"
    print_file_lines(("", meaning, "To see all that it releases, and to sign it:", f"  gitops-ctl commit{option}"))
    return EXIT_CHANGED


def _show_waiting(work: WaitingWork, kinds: Collection[str]) -> Iterator[ConfigAnnotation]:
    """Print what waits for these kinds of consent, and yield the annotations that give them."""
    if "outage" in kinds:
        yield from _show_outages(work)

    plans = list(work.list_plans())
    for consent, risk in (row for kind, row in _PLAN_CONSENTS.items() if kind in kinds):
        own = [plan for plan in plans if plan.consent == consent]
        _show_plans(own, risk)
        for plan in own:
            annotation = CONSENT_ANNOTATION_BY_TYPE[plan.consent]
            yield ConfigAnnotation(plan.version.path, plan.version.name, annotation, plan.digest)


def _show_outages(work: WaitingWork) -> Iterator[ConfigAnnotation]:
    report = work.judge_outages()
    if report.held:
        echo(*report.describe())
        consents = report.consents
    else:
        consents = dict(work.list_kept_consents())
        for version, text in consents.items():
            echo(
                f"{version.device}: the write was held for {text.partition(';')[0]}, which cannot be judged at present"
            )

    for version, text in consents.items():
        yield ConfigAnnotation(version.path, version.name, ANNOTATION_ALLOW_OUTAGE, text)


def _show_plans(plans: Sequence[WaitingPlan], risk: str) -> None:
    if not plans:
        return
    from gitops_ctl.cli.nac.diff_output import print_diffs  # noqa: PLC0415 - they load the drivers
    from gitops_ctl.devices.config.explain.observation import read_observation  # noqa: PLC0415

    echo(f"These plans {risk}:", "")
    print_diffs([read_observation(parse_config(plan.config), now=SystemClock().wall()) for plan in plans])
