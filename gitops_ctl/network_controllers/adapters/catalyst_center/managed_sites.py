"""Limits a document to the sites that the arguments of the Terraform module give to one root.

Several roots can share one data directory. Each manages the sites in its `managed_sites`, and the one with
`manage_global_settings` manages what belongs to no site. The rules follow `main.tf` and each `for_each` of the module.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Final

from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_str
from gitops_ctl.network_controllers.adapters.catalyst_center import settings, sites
from gitops_ctl.network_controllers.adapters.catalyst_center.devices import PROVISION, WIRELESS
from gitops_ctl.network_controllers.adapters.catalyst_center.handler import DEVICE, FAMILIES, SITE
from gitops_ctl.network_controllers.adapters.fields import build_list, read_items, to_bool, to_name
from gitops_ctl.network_controllers.adapters.model import Entry, Intent, IntentProblem

ARGUMENTS: Final[Mapping[str, Callable[[JsonValue], JsonValue]]] = {
    "managed_sites": build_list(to_name),
    "manage_global_settings": to_bool,
    "manage_specific_sites_only": to_bool,
    "use_bulk_api": to_bool,  # it chooses the requests that Terraform sends, and not the objects
    "bulk_site_provisioning": to_name,
}
_NAMED_BY_SITE: Final = frozenset((*FAMILIES[SITE], "fabric_site", *(item.name for item in settings.HANDLERS)))
_IN_FABRIC: Final = frozenset(
    (
        "fabric_zone",
        "fabric_authentication",
        "fabric_virtual_network",
        "l2_virtual_network",
        "anycast_gateway",
        "ssid_vlan",
    )
)
_PROFILE_SITES: Final = ("switching_profile_site", "wireless_profile_site")
_NAMED_BY_DEVICE: Final = frozenset(
    (DEVICE, "site_assignment", "ap_locations", "provision", "reprovision", "template_deploy")
)
_ONLY_FOR_ORDER: Final = frozenset(("template_commit", *_PROFILE_SITES, *(item.name for item in settings.HANDLERS)))
"""The kinds that are read only if they are declared, so that no entry can wait for those of another root."""


@dataclass(frozen=True, slots=True)
class _Share:
    """The part of the data that one root manages."""

    sites: Sequence[str]
    includes_children: bool
    includes_global: bool

    def includes(self, path: str) -> bool:
        """Return True if the root manages the site at `path`. `Global` stands for all that belongs to no site."""
        if not self.sites and not self.includes_global:
            return True
        if path == sites.ROOT.name:
            return self.includes_global
        is_child = any(path.startswith(f"{top}/") for top in self.sites)
        return path in self.sites or (self.includes_children and is_child)


def exclude_other_sites(intent: Intent, sections: JsonObject, arguments: Mapping[str, Any]) -> None:
    """Move the entries that other roots manage to `intent.excluded`, and drop what was said about their data."""
    share = _Share(
        arguments.get("managed_sites", ()),
        includes_children=not arguments.get("manage_specific_sites_only"),
        includes_global=arguments.get("manage_global_settings", False),
    )
    _check_share(intent, sections, share)
    locator = _SiteLocator(sections, intent.entries)
    bulk_site = arguments.get("bulk_site_provisioning", sites.ROOT.name)
    own = []
    for entry in intent.entries:
        if share.includes(locator.find_site(entry)) and not _is_provisioned_elsewhere(entry, bulk_site):
            own.append(entry)
        else:
            intent.excluded.append(entry.key)

    unread = {key for key in intent.excluded if key.kind in _ONLY_FOR_ORDER}
    if unread:
        for entry in own:
            entry.needs = tuple(need for need in entry.needs if need not in unread)

    # A key that only another root would use must not keep this one from being in sync.
    foreign = {entry.pointer for entry in intent.entries} - {entry.pointer for entry in own}
    foreign |= {pointer for pointer, site in locator.device_pointers.items() if not share.includes(site)}
    holders = {entry.pointer for entry in own}
    intent.unsupported = [item for item in intent.unsupported if _find_holder(item, foreign, holders) not in foreign]
    intent.entries = own


def _is_provisioned_elsewhere(entry: Entry, bulk_site: str) -> bool:
    """Return True for the provisioning of a switch outside `bulk_site_provisioning`, which the module leaves out."""
    if entry.key.kind != PROVISION.name or entry.values.get(WIRELESS):
        return False
    return not f"{entry.values['site']}/".startswith(f"{bulk_site}/")


def _check_share(intent: Intent, sections: JsonObject, share: _Share) -> None:
    if not share.includes_children and not share.sites:
        intent.problems.append(IntentProblem("", "manage_specific_sites_only needs a site in managed_sites"))
    declared = Intent()
    sites.parse_sites(declared, sections)
    paths = {sites.ROOT.name, *(entry.key.name for entry in declared.entries)}
    for top in share.sites:
        if top not in paths:
            intent.problems.append(
                IntentProblem("", f"managed_sites names {top[:200]}, which the data does not declare")
            )
        # The module compares the start of the text, so that Global/Lab also takes Global/Laboratory.
        alike = sorted(path for path in paths if path.startswith(top) and not share.includes(path))
        if alike and share.includes_children and top != sites.ROOT.name:
            message = (
                f"Terraform also manages {alike[0]}, whose path starts like {top}; to keep it, add it to managed_sites"
            )
            intent.warnings.append(IntentProblem("/sites", message))


def _find_holder(pointer: str, foreign: set[str], own: set[str]) -> str:
    """Return the pointer of the innermost entry that contains `pointer`; empty if none does."""
    while pointer and pointer not in foreign and pointer not in own:
        pointer = pointer.rpartition("/")[0]
    return pointer


class _SiteLocator:
    """Finds the site that decides which root manages an entry.

    Attributes:
        device_pointers: the site of each item of `inventory.devices`, by its pointer.
    """

    def __init__(self, sections: JsonObject, entries: Sequence[Entry]) -> None:
        self._fabric_sites = {entry.key.name for entry in entries if entry.key.kind == "fabric_site"}
        self._devices: dict[str, str] = {}
        self.device_pointers: dict[str, str] = {}
        for pointer, node in read_items(Intent(), get_object(sections, "inventory"), "/inventory", "devices"):
            name = node.get("fqdn_name") or node.get("hostname") or node.get("name")
            site = get_str(node, "site")
            self._devices[str(name)] = site
            self.device_pointers[pointer] = site

    def find_site(self, entry: Entry) -> str:
        kind, name = entry.key
        if kind in _NAMED_BY_SITE:
            return name
        if kind in _IN_FABRIC:
            return self._find_fabric_site(name.partition("#")[0])
        if kind in _PROFILE_SITES:
            return entry.needs[1].name
        if kind == "ip_pool_reservation":
            return str(entry.values["site"])
        if kind == "lan_automation":
            return str(entry.values["discovered_device_site_name_hierarchy"])
        device = self._find_device(entry)
        return self._devices.get(device, "") if device else sites.ROOT.name

    def _find_device(self, entry: Entry) -> str:
        if entry.key.kind in _NAMED_BY_DEVICE:
            return entry.key.name.partition("#")[0]
        if entry.key.kind == "device_tag":
            return entry.needs[1].name
        return get_str(entry.values, "device")

    def _find_fabric_site(self, path: str) -> str:
        """Return the fabric site at or above `path`, because a zone belongs to the root of its fabric site."""
        while path and path not in self._fabric_sites:
            path = path.rpartition("/")[0]
        return path
