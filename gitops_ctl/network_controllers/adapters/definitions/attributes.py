"""Converts values to the types of a resource's attributes, as Terraform does, and checks them as the provider does."""

import re
from collections.abc import Callable, Mapping, Sequence
from ipaddress import ip_address
from typing import Any, Final, TypeAlias

import re2

from gitops_ctl.documents.nac.secrets import contains_secret
from gitops_ctl.network_controllers.adapters.definitions.model import Attributes, ProviderAttribute, ValueType
from gitops_ctl.network_controllers.adapters.model import LeafPath

Report: TypeAlias = Callable[[LeafPath, str], None]
"""Takes the position of a bad value among the attributes, and what it must be."""

USUAL_FORM: Final = "in the form that the controller's schema describes"
"""What is reported for a text that does not match its pattern. Patterns change with releases, so the text is kept."""
_NUMBER: Final = re.compile(r"[-+]?[0-9]{1,19}(\.[0-9]{1,19})?")
_MOST_CHOICES: Final = 16


class _FormError(ValueError):
    pass


def format_text(value: Any) -> str:
    """Return a scalar as text, as Terraform does: booleans as `true` or `false`, and whole floats without `.0`."""
    if isinstance(value, bool):
        return "true" if value else "false"
    return str(int(value) if isinstance(value, float) and value.is_integer() else value)


def convert_scalar(value: Any, value_type: ValueType) -> Any:
    """Convert a scalar to a boolean, number or text, as `value_type` says. Raise ValueError with what it must be."""
    if value is None or isinstance(value, (Mapping, list)):
        raise ValueError("a single value")
    text = format_text(value)
    if value_type == "Bool":
        if text not in ("true", "false"):
            raise ValueError("true or false")
        return text == "true"
    if value_type not in ("Int64", "Float64"):
        return text
    match = _NUMBER.fullmatch(text)
    if not match or (match[1] and value_type == "Int64"):
        raise ValueError("an integer" if value_type == "Int64" else "a number")
    return float(text) if match[1] else int(text)


def normalize_attributes(
    attributes: Sequence[ProviderAttribute], values: Mapping[str, Any], report: Report, path: LeafPath = ()
) -> Attributes:
    """Return the values converted to their attributes' types, and call `report` for each invalid one.

    An attribute that is not set gets its default or None. A secret's marker stays as it is.
    """
    normal: Attributes = {}
    for attribute in attributes:
        if not attribute.name:
            continue
        value = values.get(attribute.name)
        here = (*path, attribute.name)
        is_unset = value is None and attribute.default is None and values.get(f"{attribute.name}_variable") is None
        if is_unset and "required" in attribute.flags:
            report(here, "set")
        try:
            normal[attribute.name] = attribute.default if value is None else _normalize(attribute, value, report, here)
        except _FormError:
            normal[attribute.name] = format_text(value)
            report(here, USUAL_FORM)
        except ValueError as error:
            normal[attribute.name] = None
            report(here, str(error))
    return normal


def _normalize(attribute: ProviderAttribute, value: Any, report: Report, path: LeafPath) -> Any:
    if attribute.type == "Map":
        if not isinstance(value, Mapping):
            raise ValueError("a mapping")
        return dict(value)
    if attribute.type not in ("List", "Set"):
        return _check_scalar(attribute, value, attribute.type)
    if not isinstance(value, list):
        raise ValueError("a list")  # noqa: TRY004 - bad input, not a bad call
    if attribute.element:
        items = [_check_scalar(attribute, item, attribute.element) for item in value if item is not None]
        return list(dict.fromkeys(items)) if attribute.type == "Set" else items
    if not all(isinstance(item, Mapping) for item in value):
        raise ValueError("a list of mappings")
    return [normalize_attributes(attribute.attributes, item, report, (*path, at)) for at, item in enumerate(value)]


def _check_scalar(attribute: ProviderAttribute, value: Any, value_type: ValueType) -> Any:
    if isinstance(value, str) and contains_secret(value):
        return value
    value = convert_scalar(value, value_type)
    if attribute.choices and format_text(value) not in attribute.choices:
        # Versions of a data model spell words in different cases.
        value = next((word for word in attribute.choices if word.lower() == format_text(value).lower()), None)
        if value is None:
            more = ", ..." if len(attribute.choices) > _MOST_CHOICES else ""
            raise ValueError(f"one of {', '.join(attribute.choices[:_MOST_CHOICES])}{more}")
    if attribute.address and not _is_address(value, attribute.address):
        raise ValueError(f"an IP{attribute.address[2:]} address")
    if attribute.pattern and not re2.search(attribute.pattern, value):
        if not attribute.name.endswith("_variable"):
            raise _FormError
        raise ValueError("a name of letters, digits and ._-/[] without braces")
    if attribute.bounds:
        low, high = attribute.bounds
        is_text = isinstance(value, str)
        if not low <= (len(value) if is_text else value) <= high:
            limits = f"{format_text(low)} to {format_text(high)}" if high < 2**63 else f"at least {format_text(low)}"
            raise ValueError(f"{limits} characters long" if is_text else limits)
    return value


def _is_address(text: str, kind: str) -> bool:
    try:
        return f"ipv{ip_address(text).version}" == kind
    except ValueError:
        return False
