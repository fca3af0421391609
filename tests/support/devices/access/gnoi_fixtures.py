"""Fixtures of the gNOI tests. Import `pki` into the test module."""

import pytest

from tests.support.devices.access.gnoi_pki import GnoiPki


@pytest.fixture(scope="module")
def pki(tmp_path_factory: pytest.TempPathFactory) -> GnoiPki:
    """One authority of devices."""
    return GnoiPki(tmp_path_factory.mktemp("pki"))
