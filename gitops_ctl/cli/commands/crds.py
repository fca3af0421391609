"""`gitops-ctl crds`: bring the CRDs of a cluster to this release."""

from pathlib import Path

import click

from gitops_ctl.cli.connection import ClusterTarget, kubeconfig_options, run_with_client
from gitops_ctl.cli.output import echo
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.workflows.bootstrap.crd_plan import plan_crds
from gitops_ctl.workflows.bootstrap.install import is_installed_by_helm
from gitops_ctl.workflows.bootstrap.manifests import apply_crds
from gitops_ctl.workflows.crds import CRDS_BY_FEATURE


@click.command()
@click.argument("features", nargs=-1, type=click.Choice(list(CRDS_BY_FEATURE)))
@click.option("--dry-run", is_flag=True, help="List the CRDs, and change nothing.")
@kubeconfig_options
def crds(*, features: tuple[str, ...], dry_run: bool, kubeconfig: Path | None, context: str | None) -> None:
    """Update the CRDs of gitops-ctl that the cluster has, and add those of the named features.

    The CRDs of other programs stay as they are. If a named feature needs one of their names, nothing is written.
    """

    async def apply(client: KubeClient) -> None:
        plan = await plan_crds(client, features)
        # Helm 4 refuses to upgrade or roll back a CRD that someone else has applied too.
        released = plan.released if plan.released and await is_installed_by_helm(client) else frozenset()
        for name in sorted(released):
            echo(f"keep    {name}, which `helm upgrade` updates")
        for name in sorted(plan.applied - released):
            echo(f"{'create' if name in plan.missing else 'update'}  {name}")
        for name in sorted(plan.foreign):
            echo(f"keep    {name}, which is another program's")
        if not dry_run:
            await apply_crds(client, plan.applied - released)

    run_with_client(ClusterTarget(kubeconfig, context, ""), apply)
