"""Tries a login on devices from this machine, without locking the account. It changes nothing on them."""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from typing import Final

from gitops_ctl.core.errors import GitopsError, Unavailable
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.threads import ThreadPool
from gitops_ctl.devices.access.accounts.guard import AccountGuard
from gitops_ctl.devices.access.accounts.turns import LoginHeld
from gitops_ctl.devices.access.credentials import Login, LoginRejected, SshEndpoint
from gitops_ctl.devices.access.netconf.client import NetconfSession
from gitops_ctl.devices.access.netconf.reply import LoginUnanswered
from gitops_ctl.devices.config.explain.raw_data import import_resolvable
from gitops_ctl.devices.drivers.importing import load_importer, read_whole_device
from gitops_ctl.devices.onboarding.host_keys import scan_host_key
from gitops_ctl.devices.onboarding.login_gate import LoginGate
from gitops_ctl.workflows.logins.stored import StoredLogin

_PARALLEL: Final = 16


async def try_logins[T](
    endpoints: Sequence[SshEndpoint], action: Callable[[NetconfSession], Awaitable[T]]
) -> dict[str, T | GitopsError]:
    """Log in to each device and run `action`. Return its result or the error, by name, for each device that was tried.

    To avoid locking the account, the devices are tried one by one until one accepts the login, and then the rest in
    parallel. If one before that rejects the login or leaves it unanswered, no other is tried.
    """
    gate = LoginGate(_PARALLEL)
    results = dict[str, T | GitopsError]()
    waiting = list(endpoints)

    async def visit(endpoint: SshEndpoint) -> None:
        try:
            async with gate.open_session(endpoint) as session:
                results[endpoint.name] = await action(session)
        except GitopsError as error:
            results[endpoint.name] = error

    while waiting and not gate.admitted:
        await visit(first := waiting.pop(0))
        if isinstance(results[first.name], LoginRejected | LoginUnanswered | LoginHeld):
            return results
        if len(results) == 1 and isinstance(results[first.name], Unavailable):
            # A whole site may be down, and each of its devices would cost a timeout.
            results.update(await _find_unreachable(waiting))
            waiting = [endpoint for endpoint in waiting if endpoint.name not in results]
    await asyncio.gather(*map(visit, waiting))
    return results


async def _find_unreachable(endpoints: Sequence[SshEndpoint]) -> dict[str, Unavailable]:
    """Connect to the devices in parallel without logging in, and return the errors of those that do not answer."""
    loop = asyncio.get_running_loop()
    pool = ThreadPool(_PARALLEL)
    try:
        found = await asyncio.gather(*(loop.run_in_executor(pool, scan_host_key, item) for item in endpoints))
    finally:
        pool.shutdown(wait=False, cancel_futures=True)
    return {item.name: error for item, error in zip(endpoints, found, strict=True) if isinstance(error, Unavailable)}


async def try_new_logins(
    logins: Sequence[tuple[StoredLogin, Login]], accounts: AccountGuard
) -> dict[str, GitopsError | None]:
    """Try the new login of each device like `try_logins`, within the tries that its account has left.

    A person who gives a password that an earlier run has stored asks for one more try.
    """
    endpoints = []
    for stored, new in logins:
        endpoint = stored.build_endpoint(new, accounts)
        if stored.login.next == new and endpoint.login.turns is not None:
            endpoint.login.turns.allow_one_try()
        endpoints.append(endpoint)
    results = await try_logins(endpoints, confirm_access)

    # The AAA server may not have the new password yet. A login with the present one resets its count.
    rejecting = [stored for stored, _ in logins if isinstance(results.get(stored.device), LoginRejected)]
    if rejecting:
        stored = rejecting[-1]
        present = Login(stored.login.username, stored.login.password)
        await try_logins([stored.build_endpoint(present, accounts)], confirm_access)
    return results


async def confirm_access(session: NetconfSession) -> None:
    """Do nothing, as the action of `try_logins` that only tests a login.

    A device opens a NETCONF session only for a user whom it has also authorized.
    """


async def read_data(session: NetconfSession) -> JsonObject:
    """Read a device's running configuration, and return it as Network as Code data, without its secrets."""
    read = await read_whole_device(session)
    return import_resolvable(load_importer(read.driver).parse(read.running, read.profile), read.profile).configuration
