"""The plan for one device: its changes for people, and its edit for the device."""

import hashlib
import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Final, Literal

import msgspec

from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.yang.plan.overlay import UnmappedNode
from gitops_ctl.devices.yang.plan.ownership import ListRecord, NodePath, Ownership
from gitops_ctl.devices.yang.schema import NodeId
from gitops_ctl.devices.yang.tree import ConfigNode, DesiredConfig

MASS_REMOVAL_ENTRIES: Final = 5
MASS_REMOVAL_SHARE: Final = 0.25
_MAX_HELD_NAME_LENGTH: Final = 100
_STEP: Final = re.compile(r"/(?:[\w.-]+:)?([\w.-]+)((?:\[[^\]]*\])*)")
_REQUEST_STEPS: Final = ("rpc", "edit-config", "config")
_KEY_VALUE: Final = re.compile(r"\[[^=\]]*=\s*['\"]?([^\]]*?)['\"]?\s*\]")


@dataclass(frozen=True, slots=True)
class Change:
    """A change to one configuration leaf, or to a node without leaves, for display. No field holds a secret.

    Attributes:
        steps: the path, one `name[key=value]` per node.
        pointer: JSON pointer into the configuration data; empty for what has left it.
        key: the top-level key of the configuration.
        desired, observed: the value, `present` for a node without one, or empty if the node is absent.
        fingerprint: set for a secret or write-only leaf, whose value is not compared with the device.
        restores: the change writes back the device's original value, because the setting has left Git.
        kept_steps: for a removal, the number of leading steps that stay on the device.
    """

    operation: Literal["create", "update", "remove", "move"]
    steps: tuple[str, ...]
    pointer: str
    key: str
    desired: str = ""
    observed: str = ""
    fingerprint: str = ""
    restores: bool = False
    kept_steps: int = field(default=0, compare=False)

    @property
    def path(self) -> str:
        """For example `/vlan/vlan-list[id=10]/name`."""
        return "/" + "/".join(self.steps)

    @property
    def is_secret(self) -> bool:
        return bool(self.fingerprint)

    @property
    def is_redacted(self) -> bool:
        """True if the value, or the name of an entry without values, is a secret."""
        return REDACTED in (self.desired, self.observed) or self.steps[-1].endswith(f"={REDACTED}]")

    @property
    def is_unchanged_type(self) -> bool:
        """True for an encryption type that is sent only because its secret is."""
        return self.is_secret and self.desired != REDACTED and self.desired == self.observed


@dataclass(frozen=True, slots=True)
class WordLoss:
    """An entry that a write would send with another meaning than the device has or had. No field holds a secret.

    Attributes:
        path, pointer: the written entry, in the YANG model and in the data.
        words: what the data lacks.
        passed: if the entry itself is whole, the number of the entry outside the data that it would move past.
            `words` are then those of that entry.
    """

    path: str
    pointer: str
    words: str
    passed: str = ""

    def __str__(self) -> str:
        if not self.passed:
            return f"{self.path} would be written without `{self.words}`"
        words = f" (with `{self.words}`)" if self.words else ""
        return f"{self.path} would move past entry {self.passed}{words}"


@dataclass(frozen=True, slots=True)
class HeldEntry:
    """A foreign entry of a declared list that stays until it is adopted, or its removal is signed.

    Attributes:
        name: its list and its keys, such as `GUEST 5`.
        digest: of its place and its content.
        changes: those of its removal.
    """

    name: str
    digest: str
    changes: tuple[Change, ...]

    @property
    def id(self) -> str:
        """The text by which a commit names exactly this entry."""
        return f"{self.name[:_MAX_HELD_NAME_LENGTH]} {self.digest}"


@dataclass(frozen=True, slots=True)
class PathStep:
    """A node name without its prefix, and the key values if the node is a list entry."""

    name: str
    keys: tuple[str, ...] = ()


def split_path(path: str, root: str) -> tuple[PathStep, ...]:
    """Parse a YANG path such as `/vlans/vlan[id=10]` or `/x:ROOT/x:vlans/x:vlan[x:id='10']` into steps.

    Prefixes are dropped, and so are leading `rpc`, `edit-config` and `config` steps and the schema's `root`.
    """
    steps = tuple(PathStep(name, tuple(_KEY_VALUE.findall(keys))) for name, keys in _STEP.findall(path))
    start = next((index for index, step in enumerate(steps) if step.name not in _REQUEST_STEPS), 0)
    if root == "config":  # the schema has several roots
        return steps[start:]
    if steps and steps[start].name == root:
        return steps[start + 1 :]
    return steps


@dataclass(slots=True, eq=False, repr=False)
class EditNode:
    """One node of an edit to a device's configuration, with the edits of its children.

    A node that exists on the device is addressed by the device's spelling of its keys.

    Attributes:
        desired: None if Git does not mention the node.
        observed: None for a creation.
        displaced: observed siblings in another case of a choice, which the device drops when this node is created.
        move_last: the entry moves to the end of its list.
    """

    operation: Literal["merge", "replace", "remove"]
    desired: ConfigNode | None
    observed: ConfigNode | None
    children: list[EditNode] = field(default_factory=list)
    displaced: tuple[ConfigNode, ...] = ()
    move_last: bool = False

    @property
    def node(self) -> ConfigNode:
        node = self.observed or self.desired
        assert node is not None
        return node

    def build_result(self) -> ConfigNode:
        """Return the node as the device should have it after this edit, with the children that a merge keeps."""
        is_sent_whole = self.observed is None or self.operation == "replace" or self.observed.schema.kind == "leaf"
        if self.desired is not None and is_sent_whole:
            return self.desired

        children = dict(self.node.children)
        unmapped = dict(self.node.unmapped or {})
        for child in self.children:
            node_id = child.node.node_id
            if isinstance(child.node, UnmappedNode) and child.observed is None:
                unmapped[node_id[0]] = child.node.elements
                continue

            for node in child.displaced:
                del children[node.node_id]
            if child.operation == "remove":
                del children[node_id]
                continue
            if child.move_last:
                del children[node_id]

            # A device does not show an empty container.
            result = child.build_result()
            if result.schema.kind == "container" and not result.children and not result.unmapped:
                children.pop(node_id, None)
            else:
                children[node_id] = result
        return replace(self.node, children=children, unmapped=unmapped or None)


class EditStages:
    """Splits an edit into the requests that a device needs. This class sends it as one; a driver may subclass it."""

    def __init__(self, edit: EditNode) -> None:
        self._edit = edit

    @property
    def is_last(self) -> bool:
        return True

    @property
    def needs_sync(self) -> bool:
        """True if the device may drop a part of the edit, while its datastore shows it until the next device sync."""
        return False

    @property
    def is_undone_in_stages(self) -> bool:
        """True if the device cannot take the edit back at once, so its own rollback is only the last resort."""
        return False

    def list_temporary(self) -> list[tuple[ConfigNode, ...]]:
        """Return the paths of the entries that one stage adds and a later one removes."""
        return []

    def build(self) -> EditNode:
        """Return the edit of the current stage."""
        return self._edit

    def advance(self) -> None:
        """Go on to the next stage of the edit. This class has only one stage, so it does nothing."""

    def postpone(self, commands: Iterable[str]) -> bool:
        """Move the commands that the device refused to a later stage, and return True if that may help.

        This class has only one stage, so it returns False.
        """
        return False


@dataclass(frozen=True, eq=False, repr=False)
class ConfigPlan:
    """The changes that turn the observed configuration into the desired one.

    Attributes:
        declared: the data, and the originals that are to be restored.
        desired: the same, with the device's own forms in place of what it has rewritten.
        ownership: what is owned once the edit is applied; pass the plan to `settle_ownership` to get the record.
        pending_ownership: the record to store before the edit is sent. It is right whether or not the edit is applied.
        owned_entries: list entries that were owned before this plan.
        removed_entries: those of them that the plan removes or empties.
        retained: paths of entries that have left the data but stay, because they hold configuration that is not ours.
        rewritten: declared values that the device keeps in another form.
        unverified: declared values, and removals, that were sent and that the device does not show.
        missing_secrets: pointers of the secrets that are to stay as they are, and that the device lacks. Such a plan
            is for display only.
        losses: what keeps the plan from being written, as `partial.losses.guard_plan` found it.
        foreign, held, lists: the foreign entries that it removes and those that it leaves, and the record of each
            list after the write, as `lists.foreign.plan_foreign_entries` found them.
        foreign_names: those of `foreign` for people, such as `GUEST 5`.
        added_by_hand: the paths of those of `foreign` whose list has been equal to Git.
    """

    changes: tuple[Change, ...]
    edit: EditNode
    declared: DesiredConfig
    desired: DesiredConfig
    ownership: Ownership
    pending_ownership: Ownership
    previous_ownership: Ownership
    owned_entries: int
    removed_entries: int
    retained: tuple[str, ...]
    rewritten: tuple[Change, ...]
    unverified: tuple[Change, ...]
    missing_secrets: tuple[str, ...] = ()
    losses: tuple[WordLoss, ...] = ()
    foreign: tuple[NodePath, ...] = ()
    foreign_names: tuple[str, ...] = ()
    added_by_hand: tuple[tuple[NodeId, ...], ...] = ()
    held: tuple[HeldEntry, ...] = ()
    lists: Mapping[str, ListRecord] = field(default_factory=dict)

    @property
    def observed(self) -> ConfigNode:
        return self.edit.node

    @property
    def is_mass_removal(self) -> bool:
        return is_mass_removal(self.removed_entries, owned=self.owned_entries)

    @cached_property
    def digest(self) -> str:
        """A SHA-256 of the plan's changes, regardless of their order, that identifies exactly this set of changes."""
        return digest_changes(self.changes, self.losses)


def digest_changes(changes: Iterable[Change], losses: Iterable[WordLoss] = ()) -> str:
    """Return the digest of a plan with these changes."""
    rows = sorted(
        (change.steps, change.operation, change.desired, change.observed, change.fingerprint) for change in changes
    )

    # A word that appears between the comparison and the write makes it another plan.
    for loss in losses:
        rows.append(((loss.path,), "remove", "", loss.words, ""))
    return f"sha256:{hashlib.sha256(msgspec.json.encode(rows)).hexdigest()}"


def is_mass_removal(removed: int, *, owned: int) -> bool:
    """Return True if removing this many of the owned entries needs a consent."""
    return removed > max(MASS_REMOVAL_ENTRIES, owned * MASS_REMOVAL_SHARE)
