"""Finds the configuration commands that an IOS-XE switch lacks for being managed over NETCONF."""

from collections.abc import Iterator
from typing import Final

from gitops_ctl.core.json_value import JsonObject, get_list, get_object, get_objects
from gitops_ctl.devices.access.netconf.reply import NetconfRefused, SubsystemRejected
from gitops_ctl.devices.drivers.registry import DEFAULT_DRIVER
from gitops_ctl.devices.onboarding.model import DeviceFacts, OnboardedDevice

CANDIDATE_COMMAND: Final = "netconf-yang feature candidate-datastore"
AUTHORIZATION_COMMAND: Final = "aaa authorization exec default"


def list_missing_commands(device: OnboardedDevice) -> list[str]:
    """Return the configuration commands that a switch still needs, judged by what was read from it or by its error."""
    if device.facts is not None:
        if device.facts.driver != DEFAULT_DRIVER:
            return []
        return [
            *([] if device.facts.mode.has_rollback_timer else [CANDIDATE_COMMAND]),
            *_list_missing_aaa(device.facts),
        ]
    causes = list(_list_causes(device.error))
    if any(isinstance(cause, ConnectionRefusedError | SubsystemRejected) for cause in causes):
        return ["netconf-yang"]
    tags = (error.tag for cause in causes if isinstance(cause, NetconfRefused) for error in cause.errors)
    return [f"{AUTHORIZATION_COMMAND} local"] if "access-denied" in tags else []


def _list_causes(error: BaseException | None) -> Iterator[BaseException]:
    while error is not None:
        yield error
        error = error.__cause__


def _list_missing_aaa(facts: DeviceFacts) -> Iterator[str]:
    """Yield the command for exec authorization if the switch has `aaa new-model` without it.

    It names the methods of the default login, so that it locks nobody out.
    """
    aaa = get_object(facts.imported.configuration, "aaa")
    is_unread = any(path.startswith("/aaa/authorization") for path in facts.imported.unmapped)
    if not aaa.get("new_model") or is_unread or _find_default(aaa, "authorization", "execs"):
        return
    methods = map(str, get_list(_find_default(aaa, "authentication", "logins"), "methods"))
    words = [word if word == "local" else f"group {word}" for word in methods if word not in ("enable", "line", "none")]
    yield f"{AUTHORIZATION_COMMAND} {' '.join(words) or 'local'}"


def _find_default(aaa: JsonObject, *path: str) -> JsonObject:
    return next((item for item in get_objects(aaa, *path) if item.get("name") == "default"), {})
