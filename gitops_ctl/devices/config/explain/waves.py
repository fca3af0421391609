"""Forecast the waves in which the devices of a Sync will be written, for `commit`, `follow` and the web view."""

from collections import Counter
from collections.abc import Callable, Collection, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from gitops_ctl.api.write_holds import get_owning_sync
from gitops_ctl.core.errors import Forbidden, NotFound, Refused, TransientError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_fields import get_str_map
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_str
from gitops_ctl.devices.config.explain.live_config import LiveConfig, is_present
from gitops_ctl.devices.config.model import DeviceState, Pace
from gitops_ctl.devices.config.plan.cabling import Cabling, build_cabling
from gitops_ctl.devices.config.plan.pace import compute_limit, forecast_waves, read_devices_at_once
from gitops_ctl.devices.config.plan.pairs import DevicePair
from gitops_ctl.devices.model.names import DEFAULT_POLICY_NAME, POLICY_KEY
from gitops_ctl.devices.model.policy.evaluate import FleetPolicy, parse_policy
from gitops_ctl.devices.model.policy.local_default import is_default_policy
from gitops_ctl.kube.resources import CONFIG_MAP, DEVICE, DEVICE_CONFIGS, SYNC

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient


@dataclass(frozen=True, slots=True)
class PendingChange:
    """A change that is still to be written.

    Attributes:
        group: the members of its `checks.group`.
        after: the devices whose write it relies on.
    """

    device: NamespacedName
    is_harmless: bool
    hostname: str = ""
    group: tuple[str, ...] = ()
    after: frozenset[NamespacedName] = frozenset()


@dataclass(frozen=True, slots=True)
class PacedFleet:
    """The inputs for a forecast of the waves in which the devices of one Sync are written.

    Attributes:
        setting: its `spec.devicesAtOnce`; 0 or empty if it has none.
        size: the number of its configurations.
        policy_limit: the most devices that the fleet policy of an administrator allows; 0 if the user sees none.
    """

    sync: NamespacedName
    setting: int | str
    size: int
    policy_limit: int = 0
    devices: Mapping[NamespacedName, DeviceState] = field(default_factory=dict)

    @property
    def limit(self) -> int:
        """The most devices that are written at once."""
        if not self.setting:
            return self.policy_limit or 1
        limit = compute_limit(self.setting, self.size)
        return min(limit, self.policy_limit or limit)

    def build_cabling(self, changes: Collection[PendingChange]) -> Cabling:
        return build_cabling(self.devices, {change.device: change.hostname for change in changes if change.hostname})

    def list_pairs(self, changes: Collection[PendingChange]) -> list[DevicePair]:
        """Return the pairs that keep some of these changes apart, each with only its changed members."""
        units = {change.device: change.group or change.device for change in changes if not change.is_harmless}
        pairs = []
        for pair in self.build_cabling(changes).pairs:
            members = frozenset(member for member in pair.members if member in units)
            if len({units[member] for member in members}) > 1:
                pairs.append(pair._replace(members=members))
        return pairs

    def list_unknown(self, changes: Collection[PendingChange]) -> list[NamespacedName]:
        """Return the devices that are kept apart from other changes only because their cabling is unknown."""
        cabling = self.build_cabling(changes)
        disrupted = [change.device for change in changes if not change.is_harmless]
        sizes = Counter(map(cabling.get_site, disrupted))
        return [device for device in disrupted if not cabling.is_known(device) and sizes[cabling.get_site(device)] > 1]

    def forecast(self, changes: Collection[PendingChange], *, successes: int = 0) -> list[list[NamespacedName]]:
        """Predict the waves in which these changes are written, and return the devices of each.

        `successes` is the number of devices that have the commit already. Limits of zones and risk groups are ignored.
        """
        units: dict[object, dict[NamespacedName, bool]] = {}
        for change in changes:
            # Without the setting, nothing is kept apart and the waves do not grow slowly.
            units.setdefault(change.group or change.device, {})[change.device] = change.is_harmless or not self.setting
        pace = Pace(self.sync, self.limit)
        return forecast_waves(
            [*units.values()],
            self.build_cabling(changes),
            pace,
            successes=successes,
            doubles=bool(self.setting),
            after={change.device: change.after for change in changes if change.after},
        )


def read_device_changes(configs: Mapping[NamespacedName, JsonObject]) -> dict[NamespacedName, PendingChange]:
    """Return the `PendingChange` of each live configuration that a commit is still to be written to.

    A change is harmless if the plan for its current generation says so. In a large commit, a device has no plan before
    its turn. It counts as harmless if there are plans of other devices, and all of them are harmless.
    """
    views = {key: LiveConfig(config) for key, config in configs.items()}
    planned = {key: bool(live.plan.harmless) for key, live in views.items() if is_present(live.plan)}
    are_all_harmless = set(planned.values()) == {True}

    changes = {}
    for key, live in views.items():
        device = NamespacedName(key.namespace, live.spec.device_ref.name or key.name)
        checks = live.spec.checks
        group = checks.group.members if checks and checks.group else ()
        changes[key] = PendingChange(device, planned.get(key, are_all_harmless), group=group)
    return changes


def read_device_place(device: JsonObject) -> tuple[NamespacedName, DeviceState]:
    """Return the key of a live CiscoDevice, and a state with its labels and neighbors, which decide about its wave."""
    state = DeviceState(labels=get_str_map(device, "metadata", "labels")).with_neighbors(device)
    return NamespacedName.from_object(device), state


async def fetch_paced_fleet(
    client: KubeClient,
    configs: Sequence[JsonObject],
    *,
    warn: Callable[[str], None],
    on_device: Callable[[JsonObject], None] = lambda _device: None,
    policy: NamespacedName | None = None,
) -> PacedFleet | None:
    """Read from the cluster what a forecast of waves needs for these configurations.

    Return None unless exactly one Sync owns them. What cannot be read is passed to `warn`, and is no error; the result
    is then None too, or lacks the limit of the fleet policy.
    `on_device` gets each CiscoDevice that is listed, so that the caller need not read it again. `policy` names the
    fleet policy, if the caller knows the manager's setting.
    """

    def keep(device: JsonObject) -> tuple[NamespacedName, DeviceState]:
        on_device(device)
        return read_device_place(device)

    syncs = {sync for config in configs if (sync := get_owning_sync(config))}
    if len(syncs) != 1:
        return None
    (sync,) = syncs
    size = 0
    devices: dict[NamespacedName, DeviceState] = {}
    try:
        for namespace in sorted({get_str(config, "metadata", "namespace") for config in configs}):
            devices |= dict((await client.collect(DEVICE.path(namespace), keep=keep)).items)
            for kind in DEVICE_CONFIGS.values():
                with suppress(NotFound):  # the kind is not installed
                    owners = await client.collect(kind.path(namespace), keep=get_owning_sync, metadata_only=True)
                    size += owners.items.count(sync)
        setting = read_devices_at_once(await client.find(SYNC.path(*sync)) or EMPTY)
        try:
            policy_limit = await fetch_policy_limit(client, devices.values(), policy)
        except (Forbidden, Refused) as error:
            warn(f"The forecast leaves out the fleet policy, which may allow fewer devices: {error.message}")
            policy_limit = 0
    except (Forbidden, TransientError) as error:
        warn(f"The waves cannot be forecast: {error.message}")
        return None
    return PacedFleet(sync, setting, size, policy_limit, devices)


async def fetch_policy_limit(
    client: KubeClient, devices: Collection[DeviceState], name: NamespacedName | None = None
) -> int:
    """Return how many devices the fleet policy allows at once; 0 if no administrator has written one.

    Raises:
        Forbidden, Refused: the user may not read the fleet policy, or it is invalid.
    """
    policy = await fetch_policy(client, name)
    return compute_policy_limit(policy, devices) if policy else 0


async def fetch_policy(client: KubeClient, name: NamespacedName | None) -> FleetPolicy | None:
    """Return the fleet policy, or None if no administrator has written one. Raises as `fetch_policy_limit` does."""
    name = name or NamespacedName(await client.fetch_system_namespace(), DEFAULT_POLICY_NAME)
    policy = await client.find(CONFIG_MAP.path(*name))
    if policy is None or is_default_policy(policy):
        return None
    return parse_policy(get_str(policy, "data", POLICY_KEY))


def compute_policy_limit(policy: FleetPolicy, devices: Collection[DeviceState]) -> int:
    """Return the most devices that the fleet policy allows to be written at once.

    That is the smallest of its overall limit and, for each label, its limit per value times the number of values.
    """
    by_domains = (
        limit * max(1, len({device.labels.get(label) for device in devices} - {None}))
        for label, limit in policy.domain_unavailable.items()
    )
    return min((policy.max_unavailable, *by_domains))
