"""One repository for all simulations of a worker."""

from collections.abc import Callable, Iterator

import pytest
import structlog

from tests.support.logs import configured_logs
from tests.support.simulation.explorer import Explorer
from tests.support.simulation.git import SignedCommits
from tests.support.simulation.scenarios import Scenario, make_signed_commits


@pytest.fixture(scope="session")
def signed_commits(tmp_path_factory: pytest.TempPathFactory) -> SignedCommits:
    """Commits that real git signs, made once."""
    return make_signed_commits(tmp_path_factory.mktemp("commits"))


@pytest.fixture(scope="session")
def explorers(
    signed_commits: SignedCommits, tmp_path_factory: pytest.TempPathFactory
) -> Callable[[Scenario], Explorer]:
    """The explorer of a story; each has one reference run."""
    known: dict[str, Explorer] = {}

    def of(scenario: Scenario) -> Explorer:
        if scenario.name not in known:
            known[scenario.name] = Explorer(signed_commits, scenario, tmp_path_factory.mktemp("worlds"))
        return known[scenario.name]

    return of


@pytest.fixture(autouse=True)
def _silent_logs() -> Iterator[None]:
    """Thousands of processes die here; what they log is of no use."""
    with configured_logs(wrapper_class=structlog.make_filtering_bound_logger(50)):
        yield
