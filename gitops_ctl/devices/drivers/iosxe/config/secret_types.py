"""Finds the encryption type of a secret on IOS-XE, which is a leaf beside it. Without one, the secret is clear text."""

from gitops_ctl.devices.access.secret_forms import CLEAR_TEXT
from gitops_ctl.devices.yang.plan.overlay import Trail
from gitops_ctl.devices.yang.secret_types import SecretSetting

_TYPE_LEAVES = ("encryption", "encryption-type", "enctype", "encrypt", "auth-type", "type", "key")


def read_secret_setting(trail: Trail) -> SecretSetting:
    """Return the secret at the end of a trail, with its encryption type."""
    node = trail[-1]
    command = node if node.keys else trail[-2]
    for name in _TYPE_LEAVES:
        schema = command.schema.children.get(name)
        if schema is None or schema.secret:
            continue
        # A type that is a number in the model has a range much wider than the command takes.
        choices = tuple(word for member in schema.type for word in member.names) or (CLEAR_TEXT, "7")
        if (declared := command.children.get((name,))) is None:
            return SecretSetting(node, CLEAR_TEXT, choices)
        return SecretSetting(node, declared.value, choices, declared.pointer)
    return SecretSetting(node, CLEAR_TEXT)
