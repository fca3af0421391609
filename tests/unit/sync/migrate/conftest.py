"""The fixture of the migration tests."""

from pathlib import Path

import pytest

from tests.support.sync.migrate.checkouts import MigrateHarness


@pytest.fixture
def harness(tmp_path: Path) -> MigrateHarness:
    (tmp_path / "checkout").mkdir()
    return MigrateHarness(tmp_path / "checkout")
