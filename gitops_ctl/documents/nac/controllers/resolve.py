"""Merges the Network as Code data of a network controller into one document, with defaults and secret placeholders."""

import re
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Any, Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import EMPTY, JsonObject
from gitops_ctl.documents.diagnostic import Diagnostic, sort_diagnostics
from gitops_ctl.documents.files.nac_data import PRODUCTS
from gitops_ctl.documents.nac.controllers.nested_layout import flatten_layout
from gitops_ctl.documents.nac.controllers.other_roots import require_no_limiting_root
from gitops_ctl.documents.nac.controllers.template_files import CONTENT, add_template_texts
from gitops_ctl.documents.nac.defaults import apply_defaults
from gitops_ctl.documents.nac.files import ProjectFiles, RecordingFiles
from gitops_ctl.documents.nac.hcl.values import Budget, LimitError
from gitops_ctl.documents.nac.inventory import read_section
from gitops_ctl.documents.nac.merge import Merger
from gitops_ctl.documents.nac.model import SECRET_PLACEHOLDER, NacError, Node, Origin, SecretReference, build_problem
from gitops_ctl.documents.nac.resolve import MAX_PROJECT_STEPS, load_data
from gitops_ctl.documents.nac.scalars import DataModel, ScalarReader
from gitops_ctl.documents.nac.secrets import VAULT_HEADER, contains_secret, require_whole_secret
from gitops_ctl.documents.nac.skipped_files import report_file_names
from gitops_ctl.documents.nac.templates import build_node
from gitops_ctl.documents.nac.terraform import ProjectInputs, find_inputs
from gitops_ctl.documents.pointer import format_pointer, parse_pointer

MODULE_DEFAULTS: Final = Origin("(module default)")
UNKNOWN_ARGUMENT: Final = "(not read)"
"""Stands for the value of a module argument that the adapter does not know. The value may be a secret."""
_DEFAULTS_LAYER: Final = "defaults"
_ROOT_KEYS: Final = dict.fromkeys((*PRODUCTS, "defaults"), dict)
_EARLIER_SECTIONS: Final = {"vxlan": {"overlay_services": "overlay"}}
_PLACEHOLDER: Final = re.compile(r"\$\{\w|<<\s*[A-Za-z_][\w.-]*\s*>>")
_ALIAS: Final = re.compile(r"[a-z]([a-z0-9-]{0,61}[a-z0-9])?")


@dataclass(frozen=True, slots=True)
class ResolvedDocument:
    """The merged Network as Code data of a network controller. If it has errors, it must not be written.

    Attributes:
        root: the path that was resolved, relative to the checkout.
        product: the document's only top-level key.
        sections: its value, without nulls and with `SECRET_PLACEHOLDER` at the pointer of each secret.
        tree: the same data with origins.
        secrets: their pointers start at the section, and their keys are aliases of the NetworkController.
        input_files: every file that was read, relative to the checkout.
        module_version: the version of the upstream module, or empty if the project does not pin one.
        is_unpinned: the project downloads the module without naming a release.
        arguments: the module block's arguments that do not name inputs, such as `managed_sites`.
    """

    root: str
    product: str
    sections: JsonObject = field(default_factory=dict)
    tree: Node = field(default_factory=lambda: Node({}, Origin(".")), repr=False)
    secrets: tuple[SecretReference, ...] = ()
    problems: tuple[Diagnostic, ...] = ()
    input_files: tuple[str, ...] = ()
    module_version: str = ""
    is_unpinned: bool = False
    arguments: Mapping[str, Node] = field(default_factory=dict)

    @property
    def has_errors(self) -> bool:
        return any(problem.is_error for problem in self.problems)

    @property
    def argument_values(self) -> dict[str, Any]:
        """The module's arguments as plain data, for `spec.moduleArguments`."""
        return {name: _extract(node, [name], [], []) for name, node in sorted(self.arguments.items())}

    def find_origin(self, pointer: str) -> Origin:
        """Return the file position of the value at a JSON pointer, or of its nearest ancestor that a file sets."""
        node = self.tree
        for step in parse_pointer(pointer):
            child = node.find_child(step)
            if child is None or child.origin == MODULE_DEFAULTS:
                break
            node = child
        return node.origin


def resolve_document(
    files: ProjectFiles, root: str, product: str, *, defaults: JsonObject = EMPTY, arguments: Collection[str] = ()
) -> ResolvedDocument:
    """Merge the data below the top-level key `product` in the project at `root`, and apply defaults.

    A value in the data takes precedence over the project's own defaults, and those over the argument `defaults`, which
    holds the Terraform module's. Of the module's arguments, only those named in `arguments` are evaluated. Invalid input
    is reported in the result's `problems`, not raised.
    """
    recorded = RecordingFiles(files)
    problems: list[Diagnostic] = []
    document = ResolvedDocument(root, product)
    try:
        inputs = find_inputs(recorded, root, product=product)
        require_no_limiting_root(files, inputs, product)
        problems.extend(report_file_names(files, inputs, product))
        scalars = ScalarReader(DataModel(), problems)
        loaded = [
            scalars.read_document(data, product) for data in load_data(recorded, inputs, problems, product=product)
        ]
        problems.extend(_report_empty_files(recorded, inputs.data_files))
        if not any(problem.is_error for problem in problems):
            tree = _merge(loaded, Origin(root or "."), product, defaults, problems)
            if product == "catalyst_center":
                tree = add_template_texts(tree, recorded, inputs)
            secrets: list[SecretReference] = []
            sections = _extract(tree, [], secrets, problems)
            aliases = tuple(_assign_aliases(secrets, problems))
            document = ResolvedDocument(
                root, product, sections, tree, aliases, module_version=inputs.version, is_unpinned=inputs.is_unpinned
            )
            document = replace(document, arguments=_read_arguments(inputs, arguments))
    except NacError as error:
        problems.append(error.problem)
    # A default or an anchor repeats its problem wherever it is used.
    unique = sort_diagnostics(dict.fromkeys(problems))
    return replace(document, problems=unique, input_files=tuple(sorted(recorded.contents)))


def _read_arguments(inputs: ProjectInputs, known: Collection[str]) -> dict[str, Node]:
    """Return the module's arguments that are not null. Raises NacError if a known one cannot be evaluated."""
    arguments = {}
    for name, argument in inputs.arguments.items():
        value = argument.evaluate() if name in known else UNKNOWN_ARGUMENT
        if value is not None:
            arguments[name] = build_node(value, Node(None, argument.origin))
    return arguments


def _report_empty_files(files: RecordingFiles, paths: Iterable[str]) -> Iterator[Diagnostic]:
    """Yield a warning for each empty data file.

    A failed export leaves such a file, and a config that prunes would then delete what the file had.
    """
    for path in paths:
        if path in files.contents and not files.contents[path].strip():
            hint = "restore its data or delete it; to keep it empty, write a comment into it"
            yield build_problem("the data file is empty", Origin(path), hint=hint, severity="warning")


def _merge(loaded: list[Node], origin: Origin, product: str, defaults: JsonObject, problems: list[Diagnostic]) -> Node:
    try:
        merged = Merger(Budget(MAX_PROJECT_STEPS // 10), problems).merge([Node({}, origin), *loaded])
    except LimitError as error:
        raise NacError(f"merging the data files: {error}", origin, code=ErrorCode.NAC_LIMIT) from None
    top = read_section(merged, _ROOT_KEYS, problems).fields
    if product not in top or not top[product].value:
        # Most likely the wrong path. An empty document could prune everything.
        raise NacError(f"the data has nothing below {product}", origin, hint="name the whole project")
    own = read_section(top.get("defaults", Node({}, origin)), _ROOT_KEYS, problems).fields.get(product)
    tree = _rename_sections(top[product], _EARLIER_SECTIONS.get(product, {}))
    if product == "catalyst_center":
        tree = flatten_layout(tree, problems)
    for layer in (own, build_node(dict(defaults), Node(None, MODULE_DEFAULTS))):
        if layer is not None:
            # A default never creates a mapping: here that would be a feature or an object that nobody asked for.
            tree = apply_defaults(tree, layer.copy_to_layer(_DEFAULTS_LAYER), find_type=lambda _path: list)
    return _drop_unset(tree)


def _rename_sections(tree: Node, names: Mapping[str, str]) -> Node:
    """Rename top-level sections by `names`, from old to new. A section keeps its old name if the new one exists."""
    renamed = {old: new for old, new in names.items() if new not in tree.value}
    return tree.replace_value({renamed.get(name, name): section for name, section in tree.value.items()})


def _drop_unset(node: Node) -> Node:
    """Drop nulls, and defaults for keys whose value comes from a device variable (`<key>_variable`)."""
    if type(node.value) is list:
        return node.replace_value([_drop_unset(item) for item in node.value if item.value is not None])
    if type(node.value) is not dict:
        return node
    children: dict[str, Node] = {key: child for key, child in node.value.items() if child.value is not None}
    return node.replace_value(
        {
            key: _drop_unset(child)
            for key, child in children.items()
            if child.layer != _DEFAULTS_LAYER or f"{key}_variable" not in children
        }
    )


def _extract(node: Node, path: list[str | int], secrets: list[SecretReference], problems: list[Diagnostic]) -> Any:
    """Return a node as plain data with a placeholder for each secret, and append those references to `secrets`.

    Encrypted text without a `!vault` tag, and text that looks like an unfilled variable, are reported in `problems`.
    """
    value = node.value
    if type(value) is dict:
        return {key: _extract(child, [*path, key], secrets, problems) for key, child in value.items()}
    if type(value) is list:
        return [_extract(item, [*path, index], secrets, problems) for index, item in enumerate(value)]
    if type(value) is not str:
        return value
    if contains_secret(value):
        secrets.append(SecretReference(format_pointer(path), require_whole_secret(node), node.origin))
        return SECRET_PLACEHOLDER
    if VAULT_HEADER in value:
        hint = "write the value with the tag !vault"
        problems.append(
            build_problem("this text is encrypted, but it is not a secret reference", node.origin, hint=hint)
        )
    elif _PLACEHOLDER.search(value) and path[-1] != CONTENT:
        message = "this value looks like a placeholder, but the model has no variables and it is sent as it is"
        hint = "write the value itself, or `!env NAME` for a secret"
        problems.append(build_problem(message, node.origin, hint=hint, severity="warning"))
    return value


def build_alias(name: str) -> str:
    """Return the alias of the secret that `!env` names: `WLAN_PSK` becomes `wlan-psk`."""
    return re.sub(r"[_.]", "-", name.lower())


def _assign_aliases(secrets: list[SecretReference], problems: list[Diagnostic]) -> Iterator[SecretReference]:
    """Yield each secret reference with its key converted to an alias.

    An invalid alias, or one that two different keys share, is also reported in `problems`.
    """
    owners: dict[str, SecretReference] = {}
    for secret in secrets:
        alias = build_alias(secret.key)
        owner = owners.setdefault(alias, secret)
        if not _ALIAS.fullmatch(alias):
            hint = "start the name with a letter, end it with a letter or digit, and keep it to 63 characters"
            problems.append(build_problem(f"{secret.key} cannot become an alias", secret.origin, hint=hint))
        elif owner.key != secret.key:
            message = f"{secret.key} and {owner.key} (at {owner.origin}) both become the alias {alias}"
            problems.append(build_problem(message, secret.origin, hint="rename one of them"))
        yield replace(secret, key=alias)


def list_origins(node: Node, path: tuple[str | int, ...] = ()) -> Iterator[tuple[str, Origin]]:
    """Yield the JSON pointer and the file position of each scalar below a node."""
    if type(node.value) not in (dict, list):
        yield format_pointer(path), node.origin
        return
    for step, child in node.value.items() if type(node.value) is dict else enumerate(node.value):
        yield from list_origins(child, (*path, step))
