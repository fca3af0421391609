"""Plans the signed commits of `gitops-ctl onboard`, with the trust rules that devices and network controllers need."""

from collections.abc import Iterable
from pathlib import Path

from gitops_ctl.api.names import CONFIG_GROUP, DRIVER_BY_CONFIG_KIND, POLICY_PATH
from gitops_ctl.cli.setup.commit_plan import CommitPlan, CommitPurpose
from gitops_ctl.core.ids import GroupKind
from gitops_ctl.trust.changes.config_verbs import IOSXE_CONFIG
from gitops_ctl.trust.policy.parser import load_policy
from gitops_ctl.trust.policy.template import CONTROLLER_RULES, DEVICE_RULES
from gitops_ctl.workflows.onboarding.layout import RepositoryLayout
from gitops_ctl.workflows.onboarding.policy_rules import (
    list_missing_controller_rules,
    list_missing_rules,
    list_rules_to_extend,
)
from gitops_ctl.workflows.onboarding.repository import DraftRepository
from gitops_ctl.workflows.upgrade.rule import SOLE_ADMIN_RULE, build_first_rule

_PURPOSE = CommitPurpose(
    "devices",
    (*DEVICE_RULES, SOLE_ADMIN_RULE),
    "Then run this `onboard` command again. It stores the logins, and compares the devices.",
)
_CONTROLLER_PURPOSE = CommitPurpose(
    "network controllers", CONTROLLER_RULES, "Then run this `onboard` command again. It stores the login, and compares."
)


class ControllerCommitPlan(CommitPlan):
    """The commits of `onboard` for a network controller. An existing trust policy gets the rules that it lacks."""

    def __init__(self, repository: DraftRepository, layout: RepositoryLayout, *, key: Path | None) -> None:
        file = repository.draft / POLICY_PATH
        super().__init__(repository, _CONTROLLER_PURPOSE, policy=file.read_bytes() if file.exists() else b"", key=key)
        if self._policy:
            directories = {"NetworkController": layout.inventory, "NetworkControllerConfig": layout.configs}
            self._rules = list(list_missing_controller_rules(load_policy(self._policy, path=POLICY_PATH), directories))


class DeviceCommitPlan(CommitPlan):
    """The commits of `onboard`. An existing trust policy gets the rules that it lacks for devices."""

    def __init__(self, repository: DraftRepository, *, inventory: str, configs: str, key: Path | None) -> None:
        """`inventory` and `configs` are the directories of the CiscoDevices and of the device configurations."""
        file = repository.draft / POLICY_PATH
        super().__init__(repository, _PURPOSE, policy=file.read_bytes() if file.exists() else b"", key=key)
        self._directories = {"CiscoDevice": inventory, **dict.fromkeys(DRIVER_BY_CONFIG_KIND, configs)}
        self.permit(())

    def permit(self, kinds: Iterable[str]) -> None:
        """Plan the changes that an existing trust policy needs to permit IOSXEConfig and the configuration `kinds`.

        Replaces the previous plan. Without a policy, nothing is planned.
        """
        if self._policy:
            more = sorted({GroupKind(CONFIG_GROUP, kind) for kind in kinds} - {IOSXE_CONFIG})
            self._extended = list(list_rules_to_extend(load_policy(self._policy, path=POLICY_PATH), more))
            policy = load_policy(self._extend_rules(), path=POLICY_PATH)
            self._rules = list(list_missing_rules(policy, more, self._directories))
            # Only beside other rules: adding a switch must not come to need an admin.
            if self._rules and (rule := build_first_rule(policy)):
                self._rules.append(rule)
