"""Inspect clones on disk."""

from pathlib import Path


def measure_size(path: Path) -> int:
    """Return the total size of the clone's files, in bytes."""
    return sum(file.stat().st_size for file in path.rglob("*") if file.is_file())
