"""Checks that each secret of a rendered configuration is in the encryption type in which the device will take it.

A device stores a password that is sent as a hash, or a type 7 text that is sent as the password, without complaint.
Nobody can log in with it afterwards. No message holds a value.
"""

from collections.abc import Iterator
from dataclasses import dataclass, field

from gitops_ctl.devices.access.secret_forms import (
    CLEAR_TEXT,
    describe_form,
    guess_type,
    has_form,
    looks_encrypted,
    split_stated_type,
)
from gitops_ctl.devices.yang.plan.overlay import Trail
from gitops_ctl.devices.yang.tables.diagnostics import MappingDiagnostic, describe_pointer
from gitops_ctl.devices.yang.tree import ConfigNode, DesiredConfig
from gitops_ctl.documents.nac.model import SECRET_PLACEHOLDER


@dataclass(frozen=True, slots=True)
class SecretSetting:
    """A secret leaf, or a list entry that a secret names, with its encryption type.

    Attributes:
        encryption: empty if the form that the device expects is not known.
        choices: the types that the command takes.
        type_pointer: where the data declares the type, if it does.
    """

    node: ConfigNode = field(repr=False)
    encryption: str
    choices: tuple[str, ...] = ()
    type_pointer: str = ""

    @property
    def value(self) -> str:
        keys = zip(self.node.schema.key_nodes, self.node.keys, strict=True)
        return next((key for leaf, key in keys if leaf.secret), self.node.value)


def list_secret_trails(desired: DesiredConfig) -> Iterator[Trail]:
    """Yield the nodes from the root to each secret leaf, and to each entry that an SNMP community names."""
    yield from desired.secret_leaves
    yield from list_community_trails(desired)


def list_community_trails(root: ConfigNode) -> Iterator[Trail]:
    """Yield the nodes from the root to each entry that an SNMP community names, except one that must be absent."""
    if (snmp := root.children.get(("snmp-server",))) is not None:
        yield from _list_communities((root, snmp))


def _list_communities(trail: Trail) -> Iterator[Trail]:
    for child in trail[-1].children.values():
        if child.secret and not child.absent and any(leaf.secret for leaf in child.schema.key_nodes):
            yield (*trail, child)
        elif child.children:
            yield from _list_communities((*trail, child))


def strip_stated_type(setting: SecretSetting, desired: DesiredConfig) -> None:
    """Take the type off a secret leaf such as `7 0822455D0A16`, in place, if it is the type that the data declares."""
    stated = split_stated_type(setting.node.value)
    if stated is None or stated.encryption != setting.encryption:
        return
    # Releases up to 0.2.0 sent `0 word` as it is. To strip that would change the password with the upgrade.
    if stated.encryption != CLEAR_TEXT or looks_encrypted(stated.value):
        setting.node.value = stated.value
        desired.mask.remember(stated.value.strip())
        desired.mask.add_referenced((stated.value,))
        desired.typed_secrets.add(setting.node.pointer)


def check_secret(setting: SecretSetting, desired: DesiredConfig) -> Iterator[MappingDiagnostic]:
    """Yield an error if a secret is not of its encryption type, or a warning if that is only likely."""
    value = setting.value
    pointer = setting.node.pointer

    # There is no value to check: it stays on the device, or its Secret was not read.
    if setting.node.kept or value.startswith(SECRET_PLACEHOLDER):
        return
    name = describe_pointer(pointer)
    type_key = setting.type_pointer.rpartition("/")[2] or "its encryption type"

    # A plain password that is sent as a hash is stored as it is, and nobody can log in with it.
    if not has_form(value, setting.encryption):
        hint = "give it as the running configuration shows it"
        if CLEAR_TEXT in setting.choices:
            hint += f", or set {type_key} to 0 for a plain password"
        yield MappingDiagnostic(pointer, f"{name} is not of {describe_form(setting.encryption)}", hint)
        return

    # The rest is about the reverse: encrypted text that is sent as the password. Any text has the form of clear
    # text, so it passed above. A value that stated the declared type leaves no doubt.
    if setting.encryption not in ("", CLEAR_TEXT) or pointer in desired.typed_secrets:
        return

    stated = split_stated_type(value)
    found = stated.encryption if stated else guess_type(value)
    is_clear_leaf = setting.encryption == CLEAR_TEXT and not setting.node.keys
    hint = f"set {type_key} to {found}" if found in setting.choices else "give the password itself"
    if found == CLEAR_TEXT or not setting.encryption:
        hint = "give only the value, without its type"
    if is_clear_leaf:
        hint += "; if the whole text is the password, give it as `0 VALUE`"

    # `7 0822455D0A16` was pasted from a configuration: an error. A password may also just begin with `7 `, or look
    # like a hash, so a text that fits only in part gets a warning.
    if stated:
        is_certain = found != CLEAR_TEXT and has_form(stated.value, found)
        message = f"{name} has type {found} in its text, which would become part of the password"
        yield MappingDiagnostic(pointer, message, hint, "error" if is_certain else "warning")
    elif found != CLEAR_TEXT and is_clear_leaf:
        message = f"{name} looks like type {found}, so it is not sent as clear text"
        yield MappingDiagnostic(pointer, message, hint, "warning")
