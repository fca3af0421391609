"""Rewrites the nested layout of Cisco's Catalyst Center module 0.6 into the flat one, which the adapter reads.

The module does the same before it plans. Data in the flat layout is not changed, and neither is a part whose shape is
wrong, so that the adapter reports it.
"""

from collections.abc import Iterable, Iterator
from typing import Any, Final

from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.nac.model import NacError, Node, build_problem

_ROOT: Final = "Global"
_MOVED_SECTIONS: Final = (
    (("cli_templates", "feature_templates"), "feature_templates"),
    (("cli_templates",), "templates"),
    (("design", "network_profiles"), "network_profiles"),
    (("fabric", "authentication_templates"), "authentication_templates"),
)
_CHILDREN: Final = {"areas": ("areas", "buildings"), "buildings": ("floors",), "floors": ()}
_INLINE_KEYS: Final = {
    "network": ("domain_name", "dns_servers", "dhcp_servers", "ntp_servers", "timezone", "banner"),
    "telemetry": (),
    "aaa_servers": ("network_aaa", "client_and_endpoint_aaa"),
}
"""For each list of profiles, the keys that a site may have directly in its `network_settings`."""
_RESERVATIONS: Final = "ip_pools_reservations"
_SPACE_KEYS: Final = ("global_pool", "subnet", "prefix_length", "gateway", "dhcp_servers", "dns_servers")
_NODE_KEYS: Final = ("fabric_roles", "fabric_site", "fabric_zone")
_BORDER_MARKS: Final = ("border_types", "l3_handoffs", "l2_handoffs", "sda_transit")
_VERSIONED_SECRETS: Final = ("password", "secret", "community", "passphrase", "enable", "key")


def flatten_layout(tree: Node, problems: list[Diagnostic]) -> Node:
    """Return the data below `catalyst_center` in the flat layout. Each value keeps its origin."""
    versions: list[Node] = []
    tree = _copy_without_versions(tree, versions)
    if versions:
        message = "the version of a secret has no effect, because a secret is sent whenever its value changes"
        problems.append(build_problem(message, versions[0].origin, severity="warning"))

    _move_sections(tree)
    sites = _flatten_sites(tree)
    _move_definitions(tree)
    for path, site in sites:
        _name_inline_settings(tree, path, site)
        _move_reservations(tree, site, problems)
    for pool in _list_items(tree, "network_settings", "ip_pools"):
        _flatten_pool(pool)
    _move_fabric_devices(tree, problems)
    return tree


def _copy_without_versions(node: Node, versions: list[Node]) -> Node:
    """Return a copy that may be changed, without keys such as `password_version`, which are added to `versions`."""
    if type(node.value) is list:
        return node.replace_value([_copy_without_versions(item, versions) for item in node.value])
    if type(node.value) is not dict:
        return node
    fields = {}
    for key, child in node.value.items():
        secret = key.removesuffix("_version")
        if secret != key and secret in node.value and secret.endswith(_VERSIONED_SECRETS):
            versions.append(child)
        else:
            fields[key] = _copy_without_versions(child, versions)
    return node.replace_value(fields)


def _get_fields(node: Node | None, *path: str) -> dict[str, Node]:
    """Return the fields of the mapping at `path`, for changing them. Anything else gives a new empty dict."""
    for step in path:
        node = node.find_child(step) if node else None
    return node.value if node and type(node.value) is dict else {}


def _get_value(fields: dict[str, Node], key: str) -> Any:
    return fields[key].value if key in fields else None


def _list_items(node: Node, *path: str) -> list[Node]:
    """Return the mappings in the list at `path`."""
    items = _get_value(_get_fields(node, *path[:-1]), path[-1])
    return [item for item in items if type(item.value) is dict] if type(items) is list else []


def _append(parent: Node, path: tuple[str, ...], items: Iterable[Node]) -> None:
    """Append to the list at `path`, and create what is missing on the way."""
    for item in items:
        node = parent
        for step in path:
            shape = list if step == path[-1] else dict
            if type(_get_value(node.value, step)) is not shape:
                _require_unset(node.value.get(step), step)
                node.value[step] = Node(shape(), item.origin)
            node = node.value[step]
        node.value.append(item)


def _require_unset(node: Node | None, key: str) -> None:
    if node is not None and node.value not in (None, [], {}):
        raise NacError(f"{key} has the wrong type", node.origin)


def _find_named(items: Iterable[Node], name: Any, keys: Iterable[str] = ("name",)) -> Node | None:
    return next((item for item in items if any(_get_value(item.value, key) == name for key in keys)), None)


def _move_sections(tree: Node) -> None:
    for (*parents, key), section in _MOVED_SECTIONS:
        fields = _get_fields(tree, *parents)
        if key in fields and section not in tree.value:
            tree.value[section] = fields.pop(key)
    if _get_value(tree.value, "design") == {}:
        del tree.value["design"]


def _flatten_sites(tree: Node) -> list[tuple[str, Node]]:
    """Move each nested site to the list of its type. Return all sites with their paths, `Global` first."""
    section = tree.find_child("sites")
    if section is None or type(section.value) is not dict:
        return []
    root = section.find_child("global")
    sites = [(_ROOT, root)] if root and type(root.value) is dict else []
    pending = [(plural, site) for plural in _CHILDREN for site in _list_items(section, plural)]
    for plural, site in pending:  # it grows by the nested sites
        name = str(_get_value(site.value, "name"))
        parent = _get_value(site.value, "parent_name") or _ROOT
        path = _ROOT if (name, parent) == (_ROOT, _ROOT) else f"{parent}/{name}"
        sites.append((path, site))
        for key in _CHILDREN[plural]:
            children = _list_items(site, key)
            if children != _get_value(site.value, key):
                continue
            del site.value[key]
            for child in children:
                child.value["parent_name"] = Node(path, child.origin)
            _append(section, (key,), children)
            pending += [(key, child) for child in children]
    return sites


def _move_definitions(tree: Node) -> None:
    """Move the pools, profiles and credentials that are defined at the site Global to `network_settings`."""
    own = _get_fields(tree, "sites", "global", "network_settings")
    for key in ("ip_pools", *_INLINE_KEYS):
        if type(_get_value(own, key)) is list:
            for item in own.pop(key).value:
                _define(tree, ("network_settings", key), item)
    credentials = _get_fields(own.get("device_credentials"))
    if credentials and all(type(items.value) is list for items in credentials.values()):
        for key, items in own.pop("device_credentials").value.items():
            for item in items.value:
                _define(tree, ("network_settings", "device_credentials", key), item)


def _define(tree: Node, path: tuple[str, ...], item: Node) -> None:
    """Add an item to a list, or its keys to the item that has its name."""
    name = _get_value(_get_fields(item), "name")
    if same := name and _find_named(_list_items(tree, *path), name):
        same.value.update(item.value)
    else:
        _append(tree, path, [item])


def _name_inline_settings(tree: Node, path: str, site: Node) -> None:
    """Turn the settings that a site spells out into profiles that have the site's path as their name."""
    own = _get_fields(site, "network_settings")
    for key, inline_keys in _INLINE_KEYS.items():
        fields = {name: own[name] for name in inline_keys if name in own}
        given = own.get(key)
        is_inline = given is not None and type(given.value) is dict
        named = given if is_inline else given and _find_named(_list_items(tree, "network_settings", key), given.value)
        if not (fields or is_inline) or (given is not None and named is None):
            continue
        origin = (given or site.value["network_settings"]).origin
        for name in fields:
            del own[name]
        own[key] = Node(path, origin)
        _append(tree, ("network_settings", key), [Node({**fields, **_get_fields(named), "name": own[key]}, origin)])


def _move_reservations(tree: Node, site: Node, problems: list[Diagnostic]) -> None:
    """Move the reservations that a site spells out below their pools, and leave their names."""
    own = _get_fields(site, "network_settings")
    if _RESERVATIONS in own and _RESERVATIONS not in site.value:
        site.value[_RESERVATIONS] = own.pop(_RESERVATIONS)
    for item in _list_items(site, _RESERVATIONS):
        spaces = list(_split_spaces(item))
        if not spaces or "name" not in item.value:
            problems.append(build_problem("a reservation needs a name and a global_pool", item.origin))
            continue
        for space in spaces:
            name = space.value.pop("global_pool")
            if pool := _find_named(_list_items(tree, "network_settings", "ip_pools"), name.value):
                _append(pool, (_RESERVATIONS,), [space])
            else:
                hint = "declare the pool in ip_pools of sites.global.network_settings"
                problems.append(build_problem("the data has no pool of this name", name.origin, hint=hint))
        items = site.value[_RESERVATIONS].value
        items[items.index(item)] = item.value["name"]


def _split_spaces(reservation: Node) -> Iterator[Node]:
    """Yield the IPv4 and the IPv6 half of a reservation, if it names their pools."""
    fields = dict(reservation.value)
    ipv6 = {key: fields.pop(f"ipv6_{key}") for key in _SPACE_KEYS if f"ipv6_{key}" in fields}
    ipv6 |= _get_fields(fields.pop("ipv6", None))
    ipv4 = _get_fields(fields.pop("ipv4", None))
    shared = {key: fields[key] for key in ("name", "type") if key in fields}
    for space in ({**fields, **ipv4}, {**shared, **ipv6}):
        if "global_pool" in space:
            yield reservation.replace_value(space)


def _flatten_pool(pool: Node) -> None:
    """Rewrite a pool that has its addresses below `ipv4` or `ipv6`."""
    for key, family in (("ipv4", "IPv4"), ("ipv6", "IPv6")):
        space = _get_fields(pool, key)
        if "ip_pool_cidr" not in pool.value and {"subnet", "prefix"} <= space.keys():
            origin = pool.value.pop(key).origin
            cidr = f"{space.pop('subnet').value}/{space.pop('prefix').value}"
            pool.value.update(space, ip_pool_cidr=Node(cidr, origin), ip_address_space=Node(family, origin))


def _move_fabric_devices(tree: Node, problems: list[Diagnostic]) -> None:
    """Move the roles and ports of each fabric device to its inventory device, and the rest to `border_devices`."""
    fabric = tree.find_child("fabric")
    if not fabric or type(fabric.value) is not dict:
        return
    fabric_sites = _list_items(tree, "fabric", "fabric_sites")
    devices = _list_items(tree, "inventory", "devices")
    for parent in (*fabric_sites, fabric):
        nodes = _list_items(parent, "fabric_devices")
        if nodes != _get_value(parent.value, "fabric_devices"):
            continue
        del parent.value["fabric_devices"]
        for node in nodes:
            device = _find_named(devices, _get_value(node.value, "name") or "", ("name", "fqdn_name"))
            if device is None:
                problems.append(build_problem("inventory.devices has no device of this name", node.origin))
                continue
            site = _find_fabric_site(fabric_sites, device) if parent is fabric else parent
            if site and "name" in site.value:
                node.value.setdefault("fabric_site", site.value["name"])
            _split_fabric_device(tree, node, device)


def _find_fabric_site(fabric_sites: list[Node], device: Node) -> Node | None:
    """Return the nearest fabric site at or above the site of a device."""
    path = f"{_get_value(device.value, 'site')}/"
    above = (site for site in fabric_sites if path.startswith(f"{_get_value(site.value, 'name')}/"))
    return max(above, key=lambda site: len(site.value["name"].value), default=None)


def _split_fabric_device(tree: Node, node: Node, device: Node) -> None:
    fields: dict[str, Node] = node.value
    device.value.update({key: fields.pop(key) for key in _NODE_KEYS if key in fields})
    if ports := fields.pop("port_assignments", None):
        lists = _get_fields(ports)
        is_split = bool(lists) and lists.keys() <= {"interfaces", "port_channels"}
        renamed = {key.replace("interfaces", "port_assignments"): items for key, items in lists.items()}
        device.value.update(renamed if is_split else {"port_assignments": ports})

    if fields.keys().isdisjoint(_BORDER_MARKS):
        device.value.update({key: value for key, value in fields.items() if key != "name"})
        return
    for handoff in _list_items(node, "l3_handoffs"):
        if "ip_transit_name" in handoff.value:
            handoff.value["name"] = handoff.value.pop("ip_transit_name")
    _append(tree, ("fabric", "border_devices"), [node])
