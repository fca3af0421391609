"""Finds the Terraform root that limits a controller's data, when the data directory itself is resolved."""

import posixpath
from collections.abc import Iterator
from typing import Final

import structlog

from gitops_ctl.documents.nac.files import ProjectFiles
from gitops_ctl.documents.nac.model import NacError
from gitops_ctl.documents.nac.terraform import ProjectInputs, read_module_blocks

_SEARCH_DEPTH: Final = 2
_WITHOUT_EFFECT: Final = frozenset({"use_bulk_api"})

log = structlog.get_logger(__name__)


def require_no_limiting_root(files: ProjectFiles, inputs: ProjectInputs, product: str) -> None:
    """Raise NacError if a module block nearby reads the same data files with an argument such as `managed_sites`.

    Without that block, the config would manage the sites of every root.
    """
    if inputs.is_terraform:
        return
    top = posixpath.dirname(inputs.base) if posixpath.basename(inputs.base) == "data" else inputs.base
    for root in _list_roots(files, top, _SEARCH_DEPTH):
        try:
            other = read_module_blocks(files, root, [product]).get(product)
        except NacError as error:
            log.debug("skipped a Terraform root", root=root, cause=error.problem.message)
            continue
        if other is None or set(other.data_files).isdisjoint(inputs.data_files):
            continue
        if limiting := other.arguments.keys() - _WITHOUT_EFFECT:
            name = min(limiting)
            message = f"this module block reads the same data, and {name} may limit what it manages"
            hint = f"resolve the Terraform root {root or '.'} instead of the data alone"
            raise NacError(message, other.arguments[name].origin, hint=hint)


def _list_roots(files: ProjectFiles, directory: str, depth: int) -> Iterator[str]:
    try:
        paths = sorted(path for path in files.list_directory(directory) if not posixpath.basename(path).startswith("."))
    except NacError as error:  # such as a symlink
        log.debug("skipped a directory", directory=directory, cause=error.problem.message)
        return
    if any(path.endswith(".tf") for path in paths):
        yield directory
    if depth == 0:
        return
    for path in paths:
        if files.is_directory(path):
            yield from _list_roots(files, path, depth - 1)
