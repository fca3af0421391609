"""Finds the other values that a generated row needs. Each driver's prerequisites file explains the patterns."""

import re
from collections.abc import Mapping
from functools import cache
from pathlib import Path
from typing import Any, TypeAlias

from gitops_ctl.core.bounded_yaml import load_one
from gitops_ctl.devices.selftest.rows.model import Key

Prerequisites: TypeAlias = Mapping[str, Mapping[str, Any]]


def read_prerequisites(file: Path) -> Prerequisites:
    """Read a driver's YAML file of the extra values that generated test cases need. It may use anchors."""
    prerequisites: Prerequisites = load_one(file.read_bytes())
    return prerequisites


def matches(name: str, pattern: str) -> bool:
    """Return True if a pattern fully matches a test case's name, which has the form `data.key /yang/path`.

    A pattern without a space is matched against the data key alone. It is a regular expression with literal dots.
    """
    return _compile_pattern(pattern).fullmatch(name if " " in pattern else name.partition(" ")[0]) is not None


def find_prerequisites(name: str, prerequisites: Prerequisites) -> dict[Key, Any]:
    """Return the extra data values, by key path, that the test case `name` needs: those of each matching pattern.

    A key with leading dots is relative to the case's own key. `$NODE` in a value stands for its YANG node's name.
    """
    row = name.partition(" ")[0].partition("=")[0].split(".")
    values: dict[Key, Any] = {}
    for pattern, needed in prerequisites.items():
        if not matches(name, pattern):
            continue
        for key, value in needed.items():
            up = len(key) - len(key.lstrip("."))
            steps = (*(row[:-up] if up else ()), *key[up:].split("."))
            text = str(value).lower() if isinstance(value, bool) else str(value)
            values[steps] = value if isinstance(value, list) else text.replace("$NODE", name.rpartition("/")[2])
    return values


@cache
def _compile_pattern(pattern: str) -> re.Pattern[str]:
    """Compile a pattern as a regular expression in which a dot is literal, except in `.*`."""
    return re.compile(re.sub(r"\.(?!\*)", r"\\.", pattern))
