"""Offer to add the consent to a commit whose writes the controller would hold for an outage."""

import sys
from typing import TYPE_CHECKING

import click

from gitops_ctl.api.names import ANNOTATION_ALLOW_OUTAGE
from gitops_ctl.cli.output import echo
from gitops_ctl.core.conditions import format_list
from gitops_ctl.trust.checkout import Checkout
from gitops_ctl.workflows.changes.annotations import ConfigAnnotation, annotate_configs

if TYPE_CHECKING:
    from gitops_ctl.workflows.changes.network_report import NetworkReport

allow_outage_option = click.option(
    "--allow-outage", is_flag=True, help="Consent to the outages that the preview shows. --yes alone does not."
)


def ask_for_consents(checkout: Checkout, report: NetworkReport | None) -> dict[str, bytes]:
    """Return the files of a draft with the consent to its outages, if the user gives it; otherwise none."""
    if report is None or not report.added or not sys.stdin.isatty():
        return {}
    names = format_list(list(dict.fromkeys(outage.name for outage in report.added)))
    if not click.confirm(f"Consent to the outage of {names}? Otherwise the commit is held", default=False):
        return {}
    contents = write_consents(checkout, report)
    result = "" if report.inherited else ", so it is not held"
    echo(f"The commit consents to the outage of {names}{result}.")
    return contents


def write_consents(checkout: Checkout, report: NetworkReport) -> dict[str, bytes]:
    """Return the files of a draft with the consent to the outages that hold it."""
    blobs = {version.path: version.blob for version in report.consents}
    annotations = (
        ConfigAnnotation(version.path, version.name, ANNOTATION_ALLOW_OUTAGE, text)
        for version, text in report.consents.items()
    )
    return annotate_configs(annotations, lambda path: checkout.store.blob(blobs[path]))
