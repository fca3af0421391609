"""The per-user cache of downloaded and built programs."""

import os
from pathlib import Path


def get_programs_cache() -> Path:
    """Return the directory for downloaded and built programs."""
    base = os.environ.get("XDG_CACHE_HOME") or str(Path.home() / ".cache")
    return Path(base).absolute() / "gitops-ctl" / "peers"
