"""Finds the public projects that `make conformance` was given."""

import os
from pathlib import Path


def list_examples(product: str, main: str = "simple") -> list[Path]:
    """Return the main example of a product, and its other projects in both directories."""
    first = Path(os.environ.get("GITOPS_CTL_NAC_CONTROLLERS", ""), product)
    more = os.environ.get("GITOPS_CTL_NAC_MORE_CONTROLLERS")
    directories = [first, *([Path(more, product)] if more else [])]
    return sorted({first / main, *(path.parent for directory in directories for path in directory.glob("*/data"))})
