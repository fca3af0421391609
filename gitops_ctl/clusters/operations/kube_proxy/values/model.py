"""Types used by the search for Cilium values."""

from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from typing import Final, Literal

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError
from gitops_ctl.core.json_fields import (
    get_strings,
)
from gitops_ctl.core.json_value import JsonObject, get_int, get_object, get_str
from gitops_ctl.documents.edit.editor import EmbeddedLocation

UNKNOWN_VALUE: Final = "${unknown}"
"""A value that is set, but that Git does not show. It counts like a variable that is substituted later."""


@dataclass(frozen=True, slots=True)
class ValuesLocator:
    """The user's hints about where the values are. Anything omitted is searched for.

    Attributes:
        path: a file or directory; empty for the whole repository.
        shape: the letter of the layout, or `auto`.
        kind, name, namespace: identify the object that deploys Cilium.
        document: the zero-based index of the document in the file.
        key_prefix: the dotted keys above the values.
        also_sets: other files that contain the same values and are changed too.
    """

    path: str = ""
    shape: str = "auto"
    kind: str = ""
    name: str = ""
    namespace: str = ""
    document: int | None = None
    key_prefix: str = ""
    also_sets: tuple[str, ...] = ()

    @classmethod
    def from_json(cls, obj: JsonObject) -> ValuesLocator:
        """Parse `spec.cni.values` of a TalosCluster."""
        named = get_object(obj, "object")
        return cls(
            path=get_str(obj, "path").strip("/"),
            shape=get_str(obj, "shape", default="auto"),
            kind=get_str(named, "kind"),
            name=get_str(named, "name"),
            namespace=get_str(named, "namespace"),
            document=get_int(obj, "documentIndex") if "documentIndex" in obj else None,
            key_prefix=get_str(obj, "keyPrefix"),
            also_sets=get_strings(obj, "alsoSets"),
        )

    def covers(self, file: str) -> bool:
        """Return True if the file is within the path to search."""
        return not self.path or file == self.path or file.startswith(f"{self.path}/")


@dataclass(frozen=True, slots=True)
class ValuesLocation:
    """The place in a YAML file where Cilium's effective `kubeProxyReplacement` is, or will be, set.

    `inner` leads further into YAML that is embedded in a string. `shape` is the letter of the layout.
    """

    file: str
    document: int
    pointer: str
    inner: tuple[EmbeddedLocation, ...]
    shape: str


@dataclass(frozen=True, slots=True)
class ValuesLayer:
    """One of the sources from which a deployment takes its values.

    Attributes:
        pointer, inner: locate the mapping of values, the list of parameters, or the single value.
        form: a mapping, a list of items with `name` and `value`, or a single value as text.
        names: the prefix of the names in such a list, or the dotted name of the single value.
        description: the location in words.
        blocked_reason: why the layer cannot be read or edited here, as a CamelCase reason; empty if it can.
        blocked_message: the same as a sentence.
        preferred: whether keys that no layer sets may be added here.
        note: what the reviewer should know if this layer is edited.
        kept_equal: a lower layer that some releases of the tool prefer. If it sets a key too, both are edited.
    """

    shape: str
    file: str
    description: str
    document: int = 0
    pointer: str = ""
    inner: tuple[EmbeddedLocation, ...] = ()
    form: Literal["mapping", "list", "single"] = "mapping"
    names: str = ""
    blocked_reason: str = ""
    blocked_message: str = ""
    preferred: bool = True
    note: str = ""
    kept_equal: ValuesLayer | None = None

    def block(self, reason: str, message: str) -> ValuesLayer:
        """Return the layer marked as one that cannot be read or edited here."""
        return replace(self, blocked_reason=reason, blocked_message=message)


@dataclass(frozen=True, slots=True)
class CiliumDeployment:
    """Something in Git that deploys the Cilium chart, such as a HelmRelease or an Argo CD Application.

    Attributes:
        layers: the sources of its Helm values, highest precedence first.
        version: the chart version as written; empty if unspecified.
        refusal: the reason and message if its values cannot be changed in one place.
        warnings: what the reviewer should know.
        patched: for each patch on it, the values that the patch sets, by dotted name.
    """

    kind: str
    name: str
    file: str
    document: int
    layers: tuple[ValuesLayer, ...] = ()
    namespace: str = ""
    version: str = ""
    refusal: tuple[str, str] = ("", "")
    warnings: tuple[str, ...] = ()
    patched: tuple[JsonObject, ...] = ()

    @property
    def title(self) -> str:
        return f"{self.kind} {self.name} in {self.file}" if self.name else f"{self.kind} {self.file}"


@dataclass(frozen=True, slots=True)
class ValuesMention:
    """A mention of Cilium values that cannot be edited here.

    Attributes:
        reason: the error reason if nothing editable is found; empty if the mention is only informational.
        message: what was found, where, and what to do.
    """

    file: str
    message: str
    reason: str = ""


@dataclass(slots=True)
class ValuesSearch:
    """Everything that a search of a repository found that deploys Cilium or sets its Helm values.

    Attributes:
        deployments: deployments by Flux, Argo CD, kustomize or an umbrella chart.
        fallbacks: plain values files, Helmfile releases and Talos manifests; used if no deployment matches.
        mentions: places that cannot be edited automatically.
    """

    deployments: list[CiliumDeployment] = field(default_factory=list)
    fallbacks: list[CiliumDeployment] = field(default_factory=list)
    mentions: list[ValuesMention] = field(default_factory=list)


class ValuesRefused(BlockedError):
    """The values cannot be changed by an edit in Git.

    Attributes:
        manual_steps: which values to set, and where, as far as that is known.
        candidates: the locations that were found.
        findings: what the change would break, and the generators that would undo the migration.
    """

    code = ErrorCode.VALUES_REFUSED

    def __init__(
        self, reason: str, message: str, *, manual_steps: str, subject: str = "", candidates: Sequence[str] = ()
    ) -> None:
        super().__init__(message, subject=subject, hint=manual_steps)
        self._reason = reason
        self.manual_steps = manual_steps
        self.candidates = tuple(candidates)
        self.findings: tuple[str, ...] = ()

    @property
    def reason(self) -> str:
        """The CamelCase reason for conditions and Events."""
        return self._reason
