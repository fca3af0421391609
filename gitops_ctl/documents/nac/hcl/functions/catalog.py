"""The functions that templates may call, by name: those of Terraform, and those of the provider `netascode/utils`."""

import fnmatch
import itertools
import posixpath
import re
from collections.abc import Callable
from functools import lru_cache
from typing import Any, Final

from gitops_ctl.documents.nac.files import ProjectFiles, join_path, list_files, read_text
from gitops_ctl.documents.nac.hcl.expressions import Function, Scope
from gitops_ctl.documents.nac.hcl.functions import containers, encoding, numeric, strings
from gitops_ctl.documents.nac.hcl.functions.signature import Builtin, keep
from gitops_ctl.documents.nac.hcl.parser import parse_template
from gitops_ctl.documents.nac.hcl.values import (
    Budget,
    HclError,
    HclSet,
    LimitError,
    UnsupportedError,
    get_element,
    to_mapping,
    to_text,
    unify_elements,
)
from gitops_ctl.documents.nac.model import NacError, Origin

MAX_TEMPLATE_NESTING: Final = 8

PROVIDER_FUNCTIONS: Final[dict[str, Function]] = {
    "coalesce": Builtin(
        lambda *values: containers.find_first(unify_elements(values), lambda _: True), (), keep, "constant"
    ),
    "index": Builtin(get_element, (keep, keep), cost="constant"),
    "replace": Builtin(strings.replace_text, (to_text, to_text, to_text)),
}
"""From module 1.0.0, the `utils` provider renders templates. These functions differ there from Terraform's."""


def build_functions(files: ProjectFiles, base: str) -> dict[str, Function]:
    """Return the supported Terraform functions by name. Those that read files take paths relative to `base`."""
    table: dict[str, Function] = {
        **containers.FUNCTIONS,
        **encoding.FUNCTIONS,
        **numeric.FUNCTIONS,
        **strings.FUNCTIONS,
        "basename": Builtin(lambda path: posixpath.basename(path.rstrip("/")), (to_text,)),
        "dirname": Builtin(lambda path: posixpath.dirname(path) or ".", (to_text,)),
    }
    reader = _FileFunctions(files, base, table)
    table["file"] = Builtin(reader.read, (to_text,))
    table["fileexists"] = Builtin(lambda path: files.is_file(reader.locate(path)), (to_text,))
    table["fileset"] = reader.match_files
    table["templatefile"] = lambda budget, arguments: reader.render(budget, arguments, reader.read)
    table["templatestring"] = lambda budget, arguments: reader.render(budget, arguments, str)
    return table


class _FileFunctions:
    def __init__(self, files: ProjectFiles, base: str, table: dict[str, Function]) -> None:
        self._files = files
        self._base = base
        self._table = table
        self._nesting = 0
        self._parse = lru_cache(maxsize=64)(parse_template)

    def locate(self, path: str) -> str:
        try:
            return join_path(self._base, path, Origin(""))
        except NacError as error:
            raise UnsupportedError(str(error)) from None

    def read(self, path: str) -> str:
        located = self.locate(path)
        if not self._files.is_file(located):
            raise HclError(f"there is no file {located}")
        return read_text(self._files, located)

    def match_files(self, budget: Budget, arguments: list[Any]) -> Any:
        def match(directory: str, pattern: str) -> HclSet:
            root = self.locate(directory)
            patterns = [posixpath.normpath(segments).split("/") for segments in _expand_braces(pattern)]
            if any(".." in segments or segments.count("**") > 2 for segments in patterns):
                raise UnsupportedError("the pattern has .. or more than two **")
            fixed = itertools.takewhile(lambda segments: not re.search(r"[*?\[{]", segments), pattern.split("/")[:-1])
            start = self.locate(posixpath.join(directory, *fixed))
            candidates = list_files(self._files, start) if self._files.is_directory(start) else []
            budget.spend(len(candidates) * len(patterns))
            paths = (path.removeprefix(root).lstrip("/") for path in candidates)
            return HclSet(path for path in paths if any(_matches(path.split("/"), segments) for segments in patterns))

        return Builtin(match, (to_text, to_text))(budget, arguments)

    def render(self, budget: Budget, arguments: list[Any], read: Callable[[str], str]) -> Any:
        def evaluate(source: str, variables: dict[str, Any]) -> Any:
            text = read(source)
            budget.spend(len(text) // 4)
            if self._nesting == MAX_TEMPLATE_NESTING:
                raise LimitError(f"templates are nested deeper than {MAX_TEMPLATE_NESTING} levels")
            self._nesting += 1
            try:
                return self._parse(text).template.evaluate(Scope(variables, self._table, budget))
            except HclError as error:
                line = text.count("\n", 0, error.offset) + 1
                raise type(error)(f"{'line ' if source is text else f'{source}:'}{line}: {error}") from None
            finally:
                self._nesting -= 1

        return Builtin(evaluate, (to_text, to_mapping), cost="shallow")(budget, arguments)


def _expand_braces(pattern: str) -> list[str]:
    before, brace, rest = pattern.partition("{")
    choices, _, after = rest.partition("}")
    if "{" in after or "{" in choices:
        raise UnsupportedError("the pattern has more than one pair of braces")
    return [before + choice + after for choice in choices.split(",")] if brace else [pattern]


def _matches(segments: list[str], pattern: list[str]) -> bool:
    if pattern[:1] == ["**"]:
        return any(_matches(segments[start:], pattern[1:]) for start in range(len(segments) + 1))
    if not pattern or not segments:
        return not pattern and not segments
    return fnmatch.fnmatchcase(segments[0], pattern[0]) and _matches(segments[1:], pattern[1:])
