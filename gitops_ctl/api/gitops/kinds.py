"""Re-exports the GitSource, Sync, Inventory and Proposal models, with parse functions for all but Inventory."""

from gitops_ctl.api.base import Model, parse
from gitops_ctl.api.fields import ConditionEntry, ObjectMeta
from gitops_ctl.api.gitops.git_source import (
    Accepted,
    FirstSeenTip,
    ForgeSpec,
    GitRef,
    GitSource,
    GitSourceSpec,
    GitSourceStatus,
    ObservedRevision,
    ProposerSpec,
    RejectedCommit,
    Reviewer,
    ReviewEvidence,
    SourceLimits,
    TrustRoot,
    TrustSpec,
)
from gitops_ctl.api.gitops.inventory import Inventory, InventoryEntry, InventoryOwner, InventorySpec
from gitops_ctl.api.gitops.proposal import (
    PendingPush,
    Proposal,
    ProposalChange,
    ProposalReview,
    ProposalSpec,
    ProposalStatus,
    ProposalSubject,
)
from gitops_ctl.api.gitops.sync import (
    DriftedObject,
    HealthCheck,
    HeldObject,
    InventoryRef,
    LastPrune,
    Prune,
    SourceRef,
    Sync,
    SyncCounts,
    SyncSpec,
    SyncStatus,
)
from gitops_ctl.api.names import API_VERSION, GROUP, VERSION
from gitops_ctl.core.json_value import JsonObject

__all__ = [
    "API_VERSION",
    "GITOPS_KINDS",
    "GROUP",
    "VERSION",
    "Accepted",
    "ConditionEntry",
    "DriftedObject",
    "FirstSeenTip",
    "ForgeSpec",
    "GitRef",
    "GitSource",
    "GitSourceSpec",
    "GitSourceStatus",
    "HealthCheck",
    "HeldObject",
    "Inventory",
    "InventoryEntry",
    "InventoryOwner",
    "InventoryRef",
    "InventorySpec",
    "LastPrune",
    "ObjectMeta",
    "ObservedRevision",
    "PendingPush",
    "Proposal",
    "ProposalChange",
    "ProposalReview",
    "ProposalSpec",
    "ProposalStatus",
    "ProposalSubject",
    "ProposerSpec",
    "Prune",
    "RejectedCommit",
    "ReviewEvidence",
    "Reviewer",
    "SourceLimits",
    "SourceRef",
    "Sync",
    "SyncCounts",
    "SyncSpec",
    "SyncStatus",
    "TrustRoot",
    "TrustSpec",
    "parse_git_source",
    "parse_proposal",
    "parse_sync",
]

GITOPS_KINDS: tuple[type[Model], ...] = (GitSource, Sync, Inventory, Proposal)
"""The kinds of this group that the API server stores."""


def parse_git_source(obj: JsonObject) -> GitSource:
    """Parse a GitSource.

    Raises:
        Refused: the object is invalid; the message lists each invalid field by path.
    """
    return parse(GitSource, obj)


def parse_sync(obj: JsonObject) -> Sync:
    """Parse a Sync.

    Raises:
        Refused: the object is invalid; the message lists each invalid field by path.
    """
    return parse(Sync, obj)


def parse_proposal(obj: JsonObject) -> Proposal:
    """Parse a Proposal.

    Raises:
        Refused: the object is invalid; the message lists each invalid field by path.
    """
    return parse(Proposal, obj)
