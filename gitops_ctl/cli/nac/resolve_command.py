"""`gitops-ctl nac resolve`: validates Network as Code data, and prints or writes the configurations that it yields."""

import re
import sys
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Final

import click

from gitops_ctl.api.cisco.network_checks import MAX_GROUP_MEMBERS
from gitops_ctl.cli.nac.options import load_device, load_project, report_problems, select_device, show_path
from gitops_ctl.cli.option_groups import group_options
from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, echo, format_json, write_result
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, get_list
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.files.nac_data import CONTROLLER_PRODUCTS, KIND_BY_PRODUCT, PRODUCTS
from gitops_ctl.documents.nac.controllers.products import list_products
from gitops_ctl.documents.nac.export import ExportOptions, ExportPlan, build_group, sort_keys
from gitops_ctl.documents.nac.files import DirectoryFiles, ProjectFiles
from gitops_ctl.documents.nac.incremental import ChangedDevices, InputDigests
from gitops_ctl.documents.nac.model import ResolvedProject
from gitops_ctl.documents.nac.writer import format_yaml
from gitops_ctl.workflows.projects.merging import is_run_as_hook, stage_repaired_files
from gitops_ctl.workflows.projects.on_disk import find_checkout, find_root, plan_resolved_files, write_plan
from gitops_ctl.workflows.projects.remember import remember_resolved

if TYPE_CHECKING:
    from gitops_ctl.workflows.projects.staged import StagedFiles

_CONTROLLER_OPTIONS: Final = ("controller", "name", "show")
_DEVICE_SETTINGS: Final = ("drift_policy", "checks", "outages", "group", "secret_name", "reformat")


def _check_name(_context: click.Context, parameter: click.Parameter, value: str) -> str:
    label = r"[a-z0-9](?:[-a-z0-9]{0,61}[a-z0-9])?"
    pattern = label if parameter.name == "namespace" else rf"{label}(?:\.{label})*"
    if value and (len(value) > 253 or not re.fullmatch(pattern, value)):
        raise click.BadParameter("use lower-case letters, digits and '-', with a letter or digit at each end")
    return value


_name_option: Final = partial(click.option, default="", callback=_check_name)


def _take_one_group(_context: click.Context, _parameter: click.Parameter, groups: tuple[str, ...]) -> str | None:
    if len(groups) > 1:
        raise click.UsageError("--group can be given once; commit each group on its own")
    return groups[0] if groups else None


@dataclass(frozen=True, slots=True)
class _ResolveRequest:
    """The arguments and options of `gitops-ctl nac resolve`."""

    given_path: Path | None
    product: str
    directory: Path | None
    device: str | None
    output: str | None
    namespace: str
    drift_policy: str | None
    checks: str | None
    outages: str | None
    group: str | None
    secret_name: str
    controller: str
    name: str
    show: str | None
    reformat: bool
    staged: bool
    exit_code: bool

    @property
    def path(self) -> Path:
        return self.given_path or Path()

    @property
    def is_for_devices(self) -> bool:
        return self.product in KIND_BY_PRODUCT


@click.command("resolve")
@click.argument("given_path", metavar="[PATH]", required=False, type=click.Path(exists=True, path_type=Path))
@click.option(
    "--write",
    "directory",
    type=click.Path(file_okay=False, path_type=Path),
    metavar="DIR",
    help="Write one IOSXEConfig or IOSXRConfig per managed device, or one NetworkControllerConfig, into DIR.",
)
@click.option("--device", metavar="NAME", help="Print the resolved configuration of this device.")
@click.option("-o", "--output", type=click.Choice(["json", "yaml"]), help="Output format.")
@_name_option("-n", "--namespace", help="Namespace of the objects. Default: that of the existing files.")
@click.option(
    "--drift-policy",
    type=click.Choice(["report", "revert", "pause"]),
    help="Set it in every file. Default: an existing file keeps its value, a new one gets report.",
)
@click.option(
    "--checks",
    type=click.Choice(["undo", "undo-fleet", "report", "skip"]),
    help="What happens if a change loses a neighbor; set in every file. Default: that of the existing files, or undo.",
)
@click.option(
    "--outages",
    type=click.Choice(["hold", "report"]),
    help="Whether an outage waits for a consent; set in every file. Default: that of the existing files, or hold.",
)
@click.option(
    "--group",
    metavar="DEVICE,DEVICE",
    multiple=True,
    callback=_take_one_group,
    help="Write this change to these devices at the same time, and confirm it on all or none.",
)
@_name_option(
    "--secret-name",
    help="The Secret that holds !env and !vault values. Default: that of the existing files, or nac-secrets.",
)
@click.option(
    "--product",
    type=click.Choice(PRODUCTS),
    callback=lambda _context, _option, value: value or "",
    help="The top-level key to resolve; iosxe and iosxr go together. Default: those, else the only product in the data.",
)
@_name_option(
    "--controller",
    help="Name of the NetworkController. Default: that in the existing file, or the type of the adapter.",
)
@_name_option(
    "--name", help="Name of the NetworkControllerConfig. Default: that in the existing file, or that of the controller."
)
@click.option(
    "--show",
    type=click.Choice(["document", "origins"]),
    help="Print the resolved document of a controller, or the file and line of each of its values.",
)
@click.option(
    "--reformat", is_flag=True, help="Give existing files the layout of new ones, which has fewer merge conflicts."
)
@click.option(
    "--staged", is_flag=True, help="Resolve the data in Git's index, and stage the result. For a pre-commit hook."
)
@click.option(
    "--exit-code",
    is_flag=True,
    help="Exit with 2 if a file was created, changed or removed. --staged then stages nothing.",
)
@group_options("request", _ResolveRequest)
def command(request: _ResolveRequest) -> None:
    """Resolve raw Network as Code data into one configuration per device, or one document for a controller.

    PATH is a Terraform root, a data directory, a directory that holds data/, or one file. Without --write, --device and
    --show, the data is validated and its devices or sections are listed.

    --write also repairs resolved files that have merge conflicts. During a merge or rebase, it stages them.

    --staged needs no PATH and no --write: it then updates all resolved files of the repository. Edits that are not staged
    and untracked files stay out. A Git hook that writes resolved files must have it.
    """
    if request.given_path is None and not request.staged:
        raise click.UsageError("Missing argument 'PATH'.")
    if request.staged and request.directory is None:
        _resolve_all_staged(request)
    elif request.staged:
        _resolve_staged(request)
    elif _is_hook_for_checkout(request):
        raise Refused(
            "a hook without --staged would commit edits that are not staged",
            code=ErrorCode.HOOK_WITHOUT_STAGED,
            subject="nac resolve --write",
        )
    else:
        _resolve(request, None)


def _is_hook_for_checkout(request: _ResolveRequest) -> bool:
    """Return True if Git runs the command while it commits the checkout that gets the resolved files."""
    if request.directory is None or not is_run_as_hook():
        return False
    checkout = find_checkout(request.path)
    return request.directory.resolve().is_relative_to(checkout) and (checkout / ".git").exists()


def _resolve_all_staged(request: _ResolveRequest) -> None:
    from gitops_ctl.cli.nac.resolve_staged import open_staged, plan_all, write_plans  # noqa: PLC0415 - it loads Git

    options = ("given_path", "product", "device", "namespace", *_DEVICE_SETTINGS, *_CONTROLLER_OPTIONS)
    if any(getattr(request, name) for name in options):
        raise click.UsageError("without --write, --staged updates all resolved files, and takes no PATH or setting")
    with open_staged(Path()) as staged:
        updates = plan_all(staged)
        plans = [update.plan for update in updates]
        write_plans(staged, plans, stages=not request.exit_code, updates=updates)
    _report(plans, request, partial(show_path, staged.checkout.path), set())


def _resolve_staged(request: _ResolveRequest) -> None:
    from gitops_ctl.cli.nac.resolve_staged import open_staged  # noqa: PLC0415 - it loads Git

    with open_staged(request.path) as staged:
        if request.directory and not request.directory.resolve().is_relative_to(staged.checkout.path):
            raise click.UsageError("--staged writes into the index, so DIR must be in the repository")
        _resolve(request, staged)


def _resolve(request: _ResolveRequest, staged: StagedFiles | None) -> None:
    """Resolve one project, from the index if that is `staged`, and else from the disk."""
    request = replace(request, product=request.product or _detect_product(request, _get_files(staged)))
    foreign = _CONTROLLER_OPTIONS if request.is_for_devices else ("device", *_DEVICE_SETTINGS)
    if given := [name for name in foreign if getattr(request, name)]:
        raise click.UsageError(f"--{given[0].replace('_', '-')} does not apply to {request.product} data")
    if request.directory is not None and (request.device is not None or request.show):
        raise click.UsageError("--write resolves the whole project, so it cannot be combined with --device or --show")
    settings = ("namespace", *_DEVICE_SETTINGS, "controller", "name", "exit_code")
    if request.directory is None and (given := [name for name in settings if getattr(request, name)]):
        raise click.UsageError(f"--{given[0].replace('_', '-')} needs --write")
    if request.is_for_devices:
        _resolve_devices(request, staged)
    else:
        _resolve_controller(request, staged)


def _get_files(staged: StagedFiles | None) -> ProjectFiles | None:
    return staged.tree.files if staged else None


def _detect_product(request: _ResolveRequest, files: ProjectFiles | None) -> str:
    path = request.path
    products = list_products(files or DirectoryFiles(find_checkout(path)), find_root(path))
    if not products and any(getattr(request, name) for name in _CONTROLLER_OPTIONS):
        raise click.UsageError(f"no data file in {path} has one of the keys {', '.join(CONTROLLER_PRODUCTS)}")
    if not products or products[0] in KIND_BY_PRODUCT:
        return (products or PRODUCTS)[0]
    if len(products) > 1:
        raise click.UsageError(f"the data is for {' and '.join(products)}; choose one with --product")
    return products[0]


def _resolve_devices(request: _ResolveRequest, staged: StagedFiles | None) -> None:
    path = request.path
    output = request.output
    directory = request.directory
    if request.device is not None:
        device = load_device(path, request.device, validate=False, files=_get_files(staged))
        configuration = sort_keys(device.configuration)
        text = format_json(configuration) if output == "json" else format_yaml(configuration)
        sys.stdout.buffer.write(text.encode())  # JSON and YAML are UTF-8 in every locale
        return

    selection = ChangedDevices(InputDigests())
    # In a hook, the warnings wait until no new value has stopped the commit.
    warnings: list[Diagnostic] | None = [] if staged and directory else None
    project = load_project(path, files=_get_files(staged), selection=selection, warnings=warnings)
    if directory is None:
        write_result(_list_devices(project, find_checkout(path)), form=OutputFormat(output or "table"))
    else:
        group = {} if request.group is None else _select_group(project, request.group)
        options = ExportOptions(
            request.namespace,
            request.drift_policy or "",
            request.secret_name,
            request.checks or "",
            outages=request.outages or "",
            group=group,
            reformat=request.reformat,
        )
        keys = {secret.key for device in project.devices for secret in device.secrets}
        plan = plan_resolved_files(project, path, directory, options, _get_files(staged))
        remember_resolved(project, selection.build_digests(), plan, path=path, directory=directory)
        _write_and_report(plan, request, directory, keys, staged)
        report_problems(warnings or (), find_checkout(path))


def _select_group(project: ResolvedProject, names: str) -> JsonObject:
    group = build_group(select_device(project, name.strip()) for name in names.split(",") if name.strip())
    if not 2 <= len(get_list(group, "members")) <= MAX_GROUP_MEMBERS:
        raise click.UsageError(f"--group takes 2 to {MAX_GROUP_MEMBERS} devices, separated by commas")
    return group


def _resolve_controller(request: _ResolveRequest, staged: StagedFiles | None) -> None:
    from gitops_ctl.cli.nac import resolve_controller  # noqa: PLC0415 - device projects need no adapter

    project = resolve_controller.load_project(request.path, request.product, _get_files(staged))
    if request.directory is None:
        resolve_controller.show_project(project, request.path, show=request.show, output=request.output)
        return
    names = {"namespace": request.namespace, "controller": request.controller, "name": request.name}
    plan = resolve_controller.plan_export(
        project, request.path, request.directory.resolve(), _get_files(staged), **names
    )
    _write_and_report(plan, request, request.directory, {secret.key for secret in project.document.secrets}, staged)


def _list_devices(project: ResolvedProject, checkout: Path) -> CommandResult:
    devices: list[JsonObject] = [
        {
            "name": device.name,
            "object": device.object_name,
            "keys": sorted(device.configuration),
            "cli": [block.name for block in device.cli],
            "secrets": [
                {
                    "pointer": secret.pointer,
                    "key": secret.key,
                    "file": show_path(checkout, secret.origin.file),
                    "line": secret.origin.line,
                }
                for secret in device.secrets
            ],
        }
        for device in project.devices
    ]
    rows = tuple(
        (
            device.name,
            device.object_name,
            str(len(device.cli)),
            str(len(device.secrets)),
            ",".join(sorted(device.configuration)),
        )
        for device in project.devices
    )
    table = Table(("DEVICE", "OBJECT", "CLI", "SECRETS", "KEYS"), rows)
    return CommandResult("NacDevices", {"devices": devices, "skipped": project.skipped}, table)


def _write_and_report(
    plan: ExportPlan, request: _ResolveRequest, directory: Path, secrets: set[str], staged: StagedFiles | None
) -> None:
    """Write the resolved files of `plan` into `directory`, and print what changed and which `secrets` are needed."""
    checkout = find_checkout(request.path)
    report_problems(plan.problems, checkout)
    next_step = ""
    if staged is None:
        write_plan(plan, checkout, directory.resolve())
        next_step = stage_repaired_files(checkout, plan)
    else:
        from gitops_ctl.cli.nac.resolve_staged import write_plans  # noqa: PLC0415 - it loads Git

        write_plans(staged, [plan], stages=not request.exit_code)
    _report([plan], request, lambda name: str(directory / Path(name).name), secrets, next_step)


def _report(
    plans: Sequence[ExportPlan],
    request: _ResolveRequest,
    show: Callable[[str], str],
    secrets: set[str],
    next_step: str = "",
) -> None:
    """Print the files that changed, each by the path that `show` gives. With `--exit-code`, exit with 2 if there is one.

    `secrets` are keys of a Secret, or a network controller's secret aliases.
    """
    files = {
        "created": [show(name) for plan in plans for name in plan.created],
        "changed": [show(name) for plan in plans for name in plan.changed],
        "removed": [show(name) for plan in plans for name in plan.removed],
        "unchanged": [show(name) for plan in plans for name in plan.unchanged],
    }
    has_changes = files["created"] or files["changed"] or files["removed"]
    is_device = request.is_for_devices or not request.product
    if request.output is not None:
        data = {**files, "secretKeys" if is_device else "aliases": sorted(secrets)}
        write_result(CommandResult("NacResolve", data, Table((), ())), form=OutputFormat(request.output))
    else:
        for action in ("created", "changed", "removed"):
            echo(*(f"{action} {name}" for name in files[action]))
        # In the output of `git commit`, a row of zeros would seem to be about the whole commit.
        if has_changes or not is_run_as_hook():
            echo(", ".join(f"{len(names)} {action}" for action, names in files.items()))
        if secrets:
            need = (
                "The Secret needs these keys" if is_device else "The NetworkController needs these intentSecretSources"
            )
            echo(f"{need}: {', '.join(sorted(secrets))}")
    if next_step:
        echo(f"The resolved files are staged. Next, {next_step}.", err=True)
    if request.exit_code and has_changes:
        raise click.exceptions.Exit(2)
