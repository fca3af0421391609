"""Formats the Docker run options of an application: its labels, its variables and its probe. No I/O.

The options become part of a command line on the device. IOx honors single quotes, but expands `$(...)` itself, and the
CLI gives `?` and the backslash a meaning.
"""

import re
from collections.abc import Iterable, Iterator, Mapping
from typing import Final

from gitops_ctl.core.json_value import JsonObject, get_int, get_list, get_object, get_str
from gitops_ctl.devices.apps.model import FLASH_LABEL, NODE_LABEL, AppProbe
from gitops_ctl.devices.apps.pod_status import get_container

PROBE_PASSED: Final = "passed"
"""The output of a probe that succeeded. The health status alone proves nothing: it is also 0 if no probe has run."""
TEXT_RULE: Final = "may contain only printable ASCII without line breaks, quotes, \\, $ and ?"
_MAX_LINES: Final = 30
_MAX_LINE_LENGTH: Final = 235
SIZE_RULE: Final = f"the variables and the probe do not fit into {_MAX_LINES} lines of {_MAX_LINE_LENGTH} characters"
_NAME: Final = re.compile(r"[A-Za-z_][\w.-]*", re.ASCII)
_PLAIN: Final = re.compile(r"[\w.,:/@%+=-]+", re.ASCII)
_QUOTABLE: Final = re.compile(r"(?:(?![\"'`\\$?])[ -~])*")
_PROBES: Final = ("readinessProbe", "livenessProbe")
_PROBE_DEFAULTS: Final = {"periodSeconds": 10, "timeoutSeconds": 1, "failureThreshold": 3}


def check_variable(name: str, value: str) -> str:
    """Return why an environment variable's name or value cannot go into a Docker run option, or "" if it can.

    The message lacks the value, which may be a Secret's.
    """
    if not _NAME.fullmatch(name):
        return f"variable {name} needs a name of letters, digits and _.- that starts with a letter or _"
    return "" if _QUOTABLE.fullmatch(value) else f"variable {name} {TEXT_RULE}"


def list_unsupported_probes(container: JsonObject) -> Iterator[tuple[str, str]]:
    """Yield a JSON pointer below the container and a description for each probe feature that a device lacks.

    IOx has one Docker health check per application, which runs a command.
    """
    if container.get("startupProbe"):
        yield "startupProbe", "a startupProbe (it has one health check; set initialDelaySeconds on the livenessProbe)"
    probes = _collect_probes(container)
    for name, probe in probes.items():
        if not get_list(probe, "exec", "command"):
            yield name, f"a {name} without exec.command (it only runs a command in the container)"
        if get_int(probe, "successThreshold") > 1:
            yield f"{name}/successThreshold", "a successThreshold above 1 (one success ends a failed health check)"
        if probe.get("terminationGracePeriodSeconds"):
            yield f"{name}/terminationGracePeriodSeconds", "the grace period of a probe (the stop request has none)"
    if len({tuple(_format_probe(probe)) for probe in probes.values()}) > 1:
        yield "livenessProbe", "probes that differ in more than initialDelaySeconds (it has one health check)"


def check_probes(container: JsonObject) -> Iterator[tuple[str, str]]:
    """Yield a JSON pointer below the container and a message for each probe whose command has forbidden characters."""
    for name, probe in _collect_probes(container).items():
        if not all(_QUOTABLE.fullmatch(str(word)) for word in get_list(probe, "exec", "command")):
            yield f"{name}/exec/command", f"the command of the {name} {TEXT_RULE}"


def read_probe(container: JsonObject) -> AppProbe | None:
    """Return the timing of a container's probes, or None if it has none.

    The timing says how long after a start the device's health status counts. Until then it may be that of an earlier
    run.
    """
    probes = _collect_probes(container)
    if not probes:
        return None
    period_s, timeout_s, failures = _read_timing(next(iter(probes.values())))
    delays = {name: get_int(probe, "initialDelaySeconds") for name, probe in probes.items()}
    ready_s, live_s = map(delays.get, _PROBES)
    return AppProbe(
        period_s=period_s,
        ready_after_s=None if ready_s is None else max(ready_s, period_s + timeout_s),
        restart_after_s=None if live_s is None else live_s + failures * (period_s + timeout_s),
    )


def build_options(pod: JsonObject, variables: Mapping[str, str], *, uses_flash: bool) -> tuple[str, ...]:
    """Return the lines of Docker run options for a Pod: its labels, its probe and `variables`.

    `uses_flash` adds a label that says that files must be deleted from flash later. `is_within_limits` says whether a
    device takes the lines.
    """
    labels = {
        NODE_LABEL: get_str(pod, "spec", "nodeName"),
        **{f"io.kubernetes.pod.{key}": get_str(pod, "metadata", key) for key in ("namespace", "name", "uid")},
        **({FLASH_LABEL: "true"} if uses_flash else {}),
    }
    options = [f"--label {key}={value}"[:_MAX_LINE_LENGTH] for key, value in labels.items()]
    if probes := _collect_probes(get_container(pod)):
        options += _format_probe(next(iter(probes.values())))
    options += ["-e " + _quote(f"{name}={value}", "'") for name, value in variables.items()]
    return _pack_options(options)


def is_within_limits(lines: tuple[str, ...]) -> bool:
    """Return True if a device accepts these lines of Docker run options: at most 30, of 235 characters each."""
    return len(lines) <= _MAX_LINES and all(len(line) <= _MAX_LINE_LENGTH for line in lines)


def _collect_probes(container: JsonObject) -> dict[str, JsonObject]:
    return {name: get_object(container, name) for name in _PROBES if container.get(name)}


def _read_timing(probe: JsonObject) -> list[int]:
    return [get_int(probe, name) or default for name, default in _PROBE_DEFAULTS.items()]


def _format_probe(probe: JsonObject) -> list[str]:
    """Return the Docker `--health-*` options for an exec probe.

    Docker runs the command in a shell. Its output is dropped, because the device would show it to every reader.
    """
    command = " ".join(_quote(str(word), '"') for word in get_list(probe, "exec", "command"))
    period_s, timeout_s, failures = _read_timing(probe)
    return [
        f"--health-cmd '{command} >/dev/null 2>&1 && echo {PROBE_PASSED}'",
        f"--health-interval {period_s}s --health-timeout {timeout_s}s --health-retries {failures}",
    ]


def _quote(text: str, mark: str) -> str:
    return text if _PLAIN.fullmatch(text) else f"{mark}{text}{mark}"


def _pack_options(options: Iterable[str]) -> tuple[str, ...]:
    lines: list[str] = []
    for option in options:
        if lines and len(lines[-1]) + 1 + len(option) <= _MAX_LINE_LENGTH:
            lines[-1] += f" {option}"
        else:
            lines.append(option)
    return tuple(lines)
