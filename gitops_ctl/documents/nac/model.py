"""Core types of Network as Code: values that know their position in a file, and resolved devices and projects."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any, Final, NamedTuple, TypeAlias

from gitops_ctl.api.names import DRIVER_BY_CONFIG_KIND
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.documents.diagnostic import Diagnostic, Severity
from gitops_ctl.documents.files.nac_data import KIND_BY_PRODUCT
from gitops_ctl.documents.pointer import parse_pointer

SECRET_PLACEHOLDER: Final = "(from secret)"  # noqa: S105
"""Placeholder in a resolved configuration for a value that the worker reads from a Secret."""
VARIABLE_ADVICE: Final = (
    'write "${NAME}" there, and set NAME in the `variables` of that group and, to its own value, of this device'
)
"""How one device gets its own value of a key that it shares with others."""
DEFAULTS_LAYER: Final = "defaults"
KEPT_SECRET: Final = "(on device)"  # noqa: S105
"""In place of a secret: whatever value the device has stays, and none is sent."""

FindModelType: TypeAlias = Callable[[tuple[str, ...]], type | None]
"""Returns `dict` or `list` if the data model has one at these keys below `configuration`, else None."""


def is_secret_type_key(key: str) -> bool:
    """Return True for a key that may hold the encryption type of a secret beside it."""
    return "encryption" in key or key.endswith("_type")


class Origin(NamedTuple):
    """A position in a file, relative to the checkout. Line and column start at 1; 0 means the whole file."""

    file: str
    line: int = 0
    column: int = 0

    def __str__(self) -> str:
        return f"{self.file}:{self.line}:{self.column}" if self.line else self.file


@dataclass(slots=True, eq=False)
class Node:
    """A value and where it came from. Devices share nodes, so a node is never modified once it is built.

    Attributes:
        value: a scalar, a `list[Node]` or a `dict[str, Node]`.
        layer: the layer that contributed the value, such as `group LEAFS, template underlay`.
        overrode: the value that this one replaced, which may have replaced another.
        variables: the variables that a template read to produce the value.
        is_block: the text is a YAML block scalar, so it starts on the line after `origin`.
        spelling: the text of an unquoted scalar whose meaning depends on the type of its key, such as `010`, `2.100`,
            `Null` or `no`. `value` is what YAML makes of it. `scalars` decides between the two.
        needs_model: on a loaded document: it holds a spelling or a null.
        module_key: the key of Cisco's module from which the value was translated. The file has that key.
    """

    value: Any
    origin: Origin
    layer: str = ""
    overrode: Node | None = None
    variables: tuple[tuple[str, Node], ...] = ()
    is_block: bool = False
    spelling: str = ""
    needs_model: bool = False
    module_key: str = ""

    def replace_value(self, value: Any) -> Node:
        """Return a node with another value and the same origin, layer, overridden value and variables."""
        return Node(value, self.origin, self.layer, self.overrode, self.variables)

    def copy_to_layer(self, layer: str) -> Node:
        """Return a copy in which every value belongs to `layer`."""
        value = self.value
        if type(value) is dict:
            value = {key: child.copy_to_layer(layer) for key, child in value.items()}
        elif type(value) is list:
            value = [item.copy_to_layer(layer) for item in value]
        return Node(value, self.origin, layer, self.overrode, self.variables, self.is_block, self.spelling)

    def to_plain(self) -> Any:
        """Return the value as plain dicts, lists and scalars."""
        value = self.value
        if type(value) is dict:
            return {key: child.to_plain() for key, child in value.items()}
        if type(value) is list:
            return [item.to_plain() for item in value]
        return value

    def find_child(self, step: str) -> Node | None:
        """Return the field or list item that one step of a JSON pointer names, or None if there is none."""
        child: Node | None = None
        if type(self.value) is dict:
            child = self.value.get(step)
        elif type(self.value) is list and step.isdecimal() and len(step) < 10 and int(step) < len(self.value):
            child = self.value[int(step)]
        return child


class NacError(Exception):
    """Input that cannot be resolved. `resolve_project` turns it into a problem."""

    def __init__(
        self, message: str, origin: Origin, *, code: ErrorCode = ErrorCode.NAC_DATA_INVALID, hint: str = ""
    ) -> None:
        super().__init__(message)
        self.problem = build_problem(message, origin, code=code, hint=hint)


def build_problem(
    message: str,
    origin: Origin,
    *,
    code: ErrorCode = ErrorCode.NAC_DATA_INVALID,
    hint: str = "",
    severity: Severity = "error",
    pointer: str = "",
) -> Diagnostic:
    """Build a `Diagnostic` at the file position `origin`. `pointer` is a JSON pointer to the value concerned."""
    return Diagnostic(code, message, *origin, pointer=pointer, hint=hint, severity=severity)


@dataclass(frozen=True, slots=True)
class Override:
    """A value that does not reach a device, or one of its ports, because the value at `winner` takes precedence.

    Attributes:
        source: what the losing value belongs to, such as `interface group DESK`.
        causes: the places at which an edit means to apply the value: itself, its variables, and the uses of `source`.
        is_joined: both values are lists, and the device gets the items of both.
    """

    device: str
    port: str
    key: str
    source: str
    origin: Origin
    winner: Origin
    causes: tuple[Origin, ...]
    is_joined: bool = False


@dataclass(frozen=True, slots=True)
class SecretReference:
    """An `!env` or `!vault` value: its pointer into the configuration and its key in the Secret."""

    pointer: str
    key: str
    origin: Origin


@dataclass(frozen=True, slots=True)
class CliBlock:
    """A rendered `cli` template."""

    name: str
    content: str
    origin: Origin


@dataclass(frozen=True, slots=True)
class ResolvedDevice:
    """One managed device.

    Attributes:
        name: as the data spells it.
        object_name: the name of its resolved object and of its CiscoDevice.
        origin: its entry in `devices`.
        configuration: plain data without nulls, with `SECRET_PLACEHOLDER` at the pointer of each secret.
        load_tree: returns `tree`, the same data with origins.
        cli: in the order in which the blocks are sent.
        yang_profile: the declared `release`, `platform` and `extra_nodes`.
        product: the top-level key of its data.
        model_version: the version of the upstream module that the data is written for.
    """

    name: str
    object_name: str
    origin: Origin
    configuration: JsonObject
    load_tree: Callable[[], Node] = field(repr=False)
    secrets: tuple[SecretReference, ...] = ()
    cli: tuple[CliBlock, ...] = ()
    yang_profile: Mapping[str, Node] = field(default_factory=dict, repr=False)
    product: str = "iosxe"
    model_version: str = "1.0.0"
    overrides: tuple[Override, ...] = ()

    @property
    def kind(self) -> str:
        return KIND_BY_PRODUCT[self.product]

    @property
    def driver(self) -> str:
        return DRIVER_BY_CONFIG_KIND[self.kind]

    @property
    def tree(self) -> Node:
        return self.load_tree()

    @property
    def secret_pointers(self) -> tuple[str, ...]:
        return tuple(secret.pointer for secret in self.secrets)

    @property
    def declared_profile(self) -> dict[str, Any]:
        """The `yang_profile` as `spec.yangProfile` has it."""
        declared = {key: node.value for key, node in sorted(self.yang_profile.items())}
        if nodes := declared.pop("extra_nodes", None):
            declared["extraNodes"] = [node.value for node in nodes]
        return declared

    def find_node(self, pointer: str) -> Node | None:
        """Return the value at `pointer`, or None if there is none."""
        node: Node | None = self.tree
        for step in parse_pointer(pointer):
            node = node.find_child(step) if node else None
        return node

    def find_origin(self, pointer: str) -> Origin:
        """Return the origin of the value at `pointer`, or of the nearest value above it that exists."""
        node = self.tree
        for step in parse_pointer(pointer):
            child = node.find_child(step)
            if child is None:
                break
            node = child
        return node.origin


@dataclass(frozen=True, slots=True)
class ResolvedProject:
    """The result of `resolve_project`. If it has errors, `devices` is incomplete and must not be written.

    Attributes:
        root: the path that was resolved, relative to the checkout; empty for the checkout itself.
        skipped: why a device is left out, by name: `managed: false`, or a filter of the module block.
        input_files: every file that was read, relative to the checkout.
        unchanged: the devices that were read from their resolved files instead, with the path of each by its name.
    """

    root: str
    devices: tuple[ResolvedDevice, ...] = ()
    problems: tuple[Diagnostic, ...] = ()
    skipped: Mapping[str, str] = field(default_factory=dict)
    input_files: tuple[str, ...] = ()
    unchanged: Mapping[str, str] = field(default_factory=dict)

    @property
    def has_errors(self) -> bool:
        return any(problem.is_error for problem in self.problems)

    def find_device(self, name: str) -> ResolvedDevice | None:
        """Return the device with this name in the data, or with this object name."""
        return next((device for device in self.devices if name in (device.name, device.object_name)), None)


@dataclass(frozen=True, slots=True)
class ProjectReport:
    """The diagnostics of one project, with the paths of its input files and of the files generated from them."""

    files: tuple[str, ...]
    problems: tuple[Diagnostic, ...]
    overrides: tuple[Override, ...] = ()
