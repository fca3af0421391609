"""A reconcile uses the cached Proposal or the result of the last write, whichever is newer."""

import pytest

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.git.proposal.state import ProposalState
from gitops_ctl.kube.runtime.expectations import DEADLINE_S
from tests.support.clocks import JumpingClock
from tests.support.git.proposal.harness import CREATED


def proposal(version: str, *, uid: str = "1") -> JsonObject:
    return {"metadata": {"uid": uid, "resourceVersion": version}}


@pytest.fixture
def written_state() -> ProposalState:
    """Return a state whose last write has just returned version 10."""
    result = ProposalState()
    result.record_write(proposal("10"), JumpingClock(wall=CREATED))
    return result


def test_a_cache_that_is_behind_our_write_is_not_believed_for_a_while(written_state: ProposalState) -> None:
    now_s = written_state.written_s
    assert written_state.select_newest(proposal("9"), now_s=now_s + DEADLINE_S - 1) == proposal("10")
    assert written_state.select_newest(proposal("11"), now_s=now_s) == proposal("11")
    assert written_state.select_newest(proposal("2", uid="2"), now_s=now_s) == proposal("2", uid="2")


def test_a_server_that_was_restored_from_before_our_write_is_believed_in_the_end(written_state: ProposalState) -> None:
    assert written_state.select_newest(proposal("5"), now_s=written_state.written_s + DEADLINE_S) == proposal("5")


def test_without_a_write_the_cache_is_believed() -> None:
    result = ProposalState(stored=proposal("10"))
    assert result.select_newest(proposal("9"), now_s=0.0) == proposal("9")
