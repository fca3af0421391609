"""Shared by the nac commands: the PATH argument, project loading and device selection."""

import difflib
import os
import sys
from collections.abc import Iterable, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Final

import click

from gitops_ctl.cli.findings import render_diagnostic
from gitops_ctl.cli.output import echo
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import NotFound
from gitops_ctl.devices.config.validation.project import validate_project
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.files.nac_data import KIND_BY_PRODUCT
from gitops_ctl.documents.nac.files import DirectoryFiles, ProjectFiles
from gitops_ctl.documents.nac.model import ResolvedDevice, ResolvedProject
from gitops_ctl.documents.nac.resolve import DeviceSelection
from gitops_ctl.workflows.projects.named_devices import find_result, resolve_changed
from gitops_ctl.workflows.projects.on_disk import find_checkout, find_root
from gitops_ctl.workflows.projects.resolve import resolve_files
from gitops_ctl.workflows.projects.resolve_cache import KnownResult, open_resolve_cache

MAX_SHOWN_PROBLEMS: Final = 100

path_argument = click.argument("path", type=click.Path(exists=True, path_type=Path))
product_option = click.option(
    "--product",
    type=click.Choice(tuple(KIND_BY_PRODUCT)),
    default="iosxe",
    show_default=True,
    help="The top-level key of the data.",
)


def load_project(
    path: Path,
    *,
    files: ProjectFiles | None = None,
    selection: DeviceSelection | None = None,
    warnings: list[Diagnostic] | None = None,
) -> ResolvedProject:
    """Resolve the Network as Code project at `path`, and print its problems. An error ends the command.

    The data is also checked against the drivers' mapping tables. `files` stand in for those on disk. If there
    is no error, the problems are added to a given list of `warnings` instead of being printed.
    """
    checkout = find_checkout(path)
    project = resolve_files(files or DirectoryFiles(checkout), find_root(path), selection=selection)
    problems = validate_project(project)
    if warnings is None:
        report_problems(problems, checkout)
    else:
        stop_on_errors(problems, checkout)
        warnings.extend(problems)
    return project


def load_device(path: Path, name: str, *, validate: bool, files: ProjectFiles | None = None) -> ResolvedDevice:
    """Return one device as `load_project` and `select_device` would. Of the others, only changed ones are read."""
    checkout = find_checkout(path)
    root = find_root(path)
    with open_resolve_cache(checkout) as cache:
        known = find_result(cache, root)

    # The hint for an unknown name needs all devices.
    named = [own for own, file in known.files.items() if name in (own, file.name)]
    project, _ = resolve_changed(files or DirectoryFiles(checkout), root, known if named else KnownResult(), also=named)
    report_problems(validate_project(project) if validate else project.problems, checkout)
    return select_device(project, name)


def show_path(base: Path, path: str) -> str:
    """Return `path`, which is relative to `base`, in a form that can be opened from the working directory."""
    full = base / path
    return os.path.relpath(full) if full.is_relative_to(Path.cwd()) or Path.cwd().is_relative_to(base) else str(full)


def report_problems(problems: Iterable[Diagnostic], base: Path) -> None:
    """Write problems in files below `base` to stderr, and exit with 1 if one is an error."""
    found = list(problems)
    show_problems(found, base)
    if any(problem.is_error for problem in found):
        raise click.exceptions.Exit(1)


def stop_on_errors(problems: Sequence[Diagnostic], base: Path) -> None:
    """Report the problems of data that is about to be committed, but only if one is an error."""
    if any(problem.is_error for problem in problems):
        # The warning about a secret says that it is in Git, and a new one is not.
        shown = (problem for problem in problems if problem.is_error or problem.code is not ErrorCode.PLAIN_SECRET)
        report_problems(shown, base)


def show_problems(problems: Iterable[Diagnostic], base: Path) -> None:
    """Write problems in files below `base` to stderr."""
    ordered = sorted(problems, key=lambda problem: not problem.is_error)
    # Errors come last, where the terminal shows them.
    for problem in sorted(ordered[:MAX_SHOWN_PROBLEMS], key=lambda problem: problem.is_error):
        shown = replace(problem, file=show_path(base, problem.file))
        sys.stderr.write(f"{render_diagnostic(shown)}\n\n")
    if len(ordered) > MAX_SHOWN_PROBLEMS:
        echo(f"{len(ordered) - MAX_SHOWN_PROBLEMS} more diagnostics are not shown.", err=True)


def select_device(project: ResolvedProject, name: str) -> ResolvedDevice:
    """Return the project's device that has `name` in the data or as its Kubernetes object name; raises NotFound."""
    if (device := project.find_device(name)) is not None:
        return device
    if name in project.skipped:
        message = f"device {name} is not managed: {project.skipped[name]}"
        raise NotFound(message, hint="name a managed device; `gitops-ctl nac resolve PATH` lists them")
    names = {device.name.lower(): device.name for device in project.devices}
    close = difflib.get_close_matches(name.lower(), names, n=1)
    hint = f"did you mean {names[close[0]]}?" if close else "`gitops-ctl nac resolve PATH` lists the devices"
    raise NotFound(f"the data has no device {name}", hint=hint)
