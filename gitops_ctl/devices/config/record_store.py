"""Stores the records of all devices in one ConfigMap of the manager's namespace, which no Sync creates or prunes."""

from collections import defaultdict

import msgspec
import structlog

from gitops_ctl.api.names import DEVICE_RECORDS, FIELD_MANAGER_CONFIG
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_fields import get_str_map
from gitops_ctl.core.json_value import EMPTY, JsonObject
from gitops_ctl.devices.config.plan.device_records import DeviceRecord, Records
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.packed_field import pack_record, unpack_record
from gitops_ctl.kube.resources import CONFIG_MAP

log = structlog.get_logger(__name__)


class _NamespaceRecords(msgspec.Struct):
    """The value of one key of the ConfigMap: the records of the namespace of that name, by configuration."""

    records: dict[str, DeviceRecord]


async def fetch_records(client: KubeClient, namespace: str) -> dict[NamespacedName, DeviceRecord]:
    """Return the stored records. Damaged ones count as missing, which holds their devices."""
    stored = await client.find(CONFIG_MAP.path(namespace, DEVICE_RECORDS)) or EMPTY
    records: dict[NamespacedName, DeviceRecord] = {}
    for own_namespace, text in get_str_map(stored, "data").items():
        if (unpacked := unpack_record(text, _NamespaceRecords)) is None:
            log.warning("the records of devices are unreadable", namespace=own_namespace)
            continue
        records |= {NamespacedName(own_namespace, name): record for name, record in unpacked.records.items()}
    return records


async def store_records(client: KubeClient, namespace: str, records: Records) -> None:
    """Replace the stored records, with one request."""
    by_namespace: dict[str, dict[str, DeviceRecord]] = defaultdict(dict)
    for key, record in records.items():
        by_namespace[key.namespace][key.name] = record

    body: JsonObject = {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {
            "name": DEVICE_RECORDS,
            "namespace": namespace,
            "labels": {"app.kubernetes.io/part-of": "gitops-ctl"},
        },
        "data": {name: pack_record(_NamespaceRecords(own)) for name, own in by_namespace.items()},
    }
    await client.apply(CONFIG_MAP.path(namespace, DEVICE_RECORDS), body, manager=FIELD_MANAGER_CONFIG, force=True)
