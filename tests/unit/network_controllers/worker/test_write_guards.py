"""What stops a write to a network controller, on the API server double."""

import pytest

from tests.support.network_controllers.engine import start_on_double
from tests.support.network_controllers.example import EXAMPLE
from tests.support.network_controllers.write_guards import WriteGuardTests


@pytest.fixture
async def engine(tmp_path):
    async with start_on_double(EXAMPLE, tmp_path) as harness:
        yield harness


class TestWriteGuards(WriteGuardTests):
    pass
