"""The upstream example projects for network controllers; see docs/develop/conformance.md."""

import os
from pathlib import Path

import pytest


@pytest.fixture(scope="session")
def controller_examples() -> Path:
    """The directory with `catalyst_center/` and `sdwan/`."""
    if not os.environ.get("GITOPS_CTL_NAC_CONTROLLERS"):
        pytest.fail("GITOPS_CTL_NAC_CONTROLLERS is not set: run make conformance CONTROLLERS=DIR", pytrace=False)
    return Path(os.environ["GITOPS_CTL_NAC_CONTROLLERS"])
