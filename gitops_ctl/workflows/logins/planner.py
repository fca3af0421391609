"""Plan a password change: which devices get it written through their data, and which only get it stored."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import count
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import GitopsError, Refused, TransientError
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.access.accounts.guard import AccountGuard
from gitops_ctl.devices.access.credentials import Login
from gitops_ctl.devices.access.passwords import encode_password, generate_salt, is_form_of
from gitops_ctl.documents.nac.export import DEFAULT_SECRET_NAME
from gitops_ctl.documents.nac.model import ResolvedDevice
from gitops_ctl.workflows.logins.data_edit import PasswordEdit, find_password_key, plan_password_edits, resolve_devices
from gitops_ctl.workflows.logins.probe import read_data, try_logins
from gitops_ctl.workflows.logins.progress import LoginResult, LoginState, RotationConfigSummary
from gitops_ctl.workflows.logins.stored import LoginStore, StoredLogin
from gitops_ctl.workflows.logins.users import LocalUser, asks_server_first, find_user
from gitops_ctl.workflows.projects.trees import RepositoryTree

_KEY_PREFIX: Final = "DEVICE_LOGIN_"


@dataclass(frozen=True, slots=True)
class NewLogin:
    """The login that the devices are to get. An empty `username` keeps the name that each device has.

    With `is_stored_only`, no data is edited. With `enforces`, devices that are only compared are written to as well.
    """

    username: str
    password: str = field(repr=False)
    is_stored_only: bool = False
    enforces: bool = False

    def apply_to(self, stored: StoredLogin) -> Login:
        return Login(self.username or stored.login.username, self.password)


@dataclass(slots=True)
class RotationPlan:
    """The plan of a password change: what to do for each device, by its name.

    Attributes:
        written: the devices that get the password through their data, each with its `!env` key.
        elsewhere: those whose password is changed by someone else, as on an authentication server.
        left: those that get no new password now, with the cause.
        files: the new content of the data files.
        values: the encoded password by key, to be stored in each Secret of `value_secrets`.
    """

    written: dict[str, str] = field(default_factory=dict)
    elsewhere: list[str] = field(default_factory=list)
    left: dict[str, LoginState] = field(default_factory=dict)
    files: dict[str, bytes] = field(default_factory=dict)
    values: dict[str, str] = field(default_factory=dict, repr=False)
    value_secrets: set[str] = field(default_factory=set)


class RotationPlanner:
    """Plans how each device gets a new password. `configs` has the live configurations by device name."""

    def __init__(
        self, tree: RepositoryTree, store: LoginStore, configs: Mapping[str, RotationConfigSummary], new: NewLogin
    ) -> None:
        self._tree = tree
        self._store = store
        self._configs = configs
        self._new = new
        self._plan = RotationPlan()
        self._resolved = {} if new.is_stored_only else resolve_devices(tree)
        self._keys: dict[str, str] = {}
        """By encryption type."""

    async def plan(self, selected: Sequence[StoredLogin], accounts: AccountGuard | None = None) -> RotationPlan:
        """Plan the password change for the selected devices, without writing anything.

        A device is contacted only if its data shows neither the local user nor that a server checks logins first.

        Raises:
            Refused: the data cannot be edited, or the edit would also change a device that is not selected.
        """
        pending = [item for item in selected if item.login != self._new.apply_to(item)]
        unknown = [item for item in pending if self._is_unknown(item)]
        read = await try_logins([item.build_endpoint(item.login, accounts) for item in unknown], read_data)
        edits = [edit for item in pending if (edit := self._plan_device(item, read.get(item.device, {})))]
        if edits:
            self._plan.files, resolved = plan_password_edits(self._tree, edits)
            self._note_written(resolved, selected)
        return self._plan

    def _find_data(self, stored: StoredLogin) -> ResolvedDevice | None:
        config = self._configs.get(stored.device)
        return self._resolved.get(config.name) if config else None

    def _is_unknown(self, stored: StoredLogin) -> bool:
        device = self._find_data(stored)
        if device is None or self._configs[stored.device].drift_policy == "pause":
            return False
        declared = self._find_model(stored, device, {})
        return declared is None and not asks_server_first(device.kind, device.configuration)

    def _plan_device(self, stored: StoredLogin, running: JsonObject | GitopsError) -> PasswordEdit | None:
        """Return the edit for a device that gets the password through its data, or None.

        With None, the plan records it as `left` or `elsewhere`. `running` is the configuration read from the device, or
        the error of that read.
        """
        name = stored.device
        device = self._find_data(stored)
        plan = self._plan
        if isinstance(running, TransientError):
            plan.left[name] = LoginState(LoginResult.UNREACHABLE, running.message)
            return None
        running = {} if isinstance(running, GitopsError) else running  # the password may have changed already
        if device is None or any(asks_server_first(device.kind, data) for data in (device.configuration, running)):
            plan.elsewhere.append(name)
        elif (policy := self._configs[name].drift_policy) == "pause":
            plan.left[name] = LoginState(LoginResult.NOT_CONTACTED, "its driftPolicy is pause")
        elif (model := self._find_model(stored, device, running)) is None:
            plan.elsewhere.append(name)
        elif policy != "revert" and not self._new.enforces:
            plan.left[name] = LoginState(LoginResult.ONLY_COMPARED, "it is only compared, so nothing is written to it")
        else:
            user, is_declared = model
            plan.value_secrets.add(self._choose_secret(name))
            key = self._choose_key(user.new_encryption)
            return PasswordEdit(device, self._new.apply_to(stored).username, user, is_declared, key)
        return None

    def _find_model(
        self, stored: StoredLogin, device: ResolvedDevice, running: JsonObject
    ) -> tuple[LocalUser, bool] | None:
        """Return the local user with the new name, or else the present one, and True if the data declares it.

        A user that only the running configuration has comes with False. The result is None if neither has such a user.
        """
        for name in (self._new.apply_to(stored).username, stored.login.username):
            for data in (device.configuration, running):
                if user := find_user(device.kind, data, name):
                    return user, data is device.configuration
        return None

    def _choose_secret(self, device: str) -> str:
        """Return the Secret for the device's `!env` values: the one that its resolved file names, or will name."""
        if secret := self._configs[device].secret:
            return secret
        used = {config.secret for config in self._configs.values()} - {""}
        return used.pop() if len(used) == 1 else DEFAULT_SECRET_NAME

    def _choose_key(self, encryption: str) -> str:
        """Return the `!env` key for the new password in this encryption type, and add its value to the plan.

        A key from an earlier run that has this password is used again; otherwise a free one is taken. A stored value is
        never changed, so nothing reaches a device before the commit that names its key.
        """
        if encryption not in self._keys:
            stored = dict(self._list_stored_values())
            password = self._new.password
            same = (key for key, value in stored.items() if is_form_of(value, encryption, password))
            taken = {*stored, *self._plan.values}
            free = (key for number in count(1) if (key := f"{_KEY_PREFIX}{number}") not in taken)
            key = self._keys[encryption] = next(same, "") or next(free)
            self._plan.values[key] = stored.get(key) or encode_password(password, encryption, generate_salt())
        return self._keys[encryption]

    def _list_stored_values(self) -> Iterator[tuple[str, str]]:
        for secret in self._store.secrets.values():
            own = ((key, value) for key, value in secret.data.items() if key.startswith(_KEY_PREFIX))
            yield from ((key, value.decode(errors="replace")) for key, value in own)

    def _note_written(self, resolved: Mapping[str, ResolvedDevice], selected: Collection[StoredLogin]) -> None:
        """Record in the plan which devices the edited data gives the new password.

        An edit of shared data reaches more devices than it was made for. If one of them is not selected, it would not
        have the new login stored, so that raises Refused.
        """
        plan = self._plan
        by_name = {item.device: item for item in selected}
        others = []
        for name, config in self._configs.items():
            before = self._resolved.get(config.name)
            after = resolved.get(config.name)
            keys = {item.key for item in after.secrets} & plan.values.keys() if after else set()
            if not (keys and before and after):
                continue
            plan.value_secrets.add(self._choose_secret(name))
            if name not in by_name:
                others += [name] if keys - {item.key for item in before.secrets} else []
            elif name not in plan.left and (config.drift_policy == "revert" or self._new.enforces):
                login = self._new.apply_to(by_name[name])
                key = find_password_key(after, login.username)
                if key in keys and not (by_name[name].login == login and key in config.keys):
                    plan.written[name] = key
        plan.elsewhere = [name for name in plan.elsewhere if name not in plan.written]
        if others:
            raise Refused(
                f"the data declares this user for {format_list(sorted(others))} too",
                code=ErrorCode.USAGE,
                subject=format_list(sorted(plan.files)),
                hint="name those devices too, or name none to change all",
            )
