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
from gitops_ctl.devices.apps.inputs import find_reference, iter_mounts, parse_field_path
from gitops_ctl.devices.apps.model import CONFIG_ERROR, AppProblem, AppResources, AppSpec, PackageSource, PodInputs
from gitops_ctl.devices.apps.pod_status import TIMEOUT_ANNOTATION, get_container, parse_timeout
from gitops_ctl.devices.drivers.iosxe.apps import files, options
from gitops_ctl.devices.model.apps import get_app_name
from gitops_ctl.devices.model.strict_json import pointer_to
from gitops_ctl.kube.quantity import parse_quantity

_CONTAINER: Final = "/spec/containers/0"
# The package becomes part of a command line on the device.
_PACKAGE: Final = re.compile(r"(?:(?:boot|usb)?flash[0-9]?|harddisk):/?(?:\w[\w.+-]*/)*\w[\w.+-]*", re.ASCII)
# Without dot segments and escapes, the URL stays below the allowed prefix that it starts with.
_SOURCE: Final = re.compile(r"(https://[\w.-]+(?::[0-9]+)?(?:/\w[\w.+~-]*)+)@sha256:([0-9a-f]{64})", re.ASCII)
_IMAGE_RULE: Final = (
    "the image must be a package on the device, such as flash:probe.tar, "
    "or https://HOST/PATH@sha256:DIGEST: a device pulls nothing from a registry"
)
_UNITS: Final = {"cpu": Fraction(1, 1000), "memory": Fraction(2**20), "ephemeral-storage": Fraction(2**20)}
_DEFAULTS: Final = AppResources(cpu=1000, memory=512, disk=1024)
_MAXIMA: Final = AppResources(cpu=20_000, memory=16_384, disk=65_535)
_POD_FIELDS: Final = (
    "initContainers",
    "hostNetwork",
    "hostPID",
    "hostIPC",
    "hostAliases",
    "dnsConfig",
    "securityContext",
    "runtimeClassName",
    "readinessGates",
    "resourceClaims",
    "resources",
    "activeDeadlineSeconds",
)
_CONTAINER_FIELDS: Final = (
    "command",
    "args",
    "workingDir",
    "volumeDevices",
    "lifecycle",
    "securityContext",
    "stdin",
    "tty",
    "restartPolicy",
)


def translate_pod(pod: JsonObject, hosting: JsonObject, inputs: PodInputs | None = None) -> AppSpec | AppProblem:
    """Return the application for a Pod on a device with this `spec.appHosting`, or why the device cannot run it.

    `inputs` has the Pod's resolved variables and files. Without it, only literal variables are used.
    """
    if unsupported := [what for _, what in list_unsupported(pod)]:
        return AppProblem("UnsupportedPod", f"a device does not support {format_list(unsupported, limit=8)}")
    if invalid := next(iter(check_values(pod)), None):
        return AppProblem("InvalidPod", invalid[1])
    container = get_container(pod)
    inputs = inputs or _read_literal_inputs(pod)
    if message := _check_inputs(pod, inputs):
        return AppProblem(CONFIG_ERROR, message)
    source = _parse_source(pod)
    app = get_app_name(get_str(pod, "metadata", "uid"))
    return AppSpec(
        package=files.get_package_path(app) if source else get_str(container, "image"),
        resources=_read_requests(container),
        vcpus=math.ceil(parse_quantity(get_object(container, "resources", "limits").get("cpu")) or 1),
        options=_build_options(pod, inputs),
        interface=get_str(hosting, "interface"),
        vlan=get_int(hosting, "vlan"),
        source=source,
        probe=options.read_probe(container),
        has_files=any(iter_mounts(pod)),
        files={path.removeprefix(f"{files.APP_DATA}/"): content for path, content in inputs.files.items()},
    )


def list_unsupported(pod: JsonObject) -> Iterator[tuple[str, str]]:
    """Yield the JSON pointer and a description of each feature of a Pod or Pod template that devices lack."""
    spec = get_object(pod, "spec")
    if len(get_objects(spec, "containers")) > 1:
        yield "/spec/containers/1", "several containers"
    yield from ((f"/spec/{name}", f"spec.{name}") for name in _POD_FIELDS if spec.get(name))
    if get_str(spec, "restartPolicy", default="Always") != "Always":
        yield "/spec/restartPolicy", "a restartPolicy other than Always"
    yield from files.list_unsupported_volumes(pod)
    yield from _list_unsupported_in_container(get_container(pod))


def _list_unsupported_in_container(container: JsonObject) -> Iterator[tuple[str, str]]:
    yield from (
        (f"{_CONTAINER}/{name}", f"the container's {name}") for name in _CONTAINER_FIELDS if container.get(name)
    )
    for index, item in enumerate(get_objects(container, "env")):
        value_from = get_object(item, "valueFrom")
        if "valueFrom" in item and not (find_reference(value_from) or parse_field_path(value_from)):
            known = "use a Secret, a ConfigMap or the Pod's metadata, which are known before it starts"
            yield f"{_CONTAINER}/env/{index}/valueFrom", f"this valueFrom in {get_str(item, 'name')} ({known})"
    yield from ((f"{_CONTAINER}/{path}", what) for path, what in options.list_unsupported_probes(container))
    for index, port in enumerate(get_objects(container, "ports")):
        if port.get("hostPort"):
            yield f"{_CONTAINER}/ports/{index}/hostPort", "hostPort"
    for name, (pointer, _) in _collect_requests(container).items():
        if name not in _UNITS:
            yield pointer, f"resource {name}"


def check_values(pod: JsonObject) -> Iterator[tuple[str, str]]:
    """Yield the JSON pointer and a message for each value of a Pod or Pod template that a device cannot take."""
    container = get_container(pod)
    image = get_str(container, "image")
    if not _PACKAGE.fullmatch(image) and not _parse_source(pod):
        yield f"{_CONTAINER}/image", _IMAGE_RULE
    if get_str(pod, "status", "phase") == "Running" and _list_reported_images(pod) - {image}:
        yield f"{_CONTAINER}/image", "the image of an application cannot be changed"
    for index, item in enumerate(get_objects(container, "env")):
        if message := options.check_variable(get_str(item, "name"), get_str(item, "value")):
            yield f"{_CONTAINER}/env/{index}", message
    yield from files.check_volume_names(pod)
    yield from ((f"{_CONTAINER}/{path}", message) for path, message in options.check_probes(container))
    if not options.is_within_limits(_build_options(pod, _read_literal_inputs(pod))):
        yield f"{_CONTAINER}/env" if container.get("env") else _CONTAINER, options.SIZE_RULE
    for name, amount, maximum in zip(_UNITS, _read_requests(container), _MAXIMA, strict=True):
        if amount > maximum:
            message = f"the request for {name} exceeds {maximum}{'m' if name == 'cpu' else 'Mi'}"
            yield _collect_requests(container)[name][0], message
    if not parse_timeout(pod):
        pointer = pointer_to("/metadata/annotations", TIMEOUT_ANNOTATION)
        yield pointer, f"{TIMEOUT_ANNOTATION} must be a time such as 300s or 5m"


def _collect_requests(container: JsonObject) -> dict[str, tuple[str, JsonValue]]:
    """Return the JSON pointer and amount of a container's request for each resource, by the resource's name.

    As in the API server, a limit stands in for a missing request.
    """
    return {
        name: (pointer_to(f"{_CONTAINER}/resources/{part}", name), amount)
        for part in ("limits", "requests")
        for name, amount in get_object(container, "resources", part).items()
    }


def _list_reported_images(pod: JsonObject) -> set[str]:
    return {get_str(status, "image") for status in get_objects(pod, "status", "containerStatuses")}


def _read_requests(container: JsonObject) -> AppResources:
    requests = {name: amount for name, (_, amount) in _collect_requests(container).items()}
    amounts = (math.ceil((parse_quantity(requests.get(name)) or 0) / unit) for name, unit in _UNITS.items())
    return AppResources(*(amount or default for amount, default in zip(amounts, _DEFAULTS, strict=True)))


def _parse_source(pod: JsonObject) -> PackageSource | None:
    match = _SOURCE.fullmatch(get_str(get_container(pod), "image"))
    return PackageSource(match[1], match[2]) if match else None


def _read_literal_inputs(pod: JsonObject) -> PodInputs:
    variables = {get_str(item, "name"): get_str(item, "value") for item in get_objects(get_container(pod), "env")}
    return PodInputs(variables=variables, files={})


def _build_options(pod: JsonObject, inputs: PodInputs) -> tuple[str, ...]:
    return options.build_options(pod, inputs.variables, uses_flash=bool(_parse_source(pod)) or any(iter_mounts(pod)))


def _check_inputs(pod: JsonObject, inputs: PodInputs) -> str:
    """Return why a device cannot take the values of the Pod's Secrets and ConfigMaps, or ""."""
    messages = [options.check_variable(name, value) for name, value in inputs.variables.items()]
    if not options.is_within_limits(_build_options(pod, inputs)):
        messages.append(options.SIZE_RULE)
    if message := next(filter(None, messages), ""):
        return f"{message}; a file below {files.APP_DATA} can have any content"
    return files.check_files(inputs.files)
