"""Recommends packed storage where it pays, and names the configurations that are still packed after it is turned off."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Final

import msgspec

from gitops_ctl.api.names import ENV_PACKED_STORAGE
from gitops_ctl.core.conditions import pluralize
from gitops_ctl.core.ids import get_namespace
from gitops_ctl.core.json_value import JsonObject, get_object, get_objects
from gitops_ctl.kube.errors import KindNotServed
from gitops_ctl.kube.packed_config import get_packed_text, has_packed_history
from gitops_ctl.kube.resources import DEVICE_CONFIGS
from gitops_ctl.workflows.doctor.check import CheckedInstallation, CheckOutcome, DoctorFinding, format_subject

MANY_CONFIGS: Final = 50
MUCH_DATA_BYTES: Final = 512 * 1024
"""With this many configurations, or this much data in all of them, packed storage is recommended."""

_FLAG: Final = "--packed-storage"
_PAGE_SIZE: Final = 100


@dataclass(frozen=True, slots=True)
class _StoredConfig:
    subject: str
    namespace: str
    data_bytes: int
    is_packed: bool


async def check_packing(installation: CheckedInstallation, workers: Sequence[JsonObject]) -> list[DoctorFinding]:
    """Return the warnings for the namespaces whose device workers, the Deployments `workers`, do not pack."""
    packing = {get_namespace(worker) for worker in workers if _has_setting(worker)}
    plain = set(map(get_namespace, workers)) - packing
    if not plain:
        return []

    configs = [config for config in await _list_configs(installation) if config.namespace in plain]
    return [*_list_still_packed(configs), *_recommend_packing(installation, configs)]


def does_packing_pay(sizes: Sequence[int]) -> bool:
    """Return True if packed storage is recommended for configurations with these results of `measure_data`."""
    return len(sizes) >= MANY_CONFIGS or sum(sizes) >= MUCH_DATA_BYTES


def measure_data(config: JsonObject) -> int:
    """Return the bytes of a configuration's data, as JSON."""
    return len(msgspec.json.encode(get_object(config, "spec", "source", "inline")))


def _has_setting(worker: JsonObject) -> bool:
    containers = get_objects(worker, "spec", "template", "spec", "containers")
    return any({"name": ENV_PACKED_STORAGE, "value": "true"} in get_objects(item, "env") for item in containers)


async def _list_configs(installation: CheckedInstallation) -> list[_StoredConfig]:
    configs: list[_StoredConfig] = []
    for resource in DEVICE_CONFIGS.values():
        path = resource.path(installation.namespace)
        try:
            listed = await installation.client.collect(path, keep=_summarize, page_size=_PAGE_SIZE)
        except KindNotServed:
            continue  # the chart installs only the CRDs of the features that are on
        configs += listed.items
    return configs


def _summarize(config: JsonObject) -> _StoredConfig:
    is_packed = bool(get_packed_text(config)) or has_packed_history(config)
    return _StoredConfig(format_subject(config), get_namespace(config), measure_data(config), is_packed)


def _list_still_packed(configs: Sequence[_StoredConfig]) -> Iterator[DoctorFinding]:
    message = "packed storage is off, but it is still stored packed"
    fix = "wait; docs/performance.md#packed-storage says when it is converted"
    return (DoctorFinding(item.subject, message, fix, CheckOutcome.WARNING) for item in configs if item.is_packed)


def _recommend_packing(installation: CheckedInstallation, configs: Sequence[_StoredConfig]) -> Iterator[DoctorFinding]:
    sizes = [config.data_bytes for config in configs]
    if not does_packing_pay(sizes):
        return

    message = (
        f"packed storage would make changes faster, with {sum(sizes) // 1024:,} KiB of data in "
        f"{pluralize(len(configs), 'device configuration')}"
    )
    fix = (
        "unless your own programs read their `spec.source.inline` or `status.history`, "
        f"{_describe_step(installation)}; that writes to no device"
    )
    yield DoctorFinding("", message, fix, CheckOutcome.WARNING)


def _describe_step(installation: CheckedInstallation) -> str:
    if installation.deployment:
        return "set `packed-storage: true` in the chart's `managedTopology.options`"
    if (format_command := installation.format_local_command) is not None:
        return f"run `{format_command('down')}` and then `{format_command(f'up {_FLAG}')}`"
    return f"run `sudo gitops-ctl server install {_FLAG}` on the server"
