"""Input and result types of `explain rollout`."""

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from datetime import datetime

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.model.device import Device, Preflight
from gitops_ctl.devices.model.identity import activation_child_name
from gitops_ctl.devices.model.ledger.codec import Ledger
from gitops_ctl.devices.model.node import DeviceNode
from gitops_ctl.devices.model.upgrade import Upgrade
from gitops_ctl.devices.upgrades.evaluate.activation import is_activation_accepted
from gitops_ctl.devices.upgrades.evaluate.preconditions import TargetInputs
from gitops_ctl.devices.upgrades.plan.epochs import ObservedFleetPolicy
from gitops_ctl.devices.upgrades.plan.fleet_scan import FleetScan
from gitops_ctl.devices.upgrades.plan.freeze import is_history_lost
from gitops_ctl.devices.upgrades.plan.frozen import FrozenRollout, RolloutControl
from gitops_ctl.devices.upgrades.plan.sources import SourceSecret
from gitops_ctl.devices.upgrades.plan.targets import FrozenTarget


@dataclass(frozen=True, slots=True)
class UnmetCondition:
    """A condition that is not met yet.

    Attributes:
        reason: the status reason, if there is one for it.
        message: what is missing, with the numbers.
        remedy: what a user can do, or "" if only waiting helps.
    """

    reason: str
    message: str
    remedy: str = ""

    def to_json(self) -> JsonObject:
        """Return the JSON output form, omitting empty fields."""
        obj = {"reason": self.reason, "message": self.message, "remedy": self.remedy}
        return {name: value for name, value in obj.items() if value}


@dataclass(frozen=True, slots=True)
class SyncHold:
    """A Sync's hold on the rollout's document."""

    sync: str
    reason: str
    message: str
    location: str = ""


@dataclass(frozen=True, slots=True)
class ExplainInputs:
    """Everything that was read for an explanation.

    Attributes:
        policy: None if it could not be read.
        devices: those in the namespace, by UID.
        nodes: by name; None if they could not be read.
        secrets: the image source Secrets by name; None if they could not be read.
        pods: the active Pods of each Node that was queried.
        ledger: None if it could not be read.
        hold: set if a Sync holds the document.
        accepted: the GitSource's accepted revision, or "" if unknown.
        requests: the URL of each open pull request, by purpose.
    """

    rollout: JsonObject
    now: datetime
    policy: ObservedFleetPolicy | None = None
    devices: Mapping[str, Device] = field(default_factory=dict)
    nodes: Mapping[str, DeviceNode] | None = None
    upgrades: tuple[Upgrade, ...] = ()
    fleet: FleetScan | None = None
    secrets: Mapping[str, SourceSecret] | None = None
    pods: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    ledger: Ledger | None = None
    hold: SyncHold | None = None
    accepted: str = ""
    requests: Mapping[str, str] = field(default_factory=dict)

    def get_upgrade(self, rollout: FrozenRollout, target: FrozenTarget) -> Upgrade | None:
        """Return the target's current upgrade: the activation, once its approval is accepted."""
        name = activation_child_name(target.child_name) if is_activation_accepted(rollout) else target.child_name
        candidates = (upgrade for upgrade in self.upgrades if upgrade.name == name)
        return next((upgrade for upgrade in candidates if upgrade.binding.campaign_uid == rollout.uid), None)

    def list_preflights(self, rollout: FrozenRollout) -> dict[str, Preflight]:
        """Return the results of the checks of a rollout's plan, by device name."""
        results = ((device.name, device.get_preflight(rollout.uid)) for device in self.devices.values())
        return {name: result for name, result in results if result and result.plan_hash == rollout.plan_hash}

    def list_upgrades(self, rollout: FrozenRollout) -> list[Upgrade]:
        """Return the current upgrade of each target that has one."""
        return [upgrade for target in rollout.targets if (upgrade := self.get_upgrade(rollout, target)) is not None]

    def to_target_inputs(self, rollout: FrozenRollout, target: FrozenTarget) -> TargetInputs | None:
        """Build the inputs of an admission check, or return None if some could not be read."""
        if self.policy is None or self.nodes is None or self.secrets is None:
            return None
        device = self.devices.get(target.device_uid)
        return TargetInputs(
            rollout=rollout,
            policy=self.policy,
            device=device,
            node=self.nodes.get(target.node_name),
            active_pods=self.pods.get(target.node_name, ()),
            upgrades=self.upgrades,
            secrets=self.secrets,
            fleet=self.fleet,
            history_lost=device is not None and is_history_lost(self.upgrades, device),
            now=self.now,
        )


def assume_unblocked(rollout: FrozenRollout) -> FrozenRollout:
    """Return a copy of the rollout that is approved, and not paused, cancelled, deleted or changing its policy epoch.

    Checks that are run on it then report only on the target.
    """
    free = RolloutControl(rollout.control.revision)
    return replace(rollout, approved=True, deleting=False, transition=None, control=free, live_control=free)
