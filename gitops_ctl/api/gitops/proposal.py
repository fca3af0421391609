"""The Proposal kind: a change to files in Git that a controller requests as a pull request.

Other controllers create Proposals, and the Proposal controller opens and maintains their pull requests.
"""

from dataclasses import dataclass
from typing import Annotated, ClassVar, Literal

from pydantic import Field, GetCoreSchemaHandler, GetJsonSchemaHandler
from pydantic.json_schema import JsonSchemaValue
from pydantic_core import CoreSchema, core_schema

from gitops_ctl.api import patterns
from gitops_ctl.api.base import Model
from gitops_ctl.api.custom_kind import AGE, Column, CustomKind
from gitops_ctl.api.fields import (
    CommitId,
    Conditions,
    Count,
    Digest,
    DnsLabel,
    DnsName,
    FilePath,
    Generation,
    KindName,
    ObjectMeta,
    ShortText,
    Timestamp,
)

MAX_CHANGES = 64
"""Maximum number of edits in a Proposal."""

MAX_REVIEWS = 50
"""Maximum number of reviews listed in the status."""

Phase = Literal["Pending", "Open", "Merged", "Closed", "Superseded", "Expired"]


@dataclass(frozen=True, slots=True)
class _AnyJson:
    """Marks a field that holds any JSON value. The API server does not store a null, so it counts as absent."""

    def __get_pydantic_core_schema__(self, source: object, handler: GetCoreSchemaHandler) -> CoreSchema:
        return core_schema.any_schema()

    def __get_pydantic_json_schema__(self, core: CoreSchema, handler: GetJsonSchemaHandler) -> JsonSchemaValue:
        return {"x-kubernetes-preserve-unknown-fields": True}


AnyJson = Annotated[object, _AnyJson()]
Pointer = Annotated[str, Field(max_length=1024, pattern=patterns.POINTER)]
Document = Annotated[int, Field(ge=0, le=100_000)]
Purpose = Annotated[str, Field(min_length=1, max_length=253, pattern=patterns.PURPOSE)]


class ProposalSource(Model):
    """The GitSource of the repository, in the same namespace. It does not need `trust`."""

    name: DnsName
    """Name of the GitSource."""


class ProposalSubject(Model):
    """The object on whose behalf the change is proposed."""

    api_version: Annotated[str, Field(min_length=1, max_length=317, pattern=patterns.API_VERSION)]
    """API version of the object."""
    kind: KindName
    """Kind of the object."""
    namespace: DnsLabel | None = None
    """Namespace of the object. Omitted for cluster-scoped objects."""
    name: DnsName
    """Name of the object."""
    uid: Annotated[str, Field(min_length=1, max_length=64, pattern=patterns.UID)] | None = None
    """UID of the operation that requests the change. Defaults to the UID of the Proposal."""


class EmbeddedLocation(Model):
    """A location inside YAML that is embedded in a string value."""

    document: Document = 0
    """Index of the document in the embedded YAML, from 0."""
    pointer: Pointer
    """JSON pointer into that document."""


class ProposalChange(Model):
    """One edit to one file."""

    file: FilePath
    """Path of the file in the repository."""
    document: Document = 0
    """Index of the document in the file, from 0."""
    pointer: Pointer
    """JSON pointer into the document."""
    inner: Annotated[tuple[EmbeddedLocation, ...], Field(max_length=4)] = ()
    """Further locations, outermost first, if `pointer` refers to a string that contains YAML."""
    op: Literal["add", "replace", "remove"]
    """Type of the edit.

    `add` inserts a missing key into an existing mapping, `replace` changes a scalar, and `remove` deletes a key and
    any parents left empty.
    """
    before: Annotated[AnyJson, Field(alias="from")] = None
    """Value that the location must currently have. Not used with `add`."""
    after: Annotated[AnyJson, Field(alias="to")] = None
    """New value. Not used with `remove`."""


class ProposalSpec(Model):
    """The requested change."""

    source_ref: ProposalSource
    subject: ProposalSubject
    reason: Purpose
    """Purpose of the change, such as `cni/<cluster>/<target>`. It determines the branch name, with the subject."""
    changes: Annotated[tuple[ProposalChange, ...], Field(max_length=MAX_CHANGES)] = ()
    """Edits to propose. Without these or one of the next three, the pull request is closed, unless a user changed it."""
    revert: CommitId | None = None
    """A commit of the base branch to take back, instead of `changes`."""
    resolve: bool | None = None
    """Write the resolved files of the base branch that do not match their data, instead of `changes`."""
    ratify: CommitId | None = None
    """An emergency commit whose ratification to add, instead of `changes`."""
    expires: Timestamp | None = None
    """Time at which the pull request is closed if it is still open."""

    @property
    def is_withdrawn(self) -> bool:
        return not self.changes and self.revert is None and not self.resolve and self.ratify is None


class ProposalReview(Model):
    """A review as reported by the forge."""

    user: ShortText
    """The reviewer's account on the forge."""
    state: Annotated[str, Field(max_length=32)]
    """State of the review."""
    commit: Annotated[str, Field(max_length=64)] = ""
    """Head commit that was reviewed."""
    at: Timestamp
    """Time of the review."""
    counts: bool = False
    """True if the review is of the current head and has not been dismissed."""


class PendingPush(Model):
    """A push in progress. It is recorded first, so that the controller recognizes its commit after a crash."""

    branch: Annotated[str, Field(min_length=1, max_length=128)]
    """Branch being pushed."""
    commit: CommitId
    """Commit being pushed."""


class ProposalStatus(Model):
    """State of the branch and its pull request."""

    observed_generation: Generation = 0
    """Generation of the spec that this status describes."""
    last_handled_reopen_at: ShortText | None = None
    """Last value of the `gitops-ctl.dev/reopen-at` annotation that was handled."""
    phase: Phase | None = None
    """Lifecycle phase of the proposal."""
    source: DnsName | None = None
    """Name of the GitSource through which the branch was pushed."""
    repository: Annotated[str, Field(max_length=2048)] = ""
    """Host and path of the repository."""
    repository_id: Annotated[str, Field(max_length=64, alias="repositoryID")] = ""
    """The forge's ID of the repository.

    If another repository takes its name, nothing is pushed until a user requests it.
    """
    branch: Annotated[str, Field(max_length=128)] = ""
    """Name of the proposal branch."""
    number: Count = 0
    """Number of the pull request. 0 if there is none, as with a plain Git server."""
    url: Annotated[str, Field(max_length=2048)] = ""
    """URL of the pull request."""
    head_commit: CommitId | None = None
    """The commit that the controller pushed last."""
    base_commit: CommitId | None = None
    """Tip of the base branch on which that commit was built."""
    content_hash: Digest | None = None
    """Hash of the paths, modes and contents of the changed files."""
    pushing: PendingPush | None = None
    declined: Annotated[tuple[Digest, ...], Field(max_length=20)] = ()
    """Content hashes whose pull request a user closed. They are not proposed again automatically."""
    reviews: Annotated[tuple[ProposalReview, ...], Field(max_length=MAX_REVIEWS)] = ()
    """Reviews of the pull request."""
    conditions: Conditions = ()
    """Current conditions of the object."""


class Proposal(Model):
    """A change to files in Git, proposed by a controller as one signed commit in a pull request."""

    api_version: Literal["gitops-ctl.dev/v1alpha1"]
    kind: Literal["Proposal"]
    metadata: ObjectMeta
    spec: ProposalSpec
    status: ProposalStatus = ProposalStatus.build_default()

    custom_kind: ClassVar[CustomKind] = CustomKind(
        kind="Proposal",
        plural="proposals",
        short_names=("prop",),
        columns=(
            Column("Phase", ".status.phase"),
            Column("Number", ".status.number", "integer"),
            Column("Purpose", ".spec.reason"),
            AGE,
            Column("Branch", ".status.branch", priority=1),
            Column("Url", ".status.url", priority=1),
        ),
        has_defaults=False,
    )
