"""Says whether prefix lists and route maps let a route pass."""

from collections.abc import Iterable, Sequence

from gitops_ctl.devices.consequences.filters.evaluate import filter_packets
from gitops_ctl.devices.consequences.filters.model import AccessList
from gitops_ctl.devices.consequences.filters.packets import build_packets
from gitops_ctl.devices.consequences.routing.summary import PolicyEntry, Prefix, PrefixRule, RoutePolicy


def check_policies(device: str, policies: Iterable[RoutePolicy], prefix: Prefix) -> str | None:
    """Return None if one of some filters denies a route, or else the doubt about its passing."""
    doubt = ""
    for policy in policies:
        results = _collect_results(policy, prefix)
        if True not in results:
            return None
        if False in results:
            doubt = f"{device} has the {policy.name}, which gitops-ctl does not evaluate"
    return doubt


def _collect_results(policy: RoutePolicy, prefix: Prefix) -> set[bool]:
    """Return whether each entry that may decide permits the route."""
    results = set()
    for entry in policy.entries:
        if _matches(entry, prefix):
            results.add(entry.permits)
            if not entry.is_uncomputed:
                return results
    return results | {False}


def _matches(entry: PolicyEntry, prefix: Prefix) -> bool:
    if not entry.prefix_lists and not entry.access_lists:
        return True
    return any(_is_in_prefix_list(rules, prefix) for rules in entry.prefix_lists) or any(
        _is_in_access_list(item, prefix) for item in entry.access_lists
    )


def _is_in_prefix_list(rules: Sequence[PrefixRule], prefix: Prefix) -> bool:
    """As in IOS, a list that does not exist permits everything."""
    matching = (
        item for item in rules if item.prefix.has(prefix.first) and item.shortest <= prefix.length <= item.longest
    )
    return next((item.permits for item in matching), not rules)


def _is_in_access_list(access_list: AccessList, prefix: Prefix) -> bool:
    """The source of an entry stands for the route's address, and its destination for the mask."""
    mask = (1 << 32) - (1 << 32 - prefix.length)
    route = build_packets(protocol=0, source=((prefix.first, prefix.first),), destination=((mask, mask),))
    return bool(filter_packets(access_list, route).admitted)
