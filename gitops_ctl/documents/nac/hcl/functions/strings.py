"""String functions. Regular expressions run on RE2, which has the syntax of Go and needs linear time."""

import itertools
import re
from collections.abc import Iterator
from functools import lru_cache
from typing import Any, Final

import re2

from gitops_ctl.documents.nac.hcl.functions.encoding import encode_json
from gitops_ctl.documents.nac.hcl.functions.signature import Builtin, keep, to_texts
from gitops_ctl.documents.nac.hcl.values import (
    HclError,
    LimitError,
    check_text_length,
    format_value,
    to_bool,
    to_integer,
    to_number,
    to_text,
)

MAX_REGEX_WORK: Final = 10**8
"""Characters scanned times the size of the compiled pattern, in one call."""

_VERB: Final = re.compile(r"%(?:%|([-+# 0]*)([0-9]*)(?:\.([0-9]*))?(?:\[([0-9]+)\])?([a-zA-Z]?))")
_GROUP_REFERENCE: Final = re.compile(r"\$(?:(\$)|\{(\w+)\}|(\w+))", re.ASCII)


def _join_checked(separator: str, pieces: Iterator[str] | list[str]) -> str:
    kept = []
    length = 0
    for piece in pieces:
        length += len(piece) + len(separator)
        check_text_length(length)
        kept.append(piece)
    return separator.join(kept)


@lru_cache(maxsize=64)
def _compile(pattern: str) -> Any:
    options = re2.Options()
    options.log_errors = False
    try:
        return re2.compile(pattern, options)
    except re2.error:
        raise HclError("the regular expression is not valid RE2 syntax") from None


def _find_matches(pattern: str, text: str) -> Iterator[Any]:
    compiled = _compile(pattern)
    work = len(text) * compiled.programsize
    previous_end = -1
    matches = compiled.finditer(text)
    # Each search is linear, but the search for every further match may scan the rest of the text again.
    for count in itertools.count(1):
        if count * work > MAX_REGEX_WORK:
            raise LimitError("the text is too long for this regular expression")
        match = next(matches, None)
        if match is None:
            return
        if match.end() != previous_end:  # Go skips an empty match directly after another match
            yield match
        previous_end = match.end()


def _extract_groups(match: Any) -> Any:
    named = match.groupdict()
    if named and len(named) != len(match.groups()):
        raise HclError("the pattern mixes named and unnamed groups")
    return named or list(match.groups()) or match.group(0)


def _find_first(pattern: str, text: str) -> Any:
    match = next(_find_matches(pattern, text), None)
    if match is None:
        raise HclError("the pattern does not match")
    return _extract_groups(match)


def _replace_pattern(text: str, pattern: str, replacement: str) -> str:
    def generate_pieces() -> Iterator[str]:
        position = 0
        for match in _find_matches(pattern, text):
            groups = {str(number): group for number, group in enumerate((match.group(0), *match.groups()))}
            groups.update(match.groupdict())
            yield text[position : match.start()]
            start = 0
            for reference in _GROUP_REFERENCE.finditer(replacement):
                yield replacement[start : reference.start()]
                yield reference[1] or groups.get(reference[2] or reference[3]) or ""
                start = reference.end()
            yield replacement[start:]
            position = match.end()
        yield text[position:]

    if len(text) * len(replacement) > MAX_REGEX_WORK // 10:
        raise LimitError("the text is too long for this replacement")
    return _join_checked("", generate_pieces())


def replace_text(text: str, old: str, new: str) -> str:
    """Replace every occurrence of the plain string `old` with `new`. Raises LimitError if the result is too long."""
    check_text_length(len(text) + text.count(old) * len(new))
    return text.replace(old, new)


def _replace(text: str, old: str, new: str) -> str:
    if len(old) > 1 and old[0] == old[-1] == "/":
        return _replace_pattern(text, old[1:-1], new)
    return replace_text(text, old, new)


def _indent(width: int, text: str) -> str:
    check_text_length(width)
    return replace_text(text, "\n", "\n" + " " * width)


def _take_substring(text: str, offset: int, length: int) -> str:
    rest = text[offset:]
    return rest if length < 0 else rest[:length]


def _format_number(value: Any, flags: str, width: int, precision: str | None, verb: str) -> str:
    sign = "+" if "+" in flags else " " if " " in flags else ""
    padding = f"0{width}" if "0" in flags and "-" not in flags and width else ""
    if verb in "dboxX":
        number = to_integer(value)
        if precision:
            padding = f"0{int(precision) + (number < 0 or bool(sign))}"
        return format(number, f"{sign}{'#' if '#' in flags else ''}{padding}{verb}")
    digits = "" if precision is None else f".{precision or 0}"
    if verb in "gG" and precision is None:
        digits = ".15"
    return format(float(to_number(value)), f"{sign}{padding}{digits}{verb}")


def _format_verb(value: Any, flags: str, width: int, precision: str | None, verb: str) -> str:
    check_text_length(max(width, int(precision or 0)))
    if verb in "dboxXeEfgG":
        text = _format_number(value, flags, width, precision, verb)
    elif verb == "t":
        text = format_value(to_bool(value))
    elif verb == "v":
        is_json = "#" in flags or value is None or isinstance(value, (list, dict))
        text = to_text(encode_json(value) if is_json else value)
    elif verb in "sq":
        text = to_text(value)[: int(precision) if precision else None]
        text = encode_json(text) if verb == "q" else text
    else:
        raise HclError(f"%{verb} is not a format verb")
    return text.ljust(width) if "-" in flags else text.rjust(width, "0" if "0" in flags else " ")


def _format(pattern: str, *values: Any) -> str:
    def generate_pieces() -> Iterator[str]:
        position = following = used = 0
        for match in _VERB.finditer(pattern):
            yield pattern[position : match.start()]
            position = match.end()
            if match[0] == "%%":
                yield "%"
                continue
            following = int(match[4]) if match[4] else following + 1
            if not match[5] or not 0 < following <= len(values):
                raise HclError(f"{match[0]} has no verb or no argument")
            used = max(used, following)
            yield _format_verb(values[following - 1], match[1], int(match[2] or 0), match[3], match[5])
        if used < len(values):
            raise HclError("there are more arguments than verbs")
        yield pattern[position:]

    return _join_checked("", generate_pieces())


def _format_list(pattern: str, *values: Any) -> list[str]:
    lengths = {len(value) for value in values if isinstance(value, list)} or {1}
    if len(lengths) > 1:
        raise HclError("the lists have different lengths")
    results = []
    length = 0
    for row in range(lengths.pop()):
        results.append(_format(pattern, *(value[row] if isinstance(value, list) else value for value in values)))
        length += len(results[-1]) + len(pattern)
        check_text_length(length)
    return results


_ONE: Final = (to_text,)
_TWO: Final = (to_text, to_text)
_THREE: Final = (to_text, to_text, to_text)

FUNCTIONS: Final = {
    "chomp": Builtin(lambda text: text.rstrip("\r\n"), _ONE),
    "endswith": Builtin(str.endswith, _TWO),
    "format": Builtin(_format, _ONE, keep),
    "formatlist": Builtin(_format_list, _ONE, keep),
    "indent": Builtin(_indent, (to_integer, to_text)),
    "join": Builtin(
        lambda separator, *lists: _join_checked(separator, itertools.chain(*lists)), (to_text, to_texts), to_texts
    ),
    "lower": Builtin(str.lower, _ONE),
    "regex": Builtin(_find_first, _TWO),
    "regexall": Builtin(lambda pattern, text: [_extract_groups(item) for item in _find_matches(pattern, text)], _TWO),
    "regexreplace": Builtin(_replace_pattern, _THREE),
    "replace": Builtin(_replace, _THREE),
    "split": Builtin(lambda separator, text: text.split(separator) if separator else list(text), _TWO),
    "startswith": Builtin(str.startswith, _TWO),
    "strcontains": Builtin(str.__contains__, _TWO),
    "strlen": Builtin(len, _ONE),
    "strrev": Builtin(lambda text: text[::-1], _ONE),
    "substr": Builtin(_take_substring, (to_text, to_integer, to_integer)),
    "title": Builtin(lambda text: re.sub(r"\b\w", lambda match: match[0].upper(), text), _ONE),
    "trim": Builtin(str.strip, _TWO),
    "trimprefix": Builtin(str.removeprefix, _TWO),
    "trimspace": Builtin(str.strip, _ONE),
    "trimsuffix": Builtin(str.removesuffix, _TWO),
    "upper": Builtin(str.upper, _ONE),
}
