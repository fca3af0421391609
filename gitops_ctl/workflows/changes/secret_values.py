"""Secret values that Network as Code data refers to as `!env KEY`: list the devices that use them, and store one."""

import re
from base64 import b64encode
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING, Final

from gitops_ctl.api.cisco.iosxe_config import CONFIG_SECRET_TYPE, IOSXEConfig
from gitops_ctl.api.view import view_as
from gitops_ctl.api.write_holds import get_owning_sync
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import NamespacedName, sort_names
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_str
from gitops_ctl.devices.access.pasted_secrets import convert_secret, name_type, read_pasted_secret
from gitops_ctl.devices.access.secret_forms import CLEAR_TEXT
from gitops_ctl.devices.config.driver import describe_unusable_driver
from gitops_ctl.devices.config.explain.device_spec import read_device_spec
from gitops_ctl.devices.config.objects import list_configs
from gitops_ctl.devices.yang.tables.engine import find_secret_setting
from gitops_ctl.kube.resources import DEVICE_CONFIGS, SECRET
from gitops_ctl.workflows.logins.users import LocalUser, find_login_password

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient

_COMMUNITY: Final = re.compile(r"/snmp_server/(?:snmp_)?communities/\d+/name")
_MANAGER: Final = "gitops-ctl-secret"


@dataclass(frozen=True, slots=True)
class SecretUse:
    """A device whose configuration reads one key of a Secret.

    Attributes:
        path: the API path of the configuration object.
        users: the device's local users whose password is that key's value.
        encryptions: the types in which the device gets the value, if they were asked for and are known.
        keeps_old_community: the value is an SNMP community, and the device's present one is not owned yet.
        is_login: the value is an enable secret or a user's password.
    """

    secret: str
    key: str
    device: str
    drift_policy: str
    path: str
    sync: NamespacedName | None = None
    users: tuple[LocalUser, ...] = ()
    encryptions: tuple[str, ...] = ()
    is_login: bool = False
    keeps_old_community: bool = False


async def fetch_secret_uses(client: KubeClient, namespace: str, *, typed_key: str) -> list[SecretUse]:
    """Return each key that a device configuration in the namespace reads, once for each configuration.

    Only the uses of `typed_key` get their encryption types, which take long to find.
    """
    keep = partial(_list_config_uses, typed_key=typed_key)
    return [use for uses in await list_configs(client, namespace, keep=keep) for use in uses]


def _list_config_uses(obj: JsonObject, *, typed_key: str) -> list[SecretUse]:
    config = view_as(IOSXEConfig, obj)
    data = get_object(obj, "spec", "source", "inline")
    users: dict[tuple[str, str], list[LocalUser]] = {}
    for ref in config.spec.secret_refs:
        found = users.setdefault((ref.name, ref.key), [])
        if user := find_login_password(config.kind, data, ref.pointer):
            found.append(user)
    device = config.spec.device_ref.name
    policy = config.spec.drift_policy
    path = DEVICE_CONFIGS[config.kind].path(*NamespacedName.from_object(obj))
    sync = get_owning_sync(obj)
    uses = []
    for name, key in sorted(users):
        encryptions = tuple(_list_encryptions(obj, f"{name}/{key}")) if key == typed_key else ()
        pointers = [ref.pointer for ref in config.spec.secret_refs if (ref.name, ref.key) == (name, key)]
        is_login = bool(users[name, key]) or any(pointer.startswith("/system/enable_") for pointer in pointers)
        keeps_old = key == typed_key and any(map(_COMMUNITY.fullmatch, pointers)) and not _is_claimed(config)
        logins = tuple(users[name, key])
        uses.append(SecretUse(name, key, device, policy, path, sync, logins, encryptions, is_login, keeps_old))
    return uses


def _is_claimed(config: IOSXEConfig) -> bool:
    """Return True if the worker has had the time to own or claim the communities of the newest spec."""
    status = config.status
    return bool(status.ownership) and status.observed_generation == config.metadata.generation


def _list_encryptions(obj: JsonObject, reference: str) -> Iterator[str]:
    spec = read_device_spec(obj)
    if describe_unusable_driver(spec.driver):
        return  # the worker has the driver, and checks the value
    for pointer in (pointer for pointer, source in spec.secrets.items() if source == reference):
        setting = find_secret_setting(spec.configuration, pointer, spec.profile)
        # A community in clear text names its entry, so it is stored without a type.
        if setting and setting.encryption and not (setting.node.keys and setting.encryption == CLEAR_TEXT):
            yield setting.encryption


def convert_for_uses(text: str, uses: Sequence[SecretUse]) -> tuple[str, str]:
    """Return a given text in the encryption type that its uses declare, and a note if it was converted.

    Without a known type, the text stays as it is. The worker checks it before it sends it.

    Raises:
        Refused: USAGE, the text is ambiguous or cannot be converted, or the uses declare different types.
    """
    devices = {encryption: use.device for use in uses for encryption in use.encryptions}
    if not devices:
        return text, ""
    key = uses[0].key
    if len(devices) > 1:
        places = " and ".join(f"as {name_type(kind)} on {device}" for kind, device in sorted(devices.items()))
        hint = "declare one encryption type for it in the data, or use one key for each type"
        raise Refused(f"the data uses it {places}", code=ErrorCode.USAGE, subject=key, hint=hint)

    (declared,) = devices
    given = read_pasted_secret(text, declared, subject=key)
    value = convert_secret(given, declared, subject=key)
    if given.encryption == declared:
        return value, ""
    return value, f"The value is taken as {name_type(given.encryption)}, and stored as {name_type(declared)}."


async def list_kept_communities(
    client: KubeClient, secret: NamespacedName, key: str, value: bytes, uses: Sequence[SecretUse]
) -> list[str]:
    """Return the devices on which the stored SNMP community would stay valid beside `value`, since Git does not own it."""
    unowned = sort_names(use.device for use in uses if use.keeps_old_community)
    if not unowned:
        return []

    stored = get_str(await client.find(SECRET.path(*secret)) or EMPTY, "data", key)
    return [] if stored in ("", b64encode(value).decode()) else unowned


async def store_value(client: KubeClient, secret: NamespacedName, key: str, value: bytes) -> None:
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
