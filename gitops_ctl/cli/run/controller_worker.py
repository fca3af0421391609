"""`gitops-ctl worker controller`: the worker that connects to one network controller, such as Catalyst Center."""

from pathlib import Path

import click

from gitops_ctl.cli.run.options import kubeconfig_option, process_options
from gitops_ctl.core.tasks import run_loop
from gitops_ctl.network_controllers.model import ControllerIdentity, WorkerBinding


@click.command()
@click.option("--controller-namespace", required=True, help="Namespace of the NetworkController.")
@click.option("--controller-name", required=True, help="Name of the NetworkController.")
@click.option("--controller-uid", required=True, help="Its UID.")
@click.option("--controller-type", required=True, help="Its spec.type.")
@click.option("--controller-generation", required=True, type=click.IntRange(min=1), help="Its generation.")
@click.option("--controller-descriptor-digest", required=True, help="Digest of the manager's adapter descriptor.")
@kubeconfig_option
@click.option(
    "--root",
    type=click.Path(file_okay=False, path_type=Path),
    default=Path("/"),
    help="Directory that holds the Pod's volumes at their usual paths, when running outside a Pod.",
)
@process_options
def controller(  # noqa: PLR0913 - one parameter per option
    *,
    controller_namespace: str,
    controller_name: str,
    controller_uid: str,
    controller_type: str,
    controller_generation: int,
    controller_descriptor_digest: str,
    kubeconfig: Path | None,
    root: Path,
    health_address: str,
    metrics_address: str,
) -> int:
    """Serve one NetworkController until SIGTERM. The manager starts it with the right options.

    Exit code: 12 to 20 if the options, the bootstrap ConfigMap, the image and the live object do not agree.
    """
    # The engine is not needed for a help text or for the other workers.
    from gitops_ctl.app.controller_worker import ControllerWorkerSettings, run_controller_worker  # noqa: PLC0415

    identity = ControllerIdentity(controller_namespace, controller_name, controller_uid, controller_type)
    settings = ControllerWorkerSettings(
        binding=WorkerBinding(identity, controller_generation, controller_descriptor_digest),
        kubeconfig=kubeconfig,
        root=root,
        health_address=health_address,
        metrics_address=metrics_address,
    )
    return run_loop(run_controller_worker(settings))
