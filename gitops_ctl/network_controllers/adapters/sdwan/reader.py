"""The base class of the SD-WAN parsers, which reads a document's items and variables and collects its problems."""

import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Final

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.documents.nac.secrets import contains_secret
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.network_controllers.adapters.definitions.attributes import (
    USUAL_FORM,
    convert_scalar,
    normalize_attributes,
)
from gitops_ctl.network_controllers.adapters.definitions.codec import OPTION
from gitops_ctl.network_controllers.adapters.definitions.model import Attributes, ProviderAttribute, ProviderResource
from gitops_ctl.network_controllers.adapters.definitions.rules import ItemMapper, RuleSet
from gitops_ctl.network_controllers.adapters.model import Entry, Intent, IntentProblem, Key, LeafPath
from gitops_ctl.network_controllers.adapters.sdwan.values import OTHER_SETTINGS, SECRET, format_variable

_OTHER_CASE: Final = "the module reads it only with other values of the keys beside it"
_NAME: Final = re.compile(r'[^&<>! "\x00-\x1f]{1,128}')
_NAME_RULE: Final = 'must have 1 to 128 characters and no space or any of &<>!"'


@dataclass(slots=True)
class VariableNames:
    """The names of the device variables that templates or features use."""

    used: set[str] = field(default_factory=set)
    required: set[str] = field(default_factory=set)
    secret: set[str] = field(default_factory=set)

    def include(self, other: VariableNames) -> None:
        self.used |= other.used
        self.required |= other.required
        self.secret |= other.secret


class DocumentReader:
    """The base of the SD-WAN parsers. Sections that are not managed are read only to resolve references."""

    def __init__(self, sections: JsonObject, managed: Collection[str]) -> None:
        self._sections = sections
        self._managed = managed
        self._intent = Intent()

    def _finish(self) -> Intent:
        problems = dict.fromkeys(self._intent.problems)
        self._intent.problems = [item for item in problems if item.pointer.split("/")[1] in self._managed]
        return self._intent

    def _map_entry(
        self, key: Key, resource: ProviderResource, rules: RuleSet, mapper: ItemMapper, variables: VariableNames
    ) -> Entry | None:
        """Return the entry for the item that `mapper` holds, with the resource's attributes as its values.

        The names of the device variables that it uses are added to `variables`. Return None if the item has problems,
        which are recorded, or if the rules do not apply to it.
        """
        mapped = mapper.map_attributes(rules)
        pointer = mapper.pointer
        problems = mapper.problems

        def report(path: LeafPath, expected: str) -> None:
            origin = mapper.origins.get(path) or mapper.origins.get((*path, 0))
            if expected == USUAL_FORM:
                self._intent.warnings.append(
                    IntentProblem(origin or pointer, f"the Manager may refuse this: it is not {expected}")
                )
            elif expected != "set" and origin:
                problems.append(IntentProblem(origin, f"must be {expected}"))
            else:
                parent, _, name = (origin or f"{pointer}/{path[-1]}").rpartition("/")
                problems.append(IntentProblem(parent, f"{name} must be {expected}"))

        values = None if mapped is None or problems else normalize_attributes(resource.attributes, mapped, report)
        self._intent.problems += problems
        if values is None or problems:
            return None
        self._intent.unused += (IntentProblem(place, _OTHER_CASE) for place in mapper.list_unread_keys(rules))
        _wrap_secrets(resource.attributes, values, variables)
        pairs = ((format_pointer(path), origin.removeprefix(pointer)) for path, origin in mapper.origins.items())
        origins = {own: origin for own, origin in pairs if origin and own != origin}
        return Entry(key, pointer, values | {OTHER_SETTINGS: []}, tuple(mapper.references), origins=origins)

    def _read_variables(self, variables: Any, pointer: str, secret_names: Collection[str]) -> dict[str, Any]:
        if variables is not None and not isinstance(variables, Mapping):
            self._report(pointer, "must be a mapping")
            return {}
        values: dict[str, Any] = {}
        for name, value in (variables or {}).items():
            try:
                text = format_variable(value)
            except ValueError:
                self._report(pointer + format_pointer((name,)), "must be a single value or a list of them")
                continue
            is_secret = name in secret_names or (isinstance(text, str) and contains_secret(text))
            values[name] = {SECRET: text} if is_secret else text
        return values

    def _list_items(self, items: Any, pointer: str) -> Iterator[tuple[JsonObject, str]]:
        if not isinstance(items, list) and items not in (None, {}):
            self._report(pointer, "must be a list")
            return
        for index, item in enumerate(items or ()):
            if isinstance(item, Mapping):
                yield item, f"{pointer}/{index}"
            else:
                self._report(f"{pointer}/{index}", "must be a mapping")

    def _read_name(self, item: JsonObject, pointer: str, key: str = "name") -> str:
        name = self._read_text(item, key, pointer)
        if item.get(key) is None:
            self._report(pointer, f"{key} is required")
        elif not _NAME.fullmatch(name):
            self._report(f"{pointer}/{key}", _NAME_RULE)
        return name

    def _read_text(self, item: JsonObject, key: str, pointer: str) -> str:
        try:
            return "" if item.get(key) is None else convert_scalar(item[key], "String")
        except ValueError as error:
            self._report(f"{pointer}/{key}", f"must be {error}")
            return ""

    def _read_flag(self, item: JsonObject, key: str, pointer: str) -> bool:
        try:
            return item.get(key) is not None and convert_scalar(item[key], "Bool")
        except ValueError as error:
            self._report(f"{pointer}/{key}", f"must be {error}")
            return False

    def _mark_unsupported(self, item: JsonObject, pointer: str, known: Collection[str]) -> None:
        keys = [key for key, value in item.items() if key not in known and value not in (None, [])]
        self._intent.unsupported += [pointer + format_pointer((key,)) for key in keys]

    def _add(self, entry: Entry) -> None:
        self._intent.entries.append(entry)

    def _report(self, pointer: str, message: str) -> None:
        self._intent.problems.append(IntentProblem(pointer, message))


def _wrap_secrets(
    attributes: Sequence[ProviderAttribute], values: Attributes, variables: VariableNames, *, is_optional: bool = False
) -> None:
    """Replace each secret in `values` with `{SECRET: value}`, in place and at any depth.

    Also add the names of the device variables that they use to `variables`.
    """
    for attribute in attributes:
        value = values.get(attribute.name)
        is_secret = "secret" in attribute.flags
        if "variable" in attribute.flags and (name := values.get(f"{attribute.name}_variable")):
            # A template needs every variable outside its optional items, a feature those of its required keys.
            is_required = "required" in attribute.flags if attribute.wrapper == OPTION else not is_optional
            variables.used.add(name.strip("{}"))
            variables.required |= {name.strip("{}")} if is_required else set()
            variables.secret |= {name.strip("{}")} if is_secret else set()
        if is_secret and value is not None:
            values[attribute.name] = {SECRET: value}
        if attribute.attributes and value:
            for item in value:
                is_item_optional = is_optional or bool(item.get("optional"))
                _wrap_secrets(attribute.attributes, item, variables, is_optional=is_item_optional)
