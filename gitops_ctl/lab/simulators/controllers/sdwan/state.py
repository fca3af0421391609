"""The objects of the simulated Manager, and the rules that connect them."""

import uuid
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from typing import Any, Final

from gitops_ctl.lab.simulators.controllers.sdwan.parcels import (
    PARCEL_TYPES,
    build_refusal,
    encrypt,
    list_variables,
)

_SYSTEM_VARIABLES: Final = {
    "system_ip": "string",
    "host_name": "string",
    "site_id": "integer",
    "ipv6_strict_control": "boolean",
    "pseudo_commit_timer": "integer",
}
_VARIABLE_DEFAULTS: Final = {"ipv6_strict_control": False, "pseudo_commit_timer": 300}
_PYTHON_TYPES: Final = {"string": str, "integer": int, "boolean": bool}


def _create_id() -> str:
    return str(uuid.uuid4())


@dataclass(slots=True)
class Parcel:
    """A feature. Its `type` is its path below the profile without ids, such as `wan/vpn/interface/ethernet`.

    Attributes:
        associated: the ids of the parcels that are associated with it.
        references: the ids in its data, as last written through the API.
    """

    type: str
    payload: dict[str, Any]
    parent_id: str = ""
    associated: list[str] = field(default_factory=list)
    references: list[str] = field(default_factory=list)
    created_by: str = "admin"
    id: str = field(default_factory=_create_id)


@dataclass(slots=True)
class Profile:
    """A feature profile."""

    type: str
    name: str
    description: str = ""
    parcels: dict[str, Parcel] = field(default_factory=dict)
    id: str = field(default_factory=_create_id)


@dataclass(slots=True)
class Group:
    """A configuration group or a policy group."""

    name: str
    description: str = ""
    profile_ids: list[str] = field(default_factory=list)
    topology: Any = None
    solution: str = "sdwan"
    is_policy: bool = False
    id: str = field(default_factory=_create_id)

    def get_membership(self, router: Router) -> Router | PolicyMembership:
        """Return where a router keeps its state for this sort of group."""
        return router.policy if self.is_policy else router


@dataclass(slots=True)
class PolicyMembership:
    """A router's place in a policy group."""

    group_id: str = ""
    variables: dict[str, Any] = field(default_factory=dict)
    is_up_to_date: bool = False


@dataclass(slots=True)
class Router:
    """A WAN edge router or a vSmart.

    Attributes:
        status: its `configStatusMessage`.
        rejects_deploys: it refuses the configuration that it is sent.
        is_busy: another operation runs on it, so a task leaves it out and says so only in its log
            (https://github.com/CiscoDevNet/terraform-provider-sdwan/pull/586).
        deploys: how many configurations it was sent.
        model: its `deviceModel`. Without one, it fits every device template.
        values: those of its device template, by the `property` of their column.
        running: the configuration that it last accepted from a device template.
    """

    chassis_id: str
    group_id: str = ""
    variables: dict[str, Any] = field(default_factory=dict)
    is_up_to_date: bool = False
    status: str = ""
    is_online: bool = True
    rejects_deploys: bool = False
    is_busy: bool = False
    deploys: int = 0
    model: str = ""
    template_id: str = ""
    values: dict[str, str] = field(default_factory=dict)
    running: str = ""
    topology_label: str = ""
    policy: PolicyMembership = field(default_factory=PolicyMembership)


@dataclass(slots=True)
class Task:
    """An action on devices. It ends when it has been polled `polls_left` more times.

    Attributes:
        action: `deploy`, `deploy-policy`, `disassociate`, `attach`, `detach`, `activate` or `deactivate`.
        act: does the work on one device, and returns its `statusId`.
    """

    action: str
    routers: list[Router]
    act: Callable[[Router], str]
    is_valid: bool = True
    on_end: Callable[[Task], None] | None = None
    polls_left: int = 0
    has_skipped: bool = False
    results: dict[str, str] | None = None
    id: str = field(default_factory=_create_id)

    @property
    def has_effect(self) -> bool:
        return any(result != "failure" for result in (self.results or {}).values())


@dataclass(slots=True)
class ManagerState:
    """The devices, tasks and configuration groups of the Manager. Devices are keyed by chassis id and the rest by id."""

    profiles: dict[str, Profile] = field(default_factory=dict)
    groups: dict[str, Group] = field(default_factory=dict)
    routers: dict[str, Router] = field(default_factory=dict)
    policy_groups: dict[str, Group] = field(default_factory=dict)
    tags: dict[str, dict[str, Any]] = field(default_factory=dict)
    vsmarts: dict[str, Router] = field(default_factory=dict)
    tasks: dict[str, Task] = field(default_factory=dict)

    def list_devices(self) -> list[Router]:
        return [*self.routers.values(), *self.vsmarts.values()]

    def list_pushes(self) -> list[tuple[str, list[str]]]:
        """Return the action and the devices of each task that reached a device, oldest first."""
        return [(task.action, list(task.results)) for task in self.tasks.values() if task.results]

    def find_parcel(self, name: str) -> Parcel | None:
        parcels = (parcel for profile in self.profiles.values() for parcel in profile.parcels.values())
        return next((parcel for parcel in parcels if parcel.payload["name"] == name), None)

    def list_routers(self, group: Group) -> list[Router]:
        return [router for router in self.routers.values() if group.get_membership(router).group_id == group.id]

    def list_groups(self, profile: Profile) -> list[Group]:
        groups = (*self.groups.values(), *self.policy_groups.values())
        return [group for group in groups if profile.id in group.profile_ids]

    def mark_out_of_date(self, *groups: Group) -> None:
        for group in groups:
            for router in self.list_routers(group):
                group.get_membership(router).is_up_to_date = False

    def associate(self, group: Group, router: Router) -> None:
        member = group.get_membership(router)
        defaults = {} if group.is_policy else _VARIABLE_DEFAULTS
        if member.group_id != group.id:
            member.group_id = group.id
            member.variables = dict(defaults)
            member.is_up_to_date = False

    def get_variable_types(self, group: Group) -> dict[str, str]:
        """Return the type of each variable of a group; empty for those of features, whose schemas are not simulated.

        Those of CLI text are strings: https://github.com/CiscoDevNet/terraform-provider-sdwan/pull/568
        """
        in_text = dict.fromkeys(dict(self._list_variables(group, "cli")), "string")
        system = {} if group.is_policy else _SYSTEM_VARIABLES
        return {**dict.fromkeys(dict(self._list_variables(group)), ""), **in_text, **system}

    def set_variables(self, group: Group, router: Router, values: dict[str, Any]) -> None:
        """Replace the variables of a router.

        A secret one reads back encrypted: https://github.com/CiscoDevNet/terraform-provider-sdwan/commit/5f4d5e423a91
        """
        types = self.get_variable_types(group)
        encrypted = dict(self._list_variables(group))
        for name, value in values.items():
            if name not in types or (types[name] and type(value) is not _PYTHON_TYPES[types[name]]):
                raise build_refusal("INVALID_VARIABLE", f"{name} is unknown, or {value!r} has the wrong type")
        member = group.get_membership(router)
        member.variables = {name: encrypt(value) if encrypted.get(name) else value for name, value in values.items()}
        member.is_up_to_date = False

    def drop_unused_variables(self, group: Group) -> None:
        """Forget the values that no feature of a group uses, as a read of its variables does.

        Until then, a policy group cannot be deployed: https://github.com/CiscoDevNet/terraform-provider-sdwan/pull/552
        """
        used = self.get_variable_types(group)
        for member in map(group.get_membership, self.list_routers(group)):
            member.variables = {name: value for name, value in member.variables.items() if name in used}

    def start_task(self, group: Group, routers: list[Router], *, is_deploy: bool, polls: int) -> Task:
        def deploy(router: Router) -> str:
            result = push(router)
            group.get_membership(router).is_up_to_date |= router.is_online
            return result

        def disassociate(router: Router) -> str:
            member = group.get_membership(router)
            member.group_id = ""
            member.variables = {}
            member.is_up_to_date = False
            return "success"

        if not is_deploy:
            return self.run_task(Task("disassociate", routers, disassociate), polls)
        needed = set(self.get_variable_types(group)) - set(_VARIABLE_DEFAULTS)
        is_valid = all(router.group_id and needed <= set(group.get_membership(router).variables) for router in routers)
        if group.is_policy:
            is_valid &= all(router.policy.variables.keys() <= needed for router in routers)
        return self.run_task(Task("deploy-policy" if group.is_policy else "deploy", routers, deploy, is_valid), polls)

    def run_task(self, task: Task, polls: int) -> Task:
        running = (other for other in self.tasks.values() if other.results is None)
        if any(router in other.routers for other in running for router in task.routers):
            raise build_refusal("IN_PROGRESS", "another operation is already in progress")
        task.has_skipped = any(router.is_busy for router in task.routers)
        task.routers = [router for router in task.routers if not router.is_busy]
        task.polls_left = polls if task.is_valid else 0
        self.tasks[task.id] = task
        self.advance_task(task, 0)
        return task

    def advance_task(self, task: Task, polls: int = 1) -> None:
        task.polls_left -= polls
        if task.results is None and task.polls_left <= 0:
            task.results = {router.chassis_id: task.act(router) for router in task.routers if task.is_valid}
            if task.on_end is not None:
                task.on_end(task)

    def _list_variables(self, group: Group, profile_type: str = "") -> Iterator[tuple[str, bool]]:
        for profile in (self.profiles[profile_id] for profile_id in group.profile_ids):
            if profile_type and profile.type != profile_type:
                continue
            for parcel in profile.parcels.values():
                yield from list_variables(PARCEL_TYPES[f"{profile.type}/{parcel.type}"], parcel.payload["data"])


def push(router: Router) -> str:
    """Send a device its configuration, and return the `statusId` of that."""
    router.deploys += 1
    if not router.is_online:
        router.status = "Sync Pending"
        return "success_scheduled"
    router.status = "Out of Sync" if router.rejects_deploys else "In Sync"
    return "failure" if router.rejects_deploys else "success"
