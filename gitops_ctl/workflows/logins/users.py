"""Find local users and login methods in the Network as Code data of an IOS XE or IOS XR device. No I/O."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Final, NamedTuple

from gitops_ctl.core.json_value import JsonObject, get_list, get_objects, get_str


class _Layout(NamedTuple):
    """Where a device type's Network as Code data has its local users and its login methods.

    `type_keys` maps each key that holds a password to the key with its encryption type.
    """

    users: tuple[str, ...]
    type_keys: Mapping[str, str]
    method_lists: tuple[str, ...]
    methods: str


_LAYOUTS: Final = {
    "IOSXEConfig": _Layout(
        ("aaa", "usernames"),
        {"secret": "secret_encryption", "password": "password_encryption"},
        ("aaa", "authentication", "logins"),
        "methods",
    ),
    "IOSXRConfig": _Layout(("usernames",), {"secret": "secret_type"}, ("aaa", "authentication", "login"), "groups"),
}


@dataclass(frozen=True, slots=True)
class LocalUser:
    """A user in the configuration of a device, at `index` in the list at `path`.

    Attributes:
        password_key: `secret`, or `password` if the user has that. IOS refuses to give a user both.
        type_key: the key with the encryption type.
        last_order: the highest `order` in the list. IOS XR numbers its users.
    """

    path: tuple[str, ...]
    index: int
    entry: JsonObject
    password_key: str
    type_key: str
    last_order: int

    @property
    def pointer(self) -> str:
        return f"/{'/'.join(self.path)}/{self.index}"

    @property
    def password_pointer(self) -> str:
        return f"{self.pointer}/{self.password_key}"

    @property
    def encryption(self) -> str:
        return str(self.entry.get(self.type_key, "0"))

    @property
    def new_encryption(self) -> str:
        """The encryption type in which a new password of this user is written.

        The key `password` takes no hash, and the device makes type 6 from plain text itself.
        """
        if self.password_key == "password":  # noqa: S105
            return "7" if self.encryption == "7" else "0"
        return "8" if self.encryption == "8" else "9"


def find_user(kind: str, configuration: JsonObject, name: str) -> LocalUser | None:
    """Return the local user with this name, or None. `kind` is that of the configuration, such as IOSXEConfig."""
    if (layout := _LAYOUTS.get(kind)) is None:
        return None
    users = get_objects(configuration, *layout.users)
    for index, entry in enumerate(users):
        if str(entry.get("name")) == name:
            last_order = max(int(str(user.get("order", 0))) for user in users)
            key = next((key for key in layout.type_keys if key in entry), "secret")
            return LocalUser(layout.users, index, entry, key, layout.type_keys[key], last_order)
    return None


def find_login_password(kind: str, configuration: JsonObject, pointer: str) -> LocalUser | None:
    """Return the local user whose password is at a JSON pointer in the configuration, or None.

    It is also None if a TACACS+ or RADIUS server checks logins first.
    """
    if (layout := _LAYOUTS.get(kind)) is None or asks_server_first(kind, configuration):
        return None
    users = (
        find_user(kind, configuration, str(item.get("name"))) for item in get_objects(configuration, *layout.users)
    )
    return next((user for user in users if user and user.password_pointer == pointer), None)


def asks_server_first(kind: str, configuration: JsonObject) -> bool:
    """Return True if a TACACS+ or RADIUS server decides about a login, so that local users are only a fallback."""
    if (layout := _LAYOUTS.get(kind)) is None:
        return False
    for entry in get_objects(configuration, *layout.method_lists):
        if get_str(entry, "name") == "default" and (methods := get_list(entry, layout.methods)):
            return methods[0] not in ("local", "local-case", "line", "enable", "none")
    return False
