"""Generate the committed CRDs and JSON Schemas from the models.

Usage: `python -m gitops_ctl.api.schemas.generate [--check] [--into DIRECTORY]`

With `--check`, nothing is written, and the exit code is 1 if a committed file is missing, outdated or obsolete.
"""

import argparse
import json
import sys
from collections.abc import Mapping, Sequence
from pathlib import Path

import yaml

from gitops_ctl.api.base import Model
from gitops_ctl.api.gitops.trust_policy import ConsentDocument, TrustPolicyDocument
from gitops_ctl.api.kinds import ALL_KINDS
from gitops_ctl.api.schemas.crd import build_crd, get_custom_kind
from gitops_ctl.api.schemas.json_schema import build_editor_schema
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_str

SCHEMAS = Path(__file__).resolve().parents[3] / "schemas"
_HEADER = "# Generated from gitops_ctl/api by `python -m gitops_ctl.api.schemas.generate`; do not edit.\n"


class _Dumper(yaml.CSafeDumper):
    """YAML dumper that repeats shared values instead of using anchors, as the API server does."""

    def ignore_aliases(self, data: object) -> bool:
        return True


def to_yaml(obj: JsonValue) -> str:
    """Format a JSON value as block YAML, keeping its key order."""
    return yaml.dump(obj, Dumper=_Dumper, sort_keys=False, width=120, allow_unicode=True)


def render_files() -> Mapping[str, str]:
    """Return the content of every generated file, by its path relative to the schemas directory."""
    files: dict[str, str] = {}
    for model in ALL_KINDS:
        files[f"crds/{get_custom_kind(model).group}_{get_custom_kind(model).plural}.yaml"] = _HEADER + to_yaml(
            build_crd(model)
        )
    documents: tuple[type[Model], ...] = (*ALL_KINDS, TrustPolicyDocument, ConsentDocument)
    for document in documents:
        schema = build_editor_schema(document)
        files[f"json/{get_str(schema, 'title').lower()}.json"] = _to_json(schema)
    return files


def _to_json(schema: JsonObject) -> str:
    return json.dumps(schema, indent=2, ensure_ascii=False) + "\n"


def find_stale_files(directory: Path) -> tuple[str, ...]:
    """Return the sorted paths, relative to `directory`, of the schema files that are missing, outdated or obsolete."""
    fresh = render_files()
    existing = {str(path.relative_to(directory)) for kind in ("crds", "json") for path in directory.glob(f"{kind}/*")}
    stale = {path for path, text in fresh.items() if path not in existing or (directory / path).read_text() != text}
    return tuple(sorted(stale | (existing - set(fresh))))


def write_files(directory: Path) -> None:
    """Write the generated CRDs and JSON Schemas that are missing or outdated in `directory`; delete obsolete ones."""
    fresh = render_files()
    for path in find_stale_files(directory):
        target = directory / path
        if path not in fresh:
            target.unlink()
            continue
        target.parent.mkdir(parents=True, exist_ok=True)
        target.write_text(fresh[path])


def main(arguments: Sequence[str]) -> int:
    """Run the generator and return its exit code: 1 if `--check` found stale files, else 0."""
    parser = argparse.ArgumentParser(
        prog="python -m gitops_ctl.api.schemas.generate", description="Generate CRDs and JSON Schemas."
    )
    parser.add_argument("--check", action="store_true", help="write nothing; fail if a committed file is out of date")
    parser.add_argument("--into", type=Path, default=SCHEMAS, help="output directory")
    options = parser.parse_args(arguments)
    if not options.check:
        write_files(options.into)
        return 0
    stale = find_stale_files(options.into)
    for path in stale:
        sys.stderr.write(f"{options.into / path}: out of date; run python -m gitops_ctl.api.schemas.generate\n")
    return 1 if stale else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
