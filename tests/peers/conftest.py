"""Fixtures that tests against real components share."""

from collections.abc import Iterator

import pytest

from tests.support.core.repository.forks import forked_children


@pytest.fixture
def forked_fetches() -> Iterator[None]:
    """For tests that are not about the process of a fetch, its environment or its limits."""
    with forked_children():
        yield
