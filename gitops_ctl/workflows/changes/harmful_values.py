"""Finds the written-out secrets and the cut values in data and in documents. `new_values` tells which are new."""

import re
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import JsonObject, get_list, get_object, get_str
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree_entries import TreeEntry
from gitops_ctl.core.secret_names import is_secret_name
from gitops_ctl.devices.config.driver import describe_unusable_driver, read_profile
from gitops_ctl.devices.config.explain.device_spec import read_device_spec
from gitops_ctl.devices.config.validation.configuration import find_secret_leaves
from gitops_ctl.devices.config.validation.discovery import Resolve, find_projects
from gitops_ctl.devices.yang.data.leaves import ConfigLeaf, walk_leaves
from gitops_ctl.devices.yang.text_secrets import list_cli_secrets, list_text_secrets
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.files.nac_data import CONTROLLER_PRODUCTS, is_data_file
from gitops_ctl.documents.files.selection import is_document_name
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.nac.controllers.products import list_file_products, select_device_files
from gitops_ctl.documents.nac.export import find_source
from gitops_ctl.documents.nac.files import ProjectFiles
from gitops_ctl.documents.nac.model import (
    KEPT_SECRET,
    SECRET_PLACEHOLDER,
    Origin,
    ResolvedDevice,
    ResolvedProject,
    build_problem,
)
from gitops_ctl.documents.pointer import parse_pointer, read_value
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.documents.schemas.own_kinds import check_own_kind
from gitops_ctl.documents.tree_documents import load_documents
from gitops_ctl.kube.resources import DEVICE, DEVICE_CONFIGS, NETWORK_CONTROLLER_CONFIG, SECRET
from gitops_ctl.workflows.changes.unresolved_secrets import TEMPLATE_SUFFIXES, list_written_secrets
from gitops_ctl.workflows.projects.resolve import DirectoryUpdate, resolve_files
from gitops_ctl.workflows.projects.stale import is_in_repository
from gitops_ctl.workflows.projects.trees import RepositoryTree, find_resolved_files

_ENV_HINT: Final = "write all of the value as `!env NAME`, and store it with `gitops-ctl secret NAME`"
_CLI_HINT: Final = (
    "a CLI block cannot refer to a Secret; set this in the data with `!env NAME`, or by hand on the device"
)
_REFERENCE_HINT: Final = f'write "{SECRET_PLACEHOLDER}" instead, and refer to a Secret in spec.secretRefs'
_SOPS_HINT: Final = "encrypt it with SOPS, or take it out of the repository and create it with kubectl"

_VALUE_START: Final = r"(?:^|[-:=,\[])\s*"
_SECRET_KEY_END: Final = "password|secret|community"  # noqa: S105
_VALUE_END: Final = r"""["']?(?: *[,}\]]| +#|\s*$)"""
_PASSWORD: Final = re.compile(
    r"""(?:^[ -]*|^[^#]*?[{,] *)(?P<key>\w*(?:password|secret)): +"""
    r"""(?:(?P<quote>["'])(?P<quoted>.*?)(?P=quote)|(?P<plain>[^\s!*&{\[|>#"'].*?))"""
    r"""(?: *[,}]| +#|\s*$)"""
)
_NO_PASSWORDS: Final = frozenset(
    ("", "~", "null", "true", "false", "yes", "no", "default", "none", KEPT_SECRET, SECRET_PLACEHOLDER)
)


@dataclass(frozen=True, slots=True)
class HarmfulValue:
    """A value that must not enter Git, with its error. Text that matches `pattern` has it already."""

    problem: Diagnostic
    value: str = field(repr=False)
    pattern: str = field(default="", repr=False)


def list_in_data(
    tree: RepositoryTree,
    edited: Mapping[str, str],
    earlier: Mapping[str, str],
    updates: Sequence[DirectoryUpdate],
    resolve: Resolve,
) -> Iterator[HarmfulValue]:
    """Yield the harmful values of the Network as Code data of a tree.

    `edited` has the text of the changed files, and `earlier` their text before the change.
    """
    # Ignored data counts too: a Sync does not read it, but Git has it.
    data_files = [path for path, text in edited.items() if is_document_name(path) and is_data_file(path, text.encode())]
    device_files = select_device_files(tree.files, data_files)
    lines = {path: text.splitlines() for path, text in edited.items()}

    def describe(message: str, hint: str, value: str, origin: Origin) -> HarmfulValue:
        problem = build_problem(message, origin, code=ErrorCode.PLAIN_SECRET, hint=hint)
        pattern = build_value_pattern(value) if hint == _CLI_HINT else _build_pattern(value, _get_line(lines, problem))
        return HarmfulValue(problem, value, pattern)

    for project in _list_projects(tree, device_files, updates, resolve):
        yield from _list_cut(project.problems, lines)
        for device in project.devices:
            yield from (describe(*secret) for secret in _list_device_secrets(device))

    # No device has the values of data with an error, of an unused group, or those that a device overrides.
    for path in device_files:
        for number, line in enumerate(lines[path], start=1):
            if found := _find_password(line):
                key, value = found
                yield describe(f"{key} is a secret", _ENV_HINT, value, Origin(path, number))

    templates = [path for path in edited if path.endswith(TEMPLATE_SUFFIXES)]
    for path in (*device_files, *templates):
        for key, value, origin in list_written_secrets(path, edited[path], earlier.get(path, "")):
            if key:
                yield describe(f"{key} holds a secret", _ENV_HINT, value, origin)
            else:
                yield describe("a CLI template holds a secret", _CLI_HINT, value, origin)

    for path in data_files:
        for product in list_file_products(tree.files, path).intersection(CONTROLLER_PRODUCTS):
            yield from _list_in_controller_data(tree.files, path, product, lines)


def _list_projects(
    tree: RepositoryTree, device_files: Collection[str], updates: Sequence[DirectoryUpdate], resolve: Resolve
) -> Iterator[ResolvedProject]:
    """Yield the projects of a tree. Only those that `updates` lack are resolved."""
    read: set[str] = set()
    for update in updates:
        if not update.is_for_controller:
            has_secret = any(problem.code is ErrorCode.PLAIN_SECRET for problem in update.problems)
            yield update.project if has_secret else replace(update.project, devices=())
            read.update(update.project.input_files)

    if not updates:
        roots = {target.root for target in find_resolved_files(tree).devices}
        for root in sorted(filter(is_in_repository, roots)):
            project = resolve(tree.files, root)
            yield project
            read.update(project.input_files)

    # Such data has no resolved file yet.
    unread = [path for path in device_files if path not in read]
    for discovered in find_projects(tree.files, documents=(), data_files=unread, resolve=resolve_files):
        yield discovered.project


def _list_device_secrets(device: ResolvedDevice) -> Iterator[tuple[str, str, str, Origin]]:
    """Yield the message, the hint, the value and the origin of each written-out secret of a device."""
    for leaf in _list_literals(device.configuration, device.driver, device.secret_pointers):
        yield (
            f"{leaf.path} of {device.name} holds a secret",
            _ENV_HINT,
            str(leaf.value),
            device.find_origin(leaf.pointer),
        )
    for block in device.cli:
        for number, line in list_cli_secrets(block.content):
            yield f"line {number} of the CLI block {block.name} holds a secret", _CLI_HINT, line, block.origin


def _list_in_controller_data(
    files: ProjectFiles, path: str, product: str, lines: Mapping[str, Sequence[str]]
) -> Iterator[HarmfulValue]:
    from gitops_ctl.documents.nac.controllers.resolve import resolve_document  # noqa: PLC0415
    from gitops_ctl.network_controllers.validation.project import find_literal_secrets  # noqa: PLC0415 - loads the adapters

    document = resolve_document(files, path, product)
    yield from _list_cut(document.problems, lines)
    for problem in find_literal_secrets(document):
        value = read_value({product: document.sections}, problem.pointer)
        if value.lower() not in _NO_PASSWORDS:  # these secrets are told by their keys, and some of those are flags
            message = f"{parse_pointer(problem.pointer)[-1]} is a secret"
            error = replace(problem, message=message, severity="error")
            yield HarmfulValue(error, value, _build_pattern(value, _get_line(lines, problem)))


def _list_cut(problems: Iterable[Diagnostic], lines: Mapping[str, Sequence[str]]) -> Iterator[HarmfulValue]:
    for problem in problems:
        if problem.code is ErrorCode.VALUE_CUT and (line := _get_line(lines, problem)):
            typed = line[max(problem.column - 1, 0) :].strip()
            yield HarmfulValue(replace(problem, severity="error"), typed, re.escape(typed))


def _find_password(line: str) -> tuple[str, str] | None:
    """Return the key and the value of a line such as `password: example`, unless it only refers to a secret."""
    found = _PASSWORD.search(line) if "password" in line or "secret" in line else None
    if found is None:
        return None
    value = found["plain"] or found["quoted"]
    return None if value.lower() in _NO_PASSWORDS or "${" in value else (found["key"], value)


def _get_line(lines: Mapping[str, Sequence[str]], problem: Diagnostic) -> str:
    """Return the line of a problem; empty if its file is not among the edited ones."""
    text = lines.get(problem.file, ())
    return text[problem.line - 1] if 0 < problem.line <= len(text) else ""


def _build_pattern(value: str, line: str) -> str:
    """Return the pattern that finds a whole value under a key that only a secret has, such as its key in `line`.

    Under another key the same word proves nothing: a community has the key `name`, and so has a VLAN.
    """
    assigned = rf"""["']? *:\s+["']?{re.escape(value)}{_VALUE_END}"""
    own = re.search(rf"([\w-]+){assigned}", line)
    if own and is_secret_name(own[1]):
        return f"(?:{_SECRET_KEY_END}|{re.escape(own[1])}){assigned}"
    return f"(?:{_SECRET_KEY_END}){assigned}"


def build_value_pattern(value: str) -> str:
    """Return the pattern that finds a whole value under any key, or on a line of its own."""
    return f"{_VALUE_START}[\"']?{re.escape(value)}{_VALUE_END}"


def list_in_documents(
    store: ObjectStore, path: str, entry: TreeEntry, cache: DocumentCache | None
) -> Iterator[HarmfulValue]:
    """Yield the written-out secrets of the Secrets, devices and configurations in one version of a file."""
    kinds = (SECRET, DEVICE, NETWORK_CONTROLLER_CONFIG, *DEVICE_CONFIGS.values())
    for document in load_documents(store, path, entry, kinds, cache):
        if document.id.group_kind == SECRET.gvk.group_kind:
            yield from _list_in_secret(document)
        elif document.id.group_kind == DEVICE.gvk.group_kind:
            yield from _list_in_device(document)
        elif document.id.group_kind == NETWORK_CONTROLLER_CONFIG.gvk.group_kind:
            yield from _list_in_controller_config(document)
        else:
            yield from _list_in_config(document)


def _list_in_secret(document: Document) -> Iterator[HarmfulValue]:
    if document.encrypted:
        return
    message = "the Secret has its values in clear text"
    problem = Diagnostic(ErrorCode.PLAIN_SECRET, message, document.file, document.line, hint=_SOPS_HINT)
    for value in (*get_object(document.tree, "data").values(), *get_object(document.tree, "stringData").values()):
        if value and not _is_filled_in(str(value)):
            yield HarmfulValue(problem, str(value))


def _is_filled_in(value: str) -> bool:
    """Return True for a variable of a render, or an expression of a chart."""
    return "${" in value or "{{" in value


def _list_in_device(document: Document) -> Iterator[HarmfulValue]:
    for found in check_own_kind(document):
        if found.code is not ErrorCode.PLAIN_SECRET:
            continue
        value = read_value(document.tree, found.pointer)
        if not _is_filled_in(value):
            yield HarmfulValue(replace(document.to_diagnostic(found), severity="error"), value)


def _list_in_controller_config(document: Document) -> Iterator[HarmfulValue]:
    from gitops_ctl.network_controllers.validation.project import is_secret_pointer  # noqa: PLC0415 - loads the adapters

    if document.encrypted:
        return
    is_resolved = find_source(document.file, document.tree, kinds=(document.id.kind,)) is not None
    hint = _ENV_HINT if is_resolved else _REFERENCE_HINT
    entries = (entry for entry in get_list(document.tree, "spec", "secretRefs") if isinstance(entry, Mapping))
    references = {f"/{get_str(entry, 'section')}{get_str(entry, 'path')}" for entry in entries}

    # The sections may be below the key of their product.
    inline = get_object(document.tree, "spec", "source", "inline")
    product = next((key for key in CONTROLLER_PRODUCTS if key in inline), None)
    for leaf in walk_leaves(get_object(inline, product) if product else inline):
        if leaf.pointer in references or not is_secret_pointer(leaf.pointer):
            continue
        value = str(leaf.value)
        if value.lower() not in _NO_PASSWORDS and not _is_filled_in(value):
            problem = Diagnostic(ErrorCode.PLAIN_SECRET, f"{leaf.path} holds a secret", document.file, hint=hint)
            yield HarmfulValue(problem, value)


def _list_in_config(document: Document) -> Iterator[HarmfulValue]:
    spec = read_device_spec(document.tree, file=document.file)
    is_resolved = find_source(document.file, document.tree) is not None

    def describe(place: str, hint: str, value: str) -> HarmfulValue:
        problem = Diagnostic(ErrorCode.PLAIN_SECRET, f"{place} of {spec.device} holds a secret", spec.file, hint=hint)
        # An earlier commit may have the value in data that it did not resolve.
        pattern = build_value_pattern(value) if hint == _CLI_HINT else _build_pattern(value, "")
        return HarmfulValue(problem, value, pattern if is_resolved else "")

    for leaf in _list_literals(spec.configuration, spec.driver, spec.secrets):
        yield describe(leaf.path, _ENV_HINT if is_resolved else _REFERENCE_HINT, str(leaf.value))
    for name, block in spec.cli.items():
        for number, line in list_cli_secrets(block):
            yield describe(f"line {number} of the CLI block {name}", _CLI_HINT, line)


def _list_literals(configuration: JsonObject, driver: str, references: Collection[str]) -> list[ConfigLeaf]:
    """Return the values of a configuration that are a secret, or have one in their text."""
    leaves = list(list_text_secrets(configuration))
    if not describe_unusable_driver(driver):
        leaves += find_secret_leaves(read_profile(driver, {}).dialect.tables, configuration)
    placeholders = (None, KEPT_SECRET, SECRET_PLACEHOLDER)
    return [leaf for leaf in leaves if leaf.pointer not in references and leaf.value not in placeholders]


def list_secrets_in_files(project: ResolvedProject, files: Collection[str]) -> Iterator[Diagnostic]:
    """Yield an error for each secret in free text that a project has in one of `files`, which are not in Git yet."""
    for device in project.devices:
        for leaf in list_text_secrets(device.configuration):
            origin = device.find_origin(leaf.pointer)
            if origin.file in files:
                yield build_problem(f"{leaf.path} holds a secret", origin, code=ErrorCode.PLAIN_SECRET, hint=_ENV_HINT)
