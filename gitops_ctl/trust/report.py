"""Format commit reports for the command line, as table rows or JSON."""

from collections.abc import Sequence

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.trust.history_report import CommitReport
from gitops_ctl.trust.verdict import RuleDecision

COLUMNS = ("COMMIT", "VERDICT", "WHO", "CHANGES", "RULES OR REASON")
_MAX_SHOWN = 3


def to_json(report: CommitReport) -> JsonObject:
    """Return the commit and verdict, with its signer, principals and changes, or its rejection."""
    result: dict[str, object] = {
        "commit": report.commit,
        "subject": report.subject,
        "firstParentLine": report.on_mainline,
        "verdict": report.verdict,
    }
    result |= {name: text for name, text in (("skippedBy", report.skipped_by), ("recovers", report.recovers)) if text}
    if report.accepted is not None:
        accepted = report.accepted
        result |= {
            "signer": str(accepted.owner),
            "key": accepted.fingerprint,
            "judged": list(accepted.persons),
            "changes": [_change_to_json(decision) for decision in accepted.decisions],
        }
        if emergency := accepted.emergency:
            result["emergency"] = {"person": emergency.person, "reason": emergency.reason, "reverts": emergency.reverts}
    if report.refused is not None:
        details = report.refused.details
        result["refusal"] = {
            "message": report.refused.message,
            "code": report.refused.code.label,
            "hint": report.refused.hint,
            "pending": report.refused.is_pending,
            "path": details.path,
            "verb": details.verb,
            "rule": details.rule,
            "person": details.person,
            "key": details.key_seen,
            "merge": details.merge,
            "head": details.head,
        }
    return result  # type: ignore[return-value]  # built of JSON values only


def to_row(report: CommitReport) -> tuple[str, ...]:
    """Return a commit's row for the `verify` table: commit, verdict, who, changes, and the rules or the reason."""
    label = report.commit[:12] if report.on_mainline else f"  {report.commit[:12]}"
    if report.skipped_by:
        return (label, report.verdict, "", "", f"the recovery {report.skipped_by[:12]} takes its place")
    if report.refused is not None:
        details = report.refused.details
        change = f"{details.verb} {details.path}".strip()
        return (label, report.verdict, details.person or details.key_seen, change, report.refused.message)
    accepted = report.accepted
    assert accepted is not None
    who = str(accepted.owner)
    principals = ", ".join(accepted.persons)
    if principals and principals != who:
        who = f"{principals} ({who})"
    changes = [f"{decision.change.verb} {decision.change.path}".strip() for decision in accepted.decisions]
    rules = list(dict.fromkeys(decision.rule.split(" (")[0] for decision in accepted.decisions))
    rules += [f"recovery from {report.recovers[:12]}"] if report.recovers else []
    if emergency := accepted.emergency:
        rules.append(f'emergency revert of {emergency.reverts[:12]} without an approval: "{emergency.reason}"')
    return (label, report.verdict, who, _format_entries(changes) or "no change", ", ".join(rules))


def _change_to_json(decision: RuleDecision) -> JsonObject:
    change = decision.change
    return {
        "path": change.path,
        "verb": change.verb,
        "kind": str(change.kind) if change.kind else "",
        "object": str(change.object) if change.object else "",
        "rule": decision.rule,
        "persons": list(decision.persons),
    }


def _format_entries(entries: Sequence[str]) -> str:
    more = len(entries) - _MAX_SHOWN
    return ", ".join(entries[:_MAX_SHOWN]) + (f" and {more} more" if more > 0 else "")
