"""Finds the values in a device's configuration that come from Secrets, so that they are masked in any key. No I/O."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.config.driver import build_profile, load_driver
from gitops_ctl.devices.config.history.model import StateOrigin
from gitops_ctl.devices.config.objects import get_driver_name, get_inline, view_config
from gitops_ctl.devices.drivers.model import Payload
from gitops_ctl.devices.drivers.section_parser import parse_sections
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.secret_places import list_placed_values, render_places
from gitops_ctl.devices.yang.tree import ConfigNode


@dataclass(frozen=True, slots=True, repr=False)
class SecretPlaces:
    """A configuration, and the pointers to its values that come from Secrets."""

    driver: str
    configuration: JsonObject
    pointers: tuple[str, ...]
    _trees: dict[DeviceProfile, ConfigNode] = field(default_factory=dict, compare=False)

    def render(self, profile: DeviceProfile) -> ConfigNode:
        """Return a YANG tree that marks the nodes whose values come from Secrets. It is cached for each profile."""
        if profile not in self._trees:
            self._trees[profile] = render_places(self.configuration, self.pointers, profile)
        return self._trees[profile]


def read_places(obj: JsonObject) -> SecretPlaces:
    """Return where a configuration of any kind has values from Secrets."""
    config = view_config(obj)
    return SecretPlaces(get_driver_name(obj), get_inline(config), tuple(ref.pointer for ref in config.spec.secret_refs))


@dataclass(frozen=True, slots=True, repr=False)
class SecretOrigins:
    """The values that one device takes or took from Secrets, and where its configuration has them, for masking."""

    values: Sequence[str] = ()
    places: Sequence[SecretPlaces] = ()

    def extend(self, values: Iterable[str], places: Iterable[SecretPlaces]) -> SecretOrigins:
        """Return these origins with more values and places."""
        return SecretOrigins((*self.values, *values), (*self.places, *places))

    def list_placed(self, running: Payload, driver: str, profile: DeviceProfile) -> list[str]:
        """Return the values that a running configuration has in the keys that are filled from Secrets."""
        trees = [places.render(profile) for places in self.places if places.driver == driver]
        if not trees:
            return []
        wanted = {section for tree in trees for section in tree.children}
        observed = parse_sections(load_driver(driver), running, profile, wanted)
        return [value for tree in trees for value in list_placed_values(tree, observed)]

    def build_mask(self, key: bytes, running: Payload, driver: str, profile: DeviceProfile) -> SecretMask:
        """Return a mask for the known secret values, and for what `running` has in the keys that come from Secrets.

        `running` is the device's running configuration, and `key` the key of the mask's digests.
        """
        mask = SecretMask(key)
        mask.add_referenced(self.values)
        mask.add_placed(self.list_placed(running, driver, profile))
        return mask

    def mask_stored(self, content: bytes, *, key: bytes, origin: StateOrigin) -> bytes:
        """Return a running configuration from the device's stored history, with these secrets masked too.

        What is masked already stays as it is. `origin` names its driver and release, and `key` is the mask's key.
        """
        driver = load_driver(origin.driver)
        profile = build_profile(origin.driver, origin.release, origin.platform)
        running = driver.decode(content)
        return driver.format_masked(running, self.build_mask(key, running, origin.driver, profile), profile)
