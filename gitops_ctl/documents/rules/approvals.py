"""Defines the approval blocks of each kind, such as `spec.approval`, and validates the values that approvers supply.

Approver names and times are not included; they are filled in from the signed commit. The blocks are registered here as
plain data, so that they are available without importing the controllers.
"""

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from gitops_ctl.core.ids import GroupKind
from gitops_ctl.core.json_value import JsonValue
from gitops_ctl.core.timestamps import from_rfc3339

_HASH: Final = re.compile(r"sha256:[0-9a-f]{64}")
_TIME: Final = re.compile(r"[0-9-]{10}T[0-9:]{8}(?:\.[0-9]{1,6})?(?:Z|[+-][0-9:]{5})")


@dataclass(frozen=True, slots=True)
class ApprovalField:
    """A string field of an approval block.

    Attributes:
        format: `hash` (`sha256:` and 64 hex digits), `time` (RFC 3339) or `text`.
        max_length: maximum number of characters for `text`.
        choices: the allowed values; empty allows any.
    """

    name: str
    format: str = "text"
    max_length: int = 253
    choices: tuple[str, ...] = ()

    def validate(self, value: str) -> str:
        """Return an error message for an invalid value, or an empty string."""
        if self.format == "hash":
            return "" if _HASH.fullmatch(value) else f"{self.name} must be sha256: and 64 hex digits"
        if self.format == "time":
            return "" if _is_time(value) else f"{self.name} must be a time such as 2026-12-01T08:00:00Z"
        if self.choices:
            return "" if value in self.choices else f"{self.name} must be {' or '.join(self.choices)}"
        fits = 0 < len(value) <= self.max_length and value.isprintable()
        return "" if fits else f"{self.name} must be text of 1 to {self.max_length} characters"


@dataclass(frozen=True, slots=True)
class ApprovalList:
    """A list field of an approval block. On the command line, the fields of an entry are separated by slashes.

    Attributes:
        minimum, maximum: bounds on the number of entries.
    """

    name: str
    fields: tuple[ApprovalField, ...]
    minimum: int
    maximum: int

    @property
    def syntax(self) -> str:
        """The command-line syntax of one entry."""
        return "/".join(field.name for field in self.fields)

    def parse(self, values: Sequence[str]) -> tuple[tuple[dict[str, JsonValue], ...], str]:
        """Parse slash-separated values into entries, and return them with an error message, empty if they are valid.

        The number of entries must be within the bounds, and no two may have the same first field.
        """
        if not self.minimum <= len(values) <= self.maximum:
            return (), f"{self.name} takes {self.minimum} to {self.maximum} entries"
        entries: list[dict[str, JsonValue]] = []
        for value in values:
            parts = value.split("/")
            if len(parts) != len(self.fields):
                return (), f"{self.name} must be written as {self.syntax}"
            for field, part in zip(self.fields, parts, strict=True):
                if error := field.validate(part):
                    return (), f"{self.name}: {error}"
            entries.append({field.name: part for field, part in zip(self.fields, parts, strict=True)})
        keys = {entry[self.fields[0].name] for entry in entries}
        return tuple(entries), "" if len(keys) == len(
            entries
        ) else f"{self.name} lists the same {self.fields[0].name} twice"


@dataclass(frozen=True, slots=True)
class ApprovalBlock:
    """Defines a part of an object's spec that records an approval, such as `spec.approval`.

    Attributes:
        verb: the trust policy verb that is required to change it.
        pointer: its JSON pointer in the object.
        fields: string fields, each required exactly once.
        entries: its list field, if any.
        ordered: the names of two time fields that must be in ascending order, if any.
    """

    verb: str
    pointer: str
    fields: tuple[ApprovalField, ...]
    entries: ApprovalList | None = None
    ordered: tuple[str, ...] = ()

    @property
    def name(self) -> str:
        """The last segment of the pointer, which users pass to select the block."""
        return self.pointer.rpartition("/")[2]

    def build(self, values: Mapping[str, Sequence[str]]) -> tuple[dict[str, JsonValue], str]:
        """Return the block built from user-supplied values and an error message, empty if they are valid."""
        lists = (self.entries,) if self.entries is not None else ()
        names = [*(field.name for field in self.fields), *(entry_list.name for entry_list in lists)]
        optional = {entry_list.name for entry_list in lists if entry_list.minimum == 0}
        if set(values) - set(names) or set(names) - set(values) - optional:
            shown = [
                *names[: len(self.fields)],
                *(f"{entry_list.name} ({entry_list.syntax}, repeated)" for entry_list in lists),
            ]
            return {}, f"the block {self.pointer} takes {', '.join(shown)}"
        block: dict[str, JsonValue] = {}
        for field in self.fields:
            if len(values[field.name]) != 1:
                return {}, f"{field.name} must be given exactly once"
            (value,) = values[field.name]
            if error := field.validate(value):
                return {}, error
            block[field.name] = value
        for entry_list in lists:
            entries, error = entry_list.parse(values.get(entry_list.name, ()))
            if error:
                return {}, error
            block[entry_list.name] = list(entries)
        return block, self._check_order(values)

    def _check_order(self, values: Mapping[str, Sequence[str]]) -> str:
        times = [from_rfc3339(values[name][0]) for name in self.ordered]
        return f"{self.ordered[0]} must be before {self.ordered[1]}" if times and times[0] >= times[1] else ""


def _is_time(value: str) -> bool:
    if not _TIME.fullmatch(value):
        return False
    try:
        from_rfc3339(value)
    except ValueError:
        return False
    return True


def get_approvals(group_kind: GroupKind) -> dict[str, ApprovalBlock]:
    """Return the approval blocks of a kind, by name."""
    return {block.name: block for block in _BLOCKS.get(group_kind, ())}


_ROLLOUT: Final = GroupKind("ops.cisco.vk", "IOSXESoftwareRollout")
_PLAN: Final = ApprovalField("planHash", "hash")
_REASON: Final = ApprovalField("reason", max_length=256)
_RECEIPT: Final = (
    ApprovalField("deviceUID", max_length=128),
    ApprovalField("upgradeUID", max_length=128),
    ApprovalField("receiptHash", "hash"),
)
_RECEIPTS: Final = ApprovalList("receipts", _RECEIPT, 1, 500)
_CLAIMS: Final = ApprovalList("claims", (ApprovalField("stage"), ApprovalField("claimedAt", "time")), 0, 6)
_OUTCOME: Final = ApprovalField("outcome", choices=("DeviceRetired", "OutcomeVerifiedByHand"))
_WINDOW: Final = ("notBefore", "notAfter")

_BLOCKS: Final[dict[GroupKind, tuple[ApprovalBlock, ...]]] = {
    _ROLLOUT: (
        ApprovalBlock("approve", "/spec/approval", (_PLAN,)),
        ApprovalBlock(
            "activate",
            "/spec/activationApproval",
            (_PLAN, *(ApprovalField(name, "time") for name in _WINDOW)),
            _RECEIPTS,
            _WINDOW,
        ),
        ApprovalBlock("recover", "/spec/preparationInvalidation", (_PLAN, _REASON), _RECEIPTS),
        ApprovalBlock(
            "recover", "/spec/recovery", (ApprovalField("leafUID", max_length=128), _OUTCOME, _REASON), _CLAIMS
        ),
    ),
}
"""The approval blocks of each kind."""
