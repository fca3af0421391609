"""The templates and policies of the simulated Manager, and the references between them.

Replies follow `catalystwan` and the backups of a real Manager in https://github.com/cisco-open/sdwan-lab-deployment-tool.
"""

import re
import uuid
import zlib
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field
from typing import Any, Final

from gitops_ctl.lab.simulators.controllers.sdwan.parcels import build_refusal
from gitops_ctl.lab.simulators.controllers.sdwan.variables import encrypt_secrets

_ID: Final = re.compile(r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}")
_MAX_LIST_NAME: Final = 32
_TYPES: Final = "dataIpv6Prefix geoLocation ipsSignature localApp localDomain protocolName urlBlackList urlWhiteList"
_SPELLINGS: Final = {name.lower(): name for name in _TYPES.split()}
_KEYS: Final = {
    "feature": ("templateId", "templateName", "templateDescription templateType deviceType templateDefinition"),
    "device": ("templateId", "templateName", "templateDescription deviceType configType"),
    "list": ("listId", "name", "type entries"),
    "definition": ("definitionId", "name", "type description"),
    "policy": ("policyId", "policyName", "policyDescription policyDefinition"),
}
"""For each family: the key of the id, the key of the name, and the other keys that a body needs."""


@dataclass(slots=True, eq=False)
class Item:
    """A template or a part of a policy.

    Attributes:
        kind: `feature`, `device`, `list/<type>`, `definition/<type>`, `policy/vedge`, `policy/vsmart` or
            `policy/security`.
        body: what is in effect. A test may change its values.
        edited: the body of an edit that has not been pushed yet.
    """

    kind: str
    body: dict[str, Any]
    edited: dict[str, Any] | None = None
    is_factory: bool = False
    id: str = field(default_factory=lambda: str(uuid.uuid4()))

    @property
    def family(self) -> str:
        return self.kind.partition("/")[0]

    @property
    def id_key(self) -> str:
        return _KEYS[self.family][0]

    @property
    def name(self) -> str:
        return str(self.body[_KEYS[self.family][1]])

    def get_body(self, *, is_edited: bool) -> dict[str, Any]:
        return self.edited if is_edited and self.edited is not None else self.body


class Library:
    """Holds the items by id.

    Attributes:
        stale: the items that count as referenced until their collection is listed. The Terraform provider lists it
            before each delete for that reason: see "reference count is not updated" in its changelog.
    """

    def __init__(self) -> None:
        self.items: dict[str, Item] = {}
        self.stale: set[str] = set()
        self._users: defaultdict[str, set[str]] = defaultdict(set)
        self._uses: dict[str, set[str]] = {}

    def find(self, name: str, kind: str = "") -> Item | None:
        """Return the first item with a name, among those whose kind starts with `kind`."""
        return next((item for item in self.items.values() if item.kind.startswith(kind) and item.name == name), None)

    def add(self, kind: str, body: dict[str, Any], *, is_factory: bool = False) -> Item:
        item = Item(kind, {}, is_factory=is_factory)
        self.store(item, self.check(item, body))
        return item

    def check(self, item: Item, body: dict[str, Any]) -> dict[str, Any]:
        """Return a body as the Manager would store it, or refuse it."""
        id_key, name_key, required = _KEYS[item.family]
        if missing := {name_key, *required.split()} - set(body):
            raise build_refusal("MISSING_MEMBER", f"the body needs {sorted(missing)}")
        body = {key: value for key, value in body.items() if key != id_key}
        if not re.fullmatch(r'[^&<>! "]{1,128}', body[name_key]):
            raise build_refusal("INVALID_NAME", "the name has a forbidden character")
        if item.family == "list":
            body |= {"name": _shorten(body["name"]), "type": _SPELLINGS.get(body["type"], body["type"])}
        if item.family == "feature":
            encrypt_secrets(body)
        rivals = (other for other in self.items.values() if other.kind == item.kind and other is not item)
        if any(other.name == body[name_key] for other in rivals):
            raise build_refusal("DUPLICATE_NAME", f"the name {body[name_key]} is taken")
        if unknown := set(_list_references(body)) - self.items.keys():
            raise build_refusal("INVALID_REFERENCE", f"these do not exist: {sorted(unknown)}")
        for slot in _list_slots(body.get("generalTemplates", ())):
            if self.items[slot["templateId"]].body["templateType"] != slot["templateType"]:
                raise build_refusal("INVALID_REFERENCE", f"{slot['templateId']} is not a {slot['templateType']}")
        return body

    def store(self, item: Item, body: dict[str, Any], edited: dict[str, Any] | None = None) -> None:
        item.body = body
        item.edited = edited
        self.items[item.id] = item
        self._link(item, set(_list_references([body, edited])))

    def delete(self, item: Item) -> None:
        if self._users[item.id] or item.id in self.stale:
            raise build_refusal("IN_USE", f"{item.name} is referenced")
        if item.kind in ("policy/vedge", "policy/security"):
            self.stale |= {used for used in self._uses[item.id] if self.items[used].family == "definition"}
        self._link(item, set())
        del self.items[item.id]

    def list_users(self, item: Item) -> list[Item]:
        """Return the items that name this one."""
        return [self.items[user] for user in sorted(self._users[item.id])]

    def list_dependents(self, item: Item) -> list[Item]:
        """Return an item and all that use it, directly or not."""
        return _follow(item, self.list_users)

    def list_parts(self, item: Item, *, is_edited: bool) -> list[Item]:
        """Return an item and all that it uses, directly or not."""
        return _follow(
            item, lambda user: [self.items[used] for used in _list_references(user.get_body(is_edited=is_edited))]
        )

    def _link(self, item: Item, uses: set[str]) -> None:
        for used in self._uses.get(item.id, ()):
            self._users[used].discard(item.id)
        for used in uses:
            self._users[used].add(item.id)
        self._uses[item.id] = uses


def build_factory_library() -> Library:
    """Return some of what a new Manager has."""
    library = Library()
    variable = {"vipObjectType": "object", "vipType": "variable", "vipValue": ""}
    for name, kind, model in (("Cisco", "cisco_system", "vedge-C8000V"), ("vSmart", "system-vsmart", "vsmart")):
        body = {
            "templateName": f"Factory_Default_{name}_System_Template",
            "templateDescription": "Default system settings",
            "templateType": kind,
            "deviceType": [model],
            "templateDefinition": {key: dict(variable) for key in ("host-name", "system-ip", "site-id")},
        }
        library.add("feature", body, is_factory=True)
    apps = {"name": "Microsoft_Apps", "type": "app", "entries": [{"app": "ms-office-365"}]}
    library.add("list/app", apps, is_factory=True)
    sla = {"name": "Default", "type": "sla", "entries": [{"jitter": "100", "latency": "300", "loss": "25"}]}
    library.add("list/sla", sla, is_factory=True)
    return library


def _follow(start: Item, list_next: Callable[[Item], list[Item]]) -> list[Item]:
    found = {start.id: start}
    waiting = [start]
    while waiting:
        new = {item.id: item for item in list_next(waiting.pop()) if item.id not in found}
        found |= new
        waiting += new.values()
    return list(found.values())


def _list_references(node: Any) -> Iterator[str]:
    if isinstance(node, dict | list):
        for child in node.values() if isinstance(node, dict) else node:
            # A feature template names policies and lists only by their names.
            if not (isinstance(child, dict) and "vipType" in child):
                yield from _list_references(child)
    elif isinstance(node, str) and all(_ID.fullmatch(word) for word in node.split()):
        yield from node.split()


def _list_slots(slots: Iterable[dict[str, Any]]) -> Iterator[dict[str, Any]]:
    for slot in slots:
        yield slot
        yield from _list_slots(slot.get("subTemplates", ()))


def _shorten(name: str) -> str:
    """The Manager ends a long name with a hash, and does not say so."""
    return name if len(name) <= _MAX_LIST_NAME else f"{name[:21]}-{zlib.crc32(name.encode()):010}"
