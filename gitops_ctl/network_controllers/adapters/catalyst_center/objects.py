"""Generic handlers that work from the Terraform provider's definitions: listed objects, and their memberships."""

from collections.abc import Collection, Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import cached_property, partial
from typing import Any

from gitops_ctl.core.json_value import EMPTY, JsonObject
from gitops_ctl.core.tasks import map_bounded
from gitops_ctl.network_controllers.adapters.api import ControllerApi, Request, join_path
from gitops_ctl.network_controllers.adapters.catalyst_center.client import PAGING, keep_other_settings
from gitops_ctl.network_controllers.adapters.catalyst_center.handler import (
    READERS,
    SITE,
    ControllerReading,
    Declarations,
    Handler,
    build_key,
    find_key,
    get_id,
)
from gitops_ctl.network_controllers.adapters.catalyst_center.rows import (
    Rows,
    align_values,
    bind_rows,
    list_missing_keys,
    list_references,
    read_rows,
    to_attributes,
    to_values,
    walk_rows,
)
from gitops_ctl.network_controllers.adapters.definitions.codec import decode_body, encode_body, get_member, set_member
from gitops_ctl.network_controllers.adapters.definitions.model import Attributes, ProviderResource
from gitops_ctl.network_controllers.adapters.fields import Values, read_items, to_name
from gitops_ctl.network_controllers.adapters.model import Entry, EntryOperation, IntentProblem, Key, Observed


def format_endpoint(resource: ProviderResource, parent_id: str) -> str:
    """Return the resource's URL path with `parent_id` in place of its `%v` placeholder."""
    before, _, after = resource.endpoint.partition("/%v")
    return join_path(before, parent_id) + after


@dataclass(frozen=True, kw_only=True, eq=False)
class ObjectType(Handler):
    """Handles a kind of object that the API lists, creates, replaces and deletes.

    Attributes:
        identity: the keys whose values make up the name of an entry.
        defaults: the values that Cisco's Terraform module gives omitted keys.
        unset: by key, the value that stands for an omitted one.
        uses: by kind, the format of the name of another entry that this one depends on.
        fixed: the keys that the controller cannot change, besides those that Cisco's Terraform provider knows of.
        kept: the optional keys whose value stays when it leaves the data.
        built_in: the names of the objects that every controller has.
        read_only: the members of a reply that are no settings. An update repeats all others.
    """

    keys: Rows
    identity: tuple[str, ...] = ("name",)
    defaults: JsonObject = field(default_factory=dict)
    unset: JsonObject = field(default_factory=dict)
    uses: Mapping[str, str] = field(default_factory=dict)
    fixed: tuple[str, ...] = ()
    kept: tuple[str, ...] = ()
    built_in: tuple[str, ...] = ()
    read_only: tuple[str, ...] = ()
    id_member: str = "id"

    @cached_property
    def rows(self) -> Rows:
        return bind_rows(self.keys, self.resource.attributes)

    def _build_kind_options(self) -> dict[str, Any]:
        replaced = (key for key, row in self.rows.items() if "requires_replace" in row.facts.flags)
        secrets = frozenset(key for key, row in walk_rows(self.rows) if row.is_secret)
        immutable = frozenset((*replaced, *self.fixed))
        always_set = {*immutable, *self.identity, *self.defaults, *self.kept}
        optional = {key: row for key, row in self.rows.items() if key not in always_set and row.is_optional}
        # An update replaces the object, so the controller gives an omitted setting its default.
        unset = {key for key, row in optional.items() if row.is_reference or row.items or key.endswith("description")}
        return {
            "write_only": secrets,
            "immutable": immutable,
            "clearable": {(key,): [] if key in unset and row.is_list else None for key, row in optional.items()},
            "defaulted": frozenset(f"/{key}" for key in optional.keys() - unset),
        }

    def list_read_kinds(self) -> set[str]:
        return {*self.reads, *(row.id_of for _, row in walk_rows(self.rows) if row.id_of)}

    def list_used_kinds(self) -> set[str]:
        return {*self.list_read_kinds(), *self.uses, *(row.name_of for _, row in walk_rows(self.rows) if row.name_of)}

    def read(
        self, found: Declarations, node: JsonObject, pointer: str, given: Values, children: Collection[str] = ()
    ) -> Values | None:
        """Validate a document's mapping and return its values, merged over `given` and the defaults.

        Return None after adding its problems to `found`. `children` are keys that the caller reads itself.
        """
        problems = found.intent.problems
        count = len(problems)
        declared = read_rows(found.intent, self.drop_unset(node), pointer, self.rows, children)
        if len(problems) > count:
            return None

        implied = {key: row.facts.default for key, row in self.rows.items() if row.facts.default is not None}
        values = {**implied, **self.defaults, **given, **declared}
        missing = {*list_missing_keys(self.rows, values), *(key for key in self.identity if key not in values)}
        if missing:
            problems += (IntentProblem(pointer, f"{key} is required") for key in sorted(missing))
            return None

        for key in self.identity:
            try:
                to_name(_get_identifying_value(values[key]))
            except ValueError as error:
                problems.append(IntentProblem(pointer, f"{key} must be {error}"))
        return values if len(problems) == count else None

    def drop_unset(self, node: JsonObject) -> JsonObject:
        return {key: value for key, value in node.items() if value != self.unset.get(key)}

    def declare(self, found: Declarations, values: Values, pointer: str, after: Iterable[Key] = ()) -> Entry:
        """Add an entry with values from `read` to `found`, and return it.

        It depends on the objects whose ids it needs. It also depends on the other objects that it names and on those in
        `after`, if the document declares them.
        """
        references = list(self._list_references(values))
        needs = tuple(key for key, is_id in references if is_id)
        entry = Entry(self.identify(values), pointer, values, needs)
        entry.is_built_in = entry.key.name in self.built_in
        return found.add(entry, (*after, *dict(references)))

    def declare_items(self, found: Declarations, parent: JsonObject, pointer: str, name: str) -> None:
        """Add an entry to `found` for each valid item of the list `parent[name]`, and a problem for the others."""
        for here, node in read_items(found.intent, parent, pointer, name):
            if values := self.read(found, node, here, {}):
                self.declare(found, values, here)

    def identify(self, values: Values) -> Key:
        return build_key(self.name, *(_get_identifying_value(values.get(key, "")) for key in self.identity))

    def _list_references(self, values: Values) -> Iterator[tuple[Key, bool]]:
        yield from list_references(self.rows, values)
        for kind, name in self.uses.items():
            with suppress(KeyError):
                yield Key(kind, name.format_map(values)), False

    async def observe(self, reading: ControllerReading) -> None:
        items = await self._list_items(reading)
        for item in items:
            values = to_values(self.rows, self._decode(item), reading.find_name)
            key = self.identify(values)
            object_id = item[self.id_member]
            if key in reading.observed and reading.observed[key].id != object_id:
                # A second object of this name is not the declared one, but it still blocks deletes.
                key = Key(key.kind, f"{key.name} ({object_id})")
            needs = tuple(find_key(reading.observed, need) for need, _ in self._list_references(values))
            if entry := reading.scope.entries.get(key):
                values = self._align(dict(entry.values), values)
            reading.add(key, Observed(object_id, values, needs, raw=item))

    async def _list_items(self, reading: ControllerReading) -> list[Any]:
        return await reading.api.list_all(self._get_path({}, reading.observed), replace(PAGING, id=self.id_member))

    def _get_path(self, values: JsonObject, observed: Mapping[Key, Observed]) -> str:
        return self.resource.endpoint

    def _decode(self, item: Values) -> Attributes:
        # The facts locate a member either in an item, or in a reply that lists only this item.
        return decode_body(self.resource, {**item, "response": [item]})

    def _align(self, declared: Values, found: Values) -> Values:
        return align_values(self.rows, declared, found)

    def _build_attributes(self, operation: EntryOperation, observed: Mapping[Key, Observed]) -> Attributes:
        current = observed.get(operation.key)
        values = dict(operation.values)
        attributes = self._decode(current.raw if current else {})
        for facts in self.resource.attributes:
            # A reply shows a number that is not set as one that a request may not have.
            value = attributes.get(facts.name)
            if facts.bounds and type(value) is int and not facts.bounds[0] <= value <= facts.bounds[1]:
                attributes[facts.name] = None
        if current:  # an update
            for key, row in self.rows.items():
                is_for_creation = "write_only" in row.facts.flags and not row.is_secret
                if is_for_creation or key in self.kind.immutable:
                    values.pop(key, None)
        return to_attributes(self.rows, values, partial(get_id, observed), attributes)

    async def build_request(
        self, api: ControllerApi, operation: EntryOperation, observed: Mapping[Key, Observed]
    ) -> Request:
        current = observed.get(operation.key)
        options = self.resource.options
        if current and operation.change == "Delete":
            return self._build_delete(current, options.get("delete_rest_endpoint") or self._get_path({}, observed))
        body = encode_body(self.resource, self._build_attributes(operation, observed), is_update=bool(current))
        if current is None:
            return Request("POST", self._get_path(operation.values, observed), body)
        path = options.get("put_rest_endpoint") or self._get_path({}, observed)
        prefix = "0." * isinstance(body, list)
        id_path = options.get("put_id_include_path", prefix and "id" in current.raw and "0.id")
        container = (id_path or prefix).rpartition(".")[0]
        sent = get_member(body, container)
        keep_other_settings(self.resource, sent, current.raw, container=container, read_only=self.read_only)
        if id_path:
            set_member(body, id_path, current.id)
        return Request("PUT", path if id_path or prefix else join_path(path, current.id), body)

    def _build_delete(self, current: Observed, path: str) -> Request:
        return Request("DELETE", join_path(path, current.id))


def _get_identifying_value(value: Any) -> Any:
    """Return the part of a value that goes into an entry's name: the least item of a list, or else the value."""
    return min(value, default="") if isinstance(value, list) else value


@dataclass(frozen=True, kw_only=True, eq=False)
class MemberType(Handler):
    """Handles the membership of one object in another, such as a site in a profile.

    `reads` has the kind of the owner, and then that of the member.

    Attributes:
        attribute: the provider's list of members.
        suffix: what a request that adds members appends to the path.
    """

    attribute: str
    suffix: str = ""
    id_member: str = "id"

    def declare(self, found: Declarations, owner: str, member: str, pointer: str) -> None:
        needs = tuple(map(Key, self.reads, (owner, member), strict=False))
        found.add(Entry(build_key(self.name, owner, member), pointer, EMPTY, needs))

    async def observe(self, reading: ControllerReading) -> None:
        name, _, value = self.resource.options["get_extra_query_params"].lstrip("?").partition("=")
        paging = replace(PAGING, id=self.id_member)
        declared = {item.needs[0] for item in reading.list_entries(self.name)}

        async def fetch(owner: Key) -> None:
            path = format_endpoint(self.resource, reading.observed[owner].id)
            ids = [str(item[self.id_member]) for item in await reading.api.list_all(path, paging, {name: value})]
            names = {member_id: reading.find_name(self.reads[1], member_id) for member_id in ids}
            sites = set(names.values()) if self.reads[1] == SITE else set()
            for member_id, member_name in names.items():
                member = find_key(reading.observed, Key(self.reads[1], member_name))
                key = build_key(self.name, owner.name, member.name)
                own_path = join_path(path, member_id)
                # A floor is listed because its area is a member, and that must keep nothing from being deleted.
                needs = () if member_name.rpartition("/")[0] in sites else (owner,)
                reading.add(key, Observed(own_path, EMPTY, (owner, member) if reading.is_wanted(key) else needs))

        is_pruned = self.name in reading.scope.owned_kinds
        owners = (key for key, _ in reading.list_objects(self.reads[0]))
        wanted = (key for key in owners if is_pruned or key in declared or reading.scope.is_owned(key))
        await map_bounded(fetch, wanted, width=READERS)

    async def build_request(
        self, api: ControllerApi, operation: EntryOperation, observed: Mapping[Key, Observed]
    ) -> Request:
        if operation.change == "Delete":
            return Request("DELETE", observed[operation.key].id)
        owner_id, member_id = (observed[key].id for key in operation.needs)
        facts = next(item for item in self.resource.attributes if item.name == self.attribute)
        body = encode_body(self.resource, {self.attribute: [member_id if facts.element else {"id": member_id}]})
        return Request("POST", format_endpoint(self.resource, owner_id) + self.suffix, body)
