"""The fixture of the migration tests."""

from pathlib import Path

import pytest

from tests.support.sync.migrate.checkouts import MigrationBench


@pytest.fixture
def bench(tmp_path: Path) -> MigrationBench:
    (tmp_path / "checkout").mkdir()
    return MigrationBench(tmp_path / "checkout")
