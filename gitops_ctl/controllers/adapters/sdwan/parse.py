"""Turns the sections `feature_profiles`, `configuration_groups` and `sites` into entries."""

import re
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any, Final

from gitops_ctl.controllers.adapters.model import Entry, Intent, Key, Problem
from gitops_ctl.controllers.adapters.sdwan import model
from gitops_ctl.controllers.adapters.sdwan.decode import decode_feature
from gitops_ctl.controllers.adapters.sdwan.encode import PayloadEncoder
from gitops_ctl.controllers.adapters.sdwan.model import FeatureType
from gitops_ctl.controllers.adapters.sdwan.scalars import (
    InvalidValueError,
    format_scalar,
    format_variable,
    parse_boolean,
)
from gitops_ctl.controllers.adapters.sdwan.table import load_table
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.documents.nac.secrets import contains_secret
from gitops_ctl.documents.pointer import format_pointer

_NAME: Final = re.compile(r'[^&<>! "\x00-\x1f]{1,128}')
_NAME_RULE: Final = 'must have 1 to 128 characters and no space or any of &<>!"'
_SYSTEM_VARIABLES: Final = frozenset({"host_name", "site_id", "system_ip"})
_ROUTER_KEYS: Final = ("configuration_group", "device_variables")
# Module defaults, which mean nothing without the group that they belong to.
_DEPLOY_FLAGS: Final = ("configuration_group_deploy", "policy_group_deploy")
# These change how a router joins its group; the other keys that are not covered, such as `tags`, do not.
_ASSOCIATION_KEYS: Final = ("topology_label", "device_template")
_HOLD: Final = "it has unsupported keys, which a write would leave out"
_HOLD_DEPLOY: Final = "its profiles have unsupported keys, so the routers would get an incomplete configuration"
_GROUP_RULE: Final = (
    "names a server group that this feature does not have; set group_name on the group, "
    "which is otherwise named tacacs-<vpn> or radius-<vpn> as in module 1.4.0"
)


@dataclass(slots=True)
class _Content:
    """What a profile or a group contributes to a deploy."""

    keys: list[Key] = field(default_factory=list)
    required_variables: set[str] = field(default_factory=set)
    secret_variables: set[str] = field(default_factory=set)
    is_complete: bool = True

    def include(self, other: "_Content") -> None:
        self.keys += other.keys
        self.required_variables |= other.required_variables
        self.secret_variables |= other.secret_variables
        self.is_complete &= other.is_complete


class DocumentParser:
    """Parses one document. Sections that are not managed are read only to resolve references."""

    def __init__(self, sections: JsonObject, managed: Collection[str]) -> None:
        self._sections = sections
        self._managed = managed
        self._intent = Intent()
        self._contents: dict[Key, _Content] = {}
        self._deployed: dict[Key, list[Entry]] = {}

    def parse(self) -> Intent:
        self._parse_profiles(self._sections.get("feature_profiles"))
        for group, pointer in self._list_items(self._sections.get("configuration_groups"), "/configuration_groups"):
            self._parse_group(group, pointer)
        for site, pointer in self._list_items(self._sections.get("sites"), "/sites"):
            self._mark_unsupported(site, pointer, ("id", "routers"))
            for router, router_pointer in self._list_items(site.get("routers"), f"{pointer}/routers"):
                self._parse_router(router, router_pointer)
        for group_key, entries in self._deployed.items():
            self._add_deployment(group_key, entries)
        self._intent.problems = [item for item in self._intent.problems if item.pointer.split("/")[1] in self._managed]
        return self._intent

    def _parse_profiles(self, section: Any) -> None:
        if not section:
            return
        if not isinstance(section, Mapping):
            self._report("/feature_profiles", "must be a mapping")
            return
        self._mark_unsupported(section, "/feature_profiles", [f"{kind}s" for kind in model.PROFILES])
        for kind, profile_type in model.PROFILES.items():
            for profile, pointer in self._list_items(section.get(f"{kind}s"), f"/feature_profiles/{kind}s"):
                key = Key(kind, self._read_name(profile, pointer))
                known = ("name", "description", *(feature.key for feature in profile_type.features))
                content = _Content([key], is_complete=not self._mark_unsupported(profile, pointer, known))
                self._add(Entry(key, pointer, {"description": self._read_text(profile, "description", pointer)}))
                self._parse_features(profile_type.features, profile, pointer, key, content)
                self._contents[key] = content

    def _parse_features(
        self, types: tuple[FeatureType, ...], owner: JsonObject, pointer: str, parent: Key, content: _Content
    ) -> None:
        for feature_type in types:
            value, here = owner.get(feature_type.key), f"{pointer}/{feature_type.key}"
            if feature_type.is_list:
                for feature, feature_pointer in self._list_items(value, here):
                    self._parse_feature(feature_type, feature, feature_pointer, parent, content)
            elif isinstance(value, Mapping):
                self._parse_feature(feature_type, value, here, parent, content)
            elif value is not None:
                self._report(here, "must be a mapping")

    def _parse_feature(
        self, feature_type: FeatureType, feature: JsonObject, pointer: str, parent: Key, content: _Content
    ) -> None:
        name = self._read_name(feature, pointer)
        key = feature_type.build_key(parent, name)
        skipped = ("name", "description", *(child.key for child in feature_type.children))
        settings = {setting: value for setting, value in feature.items() if setting not in skipped}
        encoder = PayloadEncoder()
        data = encoder.encode(load_table(feature_type.kind), settings, pointer)
        self._intent.problems += encoder.problems
        self._intent.unsupported += encoder.unsupported
        if data.get("encapsulation") == [] and data["tunnelInterface"].get("value"):
            self._report(f"{pointer}/tunnel_interface", "ipsec_encapsulation or gre_encapsulation must be true")
        payload = {"name": name, "description": self._read_text(feature, "description", pointer), "data": data}
        values = decode_feature(feature_type.kind, payload)
        if feature_type.kind == "system_aaa" and not encoder.problems:
            self._intent.problems += _check_server_groups(values, pointer)
        self._add(Entry(key, pointer, values, (parent,), _HOLD if encoder.unsupported else ""))
        content.include(_Content([key], encoder.required_variables, encoder.secret_variables, not encoder.unsupported))
        self._parse_features(feature_type.children, feature, pointer, key, content)

    def _parse_group(self, group: JsonObject, pointer: str) -> None:
        key = Key(model.GROUP, self._read_name(group, pointer))
        unsupported = self._mark_unsupported(group, pointer, ("name", "description", *model.PROFILES))
        names = {kind: self._read_text(group, kind, pointer) or None for kind in model.PROFILES}
        profiles = tuple(Key(kind, name) for kind, name in names.items() if name)
        content = _Content()
        for profile in profiles:
            content.include(self._find_content(profile, f"{pointer}/{profile.kind}", "feature_profiles"))
        self._contents[key] = content
        values = {"description": self._read_text(group, "description", pointer), "solution": model.SOLUTION, **names}
        self._add(Entry(key, pointer, values, profiles, _HOLD if unsupported else ""))
        self._add(Entry(Key(model.GROUP_STATUS, key.name), pointer, {"routers_up_to_date": True}))

    def _parse_router(self, router: JsonObject, pointer: str) -> None:
        chassis = self._read_name(router, pointer, "chassis_id")
        group = Key(model.GROUP, self._read_text(router, "configuration_group", pointer))
        known = ("chassis_id", *_DEPLOY_FLAGS, *(_ROUTER_KEYS if group.name else ()))
        unsupported = self._mark_unsupported(router, pointer, known)
        if not group.name:
            return
        content = self._find_content(group, f"{pointer}/configuration_group", "configuration_groups")
        hold = _HOLD if any(name in unsupported for name in _ASSOCIATION_KEYS) else ""
        entries = [Entry(Key(model.ROUTER, chassis), pointer, {"configuration_group": group.name}, (group,), hold)]
        variables = self._read_variables(router.get("device_variables"), f"{pointer}/device_variables", content)
        if variables:
            # The Manager accepts only the variables that the group's features use, so those come first.
            needs = (entries[0].key, *self._list_needs(content))
            entries.append(Entry(Key(model.VARIABLES, chassis), f"{pointer}/device_variables", variables, needs))
        self._intent.entries += entries
        self._add(Entry(Key(model.ROUTER_STATUS, chassis), pointer, {"up_to_date": True, "in_sync": True}))
        if self._read_flag(router, "configuration_group_deploy", pointer):
            self._deployed.setdefault(group, []).extend(entries)
            if variables and (missing := (_SYSTEM_VARIABLES | content.required_variables) - set(variables)):
                self._report(f"{pointer}/device_variables", f"a deploy needs {', '.join(sorted(missing))}")

    def _add_deployment(self, group: Key, entries: list[Entry]) -> None:
        content = self._contents.get(group, _Content())
        needs = (group, *self._list_needs(content), *(entry.key for entry in entries))
        values = {"deployed": {entry.key.name: True for entry in entries}}
        hold = "" if content.is_complete or "feature_profiles" not in self._managed else _HOLD_DEPLOY
        self._add(Entry(Key(model.DEPLOYMENT, group.name), entries[0].pointer, values, needs, hold))

    def _list_needs(self, content: _Content) -> list[Key]:
        return content.keys if "feature_profiles" in self._managed else []

    def _find_content(self, key: Key, pointer: str, section: str) -> _Content:
        """Resolve a reference. If the document lacks the whole section, the object must exist on the Manager."""
        if key not in self._contents and section in self._sections:
            self._report(pointer, f"{section} declares no {key.kind} of this name")
        return self._contents.get(key, _Content())

    def _read_variables(self, variables: Any, pointer: str, content: _Content) -> dict[str, Any]:
        if variables is not None and not isinstance(variables, Mapping):
            self._report(pointer, "must be a mapping")
            return {}
        values: dict[str, Any] = {}
        for name, value in (variables or {}).items():
            try:
                text = format_variable(value)
            except InvalidValueError:
                self._report(pointer + format_pointer((name,)), "must be a single value or a list of them")
                continue
            is_secret = name in content.secret_variables or (isinstance(text, str) and contains_secret(text))
            values[name] = {model.SECRET: text} if is_secret else text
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
            return "" if item.get(key) is None else format_scalar(item[key])
        except InvalidValueError as error:
            self._report(f"{pointer}/{key}", str(error))
            return ""

    def _read_flag(self, item: JsonObject, key: str, pointer: str) -> bool:
        try:
            return item.get(key) is not None and parse_boolean(format_scalar(item[key]))
        except InvalidValueError as error:
            self._report(f"{pointer}/{key}", str(error))
            return False

    def _mark_unsupported(self, item: JsonObject, pointer: str, known: Collection[str]) -> list[str]:
        keys = [key for key, value in item.items() if key not in known and value not in (None, [])]
        self._intent.unsupported += [pointer + format_pointer((key,)) for key in keys]
        return keys

    def _add(self, entry: Entry) -> None:
        self._intent.entries.append(entry)

    def _report(self, pointer: str, message: str) -> None:
        self._intent.problems.append(Problem(pointer, message))


def _check_server_groups(aaa: Mapping[str, Any], pointer: str) -> Iterator[Problem]:
    """Find references to a server group that does not exist, which can lock everyone out of a router."""
    names = {"local"}
    for key in ("radius_groups", "tacacs_groups"):
        for index, group in enumerate(aaa[key]):
            if group["group_name"] in names:
                yield Problem(f"{pointer}/{key}/{index}", "another server group has the same name; set group_name")
            names.add(group["group_name"])
    references = {"auth_order": aaa["auth_order"]}
    for key in ("accounting_rules", "authorization_rules"):
        references |= {f"{key}/{index}/groups": rule["groups"] for index, rule in enumerate(aaa[key])}
    for place, items in references.items():
        for index, name in enumerate(items):
            if name not in names and not contains_secret(name):
                yield Problem(f"{pointer}/{place}/{index}", f"{place.partition('/')[0]} {_GROUP_RULE}")
