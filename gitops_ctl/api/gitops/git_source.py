"""The GitSource kind: a Git ref, its root of trust and its accepted revision."""

from typing import Annotated, ClassVar, Final, Literal

from pydantic import Field

from gitops_ctl.api import patterns
from gitops_ctl.api.base import Model, rule
from gitops_ctl.api.custom_kind import AGE, Column, CustomKind, condition_column
from gitops_ctl.api.fields import (
    CommitId,
    Conditions,
    ConfigMapRef,
    Count,
    Digest,
    DnsLabel,
    FilePath,
    Generation,
    LongText,
    MaxAge,
    ObjectMeta,
    PollInterval,
    SecretRef,
    ShortText,
    Timeout,
    Timestamp,
    ValueRule,
)
from gitops_ctl.api.names import POLICY_PATH

_SCHEMES = ("https://", "ssh://", "file://")


def _has_password(authority: str) -> bool:
    user, at, _ = authority.partition("@")
    return bool(at) and ":" in user


Url = Annotated[
    str,
    Field(min_length=8, max_length=2048, pattern=patterns.PRINTABLE),
    ValueRule(
        "self.startsWith('https://') || self.startsWith('ssh://') || self.startsWith('file://')",
        "must start with https:// or ssh:// (file:// only with the local flag)",
        lambda text: text.startswith(_SCHEMES),
    ),
    ValueRule(
        "!self.startsWith('https://') || !self.split('/', 4)[2].contains('@')",
        "must not hold credentials; name a Secret in credentialsSecretRef",
        lambda text: not text.startswith("https://") or "@" not in text.split("/", 3)[2],
    ),
    ValueRule(
        "!self.startsWith('ssh://') || !self.split('/', 4)[2].contains('@') || !self.split('/', 4)[2].split('@', 2)[0].contains(':')",
        "must not hold a password; name a Secret in credentialsSecretRef",
        lambda text: not text.startswith("ssh://") or not _has_password(text.split("/", 3)[2]),
    ),
]

RefName = Annotated[
    str,
    Field(min_length=1, max_length=244, pattern=patterns.REF),
    ValueRule(
        "!self.startsWith('refs/')",
        "must be the short name of the branch or tag, without refs/",
        lambda text: not text.startswith("refs/"),
    ),
    ValueRule("!self.startsWith('-')", "must not start with a dash", lambda text: not text.startswith("-")),
]


class GitRef(Model):
    """The branch or tag to follow. Exactly one must be set."""

    branch: RefName | None = None
    """Branch to follow."""
    tag: RefName | None = None
    """Tag to follow. It must be an annotated, signed tag; the tag object is verified too."""

    @rule("has(self.branch) != has(self.tag)", message="name exactly one of branch and tag")
    def _has_one_ref(self) -> bool:
        return (self.branch is None) != (self.tag is None)


class TrustRoot(Model):
    """The pinned commit from which verification starts."""

    commit: CommitId
    """ID of the pinned commit. It is trusted without verification."""
    policy_digest: Digest
    """SHA-256 digest of the trust policy file at that commit."""


class TrustSpec(Model):
    """Settings for verifying the commits of this source."""

    policy_path: FilePath = POLICY_PATH
    """Path of the trust policy in the repository."""
    root: TrustRoot
    """The pinned commit from which verification starts. Changing it establishes a new root of trust."""


class SourceLimits(Model):
    """Limits on one fetch, one tree walk and one verification run."""

    objects: Annotated[int, Field(ge=1, le=10_000_000)] = 500_000
    """Maximum number of Git objects in one fetch."""
    bytes: Annotated[int, Field(ge=1024, le=17_179_869_184)] = 1_073_741_824
    """Maximum number of bytes received in one fetch."""
    entries: Annotated[int, Field(ge=1, le=1_000_000)] = 100_000
    """Maximum number of files and directories in one tree walk."""
    depth: Annotated[int, Field(ge=1, le=256)] = 64
    """Maximum directory depth in one tree walk."""
    commits_per_pass: Annotated[int, Field(ge=1, le=100_000)] = 1000
    """Maximum number of commits verified in one reconcile. The next reconcile continues from there."""


class ForgeSpec(Model):
    """The forge that hosts the repository."""

    provider: Literal["github", "gitlab", "gitea", "plain"]
    """API that the forge provides. `plain` is a Git server without pull requests."""
    base_url: Annotated[str, Field(alias="baseURL", min_length=9, max_length=2048, pattern=patterns.HTTPS)]
    """Base URL of the forge's API."""
    project: Annotated[str, Field(min_length=1, max_length=512, pattern=patterns.PRINTABLE)]
    """Project path on the forge, such as `net/fabric`."""
    credentials_secret_ref: SecretRef | None = None
    """Secret with the API token, or with the key of a GitHub App."""
    webhook_secret_ref: SecretRef | None = None
    """Secret with the shared secret of the push webhook. A webhook only triggers an immediate poll."""


Refresh = Literal["Never", "OnConflict", "Always"]


class ProposerSpec(Model):
    """The identity with which the manager signs proposal commits."""

    name: DnsLabel
    """Name of the proposer in the trust policy."""
    email: Annotated[str, Field(min_length=3, max_length=254, pattern=patterns.EMAIL)]
    """Committer email address of proposal commits."""
    signing_key_secret_ref: SecretRef
    """Secret with the SSH or OpenPGP private key."""
    refresh: Refresh = "OnConflict"
    """When to rebuild an open pull request after its base branch moves. Rebuilding drops its approvals."""
    complete_pull_requests: bool | None = None
    """Push the resolved files to a pull request that changes only the data, and propose those that the branch lacks.

    Off if omitted. `forge connect` turns it on, unless it is `false`.
    """


class GitSourceSpec(Model):
    """The repository to fetch and how to verify it."""

    url: Url
    """Repository URL, starting with https:// or ssh://."""
    ref: GitRef
    """The branch or tag to follow."""
    interval: PollInterval = "60s"
    """Interval between polls, with 10% jitter."""
    timeout: Timeout = "60s"
    """Timeout of one fetch."""
    credentials_secret_ref: SecretRef | None = None
    """Secret with the Git credentials.

    It holds `username` and `password`, or `bearerToken`, or `identity` (an SSH key, with `password` if encrypted),
    or `githubAppID` and `githubAppPrivateKey`.
    """
    ca_config_map_ref: ConfigMapRef | None = None
    """ConfigMap whose `ca.crt` replaces the system CA bundle."""
    known_hosts_config_map_ref: ConfigMapRef | None = None
    """ConfigMap whose `known_hosts` lists the host keys of the SSH server. Required for ssh:// URLs."""
    trust: TrustSpec | None = None
    """Settings for verifying commits.

    If omitted, the source is never verified and can serve only Proposals, not Syncs.
    """
    limits: SourceLimits = SourceLimits.build_default()
    """Limits that protect the manager from oversized repositories."""
    forge: ForgeSpec | None = None
    """The forge that hosts the repository. Required for pull requests and for verifying reviews."""
    proposer: ProposerSpec | None = None
    """The identity that signs proposal commits. Required for Proposals."""
    max_tip_age: MaxAge | None = None
    """Report `SourceStale` if no new commit is observed for this long.

    This detects a server that keeps serving an old state.
    """
    suspend: bool = False
    """Stop fetching. The accepted revision stays in effect."""

    @rule(
        "!self.url.startsWith('ssh://') || has(self.knownHostsConfigMapRef)",
        message="an ssh url needs knownHostsConfigMapRef: host keys are never taken on trust",
    )
    def _ssh_has_known_hosts(self) -> bool:
        return not self.url.startswith("ssh://") or self.known_hosts_config_map_ref is not None


class ObservedRevision(Model):
    """The tip of the ref at the last poll."""

    revision: CommitId
    """Commit at the tip."""
    at: Timestamp
    """Time at which the manager first observed this commit."""


class RestoreRecord(Model):
    """The last restore from a backup."""

    backup_time: Timestamp
    """Time at which the backup was made."""
    tip: CommitId | None = None
    """The tip at the first poll afterwards. The former installation may have acted on every commit up to it."""
    restore_time: Timestamp | None = None
    """For a source that the backup lacks: the time of the restore. Later commits do not wait."""


class Reviewer(Model):
    """An approving review that counted toward a merge."""

    person: DnsLabel
    """Name of the reviewer in the trust policy."""
    account: ShortText
    """The reviewer's account on the forge."""
    at: Timestamp
    """Time of the review."""


class PullInspection(Model):
    """The authors of a pull request, and where its merge differs from what was reviewed.

    Present if its reviewers vouched for a squash or for the commits of a bot.
    """

    opened_by: ShortText = ""
    """The account that opened the pull request."""
    authors: Annotated[tuple[DnsLabel, ...], Field(max_length=32)] = ()
    """The people who opened it or wrote one of its commits. They cannot be the second person of a rule."""
    differences: Annotated[tuple[ShortText, ...], Field(max_length=5)] = ()
    """The first paths in which the merged tree differs from the replay of the head. Such a merge authorizes nothing."""
    recovers: ShortText = ""
    """The range of the signed recovery with which the reviewed branch starts, if any."""
    recovered_by: ShortText = ""
    """The person who signed that recovery."""


class ReviewEvidence(Model):
    """The reviews of one forge merge, read once and stored with the accepted revision."""

    merge: CommitId
    """ID of the merge commit."""
    head: CommitId
    """Head commit of the pull request that was reviewed."""
    forge: ShortText
    """The forge that reported the reviews."""
    number: Count
    """Number of the pull request."""
    read_at: Timestamp
    """Time at which the reviews were read."""
    reviewers: Annotated[tuple[Reviewer, ...], Field(max_length=32)] = ()
    """The approving reviews that counted."""
    inspection: PullInspection | None = None


class Recovery(Model):
    """A signed commit that took the place of rejected commits."""

    commit: CommitId
    """ID of the recovery commit, or of the merge that brought it in."""
    person: ShortText
    """The person who answers for the whole change from `base` to `commit`."""
    base: CommitId
    """The commit that was the last accepted one, and whose policy verified the recovery."""
    rejected: CommitId
    """ID of the oldest rejected commit."""
    reason: Annotated[str, Field(min_length=1, max_length=64, pattern=patterns.KIND)]
    """CamelCase reason for which that commit was rejected."""
    skipped: Count
    """Number of first-parent commits between `base` and `commit`. They authorize nothing."""


MAX_EMERGENCIES: Final = 100


class EmergencyRecord(Model):
    """A revert that one person made without a review."""

    commit: CommitId
    """ID of the revert, or of the merge that brought it in."""
    revert: CommitId
    """ID of the commit that the person signed."""
    reverts: CommitId
    """ID of the commit or merge that it takes back."""
    person: ShortText
    """The person who signed it."""
    reason: ShortText
    """The reason in its trailer."""
    at: Timestamp
    """Time at which the manager first saw it."""
    passes_deny: bool = False
    """The trust policy lets it be written during a Deny window."""
    is_ratified: bool = False
    """A second person has ratified it."""


class Accepted(Model):
    """The newest verified revision. It is stored before anything from it is applied."""

    revision: CommitId
    """ID of the accepted commit."""
    tag: CommitId | None = None
    """ID of the tag object, if the source follows a tag."""
    policy_digest: Digest
    """Digest of the trust policy at this revision, against which the next commit is verified."""
    key_set_digest: Digest
    """Digest of the key fingerprints, roles and revocations in effect."""
    root: CommitId
    """The pinned root commit under which the revision was accepted."""
    used_pin: CommitId | None = None
    """The last pinned root that was allowed to move the accepted revision back, which each root may do once.

    Omitted if it equals `root`.
    """
    policy_path: Annotated[str, Field(max_length=4096)] | None = None
    """The `spec.trust.policyPath` under which the revision was accepted. Omitted for the default path."""
    verifier_version: Annotated[str, Field(min_length=1, max_length=64)]
    """Version of the verification rules under which the revision was accepted."""
    at: Timestamp
    """Time at which the revision was accepted."""
    review_evidence: Annotated[tuple[ReviewEvidence, ...], Field(max_length=500)] = ()
    """Reviews that authorized the newest 100 forge merges, and older squashes that introduced a value still in use."""
    recoveries: Annotated[tuple[Recovery, ...], Field(max_length=20)] = ()
    """The newest recoveries in the accepted history, oldest first."""
    emergencies: Annotated[tuple[EmergencyRecord, ...], Field(max_length=MAX_EMERGENCIES)] = ()
    """The newest emergency reverts in the accepted history, oldest first."""
    authority_since: CommitId | None = None
    """Changes above this commit need the authority of the device writes that they decide about.

    It is the first pinned root, or the last commit that a release without this rule accepted.
    """


class RejectedCommit(Model):
    """The oldest rejected commit after the accepted revision."""

    commit: CommitId
    """ID of the rejected commit."""
    reason: Annotated[str, Field(min_length=1, max_length=64, pattern=patterns.KIND)]
    """CamelCase reason for the rejection."""
    person: ShortText = ""
    """The person who lacked authorization: the signer, or the reviewers of a forge merge."""
    key: ShortText = ""
    """The key that signed the commit, even if the trust policy does not list it."""
    path: Annotated[str, Field(max_length=4096)] = ""
    """Path of the change that was not authorized."""
    verb: Annotated[str, Field(max_length=32)] = ""
    """Trust policy verb that the change requires."""
    rule: ShortText = ""
    """Trust policy rule that matched the change."""
    cause: LongText = ""
    """Why the trust policy does not allow the change, in one sentence. Omitted for other rejections."""
    hint: LongText = ""
    """How to resolve the rejection."""
    recover_command: ShortText = ""
    """The command that clears the rejection without a force push. Omitted if no recovery can."""


class FirstSeenTip(Model):
    """The time at which the manager first observed a tip, by its own clock."""

    tip: CommitId
    """Commit at the tip."""
    first_seen_at: Timestamp
    """Time of the first observation."""


MAX_STALE_CONFIGS: Final = 500


class StaleFiles(Model):
    """The device configurations whose resolved files do not match their data."""

    since: Timestamp
    """When the first commit with stale files was accepted."""
    configs: Annotated[tuple[ShortText, ...], Field(max_length=MAX_STALE_CONFIGS)]
    """Their names."""


MAX_COMMIT_RESULTS: Final = 20


class CommitResult(Model):
    """How far one commit got. A forge shows the same as the status `gitops-ctl/verdict`."""

    commit: CommitId
    """ID of the commit."""
    state: Literal["pending", "success", "failure"]
    """`success` once all that the commit changes has the change. `failure` if it is rejected or has stopped."""
    message: LongText = ""
    """A success or a failure in one line. While it is pending, the condition Delivered tells more."""


class GitSourceStatus(Model):
    """Progress of fetching and verification."""

    observed_generation: Generation = 0
    """Generation of the spec that this status describes."""
    last_handled_reconcile_at: ShortText | None = None
    """Last value of the `gitops-ctl.dev/requested-at` annotation that was handled."""
    observed: ObservedRevision | None = None
    accepted: Accepted | None = None
    first_seen: Annotated[tuple[FirstSeenTip, ...], Field(max_length=200)] = ()
    """When each recent tip was first observed, oldest first.

    Key validity is checked against these times, not commit dates.
    """
    rejected: RejectedCommit | None = None
    restored: RestoreRecord | None = None
    stale_files: StaleFiles | None = None
    commits: Annotated[tuple[CommitResult, ...], Field(max_length=MAX_COMMIT_RESULTS)] = ()
    """The results of the last 20 commits of the branch, newest first. Of a merge, only the merge commit is listed."""
    conditions: Conditions = ()
    """Current conditions of the object. After a rejection, `InForce` tells whether `accepted` is still applied."""


class GitSource(Model):
    """A branch or tag of a Git repository, verified commit by commit from a pinned root."""

    api_version: Literal["gitops-ctl.dev/v1alpha1"]
    kind: Literal["GitSource"]
    metadata: ObjectMeta
    spec: GitSourceSpec
    status: GitSourceStatus = GitSourceStatus.build_default()

    custom_kind: ClassVar[CustomKind] = CustomKind(
        kind="GitSource",
        plural="gitsources",
        short_names=("gsrc",),
        columns=(
            Column("Revision", ".status.accepted.revision", description="Newest accepted commit"),
            condition_column("Since", "Ready", "lastTransitionTime"),
            AGE,
            condition_column("Delivered", "Delivered", "status"),
            Column("Url", ".spec.url", priority=1),
            Column("Rejected", ".status.rejected.commit", priority=1, description="Oldest rejected commit"),
            Column("Suspended", ".spec.suspend", "boolean", priority=1),
        ),
    )
