"""Explain an error code, a reason or a phase, without a cluster."""

import difflib
import re
import shutil
import textwrap
from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace

from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, echo, write_result
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.reasons import ReasonMeaning, load_meanings

_LABEL_WIDTH = 11
_MIN_WIDTH = 40
_MAX_WIDTH = 120
_SUGGESTIONS = 5
_MIN_PART_LENGTH = 4
"""A shorter word is a part of too many reasons to suggest any."""


def explain_word(what: str, *, form: OutputFormat) -> None:
    """Print what a code, a reason or a phase means.

    Raises:
        Refused: USAGE, the word is unknown. The hint has the closest names.
    """
    codes = [code for code in ErrorCode if what.upper() == code.label or what == code.slug]
    if codes and what != codes[0].reason.lower():
        _write_reason(what, codes, (), form=form)
        return
    if what.upper().startswith("GC") and what[2:].isdigit():
        raise Refused(f"{what} is not an error code", code=ErrorCode.USAGE, hint="see docs/reference/errors.md")
    catalog = load_meanings()
    names = _index_names()
    if (name := names.get(_normalize(what))) is None:
        hint = _suggest(_normalize(what), names)
        raise Refused(f"{what!r} is not a reason, a phase or an error code", code=ErrorCode.USAGE, hint=hint)
    codes = codes or [code for code in ErrorCode if code.reason == name]
    _write_reason(name, codes, catalog.get(name, ()), form=form)


def is_reason(text: str) -> bool:
    """Return True if a text is a reason or a phase, apart from case, spaces and punctuation."""
    return _normalize(text) in _index_names()


def _index_names() -> dict[str, str]:
    return {_normalize(name): name for name in (*load_meanings(), *(code.reason for code in ErrorCode))}


def _normalize(word: str) -> str:
    """Drop the case, and the punctuation that comes along when a word is copied from a message."""
    return re.sub(r"[\W_]", "", word).lower()


def _suggest(word: str, names: dict[str, str]) -> str:
    containing = sorted((name for name in names if word in name), key=len) if len(word) >= _MIN_PART_LENGTH else []
    similar = difflib.get_close_matches(word, names, n=_SUGGESTIONS, cutoff=0.75)
    closest = list(dict.fromkeys((*containing, *similar)))[:_SUGGESTIONS]
    forms = "name a switch of `gitops-ctl status` as device/NAME, another kind as KIND/NAME, or a code such as GC1003"
    return f"did you mean {', '.join(names[name] for name in closest)}? Otherwise {forms}" if closest else forms


def _write_reason(
    name: str, codes: Sequence[ErrorCode], meanings: Collection[ReasonMeaning], *, form: OutputFormat
) -> None:
    """Print the explanation of a name: the error codes that it stands for, followed by its other meanings."""
    if not codes:
        result = CommandResult("Reason", {"reason": name}, Table((), ()), (name,))
    else:
        result = _build_code_result(codes[0]) if len(codes) == 1 else _build_codes_result(codes)
    if meanings:
        result = replace(result, data={**result.data, "meanings": [_to_json(item) for item in meanings]})
    is_text = form.is_table
    if codes or not is_text:
        write_result(result, form=form)
    if len(codes) == 1 and is_text:
        echo(*_format_meaning(load_meanings()[codes[0].label][0]))
    if meanings and is_text:
        echo(*(("", f"{name} also appears here:") if codes else (name,)))
        echo(*(line for item in meanings for line in _format_meaning(item)))


def _to_json(item: ReasonMeaning) -> JsonObject:
    return {"where": item.where, "meaning": item.meaning, "action": item.action, "see": list(item.see)}


def _format_meaning(item: ReasonMeaning) -> Iterator[str]:
    """Yield the labelled lines of one meaning, wrapped to the terminal. A table would cut them off."""
    width = max(_MIN_WIDTH, min(shutil.get_terminal_size((_MAX_WIDTH, 0)).columns, _MAX_WIDTH))
    yield ""
    rows = (("where", item.where), ("meaning", item.meaning), ("action", item.action), ("see", ", ".join(item.see)))
    for label, text in rows:
        # A command stays on one line, so that it can be copied.
        joined = re.sub(r"`[^`]*`", lambda match: match[0].replace(" ", "\0"), text)
        lines = textwrap.wrap(
            joined,
            width,
            initial_indent=f"  {label}".ljust(_LABEL_WIDTH),
            subsequent_indent=" " * _LABEL_WIDTH,
            break_long_words=False,
            break_on_hyphens=False,
        )
        yield from (line.replace("\0", " ") for line in lines)


def _build_code_result(code: ErrorCode) -> CommandResult:
    facts = {"code": code.label, "slug": code.slug, "reason": code.reason, "fix": code.fix}
    (page,) = load_meanings()[code.label]
    data: JsonObject = {**facts, "meaning": page.meaning, "see": list(page.see)}
    return CommandResult("Code", data, Table(("FACT", "VALUE"), tuple(facts.items())), (code.label,))


def _build_codes_result(codes: Sequence[ErrorCode]) -> CommandResult:
    """Build the result for a reason that several codes share."""
    table = Table(("CODE", "SLUG", "FIX"), tuple((code.label, code.slug, code.fix) for code in codes))
    data: JsonObject = {"items": [_build_code_result(code).data for code in codes]}
    return CommandResult("CodeList", data, table, tuple(code.label for code in codes))
