"""Writes an imported configuration as a raw data file."""

import re
from dataclasses import dataclass
from typing import Any

from gitops_ctl.iosxe.mapping.importer import ImportResult
from gitops_ctl.nac.writer import format_yaml


@dataclass(frozen=True, slots=True, repr=False)
class _EnvTag:
    """`format_yaml` writes the repr of a value that is no text."""

    key: str

    def __repr__(self) -> str:
        return f"!env {self.key}"


def name_secret_keys(device: str, imported: ImportResult) -> dict[str, str]:
    """Return the key in the Secret for each secret pointer. All devices of a project may share one Secret."""
    return {
        pointer: re.sub(r"[^A-Z0-9]+", "_", f"{device[:64]}{pointer}".upper()).strip("_")
        for pointer in imported.secret_pointers
    }


def format_raw_data(device: str, imported: ImportResult) -> str:
    """Return a data file with one device, in which every secret is an `!env` reference."""
    configuration = _convert(imported.configuration, "", name_secret_keys(device, imported))
    return format_yaml({"iosxe": {"devices": [{"name": device, "configuration": configuration}]}})


def _convert(value: Any, pointer: str, secret_keys: dict[str, str]) -> Any:
    if pointer in secret_keys:
        return _EnvTag(secret_keys[pointer])
    if isinstance(value, dict):
        return {key: _convert(member, f"{pointer}/{key}", secret_keys) for key, member in value.items()}
    if isinstance(value, list):
        return [_convert(item, f"{pointer}/{position}", secret_keys) for position, item in enumerate(value)]
    # Text from a device must never be evaluated as a template.
    return value.replace("${", "$${").replace("%{", "%%{") if isinstance(value, str) else value
