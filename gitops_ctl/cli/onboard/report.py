"""The result of `onboard`: a table, what the switches lack, what was not imported, and the next command."""

from collections.abc import Hashable, Iterable, Iterator, Sequence
from typing import Final

from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, echo, write_result
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list, group_by_cause
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.onboarding.model import OnboardedDevice
from gitops_ctl.devices.onboarding.prerequisites import AUTHORIZATION_COMMAND, CANDIDATE_COMMAND, list_missing_commands
from gitops_ctl.devices.yang.listing import format_paths, group_paths
from gitops_ctl.documents.nac.export import HOOK_COMMAND

_COLUMNS: Final = ("DEVICE", "RELEASE", "SERIAL", "ROLLBACK", "IMPORTED", "COMPARISON", "MISSING ON THE DEVICE")
_FAILURES: Final = {
    ErrorCode.NETCONF_UNAVAILABLE: ("unreachable", "check its address, routes and access lists, and `netconf-yang`"),
    ErrorCode.DEVICE_CREDENTIAL_REFUSED: ("no login", "onboard devices with different logins in separate runs"),
    ErrorCode.SSH_SHA1_REQUIRED: ("needs SHA-1", "enable SHA-2 on it, or onboard it with --allow-ssh-sha1"),
    ErrorCode.HOST_KEYS_INVALID: ("host key unknown", ""),
}
_REASONS: Final = {
    "netconf-yang": "turns NETCONF on",
    CANDIDATE_COMMAND: "lets a switch undo a change that cuts it off; without it, enforcing needs allowUnconfirmedWrites",
    AUTHORIZATION_COMMAND: "gives the login its privilege level, which NETCONF needs",
}


def is_compared(device: OnboardedDevice) -> bool:
    """Return True if the device is onboarded and the worker has compared it with Git."""
    return device.comparison is not None and not device.comparison.problem


def write_report(devices: Sequence[OnboardedDevice], *, commit: str, namespace: str, form: OutputFormat) -> None:
    """Print the result of `onboard` for each device. A table is accompanied by the problems and the next commands.

    `commit` is the commit that the devices are compared with, or "" if none was read.
    """
    data: JsonObject = {"commit": commit, "namespace": namespace, "devices": [_build_entry(item) for item in devices]}
    table = Table(_COLUMNS, tuple(map(_build_row, devices)), droppable=("SERIAL",))
    is_text = form.is_table
    if is_text:
        echo(*_describe_left_out(devices), *_describe_text_only(devices), "")
    write_result(
        CommandResult("Onboarding", data, table, tuple(item.name for item in devices if item.facts)), form=form
    )
    if is_text:
        echo(*_describe_problems(devices), *_describe_commands(devices), *_describe_next_steps(devices))


def _build_entry(device: OnboardedDevice) -> JsonObject:
    facts = device.facts
    comparison = device.comparison
    error = device.error
    coverage = facts.coverage if facts and device.is_imported else None
    return {
        "name": device.name,
        "address": device.listed.host,
        "port": device.port,
        "serial": facts.serial if facts else None,
        "release": facts.profile.release if facts else None,
        "platform": facts.profile.platform if facts else None,
        "canRollBack": facts.mode.has_rollback_timer if facts else None,
        "importedPercent": coverage.percent if coverage else None,
        "notImported": [*coverage.lines, *format_paths(coverage.text_only)] if coverage else [],
        "textOnly": [list(path) for path in facts.coverage.text_only] if facts and device.text_source else None,
        "textProblem": device.text_problem or None,
        "differences": comparison.differences if comparison and is_compared(device) else None,
        "notes": [*filter(None, (comparison.problem, *comparison.notes))] if comparison else [],
        "unsaved": device.is_unsaved if facts else None,
        "saveProblem": device.save_problem or None,
        "missingCommands": [*list_missing_commands(device)],
        "error": {"reason": error.reason, "message": error.message} if error else None,
    }


def _build_row(device: OnboardedDevice) -> tuple[str, ...]:
    facts = device.facts
    missing = "; ".join(list_missing_commands(device)) or "-"
    if facts is None:
        assert device.error is not None
        return device.name, "-", "-", "-", "-", _FAILURES.get(device.error.code, ("not read",))[0], missing
    differences = device.comparison.differences if device.comparison else 0
    compared = f"{differences} difference{'s' * (differences > 1)}" if differences else "in sync"
    return (
        device.name,
        facts.profile.release or "-",
        facts.serial or "-",
        "yes" if facts.mode.has_rollback_timer else "no",
        f"{facts.coverage.percent} %" if device.is_imported else "data kept",
        compared if is_compared(device) else "not compared",
        missing,
    )


def _group[T: Hashable](pairs: Iterable[tuple[T, str]]) -> dict[T, list[str]]:
    groups: dict[T, list[str]] = {}
    for key, name in pairs:
        groups.setdefault(key, []).append(name)
    return groups


def _describe_left_out(devices: Sequence[OnboardedDevice]) -> Iterator[str]:
    groups = _group((item.facts.coverage.lines, item.name) for item in devices if item.facts and item.is_imported)
    for left_out, names in groups.items():
        if left_out:
            yield from ("", f"Not imported, and left alone on {format_list(names)}:")
            yield from (f"  {line}" for line in left_out)


def _describe_text_only(devices: Sequence[OnboardedDevice]) -> Iterator[str]:
    for group, paths in group_paths({item.name: item.facts.coverage.text_only for item in devices if item.facts}):
        yield from ("", f"Not imported, because only the text has it and NETCONF hides it, on {format_list(group)}:")
        yield from (f"  {line}" for line in format_paths(paths))


def _describe_problems(devices: Sequence[OnboardedDevice]) -> Iterator[str]:
    def list_messages(device: OnboardedDevice) -> Iterator[str]:
        if device.error is not None:
            yield _describe_error(device.error)
        if device.facts is not None and not device.facts.serial:
            yield "it reports no serial number; before enforcing, set physicalIdentity in its CiscoDevice"
        if device.facts is not None and device.facts.profile.release_note:
            yield device.facts.profile.release_note
        if device.facts is not None and device.is_imported:
            yield from device.facts.imported.partial_groups.values()
        if device.text_problem:
            yield f"what NETCONF hides is not known: {device.text_problem}; pass --backups FOLDER"
        if device.is_saved:
            yield "its unsaved changes are now saved to startup"
        if device.save_problem:
            yield f"not saved, so writes to it stay unsaved until someone runs `write memory`: {device.save_problem}"
        if device.comparison is not None:
            yield from filter(None, (device.comparison.problem, *device.comparison.notes))

    if lines := group_by_cause((device.name, message) for device in devices for message in list_messages(device)):
        yield from ("", *lines)


def _describe_error(error: GitopsError) -> str:
    hint = _FAILURES.get(error.code, ("", ""))[1] or error.hint
    message = error.message.replace("credential Secret's login", "login").partition("; SHA-1 needs")[0]
    return f"not onboarded: {message}; {hint}"


def _describe_commands(devices: Sequence[OnboardedDevice]) -> Iterator[str]:
    for commands, names in _group((tuple(list_missing_commands(item)), item.name) for item in devices).items():
        if commands:
            yield from ("", f"Enter on {format_list(names)}, in configuration mode:")
        for command in commands:
            reason = next((text for start, text in reversed(_REASONS.items()) if command.startswith(start)), "")
            yield from (f"  ! {reason}", f"  {command}")


def _describe_next_steps(devices: Sequence[OnboardedDevice]) -> Iterator[str]:
    compared = [device.comparison for device in devices if device.comparison and is_compared(device)]
    yield from ("", f"{len(compared)} of {len(devices)} devices are compared with Git. Onboarding changes none. Next:")
    if len(compared) < len(devices):
        yield "  correct the above, and run the same command again"
    if any(comparison.differences for comparison in compared):
        yield "  gitops-ctl nac diff --observed           # the differences"
    if compared:
        yield "  gitops-ctl status                        # every device, at any time"
        yield "  gitops-ctl commit --enforce -m MESSAGE   # after an edit of the data: review, sign and enforce it"
        yield f"  {HOOK_COMMAND}          # in .git/hooks/pre-commit, if you use plain `git commit`"
