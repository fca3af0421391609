"""The objects that the adapter manages, and where they are in a document and in the API."""

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Final

from gitops_ctl.controllers.adapters.model import EntryKind, Key

SOLUTION: Final = "sdwan"
"""The Manager also lists the groups of other solutions, such as SD-Routing."""
GROUP: Final = "configuration_group"
GROUP_STATUS: Final = "group_status"
"""Reported only: whether every router of a group, declared or not, has its latest revision."""
ROUTER: Final = "router"
"""The association of a router with a group."""
VARIABLES: Final = "device_variables"
DEPLOYMENT: Final = "deployment"
"""Whether the routers of a group that ask for a deploy were sent its latest revision."""
ROUTER_STATUS: Final = "router_status"
"""Reported only: whether a router runs what it was assigned."""
OTHER_FEATURE: Final = "other_feature"
"""A feature without a table. It is observed so that its profile is not deleted with it."""

SECRET: Final = "secret"  # noqa: S105 - a key
"""The only key of the mapping that wraps a value which the Manager encrypts. Its presence can still be compared."""


@dataclass(frozen=True, slots=True)
class FeatureType:
    """A kind of feature, which the API calls a parcel.

    Attributes:
        kind: the entry kind, and the name of its file in `tables/`.
        key: its key in the profile or in the parent feature.
        path: its collection in the API, below the profile or the parent feature.
        is_list: whether `key` holds a list of features, which their names identify.
    """

    kind: str
    key: str
    path: str
    is_list: bool = False
    children: tuple["FeatureType", ...] = ()

    def build_key(self, parent: Key, name: str) -> Key:
        return Key(self.kind, f"{parent.name}/{name}" if self.is_list else parent.name)


@dataclass(frozen=True, slots=True)
class ProfileType:
    """A kind of feature profile. `name` is its type in the API."""

    name: str
    features: tuple[FeatureType, ...]

    @property
    def kind(self) -> str:
        """The entry kind, which is also the key by which a group refers to such a profile."""
        return f"{self.name}_profile"

    @property
    def path(self) -> str:
        return f"/dataservice/v1/feature-profile/sdwan/{self.name}"


def _list_ethernet(kind: str) -> tuple[FeatureType, ...]:
    return (FeatureType(kind, "ethernet_interfaces", "interface/ethernet", is_list=True),)


_SYSTEM_KEYS: Final = ("aaa", "banner", "basic", "bfd", "global", "logging", "mrf", "ntp", "omp", "security", "snmp")
PROFILE_TYPES: Final = (
    ProfileType("system", tuple(FeatureType(f"system_{key}", key, key) for key in _SYSTEM_KEYS)),
    ProfileType(
        "transport",
        (
            FeatureType("transport_gps", "gps_features", "gps", is_list=True),
            FeatureType("transport_wan_vpn", "wan_vpn", "wan/vpn", children=_list_ethernet("transport_wan_ethernet")),
            FeatureType(
                "transport_management_vpn",
                "management_vpn",
                "management/vpn",
                children=_list_ethernet("transport_management_ethernet"),
            ),
        ),
    ),
    ProfileType(
        "service",
        (
            FeatureType(
                "service_lan_vpn", "lan_vpns", "lan/vpn", is_list=True, children=_list_ethernet("service_lan_ethernet")
            ),
        ),
    ),
    ProfileType("cli", (FeatureType("cli_config", "config", "config"),)),
)


def _walk(features: tuple[FeatureType, ...]) -> Iterator[FeatureType]:
    for feature in features:
        yield feature
        yield from _walk(feature.children)


PROFILES: Final = {profile.kind: profile for profile in PROFILE_TYPES}
FEATURES: Final = {feature.kind: feature for profile in PROFILE_TYPES for feature in _walk(profile.features)}

KINDS: Final = (
    *(EntryKind(kind, "feature_profiles") for kind in PROFILES),
    *(
        EntryKind(kind, "feature_profiles", write_only=frozenset({SECRET}), was_partly_compared=True)
        for kind in FEATURES
    ),
    EntryKind(OTHER_FEATURE, "feature_profiles", changes=frozenset()),
    EntryKind(GROUP, "configuration_groups", immutable=frozenset({"solution"})),
    EntryKind(GROUP_STATUS, "configuration_groups", changes=frozenset()),
    EntryKind(ROUTER, "sites"),
    EntryKind(VARIABLES, "sites", changes=frozenset({"Add", "Update"}), write_only=frozenset({SECRET})),
    EntryKind(DEPLOYMENT, "sites", changes=frozenset({"Update"}), is_retried=False),
    EntryKind(ROUTER_STATUS, "sites", changes=frozenset()),
)
