"""Judges generated row cases: libyang and import one by one, netconfd in batches because its edits are slow."""

from collections.abc import Callable, Iterator
from typing import NamedTuple

from lxml import etree

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.devices.drivers.iosxe.config.trunk_vlans import ALL_VLANS, compute_allowed, is_trunk_vlans
from gitops_ctl.devices.drivers.iosxr.config.facts import INTERFACES
from gitops_ctl.devices.selftest.rows.model import RowCase
from gitops_ctl.devices.yang.encoding.tree import build_xml
from gitops_ctl.devices.yang.plan.reverse import is_partly_read
from gitops_ctl.devices.yang.tables.engine import validate_configuration
from gitops_ctl.devices.yang.tables.importer import import_configuration
from gitops_ctl.devices.yang.tree import ConfigNode
from gitops_ctl.devices.yang.values import normalize_value
from tools.conformance.apply import ConfigServer, ManagedDevice, parse_running

_MAX_BATCH = 64


class RowFailure(NamedTuple):
    """`check` is `generate`, `libyang`, `import` or `netconfd`."""

    row: str
    check: str
    detail: str


def check_alone(
    case: RowCase, find_error: Callable[[etree._Element], str | None], *, imports: bool = True
) -> Iterator[RowFailure]:
    """Validate the XML of one case, and import it."""
    if case.problem:
        yield RowFailure(case.name, "generate", case.problem)
        return
    native = build_xml(case.render(), redact=False)
    if error := find_error(native):
        yield RowFailure(case.name, "libyang", error)
    if imports and (difference := _compare_import(case, parse_running(native, None, case.profile))):
        yield RowFailure(case.name, "import", difference)


def build_batches(cases: list[RowCase]) -> list[list[RowCase]]:
    """Group the cases that fit into one configuration."""
    batches: list[tuple[RowCase, list[RowCase]]] = []
    for case in cases:
        for index, (combined, members) in enumerate(batches):
            merged = combined.merge(case) if len(members) < _MAX_BATCH else None
            if merged and not _has_errors(merged):
                batches[index] = (merged, [*members, case])
                break
        else:
            batches.append((case, [case]))
    return [members for _, members in batches]


def check_on_device(batch: list[RowCase], server: ConfigServer) -> list[RowFailure]:
    """Apply, read back and remove a batch. One that fails is halved until the failure names its row."""
    combined = batch[0]
    for case in batch[1:]:
        combined = combined.merge(case) or combined
    problem = _find_device_problem(combined, server)
    if problem is None:
        return []
    if len(batch) == 1:
        return [RowFailure(combined.name, "netconfd", problem)]
    middle = len(batch) // 2
    failures = [*check_on_device(batch[:middle], server), *check_on_device(batch[middle:], server)]
    return failures or [RowFailure(batch[0].name, "netconfd", f"with the next {len(batch) - 1} rows: {problem}")]


def _find_device_problem(case: RowCase, server: ConfigServer) -> str | None:
    if server.read() is not None:
        server.reset()
    device = ManagedDevice(server, case.profile)
    configuration = case.build_configuration()
    try:
        is_applied = device.apply(configuration)
        if changes := device.plan(configuration).changes:
            return f"the second plan has {changes[0].operation} {changes[0].path}"
        if not is_applied:
            return "the device does not show the plan"
        # The plan compares no secrets and no write-only values, which netconfd does return.
        desired = _drop_unconfigured_ports(case.render())
        if case.profile.model_release in ("17.9", "17.12"):
            _drop_lists_of_all_vlans(desired)
        expected = _list_nodes(desired)
        if missing := expected - _list_nodes(parse_running(server.read(), None, case.profile)):
            return f"not read back: {min(missing)}"
        return None if device.apply({}) else "the device does not show the removal"
    except GitopsError as error:
        return str(error)


def _drop_unconfigured_ports(desired: ConfigNode) -> ConfigNode:
    """A router has no entry for a port without settings, such as the parent of a subinterface, so none is written."""
    if interfaces := desired.children.get((INTERFACES,)):
        ports = interfaces.children.items()
        interfaces.children = {node_id: port for node_id, port in ports if not port.permanent or _list_nodes(port)}
    return desired


def _drop_lists_of_all_vlans(node: ConfigNode) -> None:
    """Before 17.15, "all" is rendered as a list. A trunk without a list allows all VLANs, so it is not written."""
    allowed = node.children.get(("vlan",))
    if allowed and is_trunk_vlans(allowed.schema) and compute_allowed(allowed) == ALL_VLANS:
        del node.children["vlan",]
    for child in node.children.values():
        _drop_lists_of_all_vlans(child)


def _compare_import(case: RowCase, observed: ConfigNode) -> str | None:
    imported = import_configuration(observed, case.profile, keep_secrets=True).configuration
    difference = _list_nodes(observed) ^ _list_nodes(case.render(imported))
    if difference:
        return f"{min(difference)} differs in {imported}"
    if _has_secret(observed) and not import_configuration(observed, case.profile).secret_pointers:
        return f"a secret stays in {imported}"
    return None


def _has_secret(node: ConfigNode) -> bool:
    return node.secret or any(_has_secret(child) for child in node.children.values())


def _has_errors(case: RowCase) -> bool:
    return any(item.severity == "error" for item in validate_configuration(case.build_configuration(), case.profile))


def _list_nodes(node: ConfigNode, path: str = "") -> set[str]:
    """Return what a tree configures. Defaults and containers without presence configure nothing."""
    nodes = set()
    for node_id, child in node.children.items():
        below = f"{path}/{' '.join(node_id)}"
        if is_partly_read(child):
            # An `add` line alone is the end of a longer list, which an import leaves on the device.
            nodes.add(f"{below} is unknown")
            continue
        if child.exists and child.schema.kind != "container" and not child.is_default:
            nodes.add(f"{below}={normalize_value(child.schema, child.value)}" if child.value else below)
        nodes |= _list_nodes(child, below)
    return nodes
