"""Edit YAML in place, changing only the affected lines and preserving every other byte.

There is no fallback: if an edit could affect anything else, it is rejected and the user must make the change manually.
After each edit, the old and new text are parsed and compared to confirm that only the intended field differs.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Literal, TypeAlias

from gitops_ctl.core.canonical import canonical_json
from gitops_ctl.core.json_value import JsonValue
from gitops_ctl.documents.edit.edits import EditPlan, add, remove, remove_item, replace
from gitops_ctl.documents.edit.embedded import YamlLevel, open_level
from gitops_ctl.documents.edit.errors import SpliceRefused
from gitops_ctl.documents.edit.lines import read_text
from gitops_ctl.documents.edit.nodes import Shape, YamlNode, get_shape, get_shape_with
from gitops_ctl.documents.edit.values import ABSENT, Absent, MaybeValue, NodeReader, is_equivalent
from gitops_ctl.documents.pointer import parse_pointer

__all__ = [
    "ABSENT",
    "Absent",
    "EmbeddedLocation",
    "MaybeValue",
    "SpliceRefused",
    "SpliceResult",
    "YamlEdit",
    "YamlReader",
    "is_equivalent",
    "read_documents",
    "read_value",
    "splice",
    "splice_with_notes",
]

_Address: TypeAlias = tuple[tuple[int, tuple[str, ...]], ...]
"""The document index and path at each level of embedding, starting with the file."""


@dataclass(frozen=True, slots=True)
class EmbeddedLocation:
    """A location in YAML that is embedded in a literal block scalar."""

    document: int
    pointer: str


@dataclass(frozen=True, slots=True)
class YamlEdit:
    """A change to one field.

    Attributes:
        document: 0-based document index, counting empty documents.
        pointer: JSON pointer in that document. For a new list item, the last segment is its index or `-`.
        op: `add` a missing field, `replace` a scalar, `remove` a field and any parents that it leaves empty, or
            `remove-item` of a list.
        before: the expected current value; ABSENT skips the check.
        after: the new value. `add` also accepts mappings and lists.
        inner: for embedded YAML, the locations within the scalar at `pointer`, outermost first.
    """

    document: int
    pointer: str
    op: Literal["add", "replace", "remove", "remove-item"]
    before: MaybeValue = ABSENT
    after: MaybeValue = ABSENT
    inner: tuple[EmbeddedLocation, ...] = ()

    @property
    def removes(self) -> bool:
        return self.op in ("remove", "remove-item")


@dataclass(frozen=True, slots=True)
class SpliceResult:
    """The edited text. `notes` point out remaining comments that a reviewer should check."""

    text: bytes
    notes: tuple[str, ...] = ()


def splice(text: bytes, edits: Sequence[YamlEdit]) -> bytes:
    """Apply the edits in order and return the new text. An edit that is already in effect is a no-op.

    Raises:
        SpliceRefused: an edit is not possible; none is applied.
    """
    return splice_with_notes(text, edits).text


def splice_with_notes(text: bytes, edits: Sequence[YamlEdit]) -> SpliceResult:
    """Apply the edits to a YAML text as `splice` does, and return it with notes about comments to review.

    Raises:
        SpliceRefused: as for `splice`.
    """
    editor = _Editor(open_level(read_text(text)))
    for group in _group_edits(edits):
        editor.apply(group)
    return SpliceResult(editor.file.text.encode(), tuple(dict.fromkeys(editor.notes)))


class YamlReader:
    """A YAML text that is parsed once for repeated lookups."""

    def __init__(self, text: bytes) -> None:
        """Parse the text.

        Raises:
            SpliceRefused: the text cannot be parsed.
        """
        self._level = open_level(read_text(text), read_only=True)

    def read_documents(self, *, keeps_spelling: bool = False) -> tuple[JsonValue, ...]:
        """Return the values of all documents, in order. An empty document is None.

        With `keeps_spelling`, a number that would be written back differently, such as `0101`, is read as text.
        """
        return tuple(NodeReader(root, keeps_spelling=keeps_spelling).get_value(root) for root in self._level.roots)

    def get_value(self, document: int, pointer: str, inner: Sequence[EmbeddedLocation] = ()) -> MaybeValue:
        """Return the value at a JSON pointer in the 0-based `document`, following aliases and merge keys, or ABSENT.

        `inner` continues into YAML that is embedded in the string at that pointer.

        Raises:
            SpliceRefused: an enclosing location is not a literal block.
        """
        level = self._level
        address = _build_address(document, pointer, inner)
        for outer_document, steps in address[:-1]:
            if isinstance(_read(level, outer_document, steps), Absent):
                return ABSENT
            level = level.open_embedded(outer_document, steps)
        return _read(level, *address[-1])

    def get_line(self, document: int, pointer: str, inner: Sequence[EmbeddedLocation] = ()) -> int:
        """Return the 1-based line on which the value at a JSON pointer starts.

        Return 0 if it is missing, or if the path leads through an alias, a merge key or an anchor that is in use.
        """
        try:
            address = _build_address(document, pointer, inner)
            level = _descend(self._level, address)[-1]
            nodes = level.resolve_path(*address[-1])
        except SpliceRefused:
            return 0
        return nodes[-1].start.line + 1 + level.line_offset if len(nodes) > len(address[-1][1]) else 0


def read_value(text: bytes, *, document: int, pointer: str, inner: Sequence[EmbeddedLocation] = ()) -> MaybeValue:
    """Parse a YAML text, and return the value at a JSON pointer in its 0-based `document`, or ABSENT.

    `inner` continues into YAML that is embedded in the string at that pointer.

    Raises:
        SpliceRefused: the text cannot be parsed, or an enclosing location is not a literal block.
    """
    return YamlReader(text).get_value(document, pointer, inner)


def read_documents(text: bytes) -> tuple[JsonValue, ...]:
    """Parse a YAML text, and return the values of all its documents in order. An empty document is None.

    Raises:
        SpliceRefused: the text cannot be parsed.
    """
    return YamlReader(text).read_documents()


def _read(level: YamlLevel, document: int, steps: tuple[str, ...]) -> MaybeValue:
    if not 0 <= document < len(level.roots):
        return ABSENT
    reader = NodeReader(level.roots[document])
    node: YamlNode | None = level.roots[document]
    for step in steps:
        node = reader.get_child(node, step) if node is not None else None
    return ABSENT if node is None else reader.get_value(node)


@dataclass(frozen=True, slots=True)
class _PlannedEdit:
    """An edit and the line changes that implement it."""

    edit: YamlEdit
    step: EditPlan


@dataclass(slots=True)
class _Editor:
    """Applies groups of edits to a file."""

    file: YamlLevel
    notes: list[str] = field(default_factory=list)
    _added: dict[_Address, list[str]] = field(default_factory=dict)

    def apply(self, edits: Sequence[YamlEdit]) -> None:
        """Apply a group of independent edits to `file`, and verify that nothing else changed.

        They must be in the same document, at the same level of embedded YAML. Edits that touch the same lines are
        applied one by one.
        """
        address = _get_address(edits[0])
        levels = _descend(self.file, address)
        planned = [_PlannedEdit(edit, self._plan_edit(levels[-1], edit, _get_address(edit))) for edit in edits]
        planned = [item for item in planned if item.step.changes]
        if len(planned) > 1 and _has_overlap(planned):
            for edit in edits:
                self.apply((edit,))
        elif planned:
            self._apply_planned(levels, planned, address)

    def _apply_planned(self, levels: tuple[YamlLevel, ...], planned: Sequence[_PlannedEdit], address: _Address) -> None:
        changes = tuple(change for item in planned for change in item.step.changes)
        for level in reversed(levels[1:]):
            changes = level.lift_changes(changes)
        changed = open_level(self.file.text.apply_changes(changes))
        _require_only_changes(levels, _descend(changed, address), address=address, planned=planned)
        self.file = changed
        for item in planned:
            self.notes += item.step.notes
            document, steps = _get_address(item.edit)[-1]
            if item.edit.op == "add":
                self._added.setdefault((*address[:-1], (document, steps[:-1])), []).append(steps[-1])

    def _plan_edit(self, level: YamlLevel, edit: YamlEdit, address: _Address) -> EditPlan:
        document, steps = address[-1]
        current = _read(level, document, steps)
        if edit.removes:
            if isinstance(current, Absent):
                return EditPlan((), steps)
            _require_before(edit, current)
            return (remove if edit.op == "remove" else remove_item)(level, document, steps)
        if isinstance(edit.after, Absent):
            raise SpliceRefused("PathInvalid", "the edit has no new value")
        if is_equivalent(current, edit.after):
            return EditPlan((), steps)
        if edit.op == "add":
            added = self._added.get((*address[:-1], (document, steps[:-1])), ())
            return add(level, document, steps, edit.after, added=added)
        step = replace(level, document, steps, edit.after)
        _require_before(edit, current)
        return step


def _require_before(edit: YamlEdit, current: MaybeValue) -> None:
    if not isinstance(edit.before, Absent) and not is_equivalent(current, edit.before):
        raise SpliceRefused("FromMismatch", f"{edit.pointer} no longer has the expected value")


def _get_address(edit: YamlEdit) -> _Address:
    return _build_address(edit.document, edit.pointer, edit.inner)


def _build_address(document: int, pointer: str, inner: Sequence[EmbeddedLocation]) -> _Address:
    positions = [(document, pointer), *((item.document, item.pointer) for item in inner)]
    for _, path in positions:
        if path and not path.startswith("/"):
            raise SpliceRefused("PathInvalid", "a JSON pointer must begin with a slash")
    return tuple((number, parse_pointer(path)) for number, path in positions)


def _descend(level: YamlLevel, address: _Address) -> tuple[YamlLevel, ...]:
    levels = [level]
    for document, steps in address[:-1]:
        levels.append(levels[-1].open_embedded(document, steps))
    return tuple(levels)


_EMBEDDED_TEXT: Shape = ("the text inside",)


def _require_only_changes(
    old: Sequence[YamlLevel], new: Sequence[YamlLevel], *, address: _Address, planned: Sequence[_PlannedEdit]
) -> None:
    """Raise SpliceRefused unless the old and new YAML differ only in the edited fields, which have their new values.

    `old` and `new` have the file, followed by each embedded text on the way to `address`.
    """
    for before, after, (document, steps) in zip(old[:-1], new[:-1], address[:-1], strict=True):
        _require_same_others(before, after, document)
        masked = (_override_shape(level.roots[document], {steps: _EMBEDDED_TEXT}) for level in (before, after))
        if next(masked) != next(masked):
            raise _other_change_error()
    document = address[-1][0]
    _require_same_others(old[-1], new[-1], document)
    old_overrides: dict[tuple[str, ...], Shape | None] = {}
    new_overrides: dict[tuple[str, ...], Shape | None] = {}
    for item in planned:
        if item.edit.op == "add":
            new_overrides[item.step.path] = None
        elif item.edit.removes:
            old_overrides[item.step.path] = None
        else:
            old_overrides[item.step.path] = get_shape(new[-1].resolve_path(document, item.step.path)[-1])
    if _override_shape(old[-1].roots[document], old_overrides) != _override_shape(
        new[-1].roots[document], new_overrides
    ):
        raise _other_change_error()
    if not all(_has_expected_value(new[-1], document, item) for item in planned if not item.edit.removes):
        raise _other_change_error()


def _require_same_others(before: YamlLevel, after: YamlLevel, document: int) -> None:
    others = [
        [get_shape(root) for index, root in enumerate(level.roots) if index != document] for level in (before, after)
    ]
    if others[0] != others[1] or len(before.roots) != len(after.roots):
        raise _other_change_error()


def _has_expected_value(level: YamlLevel, document: int, planned: _PlannedEdit) -> bool:
    """Return True if the edited field has the value that the edit asked for.

    An added field must have exactly that value. A replaced one may keep the old value's quoting.
    """
    current = _read(level, document, planned.step.path)
    desired = planned.edit.after
    if isinstance(current, Absent) or isinstance(desired, Absent):
        return False
    if planned.edit.op == "add":
        return canonical_json(current) == canonical_json(desired)
    return is_equivalent(current, desired)


def _override_shape(root: YamlNode, others: Mapping[tuple[str, ...], Shape | None]) -> Shape | None:
    return others[()] if () in others else get_shape_with(root, others)


def _group_edits(edits: Sequence[YamlEdit]) -> Iterator[Sequence[YamlEdit]]:
    """Group consecutive independent edits, so that the text is parsed once per group."""
    group: list[YamlEdit] = []
    for edit in edits:
        if group and not all(_are_independent(edit, other) for other in group):
            yield group
            group = []
        group.append(edit)
    if group:
        yield group


def _are_independent(one: YamlEdit, other: YamlEdit) -> bool:
    """Return True if two YAML edits can be planned on the same parse of a text.

    They must be in the same document, and neither path may contain the other. Removals and new list items never are.
    """
    first_address = _get_address(one)
    second_address = _get_address(other)
    if (
        one.removes
        or other.removes
        or first_address[:-1] != second_address[:-1]
        or first_address[-1][0] != second_address[-1][0]
    ):
        return False
    paths = (first_address[-1][1], second_address[-1][1])
    if any(
        edit.op == "add" and path and (path[-1].isdecimal() or path[-1] == "-")
        for edit, path in zip((one, other), paths, strict=True)
    ):
        return False
    shorter = min(map(len, paths))
    return paths[0][:shorter] != paths[1][:shorter]


def _has_overlap(planned: Sequence[_PlannedEdit]) -> bool:
    """Return True if two edits change the same line, or add to different mappings at the same line."""
    lines: list[int] = []
    parents: dict[int, tuple[str, ...]] = {}
    for item in planned:
        for change in item.step.changes:
            lines += range(change.first, change.last)
            if (
                change.first == change.last
                and parents.setdefault(change.first, item.step.path[:-1]) != item.step.path[:-1]
            ):
                return True
    return len(set(lines)) != len(lines)


def _other_change_error() -> SpliceRefused:
    return SpliceRefused("OtherChange", "the edit would change more than the intended field")
