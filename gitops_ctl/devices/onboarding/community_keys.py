"""Decides under which keys of a Secret `onboard` stores the SNMP communities. No I/O."""

from collections.abc import Mapping, Sequence
from itertools import count
from typing import Final

from gitops_ctl.core.json_value import JsonObject, get_object
from gitops_ctl.devices.config.objects import get_inline, view_config
from gitops_ctl.devices.onboarding.communities import SECTION, DeviceCommunities
from gitops_ctl.documents.nac.export import DEFAULT_SECRET_NAME

_KEY_PREFIX: Final = "SNMP_COMMUNITY_"


class CommunityKeys:
    """Names the keys of a Secret for communities. Devices with the same community share a key, so one command rotates it.

    Attributes:
        values: the community of each key that was chosen or recognized.
    """

    def __init__(self, configs: Sequence[JsonObject], stored: Mapping[str, Mapping[str, bytes]]) -> None:
        """`configs` are the repository's configurations, and `stored` has the data of each Secret by its name."""
        self._configs = list(map(view_config, configs))
        references = [reference for config in self._configs for reference in config.spec.secret_refs]
        names = sorted({reference.name for reference in references}) or [DEFAULT_SECRET_NAME]
        known = {key: value for name in names for key, value in stored.get(name, {}).items()}
        self._keys = {value: key for key, value in known.items() if key.startswith(_KEY_PREFIX)}
        self._taken = {*known, *(reference.key for reference in references)}
        self.values: dict[str, str] = {}

    def choose(self, communities: DeviceCommunities) -> dict[str, str]:
        """Return the key of each community of a new device, by its pointer. A key says nothing about its value."""
        return {pointer: self._choose_key(value) for pointer, value in communities.list_values().items()}

    def _choose_key(self, community: str) -> str:
        unused = (key for n in count(1) if (key := f"{_KEY_PREFIX}{n}") not in self._taken)
        key = self._keys.get(community.encode()) or next(unused)
        self._keys[community.encode()] = key
        self._taken.add(key)
        self.values[key] = community
        return key

    def recognize(self, device: str, communities: DeviceCommunities) -> None:
        """Find the values for the keys that an earlier run gave a device, which may have ended before it stored them."""
        values = communities.list_values()
        imported = get_object(communities.add_to({}), SECTION)
        for config in self._configs:
            if config.spec.device_ref.name != device:
                continue
            declared = get_object(get_inline(config), SECTION)
            # In a list that has been edited since, a pointer may stand for another community.
            unchanged = tuple(f"/{SECTION}/{key}/" for key in imported if declared.get(key) == imported[key])
            for ref in config.spec.secret_refs:
                if ref.pointer in values and ref.pointer.startswith(unchanged) and ref.key.startswith(_KEY_PREFIX):
                    self.values[ref.key] = values[ref.pointer]
