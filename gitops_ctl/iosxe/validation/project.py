"""Validates resolved raw data and reports each finding at its place in the raw files."""

from collections.abc import Iterator
from dataclasses import replace
from typing import Final

from gitops_ctl.core.conditions import listed
from gitops_ctl.documents.problem import Problem, in_reading_order
from gitops_ctl.documents.shape import Flaw
from gitops_ctl.iosxe.validation.configuration import (
    find_literal_secret_flaws,
    find_mapping_flaws,
    find_reference_flaws,
)
from gitops_ctl.iosxe.validation.resolved import find_unresolved_values
from gitops_ctl.nac.model import ResolvedDevice, ResolvedProject, build_problem

_SECRET_HINT: Final = "write `!env NAME` instead, and put the value into the Secret under the key NAME"  # noqa: S105
_NAMED_DEVICES: Final = 3


def validate_project(project: ResolvedProject) -> list[Problem]:
    """Return the resolver's problems and those of each device's configuration, in reading order.

    A line of a group or template is reported once, with the devices that it affects.
    """
    found: dict[tuple[object, ...], tuple[Problem, dict[str, None]]] = {}
    for device in project.devices:
        for flaw in _validate_device(device):
            origin = device.find_origin(flaw.pointer)
            # Messages may quote values that differ by device; the last step tells findings on one line apart.
            key = (origin, flaw.code, flaw.severity, _find_last_key(flaw.pointer))
            if key not in found:
                problem = build_problem(
                    flaw.message, origin, code=flaw.code, hint=flaw.hint, severity=flaw.severity, pointer=flaw.pointer
                )
                found[key] = problem, {}
            found[key][1][device.name] = None
    problems = [_name_devices(problem, list(devices)) for problem, devices in found.values()]
    return list(in_reading_order([*project.problems, *problems]))


def _validate_device(device: ResolvedDevice) -> Iterator[Flaw]:
    configuration, secrets = device.configuration, frozenset(device.secret_pointers)
    # A Sync refuses a literal `${`, so no file with one may be written.
    flaws = [*find_unresolved_values(configuration), *find_mapping_flaws(configuration, secret_pointers=secrets)]
    yield from flaws
    yield from find_literal_secret_flaws(configuration, secret_pointers=secrets, hint=_SECRET_HINT)
    # A definition with an error would make each of its uses look dangling.
    if not any(flaw.severity == "error" for flaw in flaws):
        yield from find_reference_flaws(configuration, secret_pointers=secrets)


def _find_last_key(pointer: str) -> str:
    return next((step for step in reversed(pointer.split("/")) if not step.isdecimal()), "")


def _name_devices(problem: Problem, devices: list[str]) -> Problem:
    noun = "device" if len(devices) == 1 else "devices"
    return replace(problem, message=f"{problem.message} ({noun} {listed(devices, limit=_NAMED_DEVICES)})")
