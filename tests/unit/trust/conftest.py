"""Keys and repositories shared by the trust tests."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.core.repository.keys import GpgHome
from tests.support.trust.scenario import Team, TrustScenario, usual_team


@pytest.fixture(scope="session")
def team() -> Team:
    return usual_team()


@pytest.fixture(scope="session")
def gpg_home() -> Iterator[GpgHome]:
    with GpgHome() as home:
        yield home


@pytest.fixture
def scenario(tmp_path: Path, team: Team) -> TrustScenario:
    """A repository whose root holds the policy of `Team.policy`."""
    return TrustScenario.begin(tmp_path / "repo", team.policy(), signer=team["adm"])
