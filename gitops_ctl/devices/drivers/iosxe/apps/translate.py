"""The capability `PODS` for IOS-XE: translates a Pod into an application, or says why a device cannot run it. No I/O.

A field that the device cannot honor is refused, not ignored. The defaults and units are those of
cisco-virtual-kubelet (`internal/drivers/iosxe/pod_transforms.go`), and the limits those of
Cisco-IOS-XE-app-hosting-cfg.
"""

import math
import re
from collections.abc import Iterator
from fractions import Fraction
from typing import Final

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_int, get_object, get_objects, get_str
from gitops_ctl.devices.apps.model import NODE_LABEL, AppSpec, Problem, Resources
from gitops_ctl.devices.apps.pod_status import TIMEOUT_ANNOTATION, get_container, parse_timeout
from gitops_ctl.devices.model.strict_json import pointer_to
from gitops_ctl.kube.quantity import parse_quantity

_CONTAINER: Final = "/spec/containers/0"
# The package and the options become part of command lines on the device.
_PACKAGE: Final = re.compile(r"(?:(?:boot|usb)?flash[0-9]?|harddisk):/?(?:\w[\w.+-]*/)*\w[\w.+-]*", re.ASCII)
_VARIABLE: Final = re.compile(r"[A-Za-z_][\w.-]*=[\w.,:/@%+=-]*", re.ASCII)
_MAX_LINES: Final = 30
_MAX_LINE_LENGTH: Final = 235
_UNITS: Final = {"cpu": Fraction(1, 1000), "memory": Fraction(2**20), "ephemeral-storage": Fraction(2**20)}
_DEFAULTS: Final = Resources(cpu=1000, memory=512, disk=1024)
_MAXIMA: Final = Resources(cpu=20_000, memory=16_384, disk=65_535)
_POD_FIELDS: Final = (
    *("initContainers", "hostNetwork", "hostPID", "hostIPC", "hostAliases", "dnsConfig", "securityContext"),
    *("runtimeClassName", "readinessGates", "resourceClaims", "resources", "activeDeadlineSeconds"),
)
_CONTAINER_FIELDS: Final = (
    *("command", "args", "workingDir", "envFrom", "volumeDevices", "lifecycle", "securityContext", "stdin", "tty"),
    *("livenessProbe", "readinessProbe", "startupProbe", "restartPolicy"),
)


def translate_pod(pod: JsonObject, hosting: JsonObject) -> AppSpec | Problem:
    """Return the application for a Pod on a device with this `spec.appHosting`."""
    if unsupported := [what for _, what in list_unsupported(pod)]:
        return Problem("UnsupportedPod", f"a device does not support {format_list(unsupported, limit=8)}")
    if invalid := next(iter(check_values(pod)), None):
        return Problem("InvalidPod", invalid[1])
    container = get_container(pod)
    return AppSpec(
        package=get_str(container, "image"),
        resources=_read_requests(container),
        vcpus=math.ceil(parse_quantity(get_object(container, "resources", "limits").get("cpu")) or 1),
        options=_pack_options(_list_options(pod)),
        interface=get_str(hosting, "interface"),
        vlan=get_int(hosting, "vlan"),
    )


def list_unsupported(pod: JsonObject) -> Iterator[tuple[str, str]]:
    """Yield the JSON pointer and a description of each feature of a Pod or Pod template that devices lack."""
    spec = get_object(pod, "spec")
    if len(get_objects(spec, "containers")) > 1:
        yield "/spec/containers/1", "several containers"
    yield from ((f"/spec/{name}", f"spec.{name}") for name in _POD_FIELDS if spec.get(name))
    if get_str(spec, "restartPolicy", default="Always") != "Always":
        yield "/spec/restartPolicy", "a restartPolicy other than Always"
    for index, volume in enumerate(get_objects(spec, "volumes")):
        # Admission adds the volume with the ServiceAccount's token to every Pod. The application does not get it.
        if not get_str(volume, "name").startswith("kube-api-access-"):
            yield f"/spec/volumes/{index}", f"volume {get_str(volume, 'name')}"
    yield from _list_unsupported_in_container(get_container(pod))


def _list_unsupported_in_container(container: JsonObject) -> Iterator[tuple[str, str]]:
    yield from (
        (f"{_CONTAINER}/{name}", f"the container's {name}") for name in _CONTAINER_FIELDS if container.get(name)
    )
    for index, item in enumerate(get_objects(container, "env")):
        if "valueFrom" in item:
            yield f"{_CONTAINER}/env/{index}/valueFrom", f"valueFrom in {get_str(item, 'name')}"
    for index, port in enumerate(get_objects(container, "ports")):
        if port.get("hostPort"):
            yield f"{_CONTAINER}/ports/{index}/hostPort", "hostPort"
    for name, (pointer, _) in _collect_requests(container).items():
        if name not in _UNITS:
            yield pointer, f"resource {name}"


def check_values(pod: JsonObject) -> Iterator[tuple[str, str]]:
    """Yield the JSON pointer and a message for each value of a Pod or Pod template that a device cannot take."""
    container, options = get_container(pod), _pack_options(_list_options(pod))
    image = get_str(container, "image")
    if not _PACKAGE.fullmatch(image):
        yield f"{_CONTAINER}/image", "the image must be a package on the device, such as flash:probe.tar"
    if get_str(pod, "status", "phase") == "Running" and _list_reported_images(pod) - {image}:
        yield f"{_CONTAINER}/image", "the image of an application cannot be changed"
    for index, item in enumerate(get_objects(container, "env")):
        if not _VARIABLE.fullmatch(_format_variable(item)):
            message = f"variable {get_str(item, 'name')} may contain only letters, digits and _.,:/@%+=-"
            yield f"{_CONTAINER}/env/{index}", message
    if len(options) > _MAX_LINES or any(len(line) > _MAX_LINE_LENGTH for line in options):
        yield f"{_CONTAINER}/env", f"the variables do not fit into {_MAX_LINES} lines of {_MAX_LINE_LENGTH} characters"
    for name, amount, maximum in zip(_UNITS, _read_requests(container), _MAXIMA, strict=True):
        if amount > maximum:
            message = f"the request for {name} exceeds {maximum}{'m' if name == 'cpu' else 'Mi'}"
            yield _collect_requests(container)[name][0], message
    if not parse_timeout(pod):
        pointer = pointer_to("/metadata/annotations", TIMEOUT_ANNOTATION)
        yield pointer, f"{TIMEOUT_ANNOTATION} must be a time such as 300s or 5m"


def _collect_requests(container: JsonObject) -> dict[str, tuple[str, JsonValue]]:
    """Return the JSON pointer and amount of each request. As in the API server, a limit is the default."""
    return {
        name: (pointer_to(f"{_CONTAINER}/resources/{part}", name), amount)
        for part in ("limits", "requests")
        for name, amount in get_object(container, "resources", part).items()
    }


def _list_reported_images(pod: JsonObject) -> set[str]:
    return {get_str(status, "image") for status in get_objects(pod, "status", "containerStatuses")}


def _read_requests(container: JsonObject) -> Resources:
    requests = {name: amount for name, (_, amount) in _collect_requests(container).items()}
    amounts = (math.ceil((parse_quantity(requests.get(name)) or 0) / unit) for name, unit in _UNITS.items())
    return Resources(*(amount or default for amount, default in zip(amounts, _DEFAULTS, strict=True)))


def _format_variable(item: JsonObject) -> str:
    return f"{get_str(item, 'name')}={get_str(item, 'value')}"


def _list_options(pod: JsonObject) -> Iterator[str]:
    yield f"--label {NODE_LABEL}={get_str(pod, 'spec', 'nodeName')}"
    for key in ("namespace", "name", "uid"):
        yield f"--label io.kubernetes.pod.{key}={get_str(pod, 'metadata', key)}"[:_MAX_LINE_LENGTH]
    yield from (f"-e {_format_variable(item)}" for item in get_objects(get_container(pod), "env"))


def _pack_options(options: Iterator[str]) -> tuple[str, ...]:
    lines = [next(options)]
    for option in options:
        if len(lines[-1]) + 1 + len(option) <= _MAX_LINE_LENGTH:
            lines[-1] += f" {option}"
        else:
            lines.append(option)
    return tuple(lines)
