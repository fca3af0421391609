"""What the YANG engine needs to know about a device: its release and platform, and the dialect of its operating system.

A `DeviceProfile` selects the schema, and leads to the `Dialect`.

A YANG model says which nodes exist, but not how a device behaves. A device may merge entries, hide users, or keep a
setting in a second node. A driver supplies such knowledge in two places: `NodeRules` for single schema nodes, and the
`Dialect` for the data and the tree as a whole.
"""

import re
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Any, ClassVar, Final, NamedTuple, Self

from lxml import etree

from gitops_ctl.core.json_value import JsonObject, JsonValue
from gitops_ctl.devices.yang.data.tree import DataChange, DataNode
from gitops_ctl.devices.yang.extra_nodes import list_extra_nodes
from gitops_ctl.devices.yang.facts import YangFacts
from gitops_ctl.devices.yang.partial.modes import CommandModes
from gitops_ctl.devices.yang.plan.model import ConfigPlan
from gitops_ctl.devices.yang.plan.overlay import Trail
from gitops_ctl.devices.yang.plan.ownership import NodePath, Ownership, decode_ownership
from gitops_ctl.devices.yang.schema import YangNode
from gitops_ctl.devices.yang.secret_types import SecretSetting, check_secret
from gitops_ctl.devices.yang.tables.diagnostics import MappingDiagnostic
from gitops_ctl.devices.yang.tables.table import Shape, TableSet
from gitops_ctl.devices.yang.tree import ConfigNode, DesiredConfig

if TYPE_CHECKING:
    from gitops_ctl.devices.consequences.switch import Switch
    from gitops_ctl.documents.shape import ObjectDiagnostic


_RELEASE: Final = re.compile(r"(\d{1,3})\.(\d{1,3})(?!\d)")


class StoppedVlans(NamedTuple):
    """A note on VLANs that an edit deletes or shuts down. `ports` are those that use them, if they are known."""

    note: str
    vlans: Sequence[int] = ()
    ports: str = ""


@dataclass(frozen=True, slots=True)
class DeviceProfile:
    """The release and platform of a device. An empty field stands for all releases or platforms.

    Each driver has a subclass. It names the product, the dialect, and the releases (oldest first) and platforms that
    the driver has YANG facts for.

    Attributes:
        release: as announced or declared, such as `17.12` or `17.09.04a`.
        platform: one of `platform_names`.
        extra_nodes: what the device has beyond the model of that release and platform, as sorted `parent/name`.
    """

    product: ClassVar[str]
    releases: ClassVar[tuple[str, ...]]
    platform_names: ClassVar[Mapping[str, str]]
    dialect: ClassVar[Dialect]

    release: str = ""
    platform: str = ""
    extra_nodes: tuple[str, ...] = ()

    @property
    def schema(self) -> YangNode:
        platform = self.platform if self.platform in self.platform_names else ""
        return self.dialect.facts.load(self.model_release, platform, self.extra_nodes)

    def add_nodes(self, nodes: Iterable[str]) -> Self:
        """Return the profile with further `extra_nodes`."""
        return replace(self, extra_nodes=tuple(sorted({*self.extra_nodes, *nodes})))

    def add_shown_nodes(self, running: object) -> Self:
        """Return the profile with the nodes that a device's XML configuration has beyond its model.

        A node that the release has made obsolete does not count, because a device can show it without acting on it.
        """
        if not isinstance(running, etree._Element):
            return self
        shown = list_extra_nodes(running, self.schema)
        return self.add_nodes(node for node in shown if not self.dialect.facts.is_dropped(node, self.model_release))

    def format_declaration(self) -> dict[str, Any]:
        """Return the `yang_profile` of a device's data."""
        values = {"release": self.release, "platform": self.platform, "extra_nodes": list(self.extra_nodes)}
        return {key: value for key, value in values.items() if value}

    @property
    def model_release(self) -> str:
        """The known release whose YANG model is used: the nearest of `releases`.

        It is empty if `release` is not given or is no version number.
        """
        if (number := _parse_release(self.release)) is None:
            return ""
        return min(self.releases, key=lambda known: abs((_parse_release(known) or 0) - number))

    @property
    def is_older(self) -> bool:
        """True if the release is older than all of `releases`."""
        number = _parse_release(self.release)
        return number is not None and number < (_parse_release(self.releases[0]) or 0)

    @property
    def release_note(self) -> str:
        """A message that names the YANG model used for a release that has none of its own; otherwise empty."""
        if not self.release or _parse_release(self.release) in map(_parse_release, self.releases):
            return ""
        used = f"that of {self.model_release} is" if self.model_release else "those of all known releases are"
        return f"the YANG model of {self.product} {self.release} is not known; {used} used"

    def __str__(self) -> str:
        release = f"{self.product} {self.model_release}" if self.model_release else ""
        if self.release_note and release:
            release += f" (the nearest known release to {self.release})"
        return " on ".join(filter(None, (release, self.platform_names.get(self.platform)))) or self.product


def _parse_release(text: str) -> int | None:
    matched = _RELEASE.match(text)
    return int(matched[1]) * 1000 + int(matched[2]) if matched else None


class Dialect:
    """Base class for what is specific to one network operating system: mapping tables, YANG schemas and hooks.

    The hooks' defaults suit a device that behaves as its YANG model says. A driver overrides what differs.

    Attributes:
        data_key: the top-level key of its raw data files.
        takes_cli: its sessions send CLI blocks.
        has_startup: a write is lost in a reload unless it is saved.
        shows_commands: `render_commands` knows its commands.
        takes_second_edit: a write can be completed while its rollback timer runs.
        modes: says which of its nodes are one command.
        not_modelled: what a preview says of a change that can disturb traffic; empty if `read_switch` models it.
    """

    takes_cli = has_startup = shows_commands = takes_second_edit = True
    modes = CommandModes()
    not_modelled = "this platform is not modelled, so who loses the network by this change is not known"

    def __init__(self, data_key: str, tables: TableSet, facts: YangFacts) -> None:
        self.data_key = data_key
        self.tables = tables
        self.facts = facts

    # Rendering and planning

    def finish_rendering(self, desired: DesiredConfig, profile: DeviceProfile) -> None:
        """Hook to adjust a rendered tree in place, before it is compared with a device. The default does nothing.

        It adds no child to the root, and no child may depend on another, because only those that can differ are rendered.
        """

    def is_linked_entry(self, name: str, entry: JsonValue) -> bool:
        """Return True if `finish_rendering` copies between this entry of the data's list `name` and another one."""
        return False

    def is_hidden(self, path: str) -> bool:
        """Return True for a YANG path that a device may have, although no read of its configuration shows it."""
        return False

    def read_ownership(self, text: str) -> Ownership:
        """Decode the stored record of which configuration nodes the controller manages; raises Refused.

        A driver overrides this to convert records that its earlier versions wrote.
        """
        return decode_ownership(text)

    def is_side_effect(self, path: NodePath, written: Collection[NodePath], running: ConfigNode) -> bool:
        """Hook to say that a device changes the node at `path` by itself. Default: none does.

        `written` are the nodes that the last write has changed, and `running` is all of the device now.
        """
        return False

    def list_dropped(self, plan: ConfigPlan) -> list[tuple[Trail, str]]:
        """Hook for the undeclared nodes that a device drops in this write, and that must be set again. Default: none.

        Each is returned as its path and its top-level key in the data.
        """
        return []

    def describe_steps(self, plan: ConfigPlan) -> Iterable[str]:
        """Hook for notes on the steps of a write, their risks, and those that the device will ignore. Default: none."""
        return ()

    # Validation. A `path` is dotted keys, and an empty text leaves the wording to the engine.

    def list_secret_settings(self, desired: DesiredConfig) -> Iterable[SecretSetting]:
        """Hook for the secrets of a rendered tree, with their encryption types. Default: none has a known type."""
        return ()

    def find_mistyped_secrets(self, desired: DesiredConfig) -> Iterable[MappingDiagnostic]:
        """Report the secrets that do not fit their encryption type. They are not sent."""
        for setting in self.list_secret_settings(desired):
            yield from check_secret(setting, desired)

    def require_known_values(self, declared: JsonObject, chassis: JsonObject) -> None:
        """Hook to raise Refused if the data relies on a value that a new chassis lacks. `chassis` is its import."""

    def check_data(
        self, configuration: JsonObject, profile: DeviceProfile, secret_pointers: Collection[str]
    ) -> Iterable[ObjectDiagnostic]:
        """Hook for a driver's own checks of configuration data that the mapping tables accept. Default: no problems.

        `secret_pointers` are the JSON pointers of the values that come from secrets.
        """
        return ()

    def check_edit(self, before: JsonObject, after: JsonObject) -> Iterable[ObjectDiagnostic]:
        """Hook for the errors in an edit of valid data, for which `commit` refuses it. Default: none."""
        return ()

    def describe_effects(self, before: JsonObject, after: JsonObject) -> Iterable[str]:
        """Hook for notes on what an edit of valid data does beyond the keys that it changes. Default: none."""
        return ()

    def list_stopped_vlans(self, before: JsonObject, after: JsonObject) -> Iterable[StoppedVlans]:
        """Hook for those of these notes that are about VLANs, so that a preview can say each once. Default: none."""
        return ()

    def read_switch(self, configuration: JsonObject) -> Switch | None:
        """Hook to summarize valid data for the model of the network. Default: None, and the device is not modelled."""
        return None

    def add_hidden_ports(self, configuration: JsonObject, hidden: Mapping[str, JsonObject]) -> JsonObject:
        """Hook to give `read_switch` the settings of ports that are among a device's facts. Default: none are."""
        return configuration

    def suggest_removal(self, removal: str) -> str:
        """Return the hint for a key that cannot be written: the advice `removal`, and another way to configure it.

        That is a CLI template if the driver takes CLI, else a change by hand.
        """
        return f"{removal}, {'or use a CLI template' if self.takes_cli else 'and set it on the device by hand'}"

    def describe_type(self, path: str, leaf: YangNode) -> str:
        """Hook to describe the valid values of the dotted key `path`. The default, "", leaves it to the YANG type."""
        return ""

    def describe_command(self, path: str) -> str:
        """Hook for the syntax of the command that the dotted key `path` sets. The default is ""."""
        return ""

    def suggest_value(self, path: str, text: str) -> str:
        """Hook for a hint about a value `text` that the dotted key `path` does not accept. The default is ""."""
        return ""

    def suggest_mapping(self, shape: Shape) -> str:
        """Hook for a hint about a value or a list that stands where a mapping is required. The default is ""."""
        return ""

    # From a tree back to data

    def finish_import(self, configuration: dict[str, Any], observed: ConfigNode) -> None:
        """Hook to add settings to an imported `configuration` that no mapping table reads from the device's tree.

        The default does nothing.
        """

    def is_imported(self, name: str, parent: ConfigNode | None) -> bool:
        """Hook that returns True if `finish_import` imports the child `name` of `parent`, which no table maps.

        The default is False.
        """
        return False

    def narrow_data(self, configuration: JsonObject, trails: Sequence[Trail]) -> JsonObject:
        """Hook to return `configuration` without the entries that none of the node paths `trails` concerns.

        This speeds up explaining a few changes. Remaining entries must keep their positions. The default omits nothing.
        """
        return configuration

    def narrow_tree(self, root: ConfigNode, trails: Sequence[Trail]) -> None:
        """Hook to remove the nodes of `root` that none of the node paths `trails` concerns. The default does nothing.

        This speeds up explaining a few changes.
        """

    def add_owner(self, root: ConfigNode, trail: Trail) -> None:
        """Hook to add to `root` the list entry under which the data keeps the node at `trail`.

        It is needed where that entry is not one of the node's YANG parents. The default does nothing.
        """

    def render_commands(
        self, before: DataNode, after: DataNode, changes: Sequence[DataChange]
    ) -> tuple[list[str], list[DataChange]]:
        """Hook to show changes as CLI commands, for people to read. Return the commands and the changes they omit.

        The default returns no commands.
        """
        return [], list(changes)
