"""Run the detectors of lasting trouble in the manager, on the informers that its controllers already have."""

import asyncio
from functools import partial
from typing import TYPE_CHECKING, Final

from gitops_ctl.api.summary import summarize
from gitops_ctl.app.controllers import Controllers
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.periodic import PeriodicTask
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.runtime.informer import Informer
from gitops_ctl.notify.model import NotificationSubject
from gitops_ctl.notify.notifier import Notifier
from gitops_ctl.notify.trouble import credentials, objects
from gitops_ctl.notify.trouble.expiry import find_gnoi_trouble
from gitops_ctl.notify.trouble.model import Trouble, TroubleReason

if TYPE_CHECKING:
    from gitops_ctl.app.wiring.fleet import FleetControllers

STATUS_PERIOD_S: Final = 15.0
EXPIRY_PERIOD_S: Final = 900.0


class TroubleWatch:
    """Tells the notifier what each detector finds. One whose informer is not current tells nothing."""

    def __init__(self, controllers: Controllers, client: KubeClient, notifier: Notifier) -> None:
        self._controllers = controllers
        self._client = client
        self._notifier = notifier

    async def run(self) -> None:
        """Run the detectors until cancelled."""
        sources = self._controllers.sources.informer
        check_tokens = partial(credentials.check_source_tokens, http=self._controllers.http)
        duties = (
            self._check_sources,
            self._check_devices,
            self._check_network_controllers,
            self._check_jobs,
            self._check_gnoi,
            partial(self._check_credentials, "tokens", sources, check_tokens),
            partial(self._check_credentials, "CAs", sources, credentials.check_source_ca),
            partial(self._check_credentials, "kubeconfigs", self._controllers.syncs.informer, credentials.check_sync),
        )
        async with asyncio.TaskGroup() as group:
            for duty in duties:
                group.create_task(PeriodicTask("detect trouble", duty, clock=self._client.clock).run())

    @property
    def _fleet(self) -> FleetControllers | None:
        domain = self._controllers.domains.fleet
        fleet = domain.loaded if domain else None
        return fleet if fleet and fleet.devices.caches.devices.usable else None

    async def _check_sources(self) -> float:
        informer = self._controllers.sources.informer
        if informer.usable:
            found: list[Trouble] = []
            for _, source in informer.cache.items():
                subject = NotificationSubject.from_object(source)
                summary = summarize(source)
                found += objects.find_fetch_trouble(subject, summary)
                found += objects.find_key_trouble(subject, summary)
            self._notifier.observe_trouble("sources", found)
        return STATUS_PERIOD_S

    async def _check_devices(self) -> float:
        fleet = self._fleet
        if fleet is None or not fleet.configs.informer.usable:
            return STATUS_PERIOD_S

        found: list[Trouble] = []
        for informer in fleet.configs.informer.members:
            gvk = informer.resource.gvk
            for key, config in informer.cache.items():
                if objects.has_access_trouble(config.summary):
                    device = fleet.devices.caches.devices.cache.get(config.state.device)
                    site = objects.get_site(device.unpack()) if device else ""
                    subject = NotificationSubject(gvk.api_version, gvk.kind, key, config.summary.uid)
                    found.append(objects.describe_access_trouble(subject, config.summary, site=site))

        # While an account is refused, the worker tries no device. So it cannot tell whether one is back.
        refused = [trouble for trouble in found if trouble.reason is TroubleReason.LOGIN_REFUSED]
        unreachable = [trouble for trouble in found if trouble.reason is TroubleReason.DEVICES_UNREACHABLE]
        self._notifier.observe_trouble("logins", refused)
        self._notifier.observe_trouble("devices", unreachable, unknown={trouble.subject.key for trouble in refused})
        return STATUS_PERIOD_S

    async def _check_network_controllers(self) -> float:
        domain = self._controllers.domains.network_controllers
        network = domain.loaded if domain else None
        if network is not None and network.controllers.usable:
            found = [
                objects.describe_access_trouble(NotificationSubject.from_object(obj), summary)
                for _, obj in network.controllers.cache.items()
                if objects.has_access_trouble(summary := summarize(obj))
            ]
            self._notifier.observe_trouble("controllers", found)
        return STATUS_PERIOD_S

    async def _check_jobs(self) -> float:
        verdicts = self._controllers.verdicts
        if self._controllers.deliveries.is_usable and self._controllers.proposals.informer.usable:
            found: list[Trouble] = []
            for item in verdicts.list_judged():
                found += objects.find_job_trouble(NotificationSubject.from_judged(item), item.summary, item.verdict)
            self._notifier.observe_trouble("jobs", found, unknown=verdicts.list_unjudged())
        return STATUS_PERIOD_S

    async def _check_gnoi(self) -> float:
        if (fleet := self._fleet) is None:
            return STATUS_PERIOD_S

        found: list[Trouble] = []
        for _, device in list(fleet.devices.caches.devices.cache.items()):
            found += find_gnoi_trouble(device.unpack(), now=self._client.clock.wall())
            await asyncio.sleep(0)  # unpacking a whole fleet must not hold up the reconciles
        self._notifier.observe_trouble("gNOI", found)
        return EXPIRY_PERIOD_S

    async def _check_credentials(
        self, detector: str, informer: Informer[JsonObject], check: credentials.CredentialCheck
    ) -> float:
        if not informer.usable:
            return STATUS_PERIOD_S

        listed = [obj for _, obj in informer.cache.items()]
        found, unknown = await credentials.check_each(self._client, listed, check)
        self._notifier.observe_trouble(detector, found, unknown=unknown)
        return EXPIRY_PERIOD_S if listed else STATUS_PERIOD_S
