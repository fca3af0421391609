"""Reads the devices and groups of a project without resolving their configuration."""

from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.nac.files import ProjectFiles, RecordingFiles
from gitops_ctl.documents.nac.hcl.values import Budget
from gitops_ctl.documents.nac.inventory import DataInventory, read_inventory
from gitops_ctl.documents.nac.merge import Merger
from gitops_ctl.documents.nac.model import NacError, Node, Origin
from gitops_ctl.documents.nac.resolve import MAX_PROJECT_STEPS, DeviceSelection
from gitops_ctl.documents.nac.terraform import ProjectInputs


def load_inventory(
    files: ProjectFiles, inputs: ProjectInputs, product: str, selection: DeviceSelection = DeviceSelection()
) -> DataInventory:
    """Load and merge the data files of one product, and return its devices, groups and templates.

    A device whose files `selection` does not read has only its name.

    Raises:
        NacError: the first error in the data.
    """
    problems: list[Diagnostic] = []
    documents = selection.load_data(RecordingFiles(files), inputs, problems, product)
    merged = Merger(Budget(MAX_PROJECT_STEPS), problems).merge([Node({}, Origin(inputs.base or ".")), *documents])
    inventory = read_inventory(merged, problems, product)
    if error := next((problem for problem in problems if problem.is_error), None):
        raise NacError(error.message, Origin(error.file, error.line, error.column), code=error.code, hint=error.hint)
    return inventory
