"""Finds the secrets in one file of device data as it is written, whether or not a device gets them."""

import re
from collections.abc import Iterator
from functools import cache
from typing import Final, NamedTuple

from gitops_ctl.api.names import DRIVER_BY_CONFIG_KIND
from gitops_ctl.devices.config.driver import describe_unusable_driver, read_profile
from gitops_ctl.devices.config.validation.configuration import list_secret_paths
from gitops_ctl.devices.yang.data.leaves import walk_leaves
from gitops_ctl.devices.yang.tables.table import TableSet
from gitops_ctl.devices.yang.text_secrets import list_cli_secrets, list_text_secrets, may_have_text_secret
from gitops_ctl.documents.files.nac_data import KIND_BY_PRODUCT
from gitops_ctl.documents.nac.loader import YamlLoader
from gitops_ctl.documents.nac.model import KEPT_SECRET, SECRET_PLACEHOLDER, NacError, Node, Origin
from gitops_ctl.documents.nac.secrets import contains_secret
from gitops_ctl.documents.pointer import parse_pointer

TEMPLATE_SUFFIXES: Final = (".tftpl", ".tpl")

_KEY: Final = re.compile(r"""\b(\w++)["']? *:""")
_DIRECTIVE: Final = re.compile(r"%\{[^}\n]*\}")
_VARIABLE: Final = re.compile(r"\$\{ *(\w+) *\}")
_CLI_CONTENT: Final = re.compile(r"""\bcontent["']? *:""")
_USED_ELSEWHERE: Final = re.compile(r"variables|[&*]\w")
_INTERFACE: Final = re.compile(r"^interfaces\.(?:ranges\.)?\w+\.")
_ANY_INTERFACE: Final = "interfaces.any."


class WrittenSecret(NamedTuple):
    """A secret, and the dotted key that has it. A line of a CLI template has no key."""

    key: str
    value: str
    origin: Origin


def list_written_secrets(path: str, text: str, earlier: str = "") -> Iterator[WrittenSecret]:
    """Yield the secrets of a data file or a template file; none if it is not YAML.

    Those that the `earlier` text of the file has too may be left out.
    """
    edit = _read_edit(text, earlier)
    secret_paths = _select_secret_paths(edit)
    if not (secret_paths or may_have_text_secret(edit) or _CLI_CONTENT.search(edit)):
        return  # most files need not be parsed

    for document in _load(path, text) or ():
        if path.endswith(TEMPLATE_SUFFIXES):
            yield from _list_in_block(document, "", None, secret_paths)
        else:
            yield from _list_in_entries(document, "", secret_paths)


def may_hide_secrets(path: str, text: str) -> bool:
    """Return True for a file that has the keys of a secret, but is not YAML."""
    return bool(_select_secret_paths(text)) and _load(path, text) is None


def _read_edit(text: str, earlier: str) -> str:
    """Return the lines from the first change to the last, and the lines above them that have their parent keys."""
    lines = text.splitlines()
    old = earlier.splitlines()
    start = _count_equal(lines, old)
    end = len(lines) - _count_equal(lines[start:][::-1], old[start:][::-1])

    edit = lines[start:end]
    depth = len(text)
    for line in reversed(lines[:start]):
        content = line.lstrip(" -")
        indent = len(line) - len(content)
        if content and not content.startswith("#") and indent < depth:
            edit.append(line)
            depth = indent

    # A variable or an anchor takes its value to other keys.
    joined = "\n".join(edit)
    return text if _USED_ELSEWHERE.search(joined) else joined


def _count_equal(first: list[str], second: list[str]) -> int:
    """Return the number of lines that both lists start with."""
    differences = (number for number, (one, other) in enumerate(zip(first, second, strict=False)) if one != other)
    return next(differences, min(len(first), len(second)))


def _load(path: str, text: str) -> list[Node] | None:
    if path.endswith(TEMPLATE_SUFFIXES):
        text = _DIRECTIVE.sub("", text)
    try:
        return YamlLoader(path, []).load_documents(text)
    except NacError:
        return None


def _select_secret_paths(text: str) -> set[str]:
    """Return the dotted keys of the secrets whose every part is a key in the text."""
    keys = set(_KEY.findall(text))
    if "interface_groups" in keys:
        keys.add("interfaces")

    products = keys.intersection(KIND_BY_PRODUCT) or KIND_BY_PRODUCT
    paths = (path for product in products for key in keys for path in _list_paths_below(product, key))
    return {path for path in paths if keys.issuperset(path.removeprefix(_ANY_INTERFACE).split("."))}


def _list_paths_below(product: str, key: str) -> Iterator[str]:
    tables = _load_tables(product)
    if tables is not None and key in tables.keys:
        yield from (_INTERFACE.sub(_ANY_INTERFACE, path) for path in list_secret_paths(tables, key))


@cache
def _load_tables(product: str) -> TableSet | None:
    driver = DRIVER_BY_CONFIG_KIND[KIND_BY_PRODUCT[product]]
    return None if describe_unusable_driver(driver) else read_profile(driver, {}).dialect.tables


def _list_in_entries(node: Node, key: str, secret_paths: set[str]) -> Iterator[WrittenSecret]:
    """Search each device, group and template below a node. `key` is the key of that node, or of its list."""
    if type(node.value) is list:
        for item in node.value:
            yield from _list_in_entries(item, key, secret_paths)
    if type(node.value) is not dict:
        return

    for name, child in node.value.items():
        if name == "configuration":
            prefix = _ANY_INTERFACE if key == "interface_groups" else ""
            yield from _list_in_block(child, prefix, node.find_child("variables"), secret_paths)
        elif name == "content" and key == "templates":
            lines = (line for _, line in list_cli_secrets(str(child.value)))
            yield from (WrittenSecret("", line, child.origin) for line in lines if _is_written_out(line))
        elif name != "variables":
            yield from _list_in_entries(child, name, secret_paths)


def _list_in_block(block: Node, prefix: str, variables: Node | None, secret_paths: set[str]) -> Iterator[WrittenSecret]:
    if type(block.value) is not dict:
        return
    configuration = block.to_plain()

    def is_secret(path: str) -> bool:
        return _INTERFACE.sub(_ANY_INTERFACE, prefix + path) in secret_paths

    leaves = (leaf for leaf in walk_leaves(configuration) if is_secret(leaf.path))
    for leaf in (*leaves, *list_text_secrets(configuration)):
        node = block
        for step in parse_pointer(leaf.pointer):
            node = node.find_child(step) or node
        if variables and (use := _VARIABLE.fullmatch(str(node.value))):
            node = variables.find_child(use[1]) or node

        value = node.spelling or str(node.value)
        if type(node.value) in (str, int, float) and _is_written_out(value):
            yield WrittenSecret(leaf.path, value, node.origin)


def _is_written_out(value: str) -> bool:
    is_reference = contains_secret(value) or "${" in value or "%{" in value
    return not is_reference and value not in ("", KEPT_SECRET, SECRET_PLACEHOLDER)
