"""`gitops-ctl trust test`: query a trust policy, or replay history against it, offline."""

import stat
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import get_args

import click

from gitops_ctl.api.gitops.trust_policy import RuleVerb
from gitops_ctl.cli.checkout_options import directory_option, policy_path_option
from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, echo, output_option, write_result
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import GroupKind
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.trust.chain import VerdictCache
from gitops_ctl.trust.checkout import find_checkout_root, open_checkout
from gitops_ctl.trust.history_report import CommitReport, report_history
from gitops_ctl.trust.policy.model import ANY_DEVICE_CONFIG, PolicyRule
from gitops_ctl.trust.policy.parser import TrustPolicy, load_policy
from gitops_ctl.trust.report import to_json
from gitops_ctl.trust.verify.authorize import FORGE_GATED_VERBS
from gitops_ctl.workflows.checkout.files import normalize_repository_path

EXIT_NO = 1
EXIT_DIFFERENT = 2
COLUMNS = ("COMMIT", "NOW", "BY THE OTHER POLICY", "SUBJECT", "REASON")


@dataclass(frozen=True, slots=True)
class _VerdictPair:
    """The verdicts on one commit under its actual policy and under the tested one."""

    actual: CommitReport
    replayed: CommitReport

    @property
    def differs(self) -> bool:
        return self.actual.verdict != self.replayed.verdict

    @property
    def reason(self) -> str:
        refused = self.replayed.refused or self.actual.refused
        return refused.message if refused is not None else ""


@click.command()
@click.argument("question", nargs=-1, metavar="[PERSON VERB PATH]")
@click.option("--kind", metavar="KIND.GROUP", help="Kind of the document at PATH.")
@click.option("--history", metavar="RANGE", help="List the commits in `A..B` that would get a different verdict.")
@click.option(
    "--policy", "file", type=click.Path(exists=True, dir_okay=False, path_type=Path), help="Policy file to test."
)
@policy_path_option
@directory_option
@output_option
def test(  # noqa: PLR0913 - one parameter per option
    question: tuple[str, ...],
    *,
    kind: str | None,
    history: str | None,
    file: Path | None,
    policy_path: str,
    directory: Path,
    output: OutputFormat,
) -> int:
    """Test whether PERSON may perform VERB on PATH, and show the deciding rule.

    With --history, replay a range of commits instead. The policy comes from the checkout or from --policy.

    Exit code: 0 if the action is allowed or no verdict differs, 1 if it is denied, 2 if a verdict differs.
    """
    policy = load_policy(_read_policy(file or find_checkout_root(directory) / policy_path), path=policy_path)
    if history is not None and not question:
        return _replay(policy, history, policy_path=policy_path, directory=directory, output=output)
    if len(question) != 3 or history is not None:
        raise click.UsageError("pass either PERSON VERB PATH or --history RANGE")
    if kind and GroupKind.parse(kind).kind == ANY_DEVICE_CONFIG.kind:
        raise click.BadParameter("a document has one kind, such as IOSXRConfig.config.cisco.vk", param_hint="--kind")
    return _evaluate_permission(policy, *question, kind=GroupKind.parse(kind) if kind else None, output=output)


def _read_policy(source: Path) -> bytes:
    try:
        # Not is_file(): since Python 3.14 it hides why a path is inaccessible.
        with suppress(FileNotFoundError, NotADirectoryError):
            if stat.S_ISREG(source.stat().st_mode):
                return source.read_bytes()
        what = f"there is no trust policy at {source}"
    except OSError as error:
        what = f"cannot read the trust policy at {source}: {error.strerror}"
    raise Refused(what, code=ErrorCode.USAGE, hint="pass one with --policy")


def _evaluate_permission(
    policy: TrustPolicy, person: str, verb: str, path: str, *, kind: GroupKind | None, output: OutputFormat
) -> int:
    if person not in policy.people:
        raise Refused(
            f"{person} is not a person in the policy", code=ErrorCode.USAGE, hint=f"known: {', '.join(policy.people)}"
        )
    if verb not in get_args(RuleVerb):
        raise Refused(f"unknown verb {verb}", code=ErrorCode.USAGE, hint=f"known: {', '.join(get_args(RuleVerb))}")
    path = path if verb == "merge" else normalize_repository_path(path)
    rule = policy.find_merge_rule() if verb == "merge" else policy.find_rule(path=path, verb=verb, kind=kind)
    is_allowed = rule is not None and policy.has_role(person, rule.roles)
    others = _describe_other_kinds(policy, rule, verb=verb, path=path) if kind is None or not kind.group else ""
    conditions = ", ".join(filter(None, (_describe_conditions(policy, rule, verb=verb), others)))
    data: JsonObject = {
        "person": person,
        "verb": verb,
        "path": path,
        "may": is_allowed,
        "rule": str(rule) if rule else "",
        "conditions": conditions,
    }
    row = ("yes" if is_allowed else "no", str(rule) if rule else "no rule grants this verb here", conditions)
    write_result(CommandResult("TrustAnswer", data, Table(("MAY", "RULE", "CONDITIONS"), (row,))), form=output)
    return 0 if is_allowed else EXIT_NO


def _describe_other_kinds(policy: TrustPolicy, rule: PolicyRule | None, *, verb: str, path: str) -> str:
    """Return a note that names the document kinds for which a rule other than `rule` decides, or "" if none."""
    named = sorted({kind for item in policy.rules if verb in item.verbs for kind in item.kinds or ()})
    others = [str(kind) for kind in named if policy.find_rule(path=path, verb=verb, kind=kind) is not rule]
    return f"another rule decides with --kind {' or '.join(others)}" if others else ""


def _describe_conditions(policy: TrustPolicy, rule: PolicyRule | None, *, verb: str) -> str:
    """Describe what a trust rule requires besides a role: several people, not the author, or no merge by the forge.

    Returns "" if there is no rule or no such condition.
    """
    if rule is None:
        return ""
    conditions = [f"needs {rule.threshold} people"] if rule.threshold > 1 else []
    conditions += ["not the author"] if rule.is_distinct(verb) else []
    if policy.merges is not None and verb in FORGE_GATED_VERBS and verb not in policy.merges.allow_verbs:
        conditions.append("not through a forge merge")
    return ", ".join(conditions)


def _replay(policy: TrustPolicy, history: str, *, policy_path: str, directory: Path, output: OutputFormat) -> int:
    compared = _compare_verdicts(policy, history, policy_path=policy_path, directory=directory)
    different = [item for item in compared if item.differs]
    rows = tuple(
        (item.actual.commit[:12], item.actual.verdict, item.replayed.verdict, item.actual.subject, item.reason)
        for item in different
    )
    data: JsonObject = {
        "policyDigest": policy.digest,
        "different": len(different),
        "commits": [
            {**to_json(item.replayed), "verdictNow": item.actual.verdict, "differs": item.differs} for item in compared
        ],
    }
    if output.is_table:
        echo(f"{len(compared)} commits, {len(different)} with a different verdict", err=True)
    names = tuple(item.actual.commit for item in different)
    write_result(CommandResult("TrustReplay", data, Table(COLUMNS, rows), names), form=output)
    return EXIT_DIFFERENT if different else 0


def _compare_verdicts(
    policy: TrustPolicy, history: str, *, policy_path: str, directory: Path
) -> Sequence[_VerdictPair]:
    with open_checkout(directory) as checkout:
        request = checkout.build_range_request(history, policy_path=policy_path)
        now, then = (
            list(report_history(checkout.store, request=request, cache=VerdictCache(), policy=item))
            for item in (None, policy)
        )
        # A recovery may count under only one of the policies, and what its skipped commits merge is not reported.
        tested = {report.commit: report for report in then}
        return [_VerdictPair(report, tested[report.commit]) for report in now if report.commit in tested]
