"""What differs between two states of the campus."""

import itertools

from tests.support.devices.campus.hosts import Campus, Host, list_hosts
from tests.support.devices.campus.network import FAR_ENDS, SWITCHES, USER_VLANS, SwitchSettings, list_reachable
from tests.support.devices.campus.troubles import HAND_MADE_VLANS


def list_without_vlan(before: Campus, after: Campus) -> set[Host]:
    """Return the hosts whose VLAN leaves the data.

    The product counts that as an outage even if they had no gateway, or if the VLAN stays on the switch.
    """
    hosts = list_hosts(after).items()
    return {host for host, vlan in hosts if vlan in before[host.switch].vlans.keys() - after[host.switch].vlans.keys()}


def narrows_a_path(before: Campus, after: Campus) -> bool:
    """Return True if a link is shut, or a trunk loses a user VLAN."""
    pairs = ((before[name].ports[port], after[name].ports[port]) for name, port in FAR_ENDS)
    return any(
        new.is_shut > old.is_shut or ((old.allowed or set()) - (new.allowed or set())) & set(USER_VLANS)
        for old, new in pairs
    )


def list_differences(one: SwitchSettings, other: SwitchSettings) -> set[tuple]:
    """Return the keys of the values that differ, except VLANs that were made by hand."""
    keys = {key for key, _ in one.list_values().items() ^ other.list_values().items()}
    return {key for key in keys if key[0] != "vlan" or key[1] not in HAND_MADE_VLANS}


def is_harmless_in_any_order(now: dict[str, SwitchSettings], wanted: dict[str, SwitchSettings]) -> bool:
    """Return True if all switches stay reachable, whichever of them have the change so far."""
    changed = [name for name in now if list_differences(now[name], wanted[name])]
    subsets = (subset for size in range(len(changed) + 1) for subset in itertools.combinations(changed, size))
    return all(list_reachable(now | {name: wanted[name] for name in subset}) == set(SWITCHES) for subset in subsets)


def list_newly_consented(old: dict[str, str], new: dict[str, str]) -> set[str]:
    """Return the outages that the consents in `new` name, except those consents that `old` has too.

    One that was shown as a doubt is named too. Its name ends in `:unknown`.
    """
    texts = (text for switch, text in new.items() if text != old[switch])
    return {name.removesuffix(":unknown") for text in texts for name in text.partition(";")[0].split()}
