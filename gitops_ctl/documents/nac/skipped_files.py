"""Warns about data files that this resolver or Cisco's Terraform module skips because of their names."""

import posixpath
from collections.abc import Iterator

from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.nac.controllers.products import list_file_products
from gitops_ctl.documents.nac.files import ProjectFiles
from gitops_ctl.documents.nac.model import Origin, build_problem
from gitops_ctl.documents.nac.terraform import DATA_SUFFIXES, ProjectInputs


def report_file_names(files: ProjectFiles, inputs: ProjectInputs, product: str) -> Iterator[Diagnostic]:
    """Yield a warning for each data file of `product` that is not read because of its name.

    Also warn of each file that is read here, but that Cisco's Terraform module skips as its extension is not lower
    case.
    """
    for path in inputs.skipped_files:
        if product in list_file_products(files, path):
            is_hidden = posixpath.basename(path).startswith(".")
            hint = "remove the dot at the start of its name" if is_hidden else "end its name with .yaml"
            message = f"the file has {product} data, but it is not read because of its name"
            yield build_problem(message, Origin(path), hint=f"{hint}, or move it away", severity="warning")
    for path in inputs.data_files:
        if not path.endswith(DATA_SUFFIXES) and path.lower().endswith(DATA_SUFFIXES):
            message = "the file is read, but Cisco's Terraform module skips a name that does not end in .yaml or .yml"
            yield build_problem(message, Origin(path), hint="write the extension in lower case", severity="warning")
