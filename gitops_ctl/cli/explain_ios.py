"""Explain IOS commands: print the data to write for them, without a cluster or a repository."""

from collections.abc import Iterator, Sequence

from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, echo, write_result
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.drivers.iosxe.config.lookup.model import CommandLookup, CommandPlace, LineAnswer, LookupResult
from gitops_ctl.documents.nac.writer import format_yaml

_OTHER_PLACES = 8
_LEADS = {LookupResult.NOT_UNDERSTOOD: "not understood: ", LookupResult.INVALID: "not accepted: "}


def write_lookup(lookup: CommandLookup, *, form: OutputFormat) -> int:
    """Print the data for IOS commands. Return the exit code, which is 1 if the data cannot express one of them."""
    if not lookup.lines:
        hint = "give a line of `show running-config`, such as 'switchport mode access'"
        raise Refused("the text has no configuration command", code=ErrorCode.USAGE, hint=hint)
    if form.is_table:
        echo(*_format_lookup(lookup, is_wide=form is OutputFormat.WIDE))
    else:
        keys = tuple(dict.fromkeys(place.key for line in lookup.lines for place in line.places))
        write_result(CommandResult("CommandExplanation", _to_json(lookup), Table((), ()), keys), form=form)
    return int(not all(line.result.is_answer for line in lookup.lines))


def _format_lookup(lookup: CommandLookup, *, is_wide: bool) -> Iterator[str]:
    """Yield YAML in which all else is a comment, so that the whole output can be pasted."""
    if lookup.configuration:
        yield "# Write this below `configuration:` of a device (data/devices/NAME.nac.yaml), a group or `global`."
        yield "# If the data has such a key or list entry already, add to that one."
        yield from format_yaml(lookup.configuration).splitlines()
        yield from ("", "# It configures:")
        yield from (f"#   {command}" for command in lookup.commands)

    chosen = [line.places[0] for line in lookup.lines if line.places]
    for parents in dict.fromkeys(place.parents for place in chosen if place.examples):
        yield f"# `{' / '.join(parents)}` is an example. Give the parent line first to choose another."
    yield from (f"# Store the secret with `gitops-ctl secret {key}`." for key in lookup.secrets)
    yield from (f"# {note}" for note in lookup.notes)

    if len(lookup.lines) == 1:
        yield from _format_other_places(lookup.lines[0].places[1:], is_wide=is_wide)
    for line in lookup.lines:
        if line.result is not LookupResult.FOUND:
            yield from _format_miss(line)


def _format_other_places(places: Sequence[CommandPlace], *, is_wide: bool) -> Iterator[str]:
    if places:
        yield from ("", "# The command also fits below these lines. `-o wide` shows the YAML for each.")
    shown = places if is_wide else places[:_OTHER_PLACES]
    for place in shown:
        yield f"#   {' / '.join(place.parents)}: {place.key}"
        if is_wide:
            yield from (f"#     {line}" for line in format_yaml(place.configuration).splitlines())
    if len(places) > len(shown):
        yield f"#   and {len(places) - len(shown)} more"


def _format_miss(line: LineAnswer) -> Iterator[str]:
    command = "" if line.command == "..." else f", `{line.command}`"
    yield f"# Line {line.number}{command}: {_LEADS.get(line.result, '')}{line.message}"
    yield from (f"#   similar: {syntax}" for syntax in line.similar)


def _to_json(lookup: CommandLookup) -> JsonObject:
    return {
        "yaml": format_yaml(lookup.configuration) if lookup.configuration else "",
        "commands": list(lookup.commands),
        "secrets": list(lookup.secrets),
        "notes": list(lookup.notes),
        "lines": [
            {
                "line": line.number,
                "result": line.result.value,
                "command": line.command,
                "message": line.message,
                "similar": list(line.similar),
                "places": [_place_to_json(place) for place in line.places],
            }
            for line in lookup.lines
        ],
    }


def _place_to_json(place: CommandPlace) -> JsonObject:
    return {
        "parents": list(place.parents),
        "key": place.key,
        "yaml": format_yaml(place.configuration),
        "examples": list(place.examples),
    }
