"""Finds the data for one line. It keeps only data that `check` accepts and that renders back to the line."""

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cache, lru_cache
from typing import Final

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.drivers.iosxe.config.commands import CommandPlaceholder
from gitops_ctl.devices.drivers.iosxe.config.lookup.data import (
    KeyValues,
    PlacedLine,
    build_data,
    find_error,
    find_key_shape,
    find_secret_error,
    find_value_error,
    list_entry_keys,
    names_entry,
    render_lines,
)
from gitops_ctl.devices.drivers.iosxe.config.lookup.forms import CommandForm, KeyPath, PlacedTemplate, list_forms
from gitops_ctl.devices.drivers.iosxe.config.lookup.matching import (
    LineMatch,
    MatchStop,
    TemplateMatcher,
    accepts_value,
    list_choices,
)
from gitops_ctl.devices.drivers.iosxe.config.lookup.options import is_valid_combination
from gitops_ctl.devices.drivers.iosxe.config.lookup.pasted import MAX_LINE_LENGTH, REMOVED_REST
from gitops_ctl.devices.drivers.iosxe.config.lookup.spellings import list_numbered, modernize
from gitops_ctl.devices.drivers.iosxe.config.lookup.stand_ins import fill_values, replace_values

_EXAMPLES: Final = {
    ("ethernets", "type"): "GigabitEthernet",
    ("ethernets", "id"): "1/0/1",
    ("vtys", "number_from"): "0",
    ("vtys", "number_to"): "4",
    ("entries", "operation"): "permit",
    ("bgp", "as_number"): "65000",
}
_USUAL_PLACES: Final = (
    r"interfaces\.vlans\.(?:ipv[46]\.(?:address|helper|secondary|link_local)|hsrp|vrrp)",
    r"interfaces\.ethernets",
    r"interfaces|vlan|line\.vtys|access_lists\.(?:standard|extended)",
    r"line|routing\.ospf_|dhcp_pools",
    r"",
)
"""Where a line without its parent most likely belongs, in that order."""
_PORT: Final = re.compile(r"(interface [A-Za-z]*(?:Ethernet|GigE))([1-9][0-9]?(?:/(?:0|[1-9][0-9]?)){1,2})")
_PORT_ID: Final = ("interfaces", "ethernets", "id")
_ANY_PORT: Final = "1/0/1"


@dataclass(frozen=True, slots=True, eq=False)
class Reading:
    """The data for a command in one place.

    Attributes:
        line: the command, written in full, after its parent lines.
        assumed: values that the line does not give, and without which it has no effect.
        examples: the keys of `values` that are made up, because a parent line was not given.
        secrets: the words that `values` has redacted.
        original, filled: for a copy, the reading of the line with stand-ins, and the value for each of those.
    """

    form: CommandForm
    line: PlacedLine
    values: KeyValues
    assumed: KeyValues
    examples: tuple[KeyPath, ...]
    secrets: KeyValues = field(repr=False)
    original: Reading | None = None
    filled: Mapping[str, str] = field(default_factory=dict)

    @property
    def key(self) -> str:
        return ".".join(self.form.line.path)

    def build_assumed_data(self) -> JsonObject:
        return build_data({**self.values, **self.assumed})


@dataclass(frozen=True, slots=True)
class Removal:
    """A `no` form, and a key that sets its command.

    Attributes:
        command: what follows `no`, written in full.
        values: those of the line and of its parent lines.
        is_head: the line has only the words that name the setting, as `no description` has.
    """

    form: CommandForm
    command: str
    values: KeyValues
    is_head: bool


@dataclass(slots=True)
class LineSearch:
    """The readings of a line, the most likely first, and what speaks against the other templates.

    Attributes:
        variants: each reading that gives the same line as the first, by whichever key.
        rejected: the problem of each match whose data is not valid.
        dependent: the readings of those matches. Other lines may make their data valid.
    """

    readings: list[Reading] = field(default_factory=list)
    variants: list[Reading] = field(default_factory=list)
    removals: list[Removal] = field(default_factory=list)
    is_ambiguous: bool = False
    rejected: list[str] = field(default_factory=list)
    dependent: list[Reading] = field(default_factory=list)
    stops: Sequence[MatchStop] = ()

    @property
    def has_match(self) -> bool:
        return bool(self.readings or self.removals or self.is_ambiguous or self.rejected)

    @property
    def candidates(self) -> list[Reading]:
        """The readings that may be applied: the valid ones, or else those that depend on other lines."""
        return self.variants or self.dependent

    @property
    def end(self) -> int:
        """How much of the line fits any template."""
        return max((stop.before.end for stop in self.stops), default=0)


@dataclass(frozen=True, slots=True)
class _FormMatches:
    """The templates of a mode that a line fits. They do not depend on the values in the parent lines."""

    settings: Sequence[tuple[CommandForm, LineMatch]]
    removals: Sequence[tuple[CommandForm, LineMatch, bool]]
    stops: Sequence[MatchStop]


@lru_cache(maxsize=4096)  # a line is read to find its mode and again to apply it, and switches share most lines
def search_line(text: str, parents: PlacedLine | None, *, may_copy: bool) -> LineSearch:
    """Find the readings of a line below its parent lines, or in any place if `parents` is None. Do not change the result.

    With `may_copy`, they may be copies of those of a like line. The caller must then validate and render their data.
    """
    if problem := _find_text_problem(text):
        return LineSearch(rejected=[problem])
    if may_copy:
        copied = _copy_search((*parents, text)) if parents is not None else None
        return copied or search_line(text, parents, may_copy=False)
    if parents and (port := _PORT.fullmatch(parents[0])) and port[2] != _ANY_PORT:
        search = search_line(text, (port[1] + _ANY_PORT, *parents[1:]), may_copy=False)
        return _move_search(search, parents[0], port[2])
    matches = _match_forms(_select_forms(parents), text)
    search = LineSearch(stops=matches.stops)
    for form, found, is_head in matches.removals:
        values = {**_read_parents(form, parents or ()), **found.values}
        search.removals.append(Removal(form, found.text, values, is_head))

    valid = []
    by_place: dict[PlacedLine, dict[tuple[str, ...], Reading]] = {}
    for form, found in matches.settings:
        if reading := _build_reading(form, found, parents or (), search):
            valid.append(reading)
            by_place.setdefault(reading.line[:-1], {}).setdefault(found.expanded, reading)
    if not by_place:
        return search

    # The likeliest place decides what the abbreviations stand for.
    likeliest = next(iter(by_place.values()))
    search.is_ambiguous = len({reading.line for reading in likeliest.values()}) > 1
    if not search.is_ambiguous:
        expanded = next(iter(likeliest))
        search.readings = [readings[expanded] for readings in by_place.values() if expanded in readings]
        search.variants = [reading for reading in valid if reading.line == search.readings[0].line]
    return search


def _move_search(search: LineSearch, port: str, number: str) -> LineSearch:
    """Return the readings of a line on another port of the same type, whose number decides nothing."""

    @cache  # the lists share their readings
    def move(reading: Reading) -> Reading:
        return replace(reading, line=(port, *reading.line[1:]), values={**reading.values, _PORT_ID: (number,)})

    return replace(
        search,
        readings=list(map(move, search.readings)),
        variants=list(map(move, search.variants)),
        dependent=list(map(move, search.dependent)),
        removals=[replace(item, values={**item.values, _PORT_ID: (number,)}) for item in search.removals],
    )


def _copy_search(line: PlacedLine) -> LineSearch | None:
    """Return the readings of an entry of a list from those of the line with stand-ins, or None if that is not plain."""
    replaced, filled = replace_values(line)
    if not filled:
        return None
    search = search_line(replaced[-1], replaced[:-1], may_copy=False)
    # A reading that fails because of a stand-in may be the right one for the real value.
    if len(search.readings) != 1 or any(word in problem for problem in search.rejected for word in filled):
        return None

    copies = []
    for original in search.variants:
        if original.line != replaced or original.secrets or original.assumed or original.form.is_mode:
            return None
        values = {path: tuple([fill_values(text, filled) for text in texts]) for path, texts in original.values.items()}
        changed = [
            (path, text) for path, texts in values.items() for text in texts if text not in original.values[path]
        ]
        if not all(accepts_value(path, text) and not find_key_shape(path).converter for path, text in changed):
            return None
        copies.append(Reading(original.form, line, values, {}, (), {}, original, filled))
    return LineSearch(readings=copies[:1], variants=copies)


def search_spellings(
    text: str, parents: PlacedLine | None, sequence: int, *, may_copy: bool = False
) -> tuple[str, LineSearch]:
    """Search for a line in each of its spellings. Return the one that fits best, and its result.

    An entry of a list that was typed without a number gets `sequence`.
    """
    misses = []
    for spelling in dict.fromkeys((text, modernize(text), *list_numbered(text, sequence))):
        search = search_line(spelling, parents, may_copy=may_copy)
        if search.has_match:
            return spelling, search
        misses.append((spelling, search))
    return min(misses, key=lambda miss: len(miss[0]) - miss[1].end)


def is_parent(line: PlacedLine) -> bool:
    """Return True if the table has commands below a line."""
    return bool(_select_forms(line))


def _find_text_problem(text: str) -> str:
    # It is no abbreviation of `domain-name` or `dot1x`.
    if text.lower().startswith("do "):
        return "`do` runs a command on the switch, and is no configuration"
    if len(text) > MAX_LINE_LENGTH and not text.lower().startswith("ban"):
        return f"the line is longer than {MAX_LINE_LENGTH:,} characters"
    if REMOVED_REST in text:
        return "a backup tool has removed the end of this line; write it in full"
    return ""


@lru_cache(maxsize=2048)
def _select_groups(parents: PlacedLine) -> dict[tuple[PlacedTemplate, ...], list[CommandForm]]:
    """Return the forms that are below these parent lines, at any depth, by their modes."""
    if not parents:
        groups: dict[tuple[PlacedTemplate, ...], list[CommandForm]] = {}
        for form in list_forms():
            groups.setdefault(form.modes, []).append(form)
        return groups
    depth = len(parents) - 1
    above = _select_groups(parents[:-1]).items()
    return {modes: forms for modes, forms in above if modes[depth:] and _match_parent(modes[depth], parents[-1])}


@lru_cache(maxsize=2048)
def _select_forms(parents: PlacedLine | None) -> tuple[CommandForm, ...]:
    if parents is None:
        return tuple(form for form in list_forms() if form.is_mode or "subinterfaces" not in form.line.path)
    groups = _select_groups(parents).items()
    return tuple(form for modes, forms in groups if len(modes) == len(parents) for form in forms)


def _match_parent(mode: PlacedTemplate, parent: str) -> LineMatch | None:
    return _match_whole(mode, parent) if parent.startswith(mode.first_letters) else None


@lru_cache(maxsize=4096)
def _match_whole(mode: PlacedTemplate, parent: str) -> LineMatch | None:
    return next((found for found in TemplateMatcher(mode, parent).match() if found.text == parent), None)


def _read_parents(form: CommandForm, parents: PlacedLine) -> dict[KeyPath, tuple[str, ...]]:
    matches = filter(None, map(_match_parent, form.modes, parents, strict=False))
    return {path: texts for found in matches for path, texts in found.values.items()}


@lru_cache(maxsize=1024)
def _select_by_start(forms: tuple[CommandForm, ...], start: str) -> list[CommandForm]:
    """Return the forms that the first three letters of a line leave possible."""
    word = start.partition(" ")[0].lower()
    return [
        form for form in forms if form.line.first_letters.startswith(word) or word.startswith(form.line.first_letters)
    ]


@lru_cache(maxsize=4096)  # the ports of a switch have the same lines
def _match_forms(forms: tuple[CommandForm, ...], text: str) -> _FormMatches:
    stops: list[MatchStop] = []
    possible = _select_by_start(forms, text[:3])
    settings = [(form, found) for form in possible for found in _match(form, form.line, text, stops)]
    removals = []
    if negated := re.match(r"no +", text, re.IGNORECASE):
        stops.clear()
        command = text[negated.end() :]
        for form in sorted(_select_by_start(forms, command[:3]), key=_rank_place):
            heads = _match(form, form.head, command, stops)
            removals += [(form, found, bool(heads)) for found in heads or _match(form, form.line, command, stops)]

            # `no ip address` does not just say that `ip address dhcp` is off.
            if form.is_flag and heads and TemplateMatcher(form.line, command).match():
                settings.append((form, replace(heads[0], text=f"no {heads[0].text}").bind(form.line.path, "false")))

    # As in IOS, a whole word wins over an abbreviation, and a keyword over a name.
    matches = [found for _, found in settings] + [found for _, found, _ in removals]
    fewest = min((len(found.expanded) for found in matches), default=0)
    settings = [(form, found) for form, found in settings if len(found.expanded) == fewest]
    settings.sort(key=lambda pair: _rank_match(*pair))
    return _FormMatches(settings, [match for match in removals if len(match[1].expanded) == fewest], stops)


def _match(form: CommandForm, template: PlacedTemplate, text: str, stops: list[MatchStop]) -> list[LineMatch]:
    matcher = TemplateMatcher(template, text, has_one_item="$each" in form.rule)
    matches = [found for found in matcher.match() if template is form.head or is_valid_combination(found.values)]
    if matches and find_key_shape(template.path).unsupported:
        return []
    stops += matcher.stops
    return matches


def _rank_match(form: CommandForm, found: LineMatch) -> tuple[int, ...]:
    # Several keys can give one line. It belongs to the key that sets it, not to one that implies it or enters its mode.
    is_indirect = "$within" in form.rule or (form.is_flag and form.own_value != "true")
    return len(form.modes), _rank_place(form), found.free_words, is_indirect, form.is_mode


@cache
def _rank_place(form: CommandForm) -> int:
    if not form.modes:
        return -1
    return next(rank for rank, pattern in enumerate(_USUAL_PLACES) if re.match(pattern, ".".join(form.line.path)))


def _build_reading(form: CommandForm, found: LineMatch, parents: PlacedLine, search: LineSearch) -> Reading | None:
    # Collect the values of the parent lines and of the line.
    examples = {} if parents else dict(_list_examples(form))
    values = {**examples, **_read_parents(form, parents), **found.values}
    if not _complete_values(form, values) or (assumed := _assume_conditions(form, values)) is None:
        return None
    values.update({path: texts for path, texts in assumed.items() if names_entry(path)})

    # Keep the data only if it renders back, and is valid.
    configuration = build_data({**values, **assumed})
    if problem := find_secret_error(configuration):  # its command would be rendered without it
        search.rejected.append(problem)
        return None
    rendered = render_lines(configuration)
    line = next((line for line in rendered if line[len(form.modes) :] == (found.text,)), None)
    if line is None and "$within" in form.rule and form.is_mode and len(parents) == len(form.modes):
        # Such a mode, as `ip ssh pubkey-chain`, has no data until a line below it names an entry.
        return Reading(form, (*parents, found.text), values, assumed, (), {})
    if line is None or line[: len(parents)] != parents:
        return None

    reading = Reading(form, line, values, assumed, tuple(examples), found.secrets)
    return _accept_reading(reading, configuration, search)


def _accept_reading(reading: Reading, configuration: JsonObject, search: LineSearch) -> Reading | None:
    """Return the reading if its data is valid. Otherwise note why in `search`."""
    if problem := find_value_error(configuration):
        search.rejected.append(problem)
        return None
    if problem := find_error(configuration):
        if "non_passive_interfaces" in reading.form.line.path:
            problem = "give `passive-interface default` before it, or else remove the entry from passive_interfaces"
        search.rejected.append(problem)
        search.dependent.append(reading)
        return None
    return reading


def _list_examples(form: CommandForm) -> Iterator[tuple[KeyPath, tuple[str, ...]]]:
    """Yield made-up values for the parent lines of a command."""
    for mode in form.modes:
        placeholders = [part for part in mode.parts if isinstance(part, CommandPlaceholder) and not part.word]
        required = {mode.locate(part.variable) for part in placeholders}
        for path in mode.keys:
            if path[-2:] in _EXAMPLES:
                yield path, (_EXAMPLES[path[-2], path[-1]],)
            elif path in required:
                name = "EXAMPLE" if path[-1].endswith(("name", "vrf", "tag")) else "10"
                texts = (name, "10", "1", "0", *list_choices(path), "192.0.2.1", "EXAMPLE")
                yield path, (next((text for text in texts if accepts_value(path, text)), name),)


def _complete_values(form: CommandForm, values: dict[KeyPath, tuple[str, ...]]) -> bool:
    """Add the values that follow from the place of a command. Return False if it is the wrong place."""
    path = form.line.path
    for depth in range(1, len(form.line.mapping) + 1):
        for name in list_entry_keys(path[:depth]):
            if default := find_key_shape((*path[:depth], name)).default:
                values.setdefault((*path[:depth], name), (default,))
    if form.is_flag:
        values.setdefault(path, (form.own_value,))
    values.setdefault(form.line.mapping, ())

    # The data has a subinterface in the entry of its port, as an import writes it.
    port_id = (*path[:2], "id")
    if "subinterfaces" in path:
        port, is_subinterface, _ = values[*path[:3], "id"][0].partition(".")
        values[port_id] = (port,)
        return bool(is_subinterface)
    return path[0] != "interfaces" or "." not in "".join(values.get(port_id, ()))


def _assume_conditions(form: CommandForm, values: KeyValues) -> KeyValues | None:
    """Return the further values that the conditions of a command need, or None if they cannot be met."""
    assumed: dict[KeyPath, tuple[str, ...]] = {}
    for path, condition in form.conditions:
        texts = values.get(path) or assumed.get(path)
        if condition.holds(" ".join(texts) if texts else None):
            continue
        if texts or condition.operator != "=":
            return None
        assumed[path] = condition.operands[:1]
    return assumed
