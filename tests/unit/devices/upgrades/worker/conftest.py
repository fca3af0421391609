"""Builds the harness for tests of the upgrade worker."""

import pytest

from tests.support.devices.upgrades.worker_harness import UpgradeHarness


@pytest.fixture
def build(tmp_path):
    made = []

    def make(**settings):
        made.append(UpgradeHarness(tmp_path, **settings))
        return made[-1]

    yield make
    for harness in made:
        harness.journal.close()
        assert harness.violations() == []
