"""Turns the running configuration of a device into a Network as Code data file."""

import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from typing import Any

from gitops_ctl.core.json_value import JsonObject, get_object
from gitops_ctl.core.unreadable_text import is_unreadable
from gitops_ctl.devices.config.validation.configuration import find_unresolved_values, is_unresolved
from gitops_ctl.devices.config.validation.products import find_module_defaults
from gitops_ctl.devices.yang.partial.modes import CommandModes
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.tables.engine import render_configuration
from gitops_ctl.devices.yang.tables.importer import ImportResult, import_configuration
from gitops_ctl.devices.yang.text_secrets import has_text_secret, list_text_secrets
from gitops_ctl.devices.yang.tree import ConfigNode
from gitops_ctl.documents.nac.model import KEPT_SECRET
from gitops_ctl.documents.nac.writer import format_yaml


@dataclass(frozen=True, slots=True, repr=False)
class _EnvTag:
    """An `!env KEY` reference. `format_yaml` writes its repr, so the tag is not quoted."""

    key: str

    def __repr__(self) -> str:
        return f"!env {self.key}"


def import_resolvable(
    observed: ConfigNode, profile: DeviceProfile, *, env_secrets: bool = False, mask: SecretMask | None = None
) -> ImportResult:
    """Convert a device's YANG tree into Network as Code data that resolves without changes. It modifies `observed`.

    Text that is unreadable, looks like a template or holds a secret is left out and listed as unmapped. So are
    other keys in which `mask` finds the value of a Secret.

    Secret values become `(on device)`, and list entries whose key is a secret are left out. With `env_secrets`, both
    get placeholders instead.
    """
    named = () if env_secrets else tuple(_remove_secret_entries(observed, ""))
    imported = _import_readable(observed, profile, mask)
    _declare_unset_flags(imported.configuration, find_module_defaults(profile.dialect.data_key))
    if env_secrets:
        return imported
    configuration = _keep_secrets(imported.configuration, "", frozenset(imported.secret_pointers))
    unmapped = (*imported.unmapped, *named)
    return ImportResult(configuration, (), unmapped, imported.secret_pointers, imported.partial_groups)


def _declare_unset_flags(value: Any, defaults: JsonObject) -> None:
    """Set each absent flag in imported data to `false` if `defaults`, those of Network as Code, has a value for it.

    Otherwise resolving would apply the default, and for example shut down each port that is up.
    """
    for item in value if isinstance(value, list) else [value]:
        if not isinstance(item, dict):
            continue
        for key, default in defaults.items():
            if isinstance(default, bool):
                item.setdefault(key, False)
            else:
                _declare_unset_flags(item.get(key), get_object(defaults, key))


def _remove_secret_entries(observed: ConfigNode, path: str) -> Iterator[str]:
    for node_id, child in list(observed.children.items()):
        if child.secret and child.keys:
            del observed.children[node_id]
            yield f"{path}/{child.format_step()}"
        elif child.children:
            yield from _remove_secret_entries(child, f"{path}/{child.format_step()}")


def _keep_secrets(value: Any, pointer: str, secrets: frozenset[str]) -> Any:
    if isinstance(value, dict):
        return {key: _keep_secrets(child, f"{pointer}/{key}", secrets) for key, child in value.items()}
    if isinstance(value, list):
        return [_keep_secrets(item, f"{pointer}/{position}", secrets) for position, item in enumerate(value)]
    return KEPT_SECRET if pointer in secrets else value


def _import_readable(observed: ConfigNode, profile: DeviceProfile, mask: SecretMask | None) -> ImportResult:
    imported = import_configuration(observed, profile, whole_groups=True)
    data = imported.configuration
    if not (mask or any(find_unresolved_values(data)) or any(list_text_secrets(data)) or is_unreadable(str(data))):
        return imported
    # The desired tree has only what was imported. A command in it is left out as a whole.
    configuration = import_configuration(observed, profile, keep_secrets=True).configuration
    desired = render_configuration(configuration, profile)
    with_secret = {leaf.pointer for leaf in list_text_secrets(configuration)}

    def is_unfit(text: str) -> bool:
        return is_unresolved(text) or is_unreadable(text) or (mask is not None and mask.has_referenced(text))

    def is_left_out(node: ConfigNode) -> bool:
        has_secret = node.pointer in with_secret or any(has_text_secret(key, "") for key in node.keys)
        return not node.secret and (has_secret or any(map(is_unfit, (node.value, *node.keys))))

    removed = tuple(_remove_nodes(observed, desired, "", is_left_out, profile.dialect.modes))
    imported = import_configuration(observed, profile, whole_groups=True)
    return replace(imported, unmapped=(*imported.unmapped, *removed))


def _remove_nodes(
    observed: ConfigNode, desired: ConfigNode, path: str, is_left_out: Callable[[ConfigNode], bool], modes: CommandModes
) -> Iterator[str]:
    for node_id in [node_id for node_id in desired.children if node_id in observed.children]:
        child = desired.children[node_id]
        below = f"{path}/{child.format_step()}"
        if _holds_text(child, is_left_out, deep=modes.is_command(desired.schema, child.schema)):
            del observed.children[node_id]
            yield below
        else:
            yield from _remove_nodes(observed.children[node_id], child, below, is_left_out, modes)


def _holds_text(node: ConfigNode, matches: Callable[[ConfigNode], bool], *, deep: bool) -> bool:
    if matches(node):
        return True
    return deep and any(_holds_text(child, matches, deep=True) for child in node.children.values())


def name_secret_keys(device: str, imported: ImportResult) -> dict[str, str]:
    """Return a Secret key for each pointer to a secret value: the device's name and the pointer, in upper case.

    The name is included because all devices of a project may share one Secret.
    """
    return {
        pointer: re.sub(r"[^A-Z0-9]+", "_", f"{device[:64]}{pointer}".upper()).strip("_")
        for pointer in imported.secret_pointers
    }


def format_raw_data(device: str, imported: ImportResult, profile: DeviceProfile) -> str:
    """Return a data file with one device, in which every placeholder of a secret is an `!env` reference."""
    configuration = _convert(imported.configuration, "", name_secret_keys(device, imported))
    declared = profile.format_declaration()
    item = {"name": device, **({"yang_profile": declared} if declared else {}), "configuration": configuration}
    return format_yaml({profile.dialect.data_key: {"devices": [item]}})


def build_raw_value(value: Any) -> Any:
    """Return a copy of an imported value for a data file, with `${` and `%{` escaped so that no template is run.

    The value must hold no secrets; none is replaced here.
    """
    return _convert(value, "", {})


def _convert(value: Any, pointer: str, secret_keys: dict[str, str]) -> Any:
    if pointer in secret_keys:
        return _EnvTag(secret_keys[pointer])
    if isinstance(value, dict):
        return {key: _convert(child, f"{pointer}/{key}", secret_keys) for key, child in value.items()}
    if isinstance(value, list):
        return [_convert(item, f"{pointer}/{position}", secret_keys) for position, item in enumerate(value)]
    # Text from a device must never be evaluated as a template.
    return value.replace("${", "$${").replace("%{", "%%{") if isinstance(value, str) else value
