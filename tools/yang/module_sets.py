"""The modules and features that each platform implements, from the files that Cisco publishes beside the YANG."""

import re
from pathlib import Path

from lxml import etree

FILE_NAMES = {"C9000": ("cat9k", "cat9300"), "C8000V": ("c8000v",), "ISR": ("isr4k", "isr1k")}


def read_module_sets(directory: Path) -> dict[str, dict[str, frozenset[str]]]:
    """Return the features by module, by platform. A release without `yang-set` files lists everything in its hello."""
    sets = {}
    for platform, names in FILE_NAMES.items():
        paths = (directory / f"{kind}-{name}.xml" for kind in ("yang-set", "capability") for name in names)
        if path := next((path for path in paths if path.exists()), None):
            sets[platform] = (_read_library if path.name.startswith("yang-set") else _read_hello)(path.read_text())
    return sets


def _read_library(text: str) -> dict[str, frozenset[str]]:
    # Some files start with a line of the tool that fetched them.
    root = etree.fromstring(text[text.index("<") :].encode())
    return {
        module.findtext("{*}name", ""): frozenset(feature.text or "" for feature in module.findall("{*}feature"))
        for module in root.iter("{*}module")
        if module.findtext("{*}conformance-type") == "implement"
    }


def _read_hello(text: str) -> dict[str, frozenset[str]]:
    return {
        module: frozenset("".join(re.findall(r"features=([^&]*)", rest)).split(","))
        for module, rest in re.findall(r"\?module=([\w-]+)([^<]*)", text)
    }
