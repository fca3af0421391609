"""Reads device configurations of every kind: IOSXEConfig, IOSXRConfig and DeviceConfig.

When all kinds are tried, one that is not installed or not permitted is skipped, except IOSXEConfig.
"""

from collections.abc import Callable, Iterable, Sequence
from contextlib import AbstractContextManager, nullcontext, suppress
from difflib import get_close_matches
from typing import TYPE_CHECKING, Final, cast

from gitops_ctl.api.cisco.iosxe_config import IOSXEConfig
from gitops_ctl.api.names import DRIVER_BY_CONFIG_KIND
from gitops_ctl.api.view import view_as
from gitops_ctl.core.errors import Forbidden, NotFound
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.json_value import JsonObject, get_list, get_str
from gitops_ctl.kube.resources import DEVICE_CONFIGS, IOSXE_CONFIG, Resource

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient


CONFIG_PAGE_SIZE: Final = 50
"""Objects in one page of a list. An object can be as large as a megabyte, and a page is held in memory whole."""


async def fetch_config(client: KubeClient, key: NamespacedName, *, kind: str = "") -> JsonObject | None:
    """Return the device configuration with this namespace and name, or None. Without a `kind`, each kind is tried."""
    if kind:
        return await client.find(DEVICE_CONFIGS[kind].path(*key))
    for resource in DEVICE_CONFIGS.values():
        with allow_missing(resource):
            if (obj := await client.find(resource.path(*key))) is not None:
                return obj
    return None


async def list_configs[T](client: KubeClient, namespace: str, *, keep: Callable[[JsonObject], T]) -> list[T]:
    """Return what `keep` makes of each configuration in a namespace."""
    found: list[T] = []
    for resource in DEVICE_CONFIGS.values():
        with allow_missing(resource):
            found += (await client.collect(resource.path(namespace), keep=keep, page_size=CONFIG_PAGE_SIZE)).items
    return found


async def find_device_configs(client: KubeClient, namespace: str, name: str) -> list[ObjectId]:
    """Return the ID of the configuration called `name`, or else the IDs of those for the device called `name`.

    With an empty `namespace`, all namespaces are searched, and both kinds of match are returned.
    """
    if namespace and (config := await fetch_config(client, NamespacedName(namespace, name))):
        return [ObjectId.from_object(config)]
    found = await list_configs(
        client, namespace, keep=lambda obj: (ObjectId.from_object(obj), view_config(obj).spec.device_ref.name)
    )
    return sorted(key for key, device in found if name in (key.name, device))


async def find_similar_device(client: KubeClient, namespace: str, name: str) -> str:
    """Return the configured device whose name is closest to a mistyped one, or "" if none is close."""
    devices = await list_configs(client, namespace, keep=lambda obj: view_config(obj).spec.device_ref.name)
    return next(iter(get_close_matches(name, devices, n=1, cutoff=0.75)), "")


OVERDUE_AFTER_S: Final = 600.0
"""A write that takes longer than this is overdue. Its verdict says so, and so do the objects that wait for it."""

SILENCE_LIMIT_S: Final = 150.0
"""A device that does not answer in a write keeps its slot for this long after the end of its rollback timer."""

CHECK_TIME_REFRESH_S: Final = 3600.0
"""While nothing changes, the worker stores the time of its last check only this often."""


def view_config(obj: JsonObject | None) -> IOSXEConfig:
    """Return a typed view of a configuration of any kind. All kinds have the fields of an IOSXEConfig."""
    return view_as(IOSXEConfig, obj)


def get_inline(config: IOSXEConfig) -> JsonObject:
    """Return the device's Network as Code data, `spec.source.inline`."""
    return cast("JsonObject", config.spec.source.inline)


def get_base_commit(config: JsonObject) -> str:
    """Return the commit whose spec the device of a live configuration is taken to have; "" if none is known."""
    status = view_config(config).status
    return status.last_applied_commit or (status.grant.base_commit if status.grant else None) or ""


def get_driver_name(config: JsonObject) -> str:
    """Return the driver of an IOSXEConfig, an IOSXRConfig or a DeviceConfig."""
    return DRIVER_BY_CONFIG_KIND[get_str(config, "kind")] or get_str(config, "spec", "driver").upper()


def allow_missing(resource: Resource) -> AbstractContextManager[None]:
    """Skip a kind that is not installed or not permitted, unless every installation has it."""
    return nullcontext() if resource == IOSXE_CONFIG else suppress(Forbidden, NotFound)


def list_signed_entries(removals: Iterable[JsonObject]) -> list[str]:
    """Return the ids of the foreign entries that these items of `spec.removals` name."""
    return [str(entry) for removal in removals for entry in get_list(removal, "foreignEntries")]


def name_entries(ids: Sequence[str]) -> str:
    """Return the ids of foreign entries for people: all of them, without the digest that ends each."""
    return ", ".join(entry.rpartition(" ")[0] for entry in ids)
