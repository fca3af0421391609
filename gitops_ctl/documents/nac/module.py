"""Describes how Cisco's Terraform modules for devices differ. A driver supplies its own as the capability `nac`."""

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Final, get_args

from gitops_ctl.api.cisco.iosxe_config import DevicePlatform
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.documents.nac.iosxe_keys import IOSXE_KEYS
from gitops_ctl.documents.nac.translation import KeyRule


@dataclass(frozen=True, slots=True, kw_only=True)
class ModuleRules:
    """How one version of a module resolves a device.

    Attributes:
        defaults: the module's own for `configuration`. They come last, and create no mapping.
        defaults_first: the project's defaults are applied before the interface groups, and so beat them.
        reads_flat_defaults: `defaults.PRODUCT.configuration` counts too.
        ignores_flat_defaults: it is known not to count, which is worth a warning.
        sorts_groups: the model templates of groups are merged in the order of the groups' names.
        has_provider_functions: templates have the functions of the provider `netascode/utils`.
        has_interface_ranges: there are `ranges`, `interface_group_policy`, and interface groups for subinterfaces.
        has_device_cli: a device may have `cli_templates`.
        joins_cli_lines: the lines of a CLI template are one command.
    """

    defaults: JsonObject = field(default_factory=dict)
    defaults_first: bool = False
    reads_flat_defaults: bool = False
    ignores_flat_defaults: bool = False
    sorts_groups: bool = False
    has_provider_functions: bool = False
    has_interface_ranges: bool = False
    has_device_cli: bool = True
    joins_cli_lines: bool = False


@dataclass(frozen=True, slots=True)
class DeviceModule:
    """Describes Cisco's Network as Code Terraform module for one network operating system.

    Attributes:
        product: the top-level key of its data.
        version: the one that is assumed if a project pins none.
        select_rules: returns the rules for the pinned version, which is "" if none is pinned.
        platforms: the values of `yang_profile.platform`.
        protocol: by which Terraform reaches a device that names none.
        last_release: the version that a hint asks to pin, if `version` is not published.
        key_rules: the keys that the mapping tables have in another shape.
    """

    product: str
    version: str = "1.0.0"
    select_rules: Callable[[str], ModuleRules] = lambda _version: ModuleRules()
    platforms: tuple[str, ...] = ()
    protocol: str = "netconf"
    last_release: str = ""
    key_rules: KeyRule = field(default_factory=KeyRule)


def _select_iosxe_rules(version: str) -> ModuleRules:
    is_legacy = version.startswith("0.")
    is_provider = bool(version) and not is_legacy
    return ModuleRules(
        defaults_first=not is_legacy,
        reads_flat_defaults=not is_provider,
        ignores_flat_defaults=is_provider,
        sorts_groups=is_legacy,
        has_provider_functions=is_provider,
        has_interface_ranges=True,
    )


IOSXE_MODULE: Final = DeviceModule(
    "iosxe", "1.0.0", _select_iosxe_rules, get_args(DevicePlatform), key_rules=IOSXE_KEYS
)
