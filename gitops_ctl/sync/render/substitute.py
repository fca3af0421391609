"""Replace `${NAME}` in YAML text, with the syntax of Flux's post-build substitution. No I/O.

As in Flux, the text is changed before it is parsed, so `replicas: ${COUNT}` becomes a number.
"""

import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from fnmatch import fnmatchcase
from typing import Final

from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import get_str
from gitops_ctl.documents.loader import split_texts
from gitops_ctl.documents.parsing.yaml_parser import ParseLimits, parse_yaml
from gitops_ctl.sync.render.errors import build_render_error

OPT_OUT: Final = "kustomize.toolkit.fluxcd.io/substitute"
_TOKEN: Final = re.compile(r"\$[${]")
_TOKEN_IN_WORD: Final = re.compile(r"\$\{|\}")
_HEAD: Final = re.compile(r"(#?)(\w+)(:[-=?+]|[:=]|[,^]{1,2}|/[/#%]?|##?|%%?|(?=\}))")
_LINE_BREAKS: Final = re.compile("[\n\r\x85\u2028\u2029]")
"""Every character at which a YAML 1.1 parser ends a line."""
_DEFAULTS: Final = ("=", ":=", ":-", ":?", ":+")
_MAX_NESTING: Final = 16
_MAX_TRIMMED: Final = 1024
_ESCAPE_HINT: Final = f"write $${{...}} for a literal ${{...}}, or annotate the object with {OPT_OUT}: disabled"
_CASES: Final[Mapping[str, Callable[[str], str]]] = {
    "^^": str.upper,
    ",,": str.lower,
    "^": lambda text: text[:1].upper() + text[1:],
    ",": lambda text: text[:1].lower() + text[1:],
}


@dataclass
class Substituter:
    """Replaces `${NAME}` expressions in the output of one render, as Flux does.

    With `is_strict`, an undefined variable without a default is an error. `remaining` is the number of characters that
    all replacements may still add.
    """

    variables: Mapping[str, str]
    is_strict: bool
    remaining: int

    def substitute_documents(self, data: bytes) -> bytes:
        """Return the documents with their variables replaced, except in objects that opt out."""
        return b"".join(self._substitute_document(text) if b"$" in text else text for text in split_texts(data))

    def _substitute_document(self, text: bytes) -> bytes:
        value = parse_yaml(text, limits=ParseLimits(), relaxed=True).value
        obj = value if isinstance(value, dict) else {}
        marks = (get_str(obj, "metadata", part, OPT_OUT) for part in ("annotations", "labels"))
        if "disabled" in marks:
            return text
        try:
            return self.substitute(text.decode(errors="surrogateescape")).encode(errors="surrogateescape")
        except Refused as error:
            name = f"{get_str(obj, 'kind')} {get_str(obj, 'metadata', 'name')}".strip() or "a document"
            raise build_render_error(f"{name}: {error.message}", hint=error.hint) from None

    def substitute(self, text: str) -> str:
        """Return the text with its variables replaced. `$$` is a literal `$`, and `$NAME` stays as it is."""
        parts = []
        position = 0
        while token := _TOKEN.search(text, position):
            parts.append(text[position : token.start()])
            value, position = ("$", token.end()) if token[0] == "$$" else self._expand(text, token.end(), depth=0)
            parts.append(value)
        return "".join((*parts, text[position:]))

    def _expand(self, text: str, start: int, *, depth: int) -> tuple[str, int]:
        """Return the value of the expression after a `${`, and the position after its `}`."""
        head = _HEAD.match(text, start)
        if head is None or depth > _MAX_NESTING:
            raise build_render_error("a ${ does not start a valid variable expression", hint=_ESCAPE_HINT)
        is_length, name, operator = head.groups()
        parts = []
        position = head.end()
        while (token := _TOKEN_IN_WORD.search(text, position)) and token[0] != "}":
            inner, end = self._expand(text, token.end(), depth=depth + 1)
            parts += [text[position : token.start()], inner]
            position = end
        if token is None:
            raise build_render_error(f"the expression for {name} has no closing brace", hint=_ESCAPE_HINT)
        if self.is_strict and name not in self.variables and operator not in _DEFAULTS:
            raise build_render_error(f"the variable {name} is not defined", hint=f"define it; or {_ESCAPE_HINT}")
        value = _LINE_BREAKS.sub("", self.variables.get(name, ""))
        word = "".join((*parts, text[position : token.start()]))
        self.remaining -= len(word) + len(value) * (1 + len(word) if operator == "//" else 1)
        # A pattern is tried at every length of the value, so the limit also has to bound the time.
        self.remaining -= len(value) * (len(value) + len(word)) if operator.startswith(("#", "%")) else 0
        if self.remaining < 0:
            raise build_render_error("the substituted values exceed the size limit of a render")
        return str(len(value.encode())) if is_length else _apply_operator(value, operator, word), token.end()


def _apply_operator(value: str, operator: str, word: str) -> str:
    if operator in _DEFAULTS:
        return value or word
    if operator == ":":
        return _slice(value, word)
    if operator.startswith("/"):
        return _replace(value, operator, word)
    if operator.startswith(("#", "%")):
        return _trim(value, operator, word)
    return _CASES[operator](value) if operator in _CASES else value


def _slice(value: str, word: str) -> str:
    found = re.fullmatch(r"([-+]?[0-9]{1,9})(?::([-+]?[0-9]{1,9}))?", word)
    if found is None:
        return value
    rest = value[int(found[1]) :]
    return rest if found[2] is None else rest[: int(found[2])]


def _replace(value: str, operator: str, word: str) -> str:
    found = re.fullmatch(r"((?:\\.|[^/\\])*)/+(.*)", word, re.DOTALL)
    if found is None:
        raise build_render_error("a replacement needs the form ${NAME/old/new}", hint=_ESCAPE_HINT)
    old, new = (re.sub(r"\\([/\\])", r"\1", part) for part in found.groups())
    if operator == "/#":
        return new + value.removeprefix(old) if value.startswith(old) else value
    if operator == "/%":
        return value.removesuffix(old) + new if value.endswith(old) else value
    return value.replace(old, new, -1 if operator == "//" else 1)


def _trim(value: str, operator: str, pattern: str) -> str:
    if max(len(value), len(pattern)) > _MAX_TRIMMED:
        raise build_render_error(f"{operator} works on values and patterns of at most {_MAX_TRIMMED} characters")
    lengths = range(len(value), 0, -1) if len(operator) == 2 else range(1, len(value) + 1)
    if operator.startswith("#"):
        return next((value[length:] for length in lengths if fnmatchcase(value[:length], pattern)), value)
    return next((value[:-length] for length in lengths if fnmatchcase(value[-length:], pattern)), value)
