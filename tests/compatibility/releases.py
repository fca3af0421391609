"""Access to what each release recorded."""

import json
import subprocess
import tarfile
from pathlib import Path
from typing import Any

import msgspec

from tests.doubles.apiserver.api import Snapshot

FIXTURES = Path(__file__).parent / "fixtures"
RELEASES = sorted(FIXTURES.iterdir())
"""One directory per released commit."""
LAST_RELEASE = FIXTURES / "5e906be87"


def read_json(path: Path) -> Any:
    return json.loads(path.read_bytes())


def assert_read_in_full(value: Any, stored: Any) -> None:
    """Assert that a decoded record still has all that was stored. It may have gained fields."""
    assert _drop_new_fields(json.loads(msgspec.json.encode(value)), stored) == stored


def _drop_new_fields(value: Any, stored: Any) -> Any:
    if isinstance(value, dict) and isinstance(stored, dict):
        return {key: _drop_new_fields(value[key], stored[key]) for key in value if key in stored}
    if isinstance(value, list) and isinstance(stored, list) and len(value) == len(stored):
        return list(map(_drop_new_fields, value, stored, strict=False))
    return value


def clone_repository(release: Path, directory: Path) -> Path:
    """Check out the release's example repository, without a remote."""
    subprocess.run(["git", "clone", "--quiet", release / "state" / "repository.bundle", directory], check=True)
    subprocess.run(["git", "-C", directory, "remote", "remove", "origin"], check=True)
    return directory


def extract_archive(archive: Path, directory: Path) -> Path:
    """Unpack a recorded directory. An archive keeps its empty directories and file modes, which Git would not."""
    with tarfile.open(archive) as content:
        content.extraction_filter = lambda member, _path: member  # the archive is ours
        content.extractall(directory)
    return directory


def restore_objects(api: Any, stored: Any) -> None:
    """Add the recorded objects to today's CRDs and RBAC rules."""
    objects: Any = api.snapshot().objects
    for path, items in stored["objects"].items():
        collection = objects.setdefault(tuple(path.split("/")), {})
        collection |= {(item["metadata"].get("namespace", ""), item["metadata"]["name"]): item for item in items}
    api.seed += 1  # or new objects would get the UIDs of recorded ones
    api.restore(Snapshot(objects, max(stored["version"], api.store.version)))
