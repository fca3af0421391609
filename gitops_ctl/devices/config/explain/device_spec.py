"""The desired state of one device in one revision, from an IOSXEConfig or from resolved raw data."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Final

from gitops_ctl.api.names import (
    ANNOTATION_ALLOW_HALTED_CHANGE,
    ANNOTATION_ALLOW_MANAGEMENT_CHANGE,
    ANNOTATION_ALLOW_MASS_REMOVAL,
    ANNOTATION_ALLOW_OUTAGE,
    ANNOTATION_ALLOW_OUTSIDE_WINDOW,
    ANNOTATION_LEAVE_DELETED,
    ANNOTATION_TAKES_OVER,
    CONFIG_GROUP,
    DRIVER_BY_CONFIG_KIND,
)
from gitops_ctl.core.canonical import canonical_json, digest
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.json_value import JsonObject, get_list, get_object, get_objects, get_str
from gitops_ctl.devices.config.driver import read_profile
from gitops_ctl.devices.config.explain.earlier_data import EarlierData, read_earlier_data
from gitops_ctl.devices.config.objects import get_driver_name, get_inline, view_config
from gitops_ctl.devices.config.validation.discovery import DiscoveredProject
from gitops_ctl.devices.drivers.registry import DEFAULT_DRIVER
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.documents.document_set import DocumentSet
from gitops_ctl.documents.nac.export import DEFAULT_SECRET_NAME, sort_keys
from gitops_ctl.documents.nac.model import ResolvedDevice

_SETTINGS: Final = ("driftPolicy", "driftDetectInterval", "confirmTimeoutSeconds", "writeStartup")
_CONSENTS: Final = (
    ANNOTATION_ALLOW_HALTED_CHANGE,
    ANNOTATION_ALLOW_MANAGEMENT_CHANGE,
    ANNOTATION_ALLOW_MASS_REMOVAL,
    ANNOTATION_ALLOW_OUTAGE,
    ANNOTATION_ALLOW_OUTSIDE_WINDOW,
)


@dataclass(frozen=True, slots=True)
class DeclaredSpec:
    """The parts of a device configuration, of any kind, that a reviewer needs to see.

    Attributes:
        device: the name of the CiscoDevice.
        secrets: `secret/key` by pointer into the configuration.
        cli: the content of each block by name, in order.
        settings: fields of the spec and consent annotations that are set, as text.
        former_name: the name of the object before its device was renamed.
        removals: the items of `spec.removals`.
        earlier_data: None if the file has no such record.
    """

    id: ObjectId
    device: str
    file: str
    configuration: JsonObject = field(repr=False)
    secrets: Mapping[str, str] = field(default_factory=dict)
    cli: Mapping[str, str] = field(default_factory=dict, repr=False)
    settings: Mapping[str, str] = field(default_factory=dict)
    declared_profile: Mapping[str, object] = field(default_factory=dict)
    driver: str = DEFAULT_DRIVER
    former_name: str = ""
    removals: tuple[JsonObject, ...] = field(default=(), repr=False)
    earlier_data: EarlierData | None = field(default=None, repr=False)

    @property
    def profile(self) -> DeviceProfile:
        return read_profile(self.driver, self.declared_profile)

    @property
    def namespace(self) -> str:
        return self.id.namespace

    @property
    def name(self) -> str:
        return self.id.name

    @property
    def content_digest(self) -> str:
        """The digest of the device's name, the data, the Secret references and the CLI blocks."""
        return digest(
            [self.device, self.configuration, dict(self.secrets), [list(block) for block in self.cli.items()]]
        )


def read_device_spec(obj: JsonObject, *, file: str = "") -> DeclaredSpec:
    """Return the `DeclaredSpec` of a configuration object, which need not be valid. Its kind defaults to IOSXEConfig."""
    obj = {"kind": "IOSXEConfig", **obj}
    spec = get_object(obj, "spec")
    annotations = get_object(obj, "metadata", "annotations")
    config = view_config(obj)
    # The settings are read from the JSON, so that a value of the wrong type is shown too.
    values = {"driftPolicy": "report", "deviceRef": config.spec.device_ref.name}
    values |= {name: str(spec[name]).lower() for name in _SETTINGS if name in spec}
    if number := get_object(spec, "deviceRef").get("replacement"):
        values["replacement"] = str(number)
    if accepted := get_list(spec, "acceptUnverified"):
        values["acceptUnverified"] = ", ".join(map(str, accepted))
    for name, value in get_object(spec, "checks").items():
        values[f"checks.{name}"] = value if isinstance(value, str) else canonical_json(value).decode()
    values |= {
        name: get_str(annotations, name) for name in (*_CONSENTS, ANNOTATION_LEAVE_DELETED) if name in annotations
    }
    return DeclaredSpec(
        id=ObjectId(CONFIG_GROUP, config.kind, *NamespacedName.from_object(obj)),
        device=config.spec.device_ref.name,
        file=file,
        configuration=get_inline(config),
        secrets={ref.pointer: f"{ref.name}/{ref.key}" for ref in config.spec.secret_refs},
        cli={block.name: block.content for block in config.spec.cli},
        settings=values,
        driver=get_driver_name(obj),
        declared_profile=get_object(spec, "yangProfile"),
        former_name=get_str(annotations, ANNOTATION_TAKES_OVER).partition("/")[0],
        removals=tuple(get_objects(spec, "removals")),
        earlier_data=read_earlier_data(annotations),
    )


def read_device_specs(documents: DocumentSet) -> list[DeclaredSpec]:
    """Read every device configuration of a revision."""
    return [
        read_device_spec(document.tree, file=document.file)
        for document in (*documents.documents, *documents.duplicates)
        if document.id.group == CONFIG_GROUP and document.id.kind in DRIVER_BY_CONFIG_KIND
    ]


def apply_raw_data(specs: Iterable[DeclaredSpec], discovered: DiscoveredProject) -> list[DeclaredSpec]:
    """Return the specs as they would be after `nac resolve` has written the files of a project."""
    written = {document.file for document in discovered.documents}
    result: list[DeclaredSpec] = []
    own: dict[str, list[DeclaredSpec]] = {}
    for spec in specs:
        (own.setdefault(spec.id.name, []) if spec.file in written else result).append(spec)
    for device in discovered.project.devices:
        name = device.object_name
        new = read_device_spec({"kind": device.kind, "metadata": {"name": name}, "spec": {"deviceRef": {"name": name}}})
        result += [_replace_content(spec, device) for spec in own.get(name, [new])]
    return result


def _replace_content(spec: DeclaredSpec, device: ResolvedDevice) -> DeclaredSpec:
    secret_name = next((value.partition("/")[0] for value in spec.secrets.values()), DEFAULT_SECRET_NAME)
    return replace(
        spec,
        id=spec.id._replace(kind=device.kind),
        driver=device.driver,
        configuration=sort_keys(device.configuration),
        secrets={secret.pointer: f"{secret_name}/{secret.key}" for secret in device.secrets},
        cli={block.name: block.content for block in device.cli},
        declared_profile=device.declared_profile,
    )
