"""Validates resolved raw data and reports each diagnostic at its position in the raw files."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Final, NamedTuple, TypeAlias

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.system.forks import count_processes, map_slices
from gitops_ctl.core.system.gc_pause import pause_gc
from gitops_ctl.devices.config.driver import read_profile
from gitops_ctl.devices.config.validation.configuration import (
    check_cli,
    check_cli_secrets,
    check_extra_nodes,
    check_literal_secrets,
    check_mapping,
    check_release,
    find_unresolved_values,
)
from gitops_ctl.devices.yang.tables.repeated import IncrementalValidator
from gitops_ctl.documents.diagnostic import Diagnostic, sort_diagnostics
from gitops_ctl.documents.nac.model import Origin, ResolvedDevice, ResolvedProject, build_problem
from gitops_ctl.documents.shape import ObjectDiagnostic

_SECRET_HINT: Final = "write `!env NAME` instead, and put the value into the Secret under the key NAME"  # noqa: S105
_NAMED_DEVICES: Final = 3
_DEVICES_PER_PROCESS: Final = 100
"""Each process loads the tables and the YANG facts, which takes as long as validating about that many."""
_RELEASE: Final = "/yang_profile/release"
_EXTRA_NODES: Final = "/yang_profile/extra_nodes"
_CLI: Final = "/cli_templates"
_Identity: TypeAlias = tuple[ErrorCode, str, str]


class ProjectFinding(NamedTuple):
    """The diagnostics of one line of data. `by_device` has them by the name of each device that the line affects."""

    problem: Diagnostic
    by_device: dict[str, ObjectDiagnostic]

    def describe(self) -> Diagnostic:
        """Return the problem with the names of its devices."""
        noun = "device" if len(self.by_device) == 1 else "devices"
        names = format_list(list(self.by_device), limit=_NAMED_DEVICES)
        return replace(self.problem, message=f"{self.problem.message} ({noun} {names})")


def validate_project(project: ResolvedProject) -> list[Diagnostic]:
    """Return the resolver's problems and those of each device's configuration, in reading order."""
    return describe_findings(project, list_findings(project))


def describe_findings(project: ResolvedProject, findings: Iterable[ProjectFinding]) -> list[Diagnostic]:
    """Return the resolver's problems and these findings, in reading order."""
    return list(sort_diagnostics([*project.problems, *(finding.describe() for finding in findings)]))


def list_findings(project: ResolvedProject) -> list[ProjectFinding]:
    """Validate the configuration of each device. A line of a group or template gives one finding."""
    by_origin: dict[tuple[object, ...], ProjectFinding] = {}
    processes = count_processes(len(project.devices) // _DEVICES_PER_PROCESS)
    found = map_slices(_validate_devices, project.devices, processes=processes)
    for device, diagnostics in zip(project.devices, found, strict=True):
        for diagnostic, origin in diagnostics:
            # Messages may quote values that differ by device; the last step distinguishes diagnostics on one line.
            key = (origin, diagnostic.code, diagnostic.severity, _find_last_key(diagnostic.pointer))
            if key not in by_origin:
                problem = build_problem(
                    diagnostic.message,
                    origin,
                    code=diagnostic.code,
                    hint=diagnostic.hint,
                    severity=diagnostic.severity,
                    pointer=diagnostic.pointer,
                )
                by_origin[key] = ProjectFinding(problem, {})
            by_origin[key].by_device.setdefault(device.name, diagnostic)
    return list(by_origin.values())


def select_new_findings(
    findings: Sequence[ProjectFinding], earlier: Mapping[str, ResolvedDevice]
) -> list[ProjectFinding]:
    """Return the findings, each for only the devices that did not have it. `earlier` has their data before a change."""
    new: dict[str, set[_Identity]] = defaultdict(set)
    for finding in findings:
        for name, diagnostic in finding.by_device.items():
            new[name].add(_identify(diagnostic))

    validator = IncrementalValidator()
    for name in new.keys() & earlier.keys():
        for diagnostic in _list_old_diagnostics(earlier[name], validator):
            new[name].discard(_identify(diagnostic))
            if not new[name]:
                break

    narrowed = (
        item._replace(by_device={name: own for name, own in item.by_device.items() if _identify(own) in new[name]})
        for item in findings
    )
    return [item for item in narrowed if item.by_device]


def _list_old_diagnostics(device: ResolvedDevice, validator: IncrementalValidator) -> Iterator[ObjectDiagnostic]:
    """Yield the diagnostics of data that was valid. Most warnings come from the cheap checks, so those go first."""
    profile = read_profile(device.driver, device.declared_profile)
    yield from profile.dialect.check_data(device.configuration, profile, frozenset(device.secret_pointers))
    yield from _validate_device(device, validator)


def _identify(diagnostic: ObjectDiagnostic) -> _Identity:
    """Return what stays the same of a diagnostic when its entry moves in a list."""
    return diagnostic.code, diagnostic.message, _find_last_key(diagnostic.pointer)


@pause_gc()
def _validate_devices(devices: Sequence[ResolvedDevice]) -> list[list[tuple[ObjectDiagnostic, Origin]]]:
    validator = IncrementalValidator()
    return [
        [(found, _find_origin(device, found.pointer)) for found in _validate_device(device, validator)]
        for device in devices
    ]


def _validate_device(device: ResolvedDevice, validator: IncrementalValidator) -> Iterator[ObjectDiagnostic]:
    configuration = device.configuration
    secrets = frozenset(device.secret_pointers)
    profile = read_profile(device.driver, device.declared_profile)
    # A Sync rejects a literal `${`, so no file with one may be written.
    diagnostics = [
        *find_unresolved_values(configuration),
        *check_mapping(configuration, secret_pointers=secrets, profile=profile, validator=validator),
    ]
    yield from diagnostics
    yield from check_release(profile, _RELEASE)
    yield from check_extra_nodes(profile, _EXTRA_NODES)
    if device.cli:
        yield from check_cli(profile, _CLI)
    for index, block in enumerate(device.cli):
        yield from check_cli_secrets(block.name, block.content, f"{_CLI}/{index}")
    yield from check_literal_secrets(configuration, profile, secret_pointers=secrets, hint=_SECRET_HINT)
    # A definition with an error would make each of its uses look dangling.
    if not any(diagnostic.severity == "error" for diagnostic in diagnostics):
        yield from profile.dialect.check_data(configuration, profile, secrets)


def _find_origin(device: ResolvedDevice, pointer: str) -> Origin:
    if pointer == _CLI:
        return device.cli[0].origin
    if pointer.startswith(f"{_CLI}/"):
        return device.cli[int(pointer.rpartition("/")[2])].origin
    if pointer in (_RELEASE, _EXTRA_NODES):
        return device.yang_profile[pointer.rpartition("/")[2]].origin
    return device.find_origin(pointer)


def _find_last_key(pointer: str) -> str:
    return next((step for step in reversed(pointer.split("/")) if not step.isdecimal()), "")
