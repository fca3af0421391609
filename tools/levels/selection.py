"""Choose the test files of each level. No I/O."""

import re
from collections.abc import Collection, Iterable
from itertools import accumulate, zip_longest
from typing import Final, TypeVar

from tools.levels.suite import CONFORMANCE_DIRECTORY, PODS_DIRECTORY, SLOW_DIRECTORIES, Suite, matches

_Item = TypeVar("_Item")
_IMPORT: Final = re.compile(r"^\s*from ([\w.]+) import (\([^)]*\)|.*)", re.MULTILINE)


def list_quick_files(suite: Suite) -> list[str]:
    """Return the files that can have quick tests."""
    return [file for file, text in suite.files.items() if not file.startswith(SLOW_DIRECTORIES) or "mark.quick" in text]


def list_first_level(suite: Suite) -> list[str]:
    """Return the files of `make test`: the listed ones, and the cheapest that fit into its share of the quick time.

    A file without a recorded duration counts as free, so a new test runs at once.
    """
    seconds = {file: suite.quick_s.get(file, 0.0) for file in list_quick_files(suite)}
    listed = set(suite.list_matching(suite.first_level_files))
    others = sorted(seconds.keys() - listed, key=lambda file: (seconds[file], file))
    budget_s = suite.first_level_share * sum(seconds.values())
    totals = accumulate(seconds[file] for file in others)
    return sorted(listed | {file for file, total_s in zip(others, totals, strict=True) if total_s <= budget_s})


def list_other_quick_files(suite: Suite) -> list[str]:
    """Return the files with quick tests that `make test` leaves out."""
    return sorted(set(list_quick_files(suite)) - set(list_first_level(suite)))


def list_touched_areas(suite: Suite, changed: Collection[str]) -> list[str]:
    """Return the areas that have a changed file among their sources."""
    return [
        name
        for name, area in suite.areas.items()
        if any(matches(path, (*area.sources, *suite.shared_sources)) for path in changed)
    ]


def list_changed_tests(suite: Suite, changed: Collection[str], *, turn: int) -> list[str]:
    """Return the files whose slow tests a change calls for, except those of the gate. The most urgent come first.

    Changed test files come first, and then those that import a changed module. Within each of these ranks, and among the
    remaining files, the areas take turns with one file each. Another `turn` starts with other areas and files, so runs
    that end early cover all files over time.
    """
    modules = {path.removesuffix(".py").removesuffix("/__init__").replace("/", ".") for path in changed}
    importers = {file for file, text in suite.files.items() if not modules.isdisjoint(_list_imports(text))}
    touched = suite.list_matching(
        [item for name in list_touched_areas(suite, changed) for item in suite.areas[name].tests]
    )
    # An import alone does not start Pods or netconfd.
    wanted = {file for file in importers if not file.startswith((CONFORMANCE_DIRECTORY, PODS_DIRECTORY))}
    wanted |= {*touched, *(path for path in changed if path in suite.files)}
    wanted -= set(suite.list_matching(suite.gate_files))
    queues = [[file for file in suite.list_matching(area.tests) if file in wanted] for area in suite.areas.values()]
    rounds = zip_longest(*(_rotate(queue, turn) for queue in _rotate([queue for queue in queues if queue], turn)))
    in_turn = dict.fromkeys(file for files in rounds for file in files if file)
    return sorted(in_turn, key=lambda file: (file not in changed, file not in importers))


def _list_imports(text: str) -> Iterable[str]:
    """Yield each module of a `from` import, and each imported name as if it were a module."""
    for module, names in _IMPORT.findall(text):
        yield module
        yield from (f"{module}.{name}" for name in re.findall(r"\w+", names))


def _rotate(items: list[_Item], turn: int) -> list[_Item]:
    # Multiples of the golden ratio are spread evenly, so consecutive turns start far apart.
    start = int(turn * 0.6180339887 % 1 * len(items))
    return items[start:] + items[:start]
