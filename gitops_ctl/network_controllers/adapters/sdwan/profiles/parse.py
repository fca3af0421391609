"""Turns the section `feature_profiles` into entries."""

from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field
from functools import cache, partial
from typing import Any, Final

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.documents.nac.secrets import contains_secret
from gitops_ctl.network_controllers.adapters.definitions.operations import Located
from gitops_ctl.network_controllers.adapters.definitions.rules import ItemMapper, find_unknown_keys
from gitops_ctl.network_controllers.adapters.model import Entry, IntentProblem, Key
from gitops_ctl.network_controllers.adapters.sdwan.profiles import model
from gitops_ctl.network_controllers.adapters.sdwan.profiles.model import FeatureType, ProfileType
from gitops_ctl.network_controllers.adapters.sdwan.reader import DocumentReader, VariableNames

_GROUP_RULE: Final = (
    "names a server group that this feature does not have; set group_name on the group, "
    "which is otherwise named tacacs-<vpn> or radius-<vpn> as in module 1.4.0"
)
_EARLIER_KEYS: Final = {f"{family}_configuration_type": f"{family}_address_type" for family in ("ipv4", "ipv6")}
"""The keys of the modules before 1.4.0, with their present names."""


@dataclass(slots=True)
class DeployContent:
    """The entries and device variables that a profile or a group contributes to a deploy."""

    keys: list[Key] = field(default_factory=list)
    variables: VariableNames = field(default_factory=VariableNames)

    def include(self, other: DeployContent) -> None:
        self.keys += other.keys
        self.variables.include(other.variables)


@cache
def _list_known_keys(kind: str) -> tuple[str, ...]:
    """Return the dotted keys that a profile or feature of this kind may have, including those for its children."""
    feature = model.FEATURES.get(kind)
    keys = ["name", "description", *(feature.rules.keys if feature else ())]
    for child in feature.children if feature else model.PROFILES[kind].features:
        keys += [child.key] if child.key else child.rules.keys
    if feature:
        return tuple(keys)

    # A feature that lists others, as a firewall policy does, leaves their keys to them.
    lists = tuple(f"{child.key}." for child in model.PROFILES[kind].features if child.key)
    return tuple(key for key in keys if not key.startswith(lists))


@cache
def _list_shared_keys(kind: str) -> tuple[str, ...]:
    """Return the keys that are written inside this feature, but configure another feature of its profile."""
    feature = model.FEATURES[kind]
    if feature.parent not in model.PROFILES:
        return ()
    others = model.PROFILES[feature.parent].features
    keys = (key for other in others if not other.key for key in other.rules.keys)
    return tuple(key.partition(".")[2] for key in keys if key.startswith(f"{feature.key}."))


class ProfileParser(DocumentReader):
    """Parses the feature profiles of one document into entries.

    Attributes:
        contents: by profile, the entries and variables that a deploy of it involves.
    """

    def __init__(self, sections: JsonObject, managed: Collection[str]) -> None:
        super().__init__(sections, managed)
        self.contents: dict[Key, DeployContent] = {}
        self._items: dict[Key, Located] = {}
        self._features: list[tuple[tuple[Key, ...], Located, DeployContent]] = []

    def parse_profiles(self) -> None:
        section = self._sections.get(model.SECTION) or {}
        if not isinstance(section, Mapping):
            self._report(f"/{model.SECTION}", "must be a mapping")
            return
        self._mark_unsupported(section, f"/{model.SECTION}", [item.key for item in model.PROFILE_TYPES])
        for profile_type in model.PROFILE_TYPES:
            is_list = profile_type.kind != model.POLICY_OBJECTS.kind
            for profile, pointer in self._find_items(section, f"/{model.SECTION}", profile_type.key, is_list=is_list):
                self._parse_profile(
                    profile_type, profile if is_list else {"name": model.POLICY_OBJECTS.name, **profile}, pointer
                )
        # A feature may name one that comes later.
        for keys, item, content in self._features:
            self._parse_feature(keys, item, content)

    def _find_items(
        self, owner: JsonObject, pointer: str, key: str, *, is_list: bool
    ) -> Iterator[tuple[JsonObject, str]]:
        value, here = (owner.get(key), f"{pointer}/{key}") if key else (owner, pointer)
        if is_list:
            yield from self._list_items(value, here)
        elif isinstance(value, Mapping):
            yield value, here
        elif value is not None:
            self._report(here, "must be a mapping")

    def _parse_profile(self, profile_type: ProfileType, profile: JsonObject, pointer: str) -> None:
        values = {
            "name": self._read_name(profile, pointer),
            "description": self._read_text(profile, "description", pointer),
        }
        key = profile_type.build_key(values["name"])
        self._intent.unsupported += find_unknown_keys(profile, pointer, _list_known_keys(key.kind))
        self._add(Entry(key, pointer, values))
        content = self.contents[key] = DeployContent([key])
        self._find_features(profile_type.features, Located(profile, pointer), (key,), content)

    def _find_features(
        self, types: tuple[FeatureType, ...], owner: Located, parents: tuple[Key, ...], content: DeployContent
    ) -> None:
        for feature_type in types:
            for feature, pointer in self._find_items(*owner, feature_type.key, is_list=feature_type.is_list):
                count = len(self._intent.problems)
                item = Located(feature, pointer)
                is_named = feature_type.is_list or (feature_type.key and feature.get("name") is not None)
                keys = (*parents, feature_type.build_key(parents[-1], self._read_name(*item) if is_named else ""))
                self._items[keys[-1]] = item
                self._features += [(keys, item, content)] if len(self._intent.problems) == count else []
                self._find_features(feature_type.children, item, keys, content)

    def _parse_feature(self, keys: tuple[Key, ...], item: Located, content: DeployContent) -> None:
        key = keys[-1]
        feature_type = model.FEATURES[keys[-1].kind]
        count = len(self._intent.problems)
        known = (*_list_known_keys(key.kind), *_list_shared_keys(key.kind))
        item, renamed = _rename_keys(item, known)
        self._intent.unsupported += find_unknown_keys(*item, known) if feature_type.key else ()
        mapper = ItemMapper(item, partial(self._find_target, keys[:-1]), model.RULES)
        if entry := self._map_entry(key, feature_type.resource, feature_type.rules, mapper, content.variables):
            entry.needs = (keys[-2], *entry.needs)
            entry.origins = {**(entry.origins or {}), **{f"/{new}": f"/{old}" for old, new in renamed.items()}}
            self._intent.problems += _CHECKS[key.kind](entry) if key.kind in _CHECKS else ()
            self._add(entry)
            content.keys.append(key)
        places = {f"{item.pointer}/{new}": f"{item.pointer}/{old}" for old, new in renamed.items()}
        self._intent.problems[count:] = [
            IntentProblem(places.get(pointer, pointer), message) for pointer, message in self._intent.problems[count:]
        ]

    def _find_target(self, parents: tuple[Key, ...], resource_type: str, name: str) -> tuple[Key, Located | None]:
        """Resolve a name to a feature of the same VPN or profile, or else to a policy object.

        Return its key, and its item or None if the document lacks it.
        """
        target = model.FEATURES[model.build_kind_name(resource_type)]
        key = target.build_key(next((key for key in parents if key.kind == target.parent), model.POLICY_OBJECTS), name)
        return key, self._items.get(key)


def _rename_keys(item: Located, known: Collection[str]) -> tuple[Located, dict[str, str]]:
    """Return a feature with the keys of data models before 1.4.0 renamed, and a mapping from old to new names.

    An old key with the value `none` is dropped.
    """
    feature = item.value
    renamed = {old: new for old, new in _EARLIER_KEYS.items() if old in feature and new in known and new not in feature}
    # The earlier modules spell out that an interface has no IPv6 address.
    values = {renamed.get(key, key): value for key, value in feature.items() if key not in renamed or value != "none"}
    return Located(values, item.pointer), renamed


def _check_tunnel(entry: Entry) -> Iterator[IntentProblem]:
    if entry.values["tunnel_interface"] and not entry.values["tunnel_interface_encapsulations"]:
        yield IntentProblem(
            f"{entry.pointer}/tunnel_interface", "ipsec_encapsulation or gre_encapsulation must be true"
        )


def _check_server_groups(entry: Entry) -> Iterator[IntentProblem]:
    """Yield a problem for each duplicate or unknown AAA server group, which can lock everyone out of a router."""
    aaa: Any = entry.values
    names = {"local"}
    for key in ("radius_groups", "tacacs_groups"):
        for index, group in enumerate(aaa[key] or ()):
            if group["group_name"] in names:
                yield IntentProblem(
                    f"{entry.pointer}/{key}/{index}", "another server group has the same name; set group_name"
                )
            names.add(group["group_name"])
    references = {"auth_order": aaa["server_auth_order"]}
    for key in ("accounting_rules", "authorization_rules"):
        references |= {f"{key}/{index}/groups": rule["group"] for index, rule in enumerate(aaa[key] or ())}
    for place, items in references.items():
        for index, name in enumerate(items or ()):
            if name not in names and not contains_secret(name):
                yield IntentProblem(f"{entry.pointer}/{place}/{index}", f"{place.partition('/')[0]} {_GROUP_RULE}")


_CHECKS: Final = {"system_aaa": _check_server_groups, "transport_wan_ethernet": _check_tunnel}
