"""Reads and changes the logins that the controller stores for its devices."""

from base64 import b64encode
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING

from gitops_ctl.api.cisco.device import CiscoDevice
from gitops_ctl.api.names import CLI_MANAGER
from gitops_ctl.api.view import view_as
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_object
from gitops_ctl.devices.access.accounts.guard import AccountGuard
from gitops_ctl.devices.access.credentials import (
    NEXT_PASSWORD_KEY,
    NEXT_USERNAME_KEY,
    Login,
    SshEndpoint,
    parse_device_endpoint,
)
from gitops_ctl.devices.access.passwords import is_form_of
from gitops_ctl.devices.model.jump_host import get_jump_secret
from gitops_ctl.devices.worker.secret_reader import ObservedSecret, decode_observed_secret
from gitops_ctl.kube.resources import DEVICE, SECRET
from gitops_ctl.workflows.logins.users import LocalUser

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient


@dataclass(frozen=True, slots=True)
class StoredLogin:
    """The login that the controller stores for one device, in the Secret `secret`, which devices may share.

    Attributes:
        endpoint: None if the login is unusable, which `problem` then explains.
        has_fixed_username: the CiscoDevice sets the user name, which overrides the stored one.
    """

    device: str
    secret: str
    endpoint: SshEndpoint | None
    problem: str = ""
    has_fixed_username: bool = False

    @property
    def login(self) -> Login:
        assert self.endpoint is not None
        return self.endpoint.login

    def is_cut_off_by(self, user: LocalUser, value: str) -> bool:
        """Return True if giving the local `user` the encoded password `value` would lock the controller out.

        That is so if the controller logs in as that user without a key, and neither its current nor its next password
        matches.
        """
        if self.endpoint is None or self.login.private_key or str(user.entry["name"]) != self.login.username:
            return False
        passwords = [login.password for login in (self.login, self.login.next) if login]
        return not any(is_form_of(value, user.encryption, password) for password in passwords)

    def build_endpoint(self, login: Login, accounts: AccountGuard | None = None) -> SshEndpoint:
        """Return the device's SSH endpoint with `login` in place of the stored one, counted by `accounts`."""
        assert self.endpoint is not None
        endpoint = replace(self.endpoint, login=login)
        if accounts is None:
            return endpoint
        return accounts.protect(endpoint, is_new=login.password != self.login.password)


@dataclass(slots=True)
class LoginStore:
    """The Secrets of a namespace, and each device's login. A write fails if the Secret changed since it was read."""

    namespace: str
    secrets: dict[str, ObservedSecret] = field(repr=False)
    logins: dict[str, StoredLogin]

    async def stage(self, client: KubeClient, secret: str, *, username: str, password: str) -> None:
        """Store the next login in a Secret beside the present one. An empty `username` keeps the name."""
        await self._patch(client, secret, {NEXT_USERNAME_KEY: username, NEXT_PASSWORD_KEY: password})

    async def replace(self, client: KubeClient, secret: str, *, username: str, password: str) -> None:
        """Replace the login in a Secret, and remove the staged next one. An empty `username` keeps the name."""
        values = {"password": password, NEXT_USERNAME_KEY: "", NEXT_PASSWORD_KEY: ""}
        await self._patch(client, secret, values | ({"username": username} if username else {}))

    async def _patch(self, client: KubeClient, name: str, values: Mapping[str, str]) -> None:
        """Set keys of the Secret `name` in one request, unless it has those values. An empty value removes its key."""
        secret = self.secrets[name]
        if any(secret.data.get(key, b"") != value.encode() for key, value in values.items()):
            data = {key: b64encode(value.encode()).decode() or None for key, value in values.items()}
            body: JsonObject = {"metadata": {"resourceVersion": secret.version}, "data": data}
            changed = await client.patch_merge(SECRET.path(self.namespace, name), body, manager=CLI_MANAGER)
            self.secrets[name] = decode_observed_secret(changed)


async def fetch_logins(client: KubeClient, namespace: str) -> LoginStore:
    """Read the stored login of every device in a namespace. It takes one list of the Secrets and one of the devices."""
    listed = await client.collect(SECRET.path(namespace), keep=decode_observed_secret)
    secrets = {secret.name: secret for secret in listed.items}
    devices = await client.collect(DEVICE.path(namespace), keep=lambda obj: _read_login(obj, secrets))
    return LoginStore(namespace, secrets, {login.device: login for login in devices.items})


def _read_login(device: JsonObject, secrets: Mapping[str, ObservedSecret]) -> StoredLogin:
    name = NamespacedName.from_object(device).name
    spec = get_object(device, "spec")
    declared = view_as(CiscoDevice, device).spec
    secret = declared.credential_secret_ref.name if declared.credential_secret_ref else ""
    if secret not in secrets:
        return StoredLogin(name, secret, None, "no login is stored for it")
    jump = secrets.get(get_jump_secret(spec))
    try:
        endpoint = parse_device_endpoint(spec, secrets[secret].data, jump.data if jump else {}, name=name)
    except GitopsError as error:
        return StoredLogin(name, secret, None, error.message)
    return StoredLogin(name, secret, endpoint, has_fixed_username=bool(declared.username))
