"""What `lab site --review` adds: review, a pilot stage, a person on call, and a branch that takes no direct push."""

from typing import Final

from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.lab.demo.forge import DemoForgeRepository
from gitops_ctl.lab.demo.repository import NETWORK, DemoRepository
from gitops_ctl.lab.site.repository import SYNC_FILE
from gitops_ctl.trust.emergency.declaration import RATIFICATIONS
from gitops_ctl.trust.policy import editing
from gitops_ctl.trust.policy.model import EMERGENCY_VERB

_ON_CALL: Final = "on-call"
_RULES: Final[tuple[JsonObject, ...]] = (
    {"paths": ["**"], "verbs": [EMERGENCY_VERB], "roles": [_ON_CALL]},
    {"paths": [f"{RATIFICATIONS}/**"], "verbs": ["edit"], "roles": ["approver"]},
)
_STAGES: Final = """\
  # A change goes to zone a first. The other switches follow once that has run it for two minutes.
  stages:
    - {name: pilot, selector: {matchLabels: {topology.kubernetes.io/zone: a}}, soak: 2m}
"""


def write_review(repository: DemoRepository) -> None:
    """Edit the trust policy and the Sync in the checkout."""
    checkout = repository.git.checkout
    policy = (checkout / POLICY_PATH).read_bytes()
    policy = editing.add_person(policy, NETWORK, roles=[_ON_CALL])
    for rule in _RULES:
        policy = editing.add_rule(policy, rule, policy_path=POLICY_PATH)
    policy = editing.set_review(policy, is_required=True)
    repository.write(POLICY_PATH, policy.decode())

    repository.write(SYNC_FILE, (checkout / SYNC_FILE).read_text(encoding="utf-8") + _STAGES)


async def protect_branch(repository: DemoForgeRepository) -> None:
    """Refuse direct pushes. The required check asks for the approval, so that an emergency revert can pass without."""
    await repository.call_forge("PATCH", "/branch_protections/main", {"enable_push": False})
