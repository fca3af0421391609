"""Access to what each release recorded."""

import json
import subprocess
from pathlib import Path
from typing import Any

FIXTURES = Path(__file__).parent / "fixtures"
RELEASES = sorted(FIXTURES.iterdir())
"""One directory per released commit."""


def read_json(path: Path) -> Any:
    return json.loads(path.read_bytes())


def clone_repository(release: Path, directory: Path) -> Path:
    """Check out the release's example repository, without a remote."""
    subprocess.run(["git", "clone", "--quiet", release / "state" / "repository.bundle", directory], check=True)
    subprocess.run(["git", "-C", directory, "remote", "remove", "origin"], check=True)
    return directory
