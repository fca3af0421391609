"""The test files of a checkout, with the levels and areas of `tests/levels.toml`."""

import tomllib
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from fnmatch import fnmatchcase
from functools import cache
from pathlib import Path
from typing import Any, Final

from tools.levels.durations import read_durations

ROOT: Final = Path(__file__).parents[2]
CONFORMANCE_DIRECTORY: Final = "tests/conformance/"
PODS_DIRECTORY: Final = "tests/pods/"
SLOW_DIRECTORIES: Final = (
    "tests/cluster/",
    "tests/e2e/",
    "tests/peers/",
    "tests/simulation/",
    CONFORMANCE_DIRECTORY,
    PODS_DIRECTORY,
)
"""Their tests are slow unless they are marked `quick`, or named in `slow_tests` of `tests/levels.toml`."""


@dataclass(frozen=True, slots=True)
class Area:
    """The patterns of the files whose change touches an area, and of the area's test files."""

    sources: tuple[str, ...]
    tests: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class Suite:
    """All that a selection depends on. `tests/levels.toml` explains the settings.

    Attributes:
        files: the text of each test file, by its path.
        quick_s: the recorded seconds of the quick tests in each file.
    """

    files: Mapping[str, str]
    quick_s: Mapping[str, float]
    areas: Mapping[str, Area]
    shared_sources: tuple[str, ...] = ()
    first_level_share: float = 0.0
    first_level_files: tuple[str, ...] = ()
    gate_files: tuple[str, ...] = ()

    def list_matching(self, patterns: Iterable[str]) -> list[str]:
        return [file for file in self.files if matches(file, patterns)]


def matches(path: str, patterns: Iterable[str]) -> bool:
    """Return True if a pattern matches the path. `*` also matches slashes."""
    return any(fnmatchcase(path, pattern) for pattern in patterns)


@cache
def read_first_level_slow_tests(root: Path) -> tuple[str, ...]:
    """Return the patterns of the slow tests that `make test` runs, as FILE::TEST."""
    return tuple(_read_settings(root)["test"]["slow_tests"])


def _read_settings(root: Path) -> dict[str, Any]:
    return tomllib.loads((root / "tests" / "levels.toml").read_text())


def load_suite(root: Path = ROOT) -> Suite:
    """Read the suite of a checkout. Each package is an area, with the directories of its name."""
    settings = _read_settings(root)
    packages = {path.parent.name for path in root.glob("gitops_ctl/*/__init__.py")}
    areas = {}
    for name in sorted(packages | settings["areas"].keys()):
        listed = settings["areas"].get(name, {})
        sources = listed.get("sources", [])
        tests = listed.get("tests", [])
        if name in packages:
            sources += [f"gitops_ctl/{name}/*", f"tests/support/{name}/*"]
            tests += [f"tests/{kind}/{name}/*" for kind in ("unit", "cluster", "peers")]
        areas[name] = Area(tuple(sources), tuple(tests))
    return Suite(
        files={path.relative_to(root).as_posix(): path.read_text() for path in sorted(root.glob("tests/**/test_*.py"))},
        quick_s=read_durations(root, "quick"),
        areas=areas,
        shared_sources=tuple(settings["shared_sources"]),
        first_level_share=settings["test"]["share"],
        first_level_files=tuple(settings["test"]["files"]),
        gate_files=tuple(settings["gate"]["files"]),
    )
