"""The recorded seconds of each test file, which choose the tests of `make test` and order long runs."""

from collections.abc import Mapping
from pathlib import Path
from typing import Final

DURATIONS_FILE: Final = "tests/durations.txt"
_HEADER: Final = "# Tier, seconds on one pytest worker, and file. `make durations` writes this file.\n"


def read_durations(root: Path, tier: str) -> dict[str, float]:
    """Return the seconds that the tests of this tier take in each file."""
    return {file: seconds for (recorded_tier, file), seconds in _read_rows(root).items() if recorded_tier == tier}


def update_durations(root: Path, tier: str, measured: Mapping[str, float]) -> None:
    """Store the seconds of the files that ran, and drop the files that no longer exist."""
    rows = _read_rows(root) | {(tier, file): seconds for file, seconds in measured.items()}
    lines = (
        f"{name} {seconds:.2f} {file}\n" for (name, file), seconds in sorted(rows.items()) if (root / file).exists()
    )
    (root / DURATIONS_FILE).write_text(_HEADER + "".join(lines))


def _read_rows(root: Path) -> dict[tuple[str, str], float]:
    path = root / DURATIONS_FILE
    lines = path.read_text().splitlines() if path.exists() else []
    rows = (line.split() for line in lines if not line.startswith("#"))
    return {(tier, file): float(seconds) for tier, seconds, file in rows}
