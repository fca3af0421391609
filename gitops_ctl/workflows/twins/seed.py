"""Turns Network as Code data into the first configuration of a simulated switch."""

import hashlib
from collections.abc import Mapping
from typing import Final

from lxml import etree

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.yang.data.leaves import walk_leaves
from gitops_ctl.devices.yang.encoding.tree import build_xml
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.tables.engine import InvalidConfiguration, render_configuration
from gitops_ctl.documents.nac.secrets import find_secret_key

_PREFIXES_BY_TYPE: Final = {"5": "$1$lab$", "7": "00", "8": "$8$lab$", "9": "$9$lab$"}
_SHORT_LENGTH: Final = 6
"""A key of OSPF or VRRP has at most 8 characters, with the two that start type 7."""
_TO_LETTERS: Final = str.maketrans("0123456789", "GHIJKLMNOP")


def find_secrets(configuration: JsonObject) -> dict[str, str]:
    """Return the key of each `!env` reference, by its JSON pointer."""
    keys = {leaf.pointer: find_secret_key(str(leaf.value)) for leaf in walk_leaves(configuration)}
    return {pointer: key for pointer, key in keys.items() if key}


def invent_secrets(configuration: JsonObject, keys: Mapping[str, str], profile: Profile) -> dict[str, str]:
    """Return a made-up secret for each JSON pointer in `keys`, in the form that its encryption type requires.

    `keys` maps each pointer into `configuration` to its Secret key. The same key and type give the same secret.
    """
    values = {pointer: hashlib.sha256(key.encode()).hexdigest()[:16] for pointer, key in keys.items()}
    if not values:
        return {}
    try:
        desired = render_configuration(configuration, profile, secrets=values)
    except InvalidConfiguration as error:
        refused = {item.pointer for item in error.diagnostics}
        values = {pointer: value[:_SHORT_LENGTH] if pointer in refused else value for pointer, value in values.items()}
        desired = render_configuration(configuration, profile, secrets=values)
    result = dict(values)
    for *_, parent, leaf in desired.secret_leaves:
        for kind in (node.value for node in parent.children.values() if node.write_only and leaf.pointer in values):
            plain = values[leaf.pointer]
            if kind == "6" or kind in _PREFIXES_BY_TYPE:
                result[leaf.pointer] = plain.translate(_TO_LETTERS) if kind == "6" else _PREFIXES_BY_TYPE[kind] + plain
    return result


def render_seed(configuration: JsonObject, profile: DeviceProfile, secrets: Mapping[str, str] | None = None) -> str:
    """Render a device's Network as Code configuration as the XML that a simulated switch starts with.

    `secrets` has the values by JSON pointer. They are not redacted.
    """
    tree = render_configuration(configuration, profile, secrets=secrets)
    return etree.tostring(build_xml(tree, redact=False), encoding="unicode")
