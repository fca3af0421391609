"""Plans what an existing trust policy needs for a new job. No I/O.

A verb that a rule decides already is left alone. The others go to the roles that may change the policy, so that nobody
gains a right that they could not have given themselves.
"""

import posixpath
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from typing import Final

from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.core.ids import GroupKind
from gitops_ctl.core.json_value import JsonObject, get_list
from gitops_ctl.documents.files.selection import CONTROL_DIRECTORY
from gitops_ctl.trust.policy.editing import add_proposer_path, add_rule, insert_rule
from gitops_ctl.trust.policy.model import POLICY_KIND, PolicyRule, TrustPolicy
from gitops_ctl.trust.policy.parser import load_policy
from gitops_ctl.trust.verify.authorize import FORGE_GATED_VERBS, is_allowed_in_forge_merge
from gitops_ctl.workflows.forge.policy import allow_verb

_EVERYDAY_VERBS: Final = ("edit", "delete", "consent", "control")
"""Other verbs, such as `install`, take as many people as a change of the policy."""


@dataclass(frozen=True, slots=True, kw_only=True)
class JobNeeds:
    """What people and the controller will change for a job.

    Attributes:
        directory, kinds: where its documents are, and their own kinds.
        verbs: those that it needs beyond `edit` and `delete`.
        shares_rights: it is new, and other Syncs of the namespace can use the account that applies it.
        proposer, proposed: the controller's name in the policy, and the files that its pull requests change.
    """

    directory: str
    kinds: Sequence[GroupKind]
    verbs: Sequence[str]
    shares_rights: bool = False
    proposer: str = ""
    proposed: Sequence[str] = ()


@dataclass(slots=True)
class PolicyEdit:
    """The text of a policy, and a phrase for each edit. If it `must_come_first`, the job's files need the new rules."""

    text: bytes
    steps: list[str] = field(default_factory=list)
    must_come_first: bool = False

    @property
    def policy(self) -> TrustPolicy:
        return load_policy(self.text, path=POLICY_PATH)


def plan_policy_edit(text: bytes, needs: JobNeeds) -> PolicyEdit:
    """Return the policy `text` with what it lacks for a job."""
    edit = PolicyEdit(text)
    sample = posixpath.join(needs.directory, "sync.yaml")
    for rule in list(_list_missing_rules(edit.policy, needs, sample)):
        verbs, paths, roles = (", ".join(map(str, get_list(rule, name))) for name in ("verbs", "paths", "roles"))
        people = f", {rule['threshold']} of them" if "threshold" in rule else ""
        edit.text = add_rule(edit.text, rule, policy_path=POLICY_PATH)
        edit.steps.append(f"add a rule to {POLICY_PATH}: {verbs} in {paths} for {roles}{people}")
        edit.must_come_first |= "edit" in get_list(rule, "verbs")

    if needs.shares_rights:
        _restrict_kinds(edit, needs, sample)

    policy = edit.policy
    proposer = policy.proposers.get(needs.proposer)
    for file in needs.proposed:
        if proposer and not any(glob.matches(file) for glob in proposer.paths):
            edit.text = add_proposer_path(edit.text, proposer.name, file)
            edit.steps.append(f"let the controller's pull requests change {file}, which still takes a review")

    # Without review, the person who has the verb signs it, and the forge need not be trusted with it.
    by_pull_request = policy.has_forge and policy.requires_review
    for verb in needs.verbs:
        if by_pull_request and verb in FORGE_GATED_VERBS and not is_allowed_in_forge_merge(policy, verb):
            edit.text = allow_verb(edit.text, verb)
            edit.steps.append(
                f"let a pull request carry the verb {verb} for any job, if a person who has that verb approves it"
            )
    return edit


def _list_missing_rules(policy: TrustPolicy, needs: JobNeeds, sample: str) -> Iterator[JsonObject]:
    admins = policy.find_rule(path=POLICY_PATH, verb="trust", kind=POLICY_KIND)
    if admins is None:
        return
    roles = sorted(admins.roles)
    paths = [posixpath.join(needs.directory, "**")]

    # The Sync's own document has none of the job's kinds, so editing needs a rule for the whole directory.
    missing = [verb for verb in ("edit", "delete") if not policy.find_rule(path=sample, verb=verb, kind=None)]
    for verb in needs.verbs:
        if not any(policy.find_rule(path=sample, verb=verb, kind=kind) for kind in needs.kinds):
            missing.append(verb)

    joint = [verb for verb in missing if verb not in _EVERYDAY_VERBS and admins.threshold > 1]
    if single := [verb for verb in missing if verb not in joint]:
        yield {"paths": paths, "verbs": single, "roles": roles}
    if joint:
        yield {"paths": paths, "verbs": joint, "roles": roles, "threshold": admins.threshold}

    outside = (file for file in needs.proposed if not file.startswith(f"{needs.directory}/"))
    if files := [file for file in outside if not policy.find_rule(path=file, verb="edit", kind=None)]:
        yield {"paths": files, "verbs": ["edit"], "roles": roles}


def _restrict_kinds(edit: PolicyEdit, needs: JobNeeds, sample: str) -> None:
    """Keep the authors of other directories from declaring the job's kinds there, now that an account may apply them."""
    policy = edit.policy
    own = policy.find_rule(path=sample, verb="edit", kind=needs.kinds[0])
    if own is None:
        return

    wider: list[PolicyRule] = []
    for rule in policy.rules:
        if "edit" not in rule.verbs or (rule.kinds is not None and rule.kinds.isdisjoint(needs.kinds)):
            continue
        is_elsewhere = rule.paths and all(glob.text.startswith(f"{CONTROL_DIRECTORY}/") for glob in rule.paths)
        if not is_elsewhere and not _list_members(policy, rule) <= _list_members(policy, own):
            wider.append(rule)
        if rule.paths is None and (rule.kinds is None or rule.kinds.issuperset(needs.kinds)):
            break  # no later rule decides about these kinds
    if not wider:
        return

    threshold = {"threshold": own.threshold} if own.threshold > 1 else {}
    rule_text: JsonObject = {
        "kinds": list(map(str, needs.kinds)),
        "verbs": ["edit"],
        "roles": list(own.roles),
        **threshold,
    }
    edit.text = insert_rule(edit.text, rule_text, before=wider[0].number)
    kinds = ", ".join(kind.kind for kind in needs.kinds)
    edit.steps.append(f"add a rule to {POLICY_PATH}: in any directory, only {', '.join(own.roles)} may edit {kinds}")


def _list_members(policy: TrustPolicy, rule: PolicyRule) -> set[str]:
    return {person for person in policy.people if policy.has_role(person, rule.roles)}
