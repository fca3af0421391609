"""Find all that waits for a consent in one repository: outages, and plans that change a login or remove much."""

import math
from collections import defaultdict
from collections.abc import Awaitable, Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Final

from gitops_ctl.api.cisco.iosxe_config_status import ConsentType
from gitops_ctl.api.names import ANNOTATION_ALLOW_OUTAGE
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import NamespacedName, sort_names, split_numbers
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.devices.config.explain.device_spec import read_device_spec
from gitops_ctl.devices.config.explain.live_config import LiveConfig, is_present
from gitops_ctl.devices.config.grant_reasons import GrantReason
from gitops_ctl.devices.config.objects import list_configs
from gitops_ctl.devices.config.outages.files import NetworkFiles
from gitops_ctl.devices.config.outages.status import SwitchStatus
from gitops_ctl.devices.config.outages.versions import ConfigVersion
from gitops_ctl.devices.config.wait_reasons import REFUSALS
from gitops_ctl.devices.consequences.cabling import DeviceSample
from gitops_ctl.trust.attribution.declared import parse_owner
from gitops_ctl.trust.checkout import Checkout
from gitops_ctl.workflows.changes.cluster_view import fetch_samples
from gitops_ctl.workflows.changes.network import NetworkJudge, is_in_history, list_versions, summarize_commit
from gitops_ctl.workflows.changes.network_report import NetworkReport
from gitops_ctl.workflows.changes.statuses import fetch_statuses
from gitops_ctl.workflows.checkout.sources import list_checkout_sources

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient

_PLAN_PATIENCE_S: Final = 45.0
"""Longer than the worker waits for a grant before it compares a device of a large commit."""


@dataclass(frozen=True, slots=True)
class LiveFleet:
    """The device configurations that the controller has from one repository, and what the judge needs of their namespaces.

    Attributes:
        root: the commit of the trust root.
        accepted: the newest commit that the controller has accepted.
    """

    configs: Mapping[NamespacedName, JsonObject]
    samples: Mapping[str, Mapping[str, DeviceSample]]
    statuses: Mapping[str, Mapping[str, SwitchStatus]]
    root: str
    accepted: str = ""


@dataclass(frozen=True, slots=True)
class WaitingPlan:
    """A plan that the worker has published for the spec in HEAD, and one consent that it lacks."""

    version: ConfigVersion
    config: JsonObject
    consent: ConsentType
    digest: str


async def fetch_live_fleet(
    client: KubeClient, checkout: Checkout, *, namespace: str, awaits_plans: bool = False
) -> LiveFleet:
    """Read the configurations that come from a checkout's repository. Raises Refused if the controller does not follow it.

    With `awaits_plans`, it first lets the worker finish the plans that are due, for as long as their number falls.
    """
    followed = await list_checkout_sources(client, checkout, namespace=namespace)
    sources = set(map(NamespacedName.from_object, followed))
    if not sources:
        hint = "run this in the checkout of the network, or name its controller with --kubeconfig or --context"
        raise Refused("the controller does not follow this repository", code=ErrorCode.USAGE, hint=hint)

    def keep(config: JsonObject) -> JsonObject | None:
        owner = parse_owner(config)
        return config if owner is not None and (owner.namespace, owner.source) in sources else None

    async def read() -> list[JsonObject]:
        return [item for item in await list_configs(client, namespace, keep=keep) if item]

    found = await _read_once_planned(client.clock, read) if awaits_plans else await read()
    configs = {NamespacedName.from_object(item): item for item in found}
    samples = {name: await fetch_samples(client, name) for name in sorted({key.namespace for key in configs})}
    statuses = {name: await fetch_statuses(client, name, sources) for name in samples}
    root = get_str(followed[0], "spec", "trust", "root", "commit")
    return LiveFleet(configs, samples, statuses, root, get_str(followed[0], "status", "accepted", "revision"))


async def _read_once_planned(clock: Clock, read: Callable[[], Awaitable[list[JsonObject]]]) -> list[JsonObject]:
    fewest = math.inf
    deadline_s = math.inf
    while True:
        configs = await read()
        due = sum(_lacks_plan(live) and live.last_ready.reason not in REFUSALS for live in map(LiveConfig, configs))
        if due < fewest:
            fewest = due
            deadline_s = clock.boot_s() + _PLAN_PATIENCE_S
        if not due or clock.boot_s() >= deadline_s:
            return configs
        await clock.sleep(max(1.0, len(configs) / 50))


def _lacks_plan(live: LiveConfig) -> bool:
    """Return True if the worker has not compared an enforced device with its newest spec and secrets."""
    return live.is_enforced and (live.has_uncompared_secret or not is_present(live.plan))


class WaitingWork:
    """Compares HEAD of a checkout with what the controller has written and planned."""

    def __init__(self, checkout: Checkout, fleet: LiveFleet) -> None:
        self.files = NetworkFiles(checkout.store, checkout.documents)
        self._checkout = checkout
        self._fleet = fleet
        self._head = checkout.commit("HEAD")
        self._require_current()

        # A document may leave its namespace to its Sync.
        summaries = summarize_commit(self.files, self._head, checkout=checkout.path)
        declared = {(namespace, version.name): version for namespace, version in list_versions(summaries, "")}
        found = ((key, declared.get(key) or declared.get(("", key.name))) for key in fleet.configs)
        self._versions = {key: version for key, version in found if version is not None}

    def _require_current(self) -> None:
        for key, config in self._fleet.configs.items():
            grant = LiveConfig(config).grant
            is_waiting = grant.reason == GrantReason.CONSENT_REQUIRED
            if is_waiting and grant.commit and not is_in_history(self._checkout.store, grant.commit, self._head):
                raise Refused(
                    f"{key.name} waits with the commit {grant.commit[:12]}, which this branch lacks",
                    code=ErrorCode.USAGE,
                    hint="update the branch, as with `git pull`, and run this again",
                )

    def judge_outages(self) -> NetworkReport:
        """Return the outages for which the controller holds HEAD. It need not be pushed or merged yet."""
        by_namespace: dict[str, list[ConfigVersion]] = defaultdict(list)
        for key, version in self._versions.items():
            by_namespace[key.namespace].append(version)

        answers = []
        for namespace, versions in by_namespace.items():
            judge = NetworkJudge(
                self.files,
                self._head,
                namespace=namespace,
                default_namespace=namespace,
                near=versions,
                samples=self._fleet.samples[namespace],
                checkout=self._checkout.path,
            )
            answers.append(judge.judge_commit(self._fleet.statuses[namespace], root=self._fleet.root))
        return NetworkReport(self.files, self._head, answers, checkout=self._checkout.path)

    def list_kept_consents(self) -> Iterator[tuple[ConfigVersion, str]]:
        """Yield the consents to outages that the controller asks for HEAD. It remembers those that no sample shows now."""
        if self._head != self._fleet.accepted:
            return
        for key, version in self._versions.items():
            config = self._fleet.configs[key]
            for due in LiveConfig(config).grant.due_consents or ():
                if due.annotation == ANNOTATION_ALLOW_OUTAGE and self._is_live(config, version):
                    yield version, due.value

    def _is_enforced(self, version: ConfigVersion) -> bool:
        return get_str(self.files.read_object(version), "spec", "driftPolicy") == "revert"

    def _is_live(self, config: JsonObject, version: ConfigVersion) -> bool:
        return _digest_content(config) == _digest_content(self.files.read_object(version))

    def list_unplanned(self) -> list[str]:
        """Return the enforced devices whose plan for HEAD is not known, so that it may still need a consent."""
        configs = ((self._fleet.configs[key], version) for key, version in self._versions.items())
        names = (
            version.device
            for config, version in configs
            if _lacks_plan(LiveConfig(config)) or (self._is_enforced(version) and not self._is_live(config, version))
        )
        return sort_names(set(names))

    def list_plans(self) -> Iterator[WaitingPlan]:
        """Yield the plans that lack a consent. One for other data than HEAD has will never be written."""
        for key, version in sorted(self._versions.items(), key=lambda item: split_numbers(item[0].name)):
            config = self._fleet.configs[key]
            lacking = () if _lacks_plan(LiveConfig(config)) else _list_lacking(config)
            if lacking and self._is_live(config, version):
                yield from (
                    WaitingPlan(version, config, consent, LiveConfig(config).plan.digest) for consent in lacking
                )


def _list_lacking(config: JsonObject) -> Sequence[ConsentType]:
    """Return the consents that the current plan of an enforced configuration needs, and that its grant lacks."""
    live = LiveConfig(config)
    given = {item.type for item in live.grant.consents if item.digest == live.plan.digest}
    is_enforced = live.spec.drift_policy == "revert"
    return [consent for consent in live.plan.consents_needed if is_enforced and consent not in given]


def _digest_content(config: JsonObject) -> str:
    return read_device_spec(config).content_digest
