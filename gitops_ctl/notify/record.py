"""Store the notifier's state in a ConfigMap, so that the next manager neither loses nor repeats notifications."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Final, Protocol

import msgspec

from gitops_ctl.api.names import FIELD_MANAGER
from gitops_ctl.core.errors import Forbidden, NotFound
from gitops_ctl.core.json_value import get_str
from gitops_ctl.jobs.notices import Topic
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import CONFIG_MAP
from gitops_ctl.kube.telemetry.logs import get_logger
from gitops_ctl.notify.model import Notification
from gitops_ctl.notify.trouble.plan import Incident

RECORD_NAME: Final = "gitops-ctl-notifications"
MAX_QUEUED_BYTES: Final = 280_000
MAX_KNOWN: Final = 20_000
"""The most fingerprints in the record. At 35 bytes each, they and the queue fit into the 1 MiB of a ConfigMap."""
_FINGERPRINT_BYTES: Final = 35
_KEY: Final = "record.json"

log = get_logger(__name__)


@dataclass(frozen=True, slots=True)
class DeliveryRecord:
    """The notifier's stored state: which problems are already known, and which notifications are undelivered.

    Attributes:
        known: by kind, the fingerprints of the current problems that are queued, were sent, or are older than the
            record. A kind is missing until all its objects have been seen once.
        queued: each notification that is not delivered yet, with the endpoints that wait for it.
        incidents: the lasting trouble that each detector has found.
    """

    known: Mapping[str, Sequence[str]] = field(default_factory=dict)
    queued: Sequence[tuple[Notification, Sequence[str]]] = ()
    incidents: Mapping[str, Sequence[Incident]] = field(default_factory=dict)


class RecordKeeper(Protocol):
    """Where a notifier keeps its record. Both methods raise GitopsError if they should be retried."""

    async def load(self) -> DeliveryRecord: ...

    async def save(self, record: DeliveryRecord) -> None: ...


def encode_record(record: DeliveryRecord) -> str:
    """Return the notifier's delivery record as JSON, dropping entries so that it fits into a ConfigMap.

    Queued trouble is kept first, then failures. The next manager does not know a problem that was left out, and so
    announces it again.
    """
    queued = []
    left_out = set()
    free = MAX_QUEUED_BYTES
    for item in sorted(record.queued, key=lambda item: _rank(item[0])):
        if free >= 0 and (free := free - len(msgspec.json.encode(item)) - 1) >= 0:
            queued.append(item)
        else:
            left_out.add(item[0].fingerprint)

    # Incidents and fingerprints share the rest of the space.
    incidents: dict[str, list[Incident]] = {}
    free = MAX_KNOWN
    for detector, found in record.incidents.items():
        for incident in found:
            size = len(msgspec.json.encode(incident)) // _FINGERPRINT_BYTES + 1
            if size <= free:
                incidents.setdefault(detector, []).append(incident)
                free -= size

    known = {}
    for kind, fingerprints in sorted(record.known.items(), key=lambda item: len(item[1])):
        known[kind] = sorted(set(fingerprints) - left_out)[:free]
        free -= len(known[kind])
    return msgspec.json.encode(DeliveryRecord(known, queued, incidents), order="deterministic").decode()


def _rank(notification: Notification) -> tuple[bool, bool]:
    return notification.problem.topic is not Topic.TROUBLE, not notification.problem.must_arrive


class RecordStore:
    """Loads and saves the notifier's delivery record in a ConfigMap. Only one manager at a time may use it.

    The chart creates the ConfigMap.
    """

    def __init__(self, client: KubeClient, namespace: str) -> None:
        self._client = client
        self._path = CONFIG_MAP.path(namespace, RECORD_NAME)
        self._stored = ""

    async def load(self) -> DeliveryRecord:
        """Return the record, or an empty one if it is missing or unusable, which must not stop notifications.

        Raises:
            GitopsError: the API server could not be asked.
        """
        try:
            self._stored = get_str(await self._client.get(self._path), "data", _KEY)
            return msgspec.json.decode(self._stored or "{}", type=DeliveryRecord)
        except (Forbidden, NotFound, msgspec.MsgspecError) as error:
            log.warning("notification record unusable, so it starts anew", path=self._path, error=str(error))
            return DeliveryRecord()

    async def save(self, record: DeliveryRecord) -> None:
        """Write the record if it has changed.

        Raises:
            GitopsError: it may or may not be written.
        """
        if (text := encode_record(record)) != self._stored:
            self._stored = ""
            await self._client.patch_merge(self._path, {"data": {_KEY: text}}, manager=FIELD_MANAGER)
            self._stored = text
