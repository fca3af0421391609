"""The `spec.render` section of a Sync: Helm, Jsonnet and Kustomize, or else a plugin, and then variable substitution."""

from collections.abc import Mapping
from typing import Annotated, Literal

from pydantic import Field

from gitops_ctl.api import patterns
from gitops_ctl.api.base import Model, rule
from gitops_ctl.api.fields import (
    ATOMIC,
    CommitId,
    CustomKindName,
    Digest,
    DirectoryPath,
    DnsLabel,
    FilePath,
    GroupName,
    SecretRef,
)
from gitops_ctl.api.gitops.sync_controls import KIND_CASE_MESSAGE, KIND_CASE_RULE

_Text = Annotated[str, Field(min_length=1, max_length=1024)]
_Word = Annotated[str, Field(min_length=1, max_length=253, pattern=patterns.PRINTABLE)]
_Yaml = Annotated[str, Field(min_length=1, max_length=262_144)]
_Value = Annotated[str, Field(max_length=65_536)]
_Strings = Annotated[Mapping[str, _Value], Field(max_length=512), ATOMIC]
_Files = Annotated[tuple[FilePath, ...], Field(max_length=32)]


class PinnedChart(Model):
    """A chart in an HTTPS repository or an OCI registry."""

    repository: Annotated[str, Field(min_length=1, max_length=1024, pattern=patterns.CHART_REPOSITORY)]
    """URL of the directory with `index.yaml`, or `oci://` and the path above the chart."""
    name: _Word
    """Name of the chart."""
    version: _Word
    """Exact version of the chart."""
    digest: Digest | None = None
    """Digest of the archive, or of the OCI manifest. Nothing is rendered without it; `render --pin` prints it."""
    secret_ref: SecretRef | None = None
    """Secret with the `host` that it is for, and `username`, `password` or `ca.crt`."""


class PinnedRemote(Model):
    """The pin of a URL that a kustomization lists as a resource or component."""

    url: _Text
    """The URL, exactly as the kustomization has it."""
    commit: CommitId | None = None
    """For a directory in a Git repository: the commit to use."""
    digest: Digest | None = None
    """For a single file: the digest of its content."""
    secret_ref: SecretRef | None = None
    """Secret with the `host` that it is for, and `username`, `password` or `ca.crt`."""

    @rule("!(has(self.commit) && has(self.digest))", message="give a commit or a digest, not both")
    def _has_one_pin(self) -> bool:
        return self.commit is None or self.digest is None


class RemoteDirectory(Model):
    """A directory in another Git repository, at another revision or in an OCI artifact. It stands in for `spec.path`."""

    url: Annotated[str, Field(min_length=1, max_length=1024, pattern=patterns.CHART_REPOSITORY)]
    """HTTPS URL of the Git repository, or `oci://` and the name of the artifact without a tag."""
    ref: _Word | None = None
    """The branch or tag that `render --pin` looks up. It is never followed: only the pin decides what is rendered."""
    commit: CommitId | None = None
    """For a Git repository: the commit to use."""
    digest: Digest | None = None
    """For an OCI artifact: the digest of its manifest."""
    path: DirectoryPath = ""
    """The directory, relative to the root of the repository or artifact."""
    values_files: _Files = ()
    """Values files for `helm`, relative to the root of the repository or artifact. All other values win over them."""
    secret_ref: SecretRef | None = None
    """Secret with the `host` that it is for, and `username`, `password` or `ca.crt`."""

    @rule(
        "self.url.startsWith('oci://') ? !has(self.commit) : !has(self.digest)",
        message="pin a Git repository by commit, and an OCI artifact by digest",
    )
    def _has_its_kind_of_pin(self) -> bool:
        return (self.commit if self.is_artifact else self.digest) is None

    @property
    def is_artifact(self) -> bool:
        return self.url.startswith("oci://")


class HelmOptions(Model):
    """Renders a chart with `helm template`. The release's namespace is `spec.targetNamespace`."""

    chart: PinnedChart | None = None
    """A remote chart. If omitted, `spec.path` is the chart's directory."""
    release_name: Annotated[str, Field(min_length=1, max_length=53, pattern=patterns.NAME)] | None = None
    """Name of the release. Defaults to the name of the Sync."""
    values_files: _Files = ()
    """Values files, relative to the repository root. A later file wins."""
    values_yaml: _Yaml | None = None
    """Values as YAML text, which can contain `null`. They win over the files."""
    values: Annotated[Mapping[str, object], ATOMIC] = Field(default_factory=dict)
    """Values that win over all others."""
    skip_crds: bool = False
    """Leave out the chart's `crds/` directory."""
    kube_version: Annotated[str, Field(max_length=64, pattern=patterns.PRINTABLE)] | None = None
    """Kubernetes version in `.Capabilities`. Defaults to the version that the pinned Helm was built for."""
    api_versions: Annotated[tuple[_Word, ...], Field(max_length=256)] = ()
    """API versions to add to `.Capabilities`, such as `monitoring.coreos.com/v1`."""


class JsonnetOptions(Model):
    """Evaluates Jsonnet files, each to an object or a list of objects, and adds these to what `kustomize` builds."""

    files: Annotated[tuple[FilePath, ...], Field(min_length=1, max_length=256)]
    """The files, relative to the repository root, or to that of `remote`."""
    libs: Annotated[tuple[DirectoryPath, ...], Field(max_length=32)] = ()
    """Directories, relative to that root, for imports that are not beside the importing file. A later one wins."""
    ext_vars: _Strings = Field(default_factory=dict)
    """Strings for `std.extVar`."""
    ext_code: _Strings = Field(default_factory=dict)
    """Expressions for `std.extVar`."""
    tlas: _Strings = Field(default_factory=dict)
    """Strings for the arguments of a file that is a function."""
    tla_code: _Strings = Field(default_factory=dict)
    """Expressions for the arguments of a file that is a function."""


class PluginParameter(Model):
    """A parameter of a plugin, which gets it in `ARGOCD_APP_PARAMETERS` and as `PARAM_<NAME>`."""

    name: _Word
    """Name of the parameter."""
    string: _Value | None = None
    """Its value, if that is a text."""
    array: Annotated[tuple[_Value, ...], Field(max_length=256)] | None = None
    """Its value, if that is a list."""
    map: _Strings | None = None
    """Its value, if that is a mapping."""


class PluginOptions(Model):
    """Runs a plugin that the operator has installed, in `spec.path`. It gets the variables of an Argo CD plugin."""

    name: _Word
    """Name of the plugin, followed by `-` and its version if it has one."""
    inputs: Annotated[tuple[DirectoryPath, ...], Field(max_length=64)] = ()
    """Files and directories that it can read besides `spec.path`, relative to the repository root or that of `remote`."""
    env: _Strings = Field(default_factory=dict)
    """Variables, which it gets as `ARGOCD_ENV_<name>`. The values are not expanded."""
    parameters: Annotated[tuple[PluginParameter, ...], Field(max_length=64)] = ()
    """Parameters."""
    app_name: _Word | None = None
    """`ARGOCD_APP_NAME`. Defaults to the name of the Sync."""
    kube_version: Annotated[str, Field(max_length=64, pattern=patterns.PRINTABLE)] | None = None
    """`KUBE_VERSION`. Defaults to the version that the pinned Helm was built for."""
    api_versions: Annotated[tuple[_Word, ...], Field(max_length=256)] = ()
    """`KUBE_API_VERSIONS`."""


class PatchTarget(Model):
    """Selects the objects to patch, as in a kustomization."""

    group: _Text | None = None
    """API group."""
    version: _Text | None = None
    """API version."""
    kind: _Text | None = None
    """Kind."""
    namespace: _Text | None = None
    """Namespace, as a regular expression."""
    name: _Text | None = None
    """Name, as a regular expression."""
    label_selector: _Text | None = None
    """Label selector."""
    annotation_selector: _Text | None = None
    """Annotation selector."""


class KustomizePatch(Model):
    """A strategic merge patch or a JSON patch."""

    patch: _Yaml
    """The patch, as YAML or JSON text."""
    target: PatchTarget | None = None


class KustomizeImage(Model):
    """Replaces parts of an image reference."""

    name: _Text
    """The image to replace, without a tag."""
    new_name: _Text | None = None
    """Its new name."""
    new_tag: _Text | None = None
    """Its new tag."""
    digest: _Text | None = None
    """Its new digest."""


class KustomizeReplicas(Model):
    """Sets the replicas of a workload."""

    name: _Word
    """Name of the workload."""
    count: Annotated[int, Field(ge=0, le=2**31 - 1)]
    """Number of replicas."""


class KustomizeOptions(Model):
    """Builds `spec.path`, or the output of `helm`, with `kustomize build`. The fields edit its kustomization."""

    namespace: DnsLabel | None = None
    """Namespace of all namespaced objects. Unlike `spec.targetNamespace`, it replaces the one that they have."""
    name_prefix: _Word | None = None
    """Prefix for all names."""
    name_suffix: _Word | None = None
    """Suffix for all names."""
    components: Annotated[tuple[_Text, ...], Field(max_length=64)] = ()
    """Components to add, relative to `spec.path`."""
    patches: Annotated[tuple[KustomizePatch, ...], Field(max_length=128)] = ()
    """Patches to add."""
    images: Annotated[tuple[KustomizeImage, ...], Field(max_length=128)] = ()
    """Images to replace."""
    replicas: Annotated[tuple[KustomizeReplicas, ...], Field(max_length=128)] = ()
    """Replica counts to set."""
    common_labels: _Strings = Field(default_factory=dict)
    """Labels for all objects, their Pod templates and their selectors."""
    common_annotations: _Strings = Field(default_factory=dict)
    """Annotations for all objects and their Pod templates."""


class Substitution(Model):
    """Replaces `${NAME}` in the rendered objects, with the syntax of Flux."""

    variables: _Strings = Field(default_factory=dict)
    """Values by name. They win over the files."""
    files: _Files = ()
    """Files with ConfigMaps whose `data` are variables, relative to the repository root. A later file wins."""
    undefined: Literal["Fail", "Empty"] = "Fail"
    """Whether a variable without a value or default fails the render (`Fail`) or is empty, as in Flux (`Empty`)."""


class ExcludedObjects(Model):
    """Selects rendered objects by the fields that are set."""

    group: GroupName = ""
    """API group. Empty for the core group."""
    kind: CustomKindName | None = None
    """Kind. If omitted, all kinds of the group."""
    namespace: DnsLabel | None = None
    """Namespace in the rendered object."""
    name: _Word | None = None
    """Name."""

    @rule(KIND_CASE_RULE, message=KIND_CASE_MESSAGE)
    def _has_a_possible_kind(self) -> bool:
        return self.kind is None or self.kind[0].isupper() or "." in self.group


class Render(Model):
    """How a Sync builds its objects from files: with Helm, Jsonnet and Kustomize, or with a plugin.

    Any field but an empty `helm` or `kustomize` must be declared in Git.
    """

    remote: RemoteDirectory | None = None
    helm: HelmOptions | None = None
    jsonnet: JsonnetOptions | None = None
    kustomize: KustomizeOptions | None = None
    plugin: PluginOptions | None = None
    substitute: Substitution | None = None
    labels: _Strings = Field(default_factory=dict)
    """Labels for the metadata of all objects."""
    annotations: _Strings = Field(default_factory=dict)
    """Annotations for the metadata of all objects."""
    ignore: Annotated[tuple[_Text, ...], Field(max_length=1000)] = ()
    """Files to leave out of a directory without a kustomization, as the lines of a `.gitops-ctlignore` in it."""
    exclude: Annotated[tuple[ExcludedObjects, ...], Field(max_length=256)] = ()
    """Rendered objects that are neither applied nor pruned."""
    charts: Annotated[tuple[PinnedChart, ...], Field(max_length=64)] = ()
    """Pins for the remote dependencies in `Chart.yaml` and for the `helmCharts` of kustomizations."""
    remotes: Annotated[tuple[PinnedRemote, ...], Field(max_length=64)] = ()
    """Pins for the URLs in kustomizations. A Git URL whose `ref` is a full commit ID needs none."""
    hooks: Literal["Hold", "Skip", "Run"] = "Hold"
    """Whether the install, upgrade and sync hooks of Helm and Argo CD are held, left out (`Skip`) or run."""
    random_values: Literal["Hold", "CreateOnce"] = "Hold"
    """Whether objects that a chart renders differently each time are held, or created once and never updated."""

    @rule(
        "(has(self.helm) || has(self.kustomize)) != has(self.plugin)",
        message="set helm, kustomize or both, or else only plugin",
    )
    def _has_a_program(self) -> bool:
        return (self.helm is not None or self.kustomize is not None) != (self.plugin is not None)

    @rule("!has(self.jsonnet) || has(self.kustomize)", message="jsonnet needs kustomize; set kustomize: {}")
    def _builds_its_jsonnet(self) -> bool:
        return self.jsonnet is None or self.kustomize is not None

    @property
    def reads_path(self) -> bool:
        """True if the render reads the Sync's `spec.path`; False if a remote chart or directory replaces it."""
        return self.remote is None and (self.helm is None or self.helm.chart is None)
