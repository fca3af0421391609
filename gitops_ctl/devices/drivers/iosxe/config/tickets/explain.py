"""Reads a text of IOS commands as a ticket on empty data, and gives an answer for each line."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Final

from gitops_ctl.devices.drivers.iosxe.config.lookup.data import PlacedLine, build_data, check_data, format_commands
from gitops_ctl.devices.drivers.iosxe.config.lookup.misses import describe_miss, show_keywords
from gitops_ctl.devices.drivers.iosxe.config.lookup.model import CommandLookup, CommandPlace, LineAnswer, LookupResult
from gitops_ctl.devices.drivers.iosxe.config.lookup.pasted import TypedLine, split_commands
from gitops_ctl.devices.drivers.iosxe.config.lookup.readings import Reading
from gitops_ctl.devices.drivers.iosxe.config.profile import TABLES
from gitops_ctl.devices.drivers.iosxe.config.tickets.ledger import Step, find_nearest_step, list_origins
from gitops_ctl.devices.drivers.iosxe.config.tickets.secret_names import SecretNames
from gitops_ctl.devices.drivers.iosxe.config.tickets.walk import WalkResult, walk_commands
from gitops_ctl.devices.yang.data.leaves import walk_leaves
from gitops_ctl.devices.yang.data.tree import DataKey, build_data_tree
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.tables.diagnostics import MappingDiagnostic
from gitops_ctl.documents.nac.secrets import build_env_marker, find_secret_key

_MADE_UP: Final = "The sequence numbers are made up. In an existing list, choose free ones."


def look_up_commands(text: str, *, guesses_parents: bool = True, profile: DeviceProfile | None = None) -> CommandLookup:
    """Return the data for one IOS command or a block of them, and a result for each line.

    With `guesses_parents`, a line without its parent gets the likeliest one. `profile` is that of the device.

    Raises:
        Refused: the text is too large.
    """
    walk, secrets, warnings = _walk_valid_lines(split_commands(text), profile, guesses_parents=guesses_parents)
    commands = tuple(format_commands(walk.configuration))
    asked = {text for step in walk.steps for text in (*step.parents, *step.commands)}
    further = [text for text in map(str.strip, commands) if text not in asked and not text.startswith("exit")]
    notes = [
        *_list_notes(walk.steps),
        *(f"This data also sets `{text}`." for text in further),
        *(f"{item.message}; {item.hint}" for item in warnings),
    ]
    return replace(_build_lookup(walk, secrets), commands=commands, notes=tuple(dict.fromkeys(notes)))


def look_up_lines(lines: Sequence[TypedLine], *, profile: DeviceProfile | None = None) -> CommandLookup:
    """Return the data for the commands of a whole configuration, and their results, without `commands` and `notes`."""
    walk, secrets, _warnings = _walk_valid_lines(lines, profile, guesses_parents=False)
    return _build_lookup(walk, secrets)


def _build_lookup(walk: WalkResult, secrets: SecretNames) -> CommandLookup:
    parents = {step.parents[:depth] for step in walk.steps if step.changed for depth in range(len(step.parents) + 1)}
    answers = [_build_answer(step, secrets, parents) for step in walk.steps]
    keys = (find_secret_key(str(leaf.value)) for leaf in walk_leaves(walk.configuration))
    return CommandLookup(
        # A line in a range that has no data is named once.
        lines=tuple(answer for answer, before in zip(answers, [None, *answers], strict=False) if answer != before),
        configuration=walk.configuration,
        commands=(),
        secrets=tuple(dict.fromkeys(filter(None, keys))),
        notes=(),
        origins=tuple(list_origins(walk.steps)),
        headers=tuple(_list_headers(walk.steps)),
        open_modes=walk.open_modes,
    )


def _walk_valid_lines(
    lines: Sequence[TypedLine], profile: DeviceProfile | None, *, guesses_parents: bool
) -> tuple[WalkResult, SecretNames, list[MappingDiagnostic]]:
    """Apply the lines, without those whose data `check` would refuse. Also return the warnings of `check`.

    Only the whole text tells that, since a later line may give what an earlier one needs. The entries of
    long lists are checked only as a part of the whole, unless that casts doubt on them.
    """
    refused: dict[int, str] = {}
    trusted = {line.number for line in lines}
    while True:
        secrets = SecretNames(())
        walk = walk_commands(
            {}, lines, secrets, profile=profile, guesses_parents=guesses_parents, refused=refused, trusted=trusted
        )
        found = check_data(walk.configuration)
        errors = [item for item in found if item.severity == "error"]
        tree = build_data_tree(TABLES, walk.configuration if errors else {})
        keys = [tree.find_by_pointer(error.pointer).key for error in errors]
        if doubted := _find_doubted_lines(walk, keys):
            trusted -= doubted
            continue

        # A line that is not valid alone is the likelier cause.
        suspects = [step for step in walk.steps if step.changed and step.search and not step.search.variants]
        before = len(refused)
        for error, key in zip(errors, keys, strict=True):
            near = [step for step in suspects if _find_owner(step.changed[0]) == _find_owner(key)]
            if step := find_nearest_step(near or walk.steps, key):
                alone = step.search.rejected if step.search and near else ()
                refused.setdefault(
                    step.line.number, alone[0] if alone else f"{error.message}; {error.hint}".rstrip("; ")
                )
        if len(refused) == before:
            return walk, secrets, found


def _find_doubted_lines(walk: WalkResult, wrong: Sequence[DataKey]) -> set[int]:
    """Return the numbers of the copied lines that the whole data does not confirm. `wrong` has the keys of its errors."""
    exact = set(wrong)
    around = {key[:length] for key in wrong for length in range(1, len(key) + 1)}

    def is_confirmed(step: Step) -> bool:
        if not (walk.is_exact and step.changed) or step.problem or step.taken_back:
            return False
        mapping = step.changed[-1][:-1]
        return mapping not in around and not any(mapping[:length] in exact for length in range(len(mapping)))

    return {step.line.number for step in walk.steps if step.is_copy and not is_confirmed(step)}


def _find_owner(key: DataKey) -> DataKey:
    """Return the interface or the ACL that a key belongs to, or else its section. A line of one port is no cause in another."""
    return key[:2] if key and key[0].text in ("interfaces", "access_lists") else key[:1]


def _list_headers(steps: Sequence[Step]) -> Iterator[str]:
    for step in steps:
        if step.search and step.search.candidates and not step.parents:
            yield step.search.candidates[0].line[-1]


def _list_notes(steps: Sequence[Step]) -> Iterator[str]:
    for step in steps:
        if step.changed and step.has_made_up_number:
            yield _MADE_UP
        if not step.is_skipped:
            yield from (f"Line {step.line.number}: {note}." for note in step.notes)


def _build_answer(step: Step, secrets: SecretNames, parents: set[PlacedLine]) -> LineAnswer:
    search = step.search
    readings = search.candidates if search else []
    # A reading that is not valid alone counts only if it was applied.
    if search and readings and (search.variants or step.commands) and not step.result:
        return _describe_setting(step, readings[0], secrets, parents)

    command = show_keywords(step.line.text)
    if step.is_skipped:
        return LineAnswer(step.line.number, LookupResult.NO_KEY, command, step.notes[0], is_default=step.is_default)
    if step.result or search is None:
        command = readings[0].line[-1] if readings else command
        return LineAnswer(step.line.number, step.result or LookupResult.INVALID, command, step.problem)

    answer = describe_miss(replace(step.line, text=step.spelling), search)
    if not step.problem and not search.has_match:
        return LineAnswer(step.line.number, LookupResult.REMOVE_KEY, command, "remove all that it names from the data")
    return answer if search.has_match else replace(answer, message=step.problem)


def _describe_setting(step: Step, reading: Reading, secrets: SecretNames, parents: set[PlacedLine]) -> LineAnswer:
    number = step.line.number
    if step.problem:
        return LineAnswer(number, LookupResult.INVALID, reading.line[-1], step.problem)
    if step.taken_back:
        verb = "removes" if step.taken_back.text.lower().startswith(("no ", "def")) else "replaces"
        return LineAnswer(number, LookupResult.REPLACED, reading.line[-1], f"line {step.taken_back.number} {verb} it")
    if "$within" in reading.form.rule and reading.line not in parents:
        message = f"it only enters a mode; the keys of the lines below it are in {reading.key}"
        return LineAnswer(number, LookupResult.PARENT_ONLY, reading.line[-1], message)

    examples = step.guesses[0].examples if step.guesses else ()
    own = replace(step.reading or reading, examples=examples)
    places = tuple(_build_place(item, number, secrets) for item in (own, *step.guesses[1:]))
    return LineAnswer(number, LookupResult.FOUND, own.line[-1], places=places)


def _build_place(reading: Reading, number: int, secrets: SecretNames) -> CommandPlace:
    references = {path: (str(build_env_marker(secrets.choose(number, reading, path))),) for path in reading.secrets}
    configuration = build_data({**reading.values, **references, **reading.assumed})
    examples = tuple(".".join(path) for path in reading.examples)
    return CommandPlace(reading.line[:-1], reading.line[-1], reading.key, configuration, examples)
