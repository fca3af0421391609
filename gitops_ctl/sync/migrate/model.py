"""The values that the steps of a migration exchange. No I/O."""

import enum
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Final, NamedTuple

from gitops_ctl.api.names import ANNOTATION_APPLY, API_VERSION
from gitops_ctl.core.ids import GroupKind, GroupVersionKind, ObjectId
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_list, get_str

KUSTOMIZATION: Final = GroupKind("kustomize.toolkit.fluxcd.io", "Kustomization")
HELM_RELEASE: Final = GroupKind("helm.toolkit.fluxcd.io", "HelmRelease")
APPLICATION: Final = GroupKind("argoproj.io", "Application")
APPLICATION_SET: Final = GroupKind("argoproj.io", "ApplicationSet")
PROJECT: Final = GroupKind("argoproj.io", "AppProject")
RESOURCE_SET: Final = GroupKind("fluxcd.controlplane.io", "ResourceSet")
INPUT_PROVIDER: Final = GroupKind(RESOURCE_SET.group, "ResourceSetInputProvider")
ARTIFACT_GENERATOR: Final = GroupKind("source.extensions.fluxcd.io", "ArtifactGenerator")
CONVERTED_KINDS: Final = frozenset({KUSTOMIZATION, HELM_RELEASE, RESOURCE_SET, APPLICATION, APPLICATION_SET})
FLUX_NAMESPACE: Final = "flux-system"
PLUGIN_DIRECTORY: Final = "_plugins"


def is_tool_kind(kind: GroupKind) -> bool:
    """Return True for a kind that only Flux or Argo CD acts on."""
    is_flux = kind.group.endswith(".fluxcd.io") or kind.group == RESOURCE_SET.group
    return is_flux or kind in (APPLICATION, APPLICATION_SET, PROJECT)


def identify(obj: JsonObject, *, namespace: str = "") -> ObjectId:
    """Return the ID of an object, with a default for its namespace."""
    kind = GroupVersionKind.from_object(obj).group_kind
    return ObjectId(*kind, get_str(obj, "metadata", "namespace") or namespace, get_str(obj, "metadata", "name"))


class FluxSourceReference(NamedTuple):
    """A source of Flux, such as a GitRepository."""

    kind: str
    namespace: str
    name: str


@dataclass(frozen=True, slots=True)
class ChartPlugin:
    """An Argo CD plugin that writes the output of `helm template` into a file, and then runs `kustomize build`."""

    output: str
    has_crds: bool


@dataclass(frozen=True, slots=True)
class MigrateOptions:
    """The choices of the user.

    Attributes:
        output: the directory for the Syncs, relative to the repository root.
        urls: the URLs of this repository; empty if they are unknown.
        branch: the branch that is checked out, if known.
        plain_plugins: Argo CD plugins that only run Kustomize or Helm.
        chart_plugins: those that run both, by name.
        plugin_definitions: the spec of each plugin that Git defines, by name.
        variables: values for the variables of Flux that are not readable in Git.
    """

    output: str = "gitops-ctl"
    namespace: str = "gitops"
    source: str = "main"
    service_account: str = "gitops-ctl-sync"
    urls: tuple[str, ...] = ()
    branch: str = ""
    kube_version: str = ""
    api_versions: tuple[str, ...] = ()
    plain_plugins: tuple[str, ...] = ()
    chart_plugins: Mapping[str, ChartPlugin] = field(default_factory=dict)
    plugin_definitions: Mapping[str, JsonObject] = field(default_factory=dict)
    variables: Mapping[str, str] = field(default_factory=dict)

    def build_common_spec(self) -> dict[str, JsonValue]:
        """Return the fields that every Sync starts with."""
        return {"sourceRef": {"name": self.source}, "serviceAccountName": self.service_account}


class FindingSeverity(enum.StrEnum):
    """What a finding means, most important first."""

    BLOCKED = "blocked"
    """The object has no active Sync."""
    TODO = "todo"
    """The Sync needs something from the user before the switch."""
    DROPPED = "dropped"
    """The setting or object has no equivalent."""


@dataclass(frozen=True, slots=True, order=True)
class MigrationFinding:
    """A setting or object of Flux or Argo CD that a migration could not convert as it is, and where it is declared."""

    severity: FindingSeverity
    message: str
    file: str
    line: int
    object: str


@dataclass(eq=False)
class SyncDraft:
    """A Sync that the migration is still building."""

    name: str
    origin: ObjectId
    file: str
    line: int
    spec: dict[str, JsonValue]
    manifest: JsonObject = field(default_factory=dict)
    parent: SyncDraft | None = None
    needs: list[ObjectId] = field(default_factory=list)
    awaits: set[ObjectId] | None = field(default_factory=set)
    objects: list[JsonObject] | None = None
    generated: list[JsonObject] | None = None
    ignored: tuple[str, ...] = ()
    is_blocked: bool = False

    @property
    def is_empty(self) -> bool:
        """True if the draft is not blocked and renders nothing but Flux or Argo CD objects, so no Sync is needed."""
        return self.objects == [] and not self.is_blocked

    def get_section(self, *path: str) -> dict[str, JsonValue]:
        """Return a mapping in the spec for editing, creating it if necessary."""
        section = self.spec
        for name in path:
            child = section.setdefault(name, {})
            assert isinstance(child, dict)
            section = child
        return section

    def set_apply_mode(self, mode: str, *, target: JsonObject) -> None:
        """Add a Kustomize patch that sets the apply mode annotation on the objects that `target` selects."""
        text = f"apiVersion: v1\nkind: Any\nmetadata:\n  name: any\n  annotations:\n    {ANNOTATION_APPLY}: {mode}\n"
        kustomize = self.get_section("render", "kustomize")
        patch = dict[str, JsonValue](patch=text, target=target)
        kustomize["patches"] = [*(item for item in get_list(kustomize, "patches") if item != patch), patch]

    def build_document(self, *, namespace: str) -> JsonObject:
        metadata = {"name": self.name, "namespace": namespace}
        return {"apiVersion": API_VERSION, "kind": "Sync", "metadata": metadata, "spec": self.spec}


@dataclass(frozen=True, slots=True)
class ClusterEntry:
    """Where the former tool starts to read for one cluster: Flux's directory, or Argo CD's top-level files."""

    name: str
    directory: str | None = None
    files: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class ClusterMigration:
    """The result for one cluster.

    Attributes:
        directory: where its Syncs are written.
        namespaces: those that the former tool created without a manifest.
        tools: the namespace of each former tool, by the name `Flux` or `Argo CD`.
        reads_root: the former tool applies every manifest in the repository, so none may be ignored.
    """

    name: str
    directory: str
    drafts: tuple[SyncDraft, ...]
    namespaces: tuple[str, ...]
    findings: tuple[MigrationFinding, ...]
    tools: Mapping[str, str]
    reads_root: bool


def drop_empty(obj: JsonObject) -> dict[str, JsonValue]:
    """Return the fields whose values are not None, False, zero or empty."""
    return {name: value for name, value in obj.items() if value}


def merge_values(base: JsonObject, override: JsonObject) -> dict[str, JsonValue]:
    """Merge mappings recursively, as Helm merges values."""
    merged = dict(base)
    for name, value in override.items():
        old = merged.get(name)
        merged[name] = merge_values(old, value) if isinstance(old, Mapping) and isinstance(value, Mapping) else value
    return merged


def iterate_scalars(value: JsonValue) -> Iterator[JsonValue]:
    """Yield every key and every scalar in a value."""
    if isinstance(value, Mapping):
        for name, child in value.items():
            yield name
            yield from iterate_scalars(child)
    elif isinstance(value, (list, tuple)):
        for child in value:
            yield from iterate_scalars(child)
    else:
        yield value
