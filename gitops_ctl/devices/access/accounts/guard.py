"""Groups the stored logins of a namespace by account, and tells the worker which devices should log in again."""

from collections.abc import Callable
from dataclasses import replace
from typing import Final

from gitops_ctl.core.periodic import PeriodicTask
from gitops_ctl.devices.access.accounts.member import Account, AccountMember
from gitops_ctl.devices.access.accounts.store import AccountStore
from gitops_ctl.devices.access.credentials import Login, SshEndpoint
from gitops_ctl.devices.model.identity import WorkerShare
from gitops_ctl.kube.client import KubeClient

_POLL_S: Final = 3.0


class AccountGuard:
    """Keeps the logins of one process from locking an account.

    An account is a user name, whichever Secrets have it. A key is not counted, because no AAA server sees it.

    Attributes:
        check_device: called with the name of a device that should log in now.
    """

    def __init__(
        self, client: KubeClient, namespace: str, *, serves_all: bool = False, share: WorkerShare | None = None
    ) -> None:
        """Create the guard. `serves_all` says that this process serves every device of the namespace.

        A network worker also gives its `share`.
        """
        self.check_device: Callable[[str], None] = lambda _device: None
        self._client = client
        self._namespace = namespace
        self._serves_all = serves_all
        self._share = share or WorkerShare()
        self._accounts: dict[str, Account] = {}

    def protect(self, endpoint: SshEndpoint, *, is_new: bool | None = None) -> SshEndpoint:
        """Return an endpoint whose logins are counted.

        `is_new` says whether a person has just given its password. By default, a password is new if the device had
        another one before.
        """
        jump_host = endpoint.jump_host
        if jump_host is not None:
            server = f"the jump host {jump_host.address}"
            account = self._get_account(f"{jump_host.login.username} on {server}", has_unknown_members=False)
            jump_host = replace(jump_host, login=_join(account, jump_host.login, endpoint.name, server, is_new=None))

        # AAA servers usually ignore the case of a name.
        account = self._get_account(endpoint.login.username.casefold(), has_unknown_members=not self._serves_all)
        login = _join(account, endpoint.login, endpoint.name, endpoint.name, is_new=is_new)
        return replace(endpoint, login=login, jump_host=jump_host)

    async def run(self) -> None:
        """Until cancelled, have the devices of a held account checked as soon as a login of any process works."""
        await PeriodicTask("accounts", self._release_devices, clock=self._client.clock).run()

    async def _release_devices(self) -> float:
        for account in list(self._accounts.values()):
            held = [member for member in account.members.values() if member.was_held]
            if held or account.store.has_unwritten:
                await account.store.sync()
            if account.store.record.failures:
                continue
            for member in held:
                if not member.is_held:
                    member.was_held = False
                    self.check_device(member.device)
        return _POLL_S

    def _get_account(self, name: str, *, has_unknown_members: bool) -> Account:
        if name not in self._accounts:
            self._accounts[name] = Account(
                store=AccountStore(self._client, self._namespace, name),
                clock=self._client.clock,
                namespace=self._namespace,
                has_unknown_members=has_unknown_members,
                share=self._share,
                check_device=lambda device: self.check_device(device),  # noqa: PLW0108 - it is replaced later
            )
        return self._accounts[name]


def _join(account: Account, login: Login, device: str, server: str, *, is_new: bool | None) -> Login:
    """Return a login that takes its turns from the account, in place of the device's former login."""
    if not login.password:
        return login

    member = AccountMember(account, login, device=device, server=server)
    former = account.members.get(device)
    if is_new:
        account.new_passwords.update(member.passwords)
    elif former is not None and is_new is None:
        account.new_passwords.update(set(member.passwords) - set(former.passwords))
        member.was_held = former.was_held
    else:
        account.new_passwords.update(member.passwords[1:])
    account.members[device] = member
    return replace(login, turns=member)
