"""Predicts what a new chassis has after its first write, and compares that with the old chassis. No I/O.

Two releases can keep one setting in different YANG nodes, so the commands are compared. For a driver without commands,
settings with a key are compared as data, and the others as lines. Both configurations are masked first, so no result
holds a secret.
"""

import os
from collections import Counter
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace

from lxml import etree

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.config.driver import load_driver
from gitops_ctl.devices.config.explain.raw_data import import_resolvable
from gitops_ctl.devices.config.secret_origins import SecretOrigins, SecretPlaces
from gitops_ctl.devices.drivers.base import CommandLister
from gitops_ctl.devices.drivers.importing import load_importer
from gitops_ctl.devices.onboarding.command_diff import CommandDiff
from gitops_ctl.devices.yang.data.diff import diff_data, fold_entries, format_data_change
from gitops_ctl.devices.yang.data.tree import DataChange, DataNode, build_data_tree
from gitops_ctl.devices.yang.encoding.coverage import ConfigLine, format_lines
from gitops_ctl.devices.yang.encoding.tree import build_xml
from gitops_ctl.devices.yang.listing import ListedLine
from gitops_ctl.devices.yang.plan.diff import compute_plan
from gitops_ctl.devices.yang.plan.model import ConfigPlan
from gitops_ctl.devices.yang.plan.ownership import Ownership
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.schema import YangNode
from gitops_ctl.devices.yang.secret_mask import SecretMask, redact_masked
from gitops_ctl.devices.yang.tables.engine import render_configuration
from gitops_ctl.devices.yang.tables.importer import import_configuration
from gitops_ctl.devices.yang.tree import ConfigNode
from gitops_ctl.documents.nac.model import SECRET_PLACEHOLDER, is_secret_type_key


@dataclass(frozen=True, slots=True)
class ChassisSettings:
    """The configuration of one chassis.

    Attributes:
        left_out: the settings that `data` cannot hold.
        undefined: a message for each name, such as that of an ACL, that the chassis uses and does not define.
        listing: its commands, or None if the driver has none.
        keyed_secrets: the fingerprints of the secrets that have a key. `device replace` asks for those separately.
    """

    data: DataNode
    left_out: tuple[ConfigLine, ...]
    undefined: tuple[str, ...]
    listing: list[ListedLine] | None
    keyed_secrets: frozenset[str]


@dataclass(frozen=True, slots=True)
class ChassisDiff:
    """The differences between two chassis, as lines. Both have the `hidden` ones, whose values may still differ."""

    lost: tuple[str, ...]
    added: tuple[str, ...]
    changed: tuple[str, ...]
    hidden: tuple[str, ...]


def plan_first_write(declared: SecretPlaces, running: etree._Element | None, profile: DeviceProfile) -> ConfigPlan:
    """Plan the write of the `declared` configuration to a chassis of which Git owns nothing yet."""
    desired = render_configuration(declared.configuration, profile, secret_pointers=declared.pointers)
    return compute_plan(desired, load_importer(declared.driver).parse(running, profile), Ownership())


def predict_settings(plan: ConfigPlan, driver: str, profile: DeviceProfile, secrets: SecretOrigins) -> ChassisSettings:
    """Return what a chassis has once `plan` is written, masked as its history will be."""
    running = build_xml(plan.edit.build_result(), redact=False)
    mask = secrets.build_mask(os.urandom(32), running, driver, profile)
    mask.add_referenced([SECRET_PLACEHOLDER])
    return read_settings(load_driver(driver).format_masked(running, mask, profile), driver, profile, profile)


def read_settings(masked: bytes, driver: str, profile: DeviceProfile, new_profile: DeviceProfile) -> ChassisSettings:
    """Import a masked configuration of a chassis with `profile`, without the defaults of the new chassis."""
    importer = load_importer(driver)
    codec = load_driver(driver)

    # A release up to 0.2.0 may have stored a value that the tables now know as a secret.
    running = codec.decode(codec.format_masked(codec.decode(masked), SecretMask(os.urandom(32)), profile))
    observed = importer.parse(running, profile)
    keyed_secrets = frozenset(_list_secrets(observed))
    listing = None
    if isinstance(codec, CommandLister):
        # From the tree, so that the lists of VLANs are split in the same way on both chassis.
        listing = codec.build_listing(build_xml(observed, redact=False), profile, defaults=new_profile.schema)

    _remove_defaults(observed, new_profile.schema)
    # A group of lines that is not imported still defines its name.
    problems = profile.dialect.check_data(import_configuration(observed, profile).configuration, profile, ())
    undefined = (redact_masked(problem.message) for problem in problems if problem.code is ErrorCode.REFERENCE)

    imported = import_resolvable(observed, profile)
    data = build_data_tree(profile.dialect.tables, imported.configuration)
    left_out = importer.measure_coverage(running, imported.unmapped, profile).left_out
    return ChassisSettings(data, left_out, tuple(dict.fromkeys(undefined)), listing, keyed_secrets)


def _list_secrets(node: ConfigNode) -> Iterator[str]:
    for child in node.children.values():
        if child.secret and not child.keys:
            yield child.value
        yield from _list_secrets(child)


def _remove_defaults(node: ConfigNode, schema: YangNode) -> None:
    """Remove the leaves whose value is the default in `schema`. The new chassis has them without showing them."""
    for node_id, child in list(node.children.items()):
        child_schema = schema.children.get(node_id[0], child.schema)
        _remove_defaults(child, child_schema)
        is_empty = child.schema.kind == "container" and not (child.children or child.unmapped)
        if is_empty or replace(child, schema=child_schema).is_default:
            del node.children[node_id]


def compare_settings(old: ChassisSettings, new: ChassisSettings) -> ChassisDiff:
    """Return every difference between two chassis. No value is cut off, and no interface is only counted."""
    if old.listing is None or new.listing is None:
        return _compare_data(old, new)
    diff = CommandDiff(old.listing, new.listing)
    return ChassisDiff(
        diff.format_lost(), diff.format_added(), diff.format_changed(), diff.format_hidden(old.keyed_secrets)
    )


def _compare_data(old: ChassisSettings, new: ChassisSettings) -> ChassisDiff:
    changes = fold_entries([change for change in diff_data(old.data, new.data) if not _is_secret_type(change, new)])
    before = _count_lines(old.left_out) + _count_lines(_select_lines(changes, "remove"))
    after = _count_lines(new.left_out) + _count_lines(_select_lines(changes, "create"))
    hidden = [line for line in before & after if REDACTED in " ".join((*line.section, *line.words))]

    # The two masks have different keys, so even an equal secret has two fingerprints.
    unknown = [change for change in changes if redact_masked(change.old) == redact_masked(change.new)]
    hidden += _count_lines(_select_lines(unknown, "update"))
    changed = _count_lines(_select_lines(changes, "update")) - Counter(hidden)
    return ChassisDiff(
        lost=format_lines((before - after).elements()),
        added=format_lines((after - before).elements()),
        changed=format_lines(changed),
        hidden=format_lines(hidden),
    )


def _is_secret_type(change: DataChange, new: ChassisSettings) -> bool:
    """Return True if only the encryption type of a secret differs. A device hashes what it is sent as clear text."""
    parent = new.data.find(change.steps[:-1])
    name = change.steps[-1].text
    if parent is None or change.operation != "update" or not is_secret_type_key(name):
        return False
    stem = name.removesuffix("type").removesuffix("encryption").removesuffix("_")
    return any(member.hidden and member.name.startswith(stem) for member in parent.members.values())


def _select_lines(changes: Iterable[DataChange], operation: str) -> Iterator[ConfigLine]:
    for change in changes:
        if change.operation == operation:
            _sign, _, text = format_data_change(change).partition(" ")
            yield ConfigLine(words=(text,))


def _count_lines(lines: Iterable[ConfigLine]) -> Counter[ConfigLine]:
    """Count equal lines, without the fingerprints of secrets. Two SNMP communities give the same line twice."""
    return Counter(
        ConfigLine(tuple(map(redact_masked, line.section)), tuple(map(redact_masked, line.words))) for line in lines
    )
