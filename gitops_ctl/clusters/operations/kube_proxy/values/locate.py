"""Find where Cilium's Helm values must change in Git for a kube-proxy migration, and compute the edits.

The search is offline and sees only the files it is given. It never guesses: if several locations could be meant, or the
text is generated, it raises an error that lists the values to set manually.
"""

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Final

from gitops_ctl.clusters.operations.kube_proxy.cilium_features import (
    describe_blocking,
    find_in_values,
    list_start_failures,
)
from gitops_ctl.clusters.operations.kube_proxy.values.argocd import find_argo
from gitops_ctl.clusters.operations.kube_proxy.values.edits import (
    KEY,
    OLDEST_CHART,
    DesiredValues,
    LayerStack,
    chart_version,
    compute_changes,
)
from gitops_ctl.clusters.operations.kube_proxy.values.files import RepositoryFiles, RepositoryOrigin
from gitops_ctl.clusters.operations.kube_proxy.values.flux import find_flux
from gitops_ctl.clusters.operations.kube_proxy.values.generators import describe_generators
from gitops_ctl.clusters.operations.kube_proxy.values.helm import (
    build_umbrella_deployment,
    find_kustomize,
    find_umbrellas,
)
from gitops_ctl.clusters.operations.kube_proxy.values.layers import file_layer
from gitops_ctl.clusters.operations.kube_proxy.values.mentions import find_helmfile, find_mentions, find_plain
from gitops_ctl.clusters.operations.kube_proxy.values.model import (
    CiliumDeployment,
    ValuesLayer,
    ValuesLocation,
    ValuesLocator,
    ValuesRefused,
    ValuesSearch,
)
from gitops_ctl.clusters.operations.kube_proxy.values.needs import find_needs
from gitops_ctl.clusters.operations.kube_proxy.values.sharing import find_consumers
from gitops_ctl.clusters.operations.kube_proxy.values.talos import find_talos
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.json_value import JsonObject, JsonScalar, JsonValue, get_object
from gitops_ctl.documents.edit.editor import SpliceRefused, YamlEdit, is_equivalent, splice_with_notes

_CILIUM_KEYS: Final = frozenset(
    {KEY, "k8sServiceHost", "k8sServicePort", "rollOutCiliumPods", "ipam", "hubble", "routingMode", "l2announcements"}
)
"""Keys that identify a file as Cilium values."""

_IGNORE_HINT: Final = (
    "to proceed anyway, name each with --ignore-feature, or during a migration in spec.cni.ignoredFeatures"
)

__all__ = [
    "DesiredValues",
    "RepositoryOrigin",
    "ValuesLocation",
    "ValuesLocator",
    "ValuesPlan",
    "ValuesRefused",
    "choose_deployment",
    "plan_values",
]


@dataclass(frozen=True, slots=True)
class ValuesPlan:
    """The edits to Cilium's Helm values that a kube-proxy migration needs, with explanations for the reviewer.

    Attributes:
        shape: the layout of the values, `A` to `J`; see docs/howto/cilium.md.
        location: where the effective value is, or will be, set.
        edits: files and their edits, in order; empty if the values are already set.
        rationale: which location takes precedence, and over which others.
        manual_steps: the values and their location, as instructions.
        warnings: what the reviewer should know before merging.
        findings: those of the warnings that say what would break, and which generators would undo the migration.
    """

    shape: str
    location: ValuesLocation | None
    edits: tuple[tuple[str, YamlEdit], ...]
    rationale: str
    manual_steps: str
    warnings: tuple[str, ...] = ()
    findings: tuple[str, ...] = ()


def plan_values(
    files: Mapping[str, bytes],
    *,
    locator: ValuesLocator | None,
    desired: DesiredValues,
    origin: RepositoryOrigin | None = None,
) -> ValuesPlan:
    """Find Cilium's Helm values in a repository's files, and compute the edits that give them the `desired` state.

    Args:
        files: contents by path relative to the repository root, without symlinks.
        locator: the user's hints about where the values are; None to search everywhere.
        origin: where the files come from; None when offline.

    Raises:
        ValuesRefused: there is no single location that can be edited, the chart is too old, or the new mode would break
            a feature and no edit prevents that.
    """
    return _Planner(RepositoryFiles(files, origin), locator or ValuesLocator(), desired).plan()


def choose_deployment(repository: RepositoryFiles, locator: ValuesLocator) -> CiliumDeployment:
    """Return the deployment of Cilium whose values `plan_values` would edit, or raise ValuesRefused."""
    return _Planner(repository, locator, DesiredValues("replaced")).choose()


def search(repository: RepositoryFiles) -> ValuesSearch:
    """Return everything in the repository that deploys Cilium or sets its values."""
    umbrellas = find_umbrellas(repository)
    result = ValuesSearch()
    result.deployments += find_flux(repository, umbrellas) + find_argo(repository, umbrellas)
    result.deployments += find_kustomize(repository)
    used = {layer.file for deployment in result.deployments for layer in deployment.layers}
    for umbrella in umbrellas.values():
        wrapped = build_umbrella_deployment(repository, umbrella)
        if not any(file == wrapped.layers[0].file or file.startswith(f"{umbrella.directory}/") for file in used):
            result.deployments.append(wrapped)
    manifests, traces = find_talos(repository)
    result.fallbacks += [*find_helmfile(repository), *manifests]
    used |= {layer.file for deployment in result.deployments for layer in deployment.layers}
    used |= {layer.file for deployment in result.fallbacks for layer in deployment.layers}
    result.fallbacks += [plain for plain in find_plain(repository) if plain.file not in used]
    result.mentions += [*traces, *find_mentions(repository)]
    return result


def _look_up_patched(layers: LayerStack, patch: JsonObject, name: str) -> JsonValue:
    return patch[name] if name in patch else layers.lookup(name)


class _Planner:
    """Searches a repository for Cilium's Helm values, chooses one deployment, and computes the edits to it."""

    def __init__(self, repository: RepositoryFiles, locator: ValuesLocator, desired: DesiredValues) -> None:
        self._repository = repository
        self._locator = locator
        self._desired = desired
        self._search = search(repository)
        self._has_host = False
        self._findings = describe_generators(repository, target=desired.target)

    def plan(self) -> ValuesPlan:
        try:
            return self._plan_deployment(self._require_deployment())
        except ValuesRefused as error:
            error.findings = tuple(self._findings)
            raise

    def _require_deployment(self) -> CiliumDeployment:
        try:
            return self.choose()
        except ValuesRefused:
            # Whoever edits the values by hand must know what else they need.
            unknown = LayerStack(self._repository, CiliumDeployment("values file", "", "", 0))
            needs = find_needs(self._repository, unknown, self._desired)
            self._findings[:0] = [*(found.describe() for found in needs.blocking), *needs.notes]
            raise

    def _add_needs(self, deployment: CiliumDeployment, layers: LayerStack) -> None:
        """Add the values that keep the replacement from breaking something. Raise ValuesRefused if there are none."""
        needs = find_needs(self._repository, layers, self._desired, version=deployment.version)
        self._desired = replace(self._desired, further=needs.values)
        self._findings[:0] = needs.notes
        if needs.blocking:
            message = "; ".join(found.describe() for found in needs.blocking)
            hint = f"change that in an earlier commit; {_IGNORE_HINT}"
            raise ValuesRefused("ReplacementBreaksFeature", message, manual_steps=hint, subject=deployment.file)

    def _plan_deployment(self, deployment: CiliumDeployment) -> ValuesPlan:
        layers = LayerStack(self._repository, deployment)
        self._has_host = layers.has_host
        features = self._check_features(deployment, layers)
        self._add_needs(deployment, layers)
        if deployment.refusal[0]:
            raise self._error(*deployment.refusal, subject=deployment.file, extra=deployment.warnings)
        self._require_new_chart(deployment)
        override = layers.find_agent_override()
        if override and not is_equivalent(override[1], self._desired.values[KEY]):
            message = f"{override[0]} of {deployment.title} overrides {KEY}; remove kube-proxy-replacement from it"
            raise self._error("SetFlag", message, subject=deployment.file)

        target, rationale = self._choose_layer(deployment, layers)
        changes, kept = compute_changes(layers, self._desired, target)
        edits = [(layer.file, edit) for layer, values in changes.items() for edit in self._edits(layers, layer, values)]
        for file in self._locator.also_sets:
            same, copy_notes = self._edit_copy(file)
            edits += same
            kept += copy_notes

        notes = self._verify_edits(edits)
        notes += [layer.note for layer in (target, *changes) if layer.note]
        shared = [note for layer in changes for note in self._describe_sharing(layer)]
        warnings = [
            *shared,
            *self._findings,
            *features,
            *deployment.warnings,
            *self._warnings(deployment, layers, target, changes),
            *kept,
            *notes,
        ]
        places = " and ".join(layer.description for layer in (target, target.kept_equal) if layer)
        manual_steps = f"{self._desired.describe(has_host=self._has_host)}, in {places}"
        location = ValuesLocation(target.file, target.document, target.pointer, target.inner, target.shape)
        return ValuesPlan(
            target.shape,
            location,
            tuple(edits),
            rationale,
            manual_steps,
            tuple(dict.fromkeys(warnings)),
            tuple(self._findings),
        )

    def choose(self) -> CiliumDeployment:
        """Return the one deployment that the locator means, or raise ValuesRefused."""
        direct = self._explicit_file()
        if direct is not None:
            return direct
        for group in (self._search.deployments, self._search.fallbacks):
            matching = [item for item in group if self._matches_locator(item)]
            if len(matching) == 1:
                return matching[0]
            if matching:
                titles = sorted(item.title for item in matching)
                message = "the Cilium chart is deployed in more than one place; specify which one to change"
                hint = (
                    "pass its file, as in `gitops-ctl cni values FILE`, or name it in spec.cni.values; "
                    f"that checks whether it is safe to {self._desired.describe()}"
                )
                raise ValuesRefused("SeveralCandidates", message, manual_steps=hint, candidates=titles)
        named = self._named_file()
        if named is not None:
            return named
        traces = [trace for trace in self._search.mentions if trace.reason and self._locator.covers(trace.file)]
        if traces:
            texts = [trace.message for trace in traces]
            raise self._error(traces[0].reason, texts[0], subject=traces[0].file, candidates=texts[1:])
        raise self._error("NoCandidate", "nothing here deploys the Cilium chart or sets its values")

    def _explicit_file(self) -> CiliumDeployment | None:
        """Return the file that the user's locator names as a deployment, or None.

        The file must exist, and the locator must have a key prefix or a shape that stands for a values file.
        """
        locator = self._locator
        if locator.path not in self._repository or not (
            locator.key_prefix or locator.shape in ("A", "C", "G", "H", "I")
        ):
            return None
        shape = locator.shape if locator.shape != "auto" else "I"
        layer = file_layer(self._repository, locator.path, shape=shape, description=locator.path)
        prefix = "".join(f"/{step}" for step in locator.key_prefix.split(".") if step)
        layer = replace(layer, document=locator.document or 0, pointer=prefix)
        return CiliumDeployment("values file", "", locator.path, layer.document, (layer,))

    def _named_file(self) -> CiliumDeployment | None:
        """Return the file that the user's locator names as a deployment if it looks like Cilium values; else None.

        The values may be at the top level or under `cilium`.
        """
        file = self._locator.path
        documents = self._repository.documents(file) if file in self._repository else ()
        if not documents or documents[0].kind:
            return None
        for prefix, obj in (("", documents[0].obj), ("cilium", get_object(documents[0].obj, "cilium"))):
            if _CILIUM_KEYS & obj.keys():
                layer = file_layer(
                    self._repository, file, shape="I" if prefix else "A", description=file, prefix=prefix
                )
                return CiliumDeployment("values file", "", file, 0, (layer,))
        return None

    def _matches_locator(self, deployment: CiliumDeployment) -> bool:
        locator = self._locator
        named = (
            (locator.kind, deployment.kind),
            (locator.name, deployment.name),
            (locator.namespace, deployment.namespace),
        )
        if any(desired and desired != actual for desired, actual in named):
            return False
        if locator.document is not None and locator.document != deployment.document:
            return False
        if locator.shape != "auto" and locator.shape not in {layer.shape for layer in deployment.layers}:
            return False
        return locator.covers(deployment.file) or any(
            locator.covers(layer.file) for layer in deployment.layers if layer.file
        )

    def _require_new_chart(self, deployment: CiliumDeployment) -> None:
        version = chart_version(deployment.version, self._desired.chart_version)
        if version is not None and version < OLDEST_CHART:
            written = deployment.version or self._desired.chart_version
            message = f"the chart version is {written}, and charts before 1.14 do not accept true and false"
            manual_steps = self._desired.describe(old_chart=True, has_host=self._has_host)
            raise ValuesRefused("ChartTooOld", message, manual_steps=manual_steps, subject=deployment.file)

    def _check_features(self, deployment: CiliumDeployment, layers: LayerStack) -> list[str]:
        """Raise ValuesRefused if a return to kube-proxy would break a Cilium feature that the values turn on.

        Ignored features do not block, and none does if the replacement is already off in Git. Returns warnings about
        those, and about layers that cannot be read.
        """
        if self._desired.target != "enabled":
            return []
        version = chart_version(deployment.version, self._desired.chart_version)
        # Each patch may belong to another cluster, so none of them cancels the base or another patch.
        lookups: list[Callable[[str], JsonValue]] = [
            layers.lookup,
            *(partial(_look_up_patched, layers, patch) for patch in deployment.patched),
        ]
        features = dict.fromkeys(name for lookup in lookups for name in find_in_values(lookup, version=version))
        is_off = is_equivalent(layers.lookup(layers.mode_key) or False, False)
        blocking = describe_blocking(features, ignored=self._desired.ignored_features)
        self._findings[:0] = list_start_failures(features)
        if blocking and not is_off:
            hint = "turn them off in an earlier commit"
            if not list_start_failures(features.keys() - self._desired.ignored_features):
                hint += f"; {_IGNORE_HINT}"
            raise ValuesRefused("FeatureNeedsReplacement", blocking, manual_steps=hint, subject=deployment.file)
        notes = [f"{text}; it may turn on features that need the replacement" for _, text in layers.unreadable.values()]
        return [describe_blocking(features, ignored=()), *notes] if features else notes

    def _describe_sharing(self, layer: ValuesLayer) -> list[str]:
        location = (layer.file, layer.document, layer.pointer)
        users = [
            deployment
            for deployment in self._search.deployments or self._search.fallbacks
            if any((other.file, other.document, other.pointer) == location for other in deployment.layers)
        ]
        consumers = find_consumers(self._repository, users)
        if not consumers:
            return []
        return [
            (
                f"{layer.file} is shared, and this change affects all of: {format_list(consumers)}; give the cluster "
                "separate values unless all of them migrate together"
            )
        ]

    def _choose_layer(self, deployment: CiliumDeployment, layers: LayerStack) -> tuple[ValuesLayer, str]:
        setters = layers.setters(KEY)
        target = setters[0].layer if setters else layers.preferred()
        if target is None:
            message = (
                f"{deployment.title} has no editable values: "
                f"{'; '.join(text for _, text in layers.unreadable.values())}"
            )
            raise self._error("NoPlace", message, subject=deployment.file)
        reason, sentence = layers.get_blocker(target)
        if reason:
            raise self._error(reason, sentence, subject=target.file or deployment.file)
        if not setters:
            return (
                target,
                f"{KEY} is not set anywhere; {target.description} is the most specific location of {deployment.title}",
            )
        others = [other.layer.description for other in setters[1:]]
        won = f" and overrides {', '.join(others)}" if others else ""
        return target, f"{target.description} sets {KEY}{won}"

    def _edits(self, layers: LayerStack, layer: ValuesLayer, values: Mapping[str, JsonScalar]) -> list[YamlEdit]:
        reason, message = layers.get_blocker(layer)
        if reason:
            raise self._error(reason, message, subject=layer.file)
        return layers.edits(layer, values)

    def _edit_copy(self, file: str) -> tuple[list[tuple[str, YamlEdit]], list[str]]:
        """Return the edits and notes that set the desired Helm values in `file`, one of the locator's `also_sets`.

        Raises ValuesRefused if the file cannot be edited.
        """
        layer = file_layer(self._repository, file, shape="A", description=file)
        if layer.blocked_reason:
            raise self._error(layer.blocked_reason, layer.blocked_message, subject=file)
        layers = LayerStack(self._repository, CiliumDeployment("values file", "", file, 0, (layer,)))
        changes, notes = compute_changes(layers, self._desired, layer)
        return [(file, edit) for item, values in changes.items() for edit in layers.edits(item, values)], notes

    def _verify_edits(self, edits: Sequence[tuple[str, YamlEdit]]) -> list[str]:
        """Apply the edits to copies of the files, and return their notes. Raises ValuesRefused if one fails."""
        notes: list[str] = []
        for file in dict.fromkeys(file for file, _ in edits):
            own = [edit for name, edit in edits if name == file]
            try:
                done = splice_with_notes(self._repository.data(file), own)
            except SpliceRefused as error:
                raise self._error(error.reason, f"{file}, {error.message}", subject=file) from None
            notes += [f"{file}, {note}" for note in done.notes]
        return notes

    def _warnings(
        self, deployment: CiliumDeployment, layers: LayerStack, target: ValuesLayer, changed: Collection[ValuesLayer]
    ) -> list[str]:
        warnings = []
        if chart_version(deployment.version, self._desired.chart_version) is None:
            warnings.append("the chart version is unknown; charts before 1.14 do not accept true and false")
        warnings += [f"{text}; if it sets {KEY}, it takes precedence" for text in layers.hidden_above(target)]
        warnings += [
            f"{self._format_position(other.layer)} is overridden and left unchanged"
            for other in layers.setters(KEY)[1:]
            if other.layer not in changed or other.layer != target.kept_equal
        ]
        own_files = {layer.file for layer in deployment.layers} | set(self._locator.also_sets)
        for other in [*self._search.deployments, *self._search.fallbacks]:
            if other is deployment:
                continue
            note = f"belongs to {other.title}" if other in self._search.deployments else "should be kept equal"
            for setting in LayerStack(self._repository, other).setters(KEY):
                if setting.layer.file not in own_files:
                    warnings.append(f"{self._format_position(setting.layer)} sets {KEY} too and {note}")
        warnings += [trace.message for trace in self._search.mentions if trace.file not in own_files]
        return warnings

    def _format_position(self, layer: ValuesLayer) -> str:
        if layer.form == "single" and layer.blocked_reason:
            return layer.description
        inner = layer.inner
        pointer = layer.pointer if inner or layer.form != "mapping" else f"{layer.pointer}/{KEY}"
        if inner:
            inner = (*inner[:-1], replace(inner[-1], pointer=f"{inner[-1].pointer}/{KEY}"))
        line = self._repository.line(layer.file, layer.document, pointer, inner)
        return f"{layer.file}:{line}" if line else layer.file

    def _error(
        self, reason: str, message: str, *, subject: str = "", candidates: Sequence[str] = (), extra: Sequence[str] = ()
    ) -> ValuesRefused:
        manual_steps = f"{self._desired.describe(has_host=self._has_host)}, in the Helm values of Cilium"
        message = "; ".join((message, *extra))
        return ValuesRefused(reason, message, manual_steps=manual_steps, subject=subject, candidates=candidates)
