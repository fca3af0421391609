"""`gitops-ctl up` and `gitops-ctl down`: start and stop a local control plane with the manager."""

import shlex
import shutil
import sys
from collections.abc import Mapping
from dataclasses import asdict, replace
from pathlib import Path

import click

from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, echo, output_option, write_result
from gitops_ctl.cli.setup.restart import restart_cluster_manager
from gitops_ctl.cli.system_options import (
    SystemFlags,
    override_options,
    require_free_metrics_address,
    require_same_monitoring,
    require_same_workers,
    system_options,
    validate_optional_namespace,
)
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.progress import open_progress
from gitops_ctl.core.tasks import run_loop
from gitops_ctl.server.forge.gitea import GiteaDirectory
from gitops_ctl.server.lab_processes import stop_demos, stop_labs
from gitops_ctl.server.options import SystemOptions
from gitops_ctl.server.programs.binaries import list_assets_warnings
from gitops_ctl.server.state import SystemDirectory, SystemState, default_directory
from gitops_ctl.server.system import Provider, bring_up, require_no_server, run_in_foreground, take_down, uses_kind
from gitops_ctl.workflows.checkout.cluster import CheckoutCluster, read_checkout_cluster

_FLAG_NAMES = {"names": "name", "image_source_ca": "image-source-ca-file", "endpoints": "notifications-file"}
_NEED_MANAGER = (
    "devices",
    "controllers",
    "history",
    "packed_storage",
    "image_source_allow",
    "image_source_ca",
    "endpoints",
    "metrics_address",
    "network_workers",
    "history_sessions",
)

_directory = click.option(
    "--directory",
    type=click.Path(file_okay=False, path_type=Path),
    default=default_directory,
    show_default="$XDG_STATE_HOME/gitops-ctl/local",
    help="State directory of the local system.",
)


@click.command()
@click.option(
    "--kubeconfig",
    type=click.Path(exists=True, dir_okay=False, path_type=Path),
    help="Use this cluster instead of starting one.",
)
@click.option("--context", help="Context in that kubeconfig.")
@click.option(
    "--provider",
    type=click.Choice([provider.value for provider in Provider]),
    default=Provider.AUTO.value,
    show_default=True,
    help="auto uses kind if it is installed and its container engine runs, otherwise local processes.",
)
@click.option("--foreground", is_flag=True, help="Run in the foreground until Ctrl-C.")
@click.option(
    "--nodes",
    type=click.IntRange(0, 1000),
    default=0,
    help="Number of simulated Nodes. More than 16 requires building kwok.",
)
@click.option("--forge", is_flag=True, help="Also run a Gitea, for repositories, pull requests and reviews.")
@click.option(
    "--devices",
    metavar="NAMESPACE",
    callback=validate_optional_namespace,
    help="Run the network worker for the CiscoDevices of this namespace on this machine. Default: the one that "
    "`onboard` used here.",
)
@click.option(
    "--controllers",
    metavar="NAMESPACE",
    callback=validate_optional_namespace,
    help="Run a worker for each NetworkController of this namespace on this machine.",
)
@click.option("--manager/--no-manager", default=True, show_default=True, help="Install gitops-ctl and run its manager.")
@system_options
@_directory
@output_option
def up(  # noqa: PLR0913 - one parameter per option
    *,
    kubeconfig: Path | None,
    context: str | None,
    provider: str,
    foreground: bool,
    manager: bool,
    reset: bool,
    directory: Path,
    output: OutputFormat,
    flags: SystemFlags,
) -> None:
    """Start Kubernetes and the manager on this machine, and print the kubeconfig.

    The first available option is used: the cluster in --kubeconfig, the programs in KUBEBUILDER_ASSETS, a kind cluster
    if kind is installed and its container engine runs, or programs downloaded once from conda-forge (112 MB; on
    platforms other than x86-64 they are built from Go modules).

    Nothing is installed into a cluster given with --kubeconfig; use `gitops-ctl bootstrap` for that. kind is not used
    with --foreground, or with --audit, --nodes, --forge, --devices, --controllers, --history, --listen or the options
    for workers, image sources, notifications and metrics, which are remembered for the next start. To run for good, use
    `gitops-ctl server install`.

    After `gitops-ctl topology import`, it starts the manager that the import ran on this machine again.
    """
    is_elsewhere = kubeconfig is not None or provider == Provider.KIND.value
    _require_compatible({"foreground": foreground, **asdict(flags)}, is_elsewhere=is_elsewhere, manager=manager)
    if context and kubeconfig is None:
        raise click.UsageError("--context requires --kubeconfig")
    system = SystemDirectory(directory.absolute())
    is_plain = provider == Provider.AUTO.value and manager and not (foreground or reset or any(asdict(flags).values()))
    if is_plain and (state := restart_cluster_manager(system, kubeconfig, context)):
        write_result(_build_result(state), form=output)
        return

    require_no_server(system)
    options = SystemOptions() if is_elsewhere else _choose_options(system, flags, reset=reset)
    if not is_elsewhere:
        _prepare_options(options, system, is_address_new=bool(flags.metrics_address))
    request = options.build_request(system.path, manager=manager)
    request = replace(
        request, kubeconfig=kubeconfig and kubeconfig.absolute(), context=context, provider=Provider(provider)
    )
    echo(*(list_assets_warnings() if kubeconfig is None else ()), err=True)
    with open_progress(sys.stderr) as progress:
        if foreground:
            if not system.is_locked():
                options.save(system)
            run_loop(run_in_foreground(request, progress=progress, clock=SystemClock()))
            return
        state = run_loop(bring_up(request, progress=progress, clock=SystemClock()))
    if not is_elsewhere:
        options.save(system)
    write_result(_build_result(state), form=output)
    if output.is_table:
        _print_next_steps(state, system)


def _prepare_options(options: SystemOptions, system: SystemDirectory, *, is_address_new: bool) -> None:
    # A remembered address that is taken must not keep the service from starting at boot.
    if is_address_new:
        require_free_metrics_address(options, system)

    if system.state() is not None and system.is_locked():
        require_same_monitoring(options, system)
        require_same_workers(options, system)
    elif not uses_kind(system):
        options.save_endpoints(system)


def _require_compatible(parts: Mapping[str, object], *, is_elsewhere: bool, manager: bool) -> None:
    for name in filter(parts.get, parts):
        flag = _FLAG_NAMES.get(name, name.replace("_", "-"))
        if is_elsewhere:
            raise click.UsageError(f"--{flag} requires the processes provider")
        if name in _NEED_MANAGER and not manager:
            raise click.UsageError(f"--{flag} requires the manager; omit --no-manager")


def _choose_options(system: SystemDirectory, flags: SystemFlags, *, reset: bool) -> SystemOptions:
    """Return the saved options of `up`, or with `reset` the defaults, overridden by the command-line options `flags`.

    The devices that were onboarded from this checkout get their worker by default. Without it, they would keep the
    status of their last comparison.
    """
    options = SystemOptions(endpoints=b"") if reset else SystemOptions.load(system)
    recorded = None if system.is_server else _find_own_record(system)
    onboarded = recorded.namespace if recorded and not recorded.is_pinned else ""  # `cni import` pins its checkout
    if onboarded == options.controllers and not options.devices:
        onboarded = ""  # only network controllers were onboarded
    return override_options(replace(options, devices=onboarded or options.devices), flags).with_default_history(options)


def _find_own_record(system: SystemDirectory) -> CheckoutCluster | None:
    """Return what `onboard` or `cni import` recorded in the current checkout, if it names this local system."""
    recorded = read_checkout_cluster(Path()) if system.etcd.exists() else None
    return recorded if recorded and recorded.kubeconfig == system.admin_kubeconfig else None


def _print_next_steps(state: SystemState, directory: SystemDirectory) -> None:
    recorded = _find_own_record(directory)
    if recorded and state.devices and state.devices == recorded.namespace:
        echo("", "The devices of this checkout are compared with Git again.", "", "next:", "  gitops-ctl status")
        return
    if recorded and recorded.is_pinned and state.manager:
        echo("", "next:", "  gitops-ctl status")
        return

    kubectl = "kubectl" if shutil.which("kubectl") else state.kubectl or "kubectl"
    local = "--local" if directory.path == default_directory() else '--local --kubeconfig "$KUBECONFIG"'
    first_steps = [
        "gitops-ctl init  # in an empty directory",
        f"gitops-ctl bootstrap . {local} -n gitops --grant --wait",
    ]
    if state.forge:
        first_steps = [
            "gitops-ctl onboard NAME=ADDRESS  # in an empty directory",
            f"gitops-ctl forge connect {state.forge}/OWNER/PROJECT --ca-file CA --account LOGIN",
        ]
    steps = first_steps if state.manager else [f"{kubectl} get namespaces"]
    if state.forge:
        accounts = GiteaDirectory(directory.forge)
        echo("", f"forge: {state.forge}", f"  tokens and passwords: {accounts.accounts}", f"  CA: {accounts.ca_file}")
    if state.controllers:
        log = directory.logs / "NAME-controller-worker.log"
        echo("", f"controllers: each NetworkController of {state.controllers} gets a worker", f"  log: {log}")
    if namespace := state.devices:
        log = directory.logs / "worker-network.log"
        echo("", f"devices: the network worker of {namespace} starts with the first CiscoDevice", f"  log: {log}")
        steps = [
            f"{kubectl} create secret generic NAME -n {namespace} --from-file=username,password,known_hosts",
            f"gitops-ctl bootstrap URL {local} -n {namespace} --path DIRECTORY --grant --wait",
            f"gitops-ctl status -n {namespace}",
        ]
        if directory.path == default_directory():
            steps = [f"gitops-ctl onboard -n {namespace} NAME=ADDRESS  # in an empty directory, or your repository"]
    if state.kubectl:
        echo("", f"kubectl: {state.kubectl}")
    steps = [f"export KUBECONFIG={shlex.quote(state.kubeconfig)}", *steps, directory.format_command("down")]
    echo("", "next:", *(f"  {step}" for step in steps))


@click.command()
@click.option("--purge", is_flag=True, help="Also delete its data, certificates and logs. Other files are kept.")
@click.option("-y", "--yes", is_flag=True, help="Do not ask before --purge. Without a terminal, nothing is asked.")
@_directory
def down(purge: bool, yes: bool, directory: Path) -> None:
    """Stop the local system. Its data is kept for the next `up` unless you pass --purge.

    For the default directory, it also stops the lab, and stops and removes any demo that is still running.
    """
    system = SystemDirectory(directory.absolute())
    require_no_server(system)
    if purge and system.is_ours():
        echo(*_describe_purge(system), err=True)
        if sys.stdin.isatty() and not yes:
            click.confirm("Delete it?", abort=True, err=True)
    demos = run_loop(stop_demos(system.path))
    for name in demos:
        echo(f"stopped and removed `gitops-ctl {name}`", err=True)
    was_up = run_loop(take_down(system, purge=purge))
    labs = run_loop(stop_labs()) if system.path == default_directory() else []
    for name in labs:
        echo(f"stopped the {name} lab", err=True)
    if was_up or not (demos or labs):
        echo("stopped" if was_up else "nothing was running", err=True)
    if uses_kind(system):
        echo("the kind cluster keeps running; --purge deletes it with its data", err=True)
    if purge and (left := system.list_names()):
        echo(f"kept in {system.path}, because `up` did not create them: {format_list(left)}", err=True)


def _describe_purge(system: SystemDirectory) -> list[str]:
    """Return the lines that say what `down --purge` deletes, and what it leaves."""
    lines = [f"--purge deletes the controller's data in {system.path}:"]
    if system.devices.exists():
        lines += [
            "  - the stored logins and host keys of the devices, and the values of `gitops-ctl secret`",
            "  - the history of configurations, except for a copy that was pushed elsewhere",
            "  - the record of what was written to each device, which an undo needs",
        ]
    if system.forge.exists():
        lines.append("  - the repositories, pull requests and accounts of its forge")
    if uses_kind(system):
        lines.append("  - the kind cluster, with all that runs in it")
    lines.append("  - the state of all that it manages, its certificates and its logs")
    return [*lines, "Your checkouts and the configuration on real devices stay as they are."]


def _build_result(state: SystemState) -> CommandResult:
    data: JsonObject = {
        "provider": state.kind,
        "server": state.url,
        "kubernetesVersion": state.version,
        "kubeconfig": state.kubeconfig,
        "auditLog": state.audit_log,
        "supervisor": state.supervisor,
        "processes": dict(state.pids),
        "manager": state.manager,
        "forge": state.forge,
        "devices": state.devices,
        "controllers": state.controllers,
    }
    row = (state.kind, state.url, state.version, state.kubeconfig, ", ".join(f"{k}={v}" for k, v in state.pids.items()))
    table = Table(("PROVIDER", "SERVER", "VERSION", "KUBECONFIG", "PROCESSES"), (row,), wide_from=4)
    return CommandResult("LocalSystem", data, table, (state.kubeconfig,))
