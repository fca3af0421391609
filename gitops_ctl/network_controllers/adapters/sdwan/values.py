"""Convert the references, secrets and device variables in an SD-WAN entry's values, for sending and comparing."""

from collections.abc import Mapping
from contextlib import suppress
from typing import Any, Final

from gitops_ctl.network_controllers.adapters.definitions.attributes import convert_scalar
from gitops_ctl.network_controllers.adapters.definitions.model import Attributes
from gitops_ctl.network_controllers.adapters.definitions.rules import format_reference
from gitops_ctl.network_controllers.adapters.model import Key, LeafPath, Observed

SECRET: Final = "secret"  # noqa: S105 - a key
"""The only key of the mapping that wraps a value which the Manager encrypts. Its presence can still be compared."""
OTHER_SETTINGS: Final = "other_settings"
"""The key that lists the settings on the Manager which no other key describes. An update resets them."""
_CIPHERTEXT: Final = "$crypt_cluster"


def resolve_values(values: Mapping[str, Any], needs: Mapping[Key, Observed]) -> Attributes:
    """Return attributes as they are sent: with ids for references, and with their secrets unwrapped."""
    ids = {format_reference(key): observed.id for key, observed in needs.items()}

    def resolve(value: Any) -> Any:
        if isinstance(value, str):
            # Some attributes hold several ids, separated by spaces.
            return " ".join(ids.get(word, word) for word in value.split(" ")) if ":" in value else value
        if isinstance(value, list):
            return [resolve(item) for item in value]
        if isinstance(value, dict):
            return value[SECRET] if value.keys() == {SECRET} else {name: resolve(item) for name, item in value.items()}
        return value

    return {name: resolve(value) for name, value in values.items()}


def format_variable(value: object, wanted: object = None) -> str | list[str]:
    """Return a device variable's value as text, or as a list of texts. Raise ValueError for a mapping or None.

    A number that equals the declared text `wanted` gets that spelling, so that it is not drift.
    """
    if isinstance(value, list):
        items = wanted if isinstance(wanted, list) and len(wanted) == len(value) else [None] * len(value)
        return [_format_like(item, other) for item, other in zip(value, items, strict=True)]
    return _format_like(value, wanted)


def _format_like(value: object, wanted: object) -> str:
    with suppress(ValueError):
        if type(value) in (int, float) and isinstance(wanted, str) and convert_scalar(wanted, "Float64") == value:
            return wanted
    return str(convert_scalar(value, "String"))


def set_values(observed: Observed, values: dict[str, Any], declared: Mapping[str, Any]) -> None:
    """Set `observed.values` to `values`, with the declared value wherever SD-WAN Manager returned an encrypted one.

    Those that are not declared as secrets are listed in `observed.hidden`. Only the reply tells which they are, because
    the feature that uses a variable may be in another document:
    https://github.com/CiscoDevNet/terraform-provider-sdwan/commit/5f4d5e423a91
    """
    hidden: list[LeafPath] = []

    def reveal(found: Any, wanted: Any, path: LeafPath) -> Any:
        if found == wanted:
            return found
        if isinstance(wanted, Mapping) and wanted.keys() == {SECRET}:
            return None if found is None else wanted
        if isinstance(found, dict) and isinstance(wanted, Mapping):
            return {name: reveal(child, wanted.get(name), (*path, name)) for name, child in found.items()}
        if isinstance(found, list) and isinstance(wanted, list) and len(found) == len(wanted):
            return [reveal(child, wanted[index], (*path, index)) for index, child in enumerate(found)]
        if isinstance(found, str) and isinstance(wanted, (str, list)) and _may_be_encrypted_form(found, str(wanted)):
            hidden.append(path)
            return wanted
        return found

    observed.values = reveal(values, declared, ())
    observed.hidden = tuple(hidden)
    if others := values.get(OTHER_SETTINGS):
        observed.notes = {f"/{OTHER_SETTINGS}": f"an update resets {', '.join(others)}"}


def _may_be_encrypted_form(found: str, wanted: str) -> bool:
    """Return True if `found` is a ciphertext, or differs from `wanted` only in words that are ciphertexts."""
    words = found.split()
    wanted_words = wanted.split()
    if _CIPHERTEXT not in found.lower() or len(words) not in (1, len(wanted_words)):
        return False
    return all(word == other or _CIPHERTEXT in word.lower() for word, other in zip(words, wanted_words, strict=False))
