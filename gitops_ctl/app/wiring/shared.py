"""What the manager gives to the controllers of an optional domain."""

from collections.abc import Callable
from dataclasses import dataclass

from gitops_ctl.app.revision_reader import RevisionReader
from gitops_ctl.app.sharding.held import HeldShards
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.repository.clones.cache import CloneCache
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.runtime.events import Emit, EventKind, EventRecorder
from gitops_ctl.kube.runtime.informer import InformerTiming
from gitops_ctl.trust.provenance import AcceptedRevisions

STALE_CHECK_MODULE = "gitops_ctl.app.stale_files.child"


@dataclass(frozen=True, slots=True)
class SharedDependencies:
    """The clients, caches and settings that the controllers share. `held` is None without shards."""

    client: KubeClient
    events: EventRecorder
    require_leader: Callable[[], None]
    namespace: str
    timing: InformerTiming | None
    clones: CloneCache
    revisions: AcceptedRevisions
    reader: RevisionReader
    held: HeldShards | None = None

    def build_emitter(self, action: str) -> Emit:
        """Return a function that records Events with this action."""

        def emit(obj: JsonObject, kind: EventKind, reason: str, note: str) -> None:
            self.events.emit(obj, type=kind, reason=reason, action=action, note=note)

        return emit
