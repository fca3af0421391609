"""Orders the writes that move something, such as a port, from one object to another. No I/O."""

from collections.abc import Mapping

from gitops_ctl.network_controllers.adapters.model import RELEASE, Key, Observed
from gitops_ctl.network_controllers.worker.plan.model import DesiredState, Difference


def order_moves(differences: Mapping[Key, Difference], desired: DesiredState, observed: Mapping[Key, Observed]) -> None:
    """Make each write wait until the objects that give up what it claims have done so.

    One that both takes and gives is first sent with the part `RELEASE`, so that two objects can swap.
    """
    releases = {key: list_releases(key, desired, observed) for key in differences}
    givers = {claim: key for key, claims in releases.items() for claim in claims}
    if not givers:
        return
    for key, difference in differences.items():
        if difference.obstacle or key not in desired.entries:
            continue
        held = observed[key].claims if key in observed else frozenset()
        awaited = sorted((desired.entries[key].claims - held) & givers.keys())
        if awaited and releases[key]:
            difference.part = RELEASE
        elif awaited:
            difference.obstacle = f"waits for {givers[awaited[0]]}"


def list_releases(key: Key, desired: DesiredState, observed: Mapping[Key, Observed]) -> frozenset[str]:
    """Return the claims that an object has on the controller, and not in the data."""
    held = observed[key].claims if key in observed else frozenset()
    return held - desired.entries[key].claims if key in desired.entries else held
