"""Reads a part of a configuration: one block, or all lines that are not in such a block. Each distinct part is read once."""

from collections.abc import Sequence, Set
from functools import lru_cache
from itertools import takewhile
from typing import Any, Final

import msgspec
from lxml import etree

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.config.explain.raw_data import import_resolvable
from gitops_ctl.devices.drivers.iosxe.config.importer import IMPORTER
from gitops_ctl.devices.drivers.iosxe.config.listing.spelling import respell
from gitops_ctl.devices.drivers.iosxe.config.lookup.model import KeyOrigin, LineAnswer, LookupResult
from gitops_ctl.devices.drivers.iosxe.config.lookup.pasted import TypedLine
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.drivers.iosxe.config.text.comparison import TextOnlyLine, compare_lines, list_public_words
from gitops_ctl.devices.drivers.iosxe.config.text.masking import is_plain_word
from gitops_ctl.devices.drivers.iosxe.config.tickets.explain import look_up_lines
from gitops_ctl.devices.yang.tables.engine import InvalidConfiguration, validate_configuration
from gitops_ctl.documents.pointer import parse_pointer
from gitops_ctl.workflows.twins.blocks import build_template, indent_lines
from gitops_ctl.workflows.twins.cache import CacheEntry
from gitops_ctl.workflows.twins.seed import find_secrets, invent_secrets, render_seed


class PartReading(msgspec.Struct, frozen=True):
    """What some lines say. It has no secret of theirs, and numbers them by their position, from 0.

    Attributes:
        configuration, native, imported: the data of the lines, its XML, and the data that an import of that gives.
        names: the words of the XML that are known to be no secret.
        single_levels: how many levels of the XML, from the top, have only one element.
        headers: each global command that was read, written in full.
        open_modes: after the last line.
        is_exact: the import has all of the XML, and it has no secret.
        is_understood: each line has set a key. Any other line may have had a secret.
    """

    configuration: dict[str, Any]
    native: str
    imported: dict[str, Any]
    left_out: tuple[TextOnlyLine, ...]
    origins: tuple[KeyOrigin, ...]
    names: tuple[str, ...]
    single_levels: int
    headers: tuple[str, ...]
    open_modes: tuple[tuple[str, ...], ...]
    is_exact: bool
    is_understood: bool


_DECODER: Final = msgspec.json.Decoder(PartReading)


def read_part(lines: Sequence[TypedLine], profile: Profile, names: Set[str], *, is_block: bool) -> PartReading:
    """Return what some lines say. `names` are those of the other parts. Raises Refused if there are too many lines."""
    template, values = build_template(lines, is_block=is_block)
    reading = _fill_template(template, values, lines, profile, names)

    # A line that is left out is shown up to the first word that may be a secret. A number never is one, but a text may be.
    left_out = " ".join(template[line.number] for line in reading.left_out)
    if any(placeholder in left_out and not is_plain_word(placeholder) for placeholder in values):
        return _fill_template(indent_lines(lines), {}, lines, profile, names)
    return reading


def _fill_template(
    template: Sequence[str], values: dict[str, str], lines: Sequence[TypedLine], profile: Profile, names: Set[str]
) -> PartReading:
    words = " ".join(template).split()
    used = sorted({word for word in words if word in names and not is_plain_word(word)})
    # Only the log of a session has lines with these marks.
    marks = tuple([(line.is_rejected, line.may_be_output, line.is_output) for line in lines])
    filled = _read_template(tuple(template), marks, profile, tuple(used))
    for placeholder, value in values.items():
        filled = filled.replace(placeholder.encode(), value.encode())
    return _DECODER.decode(filled)


@lru_cache(maxsize=2048)
def _read_template(
    template: tuple[str, ...], marks: tuple[tuple[bool, bool, bool], ...], profile: Profile, names: tuple[str, ...]
) -> bytes:
    entry = CacheEntry(profile.release, profile.platform, template, marks, names)
    reading = entry.load(PartReading)
    if reading is None:
        lines = [
            TypedLine(number, len(text) - len(text.lstrip(" ")), text.lstrip(" "), "", *marks[number])
            for number, text in enumerate(template)
        ]
        reading = read_lines(lines, profile, names)
        if reading.is_exact and reading.is_understood:
            entry.save(reading)
    return msgspec.json.encode(reading)


def read_lines(lines: Sequence[TypedLine], profile: Profile, names: Sequence[str] = ()) -> PartReading:
    """Type the lines into an empty twin, and import its configuration."""
    lookup = look_up_lines(lines, profile=profile)
    configuration = dict(lookup.configuration)
    is_supported = True
    try:
        native = _render_twin(configuration, profile)
    except InvalidConfiguration:
        is_supported = False
        _drop_unsupported(configuration, profile)
        native = _render_twin(configuration, profile)

    root = etree.fromstring(native)
    own_names = list_public_words(root, profile)
    imported = import_resolvable(IMPORTER.parse(root, profile), profile)
    # If the XML of an ACL gives its data back, then its listing is known to have the lines of that data.
    is_whole_acl = configuration.keys() == {"access_lists"} and imported.configuration == configuration
    if is_supported and is_whole_acl and all(map(_is_printed_alike, lookup.lines)):
        left_out = []
    else:
        left_out = compare_lines(lines, root, profile, lookup.lines, own_names.union(names))
    return PartReading(
        configuration=configuration,
        native=native,
        imported=dict(imported.configuration),
        left_out=tuple(left_out),
        origins=lookup.origins,
        names=tuple(own_names),
        single_levels=len(list(takewhile(lambda element: len(element) == 1, root.iter()))),
        headers=lookup.headers,
        open_modes=lookup.open_modes,
        is_exact=not (lookup.secrets or imported.unmapped or imported.partial_groups),
        is_understood=not left_out and all(answer.result is LookupResult.FOUND for answer in lookup.lines),
    )


def _is_printed_alike(answer: LineAnswer) -> bool:
    """Return True if a line has set a key, and a listing has it in this spelling."""
    if answer.result is not LookupResult.FOUND:
        return False
    return answer.command in respell(answer.command, "".join(answer.places[0].parents))


def _render_twin(configuration: JsonObject, profile: Profile) -> str:
    return render_seed(configuration, profile, invent_secrets(configuration, find_secrets(configuration), profile))


def _drop_unsupported(configuration: dict[str, Any], profile: Profile) -> None:
    """Remove the values that the model of this release and platform does not take, and those that need them."""
    while True:
        found = validate_configuration(configuration, profile, secret_pointers=find_secrets(configuration))
        pointers = {tuple(parse_pointer(item.pointer)) for item in found if item.severity == "error"}
        if not pointers:
            return
        # Later items go first, so that the positions of the others stay.
        for steps in sorted(pointers, key=_order_steps, reverse=True):
            _remove_value(configuration, steps)


def _order_steps(steps: Sequence[str]) -> list[str]:
    return [step.zfill(9) for step in steps]


def _remove_value(parent: Any, steps: Sequence[str]) -> None:
    """Remove the value at a path. If there is none, as for a missing key, remove the mapping that lacks it."""
    if not steps:
        parent.clear()
        return
    key = int(steps[0]) if isinstance(parent, list) else steps[0]
    child = parent[key]
    has_next = len(steps) > 1 and (isinstance(child, list) or (isinstance(child, dict) and steps[1] in child))
    if has_next:
        _remove_value(child, steps[1:])
    if not has_next or not child:
        del parent[key]
