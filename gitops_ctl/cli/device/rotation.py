"""Changes the login of devices, in steps after each of which a stored login works on every device.

1. Store the new login beside the present one. From now on the worker tries both.
2. Commit the password as `!env KEY` of the local user. The worker plans it, and waits for a consent.
3. Commit the consents. The worker writes the devices in the usual waves, and proves each with a new login.
4. Log in with the new password alone, and only then drop the old one.

A password on a TACACS+ or RADIUS server takes only steps 1 and 4. No step keeps a record of its own: each run reads
from the stored logins, the data and the status what is left to do.
"""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import TYPE_CHECKING, Final

from gitops_ctl.api.cisco.iosxe_config import IOSXEConfig
from gitops_ctl.api.names import ANNOTATION_ALLOW_MANAGEMENT_CHANGE, REQUEST_FOR_SECRET, RETRY_FOR_SECRET
from gitops_ctl.api.view import view_as
from gitops_ctl.cli.commit.flow import CommitRequest, commit_change
from gitops_ctl.cli.connection import run_with_client
from gitops_ctl.cli.output import echo
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import GitopsError, Refused
from gitops_ctl.core.ids import NamespacedName, sort_names
from gitops_ctl.devices.access.accounts.guard import AccountGuard
from gitops_ctl.devices.access.accounts.turns import LoginHeld
from gitops_ctl.devices.access.credentials import LoginRejected
from gitops_ctl.devices.access.passwords import is_form_of
from gitops_ctl.devices.config.objects import list_configs
from gitops_ctl.documents.edit.editor import splice
from gitops_ctl.documents.edit.location import DocumentLocation, build_annotation_edits, list_documents
from gitops_ctl.kube.reconcile_requests import make_request_token, request_comparisons
from gitops_ctl.kube.resources import DEVICE, DEVICE_CONFIGS
from gitops_ctl.kube.write_holds import fetch_holds
from gitops_ctl.trust.checkout import Checkout
from gitops_ctl.workflows.changes.device_files import plan_opt_ins
from gitops_ctl.workflows.changes.secret_values import store_value
from gitops_ctl.workflows.checkout.sources import list_checkout_sources, reads_checkout
from gitops_ctl.workflows.logins.planner import NewLogin, RotationPlan, RotationPlanner
from gitops_ctl.workflows.logins.probe import confirm_access, try_logins, try_new_logins
from gitops_ctl.workflows.logins.progress import LoginResult, LoginState, RotationConfigSummary, judge_write
from gitops_ctl.workflows.logins.stored import LoginStore, StoredLogin
from gitops_ctl.workflows.pause.scope import list_owners
from gitops_ctl.workflows.projects.trees import find_resolved_files, open_work_tree

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient

_POLL_S: Final = 0.5
_POLL_PER_DEVICE_S: Final = 0.01
_MAX_CONSENT_ROUNDS: Final = 3
"""A plan that changes needs another consent."""


@dataclass(frozen=True, slots=True)
class RotationOptions:
    """The options of `device login`. `timeout_s` counts from the last progress of any device."""

    new: NewLogin
    commit: CommitRequest
    unconfirmed: tuple[str, ...]
    timeout_s: float


class LoginRotation:
    """One run of `device login` for the selected devices, all of which log in with a password."""

    def __init__(
        self, checkout: Checkout, store: LoginStore, selected: Sequence[StoredLogin], options: RotationOptions
    ) -> None:
        self._checkout = checkout
        self._store = store
        self._options = options
        self._new = options.new
        self._selected = {item.device: item for item in selected}
        self._configs: dict[str, RotationConfigSummary] = {}
        self._plan = RotationPlan()
        self._states: dict[str, LoginState] = {}
        self._held: dict[str, LoginState] = {}

    def run(self) -> dict[str, LoginState]:
        """Change the login of the selected devices, and return by device name how far the change got.

        It stores the new login, commits the password and the consents, waits for the writes, and drops the old login
        where the new one works.
        """
        target = self._options.commit.target
        run_with_client(target, self._prepare)
        if self._plan.written and self._commit_password():
            run_with_client(target, self._await_writes)
            for _ in range(_MAX_CONSENT_ROUNDS):
                if not self._list_devices(LoginResult.NEEDS_CONSENT) or not self._commit_consents():
                    break
                run_with_client(target, self._await_writes)
        run_with_client(target, self._finish)
        return {name: self._states.get(name, LoginState(LoginResult.CHANGED)) for name in self._selected}

    # Step 1

    async def _prepare(self, client: KubeClient) -> None:
        await self._read_configs(client)
        planner = RotationPlanner(open_work_tree(self._checkout.path), self._store, self._configs, self._new)
        accounts = AccountGuard(client, self._store.namespace)
        plan = self._plan = await planner.plan(list(self._selected.values()), accounts)
        self._states |= plan.left
        if plan.written:
            await self._end_other_change(client, accounts)
        elsewhere = set(plan.elsewhere)
        for stored in self._selected.values():
            # On a server, the next login of an earlier run may be the one that works. It stays until this one does.
            is_due = stored.login.next is None if stored.device in elsewhere else bool(plan.written)
            if is_due and stored.login != self._new.apply_to(stored):
                await self._store.stage(client, stored.secret, username=self._new.username, password=self._new.password)
        for name in sorted(plan.value_secrets):
            known = self._store.secrets[name].data if name in self._store.secrets else {}
            for key in sorted(plan.values.keys() - known.keys()):
                await store_value(client, NamespacedName(self._store.namespace, name), key, plan.values[key].encode())
        await self._retry_stopped(client)

    async def _end_other_change(self, client: KubeClient, accounts: AccountGuard) -> None:
        """Settle an earlier, unfinished change to another password, because this run overwrites the password it stored.

        A device that already accepts that password keeps it as its only login. Raises Refused if any other device may
        still need it.
        """
        others = [
            item
            for item in self._selected.values()
            if item.login.next not in (None, self._new.apply_to(item)) and item.device not in self._plan.elsewhere
        ]
        results = await try_logins([item.build_endpoint(item.login, accounts) for item in others], confirm_access)
        moved = {item.device: item for item in others if _has_next_login(item) and not results.get(item.device)}
        # After exactly one rejection, the device has not said whether it has the next login.
        busy = [item.device for item in others if self._may_get_next(item) or item.login.choice.rejections == 1]
        busy += [name for name, result in results.items() if isinstance(result, LoginHeld)]
        # Devices that share a stored login may need both of its passwords.
        secrets = {item.secret for item in moved.values()}
        busy += [name for name, item in self._store.logins.items() if item.secret in secrets and name not in moved]
        if busy:
            raise Refused(
                f"the last change of the login is not finished on {format_list(sort_names(set(busy)))}",
                code=ErrorCode.USAGE,
                hint="finish it with `gitops-ctl device login`, which has its password; then start this one",
            )
        for item in moved.values():
            if item.login.next:
                await self._replace_login(client, item, item.login.next.username, item.login.next.password)

    def _may_get_next(self, stored: StoredLogin) -> bool:
        config = self._configs.get(stored.device)
        earlier = stored.login.next
        secret = self._store.secrets.get(config.secret) if config else None
        if not (config and secret and earlier and config.may_be_written):
            return False
        values = [secret.data.get(key, b"").decode(errors="replace") for key in config.keys]
        return any(is_form_of(value, encryption, earlier.password) for value in values for encryption in "0789")

    async def _retry_stopped(self, client: KubeClient) -> None:
        """Ask the worker to retry the password writes that an earlier run left unfinished, and note paused devices."""
        namespace = self._store.namespace
        configs = [self._configs[name] for name in self._plan.written if not self._configs[name].is_settled]
        stopped = [item for item in configs if self._plan.written[item.device] in item.keys]
        for item in stopped:
            token = make_request_token(client.clock)
            if item.request.startswith((REQUEST_FOR_SECRET, RETRY_FOR_SECRET)):
                token = RETRY_FOR_SECRET + token
            await request_comparisons(client, [DEVICE_CONFIGS[item.kind].path(namespace, item.name)], token)

        owners = {NamespacedName(namespace, name): self._configs[name].sync for name in self._plan.written}
        device_syncs = await list_owners(client, DEVICE, namespace)
        holds = await fetch_holds(client, {key: (sync, device_syncs.get(key)) for key, sync in owners.items()})
        self._held = {key.name: LoginState(LoginResult.PAUSED, hold.message) for key, hold in holds.items()}

    # Steps 2 and 3

    def _commit_password(self) -> bool:
        """Commit the data edits that set the new password, unless the controller already has them.

        Returns False if the commit still needs a push or a colleague's approval, and True otherwise.
        """
        plan = self._plan
        configs = self._configs
        tree = open_work_tree(self._checkout.path)
        edits = plan.files | plan_opt_ins(tree, self._options.unconfirmed)
        enforced = [configs[name].name for name in plan.written if configs[name].drift_policy != "revert"]
        if not (edits or enforced) and all(key in configs[name].keys for name, key in plan.written.items()):
            return True
        message = (
            self._options.commit.message or f"Change the login of {format_list(sort_names(plan.written), limit=3)}"
        )
        return self._commit(message, edits, enforced, waiting=plan.written)

    def _commit_consents(self) -> bool:
        """Commit a consent annotation for each device whose planned password change waits for one.

        Returns False if the commit still needs a push or a colleague's approval, and True otherwise.
        """
        names = self._list_devices(LoginResult.NEEDS_CONSENT)
        files = self._read_resolved_files()
        edits = {}
        for name in names:
            document = files[name]
            plan = self._configs[name].status.plan
            assert plan is not None
            change = build_annotation_edits(document, name=ANNOTATION_ALLOW_MANAGEMENT_CHANGE, value=plan.digest)
            edits[document.file.as_posix()] = splice(document.text, change)
        echo("", f"A new login needs a signed consent. The plan of {format_list(names)} changes nothing else.")
        return self._commit(f"Consent to the new login of {format_list(names, limit=3)}", edits, [], waiting=names)

    def _commit(
        self, message: str, edits: Mapping[str, bytes], enforced: Sequence[str], *, waiting: Collection[str]
    ) -> bool:
        checkout = self._checkout
        request = replace(self._options.commit, message=message)
        signed = commit_change(checkout, request, edits=edits, enforced=enforced or None)
        if signed and signed != checkout.commit("HEAD"):
            detail = "a colleague has to approve the change"
        elif signed and not request.push and not run_with_client(request.target, self._is_read_here):
            detail = "the commit has to be sent with `git push`"
        else:
            return True
        self._states |= dict.fromkeys(waiting, LoginState(LoginResult.NOT_LIVE, detail))
        return False

    async def _is_read_here(self, client: KubeClient) -> bool:
        sources = await list_checkout_sources(client, self._checkout, namespace=self._store.namespace)
        return all(reads_checkout(source, self._checkout) for source in sources)

    async def _await_writes(self, client: KubeClient) -> None:
        """Poll and update the state of each device to be written, until there is nothing more to wait for.

        That is when no device is still being planned, and either one needs a consent or none is being written. It also
        returns if no device has made progress within the timeout.
        """
        clock = client.clock
        consents = self._read_consents()
        progress_s = clock.boot_s()
        while clock.boot_s() - progress_s <= self._options.timeout_s:
            await self._read_configs(client)
            for name in self._plan.written:
                before = self._states.get(name)
                state = self._judge_device(name, consents.get(name, ""))
                self._states[name] = state
                if before is None or before.result != state.result:
                    progress_s = clock.boot_s()
                    if state.result is LoginResult.WRITTEN:
                        echo(f"{name} has the new password", err=True)
            is_planned = not self._list_devices(LoginResult.PLANNING)
            if is_planned and (
                self._list_devices(LoginResult.NEEDS_CONSENT) or not self._list_devices(LoginResult.WRITING)
            ):
                return
            await clock.sleep(_POLL_S + _POLL_PER_DEVICE_S * len(self._configs))

    def _judge_device(self, name: str, consented: str) -> LoginState:
        config = self._configs[name]
        stored = self._selected[name]
        user = self._new.apply_to(stored).username
        state = judge_write(
            config,
            user=user,
            key=self._plan.written[name],
            consented=consented,
            is_opted_in=name in self._options.unconfirmed,
            is_new_user=user != stored.login.username,
        )
        return state if state.result is LoginResult.WRITTEN or config.status.attempt else self._held.get(name, state)

    def _read_consents(self) -> dict[str, str]:
        """Return, by device, the digest of the plan that its resolved file consents to; empty if there is none."""
        configs = {name: view_as(IOSXEConfig, document.obj) for name, document in self._read_resolved_files().items()}
        return {
            name: item.metadata.annotations.get(ANNOTATION_ALLOW_MANAGEMENT_CHANGE, "")
            for name, item in configs.items()
        }

    def _read_resolved_files(self) -> dict[str, DocumentLocation]:
        """Return the resolved files by the name of their device."""
        tree = open_work_tree(self._checkout.path)
        paths = (path for paths in find_resolved_files(tree).devices.values() for path in paths)
        documents = (item for path in paths for item in list_documents(Path(path), tree.files.read_file(path)))
        return {view_as(IOSXEConfig, item.obj).spec.device_ref.name: item for item in documents}

    # Step 4

    async def _finish(self, client: KubeClient) -> None:
        """Try the new login on the devices, record the results, and drop the old stored login where the new one works.

        The old login is kept while a write could still be undone, or while a device that shares it is unfinished.
        """
        # A write that still goes wrong would be undone on the other devices too.
        written = [] if self._list_devices(LoginResult.WRITING) else self._list_devices(LoginResult.WRITTEN)
        names = [*written, *self._plan.elsewhere]
        await self._read_configs(client)
        before = {name: self._get_last_write(name) for name in names}
        logins = [self._selected[name] for name in names]
        accounts = AccountGuard(client, self._store.namespace)
        results = await try_new_logins([(item, self._new.apply_to(item)) for item in logins], accounts)
        await self._read_configs(client)
        for name in names:
            if before[name] is None or before[name] != self._get_last_write(name):
                self._states[name] = LoginState(LoginResult.WRITING, "it is being written")
            else:
                self._states[name] = _judge_login(name, results)
        # A device that was not selected, because it cannot be reached at all, may share the stored login too.
        left = {name for name, state in self._states.items() if state.result is not LoginResult.CHANGED}
        unfinished = {
            item.secret for name, item in self._store.logins.items() if name in left or name not in self._selected
        }
        for item in logins:
            if item.secret not in unfinished:
                await self._replace_login(client, item, self._new.apply_to(item).username, self._new.password)

    def _get_last_write(self, name: str) -> object:
        """Return a value that changes with each write to a device, or None while a write is under way."""
        config = self._configs.get(name)
        if config is None:
            return ()
        return None if config.status.attempt else config.status.history[:1]

    async def _replace_login(self, client: KubeClient, stored: StoredLogin, username: str, password: str) -> None:
        new_name = "" if username == stored.login.username else username
        await self._store.replace(client, stored.secret, username=new_name, password=password)

    async def _read_configs(self, client: KubeClient) -> None:
        """Refresh each device's configuration object from the cluster. Of several, keep the one named after it."""
        listed = await list_configs(client, self._store.namespace, keep=RotationConfigSummary.from_object)
        self._configs |= {item.device: item for item in sorted(listed, key=lambda item: item.name == item.device)}

    def _list_devices(self, result: LoginResult) -> list[str]:
        return [name for name, state in self._states.items() if state.result is result]


def _has_next_login(stored: StoredLogin) -> bool:
    """Return True if the last login attempt succeeded with the new credentials that are stored beside the old ones."""
    return stored.login.choice.prefers_next and not stored.login.choice.rejections


def _judge_login(name: str, results: Mapping[str, GitopsError | None]) -> LoginState:
    error = results.get(name)
    if isinstance(error, LoginRejected):
        return LoginState(LoginResult.REJECTED, "it rejects the new password")
    if name not in results or (error and error.code is ErrorCode.DEVICE_CREDENTIAL_REFUSED):
        return LoginState(LoginResult.NOT_TRIED, "after a failed login, more tries could lock the account")
    return LoginState(LoginResult.UNREACHABLE, error.message) if error else LoginState(LoginResult.CHANGED)
