"""A rule that needs a second person, for an input that reviewers adopted."""

import pytest

from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.core.ids import GroupKind
from gitops_ctl.trust.attribution.input_audit import Endorsement, InputAudit, InputChange, InputHistory, InputVersion
from gitops_ctl.trust.policy.parser import load_policy
from tests.support.trust.scenario import usual_team

RULES = (
    {"paths": [POLICY_PATH], "verbs": ["trust"], "roles": ["admin"]},
    {"paths": ["prod/**"], "verbs": ["edit"], "roles": ["admin"], "distinctFromAuthor": True},
    {"paths": ["**"], "verbs": ["edit"], "roles": ["admin"]},
)


@pytest.mark.parametrize(
    ("reviewers", "writers", "endorsers", "is_held"),
    [
        (("adm",), ("ann",), ("ann",), True),
        (("adm",), ("ann",), ("bob",), False),
        ((), (), (), True),
        ((), (), ("ann",), True),
        ((), (), ("ann", "bob"), False),
    ],
)
def test_the_author_of_a_squash_is_not_its_second_person(
    reviewers: tuple[str, ...], writers: tuple[str, ...], endorsers: tuple[str, ...], is_held: bool
) -> None:
    policy = load_policy(usual_team().policy({"admin": ["adm", "ann", "bob"]}, rules=RULES).encode())
    endorsements = tuple(Endorsement("e" * 40, name, frozenset({"base"}), policy) for name in endorsers)
    change = InputChange("c" * 40, reviewers, (), policy, writers, endorsements)
    history = InputHistory("base/map.yaml", False, (InputVersion("old", "new", (change,)),))
    audit = InputAudit([history], ["prod/kustomization.yaml"], policy)
    assert bool(audit.find_denial(GroupKind("", "ConfigMap"), "edit", False)) is is_held
