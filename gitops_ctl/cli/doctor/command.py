"""Run the checks of `gitops-ctl doctor`, and print what they find."""

import shutil
from collections.abc import AsyncIterator, Callable, Mapping, Sequence
from dataclasses import asdict
from pathlib import Path
from typing import Final

import click

from gitops_ctl.api.names import SYSTEM_NAMESPACE
from gitops_ctl.cli.connection import ClusterTarget, cluster_options, connect, run_async
from gitops_ctl.cli.doctor import devices, product, sources
from gitops_ctl.cli.doctor.model import CheckOutcome, Finding, Installation
from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, echo, output_option, write_result
from gitops_ctl.core.errors import Forbidden, GitopsError, Unavailable
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.kube import resources
from gitops_ctl.kube.client import KubeClient

Findings = Mapping[str, Sequence[Finding]]
"""By the name of the check."""

CLUSTER_CHECKS: Final[Mapping[str, Callable[[Installation], AsyncIterator[Finding]]]] = {
    "kubernetes": product.check_kubernetes,
    "crds": product.check_crds,
    "admission": product.check_admission,
    "manager": product.check_manager,
    "sources": sources.check_sources,
    "syncs": sources.check_syncs,
    "workers": devices.check_workers,
    "secrets": devices.check_secrets,
}
_PROGRAMS: Final = {"git": "install Git", "ssh-keygen": "install the OpenSSH client, unless you sign with OpenPGP"}
_SHOWN_PER_FIX: Final = 5


@click.command()
@cluster_options
@output_option
def doctor(*, kubeconfig: Path | None, context: str | None, namespace: str, output: OutputFormat) -> int:
    """Check an installation, on a server or in a cluster, and name the fix of each problem.

    It changes nothing and contacts no device. Some checks need an administrator's permissions.

    Exit code: 0 if every check ran and found at most warnings, 1 otherwise.
    """
    findings = run_async(_run_checks(ClusterTarget(kubeconfig, context, namespace)))
    _write_findings(findings, form=output)
    return (
        0 if all(_get_outcome(found) in (CheckOutcome.OK, CheckOutcome.WARNING) for found in findings.values()) else 1
    )


async def _run_checks(target: ClusterTarget) -> Findings:
    findings: dict[str, Sequence[Finding]] = {
        "programs": [
            Finding(name, "it is not on the PATH, so you cannot sign commits here", fix, CheckOutcome.WARNING)
            for name, fix in _PROGRAMS.items()
            if shutil.which(name) is None
        ]
    }
    try:
        async with connect(target) as client:
            findings |= await check_cluster(client, namespace=target.namespace)
    except GitopsError as error:
        findings["kubernetes"] = [Finding.from_error(error)]
    return findings


async def check_cluster(client: KubeClient, *, namespace: str) -> Findings:
    """Run every check. One that the user may not run stays unchecked.

    Raises:
        GitopsError: the API server is unreachable, or rejects the credentials.
    """
    deployment = await _find_manager(client)
    system_namespace = get_str(deployment or {}, "metadata", "namespace") or SYSTEM_NAMESPACE
    installation = Installation(client, namespace, system_namespace, deployment)
    findings: dict[str, list[Finding]] = {name: [] for name in CLUSTER_CHECKS}
    for name, check in CLUSTER_CHECKS.items():
        try:
            async for finding in check(installation):
                findings[name].append(finding)
        except Forbidden as error:
            fix = "run this as an administrator"
            findings[name].append(Finding("", f"you may not {error.subject}", fix, CheckOutcome.UNCHECKED))
        except Unavailable:
            raise
        except GitopsError as error:
            findings[name].append(Finding.from_error(error))
    return findings


async def _find_manager(client: KubeClient) -> JsonObject | None:
    """Helm can install it into any namespace."""
    try:
        found = await client.collect(
            resources.DEPLOYMENT.path(), keep=lambda obj: obj, field_selector="metadata.name=gitops-ctl-manager"
        )
    except Forbidden:
        return None
    return next(iter(found.items), None)


def _get_outcome(findings: Sequence[Finding]) -> CheckOutcome:
    return max((finding.outcome for finding in findings), key=list(CheckOutcome).index, default=CheckOutcome.OK)


def _write_findings(findings: Findings, *, form: OutputFormat) -> None:
    checks: list[JsonObject] = [
        {"name": name, "outcome": _get_outcome(found).value, "findings": [_to_json(item) for item in found]}
        for name, found in findings.items()
    ]
    rows = tuple((name, _get_outcome(found).value) for name, found in findings.items())
    failed = tuple(name for name, found in findings.items() if found)
    write_result(CommandResult("Doctor", {"checks": checks}, Table(("CHECK", "OUTCOME"), rows), failed), form=form)
    if form not in (OutputFormat.TABLE, OutputFormat.WIDE):
        return
    for name, found in findings.items():
        for fix in dict.fromkeys(finding.fix for finding in found):
            same = [finding for finding in found if finding.fix == fix]
            shown = same if form is OutputFormat.WIDE else same[:_SHOWN_PER_FIX]
            echo("", *(": ".join(filter(None, (name, item.subject, item.message))) for item in shown))
            if len(shown) < len(same):
                echo(f"  and {len(same) - len(shown)} more; `-o wide` lists all")
            echo(f"  fix: {fix}")


def _to_json(finding: Finding) -> JsonObject:
    return {**asdict(finding), "outcome": finding.outcome.value}
