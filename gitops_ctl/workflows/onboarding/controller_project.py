"""Finds the Network as Code project of a network controller in a checkout, and what Git already has for it."""

import posixpath
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import get_str
from gitops_ctl.documents.files.nac_data import CONTROLLER_PRODUCTS
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.nac.controllers.export import KIND
from gitops_ctl.documents.nac.controllers.products import list_file_products, list_products
from gitops_ctl.documents.nac.export import find_source, is_same_source
from gitops_ctl.documents.nac.files import DirectoryFiles
from gitops_ctl.documents.nac.terraform import guess_root
from gitops_ctl.network_controllers.installed_adapters import ADAPTERS
from gitops_ctl.network_controllers.validation.repository import find_product
from gitops_ctl.workflows.onboarding.repository import DraftRepository
from gitops_ctl.workflows.projects.revisions import load_documents


class ProjectPlace(NamedTuple):
    """A project's directory, relative to the checkout, and the top-level key of its data."""

    root: str
    product: str

    def is_same(self, other: ProjectPlace) -> bool:
        return self.product == other.product and is_same_source(self.root, other.root)


@dataclass(frozen=True, slots=True)
class FoundProject:
    """The project to onboard, with the documents that are committed for its controller.

    Attributes:
        config: the resolved config of this project, if any.
        has_other_configs: another project is resolved for the same controller.
    """

    place: ProjectPlace
    controller: Document | None
    config: Document | None
    has_other_configs: bool


def find_project(repository: DraftRepository, name: str, *, root: str | None, product: str) -> FoundProject | None:
    """Return the project of the controller `name`, or None if the checkout has no data for any controller.

    `root` and `product` narrow the choice. Without them, a controller that is onboarded keeps its project.

    Raises:
        Refused: USAGE, there are several projects, or none of those that are asked for.
    """
    documents = load_documents(repository.draft).documents
    controller = next((item for item in documents if (item.id.kind, item.id.name) == ("NetworkController", name)), None)
    if controller and (known := ADAPTERS.find(get_str(controller.tree, "spec", "type"))):
        product = known.descriptor.stripe

    resolved = _list_resolved(repository.draft, documents)
    own = {place: item for place, item in resolved.items() if _get_controller(item) == name}
    if own and root is None:
        first = min(own)
        return FoundProject(first, controller, own[first], len(own) > 1)

    places = list_places(repository.checkout, root)
    if not places and root is None:
        return None
    place = _choose_place([place for place in places if product in ("", place.product)], resolved, root=root)
    config = next((item for known, item in resolved.items() if known.is_same(place)), None)
    if config is not None and _get_controller(config) != name:
        message = f"this project is resolved for the controller {_get_controller(config)}"
        hint = f"use that name: gitops-ctl onboard {_get_controller(config)}=URL"
        raise Refused(message, code=ErrorCode.USAGE, subject=config.file, hint=hint)
    return FoundProject(place, controller, config, any(item is not config for item in own.values()))


def _get_controller(config: Document) -> str:
    return get_str(config.tree, "spec", "controllerRef", "name")


def _list_resolved(draft: Path, documents: Sequence[Document]) -> dict[ProjectPlace, Document]:
    roots = ((item, find_source(item.file, item.tree, kinds=(KIND,))) for item in documents)
    files = DirectoryFiles(draft)
    return {ProjectPlace(root, find_product(files, item, root)): item for item, root in roots if root is not None}


def list_places(checkout: Path, root: str | None) -> list[ProjectPlace]:
    """Return the projects of network controllers in a checkout, or only those at `root`."""
    files = DirectoryFiles(checkout)
    if root is not None:
        return [ProjectPlace(root, key) for key in list_products(files, root) if key in CONTROLLER_PRODUCTS]
    data_files = load_documents(checkout).data_files
    directories = {posixpath.dirname(path) for path in data_files}
    places = {
        ProjectPlace(guess_root(files, path, directories), product)
        for path in data_files
        for product in list_file_products(files, path).intersection(CONTROLLER_PRODUCTS)
    }
    return sorted(places)


def _choose_place(
    places: Sequence[ProjectPlace], resolved: dict[ProjectPlace, Document], *, root: str | None
) -> ProjectPlace:
    free = [place for place in places if not any(map(place.is_same, resolved))] or places
    if not free:
        message = "there is no data for this type of network controller"
        hint = f"name a project whose data has one of the keys {', '.join(CONTROLLER_PRODUCTS)} with --project"
        raise Refused(message, code=ErrorCode.USAGE, subject=root or ".", hint=hint)
    if len(free) > 1:
        names = [f"{place.root or '.'} ({place.product})" for place in free]
        option = "--project PATH" if len({place.root for place in free}) > 1 else "--type"
        message = f"there are several projects for network controllers: {format_list(names)}"
        raise Refused(message, code=ErrorCode.USAGE, hint=f"choose one with {option}; each needs a run of its own")
    return free[0]
