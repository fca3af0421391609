"""Fixtures for Proposal tests: a proposer key and a repository harness."""

from pathlib import Path

import pytest

from tests.support.core.repository.keys import SshKey
from tests.support.git.proposal.harness import ProposalHarness


@pytest.fixture(scope="module")
def key(tmp_path_factory: pytest.TempPathFactory) -> SshKey:
    return SshKey.generate(tmp_path_factory.mktemp("keys"))


@pytest.fixture
def harness(tmp_path: Path, key: SshKey) -> ProposalHarness:
    return ProposalHarness.make(tmp_path, key=key)
