"""Reads unquoted scalars by the type of their key, where YAML alone would change what was typed.

This happens before anything is merged, so that `id: 2.10` and `id: 2.1` stay two items.
"""

import re
from collections.abc import Callable, Collection
from contextlib import suppress
from decimal import Decimal
from typing import Any, Final, TypeAlias

from gitops_ctl.core.secret_names import is_secret_name
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.files.nac_data import KIND_BY_PRODUCT
from gitops_ctl.documents.nac.model import Node, build_problem

KeyPath: TypeAlias = tuple[str, ...]
"""Keys without list positions."""

ANY_INTERFACE: Final = "*"
INTERFACE_GROUP_PATH: Final = ("interfaces", ANY_INTERFACE)
"""Where the `configuration` of an interface group applies."""

_RESOLVER_KEYS: Final = ("interface_groups", "interface_group_policy", "ranges")
_QUOTE_HINT: Final = "put it in quotes, and both read the same"
_BASES: Final = {"0x": 16, "0o": 8, "0b": 2}
_TEXT_KEY: Final = re.compile(r"(?:^|_)(?:name|description|version|key|serial_number|contact|phone)$")
# Numbers that are probably identifiers and lose characters: 010, +49301234, version 20.10.
_LOSSY_NUMBER: Final = re.compile(r"[0+][0-9]+(?:\.[0-9]+)?|[0-9]+\.0*[1-9][0-9]*0")


class DataModel:
    """Tells `ScalarReader` the keys and types below `configuration`. This base class knows none of them."""

    def list_keys(self, path: KeyPath) -> Collection[str] | None:
        """Return the keys of the mapping at a path, or None if they are not known."""
        return None

    def is_secret(self, path: KeyPath) -> bool:
        """Return True if the value at a path must not be shown. This base class treats every value as secret."""
        return True

    def read_scalar(self, path: KeyPath, text: str, value: Any) -> Any:
        """Return the value of an unquoted `text` that YAML reads as `value`. Here, all but null and bools stay text."""
        return value if value is None or type(value) is bool else text


class ScalarReader:
    """Converts ambiguous unquoted scalars, such as `010` or `no`, to the type that the data model gives their key.

    A warning is appended to `problems` where Cisco's Terraform module would read a value differently.
    """

    def __init__(self, model: DataModel, problems: list[Diagnostic]) -> None:
        self._model = model
        self.problems = problems
        self._reported: set[Diagnostic] = set()

    def read_document(self, document: Node, product: str) -> Node:
        """Return a parsed data file with the ambiguous scalars below `product` and `defaults.PRODUCT` converted."""
        read = self._read_structure if product in KIND_BY_PRODUCT else self._read_controller_data

        def select(node: Node, path: KeyPath) -> Node:
            if path in ((), ("defaults",)):
                return _map_children(node, path, select)
            return read(node, path) if path[-1] == product else node

        return select(document, ()) if document.needs_model else document

    def _read_structure(self, node: Node, path: KeyPath) -> Node:
        if path[-1] == "configuration" and "variables" not in path:
            return self.read_configuration(node, INTERFACE_GROUP_PATH if "interface_groups" in path else ())
        if "variables" in path:
            # A variable has no type. It keeps its spelling until a template puts it at a key.
            if node.spelling and type(node.value) in (int, float):
                self._compare(node, node.spelling, is_secret=True)
        elif node.spelling and type(node.value) in (int, float) and path[-1] != "order":
            if "yang_profile" not in path:  # Cisco's module does not read it
                self._compare(node, node.spelling, is_secret=False)
            return node.replace_value(node.spelling)  # a name, or a release
        return _map_children(node, path, self._read_structure)

    def read_configuration(self, node: Node, path: KeyPath = ()) -> Node:
        """Return a device configuration, or its part at `path`, with ambiguous scalars converted to their key's type.

        A null at an unknown key becomes "", so that validation can report the key.
        """
        if node.value is not None and not node.spelling:
            return _map_children(node, path, self.read_configuration)
        if path[:2] == ("interfaces", "ranges") and len(path) > 2:
            path = (path[0], *("id" if key in ("from", "to") and len(path) == 4 else key for key in path[2:]))
        if path and path[-1] in _RESOLVER_KEYS and path[0] == "interfaces":
            return node.replace_value(node.spelling) if type(node.value) in (int, float) else node
        value = self._model.read_scalar(path, node.spelling, node.value) if node.spelling else None
        if value is not None:
            self._compare(node, value, is_secret=self._model.is_secret(path))
        elif path and (keys := self._model.list_keys(path[:-1])) is not None and path[-1] not in keys:
            value = ""  # a null would be dropped, and validation could not report its key
        return node.replace_value(value) if node.spelling or value is not None else node

    def _read_controller_data(self, node: Node, path: KeyPath) -> Node:
        """Convert the unquoted numbers in a network controller's data, for which there is no data model.

        A number is kept as the typed text if its key suggests text or a secret, or if Cisco's Terraform module reads it
        as text. Other numbers stay numbers.
        """
        if not node.spelling or type(node.value) not in (int, float):
            return _map_children(node, path, self._read_controller_data)
        key = path[-1]
        if type(_read_as_cisco(node.spelling)) is str or _TEXT_KEY.search(key) or is_secret_name(key):
            self._compare(node, node.spelling, is_secret=True)
            return node.replace_value(node.spelling)
        if not self._compare(node, node.value, is_secret=True) and _LOSSY_NUMBER.fullmatch(node.spelling):
            self._warn(node, "this unquoted value is read as a number, which drops zeros or a sign", "put it in quotes")
        return node.replace_value(node.value)

    def _compare(self, node: Node, value: Any, *, is_secret: bool) -> bool:
        """Warn and return True if Cisco's Terraform module would read the node's unquoted text as other than `value`.

        With `is_secret`, the warning does not show the value.
        """
        text = node.spelling
        theirs = _read_as_cisco(text) if type(node.value) in (int, float) else node.value
        if type(value) in (int, float):
            is_same = type(theirs) is str or float(theirs) == value
        else:
            is_same = theirs is not None and _format(value) == (
                _format(theirs).lower() if type(value) is bool else _format(theirs)
            )
        if is_same:
            return False
        how = _describe_reading(text, theirs)
        if is_secret:
            ours = "kept as typed" if type(value) is str else "read as a decimal number"
            message = f"this value is {ours}, but Cisco's Terraform module reads it as {how}"
        else:
            ours = "kept as typed" if type(value) is str else f"read as {_format(value)}"
            result = "" if theirs is None or type(theirs) is str else f": {_format(theirs)}"
            message = f"{text} is {ours}, but Cisco's Terraform module reads it as {how}{result}"
        hint = "write it without zeros in front" if is_secret else f"write {_format(value)}"
        hint = _QUOTE_HINT if type(value) is str else hint
        self._warn(node, message, hint + ("; for no value, write null" if theirs is None else ""))
        return True

    def _warn(self, node: Node, message: str, hint: str) -> None:
        problem = build_problem(message, node.origin, hint=hint, severity="warning")
        if problem not in self._reported:  # a template is read again for each device
            self._reported.add(problem)
            self.problems.append(problem)


def _map_children(node: Node, path: KeyPath, read: Callable[[Node, KeyPath], Node]) -> Node:
    value = before = node.value
    if type(value) is dict:
        value = {key: read(child, (*path, key)) for key, child in value.items()}
    elif type(value) is list:
        value = [read(item, path) for item in value]
    return node if value is before or value == before else node.replace_value(value)


def _read_as_cisco(text: str) -> int | Decimal | str:
    """Read what YAML 1.2 takes for a number as `toNumber` of https://github.com/goccy/go-yaml does.

    That is the decoder of https://github.com/netascode/terraform-provider-utils. It has octal numbers, and no exponent
    without a dot.
    """
    digits = text.lstrip("+-").replace("_", "")
    if "." in digits:
        return Decimal(text)
    with suppress(ValueError):
        number = int(digits, _BASES.get(digits[:2], 8 if digits.startswith("0") else 10))
        return -number if text.startswith("-") else number
    return text


def _describe_reading(text: str, theirs: Any) -> str:
    if theirs is None:
        return "no value"
    if type(theirs) is bool:
        return "a bool"
    if type(theirs) is str:
        return "text, which is no bool"
    return "an octal number" if re.fullmatch(r"[-+]?0[0-7_]+", text) else "a number in its shortest form"


def _format(value: Any) -> str:
    if type(value) is Decimal:
        return f"{value.normalize():f}"
    return str(value).lower() if type(value) is bool else str(value)
