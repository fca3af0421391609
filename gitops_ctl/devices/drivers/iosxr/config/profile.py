"""The `DeviceProfile` and `Dialect` of IOS-XR: what `nac-iosxr` data needs beyond the mapping tables and the schema."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any, ClassVar, Final

from msgspec.structs import replace

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import JsonObject, get_object, get_objects
from gitops_ctl.devices.drivers.iosxr.config.bundles import check_bundles
from gitops_ctl.devices.drivers.iosxr.config.converters import VOCABULARY
from gitops_ctl.devices.drivers.iosxr.config.facts import FACTS, RELEASES
from gitops_ctl.devices.drivers.iosxr.config.modes import MODES
from gitops_ctl.devices.drivers.iosxr.config.references import TARGETS
from gitops_ctl.devices.drivers.iosxr.config.secret_types import read_secret_setting
from gitops_ctl.devices.yang.data.references import describe_deleted_in_use
from gitops_ctl.devices.yang.plan.ownership import NodePath, Ownership
from gitops_ctl.devices.yang.profile import DeviceProfile, Dialect
from gitops_ctl.devices.yang.schema import NodeId, YangNode
from gitops_ctl.devices.yang.secret_types import SecretSetting, list_secret_trails
from gitops_ctl.devices.yang.tables.table import TableSet
from gitops_ctl.devices.yang.tree import ConfigNode, DesiredConfig, build_node_id
from gitops_ctl.documents.shape import ObjectDiagnostic

TABLES_DIRECTORY: Final = Path(__file__).parent / "tables"
TABLES: Final = TableSet(TABLES_DIRECTORY, VOCABULARY)
_ISIS_PROCESSES: Final = ("router-isis:router", "isis", "processes")


class _IosXrDialect(Dialect):
    modes = MODES
    not_modelled = "on IOS XR, links, gateways, routes and access lists are not modelled"
    takes_cli = has_startup = shows_commands = takes_second_edit = False

    def __reduce__(self) -> str:
        """Pickle it by its name, so that a forked process can return a diff that refers to it."""
        return "IOS_XR"

    def read_ownership(self, text: str) -> Ownership:
        return upgrade_ids(super().read_ownership(text), self.facts.load())

    def list_secret_settings(self, desired: DesiredConfig) -> Iterator[SecretSetting]:
        return map(read_secret_setting, list_secret_trails(desired))

    def check_data(
        self, configuration: JsonObject, profile: DeviceProfile, secret_pointers: Collection[str]
    ) -> Iterator[ObjectDiagnostic]:
        yield from check_masks(configuration)
        yield from check_segment_routing(configuration)
        yield from check_bundles(configuration)

    def describe_effects(self, before: JsonObject, after: JsonObject) -> Iterator[str]:
        return describe_deleted_in_use(before, after, TARGETS, self.tables)

    def finish_import(self, configuration: dict[str, Any], observed: ConfigNode) -> None:
        """Add to imported data an empty mapping for each IS-IS `redistribute connected` or `static` without options.

        The mapping tables cannot read these.
        """
        for process in configuration.get("routing", {}).get("isis_processes", ()):
            families = [*((name,) for name in _ISIS_PROCESSES), ("process", str(process["id"])), ("address-families",)]
            for name, family in process.get("address_family", {}).items():
                path = (*families, ("address-family", *name.split("_")), ("redistribute",))
                for source in ("connected", "static"):
                    if _has_node(observed, (*path, (source,))):
                        family.setdefault(f"redistribute_{source}", {})


def _has_node(node: ConfigNode, path: Sequence[NodeId]) -> bool:
    return not path or (path[0] in node.children and _has_node(node.children[path[0]], path[1:]))


IOS_XR: Final = _IosXrDialect("iosxr", TABLES, FACTS)


def check_masks(configuration: JsonObject) -> Iterator[ObjectDiagnostic]:
    """Yield an error for each IPv4 address of an interface that lacks its mask, and the other way round."""
    interfaces = get_object(configuration, "interfaces")
    for kind in interfaces:
        for position, interface in enumerate(get_objects(interfaces, kind)):
            yield from _check_interface(interface, f"/interfaces/{kind}/{position}")


def _check_interface(interface: JsonObject, pointer: str) -> Iterator[ObjectDiagnostic]:
    if interface.get("managed") is not False:
        ipv4 = get_object(interface, "ipv4")
        yield from _check_address(ipv4, f"{pointer}/ipv4")
        for position, secondary in enumerate(get_objects(ipv4, "secondaries")):
            yield from _check_address(secondary, f"{pointer}/ipv4/secondaries/{position}")
    for position, subinterface in enumerate(get_objects(interface, "subinterfaces")):
        yield from _check_interface(subinterface, f"{pointer}/subinterfaces/{position}")


def _check_address(entry: JsonObject, pointer: str) -> Iterator[ObjectDiagnostic]:
    if ("address" in entry) != ("mask" in entry):
        given, needed = ("address", "mask") if "address" in entry else ("mask", "address")
        message = f"the IPv4 {given} of an interface needs its {needed}"
        yield ObjectDiagnostic(ErrorCode.CONFIGURATION_INVALID, message, f"{pointer}/{given}", f"add {needed}")


def check_segment_routing(configuration: JsonObject) -> Iterator[ObjectDiagnostic]:
    """Yield a warning if the `segment_routing` section has only `enable: true`, which writes nothing.

    The router's unified model has no such leaf.
    """
    if get_object(configuration, "segment_routing") == {"enable": True}:
        message = "segment_routing.enable writes nothing by itself"
        hint = "add a setting that turns segment routing on, such as global_block_from and global_block_to"
        yield ObjectDiagnostic(ErrorCode.CONFIGURATION_INVALID, message, "/segment_routing/enable", hint, "warning")


def upgrade_ids(record: Ownership, root: YangNode) -> Ownership:
    """Convert the node ids in an ownership record of gitops-ctl 0.1.0.

    Those ids had the number of an entry, and AS numbers in their dotted form.
    """

    def upgrade(paths: tuple[NodePath, ...]) -> tuple[NodePath, ...]:
        return tuple(_upgrade_path(path, root) for path in paths)

    _upgrade_children(record, root)
    originals = (
        replace(item, path=_upgrade_path(item.path, root), causes=upgrade(item.causes)) for item in record.originals
    )
    forms = (replace(form, sent=upgrade(form.sent), shown=upgrade(form.shown)) for form in record.forms)
    return replace(record, originals=tuple(originals), forms=tuple(forms))


def _upgrade_children(record: Ownership, schema: YangNode) -> None:
    children = {}
    for owned_id, child in record.children.items():
        node_id = tuple(owned_id.split("\t"))
        below = schema.children.get(node_id[0])
        if below is not None and child.children:
            _upgrade_children(child, below)
        children["\t".join(_upgrade_id(node_id, below))] = child
    record.children = children


def _upgrade_path(path: NodePath, root: YangNode) -> NodePath:
    schema: YangNode | None = root
    upgraded = []
    for node_id in path:
        schema = schema.children.get(node_id[0]) if schema else None
        upgraded.append(_upgrade_id(node_id, schema))
    return tuple(upgraded)


def _upgrade_id(node_id: NodeId, schema: YangNode | None) -> NodeId:
    """Convert a node id from an ownership record of gitops-ctl 0.1.0 to the current form.

    An id that needs no conversion is returned as it is. So is one with the fingerprint of a secret key, which cannot be
    converted.
    """
    name, *keys = node_id
    if schema is None or not keys or len(keys) != len(schema.keys) or not keys[0].strip():
        return node_id
    return build_node_id(name, schema, tuple(keys))


class XrProfile(DeviceProfile):
    """The release of an IOS-XR router. All platforms share one set of facts."""

    __slots__ = ()
    product = "IOS XR"
    releases = RELEASES
    platform_names: ClassVar[Mapping[str, str]] = {}
    dialect = IOS_XR
