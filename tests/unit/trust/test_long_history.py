"""A long history is fully verified in limited steps, with bounded state between them."""

from datetime import UTC, datetime
from pathlib import Path

import pytest

from tests.support.trust.history import signed_history


@pytest.mark.slow
def test_a_long_history_is_accepted_in_passes_with_bounded_memory(tmp_path: Path) -> None:
    scenario = signed_history(tmp_path / "long", commits=300)
    scenario.now = datetime.now(UTC)
    verdict = scenario.verify(limit=100)
    judged = [verdict.judged]
    while verdict.pending:
        verdict = scenario.verify(limit=100)
        judged.append(verdict.judged)
    assert (verdict.verdict, verdict.accepted, judged) == ("Accepted", scenario.repo.head("main"), [100, 100, 100])
    assert len(scenario.cache.policies) == 1
    assert scenario.cache.get_merge_progress("any", "merge") == set()
