"""Render one Sync from a tree: collect the inputs, run the programs unless the output is cached, and parse it."""

import base64
import re
import tempfile
from collections.abc import Callable, Iterator, Mapping
from contextlib import AbstractContextManager, ExitStack, nullcontext
from dataclasses import dataclass, field, replace
from functools import cache, partial
from pathlib import Path
from threading import Lock
from typing import Final

from gitops_ctl.api.gitops.render import PinnedChart, PinnedRemote, Render, Substitution
from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.core.canonical import digest
from gitops_ctl.core.clock import Clock, SystemClock
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.json_value import get_object
from gitops_ctl.documents.document_set import DocumentSet, get_rendered_file
from gitops_ctl.documents.files.selection import TreeFile, is_document_name
from gitops_ctl.documents.loader import Loaded, LoadLimits, load
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.documents.rules.hooks import HELM_HOOK
from gitops_ctl.documents.shape import is_encrypted
from gitops_ctl.documents.sops.encrypted_file import EncryptedFile, parse_encrypted_file
from gitops_ctl.sync.render import kustomize
from gitops_ctl.sync.render.errors import build_render_error
from gitops_ctl.sync.render.helm import (
    ChartCollector,
    HelmTemplateRun,
    list_upgrade_aware_templates,
    may_be_random,
    require_version,
)
from gitops_ctl.sync.render.hooks import name_hooks
from gitops_ctl.sync.render.jsonnet import JsonnetRun
from gitops_ctl.sync.render.objects import build_document_set, mark_encrypted
from gitops_ctl.sync.render.pins import PinResolver
from gitops_ctl.sync.render.plugins import LIMITS_HINT, Plugin, PluginRun, add_plugin, find_plugin
from gitops_ctl.sync.render.programs import KUSTOMIZE, Programs
from gitops_ctl.sync.render.remotes import RemoteStore
from gitops_ctl.sync.render.substitute import Substituter
from gitops_ctl.sync.render.trees import FileTree
from gitops_ctl.sync.render.upgrade_hooks import RenderOutput, combine_renders, keep_install
from gitops_ctl.sync.render.workspace import REPOSITORY, Mount, Workspace, write_file

FAILURE_TTL_S: Final = 600.0
"""How long a failure is cached. A program may have run out of time only because the machine was busy."""


@dataclass(frozen=True, slots=True)
class RenderInputs:
    """The paths in the repository that a render depends on. See `Mount`."""

    files: frozenset[str]
    directories: frozenset[str]
    scanned: frozenset[str]
    lists: frozenset[str]


@dataclass(frozen=True, slots=True)
class Rendered:
    """The documents that a render produced, and the repository paths that they depend on."""

    documents: DocumentSet
    inputs: RenderInputs


@dataclass(slots=True)
class _Job:
    """The collected inputs of one render, and the Helm, Jsonnet or plugin runs to make on them.

    `directory` is the workspace directory that Kustomize builds, if it runs.
    """

    workspace: Workspace
    runs: list[HelmTemplateRun | JsonnetRun] = field(default_factory=list)
    archives: Mapping[str, PinnedChart] = field(default_factory=dict)
    directory: str = ""
    variables: Mapping[str, str] = field(default_factory=dict)
    plugin: PluginRun | None = None

    @property
    def inputs(self) -> RenderInputs:
        mount = self.workspace.repository
        return RenderInputs(*map(frozenset, (mount.files, mount.directories, mount.scanned, mount.lists)))

    def as_upgrade(self) -> _Job:
        """Return the same job, in which Helm renders an upgrade."""
        runs = [
            replace(run, flags=(*run.flags, "--is-upgrade")) if isinstance(run, HelmTemplateRun) else run
            for run in self.runs
        ]
        return replace(self, runs=runs)

    def compute_key(self, sync: Sync) -> str:
        settings = sync.spec.render.to_dict() if sync.spec.render is not None else None
        runs = dict(self.plugin.environment) if self.plugin else [list(run.arguments) for run in self.runs]
        return digest([self.workspace.compute_digest(), settings, sync.spec.path, runs, sync.spec.decryption is None])


@dataclass(frozen=True, slots=True)
class _CacheEntry:
    key: str
    result: DocumentSet | Refused
    at_s: float


class SyncRenderer:
    """Renders Syncs, and keeps the latest output of each. Thread-safe.

    Args:
        programs: runs Helm and Kustomize.
        documents: the cache of parsed input files.
        clock: expires cached failures.
        admit: entered while the programs of one render run.
        find_plugin: returns an installed plugin by name, or raises a GitopsError.
    """

    def __init__(
        self,
        programs: Programs,
        *,
        documents: DocumentCache | None = None,
        clock: Clock | None = None,
        admit: Callable[[], AbstractContextManager[None]] = nullcontext,
        find_plugin: Callable[[str], Plugin] = find_plugin,
    ) -> None:
        self._programs = programs
        self._admit = admit
        self._find_plugin = find_plugin
        self._documents = documents or DocumentCache()
        self._clock = clock or SystemClock()
        self._lock = Lock()
        self._cache: dict[tuple[str, str, str], _CacheEntry] = {}
        self.renders = 0
        """The number of cache misses."""

    def render(self, sync: Sync, tree: FileTree, *, remotes: RemoteStore, slot: str = "") -> Rendered:
        """Render a Sync that has `spec.render` from `tree`, unless the output for the same inputs is cached.

        `slot` names a separate cache entry of the Sync, so that rendering another commit does not evict the current
        one.

        Raises:
            GitopsError: RENDER_FAILED or REMOTE_UNAVAILABLE, or the tree cannot be read.
        """
        assert sync.spec.render is not None
        try:
            with ExitStack() as stores:
                job = self._collect(sync, tree, PinResolver(sync.spec.render, remotes, stores))
                documents = self._get_or_run(sync, job, slot=slot)
        except OSError as error:
            raise build_render_error(f"the render cannot be run: {error.strerror}") from error
        return Rendered(documents, job.inputs)

    def collect_inputs(self, sync: Sync, tree: FileTree, *, remotes: RemoteStore) -> tuple[str, RenderInputs]:
        """Return the cache key and the inputs of a render, without running it."""
        assert sync.spec.render is not None
        with ExitStack() as stores:
            job = self._collect(sync, tree, PinResolver(sync.spec.render, remotes, stores))
            return job.compute_key(sync), job.inputs

    def forget(self, sync: NamespacedName) -> None:
        """Drop the outputs of a deleted Sync."""
        with self._lock:
            self._cache = {
                name: entry for name, entry in self._cache.items() if name[:2] != (sync.namespace, sync.name)
            }

    def find_missing_pins(
        self, sync: Sync, tree: FileTree, *, remotes: RemoteStore
    ) -> tuple[list[PinnedChart], list[PinnedRemote]]:
        """Look up the present digest or commit of each remote input that a Sync does not pin."""
        assert sync.spec.render is not None
        with ExitStack() as stores:
            pins = PinResolver(sync.spec.render, remotes, stores, completes=True)
            self._collect(sync, tree, pins)
        return pins.added_charts, pins.added_remotes

    def _collect(self, sync: Sync, tree: FileTree, pins: PinResolver) -> _Job:
        settings = pins.settings
        job = _Job(Workspace(Mount(REPOSITORY, tree)))
        source = pins.mount_source(job.workspace, sync.spec.path)
        charts = ChartCollector(job.workspace, pins)
        if settings.plugin is not None:
            job.plugin = add_plugin(job.workspace, sync, settings.plugin, source=source)
        if settings.helm is not None:
            output = source[0].locate(kustomize.HELM_OUTPUT) if settings.kustomize is not None else ""
            namespace = sync.spec.target_namespace or "default"
            release = sync.metadata.name
            job.runs += [
                charts.add_release(settings.helm, source=source, release=release, namespace=namespace, output=output)
            ]
        if settings.kustomize is not None:
            collector = kustomize.KustomizationCollector(job.workspace, pins, charts)
            job.directory = collector.add_root(*source, settings.kustomize, after_helm=settings.helm is not None)
            job.runs += collector.runs
        if settings.substitute is not None:
            job.variables = dict(self._read_variables(settings.substitute, job.workspace.repository))
        job.archives = charts.archives
        return job

    def _read_variables(self, settings: Substitution, mount: Mount) -> Iterator[tuple[str, str]]:
        for file in settings.files:
            loaded = self._parse_input(mount, mount.require_file(file))
            for problem in loaded.problems:
                if problem.is_error:
                    raise build_render_error(f"no variables are read from {problem.place}: {problem.message}")
            for document in loaded.documents:
                if is_encrypted(document.tree) or document.id.kind not in ("ConfigMap", "Secret"):
                    raise build_render_error(f"{file}:{document.line} is not an unencrypted ConfigMap or Secret")
                for name, value in get_object(document.tree, "data").items():
                    yield name, _decode(str(value), file) if document.id.kind == "Secret" else str(value)
                yield from ((name, str(value)) for name, value in get_object(document.tree, "stringData").items())
        yield from settings.variables.items()

    def _parse_input(self, mount: Mount, entry: TreeFile) -> Loaded:
        if not entry.id:
            return load(mount.tree.read(entry), file=entry.path)
        return self._documents.load(
            file=entry.path, blob=entry.id, read=lambda: mount.tree.read(entry), limits=LoadLimits()
        )

    def _get_or_run(self, sync: Sync, job: _Job, *, slot: str) -> DocumentSet:
        settings = sync.spec.render
        assert settings is not None
        plugin = self._find_plugin(job.plugin.name) if job.plugin else None
        key = job.compute_key(sync) + (plugin.compute_digest() if plugin else "")
        decrypts = sync.spec.decryption is not None
        name = (sync.metadata.namespace, sync.metadata.name, slot)
        with self._lock:
            entry = self._cache.get(name)
        is_expired = entry and isinstance(entry.result, Refused) and self._clock.boot_s() > entry.at_s + FAILURE_TTL_S
        if entry is None or entry.key != key or is_expired:
            try:
                result: DocumentSet | Refused = self._run(job, settings, plugin, path=sync.spec.path, decrypts=decrypts)
            except Refused as error:
                result = error
            with self._lock:
                entry = self._cache[name] = _CacheEntry(key, result, self._clock.boot_s())
                self.renders += 1
        if isinstance(entry.result, Refused):
            raise entry.result.with_traceback(None)
        return entry.result

    def _run(self, job: _Job, settings: Render, plugin: Plugin | None, *, path: str, decrypts: bool) -> DocumentSet:
        with self._admit(), tempfile.TemporaryDirectory(prefix="gitops-ctl-render-") as scratch:
            root = Path(scratch).resolve()
            job.workspace.write(root)
            for place, chart in job.archives.items():
                require_version(root / place, chart)
            run = partial(self._render_output, job, root, settings, plugin, path=path)
            first = run()
            second = run() if plugin or (job.runs and may_be_random(root)) else first
        output = first.loaded
        # A shell pipeline succeeds even if its first program failed, and what is missing would be pruned.
        if plugin and not output.documents and not output.problems:
            raise build_render_error(f"the plugin {plugin.name} printed no object", hint=LIMITS_HINT)
        unstable: set[ObjectId] = set()
        if second is not first:
            again = {item.id: item.digest for item in second.loaded.documents}
            if plugin and again.keys() != {item.id for item in output.documents}:
                hint = "make it fail if one of its programs does, and give its objects fixed names"
                raise build_render_error(f"two runs of the plugin {plugin.name} printed different objects", hint=hint)
            unstable = {item.id for item in output.documents if again.get(item.id) != item.digest}
            forms = first.install_forms.items()
            unstable |= {name for name, form in forms if second.install_forms.get(name, form).digest != form.digest}
        mount = job.workspace.repository
        plain = []
        if not settings.helm:
            files = [mount.files[name] for name in sorted(mount.resources) if is_document_name(name)]
            plain = [item for entry in files for item in self._parse_input(mount, entry).documents]
        output = mark_encrypted(output, list(_list_encrypted_files(mount)) if decrypts else None)
        locate = cache(partial(_locate_hook_value, mount))
        return build_document_set(
            replace(first, loaded=output), settings=settings, path=path, plain=plain, unstable=unstable, locate=locate
        )

    def _render_output(
        self, job: _Job, root: Path, settings: Render, plugin: Plugin | None, *, path: str
    ) -> RenderOutput:
        """Run the render as a Helm install, and again as an upgrade if hooks run and a template tells the two apart.

        If the upgrade fails, the install's output is used alone, unless such a template contains a hook.
        """
        install = self._parse_output(self._run_programs(job, root, settings, plugin), job, settings, path=path)
        templates = list_upgrade_aware_templates(root) if settings.hooks == "Run" and job.runs else ()
        if not templates:
            return RenderOutput(install)
        try:
            data = self._run_programs(job.as_upgrade(), root, settings, plugin)
            return combine_renders(install, self._parse_output(data, job, settings, path=path))
        except Refused as error:
            # Many charts fail an upgrade for want of a password that `lookup` would find, and have no hook that asks.
            cause = f"the chart cannot be rendered as an upgrade: {error.message}"
            if any(HELM_HOOK.encode() in text for text in templates):
                hint = "give the chart the values that an upgrade needs, or set spec.render.hooks: Skip"
                raise build_render_error(f"a hook asks whether this is an upgrade, but {cause}", hint=hint) from error
            return keep_install(install, cause=cause)

    def _run_programs(self, job: _Job, root: Path, settings: Render, plugin: Plugin | None) -> bytes:
        if job.plugin and plugin:
            return job.plugin.run(plugin, self._programs, root=root)
        for run in job.runs:
            output = self._programs.run(run.program, run.arguments, root=root)
            if not run.output:
                return output
            (root / run.output).unlink(missing_ok=True)
            write_file(root / run.output, name_hooks(output, settings=settings, place=run.output))
        return self._programs.run(KUSTOMIZE, kustomize.build_arguments(job.directory), root=root)

    def _parse_output(self, data: bytes, job: _Job, settings: Render, *, path: str) -> Loaded:
        limit = self._programs.limits.output_bytes
        if settings.substitute is not None:
            is_strict = settings.substitute.undefined == "Fail"
            data = Substituter(job.variables, is_strict, limit - len(data)).substitute_documents(data)
        data = name_hooks(data, settings=settings, place="")
        loaded = load(data, file=get_rendered_file(path), limits=LoadLimits(file_bytes=limit), allow_encrypted=True)
        if loaded.is_data:
            raise build_render_error("the output is Network as Code data, not Kubernetes objects")
        hint = "a plugin must print only objects; send its log to stderr" if job.plugin else ""
        for problem in loaded.problems:
            # An unreadable document may be any object, so none of the output can be relied on for pruning.
            if problem.is_error and problem.object is None:
                raise build_render_error(
                    f"document {problem.document} of the output is invalid: {problem.message}", hint=hint
                )
        return loaded


def _locate_hook_value(mount: Mount, value: str) -> str:
    """Return a misspelt value of a hook annotation, followed by its file and line if an input contains it.

    The rendered output does not tell where a value comes from, so the inputs are searched.
    """
    pattern = re.compile(rb"/(hook|sync-wave)[\w-]*\W[^\n]{0,200}?(?<![\w-])%b(?![\w-])" % re.escape(value.encode()))
    for name in sorted(mount.files.keys() - set(mount.links)):
        if match := pattern.search(data := mount.tree.read(mount.files[name])):
            return f"{value} at {name}:{len(data[: match.end()].splitlines())}"
    return value


def _list_encrypted_files(mount: Mount) -> Iterator[EncryptedFile]:
    for name, entry in mount.files.items():
        if name not in mount.links and (file := parse_encrypted_file(name, mount.tree.read(entry))):
            yield file


def _decode(value: str, file: str) -> str:
    try:
        return base64.b64decode(value, validate=True).decode()
    except ValueError:
        raise build_render_error(f"a value of the Secret in {file} is not base64 of UTF-8 text") from None
