"""Validates a resolved `configuration` mapping and renders it as a YANG tree."""

import os
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from functools import cache, partial
from typing import Final, Literal

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, JsonValue
from gitops_ctl.core.system.gc_pause import pause_gc
from gitops_ctl.devices.yang.profile import DeviceProfile, Dialect
from gitops_ctl.devices.yang.schema import NodeId, YangNode
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.secret_types import SecretSetting, strip_stated_type
from gitops_ctl.devices.yang.sections import SectionDigests
from gitops_ctl.devices.yang.tables.branches import BranchCache, RenderedTree, digest_branches
from gitops_ctl.devices.yang.tables.data import DataReader, find_unused
from gitops_ctl.devices.yang.tables.diagnostics import MappingDiagnostic, describe_pointer, report_unknown_key
from gitops_ctl.devices.yang.tables.render import TableRenderer
from gitops_ctl.devices.yang.tree import ConfigNode, DesiredConfig

_PROBE: Final = "Pr0beVal"
"""A text that every secret leaf takes."""


class InvalidConfiguration(Refused):
    """The configuration cannot be mapped. `diagnostics` has every error; the message has the first."""

    code = ErrorCode.CONFIGURATION_INVALID

    def __init__(self, diagnostics: list[MappingDiagnostic]) -> None:
        first = diagnostics[0]
        more = len(diagnostics) - 1
        message = first.message + (f" (and {more} more)" if more else "")
        super().__init__(message, subject=first.pointer, hint=first.hint)
        self.diagnostics = diagnostics


def validate_configuration(
    configuration: JsonObject,
    profile: DeviceProfile,
    *,
    secret_pointers: Iterable[str] = (),
    mistyped: Literal["error", "warning"] | None = None,
    copies: dict[str, list[YangNode]] | None = None,
) -> list[MappingDiagnostic]:
    """Check a device's configuration against the mapping tables and YANG schema, and return errors and warnings.

    Args:
        secret_pointers: JSON pointers of values from Secrets, which are not checked.
        mistyped: the severity of a secret that does not fit its encryption type. If None, that is not reported.
        copies: filled with the YANG leaves, by pointer, of each value that is copied there without other effects.
    """
    mask = SecretMask(_get_process_key())
    tree = _render(configuration, dict.fromkeys(secret_pointers), mask, profile, copies)
    diagnostics = tree.diagnostics
    if mistyped:
        for found in profile.dialect.find_mistyped_secrets(tree.root):
            diagnostics.append(replace(found, severity=mistyped) if found.severity == "error" else found)
    return diagnostics


def render_configuration(  # noqa: PLR0913 - all but two are optional
    configuration: JsonObject,
    profile: DeviceProfile,
    *,
    secrets: Mapping[str, str] | None = None,
    secret_pointers: Iterable[str] = (),
    mask: SecretMask | None = None,
    branches: BranchCache | None = None,
    digests: SectionDigests | None = None,
) -> DesiredConfig:
    """Return the YANG tree that the configuration declares.

    Args:
        secrets: values from Secrets, by pointer.
        secret_pointers: places whose Secrets were not read. Such a tree is for display, not for a device.
        mask: needed if fingerprints are stored; the default is valid in this process only.
        branches: saves time with keys that were rendered before. The tree is the same without it.
        digests: gets those of the tree's sections, which saves time in plans. The tree must then stay as it is.
        profile: of the device. Where it is empty, what any release or platform takes is accepted, in its newest form.

    Raises:
        InvalidConfiguration: the configuration has errors.
    """
    values = {**dict.fromkeys(secret_pointers), **(secrets or {})}
    render = partial(_render, secrets=values, mask=mask or SecretMask(_get_process_key()), profile=profile)
    tree = branches.render(configuration, profile, values, render) if branches else render(configuration)
    if tree.errors:
        raise InvalidConfiguration(tree.errors)

    root = tree.root
    if digests is not None:
        root.digests = digests
        for section, digest in digest_branches(root, configuration, profile, values):
            digests.add(section, digest)
    return root


def validate_and_render(
    configuration: JsonObject, profile: DeviceProfile, *, secret_pointers: Iterable[str] = ()
) -> tuple[DesiredConfig, list[MappingDiagnostic]]:
    """Return a configuration's YANG tree and its errors and warnings. After an error, the tree is incomplete.

    The values at `secret_pointers` come from Secrets, and are rendered as placeholders.
    """
    tree = _render(configuration, dict.fromkeys(secret_pointers), SecretMask(_get_process_key()), profile)
    return tree.root, tree.diagnostics


def find_secret_setting(configuration: JsonObject, pointer: str, profile: DeviceProfile) -> SecretSetting | None:
    """Return the setting that a Secret's value at `pointer` goes to, or None if that key of the data is no secret."""
    key, *steps = pointer.removeprefix("/").split("/")
    narrowed = {key: _keep_items(configuration.get(key), steps)}
    root = _render(narrowed, {pointer: _PROBE}, SecretMask(_get_process_key()), profile).root
    return next((setting for setting in profile.dialect.list_secret_settings(root) if setting.value == _PROBE), None)


def _keep_items(value: JsonValue, steps: list[str]) -> JsonValue:
    """Return data whose lists on the way of `steps` have only the item on that way. The others become None."""
    if steps and isinstance(value, Mapping):
        return {**value, steps[0]: _keep_items(value.get(steps[0]), steps[1:])}
    if steps and isinstance(value, list):
        return [_keep_items(item, steps[1:]) if str(index) == steps[0] else None for index, item in enumerate(value)]
    return value


@cache
def _get_process_key() -> bytes:
    return os.urandom(32)


@pause_gc()
def _render(
    configuration: JsonObject,
    secrets: Mapping[str, str | None],
    mask: SecretMask,
    profile: DeviceProfile,
    copies: dict[str, list[YangNode]] | None = None,
) -> RenderedTree:
    """Render each top-level key into one tree, complete the tree, and return it with all errors and warnings."""
    dialect = profile.dialect
    root = DesiredConfig(profile.schema, mask=mask)
    diagnostics: list[MappingDiagnostic] = []
    reader = DataReader(dialect, secrets, diagnostics)
    renderer = TableRenderer(root, profile, diagnostics)
    keys = _KeyRenderer(root, dialect, reader, renderer, diagnostics)
    for key in sorted(configuration, key=str):
        keys.render(key, configuration[key])
    if copies is not None:
        for node, value in renderer.writers.items():
            if not (value.examined or value.secret or value.structured is not None):
                copies.setdefault(value.pointer, []).append(node.schema)
    diagnostics.extend(_finish_tree(root, profile))
    dialect.finish_rendering(root, profile)
    for setting in dialect.list_secret_settings(root):
        strip_stated_type(setting, root)
    for *_, parent, secret in root.secret_leaves:
        for leaf in parent.children.values():
            leaf.kept |= secret.kept and leaf.write_only
    if not any(diagnostic.severity == "error" for diagnostic in diagnostics):
        diagnostics.extend(
            MappingDiagnostic(
                pointer, f"the secret reference {pointer} points to no single value", "correct the pointer"
            )
            for pointer in secrets
            if pointer not in reader.used_secrets
        )
    # Variants of one row can each reject the same value.
    distinct = list({(item.pointer, item.severity): item for item in reversed(diagnostics)}.values())[::-1]
    return RenderedTree(root, distinct, keys.first_keys, keys.with_secrets)


@dataclass(frozen=True, slots=True)
class _KeyRenderer:
    """Adds the top-level keys of one configuration to its tree, and notes what each one contributes."""

    root: DesiredConfig
    dialect: Dialect
    reader: DataReader
    renderer: TableRenderer
    diagnostics: list[MappingDiagnostic]
    first_keys: dict[NodeId, str] = field(default_factory=dict)
    with_secrets: set[str] = field(default_factory=set)

    def render(self, key: str, value: JsonValue) -> None:
        if key not in self.dialect.tables.keys:
            self.diagnostics.append(
                report_unknown_key("", str(key), self.dialect.tables.keys, self.dialect.describe_command)
            )
            return

        secrets_before = self._count_secrets()
        table = self.dialect.tables.load(key)
        if (data := self.reader.read(value, table.shape, f"/{key}")) is not None:
            self.renderer.render(table.variants, data, (), (self.root,))
            self.diagnostics.extend(find_unused(data))

        for node_id in self.root.children:
            self.first_keys.setdefault(node_id, key)
        if self._count_secrets() != secrets_before:
            self.with_secrets.add(key)

    def _count_secrets(self) -> int:
        return len(self.reader.used_secrets) + len(self.root.secret_leaves) + self.renderer.remembered


def _finish_tree(node: ConfigNode, profile: DeviceProfile) -> Iterator[MappingDiagnostic]:
    """Prune a rendered tree in place, and yield its errors.

    Branches that nothing was written to are dropped. Nodes that the device's YANG model lacks are dropped and reported,
    and two cases of one choice are reported.
    """
    in_choices: dict[tuple[tuple[str, str], ...], ConfigNode] = {}
    for node_id, child in list(node.children.items()):
        if node_id[0] in node.schema.missing:
            del node.children[node_id]
            hint = _suggest_for_missing(f"{node.schema.name}/{node_id[0]}", profile)
            for pointer in _list_sources(child):
                yield MappingDiagnostic(
                    pointer, f"{describe_pointer(pointer)} is not in the YANG model of {profile}", hint
                )
            continue
        if child.children:
            yield from _finish_tree(child, profile)
        if not (child.exists or child.absent or child.children):
            del node.children[node_id]
        elif child.exists and child.schema.cases and child.schema.cases not in in_choices:
            if other := next((other for other in in_choices.values() if other.schema.excludes(child.schema)), None):
                message = f"{describe_pointer(child.pointer)} cannot be combined with {describe_pointer(other.pointer)}"
                yield MappingDiagnostic(child.pointer, message, "keep one of the two")
            in_choices[child.schema.cases] = child


def _suggest_for_missing(node: str, profile: DeviceProfile) -> str:
    hint = profile.dialect.suggest_removal("remove the key for this device")
    if profile.dialect.facts.is_dropped(node, profile.model_release):
        return hint
    return f"{hint}. If its maintenance release has it, add {node} to yang_profile.extra_nodes"


def list_needed_nodes(
    configuration: JsonObject, profile: DeviceProfile, *, secret_pointers: Iterable[str] = ()
) -> list[str]:
    """Return those `extra_nodes` of a profile without which the configuration has an error."""
    secrets = tuple(secret_pointers)

    def count_errors(nodes: Iterable[str]) -> int:
        found = validate_configuration(
            configuration, replace(profile, extra_nodes=tuple(nodes)), secret_pointers=secrets
        )
        return sum(item.severity == "error" for item in found)

    nodes = profile.extra_nodes
    known = count_errors(nodes) if nodes else 0
    return [node for node in nodes if count_errors(other for other in nodes if other != node) > known]


def _list_sources(node: ConfigNode) -> Iterator[str]:
    """Yield the JSON pointer into the configuration data of each uppermost declared node in a subtree."""
    if node.declared:
        yield node.pointer
    else:
        for child in node.children.values():
            yield from _list_sources(child)
