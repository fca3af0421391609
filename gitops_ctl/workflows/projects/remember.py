"""Keeps the result of `nac resolve --write`, so that the next `ticket` or `plan` resolves only what has changed since."""

import os
from pathlib import Path

from gitops_ctl.documents.nac.export import ExportPlan
from gitops_ctl.documents.nac.files import ListedFiles
from gitops_ctl.documents.nac.incremental import InputDigests
from gitops_ctl.documents.nac.model import ResolvedProject
from gitops_ctl.workflows.projects.on_disk import find_checkout
from gitops_ctl.workflows.projects.resolve import describe_files
from gitops_ctl.workflows.projects.resolve_cache import KnownResult, open_resolve_cache
from gitops_ctl.workflows.projects.trees import ResolveTarget


def remember_resolved(
    project: ResolvedProject, inputs: InputDigests, plan: ExportPlan, *, path: Path, directory: Path
) -> None:
    """Cache the valid project at `path` with the files that `plan` leaves in `directory`, unless that has problems."""
    if plan.problems:
        return

    # A file on disk may have been edited since it was compared.
    compared = ListedFiles(plan.parsed, lambda file: plan.parsed[file].documents[0].text)
    overrides = tuple(override for device in project.devices for override in device.overrides)
    result = KnownResult(inputs, dict(describe_files(compared, plan)), overrides)

    checkout = find_checkout(path)
    target = ResolveTarget(project.root, os.path.relpath(directory.resolve(), checkout))
    with open_resolve_cache(checkout) as cache:
        cache.results[target.cache_key] = result
