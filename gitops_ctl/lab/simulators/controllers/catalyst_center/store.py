"""Stores a simulated Catalyst Center's objects other than sites, pools and settings, and enforces their rules."""

import enum
from collections.abc import Callable, Iterable, Mapping
from copy import deepcopy
from dataclasses import dataclass, field
from typing import Final

from gitops_ctl.lab.simulators.controllers.catalyst_center.design import NetworkDesign, Record, Rejection, require
from gitops_ctl.lab.simulators.controllers.catalyst_center.shapes import Shape, drop_members, list_values

V1: Final = "/dna/intent/api/v1"
_DEVICE_FAILURE_CODE: Final = "NCSP11017"


class TableStyle(enum.Enum):
    """The form of the requests that create and update the objects of a table."""

    LIST = enum.auto()
    """POST and PUT take a list, and PUT has the ids in its items."""
    ID_IN_PATH = enum.auto()
    ID_IN_BODY = enum.auto()
    CUSTOM = enum.auto()
    """Its module has the routes."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ObjectTable:
    """The definition of one type of object in the simulated Catalyst Center: its API path, schema and rules.

    A text that lists members separates them with spaces.

    Attributes:
        key: the members whose values together are unique among the objects.
        fixed: the members that an update cannot change.
        secrets: the members, at any depth, that no reply has.
        scope: the query parameters that the list needs.
        refers: for a member's path, the `table.member` that must exist and then cannot be deleted.
        defaults: what a reply has if the request did not.
        built_in: the objects that exist from the start and cannot be deleted.
        is_editable: it has a PUT.
        most: the largest number of items in one request.
        prepare: checks and completes an object, given the one that it replaces.
        release: checks that an object can be deleted, and removes what goes with it.
        list_targets: the ids of the devices that a change of the object configures.
    """

    name: str
    path: str = ""
    style: TableStyle = TableStyle.CUSTOM
    shape: Shape = None
    key: str
    required: str = ""
    fixed: str = ""
    secrets: str = ""
    scope: str = ""
    refers: Mapping[str, str] = field(default_factory=dict)
    defaults: Record = field(default_factory=dict)
    built_in: tuple[Record, ...] = ()
    is_editable: bool = True
    most: int = 40
    prepare: Callable[[SimulatedObjects, Record, Record | None], None] | None = None
    release: Callable[[SimulatedObjects, Record], None] | None = None
    list_targets: Callable[[SimulatedObjects, Record], Iterable[str]] | None = None


class SimulatedObjects:
    """Stores a simulated Catalyst Center's objects by table and id, and enforces each table's rules on changes.

    Attributes:
        rows: the objects. A test may change them directly.
        failing_devices: the ids of the devices that refuse every configuration.
        task_id: the id of the task whose change is being made.
        pushes: each attempt to configure a device, as the table that caused it and the device's id.
    """

    def __init__(self, design: NetworkDesign, tables: Iterable[ObjectTable]) -> None:
        self.design = design
        self.tables = {table.name: table for table in tables}
        self.rows: dict[str, dict[str, Record]] = {name: {} for name in self.tables}
        self.failing_devices: set[str] = set()
        self.task_id = ""
        self.pushes: list[tuple[str, str]] = []
        self._built_in: set[str] = set()
        for table in self.tables.values():
            for record in table.built_in:
                self._built_in.add(identifier := design.create_id())
                self.rows[table.name][identifier] = deepcopy({"id": identifier, **table.defaults, **record})

    def add_device(self, hostname: str, address: str) -> Record:
        """Add a switch to the inventory, as a discovery does, and return its record."""
        identifier = self.design.create_id()
        device = {
            "id": identifier,
            "instanceUuid": identifier,
            "hostname": hostname,
            "managementIpAddress": address,
            "serialNumber": f"SIM{identifier[-8:].upper()}",
            "family": "Switches and Hubs",
            "platformId": "C9300-24P",
            "softwareType": "IOS-XE",
            "role": "ACCESS",
            "roleSource": "AUTO",
            "reachabilityStatus": "Reachable",
            "collectionStatus": "Managed",
            "managementState": "Managed",
        }
        self.design.devices.append(device)
        return device

    def select(self, name: str, /, **members: object) -> list[Record]:
        """Return the objects of the table `name` that have these member values.

        `name` may also be `sites`, `reservations` or `devices`.
        """
        others = {"sites": self.design.sites, "reservations": self.design.reservations}
        records = self.design.devices if name == "devices" else others.get(name, self.rows.get(name, {})).values()
        return [record for record in records if all(record.get(key) == value for key, value in members.items())]

    def get(self, name: str, /, **members: object) -> Record:
        """Return the first object of the table `name` that has these member values, or raise Rejection."""
        found = self.select(name, **members)
        require(found, f"There is no such object in {name}: {members}")
        return found[0]

    def render(self, name: str, record: Record) -> Record:
        reply: Record = drop_members(record, frozenset(self.tables[name].secrets.split()))
        return reply

    def save(self, name: str, *bodies: Record) -> str:
        """Create objects in the table `name`, or replace those that have an id. Return the last id.

        If one breaks a rule, none is saved and Rejection is raised. A device that is set to fail also raises it, but
        the objects then stay saved.
        """
        before = dict(self.rows[name])
        try:
            records = [self._save_one(self.tables[name], drop_members(body)) for body in bodies]
        except Rejection:
            self.rows[name] = before
            raise
        self._push_changes(name, records)
        return str(records[-1]["id"]) if records else ""

    def replace(self, name: str, body: Record) -> None:
        """Save an object in the table `name`, replacing the one with the same values of the key members, if any."""
        same = self.select(name, **{member: body.get(member) for member in self.tables[name].key.split()})
        self.save(name, body | {"id": same[0]["id"] if same else None})

    def delete(self, name: str, *identifiers: str) -> None:
        table = self.tables[name]
        for identifier in identifiers:
            record = self.get(name, id=identifier)
            require(identifier not in self._built_in, "A built-in object cannot be deleted")
            self.require_unused(name, record)
            if table.release:
                table.release(self, record)
            del self.rows[name][identifier]
            self._push_changes(name, [record])

    def require_unused(self, name: str, record: Record) -> None:
        for table in self.tables.values():
            for path, target in table.refers.items():
                other, _, member = target.partition(".")
                if other != name:
                    continue
                users = self.rows[table.name].values()
                is_used = any(record.get(member) in list_values(user, path) for user in users)
                require(not is_used, f"The object is in use in {table.name}")

    def push(self, what: str, device_ids: Iterable[str]) -> None:
        """Record an attempt to configure each device, and raise Rejection if one of them is set to fail.

        `what` names the cause, such as the table that changed.
        """
        targets = list(dict.fromkeys(device_ids))
        self.pushes += [(what, target) for target in targets]
        if failed := self.failing_devices.intersection(targets):
            raise Rejection(f"Operation failed on '{len(failed)}' devices.", _DEVICE_FAILURE_CODE)

    def _push_changes(self, name: str, records: list[Record]) -> None:
        # The change stays although its task fails: issues 163 and 414 of the Terraform provider.
        if list_targets := self.tables[name].list_targets:
            self.push(name, (target for record in records for target in list_targets(self, record)))

    def _save_one(self, table: ObjectTable, body: Record) -> Record:
        old = self.get(table.name, id=body["id"]) if "id" in body else None
        kept = {member: old[member] for member in table.fixed.split() if old and member in old}
        record = deepcopy(table.defaults) | kept | body | {"id": body.get("id") or self.design.create_id()}
        for member in table.fixed.split():
            require(old is None or old.get(member) == record.get(member), f"{member} cannot be changed")
        for path, target in table.refers.items():
            other, _, member = target.partition(".")
            for value in list_values(record, path):
                self.get(other, **{member: value})
        if table.prepare:
            table.prepare(self, record, old)
        same = self.select(table.name, **{member: record.get(member) for member in table.key.split()})
        require(all(other is old for other in same), f"An object with this {table.key} already exists")
        self.rows[table.name][record["id"]] = record
        return record
