"""Selects the devices whose inputs changed since an earlier resolve, and reads only the data files that they need.

A device depends on its entries in `devices`, on everything in the data that is not such an entry, and on the files
that templates read. So a changed entry selects one device, and any other change selects all. So does every change in a
project whose devices can see each other, such as through `GLOBAL`, or that has data for several products.
"""

import hashlib
from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import dataclass, field, replace
from functools import cache
from typing import Any, Final

from gitops_ctl.api.object_names import build_object_name
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.nac.files import ProjectFiles, RecordingFiles
from gitops_ctl.documents.nac.inventory import DataInventory, read_name
from gitops_ctl.documents.nac.model import NacError, Node, Origin, ResolvedProject
from gitops_ctl.documents.nac.packing import pack_devices
from gitops_ctl.documents.nac.resolve import DeviceSelection, load_data
from gitops_ctl.documents.nac.sections import DataSection, list_sections
from gitops_ctl.documents.nac.terraform import ProjectInputs

_READ_METHODS: Final = ("is_file", "is_directory", "list_directory", "read_file")


@dataclass(frozen=True, slots=True)
class DataSummary:
    """Digests of one data file.

    Attributes:
        content: of its bytes.
        shared: of all but the device entries; empty if there are only such entries, or no data.
        devices: of the entries of each device, by name.
        has_unnamed: an entry has no usable name, so it could be merged into any device.
    """

    content: str
    shared: str = ""
    devices: dict[str, str] = field(default_factory=dict)
    has_unnamed: bool = False
    sections: tuple[DataSection, ...] = ()


@dataclass(frozen=True, slots=True)
class _ParsedFile:
    documents: list[Node]
    problems: list[Diagnostic]
    summary: DataSummary


@dataclass(frozen=True, slots=True)
class InputDigests:
    """What a resolve without errors has read. It holds names and digests, and no configuration.

    Attributes:
        shared: the digest of the inputs of every device, except `reads`.
        devices: the digest of each device's entries, by name.
        reads: (method, path, digest of the result) of each file access by a template.
        is_connected: a device may depend on the entries of others.
    """

    files: dict[str, DataSummary] = field(default_factory=dict)
    shared: str = ""
    devices: dict[str, str] = field(default_factory=dict)
    reads: tuple[tuple[str, str, str], ...] = ()
    is_connected: bool = False


def compute_digest(data: bytes) -> str:
    """Return the first 40 hex digits of the SHA-256. It must resist collisions, since the data may be hostile."""
    return hashlib.sha256(data).hexdigest()[:40]


class ChangedDevices(DeviceSelection):
    """Selects the devices whose inputs changed since an earlier resolve. It serves one call of `resolve_project`.

    Attributes:
        names: the selected devices, once the data is loaded; None for all.
    """

    def __init__(self, before: InputDigests, *, also: Collection[str] = ()) -> None:
        """Compare with the digests `before`. The devices in `also` are selected even if their inputs are unchanged."""
        self._before = before
        self._also = also
        self._current = InputDigests()
        self._reads: dict[tuple[str, str], str] = {}
        self._global: _WatchedNode | None = None
        self._parsed: dict[tuple[str, str, str], _ParsedFile] = {}
        self.names: set[str] | None = None

    @property
    def is_valid(self) -> bool:
        """False if only some devices were selected and a template read `GLOBAL`, which then lacked the others' data.

        All devices must be resolved again in that case.
        """
        return self.names is None or not self._has_read_global

    @property
    def _has_read_global(self) -> bool:
        return self._global is not None and self._global.is_read

    def build_digests(self) -> InputDigests:
        """Return the digests of all inputs, for the next resolve. Call it after a valid resolve without errors."""
        is_partial = self.names is not None
        reads = {(method, path): digest for method, path, digest in self._before.reads if is_partial} | self._reads
        is_connected = self._current.is_connected or self._has_read_global or (is_partial and self._before.is_connected)
        return replace(
            self._current, reads=tuple((*call, digest) for call, digest in reads.items()), is_connected=is_connected
        )

    def widen(self) -> DeviceSelection:
        return DeviceSelection()

    def includes(self, name: str, /) -> bool:
        return self.names is None or name in self.names

    def wrap_sources(self, inventory: DataInventory, files: ProjectFiles) -> tuple[DataInventory, ProjectFiles]:
        self._global = _WatchedNode(inventory.product.value, inventory.product.origin)
        return replace(inventory, product=self._global), _WatchedFiles(files, self._reads)

    def load_data(
        self, files: RecordingFiles, inputs: ProjectInputs, problems: list[Diagnostic], product: str
    ) -> list[Node]:
        digests = {path: _digest_read(files, "read_file", path) for path in inputs.data_files}

        @cache
        def load(path: str) -> _ParsedFile:
            key = (product, path, digests[path])
            if key not in self._parsed:
                parsed = _parse_file(files, ProjectInputs(inputs.base, (path,)), digests[path], product)
                size = len(files.contents.get(path, b""))
                pack_devices(parsed.documents, product, file_bytes=size, earlier_files=len(self._parsed))
                self._parsed[key] = parsed
            problems.extend(self._parsed[key].problems)
            return self._parsed[key]

        summaries = {}
        for path, content in digests.items():
            known = self._before.files.get(path)
            summaries[path] = known if known and known.content == content else load(path).summary
            if not (summaries[path].shared or summaries[path].devices):
                files.contents.pop(path, None)  # a manifest among the data is no input
        model = [inputs.model] if inputs.model else []
        model_summary = _summarize("", model, product)
        self._current = _combine(summaries, model_summary, inputs, product)
        self.names = names = self._select(files)
        needed = [
            path
            for path in inputs.data_files
            if names is None or summaries[path].shared or not names.isdisjoint(summaries[path].devices)
        ]
        documents = [*(document for path in needed for document in load(path).documents), *model]
        if names is None:
            return documents
        # Groups and filters name devices, so the others must exist.
        present = {name for path in needed for name in summaries[path].devices} | model_summary.devices.keys()
        return [
            *documents,
            _build_bare_devices([name for name in self._current.devices if name not in present], product),
        ]

    def _select(self, files: ProjectFiles) -> set[str] | None:
        before = self._before
        current = self._current
        if before.shared != current.shared or before.devices.keys() != current.devices.keys() or not current.devices:
            return None
        if current.is_connected or any(
            _digest_read(files, method, path) != digest for method, path, digest in before.reads
        ):
            return None
        names = {name for name, digest in current.devices.items() if before.devices[name] != digest}
        names.update(self._also)
        return None if names and before.is_connected else names


class NamedDevices(ChangedDevices):
    """Selects devices by name, for one call of `resolve_project` after another.

    Of the other devices, it reads those that had changed at the first call, since their entries may have errors.

    Attributes:
        wanted: the object names of the devices to resolve; None for all.
        sections: those of all data files, by product.
    """

    def __init__(self, before: InputDigests) -> None:
        super().__init__(before)
        self._has_compared = False
        self._changed: set[str] | None = None
        self.wanted: Collection[str] | None = None
        self.sections: dict[str, list[DataSection]] = {}

    def resolve(
        self, resolve_project: Callable[..., ResolvedProject], names: Collection[str] | None
    ) -> ResolvedProject:
        """Return the devices with these object names, or all. `resolve_project` lacks only its argument `selection`."""
        self.wanted = names
        project = resolve_project(selection=self)
        return project if self.is_valid else resolve_project(selection=self.widen())

    def widen(self) -> DeviceSelection:
        """Read all files from now on."""
        self._before = InputDigests()
        self._changed = None
        return self

    def includes(self, name: str, /) -> bool:
        return self.wanted is None or build_object_name(name) in self.wanted

    def load_data(
        self, files: RecordingFiles, inputs: ProjectInputs, problems: list[Diagnostic], product: str
    ) -> list[Node]:
        documents = super().load_data(files, inputs, problems, product)
        self.sections[product] = [section for summary in self._current.files.values() for section in summary.sections]
        return documents

    def _select(self, files: ProjectFiles) -> set[str] | None:
        if not self._has_compared:
            self._changed = super()._select(files)
            self._has_compared = True
        is_connected = self._before.is_connected or self._current.is_connected
        if self._changed is None or is_connected or not self._current.devices:
            return None
        return self._changed.union(filter(self.includes, self._current.devices))


def _parse_file(files: RecordingFiles, inputs: ProjectInputs, content: str, product: str) -> _ParsedFile:
    problems: list[Diagnostic] = []
    documents = load_data(files, inputs, problems, product=product)
    sections = tuple(section for document in documents for section in list_sections(document, product))
    return _ParsedFile(documents, problems, replace(_summarize(content, documents, product), sections=sections))


def _summarize(content: str, documents: list[Node], top_key: str) -> DataSummary:
    if not documents:
        return DataSummary(content)
    (document,) = documents
    product = document.find_child(top_key)
    entries = product.find_child("devices") if product else None
    if product is None or entries is None or type(entries.value) is not list:
        return DataSummary(content, _digest_values(_describe(document)))
    by_name: dict[str, list[object]] = {}
    try:
        for entry in entries.value:
            by_name.setdefault(read_name(entry.find_child("name") or entry), []).append(_describe(entry))
    except NacError:
        return DataSummary(content, _digest_values(_describe(document)), has_unnamed=True)
    rest = [
        [(key, _describe(child)) for key, child in node.value.items() if key != own]
        for node, own in ((document, top_key), (product, "devices"))
    ]
    devices = {name: _digest_values(values) for name, values in by_name.items()}
    return DataSummary(content, _digest_values(rest) if any(rest) or not devices else "", devices)


def _combine(
    summaries: Mapping[str, DataSummary], model: DataSummary, inputs: ProjectInputs, product: str
) -> InputDigests:
    ordered = [*(summaries[path] for path in inputs.data_files), model]
    filters = [[node.value for node in nodes] for nodes in (inputs.managed_devices, inputs.managed_device_groups)]
    shared = [summary.shared for summary in ordered if summary.shared]
    devices: dict[str, str] = {}
    for summary in ordered:
        for name, digest in summary.devices.items():
            devices[name] = devices.get(name, "") + digest

    # Whether such a name is an error depends on `managed`, which only the device's own entries say.
    has_unusable_names = len(set(map(build_object_name, devices)) - {""}) < len(devices)
    return InputDigests(
        files=dict(summaries),
        shared=_digest_values((product, inputs.base, inputs.is_terraform, inputs.version, filters, shared)),
        devices=devices,
        is_connected=has_unusable_names or any(summary.has_unnamed for summary in ordered),
    )


def _describe(node: Node) -> object:
    """Return the values and spellings of a node as plain data for a digest, without their positions."""
    if type(node.value) is dict:
        return {key: _describe(child) for key, child in node.value.items()}
    if type(node.value) is list:
        return [_describe(item) for item in node.value]
    return node.value, node.spelling


def _digest_values(values: object) -> str:
    return compute_digest(ascii(values).encode())


def _digest_read(files: ProjectFiles, method: str, path: str) -> str:
    try:
        return _digest_result(getattr(files, method)(path)) if method in _READ_METHODS else ""
    except NacError:
        return "unreadable"


def _digest_result(result: object) -> str:
    if isinstance(result, bytes):
        return compute_digest(result)
    return _digest_values(sorted(result) if isinstance(result, list) else result)


def _build_bare_devices(names: Iterable[str], product: str) -> Node:
    origin = Origin(".")
    entries = [Node({"name": Node(name, origin)}, origin) for name in names]
    return Node({product: Node({"devices": Node(entries, origin)}, origin)}, origin)


class _WatchedNode(Node):
    """The value of `GLOBAL`, which notes that a template has read it."""

    is_read = False

    def to_plain(self) -> Any:
        self.is_read = True
        return super().to_plain()


class _WatchedFiles:
    """Wraps a project's files to record a digest of each access's result in `reads`.

    Failed accesses count too, since a template can catch errors.
    """

    def __init__(self, files: ProjectFiles, reads: dict[tuple[str, str], str]) -> None:
        self._files = files
        self._reads = reads

    def is_file(self, path: str) -> bool:
        return self._record("is_file", path).is_file(path)

    def is_directory(self, path: str) -> bool:
        return self._record("is_directory", path).is_directory(path)

    def list_directory(self, path: str) -> list[str]:
        return self._record("list_directory", path).list_directory(path)

    def read_file(self, path: str) -> bytes:
        return self._record("read_file", path).read_file(path)

    def _record(self, method: str, path: str) -> ProjectFiles:
        if (method, path) not in self._reads:
            self._reads[method, path] = _digest_read(self._files, method, path)
        return self._files
