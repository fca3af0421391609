"""Resolves a Network as Code project into one configuration per device."""

from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from typing import Final, TypeAlias

from gitops_ctl.api.object_names import build_object_name
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.documents.diagnostic import Diagnostic, sort_diagnostics
from gitops_ctl.documents.nac.device import DeviceResolver, ProductModel
from gitops_ctl.documents.nac.device_inputs import find_device_inputs
from gitops_ctl.documents.nac.files import ProjectFiles, RecordingFiles, read_text
from gitops_ctl.documents.nac.hcl.values import Budget, LimitError
from gitops_ctl.documents.nac.inventory import DataInventory, Section, find_named, read_inventory, report_misplaced_keys
from gitops_ctl.documents.nac.loader import YamlLoader
from gitops_ctl.documents.nac.merge import Merger
from gitops_ctl.documents.nac.model import (
    NacError,
    Node,
    Origin,
    ResolvedDevice,
    ResolvedProject,
    build_problem,
)
from gitops_ctl.documents.nac.module import IOSXE_MODULE, DeviceModule
from gitops_ctl.documents.nac.packing import pack_devices
from gitops_ctl.documents.nac.parallel import ChildDevices, ParallelResolver, TracedFiles
from gitops_ctl.documents.nac.scalars import ScalarReader
from gitops_ctl.documents.nac.skipped_files import report_file_names
from gitops_ctl.documents.nac.terraform import ProjectInputs

MAX_DEVICE_STEPS: Final = 2_000_000
MAX_PROJECT_STEPS: Final = 100_000_000

LoadModel: TypeAlias = Callable[[str], ProductModel]
"""Returns the model for a top-level key."""


class DeviceSelection:
    """Decides which data files are read and which devices are resolved. This class selects all."""

    def load_data(
        self, files: RecordingFiles, inputs: ProjectInputs, problems: list[Diagnostic], product: str
    ) -> list[Node]:
        """Return the documents to merge."""
        return load_data(files, inputs, problems, product=product)

    def widen(self) -> DeviceSelection:
        """Return the selection to use instead if the data has several products."""
        return self

    def includes(self, _name: str, /) -> bool:
        """Return True if the managed device with this name is to be resolved."""
        return True

    def wrap_sources(self, inventory: DataInventory, files: ProjectFiles) -> tuple[DataInventory, ProjectFiles]:
        """Return the inventory and the files that templates read, as given. A subclass wraps them to record reads."""
        return inventory, files


def build_bare_model(product: str) -> ProductModel:
    """Return a default `ProductModel` for a top-level key such as `iosxe`. It knows no configuration keys or types."""
    return ProductModel(IOSXE_MODULE if product == IOSXE_MODULE.product else DeviceModule(product))


def resolve_project(
    files: ProjectFiles,
    root: str,
    *,
    load_model: LoadModel = build_bare_model,
    selection: DeviceSelection | None = None,
) -> ResolvedProject:
    """Resolve the Network as Code project at `root`, a path in the checkout, into one configuration per device.

    Invalid input is reported in the result's `problems`, not raised. `load_model` is called only for the products, such
    as `iosxe`, that the data has. `selection` limits which files are read and which devices are resolved.
    """
    recorded = RecordingFiles(files)
    selection = selection or DeviceSelection()
    problems: list[Diagnostic] = []
    devices: list[ResolvedDevice] = []
    skipped: dict[str, str] = {}
    try:
        products = find_device_inputs(recorded, root)
        selection = selection if len(products) == 1 else selection.widen()
        owners: dict[str, Section] = {}
        for product, inputs in products.items():
            found = list(report_file_names(files, inputs, product))
            try:
                model = load_model(product)
                resolver = _ProductResolver(recorded, inputs, model, selection, ScalarReader(model.values, found))
                if inventory := resolver.read(root):
                    skipped |= (unmanaged := dict(_find_skipped(inventory, inputs)))
                    managed = [device for device in inventory.devices.values() if device.name not in unmanaged]
                    found.extend(_check_object_names(managed, owners))
                    devices += resolver.resolve(inventory, managed)
            finally:
                problems += found
            if _has_errors(found):
                break  # the next product may read the same files, and would report them again
    except NacError as error:
        problems.append(error.problem)
    return ResolvedProject(root, tuple(devices), sort_diagnostics(problems), skipped, tuple(sorted(recorded.contents)))


@dataclass(frozen=True, slots=True)
class _ProductResolver:
    """Resolves the devices below one top-level key, such as `iosxe`. Diagnostics are appended to `scalars.problems`."""

    files: RecordingFiles
    inputs: ProjectInputs
    model: ProductModel
    selection: DeviceSelection
    scalars: ScalarReader

    def read(self, root: str) -> DataInventory | None:
        """Return the merged data, or None if it has errors."""
        product = self.model.module.product
        problems = self.scalars.problems
        loaded = self.selection.load_data(self.files, self.inputs, problems, product)
        documents = [self.scalars.read_document(document, product) for document in loaded]
        if _has_errors(problems):
            return None
        inventory = _merge_documents(documents, self.inputs, self.model.module, root, problems)
        problems[:] = report_misplaced_keys(inventory, self.model.find_type, problems)
        return None if _has_errors(problems) else inventory

    def resolve(self, inventory: DataInventory, managed: list[Section]) -> list[ResolvedDevice]:
        inventory, sources = self.selection.wrap_sources(inventory, self.files)
        traced = TracedFiles(sources)
        problems = self.scalars.problems
        resolver = DeviceResolver(inventory, self.inputs, traced, self.model, self.scalars)
        selected = [device for device in managed if self.selection.includes(device.name)]
        with ParallelResolver(resolver, traced, problems, MAX_DEVICE_STEPS).start(selected) as children:
            return list(_resolve_devices(resolver, selected, problems, children))


def _has_errors(problems: list[Diagnostic]) -> bool:
    return any(problem.is_error for problem in problems)


def load_data(files: RecordingFiles, inputs: ProjectInputs, problems: list[Diagnostic], *, product: str) -> list[Node]:
    """Parse the data files of a project, and return their documents in merge order, with the `model` argument last.

    Files of Kubernetes manifests are skipped. So are invalid files, whose diagnostics are appended to `problems`.
    """
    documents: list[Node] = []
    for path in inputs.data_files:
        try:
            loaded = YamlLoader(path, problems).load_documents(read_text(files, path))
        except NacError as error:
            problems.append(error.problem)
            continue
        if loaded and all(
            type(document.value) is dict and {"apiVersion", "kind"} <= document.value.keys() for document in loaded
        ):
            del files.contents[path]  # Kubernetes manifests, such as the resolved files, may be among the data
        elif len(loaded) > 1:
            hint = "put each document into a separate file"
            problems.append(build_problem("a data file holds one YAML document", loaded[1].origin, hint=hint))
        elif loaded and type(loaded[0].value) is not dict:
            problems.append(build_problem(f"a data file must be a mapping with the key {product}", loaded[0].origin))
        else:
            pack_devices(loaded, product, file_bytes=len(files.contents[path]), earlier_files=len(documents))
            documents += loaded
    return [*documents, inputs.model] if inputs.model else documents


def _merge_documents(
    documents: list[Node], inputs: ProjectInputs, module: DeviceModule, root: str, problems: list[Diagnostic]
) -> DataInventory:
    origin = Origin(root or ".")
    product = module.product
    try:
        merged = Merger(Budget(MAX_PROJECT_STEPS // 10), problems).merge([Node({}, origin), *documents])
    except LimitError as error:
        raise NacError(f"merging the data files: {error}", origin, code=ErrorCode.NAC_LIMIT) from None
    inventory = read_inventory(merged, problems, product)
    if "devices" not in inventory.product.value and not _has_errors(problems):
        # Most likely the wrong path. An empty result would remove every resolved file.
        hint = "name the whole project; to manage no device, write devices: []"
        raise NacError(f"the data has no {product}.devices", origin, hint=hint)
    ignored = inventory.defaults.fields.get("configuration")
    if ignored is not None and module.select_rules(inputs.version).ignores_flat_defaults:
        message = f"module {inputs.version or module.version} ignores defaults.{product}.configuration"
        hint = f"move it to defaults.{product}.devices.configuration"
        problems.append(build_problem(message, ignored.origin, hint=hint, severity="warning"))
    return inventory


def _find_skipped(inventory: DataInventory, inputs: ProjectInputs) -> Iterator[tuple[str, str]]:
    selected = {
        find_named(inventory.devices, reference, "device", inventory.key).name for reference in inputs.managed_devices
    }
    selected_groups = {
        find_named(inventory.groups, reference, "device group", inventory.key).name
        for reference in inputs.managed_device_groups
    }
    for name, device in inventory.devices.items():
        if not device.get("managed", inventory.device_defaults.get("managed", True)):
            yield name, "it has managed: false"
        elif selected and name not in selected:
            yield name, "it is not in managed_devices of the module block"
        elif selected_groups and selected_groups.isdisjoint(group.name for group in inventory.groups_by_device[name]):
            yield name, "it is in none of the managed_device_groups of the module block"


def _check_object_names(devices: list[Section], owners: dict[str, Section]) -> Iterator[Diagnostic]:
    for device in devices:
        name = build_object_name(device.name)
        owner = owners.setdefault(name, device)
        if not name:
            message = "a device name needs an ASCII letter or digit, and has at most 253 characters"
            yield build_problem(message, device.origin)
        elif owner is not device:
            message = f"{device.name} and {owner.name} (at {owner.origin}) both get the object name {name}"
            yield build_problem(message, device.origin, hint="rename one of the devices")


def _resolve_devices(
    resolver: DeviceResolver, devices: list[Section], problems: list[Diagnostic], children: ChildDevices
) -> Iterator[ResolvedDevice]:
    failures: dict[Diagnostic, list[str]] = {}
    steps = 0
    for index, device in enumerate(devices):
        if index == children.start and (rest := children.collect(MAX_PROJECT_STEPS - steps)):
            yield from rest
            break
        budget = Budget(MAX_DEVICE_STEPS)
        try:
            if steps > MAX_PROJECT_STEPS:
                raise LimitError(f"the devices together take more than {MAX_PROJECT_STEPS:,} steps")  # noqa: TRY301
            yield resolver.resolve(device, budget)
        except (LimitError, RecursionError) as error:
            message = str(error) if isinstance(error, LimitError) else "the configuration is nested too deeply"
            failures[build_problem(message, device.origin, code=ErrorCode.NAC_LIMIT)] = [device.name]
        except NacError as error:
            failures.setdefault(error.problem, []).append(device.name)
        steps += budget.limit - budget.left
        if failures and next(reversed(failures)).code is ErrorCode.NAC_LIMIT:
            break  # the next device would probably spend its whole budget too
    for problem, (first, *others) in failures.items():
        more = f" and {len(others)} more" if others else ""
        problems.append(replace(problem, message=f"{problem.message} (device {first}{more})"))
