"""The types of the Terraform resource definitions in an adapter's `resources.json`, and their loader."""

from collections.abc import Mapping
from functools import cache
from pathlib import Path
from typing import Any, Literal, TypeAlias

import msgspec

ValueType: TypeAlias = Literal["String", "Int64", "Float64", "Bool", "List", "Set", "Map"]
Attributes: TypeAlias = dict[str, Any]
"""The values of a resource, or of an item of one of its lists, under the provider's attribute names."""


class AttributeCondition(msgspec.Struct, frozen=True, omit_defaults=True):
    """A condition on another attribute of the same item. Without `value`, that attribute must not be set.

    The test `release` is about the controller, and holds from the release `value` on.
    """

    name: str
    value: str = ""
    is_negated: bool = False
    test: Literal["equal", "equal_or_unset", "contains", "release"] = "equal"


class ProviderAttribute(msgspec.Struct, frozen=True, omit_defaults=True):
    """One attribute of a resource type, one member of its request, or both.

    Attributes:
        name: the provider's name. A member with a `constant` has none.
        path: the dotted position in a request, where a number indexes a list; None if it is not in the body.
        put_path: the position in an update, if that differs.
        reply_paths: the positions in a reply, if they differ. The first one that exists counts.
        element: the type of the items of a list of scalars.
        attributes: those of each item of a list of objects.
        default: what the provider uses if the attribute is not set.
        when: the member is sent if all conditions of any one group hold.
        bounds: the least and greatest number, or length of a text.
        pattern: a regular expression that a text must match.
        address: the kind of IP address that a text must be.
        flags: the switches that the definition sets, under its names, such as `mandatory` or `write_only`.
        wrapper: SD-WAN wraps values in objects. This is `option` in a feature of a profile, and the `vipObjectType` in
            a feature template.
        keys: the `vipPrimaryKey` of such a list.
        unset: the members that such a wrapper has if the attribute is not set.
    """

    name: str = ""
    type: ValueType = "String"
    path: str | None = None
    put_path: str | None = None
    reply_paths: tuple[str, ...] = ()
    element: ValueType | None = None
    attributes: tuple[ProviderAttribute, ...] = ()
    constant: Any = None
    default: Any = None
    when: tuple[tuple[AttributeCondition, ...], ...] = ()
    choices: tuple[str, ...] = ()
    bounds: tuple[float, float] | None = None
    pattern: str | None = None
    address: Literal["ipv4", "ipv6"] | None = None
    flags: tuple[str, ...] = ()
    wrapper: str | None = None
    keys: tuple[str, ...] = ()
    unset: dict[str, Any] | None = None


class ProviderResource(msgspec.Struct, frozen=True, omit_defaults=True):
    """A resource type of a Terraform provider: its API path, attributes and options such as `get_rest_endpoint`."""

    endpoint: str
    options: dict[str, Any] = {}
    attributes: tuple[ProviderAttribute, ...] = ()


class ResourceFile(msgspec.Struct):
    """The content of a `resources.json`. `notice` names the source of the definitions and its licence."""

    notice: str
    resources: dict[str, ProviderResource]


@cache
def load_resources(path: Path) -> Mapping[str, ProviderResource]:
    """Load and cache the resource definitions of a `resources.json`, by type name without the provider's prefix."""
    return msgspec.json.decode(path.read_bytes(), type=ResourceFile).resources
