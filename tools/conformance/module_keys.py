"""Lists the names of the keys in the schema of Cisco's module for IOS XE, for `tests/conformance/test_module_keys.py`.

    python -m tools.conformance.module_keys MODULE/nac/schema.yaml

Each line has the path of a mapping, and then its keys that hold values. `[]` marks a list. The paths start below
`configuration`, except those of the structure around it, which start with `iosxe`.
"""

import re
import sys
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Final

import yaml

KEYS_FILE: Final = Path(__file__).parents[2] / "tests" / "conformance" / "module-keys.txt"
_INCLUDE: Final = re.compile(r"""include\(['"](\w+)""")
_LIST: Final = re.compile(r"(?:any\()?list\(")


def list_lines(definitions: Mapping[str, Mapping[str, str]], name: str, path: str) -> Iterator[str]:
    """Yield the lines for one definition of the schema, and for those that it includes."""
    values = []
    for key, rule in sorted(definitions[name].items()):
        step = f"{key}[]" if _LIST.match(rule) else key
        if key == "configuration" and path.startswith("iosxe."):
            continue
        if included := _INCLUDE.search(rule):
            yield from list_lines(definitions, included[1], f"{path}.{step}".lstrip("."))
        else:
            values.append(step)
    if values:
        yield f"{path}: {' '.join(values)}"


def read_leaves() -> list[str]:
    """Return the dotted path of each key of the list."""
    lines = (line.split(": ") for line in KEYS_FILE.read_text().splitlines())
    return [f"{path}.{key}" for path, keys in lines for key in keys.split()]


if __name__ == "__main__":
    _, schema = yaml.safe_load_all(Path(sys.argv[1]).read_text())
    found = [*list_lines(schema, "device_configuration", ""), *list_lines(schema, "iosxe", "iosxe")]
    KEYS_FILE.write_text("".join(f"{line}\n" for line in sorted(found)))
