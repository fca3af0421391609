"""`ResolvedFilesStale` names the switches that were written from stale files, and no others."""

from datetime import timedelta

import pytest

from gitops_ctl.core.conditions import Condition
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.git.source.model import Acceptance, GitSourceSnapshot
from gitops_ctl.git.source.status import build_status
from tests.support.notify.judged import NOW
from tests.unit.jobs.test_consents import an_object, read_verdict

STALE = Condition("ResolvedFilesStale", "True", "ResolvedFilesStale", "the files are stale")
CHECKING = Condition("ResolvedFilesStale", "Unknown", "CheckingResolvedFiles")
MATCHING = Condition("ResolvedFilesStale", "False", "UpToDate")


def follow_checks(*checks):
    """Return the status of a source after these results, of commits that are an hour apart."""
    status = {}
    for number, (condition, configs) in enumerate(checks):
        accepted = Acceptance(
            revision=str(number) * 40,
            policy_digest="",
            key_set_digest="",
            root="",
            tag="",
            verifier_version=1,
            at=NOW + timedelta(hours=number),
        )
        snapshot = GitSourceSnapshot(
            trusted=True, verdict="Accepted", accepted=accepted, resolved_files=condition, stale_configs=configs
        )
        status = build_status(snapshot, previous=status, generation=2, interval_s=60, now=NOW)
    return status


def test_the_time_lasts_through_later_commits_and_a_restart_until_the_files_match():
    checks = [(STALE, ("a",)), (CHECKING, ("a",)), (STALE, ("a", "b")), (STALE, ())]
    assert follow_checks(*checks)["staleFiles"] == {"since": to_rfc3339(NOW), "configs": ["a", "b"]}
    assert "staleFiles" not in follow_checks(*checks, (MATCHING, ()))


@pytest.mark.parametrize(
    ("is_stale", "minutes", "result", "is_named"),
    [
        (True, 1, "Applied", True),
        (True, -1, "Applied", False),
        (True, 1, "RolledBack", False),
        (False, 1, "Applied", False),
    ],
)
def test_the_verdict_names_a_switch_that_has_got_its_stale_file(is_stale, minutes, result, is_named):
    at = to_rfc3339(NOW + timedelta(minutes=minutes))
    config = an_object("IOSXEConfig", history=[{"trigger": "Change", "result": result, "at": at}])
    name = config["metadata"]["name"]
    source = an_object("GitSource", **follow_checks((STALE, (name if is_stale else "other",))))
    source["metadata"]["name"] = "main"

    verdict = read_verdict(source, config)
    assert (verdict["reason"], name in verdict["message"], at in verdict["message"]) == (
        STALE.reason,
        is_named,
        is_named,
    )
