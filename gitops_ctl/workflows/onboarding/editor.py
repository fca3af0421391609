"""Sets up completion and checks in an editor: writes the JSON Schemas, and the settings of VS Code that name them.

The files depend on the installed release, so they stay out of Git. No commit and no trust rule is needed for them.
"""

import json
from collections.abc import Callable, Collection, Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from gitops_ctl.api.schemas.json_schema import combine_editor_schemas
from gitops_ctl.api.schemas.manifests import find_manifest
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.core.system.private_file import replace_file
from gitops_ctl.devices.config.validation.raw_schema import build_raw_schema

KINDS_SCHEMA: Final = ".gitops-ctl.schema.json"
DATA_SCHEMA: Final = ".nac.schema.json"
SETTINGS_FILE: Final = ".vscode/settings.json"
_SETTINGS: Final = {
    "yaml.schemas": {
        KINDS_SCHEMA: ["clusters/**/*.yaml", ".gitops-ctl/**/*.yaml"],
        DATA_SCHEMA: ["*.nac.yaml", "data/**/*.yaml"],
    },
    "yaml.customTags": ["!env scalar", "!vault scalar"],
}


@dataclass(frozen=True, slots=True)
class EditorSetup:
    """The files to write, by their path in the checkout. `note` says what the user must add to settings of their own."""

    files: Mapping[str, str]
    note: str = ""

    def describe(self) -> Iterator[str]:
        """Yield the step for a preview, if there is one."""
        if self.files:
            yield f"write {', '.join(self.files)} for your editor, and list them in .git/info/exclude"


def plan_editor_setup(checkout: Path, products: Collection[str], *, refresh: bool) -> EditorSetup:
    """Plan the missing files, and with `refresh` also the schemas that exist. Existing settings are never changed."""
    builders: dict[str, Callable[[], str]] = {
        KINDS_SCHEMA: format_kinds_schema,
        DATA_SCHEMA: lambda: _format_data_schema(products),
    }
    files = {name: build() for name, build in builders.items() if refresh or _is_free(checkout / name)}

    settings = checkout / SETTINGS_FILE
    has_directory = settings.parent.is_dir() and not settings.parent.is_symlink()
    if _is_free(settings.parent) or (has_directory and _is_free(settings)):
        return EditorSetup({**files, SETTINGS_FILE: json.dumps(_SETTINGS, indent=2) + "\n"})
    if not files or (settings.is_file() and DATA_SCHEMA.encode() in settings.read_bytes()):
        return EditorSetup(files)
    return EditorSetup(files, f"{SETTINGS_FILE} is left as it is; for completion, add {json.dumps(_SETTINGS)[1:-1]}")


def write_editor_files(checkout: Path, setup: EditorSetup) -> None:
    """Write the planned files, and have this checkout's Git ignore them."""
    if not setup.files:
        return
    exclude = checkout / run_git("rev-parse", "--git-path", "info/exclude", directory=checkout)
    exclude.parent.mkdir(exist_ok=True)
    lines = exclude.read_bytes().splitlines() if exclude.exists() else []
    lines += [pattern for name in setup.files if (pattern := f"/{name}".encode()) not in lines]
    replace_file(exclude.resolve(), b"\n".join(lines) + b"\n")

    for name, text in setup.files.items():
        file = checkout / name
        file.parent.mkdir(exist_ok=True)
        replace_file(file, text.encode())  # it follows no symlink from the repository, which could lead anywhere


def format_kinds_schema() -> str:
    """Return one JSON Schema for the documents of all kinds."""
    schemas = [json.loads(path.read_bytes()) for path in sorted(find_manifest("json").iterdir())]
    return json.dumps(combine_editor_schemas(schemas), separators=(",", ":")) + "\n"


def _format_data_schema(products: Collection[str]) -> str:
    """Return one JSON Schema for the data of IOS-XE and of the other `products`."""
    schema = build_raw_schema("iosxe")
    for product in sorted(set(products) - {"iosxe"}):
        other = build_raw_schema(product, definition=product)
        schema["properties"][product] = other["properties"][product]
        schema["definitions"] |= other["definitions"]
    return json.dumps(schema, separators=(",", ":")) + "\n"


def _is_free(path: Path) -> bool:
    return not path.exists() and not path.is_symlink()
