"""Write the type of each field of a Talos machine configuration, as Talos's Go source declares it.

    python -m tools.generate_talos_types TALOS_CHECKOUT

The table in the repository is that of v1.15.0 of https://github.com/siderolabs/talos. Only names of fields and
types are taken from the source. `gitops_ctl/clusters/operations/maintenance/decoding.py` reads the table.
"""

import json
import re
import sys
from collections.abc import Iterator
from pathlib import Path

from gitops_ctl.clusters.operations.maintenance.decoding import TYPES_FILE, FieldType

_STRUCT = re.compile(r"^type (\w+) struct ?\{(?:\}|(.*?)^\})", re.MULTILINE | re.DOTALL)
_ALIAS = re.compile(r"^type (\w+) (?:= )?(\S+)$", re.MULTILINE)
_FIELD = re.compile(r'^\s*(?:\w+\s+)?([^\s/]+)\s+`[^`]*yaml:"([\w-]*)', re.MULTILINE)
_DOCUMENT = re.compile(r"schemaMeta: v1alpha1/(\w+)\n(?://.*\n)*type (\w+) struct")

_SCALARS = {
    r"string|(meta\.)?ArgValue|cel\.Expression|(block\.|meta\.)?(Byte)?Size|InstallDiskSizeMatcher": FieldType.TEXT,
    r"(meta\.)?URL|Endpoint|Base64Bytes": FieldType.TEXT,
    r"bool": FieldType.BOOLEAN,
    r"u?int\d*|os\.FileMode": FieldType.NUMBER,
    r"time\.Duration": FieldType.DURATION,
    r"DiskSize": FieldType.SIZE,
    r"PortRange": FieldType.PORTS,
    r"(netip|meta)\.(Addr|AddrPort|Prefix)": FieldType.ADDRESS,
    r"nethelpers\.\w+": FieldType.WORD,
    r"(meta\.)?Unstructured": FieldType.ANY,
}
"""The Go types that decode themselves, or that are built in."""


class GoTypes:
    """The structs, named types and document kinds of Talos's configuration packages."""

    def __init__(self, root: Path) -> None:
        self.kinds = {"": "v1alpha1.Config"}
        self._structs: dict[str, str] = {}
        self._aliases: dict[str, str] = {}
        for file in sorted(root.rglob("*.go")):
            if file.name.endswith("_test.go"):
                continue
            text = file.read_text()
            package = file.parent.name
            self._structs |= {f"{package}.{name}": body for name, body in _STRUCT.findall(text)}
            self._aliases |= {f"{package}.{name}": target for name, target in _ALIAS.findall(text)}
            self.kinds |= {kind: f"{package}.{name}" for kind, name in _DOCUMENT.findall(text)}

    def list_fields(self, path: str, go_type: str, package: str) -> Iterator[tuple[str, str]]:
        """Yield the path and type of a field and of all below it. `*` before a type marks a pointer."""
        pointer = "*" if go_type.startswith("*") else ""
        go_type = go_type.removeprefix("*")
        name = go_type if "." in go_type else f"{package}.{go_type}"
        scalar = next((kind for pattern, kind in _SCALARS.items() if re.fullmatch(pattern, go_type)), None)
        if scalar is not None:
            yield path, pointer + scalar
        elif go_type.startswith("[]"):
            yield path, FieldType.LIST
            yield from self.list_fields(f"{path}[]", go_type.removeprefix("[]"), package)
        elif go_type.startswith("map[string]"):
            yield path, FieldType.MAP
            yield from self.list_fields(f"{path}.*", go_type.removeprefix("map[string]"), package)
        elif name in self._structs:
            yield path, pointer + FieldType.STRUCT
            for field_type, key in _FIELD.findall(self._structs[name]):
                below = f"{path}.{key}".strip(".")  # a field without a key is inlined
                yield from self.list_fields(below, field_type, name.partition(".")[0])
        elif self._aliases.get(name, name) != name:
            yield from self.list_fields(path, pointer + self._aliases[name], name.partition(".")[0])


def main() -> None:
    types = GoTypes(Path(sys.argv[1], "pkg/machinery/config/types"))
    table = {
        path: kind for document, name in types.kinds.items() for path, kind in types.list_fields(document, name, "")
    }
    TYPES_FILE.write_text(json.dumps(table, indent=0, sort_keys=True) + "\n")


if __name__ == "__main__":
    main()
