"""The structure around the configuration: devices, groups and templates, checked and indexed by name."""

import difflib
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import Any, Final

from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.files.nac_data import CONTROLLER_PRODUCTS, KIND_BY_PRODUCT
from gitops_ctl.documents.nac.hcl.values import describe_type
from gitops_ctl.documents.nac.model import FindModelType, NacError, Node, Origin, build_problem
from gitops_ctl.documents.nac.secrets import contains_secret

# The keys of each part and their types. `object` marks a key that is known and not used.
_PRODUCTS: Final = {**dict.fromkeys(KIND_BY_PRODUCT, dict), **dict.fromkeys(CONTROLLER_PRODUCTS, object)}
_ROOT_KEYS: Final = {**_PRODUCTS, "defaults": dict}
_PRODUCT_KEYS: Final = {
    "global": dict,
    "devices": list,
    "device_groups": list,
    "interface_groups": list,
    "templates": list,
}
_GLOBAL_KEYS: Final = {"variables": dict, "templates": list, "configuration": dict, "yang_profile": dict}
_GROUP_KEYS: Final = {**_GLOBAL_KEYS, "name": object, "devices": list}
_DEVICE_KEYS: Final = {
    **_GLOBAL_KEYS,
    **dict.fromkeys(("name", "url", "host", "protocol"), object),
    "managed": bool,
    "device_groups": list,
    "cli_templates": list,
    "interface_group_policy": str,
}
_INTERFACE_GROUP_KEYS: Final = {"name": object, "configuration": dict}
CLI_KEYS: Final = {"name": object, "content": str, "order": int, "stage": str}
_TEMPLATE_KEYS: Final = {**CLI_KEYS, "type": str, "file": str, "configuration": dict}
_BODY_BY_TEMPLATE_TYPE: Final = {"model": "configuration", "file": "file", "cli": "content"}
_DEFAULT_KEYS: Final = {"devices": dict, "templates": dict, "configuration": dict}
_TYPE_NAMES: Final = {dict: "a mapping", list: "a list", bool: "true or false", str: "a string", int: "a whole number"}
_MAX_SUGGESTIONS: Final = 20
"""Each suggestion compares a name with those of all devices, which is slow for a long list of unknown ones."""


@dataclass(frozen=True, slots=True, eq=False)
class Section:
    """A validated mapping of Network as Code data, such as a device, group or template.

    `fields` has its known, non-null keys, and `unknown` the keys that it should not have.
    """

    origin: Origin
    fields: Mapping[str, Node]
    name: str = ""
    unknown: Mapping[str, Node] = field(default_factory=dict)

    def get(self, key: str, default: Any) -> Any:
        """Return the value of a field, or `default`. The children of a list or mapping are nodes."""
        node = self.fields.get(key)
        return default if node is None else node.value


@dataclass(frozen=True, slots=True)
class DataInventory:
    """The merged data of a project.

    Attributes:
        key: the top-level key of the product, such as `iosxe`.
        product: the whole tree below it, which templates see as `GLOBAL`.
        groups_by_device: the groups of each device, in the order of `device_groups`.
        defaults: the product's part of `defaults`; `device_defaults` and `template_defaults` are its members.
    """

    key: str
    product: Node
    global_section: Section
    devices: Mapping[str, Section]
    groups: Mapping[str, Section]
    groups_by_device: Mapping[str, list[Section]]
    interface_groups: Mapping[str, Section]
    templates: Mapping[str, Section]
    defaults: Section
    device_defaults: Section
    template_defaults: Section


def read_name(node: Node) -> str:
    """Return a name as text, as it was written, even if YAML read it as a number.

    Raises NacError if it is empty, a secret, or no text or number.
    """
    if node.spelling and type(node.value) in (int, float):
        return node.spelling
    if type(node.value) not in (str, int) or node.value == "" or contains_secret(str(node.value)):
        raise NacError("a name must be plain text", node.origin, hint="write the name in quotes")
    return str(node.value)


def find_named(sections: Mapping[str, Section], reference: Node, kind: str, product: str) -> Section:
    """Return the template or group that `reference` names, or raise NacError. `kind` and `product` are for the message.

    Cisco's Terraform module skips an unknown name, which would drop configuration.
    """
    name = read_name(reference)
    if name not in sections:
        hint = _suggest(name, sections) or f"define it in {product}.{kind.replace(' ', '_')}s, or remove the name"
        raise NacError(f"there is no {kind} {name!r}", reference.origin, hint=hint)
    return sections[name]


def _suggest(name: str, known: Iterable[str]) -> str:
    by_lower_case = {candidate.lower(): candidate for candidate in known}
    close = difflib.get_close_matches(name.lower(), by_lower_case, n=1)
    return f"did you mean {by_lower_case[close[0]]}?" if close else ""


def read_section(node: Node, keys: Mapping[str, type], problems: list[Diagnostic]) -> Section:
    """Check a mapping against `keys`, the allowed keys and their types, and return its valid fields.

    Unknown keys and wrong types are appended to `problems`. Raises NacError if it is no mapping, or lacks a `name` that
    `keys` has.
    """
    if type(node.value) is not dict:
        raise NacError(f"a mapping is required here, not {describe_type(node.value)}", node.origin)
    children = {}
    unknown = {}
    for key, child in node.value.items():
        if key not in keys:
            unknown[key] = child
            problems.append(_describe_unknown_key(key, child, keys))
        elif keys[key] in (object, type(child.value)) and child.value is not None:
            children[key] = child
        elif child.value is not None:
            message = f"{key} must be {_TYPE_NAMES[keys[key]]}, not {describe_type(child.value)}"
            problems.append(build_problem(message, child.origin))
    if "name" not in keys:
        return Section(node.origin, children, "", unknown)
    if "name" not in children:
        raise NacError("this item has no name", node.origin)
    return Section(node.origin, children, read_name(children["name"]), unknown)


def _describe_unknown_key(key: str, child: Node, keys: Mapping[str, type]) -> Diagnostic:
    """Report an unknown key: an error if it looks like a typo, else a warning, since templates may read it."""
    fitting = [known for known, kind in keys.items() if kind is type(child.value)]
    if close := difflib.get_close_matches(key.lower().strip(), fitting, n=1, cutoff=0.8):
        return build_problem(f"unknown key {key!r}", child.origin, hint=f"did you mean {close[0]}?")
    hint = f"remove it unless a template reads it; the keys here are {', '.join(sorted(keys))}"
    return build_problem(f"the key {key[:60]!r} configures nothing", child.origin, hint=hint, severity="warning")


def report_misplaced_keys(
    inventory: DataInventory, find_type: FindModelType, problems: list[Diagnostic]
) -> list[Diagnostic]:
    """Return `problems`, with an error in place of the warning for each setting that belongs below `configuration`.

    Those are unknown keys of `global`, a group or a device that the configuration model has, with the same type.
    """
    sections = (inventory.global_section, *inventory.groups.values(), *inventory.devices.values())
    errors = {
        node.origin: build_problem(f"{key} belongs below configuration", node.origin, hint="indent it further")
        for section in sections
        for key, node in section.unknown.items()
        if find_type((key,)) is type(node.value)
    }
    return [errors.get(Origin(problem.file, problem.line, problem.column), problem) for problem in problems]


def read_inventory(root: Node, problems: list[Diagnostic], name: str) -> DataInventory:
    """Validate and index the merged data of the product `name`. Diagnostics are appended to `problems`."""
    empty = Node({}, root.origin)

    def read_member(parent: Section, key: str, keys: Mapping[str, type]) -> Section:
        return read_section(parent.fields.get(key, empty), keys, problems)

    top = read_section(root, _ROOT_KEYS, problems)
    product = read_member(top, name, _PRODUCT_KEYS)
    defaults = read_member(read_member(top, "defaults", _PRODUCTS), name, _DEFAULT_KEYS)
    devices = _index_by_name(product.get("devices", []), _DEVICE_KEYS, problems)
    groups = _index_by_name(product.get("device_groups", []), _GROUP_KEYS, problems)
    templates = _index_by_name(product.get("templates", []), _TEMPLATE_KEYS, problems)
    problems.extend(filter(None, map(_check_template, templates.values())))
    return DataInventory(
        key=name,
        product=top.fields.get(name, empty),
        global_section=read_member(product, "global", _GLOBAL_KEYS),
        devices=devices,
        groups=groups,
        groups_by_device=_assign_groups(devices, groups, name, problems),
        interface_groups=_index_by_name(product.get("interface_groups", []), _INTERFACE_GROUP_KEYS, problems),
        templates=templates,
        defaults=defaults,
        device_defaults=read_member(defaults, "devices", {"managed": bool, "configuration": dict}),
        template_defaults=read_member(defaults, "templates", {"order": int}),
    )


def _index_by_name(items: list[Node], keys: Mapping[str, type], problems: list[Diagnostic]) -> dict[str, Section]:
    sections: dict[str, Section] = {}
    for item in items:
        if item.value is None:
            continue
        try:
            section = read_section(item, keys, problems)
        except NacError as error:
            problems.append(error.problem)
            continue
        first = sections.setdefault(section.name, section)
        if first is not section:
            hint = "entries of one name merge only across files, and only if their other plain values are equal"
            problems.append(build_problem(f"{section.name} is also defined at {first.origin}", item.origin, hint=hint))
    return sections


def _check_template(template: Section) -> Diagnostic | None:
    kind = template.get("type", "")
    if kind not in _BODY_BY_TEMPLATE_TYPE:
        origin = template.fields["type"].origin if kind else template.origin
        return build_problem(f"the type of template {template.name} must be model, file or cli", origin)
    body = _BODY_BY_TEMPLATE_TYPE[kind]
    for key in _BODY_BY_TEMPLATE_TYPE.values():
        if key != body and template.get(key, None):
            return build_problem(f"a {kind} template takes {body}, not {key}", template.fields[key].origin)
    if kind == "file" and not template.get("file", ""):
        return build_problem(f"template {template.name} names no file", template.origin)
    return None


def _assign_groups(
    devices: Mapping[str, Section], groups: Mapping[str, Section], product: str, problems: list[Diagnostic]
) -> dict[str, list[Section]]:
    """Return the groups of each device. A device is in a group if either names the other."""
    members: dict[str, set[str]] = {name: set() for name in groups}
    for device in devices.values():
        for reference in device.get("device_groups", []):
            try:
                members[find_named(groups, reference, "device group", product).name].add(device.name)
            except NacError as error:
                problems.append(error.problem)
    assigned: dict[str, list[Section]] = {name: [] for name in devices}
    for group in groups.values():
        for reference in group.get("devices", []):
            name = read_name(reference)
            if name in devices:
                members[group.name].add(name)
            else:
                message = f"group {group.name} names the device {name!r}, which is not in {product}.devices"
                suggestion = _suggest(name, devices) if len(problems) < _MAX_SUGGESTIONS else ""
                hint = suggestion or "correct or remove the name"
                problems.append(build_problem(message, reference.origin, hint=hint, severity="warning"))
        for name in members[group.name]:
            assigned[name].append(group)
    return assigned
