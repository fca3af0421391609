"""Render each Sync that a migration drafts, and complete its spec and findings from the objects in the output."""

import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Final

from gitops_ctl.api.gitops.kinds import parse_sync
from gitops_ctl.api.gitops.render import PinnedChart, PinnedRemote
from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_list, get_object, get_objects, get_str
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.document_set import DocumentSet, is_rendered_file, load_directory
from gitops_ctl.documents.files.ignore import parse_ignore
from gitops_ctl.documents.loader import Document
from gitops_ctl.documents.rules.foreign_tools import check_foreign
from gitops_ctl.documents.rules.hooks import ARGO_HOOK, HELM_HOOK, INSTALL_EVENTS, list_hook_events, parse_hook
from gitops_ctl.sync.desired.waves import ANNOTATION_WAVE
from gitops_ctl.sync.migrate.context import ClusterContext
from gitops_ctl.sync.migrate.files import PENDING_SUFFIX, format_generated
from gitops_ctl.sync.migrate.model import (
    APPLICATION,
    APPLICATION_SET,
    KUSTOMIZATION,
    PROJECT,
    RESOURCE_SET,
    FindingSeverity,
    SyncDraft,
    drop_empty,
    is_tool_kind,
    iterate_scalars,
)
from gitops_ctl.sync.migrate.pins import ChartPinner, list_needed_charts
from gitops_ctl.sync.migrate.source_object import SourceObject
from gitops_ctl.sync.render.errors import PinMissing
from gitops_ctl.sync.render.plugins import PluginMissing

PinFinder = Callable[[Sync], tuple[list[PinnedChart], list[PinnedRemote]]]

_WITHOUT_HOOKS: Final = (KUSTOMIZATION, RESOURCE_SET)
_FLUX: Final = "kustomize.toolkit.fluxcd.io"
_APPLY_MODES: Final = (
    (f"{_FLUX}/ssa", "ifnotpresent", "IfNotPresent"),
    (f"{_FLUX}/ssa", "ignore", "Ignore"),
    (f"{_FLUX}/reconcile", "disabled", "Ignore"),
)
_APPLICATION: Final = re.compile(rb"""\bkind["']?\s*[:=]\s*["']?Application(Set)?\b""")
_NAME_HASH: Final = re.compile(r"-[2456789bcdfghkmt]{10}$")
_WITHOUT_EFFECT: Final = re.compile(
    rf"{_FLUX}/force: enabled|helm.toolkit.fluxcd.io/driftDetection: disabled"
    r"|argocd.argoproj.io/sync-options: .*(Replace|Force)=true.*"
)


@dataclass(frozen=True, slots=True)
class Previewer:
    """Renders and completes the draft Syncs of one cluster. `directory` holds the Syncs that an earlier run wrote."""

    context: ClusterContext
    pinner: ChartPinner
    find_missing_pins: PinFinder
    directory: str

    def preview(self, source: SourceObject, draft: SyncDraft) -> DocumentSet | None:
        """Render a draft Sync, complete its spec with pins, hook settings and exclusions, and report its problems.

        Return the rendered documents, including those of Flux and Argo CD, or None if it cannot be rendered.
        """
        self._pin_charts(source, draft)
        output = None if source.is_blocked else self._render_with_hooks(source, draft)
        is_random = output is not None and any(item.code is ErrorCode.RENDER_UNSTABLE for item in output.problems)
        if is_random or get_list(draft.spec, "render", "charts") or "helm" in get_object(draft.spec, "render"):
            draft.get_section("render")["randomValues"] = "CreateOnce"
        if output is None and "render" in draft.spec and source.id.group_kind not in _WITHOUT_HOOKS:
            draft.get_section("render").setdefault("hooks", "Run")
        if output is not None:
            draft.objects = [item.tree for item in output.documents if not _is_left_to_tool(item)]
            _exclude_tool_objects(draft, output.documents)
            for problem in output.problems:
                _report_problem(source, output, problem)
            report_hooks(source, output)
            _convert_markers(source, draft)
            _report_renamed_secrets(source, output.documents)
        if source.id.group_kind == APPLICATION and (output is None or _has_waves(draft)):
            draft.spec["syncWaves"] = True
        self._report_unresolved(source, draft)
        return output

    def _read_earlier(self, draft: SyncDraft) -> JsonObject:
        read = self.context.checkout.read_mapping
        file = f"{self.directory}/{draft.name}.yaml"
        return get_object(read(file) or read(f"{file}{PENDING_SUFFIX}"), "spec", "render")

    def _pin_charts(self, source: SourceObject, draft: SyncDraft) -> None:
        earlier = self._read_earlier(draft)
        pins = [get_object(earlier, "helm", "chart"), *get_objects(earlier, "charts")]

        def pin(chart: JsonObject) -> JsonValue:
            name = get_str(chart, "name")
            version = get_str(chart, "version")
            try:
                pinned = self.pinner.pin(chart, earlier=pins)
            except GitopsError as error:
                text = (
                    f"the chart {name} {version} is not pinned ({error.message}): run migrate again where its repository "
                    f"is reachable, or after you put the version and digest into the {PENDING_SUFFIX} file"
                )
                source.report(FindingSeverity.BLOCKED, "", text)
                return chart
            if pinned["version"] != version:
                text = f"{name} {version} is pinned as {pinned['version']}; make sure that this version is running"
                source.report(FindingSeverity.TODO, "", text)
            return pinned

        if chart := get_object(draft.spec, "render", "helm", "chart"):
            draft.get_section("render", "helm")["chart"] = pin(chart)
        if "render" in draft.spec:
            charts = [pin(chart) for chart in list_needed_charts(self.context.locate(draft), draft)]
            draft.get_section("render").update(drop_empty({"charts": charts, "remotes": earlier.get("remotes")}))

    def _render_with_hooks(self, source: SourceObject, draft: SyncDraft) -> DocumentSet | None:
        """Render a draft, and set in its spec how its hooks are handled. Return None if it cannot be rendered.

        Hooks are turned on only if there are some, because one invalid object then holds all changes of the Sync.
        """
        is_flux = source.id.group_kind in _WITHOUT_HOOKS
        is_plain = "render" not in draft.spec
        if is_flux or is_plain:
            output = self._render(source, draft)
            if output is None or not may_have_hooks(output):
                return output
        if is_flux:
            apply_hooks_as_objects(draft)
            return self._render(source, draft)
        if is_plain:
            draft.spec["render"] = {"kustomize": {}, **drop_empty({"ignore": list(draft.ignored)})}
            draft.ignored = ()
        mode = draft.get_section("render").setdefault("hooks", "Run")
        output = self._render(source, draft)
        if mode == "Run" and output is not None and not may_have_hooks(output):
            del draft.get_section("render")["hooks"]
        return output

    def _render(self, source: SourceObject, draft: SyncDraft) -> DocumentSet | None:
        try:
            if draft.generated is not None:
                return self.context.render_files(dict([format_generated(draft, draft.generated)]), draft.spec)
            sync = self._parse(draft)
            if sync.spec.render is None:
                return self._load_plain(draft)
            if not self.pinner.remotes.is_offline:
                charts, remotes = self.find_missing_pins(sync)
                for name, pins in (("charts", charts), ("remotes", remotes)):
                    added = [*get_list(draft.spec, "render", name), *(pin.to_dict() for pin in pins)]
                    draft.get_section("render").update(drop_empty({name: added}))
            return self.context.render(self.context.checkout.root, self._parse(draft))
        except PluginMissing as error:
            _defer_to_plugin(self.context, source, draft, cause=error.message)
            return None
        except GitopsError as error:
            is_only_uncached = error.code is ErrorCode.REMOTE_UNAVAILABLE and self.pinner.remotes.is_offline
            # Without its output, a kustomization would lack the exclusions for the former tool's objects.
            severity = (
                FindingSeverity.TODO
                if is_only_uncached and "helm" in get_object(draft.spec, "render")
                else FindingSeverity.BLOCKED
            )
            hint = "run migrate again without --offline" if is_only_uncached or isinstance(error, PinMissing) else ""
            source.report(severity, "", f"it cannot be rendered: {error.message}{f'; {hint}' if hint else ''}")
            return None

    def _parse(self, draft: SyncDraft) -> Sync:
        return parse_sync(draft.build_document(namespace=self.context.options.namespace))

    def _load_plain(self, draft: SyncDraft) -> DocumentSet:
        """Load the documents under a draft's path without rendering, as if its planned ignore file existed."""
        path = get_str(draft.spec, "path")
        rules = parse_ignore("\n".join(draft.ignored).encode(), directory=path)
        loaded = load_directory(self.context.checkout.root, path=path)

        def is_read(file: str) -> bool:
            return not rules.is_ignored(file) and not file.startswith(f"{self.context.options.output}/")

        documents = tuple(item for item in loaded.documents if is_read(item.file))
        foreign = (item.to_diagnostic(problem) for item in documents for problem in check_foreign(item))
        problems = (item for item in loaded.problems if is_read(item.file))
        return replace(loaded, documents=documents, problems=(*problems, *foreign), hidden_ids=frozenset())

    def _report_unresolved(self, source: SourceObject, draft: SyncDraft) -> None:
        """Block a Sync that would apply a variable whose value is not readable in Git."""
        variables = get_object(draft.spec, "render", "substitute", "variables")
        own = {name for name, value in variables.items() if value == f"${{{name}}}"}
        rest = {**get_object(draft.spec, "render"), "substitute": [variables[name] for name in variables.keys() - own]}
        used = _find_variables([draft.spec.get("targetNamespace"), rest, draft.generated]) & self.context.unresolved
        if names := sorted(used | (_find_variables(draft.objects) & own)):
            text = f"the values of {', '.join(names)} are not readable in Git: pass each as --variable NAME=VALUE if it may be committed, or else refer to a Secret by name"
            source.report(FindingSeverity.BLOCKED, "", text)


def _defer_to_plugin(context: ClusterContext, source: SourceObject, draft: SyncDraft, *, cause: str) -> None:
    """Report that a missing render plugin's output was not checked, and make the draft exclude Argo CD's kinds.

    Any Applications in that output would get no Sync, and must not be applied.
    """
    files, directory = context.locate(draft)
    inside = (file for file in files.all_paths[1] if not directory or file.startswith(f"{directory}/"))
    has_applications = any(_APPLICATION.search(files.read(file)) for file in inside)
    text = (
        f"its objects were not checked{', and may include Applications' if has_applications else ''}, because {cause} "
        "here: run `gitops-ctl --render-plugins DIRECTORY migrate`"
    )
    source.report(FindingSeverity.BLOCKED if has_applications else FindingSeverity.TODO, "", text)
    kinds = (APPLICATION, APPLICATION_SET, PROJECT)
    draft.get_section("render")["exclude"] = [{"group": kind.group, "kind": kind.kind} for kind in kinds]


def _find_variables(value: JsonValue) -> set[str]:
    texts = (text for text in iterate_scalars(value) if isinstance(text, str) and "${" in text)
    return {name for text in texts for name in re.findall(r"\$\{(\w+)\}", text)}


def _is_left_to_tool(document: Document) -> bool:
    """Return True for an object that a Sync must not apply: one of the former tool's kinds, or a part of Flux.

    Applying Flux's own Deployments would start it again.
    """
    is_component = get_str(document.tree, "metadata", "labels", "app.kubernetes.io/part-of") == "flux"
    is_installed = get_str(document.tree, "metadata", "labels", "app.kubernetes.io/instance") == "flux-system"
    return is_tool_kind(document.id.group_kind) or (is_component and is_installed)


def _get_render(draft: SyncDraft) -> dict[str, JsonValue]:
    """Return a draft's `render` section for editing. If it has none, add one that uses Kustomize."""
    render = draft.get_section("render")
    render.update({} if render else {"kustomize": {}})
    return render


def _exclude_tool_objects(draft: SyncDraft, documents: Sequence[Document]) -> None:
    selectors: dict[tuple[str, str, str], None] = {}
    for item in (document.id for document in documents if _is_left_to_tool(document)):
        is_whole_group = "fluxcd" in item.group
        name = "" if is_tool_kind(item.group_kind) else item.name
        selectors[item.group, "" if is_whole_group else item.kind, name] = None
    if selectors:
        fields = ("group", "kind", "name")
        _get_render(draft)["exclude"] = [drop_empty(dict(zip(fields, key, strict=True))) for key in sorted(selectors)]


def _report_problem(source: SourceObject, output: DocumentSet, problem: Diagnostic) -> None:
    if problem.object is not None and is_tool_kind(problem.object.group_kind):
        source.report(FindingSeverity.BLOCKED, "", f"{problem.object} cannot be read: {problem.message}")
    elif problem.code is ErrorCode.RENDER_UNSTABLE:
        if not any(item.id == problem.object and parse_hook(item.tree) for item in output.documents):
            text = f"the chart renders {problem.object} differently each time, so it is created once and never updated"
            source.report(FindingSeverity.TODO, "", text)
    else:
        place = problem.object if problem.object and is_rendered_file(problem.file) else problem.place
        source.report(FindingSeverity.BLOCKED, "", f"{place}: {problem.message}: {problem.advice}")


def _report_renamed_secrets(source: SourceObject, documents: Sequence[Document]) -> None:
    """Report the encrypted Secrets that get another name hash.

    Flux hashes the plain values of a generated Secret, while a Sync's render sees only the ciphertext.
    """
    for item in (document.id for document in documents if document.encrypted):
        if _NAME_HASH.search(item.name):
            text = f"{item} gets another name hash, so the switch restarts its Pods; delete the old Secret afterwards"
            source.report(FindingSeverity.TODO, "", text)


def _list_markers(draft: SyncDraft) -> Iterator[tuple[JsonObject, str, str, str]]:
    for obj in draft.objects or ():
        for part in ("annotations", "labels"):
            yield from ((obj, part, name, str(value)) for name, value in get_object(obj, "metadata", part).items())


def _has_waves(draft: SyncDraft) -> bool:
    return any(name == ANNOTATION_WAVE for _, _, name, _ in _list_markers(draft))


def _convert_markers(source: SourceObject, draft: SyncDraft) -> None:
    """Turn Flux's per-object annotations and labels into apply modes of the draft, and report those without effect."""
    for obj, part, name, value in _list_markers(draft):
        mode = next((mode for key, word, mode in _APPLY_MODES if (name, value.lower()) == (key, word)), "")
        if mode and source.id.group_kind == KUSTOMIZATION:
            draft.set_apply_mode(mode, target={f"{part.removesuffix('s')}Selector": f"{name}={value}"})
        elif _WITHOUT_EFFECT.fullmatch(f"{name}: {value}"):
            what = f"{get_str(obj, 'kind')} {get_str(obj, 'metadata', 'name')}"
            source.report(FindingSeverity.DROPPED, "", f"{name}: {value} on {what} has no effect")


def installs_argo(context: ClusterContext, draft: SyncDraft) -> bool:
    """Return True if the Sync would apply Argo CD's controller, and so start it again."""
    if draft.objects is not None:
        component = ("metadata", "labels", "app.kubernetes.io/name")
        kinds = ("StatefulSet", "Deployment")
        return any(
            get_str(obj, *component) == "argocd-application-controller" and obj.get("kind") in kinds
            for obj in draft.objects
        )
    charts = [get_object(draft.spec, "render", "helm", "chart"), *get_objects(draft.spec, "render", "charts")]
    files, directory = context.locate(draft)
    kustomization = files.read(files.find_kustomization(directory))
    return any(chart.get("name") == "argo-cd" for chart in charts) or b"/argoproj/argo-cd/" in kustomization


def may_have_hooks(output: DocumentSet) -> bool:
    """Return True if the output has a hook, leaves one out, or has a document without a name, as hooks often are."""
    has_unnamed = any(problem.code is ErrorCode.GENERATE_NAME for problem in output.problems)
    has_hook = any(list_hook_events(item.tree) for item in output.documents)
    return has_hook or has_unnamed or bool(output.hidden_ids)


def apply_hooks_as_objects(draft: SyncDraft) -> None:
    """Make the Sync apply hooks as plain objects, as Flux does with the output of a kustomization."""
    for name in (HELM_HOOK, ARGO_HOOK):
        draft.set_apply_mode("Override", target={"annotationSelector": name})


def report_hooks(source: SourceObject, output: DocumentSet) -> None:
    """Add findings for the hooks that run once when the Sync takes over, and for those that it will not run."""
    hooks = {item.id.name: hook for item in output.documents if (hook := parse_hook(item.tree))}
    if due := sorted(name for name, hook in hooks.items() if hook.events - INSTALL_EVENTS):
        source.report(
            FindingSeverity.TODO, "", f"the switch counts as an upgrade, so these hooks run once: {', '.join(due)}"
        )
    # Argo CD cannot tell an install from an upgrade, and runs the hooks of both at every sync.
    once = sorted(name for name, hook in hooks.items() if hook.events <= INSTALL_EVENTS)
    if once and source.id.group_kind == APPLICATION:
        text = f"these install hooks ran at every sync, and now stop: add an upgrade event to keep {', '.join(once)}"
        source.report(FindingSeverity.TODO, "", text)
    for warning in output.warnings:
        if warning.code in (ErrorCode.NOT_RESOLVED, ErrorCode.ANNOTATION_INVALID):
            source.report(FindingSeverity.DROPPED, "", f"{warning.object}: {warning.message}")
