"""The kinds of profiles and features, and where they are in a document and in the API."""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

from gitops_ctl.network_controllers.adapters.definitions.model import ProviderResource, load_resources
from gitops_ctl.network_controllers.adapters.definitions.rules import RuleSet, load_rules
from gitops_ctl.network_controllers.adapters.model import EntryKind, Key
from gitops_ctl.network_controllers.adapters.sdwan.values import SECRET

RESOURCES: Final = load_resources(Path(__file__).with_name("resources.json"))
RULES: Final = load_rules(Path(__file__).with_name("rules.json"))
SECTION: Final = "feature_profiles"
OTHER_FEATURE: Final = "other_feature"
"""A feature that the module does not know. It is observed so that its profile is not deleted with it."""
POLICY_OBJECTS: Final = Key("policy_object_profile", "policy_objects")
"""A Manager has one such profile, whatever its name, and never deletes it."""
_FIRST_APPLIED: Final = re.compile(
    r"(system|transport|service|cli)_profile|system_(aaa|banner|basic|bfd|global|logging|mrf|ntp|omp|security|snmp)"
    r"|(transport_wan|transport_management|service_lan)_(vpn|ethernet)|transport_gps|cli_config"
)
"""The kinds that every release of gitops-ctl applies."""


@dataclass(frozen=True, slots=True)
class FeatureType:
    """A kind of SD-WAN feature, which the API calls a parcel, or a kind of link from a VPN or interface to a feature.

    Attributes:
        key: its key in the profile or in the parent feature; empty if its keys are among those of the parent.
        path: its collection in the API, below the profile or the parent feature.
        parent: the kind of the profile or the parent feature.
    """

    kind: str
    key: str
    path: str
    parent: str
    resource: ProviderResource = field(repr=False)
    rules: RuleSet = field(repr=False)
    children: tuple[FeatureType, ...] = ()

    @property
    def is_list(self) -> bool:
        """Whether `key` holds a list of features, which their names identify."""
        return bool(self.key) and self.rules.is_list

    @property
    def is_association(self) -> bool:
        return "name" not in self.rules.attributes

    @property
    def parcel_type(self) -> str:
        return f"{FEATURES[self.parent].parcel_type}/{self.path}" if self.parent in FEATURES else self.path

    def build_key(self, parent: Key, name: str) -> Key:
        return Key(self.kind, f"{parent.name}/{name}" if self.is_list else parent.name)


@dataclass(frozen=True, slots=True)
class ProfileType:
    """A kind of feature profile. `name` is its type in the API, and `key` its key in the section `feature_profiles`."""

    kind: str
    name: str
    key: str
    features: tuple[FeatureType, ...]

    @property
    def path(self) -> str:
        return f"/dataservice/v1/feature-profile/sdwan/{self.name}"

    def build_key(self, name: str) -> Key:
        return POLICY_OBJECTS if self.kind == POLICY_OBJECTS.kind else Key(self.kind, name)


def build_kind_name(resource_type: str) -> str:
    """Return a Terraform resource type's entry kind: its name without `_feature[_associate]` and `_vpn_interface`.

    Journals store these names.
    """
    return re.sub(r"_feature(_associate)?|_vpn_interface", "", resource_type)


def _list_features(endpoint: str, place: str, parent: str) -> Iterator[FeatureType]:
    for name, resource in RESOURCES.items():
        above, path = re.split(r"/%[vs]/(?!.*%)", resource.endpoint.rstrip("/"))
        if above.replace("%s", "%v") == endpoint:
            kind = build_kind_name(name)
            rules = RULES[name]
            children = _list_features(f"{endpoint}/%v/{path}", rules.items, kind) if "name" in rules.attributes else ()
            yield FeatureType(kind, rules.items.removeprefix(place)[1:], path, parent, resource, rules, tuple(children))


def _build_profile_type(name: str, key: str) -> ProfileType:
    kind = key.removesuffix("s")
    features = _list_features(f"/v1/feature-profile/sdwan/{name}", f"{SECTION}.{key}", kind)
    return ProfileType(kind, name, key, tuple(features))


def _walk(features: tuple[FeatureType, ...]) -> Iterator[FeatureType]:
    for feature in features:
        yield feature
        yield from _walk(feature.children)


PROFILE_TYPES: Final = (
    _build_profile_type("policy-object", POLICY_OBJECTS.kind),
    *(_build_profile_type(name, f"{name}_profiles") for name in ("system", "transport", "service", "cli", "other")),
    _build_profile_type("application-priority", "application_priority_profiles"),
    _build_profile_type("embedded-security", "ngfw_security_profiles"),
)
PROFILES: Final = {profile.kind: profile for profile in PROFILE_TYPES}
FEATURES: Final = {feature.kind: feature for profile in PROFILE_TYPES for feature in _walk(profile.features)}

KINDS: Final = (
    *(
        EntryKind(
            kind,
            SECTION,
            frozenset({"Add", "Update"} if kind == POLICY_OBJECTS.kind else {"Add", "Update", "Delete"}),
            write_only=frozenset({SECRET}),
            part_of=frozenset({FEATURES[kind].parent} if kind in FEATURES else ()),
            was_partly_compared=kind in FEATURES,
            is_newly_applied=not _FIRST_APPLIED.fullmatch(kind),
        )
        for kind in (*PROFILES, *FEATURES)
    ),
    EntryKind(OTHER_FEATURE, SECTION, changes=frozenset()),
)
