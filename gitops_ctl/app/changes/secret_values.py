"""Secret values that Network as Code data refers to as `!env KEY`: list the devices that use them, and store one."""

from base64 import b64encode
from dataclasses import dataclass
from typing import TYPE_CHECKING, Final

from gitops_ctl.api.cisco.iosxe_config import CONFIG_SECRET_TYPE, IOSXEConfig
from gitops_ctl.api.view import view_as
from gitops_ctl.api.write_holds import get_owning_sync
from gitops_ctl.app.logins.users import LocalUser, find_login_password
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.devices.config.objects import list_configs
from gitops_ctl.kube.resources import DEVICE_CONFIGS

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient

_MANAGER: Final = "gitops-ctl-secret"


@dataclass(frozen=True, slots=True)
class SecretUse:
    """A device whose configuration reads one key of a Secret.

    Attributes:
        path: the API path of the configuration object.
        users: the device's local users whose password is that key's value.
    """

    secret: str
    key: str
    device: str
    drift_policy: str
    path: str
    sync: NamespacedName | None = None
    users: tuple[LocalUser, ...] = ()


async def fetch_secret_uses(client: "KubeClient", namespace: str) -> list[SecretUse]:
    """Return each key that a device configuration in the namespace reads, once for each configuration."""
    return [use for uses in await list_configs(client, namespace, keep=_list_config_uses) for use in uses]


def _list_config_uses(obj: JsonObject) -> list[SecretUse]:
    config, data = view_as(IOSXEConfig, obj), get_object(obj, "spec", "source", "inline")
    users: dict[tuple[str, str], list[LocalUser]] = {}
    for ref in config.spec.secret_refs:
        found = users.setdefault((ref.name, ref.key), [])
        if user := find_login_password(config.kind, data, ref.pointer):
            found.append(user)
    device, policy = config.spec.device_ref.name, config.spec.drift_policy
    path, sync = DEVICE_CONFIGS[config.kind].path(*NamespacedName.from_object(obj)), get_owning_sync(obj)
    return [SecretUse(name, key, device, policy, path, sync, tuple(users[name, key])) for name, key in sorted(users)]


async def store_value(client: "KubeClient", secret: NamespacedName, key: str, value: bytes) -> None:
    """Store a value under one key of a Secret, which is created if it is missing. The other keys stay.

    Raises:
        Refused: USAGE, the Secret is not of the type for configuration secrets, such as the login of a device.
    """
    path = f"/api/v1/namespaces/{secret.namespace}/secrets"
    body: JsonObject = {"type": CONFIG_SECRET_TYPE, "data": {key: b64encode(value).decode()}}
    existing = await client.find(f"{path}/{secret.name}")
    if existing is None:
        header: JsonObject = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": secret.name}}
        await client.create(path, {**header, **body}, manager=_MANAGER)
    elif get_str(existing, "type") == CONFIG_SECRET_TYPE:
        await client.patch_merge(f"{path}/{secret.name}", body, manager=_MANAGER)
    else:
        message = f"the Secret {secret.name} is not of type {CONFIG_SECRET_TYPE}"
        raise Refused(message, code=ErrorCode.USAGE, hint="recreate it with that type, or refer to another Secret")
