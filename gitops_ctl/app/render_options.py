"""The options and dependencies of renders in the manager. They do not import the renderer."""

from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path

from gitops_ctl.app.revision_reader import RevisionReader
from gitops_ctl.core.sandbox.limits import ProgramLimits
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.trust.provenance import AcceptedRevisions


@dataclass(frozen=True, slots=True)
class RenderOptions:
    """Options for Syncs with `spec.render`.

    Attributes:
        locate: returns the file of a program; None for those of the image.
        allowed_networks: CIDRs of private servers that remote inputs may come from.
    """

    locate: Callable[[str], Path] | None = None
    allowed_networks: tuple[str, ...] = ()
    limits: ProgramLimits = field(default_factory=ProgramLimits)


@dataclass(frozen=True, slots=True)
class RenderDependencies:
    """What the jobs share with the controllers. `directory` gets the remote inputs of each namespace."""

    client: KubeClient
    revisions: AcceptedRevisions
    reader: RevisionReader
    documents: DocumentCache
    directory: Path
