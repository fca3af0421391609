"""The options and dependencies for rendering Syncs in the manager. This module does not import the renderer."""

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
        locate: returns the executable of a rendering program by name; None uses the installed ones.
        allowed_networks: CIDRs of private servers that remote inputs may come from.
    """

    locate: Callable[[str], Path] | None = None
    allowed_networks: tuple[str, ...] = ()
    limits: ProgramLimits = field(default_factory=ProgramLimits)


@dataclass(frozen=True, slots=True)
class RenderDependencies:
    """What the render jobs share with the controllers. `directory` stores fetched remote inputs, by namespace."""

    client: KubeClient
    revisions: AcceptedRevisions
    reader: RevisionReader
    documents: DocumentCache
    directory: Path
