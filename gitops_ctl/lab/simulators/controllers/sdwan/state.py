"""The objects of the simulated Manager, and the rules that connect them."""

import uuid
from collections.abc import Iterator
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
    """A feature. Its `type` is its path below the profile without ids, such as `wan/vpn/interface/ethernet`."""

    type: str
    payload: dict[str, Any]
    parent_id: str = ""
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
    """A configuration group."""

    name: str
    description: str = ""
    profile_ids: list[str] = field(default_factory=list)
    topology: Any = None
    solution: str = "sdwan"
    id: str = field(default_factory=_create_id)


@dataclass(slots=True)
class Router:
    """A WAN edge router.

    Attributes:
        status: its `configStatusMessage`.
        rejects_deploys: it refuses the configuration that it is sent.
        is_busy: another operation runs on it, so a task leaves it out and says so only in its log
            (https://github.com/CiscoDevNet/terraform-provider-sdwan/pull/586).
        deploys: how many configurations it was sent.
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


@dataclass(slots=True)
class Task:
    """A deploy or a disassociation. It ends when it has been polled `polls_left` more times."""

    routers: list[Router]
    is_deploy: bool
    polls_left: int
    is_valid: bool = True
    has_skipped: bool = False
    results: dict[str, str] | None = None
    id: str = field(default_factory=_create_id)


@dataclass(slots=True)
class ManagerState:
    """Everything that the Manager stores. Routers are keyed by chassis id and the rest by id."""

    profiles: dict[str, Profile] = field(default_factory=dict)
    groups: dict[str, Group] = field(default_factory=dict)
    routers: dict[str, Router] = field(default_factory=dict)
    tasks: dict[str, Task] = field(default_factory=dict)

    def find_parcel(self, name: str) -> Parcel | None:
        parcels = (parcel for profile in self.profiles.values() for parcel in profile.parcels.values())
        return next((parcel for parcel in parcels if parcel.payload["name"] == name), None)

    def list_routers(self, group: Group) -> list[Router]:
        return [router for router in self.routers.values() if router.group_id == group.id]

    def list_groups(self, profile: Profile) -> list[Group]:
        return [group for group in self.groups.values() if profile.id in group.profile_ids]

    def mark_out_of_date(self, *groups: Group) -> None:
        for group in groups:
            for router in self.list_routers(group):
                router.is_up_to_date = False

    def associate(self, group: Group, router: Router) -> None:
        if router.group_id != group.id:
            router.group_id, router.variables, router.is_up_to_date = group.id, dict(_VARIABLE_DEFAULTS), False

    def get_variable_types(self, group: Group) -> dict[str, str]:
        """Return the type of each variable of a group; empty for those of features, whose schemas are not simulated.

        Those of CLI text are strings: https://github.com/CiscoDevNet/terraform-provider-sdwan/pull/568
        """
        in_text = dict.fromkeys(dict(self._list_variables(group, "cli")), "string")
        return {**dict.fromkeys(dict(self._list_variables(group)), ""), **in_text, **_SYSTEM_VARIABLES}

    def set_variables(self, group: Group, router: Router, values: dict[str, Any]) -> None:
        """Replace the variables of a router.

        A secret one reads back encrypted: https://github.com/CiscoDevNet/terraform-provider-sdwan/commit/5f4d5e423a91
        """
        types, encrypted = self.get_variable_types(group), dict(self._list_variables(group))
        for name, value in values.items():
            if name not in types or (types[name] and type(value) is not _PYTHON_TYPES[types[name]]):
                raise build_refusal("INVALID_VARIABLE", f"{name} is unknown, or {value!r} has the wrong type")
        router.variables = {name: encrypt(value) if encrypted.get(name) else value for name, value in values.items()}
        router.is_up_to_date = False

    def start_task(self, group: Group, routers: list[Router], *, is_deploy: bool, polls: int) -> Task:
        if any(task.results is None and router in task.routers for task in self.tasks.values() for router in routers):
            raise build_refusal("IN_PROGRESS", "another operation is already in progress")
        needed = set(self.get_variable_types(group)) - set(_VARIABLE_DEFAULTS)
        is_valid = not is_deploy or all(needed <= set(router.variables) for router in routers)
        free = [router for router in routers if not router.is_busy]
        task = Task(free, is_deploy, polls if is_valid else 0, is_valid, has_skipped=len(free) < len(routers))
        self.tasks[task.id] = task
        self.advance_task(task, 0)
        return task

    def advance_task(self, task: Task, polls: int = 1) -> None:
        task.polls_left -= polls
        if task.results is None and task.polls_left <= 0:
            routers = task.routers if task.is_valid else []
            task.results = {item.chassis_id: _push(item) if task.is_deploy else _detach(item) for item in routers}

    def _list_variables(self, group: Group, profile_type: str = "") -> Iterator[tuple[str, bool]]:
        for profile in (self.profiles[profile_id] for profile_id in group.profile_ids):
            for parcel in profile.parcels.values() if profile_type in ("", profile.type) else ():
                yield from list_variables(PARCEL_TYPES[f"{profile.type}/{parcel.type}"], parcel.payload["data"])


def _push(router: Router) -> str:
    router.deploys += 1
    if not router.is_online:
        router.status = "Sync Pending"
        return "success_scheduled"
    router.is_up_to_date = True
    router.status = "Out of Sync" if router.rejects_deploys else "In Sync"
    return "failure" if router.rejects_deploys else "success"


def _detach(router: Router) -> str:
    router.group_id, router.variables, router.is_up_to_date = "", {}, False
    return "success"
