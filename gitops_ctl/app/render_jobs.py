"""Run the renders of all Syncs in background threads, so that a slow one occupies no worker of the Sync controller."""

import asyncio
import base64
import math
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import Future, wait
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import Final

from gitops_ctl.api.fields import SecretRef
from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.app.render_options import RenderDependencies, RenderOptions
from gitops_ctl.core.canonical import digest
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import get_object
from gitops_ctl.core.sandbox.memory_budget import MemoryBudget
from gitops_ctl.core.url_policy import AddressRules
from gitops_ctl.sync.context import get_service_account_user
from gitops_ctl.sync.desired.loader import DocumentValidator
from gitops_ctl.sync.desired.rendered import RenderedSet, RenderPending, build_guard
from gitops_ctl.sync.render.accepted import AcceptedRenderer, AuditedRender
from gitops_ctl.sync.render.programs import Programs, find_installed
from gitops_ctl.sync.render.remotes import RemoteStore
from gitops_ctl.sync.render.renderer import SyncRenderer
from gitops_ctl.sync.render.repositories import RepositoryLogin
from gitops_ctl.trust.attribution.declared import parse_owner
from gitops_ctl.trust.provenance import AcceptedRevision

PATIENCE_S: Final = 1.0
"""After this time, a render counts as slow: reconciles stop waiting for it, and other renders start beside it."""
RETRY_S: Final = 30.0
"""A job is started again this long after it failed. The renderer's cache decides whether a program runs again."""
FAST_RENDERS: Final = 2
MAX_RENDERS: Final = 8
_JOBS_PER_SYNC: Final = 3
"""Besides its newest revision, a Sync is asked about earlier commits and about changed settings."""
_SECRET_TIMEOUT_S: Final = 120.0


@dataclass
class _Job:
    """One attempt to render.

    `earlier_error` is the error of the previous attempt, which is reported until this one ends.
    """

    started_s: float
    earlier_error: BaseException | None = None
    failed_s: float = math.inf
    future: Future[RenderedSet] = field(default_factory=Future)

    def run(self, work: Callable[[], RenderedSet], clock: Clock) -> None:
        try:
            self.future.set_result(work())
        except Exception as error:  # noqa: BLE001 - raised again in the reconcile
            self.failed_s = clock.boot_s()
            self.future.set_exception(error)


@dataclass
class _SyncJobs:
    """The latest render jobs of one Sync, and the lock that makes them run one at a time."""

    running: threading.Lock = field(default_factory=threading.Lock)
    jobs: dict[str, _Job] = field(default_factory=dict)


class RenderJobs:
    """Renders Syncs in background threads, one job per Sync spec and revision, and caches results. Thread-safe."""

    def __init__(
        self, deps: RenderDependencies, options: RenderOptions, *, loop: asyncio.AbstractEventLoop, budget: MemoryBudget
    ) -> None:
        self._deps = deps
        self._options = options
        self._loop = loop
        self._lock = threading.Lock()
        self._validator = DocumentValidator()
        self._syncs: dict[NamespacedName, _SyncJobs] = {}
        self._fast = threading.Semaphore(FAST_RENDERS)
        self._all = threading.Semaphore(MAX_RENDERS)
        self.located: dict[str, str] = {}
        """The programs that have been used, by name."""
        programs = Programs(self._locate, options.limits, budget)
        self.renderer = SyncRenderer(programs, documents=deps.documents, clock=deps.client.clock, admit=self._admit)
        self._accepted = AcceptedRenderer(self.renderer, documents=deps.documents, open_store=deps.reader.open_store)

    def __call__(self, revision: AcceptedRevision, sync: Sync) -> RenderedSet:
        """Return a Sync's rendered documents at a revision, starting a background job if necessary.

        It blocks until the job ends or has run for `PATIENCE_S`.

        Raises:
            RenderPending: the first attempt is still running.
            GitopsError: the job failed, or a retry is still running after this failure. Other Syncs thus wait only for
                the first attempt.
        """
        job = self._get_or_start(revision, sync)
        future = job.future
        is_done = bool(wait([future], max(0.0, job.started_s + PATIENCE_S - self._deps.client.clock.boot_s())).done)
        if (error := future.exception() if is_done else job.earlier_error) is not None:
            raise error.with_traceback(None)
        if not is_done:
            raise RenderPending(sync.metadata.name, subscribe=lambda call: future.add_done_callback(lambda _: call()))
        return future.result()

    def forget(self, key: NamespacedName) -> None:
        """Drop the results of a deleted Sync."""
        with self._lock:
            self._syncs.pop(key, None)
        self.renderer.forget(key)

    def _get_or_start(self, revision: AcceptedRevision, sync: Sync) -> _Job:
        parent = self._find_parent(sync)
        clock = self._deps.client.clock
        revisions = [f"{item.uid} {item.generation} {item.commit} {item.tree}" for item in (revision, parent) if item]
        key = digest([revisions, sync.metadata.uid, sync.spec.to_dict()])
        with self._lock:
            name = NamespacedName(sync.metadata.namespace, sync.metadata.name)
            own = self._syncs.get(name) or self._syncs.setdefault(name, _SyncJobs())
            job = own.jobs.pop(key, None)
            if job is None or clock.boot_s() > job.failed_s + RETRY_S:
                job = _Job(clock.boot_s(), job.future.exception() if job is not None else None)
                work = partial(self._render, own, sync, revision, parent)
                threading.Thread(target=job.run, args=(work, clock), name=f"render {name}", daemon=True).start()
            own.jobs = dict([*own.jobs.items(), (key, job)][-_JOBS_PER_SYNC:])
            return job

    def _find_parent(self, sync: Sync) -> AcceptedRevision | None:
        """Return the accepted revision of the source that applied this Sync object, or None.

        That source must be in the Sync's namespace and differ from the Sync's own source. Its revision must be trusted
        and allowed to take effect.
        """
        owner = parse_owner(sync.to_dict())
        if owner is None or owner.namespace != sync.metadata.namespace or owner.source == sync.spec.source_ref.name:
            return None
        revision = self._deps.revisions.get(NamespacedName(owner.namespace, owner.source))
        return revision if revision is not None and revision.trusted and revision.effects_allowed else None

    def _render(
        self, own: _SyncJobs, sync: Sync, revision: AcceptedRevision, parent: AcceptedRevision | None
    ) -> RenderedSet:
        rules = AddressRules.from_cidrs(self._options.allowed_networks)
        remotes = RemoteStore(self._deps.directory / sync.metadata.namespace, rules, partial(self._read_login, sync))
        with own.running:
            if sync.spec.render is None:
                result = self._load_with_secrets(sync, revision)
            elif revision.tree:
                result = self._accepted.render(sync, revision, parent=parent, remotes=remotes)
            else:
                result = self._accepted.render_earlier(sync, revision, remotes=remotes)
            return RenderedSet(self._validator.validate(result.documents), build_guard(sync, result))

    def _load_with_secrets(self, sync: Sync, revision: AcceptedRevision) -> AuditedRender:
        """Load the documents of a Sync that decrypts but does not render, and audit its encrypted Secrets.

        A revision without a tree is an earlier commit. It is not audited, because it is read only to learn what was
        applied from it.
        """
        documents = self._deps.reader(revision, sync.spec.path, decrypts=True)
        return self._accepted.audit_secrets(sync, revision, documents) if revision.tree else AuditedRender(documents)

    def _read_login(self, sync: Sync, secret: SecretRef | None, _host: str) -> RepositoryLogin:
        if secret is None:
            return RepositoryLogin()
        path = f"/api/v1/namespaces/{sync.metadata.namespace}/secrets/{secret.name}"
        reading = self._deps.client.get(path, account=get_service_account_user(sync))
        obj = asyncio.run_coroutine_threadsafe(reading, self._loop).result(_SECRET_TIMEOUT_S)
        data = {key: base64.b64decode(str(value)) for key, value in get_object(obj, "data").items()}
        host, username, password = (
            data.get(key, b"").decode(errors="replace").strip() for key in ("host", "username", "password")
        )
        return RepositoryLogin(host.lower(), username, password, data.get("ca.crt"))

    def _locate(self, name: str) -> Path:
        self.located[name] = str((self._options.locate or find_installed)(name))
        return Path(self.located[name])

    @contextmanager
    def _admit(self) -> Iterator[None]:
        """Wait for a turn to render, and hold it during the block.

        A render that takes longer than `PATIENCE_S` lets the next one start, up to a limit for all renders together.
        """
        self._fast.acquire()
        with self._all:
            finished = threading.Event()

            def release() -> None:
                finished.wait(PATIENCE_S)
                self._fast.release()

            threading.Thread(target=release, name="render turn", daemon=True).start()
            try:
                yield
            finally:
                finished.set()
