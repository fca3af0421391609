"""Finds the values that a device has in the settings which its configuration in Git fills from Secrets. No I/O.

Such a value is a secret, also if no Secret has it now: a former value, a value that was set by hand, or one that the
device has reformatted.
"""

from collections.abc import Collection, Iterator

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.tables.engine import validate_and_render
from gitops_ctl.devices.yang.tree import ConfigNode
from gitops_ctl.documents.nac.model import SECRET_PLACEHOLDER


def render_places(configuration: JsonObject, pointers: Collection[str], profile: DeviceProfile) -> ConfigNode:
    """Render the top-level keys of `configuration` that use Secrets as a YANG tree. Errors are ignored.

    `pointers` are the JSON pointers of the values from Secrets. Each becomes a placeholder in the tree.
    """
    keys = {pointer.split("/")[1] for pointer in pointers if "/" in pointer}
    used = {key: value for key, value in configuration.items() if key in keys}
    return validate_and_render(used, profile, secret_pointers=pointers)[0]


def list_placed_values(places: ConfigNode, observed: ConfigNode) -> Iterator[str]:
    """Yield the values and list keys that a device's tree `observed` has where `places` has a secret's placeholder.

    `places` is the result of `render_places`.
    """
    for node_id, place in places.children.items():
        if any(SECRET_PLACEHOLDER in key for key in place.keys):
            # The entry's name is not known, so it can be any entry that the data does not name.
            found = [
                entry
                for entry_id, entry in observed.children.items()
                if entry_id[0] == node_id[0] and entry_id not in places.children and _fits(entry.keys, place.keys)
            ]
        else:
            found = [observed.children[node_id]] if node_id in observed.children else []
        for node in found:
            pairs = zip((place.value, *place.keys), (node.value, *node.keys), strict=False)
            yield from (value for declared, value in pairs if SECRET_PLACEHOLDER in declared)
            yield from list_placed_values(place, node)


def _fits(keys: tuple[str, ...], declared: tuple[str, ...]) -> bool:
    return all(SECRET_PLACEHOLDER in wanted or key == wanted for key, wanted in zip(keys, declared, strict=False))
