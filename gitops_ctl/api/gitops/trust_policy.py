"""Models of the TrustPolicy and Consent documents, which exist only in Git and not in the cluster.

These models validate structure and bounds. The `trust` package resolves names, assigns keys to people and matches
changes to rules.
"""

from typing import Annotated, Literal

from pydantic import Field

from gitops_ctl.api import patterns
from gitops_ctl.api.base import StrictModel, parse, rule
from gitops_ctl.api.fields import DnsLabel, FilePath, Timestamp, ValueRule
from gitops_ctl.api.names import OWN_GROUPS
from gitops_ctl.core.json_value import JsonObject

RuleVerb = Literal[
    "edit",
    "topology",
    "plan",
    "approve",
    "activate",
    "recover",
    "control",
    "consent",
    "endpoint",
    "policy",
    "trust",
    "delete",
    "merge",
    "enforce",
    "cli",
    "secret",
    "unconfirmed",
    "mass-removal",
    "management-change",
    "prune",
    "apps",
    "install",
    "emergency",
]
"""Verbs that a rule can grant. `propose` is not listed, because only proposers have it."""

ConsentVerb = Literal[
    "edit",
    "topology",
    "plan",
    "approve",
    "activate",
    "recover",
    "control",
    "endpoint",
    "policy",
    "trust",
    "delete",
    "enforce",
    "cli",
    "secret",
    "unconfirmed",
    "prune",
    "apps",
    "install",
]
"""Verbs that a Consent can be given for."""

ForgeVerb = Literal[
    "trust", "policy", "approve", "activate", "recover", "consent", "mass-removal", "management-change", "install"
]
"""Verbs that a forge merge may carry only if `merges.allowVerbs` lists them."""

_CAPITALIZED_GROUPS = tuple(f".{group}" for group in sorted({*OWN_GROUPS, "k8s.io"}))
_KIND_CASE = ValueRule(
    f"self.matches('^[A-Z]') || !{list(_CAPITALIZED_GROUPS)}.exists(group, self.endsWith(group))",
    "must start with a capital letter, as all kinds of this group do",
    lambda kind: kind[0].isupper() or not kind.endswith(_CAPITALIZED_GROUPS),
)
KindRef = Annotated[str, Field(min_length=1, max_length=317, pattern=patterns.KIND_AND_GROUP), _KIND_CASE]
"""`<Kind>.<group>`; `<Kind>` for the core group."""

PathGlob = Annotated[str, Field(min_length=1, max_length=1024, pattern=patterns.GLOB)]
Names = Annotated[tuple[DnsLabel, ...], Field(min_length=1, max_length=500)]
PublicKeyLine = Annotated[str, Field(min_length=32, max_length=16_384, pattern=patterns.PUBLIC_KEY)]
"""An SSH public key as `<type> <base64>`, without options or a comment."""

CommitOrTime = Annotated[str, Field(max_length=40, pattern=patterns.COMMIT_OR_TIMESTAMP)]
Fingerprint40 = Annotated[str, Field(min_length=40, max_length=40, pattern=patterns.OPENPGP_FINGERPRINT)]


class DisplayMeta(StrictModel):
    """Optional metadata, for display only."""

    name: Annotated[str, Field(min_length=1, max_length=253)] | None = None
    """Display name of the document."""


class OpenPgpKey(StrictModel):
    """An OpenPGP certificate and its expected fingerprint."""

    fingerprint: Fingerprint40
    """Fingerprint of the primary key, as 40 hex digits."""
    certificate: Annotated[str, Field(min_length=64, max_length=262_144, pattern=patterns.CERTIFICATE)]
    """The ASCII-armored public key."""


class SshCertificateAuthority(StrictModel):
    """An SSH CA whose user certificates identify one person."""

    key: PublicKeyLine
    """Public key of the CA, as `<type> <base64>`."""
    principals: Annotated[
        tuple[Annotated[str, Field(min_length=1, max_length=256, pattern=patterns.PRINCIPAL)], ...],
        Field(min_length=1, max_length=16),
    ]
    """Exact principal names. A certificate must contain one of them."""


class PlainKey(StrictModel):
    """An SSH or OpenPGP key of a forge or a proposer."""

    ssh: PublicKeyLine | None = None
    """SSH public key, as `<type> <base64>` without options or a comment."""
    openpgp: OpenPgpKey | None = None
    require_user_verification: bool = False
    """For `sk-` keys: require that the security key verified its user."""
    namespaces: Annotated[
        tuple[Annotated[str, Field(min_length=1, max_length=64, pattern=patterns.PRINTABLE)], ...],
        Field(min_length=1, max_length=16),
    ] = ("git",)
    """Accepted SSH signature namespaces."""
    valid_from: Timestamp | None = None
    """The key is valid for commits first seen at or after this time."""
    valid_until: Timestamp | None = None
    """The key is valid for commits first seen before this time."""

    @rule("[has(self.ssh), has(self.openpgp)].filter(x, x).size() == 1", message="name exactly one of ssh and openpgp")
    def _has_one_key(self) -> bool:
        return (self.ssh is None) != (self.openpgp is None)


class PersonKey(StrictModel):
    """A person's SSH key, OpenPGP key, or SSH CA."""

    ssh: PublicKeyLine | None = None
    """SSH public key, as `<type> <base64>` without options or a comment."""
    openpgp: OpenPgpKey | None = None
    ssh_certificate_authority: SshCertificateAuthority | None = None
    require_user_verification: bool = False
    """For `sk-` keys, including certified ones: require that the security key verified its user."""
    namespaces: Annotated[
        tuple[Annotated[str, Field(min_length=1, max_length=64, pattern=patterns.PRINTABLE)], ...],
        Field(min_length=1, max_length=16),
    ] = ("git",)
    """Accepted SSH signature namespaces."""
    valid_from: Timestamp | None = None
    """The key is valid for commits first seen at or after this time."""
    valid_until: Timestamp | None = None
    """The key is valid for commits first seen before this time."""

    @rule(
        "[has(self.ssh), has(self.openpgp), has(self.sshCertificateAuthority)].filter(x, x).size() == 1",
        message="name exactly one of ssh, openpgp and sshCertificateAuthority",
    )
    def _has_one_key(self) -> bool:
        return [self.ssh, self.openpgp, self.ssh_certificate_authority].count(None) == 2


class Person(StrictModel):
    """A person who signs commits."""

    name: DnsLabel
    """Name by which roles refer to the person."""
    kubernetes_user: Annotated[str, Field(min_length=1, max_length=253)] | None = None
    """User name written into fields such as `approvedBy`. Defaults to `gitops-ctl:<name>`."""
    emails: Annotated[
        tuple[Annotated[str, Field(min_length=3, max_length=254, pattern=patterns.EMAIL)], ...],
        Field(max_length=16),
    ] = ()
    """If set, the committer email address must be one of these."""
    forge_accounts: Annotated[
        tuple[Annotated[str, Field(min_length=1, max_length=256, pattern=patterns.FORGE_ACCOUNT)], ...],
        Field(max_length=16),
    ] = ()
    """The person's accounts on the forge, as `login` or `login#<id>`."""
    keys: Annotated[tuple[PersonKey, ...], Field(min_length=1, max_length=32)]
    """The person's signing keys."""

    @property
    def user(self) -> str:
        """The user name written into identity fields such as `approvedBy`."""
        return self.kubernetes_user or f"gitops-ctl:{self.name}"


class PolicyRule(StrictModel):
    """Grants verbs to roles. For each path and verb, the first matching rule decides."""

    paths: Annotated[tuple[PathGlob, ...], Field(min_length=1, max_length=100)] | None = None
    """Glob patterns of the paths that the rule applies to, relative to the repository root."""
    kinds: Annotated[tuple[KindRef, ...], Field(min_length=1, max_length=100)] | None = None
    """Kinds that the rule applies to, as `<Kind>.<group>`, or `<Kind>` for the core group.

    `AnyDeviceConfig.config.cisco.vk` stands for IOSXEConfig, IOSXRConfig and DeviceConfig.
    """
    verbs: Annotated[tuple[RuleVerb, ...], Field(min_length=1, max_length=20)]
    """Verbs that the rule grants."""
    roles: Annotated[tuple[DnsLabel, ...], Field(min_length=1, max_length=100)]
    """Roles whose members are granted the verbs."""
    threshold: Annotated[int, Field(ge=1, le=10)] = 1
    """Number of distinct people who must agree to a change."""
    distinct_from_author: bool | None = None
    """Require a person other than the author.

    Defaults to true for approve, activate and recover, and to false otherwise.
    """
    passes_deny: bool = False
    """For the verb `emergency`: the revert is also written while a Deny window is active."""

    @rule(
        "has(self.paths) || has(self.kinds) || self.verbs.all(v, v == 'merge')",
        message="name paths, kinds or both; only a rule for merge alone has neither",
    )
    def _has_a_scope(self) -> bool:
        return self.paths is not None or self.kinds is not None or set(self.verbs) == {"merge"}

    @rule(
        "!self.verbs.exists(v, v == 'merge') || (!has(self.kinds) && (!has(self.paths) || self.paths == ['**']))",
        message="merge is asked for the whole tree: leave paths and kinds out, or write paths: ['**']",
    )
    def _merge_is_unscoped(self) -> bool:
        return "merge" not in self.verbs or (self.kinds is None and self.paths in (None, ("**",)))

    @rule(
        "!has(self.passesDeny) || !self.passesDeny || self.verbs.exists(v, v == 'emergency')",
        message="passesDeny has an effect only in a rule for the verb emergency",
    )
    def _passes_deny_in_an_emergency(self) -> bool:
        return not self.passes_deny or "emergency" in self.verbs

    @rule(
        "!self.verbs.exists(v, v == 'emergency') || !has(self.threshold) || self.threshold == 1",
        message="emergency is the verb of one person alone, so its rule cannot have a threshold",
    )
    def _emergency_needs_one_person(self) -> bool:
        return "emergency" not in self.verbs or self.threshold == 1


class Merges(StrictModel):
    """Requirements for merges performed by the forge."""

    forge_keys: Annotated[tuple[PlainKey, ...], Field(max_length=8)] = ()
    """Keys with which the forge signs its merge commits."""
    require_reviews: Annotated[int, Field(ge=0, le=10)] = 1
    """Number of approving reviews that a merge needs.

    Without `requireReview`, this applies only to squashes and to the commits of proposers and bots.
    """
    reviewer_roles: Annotated[tuple[DnsLabel, ...], Field(max_length=100)] = ()
    """If set, only reviews by members of these roles count."""
    allow_verbs: Annotated[tuple[ForgeVerb, ...], Field(max_length=9)] = ()
    """Sensitive verbs that a forge merge may carry. Unlisted ones need a personally signed commit."""
    allow_squash: bool = False
    """Accept a squash that the forge signed, also from a merge queue, if its reviewers may make every change in it."""
    allow_forge_commits: bool = False
    """Accept commits that the forge signed for a bot or a web edit, if the reviewers of their merge may make them."""


class ProposerIdentity(StrictModel):
    """An identity that may propose changes but not authorize them."""

    name: DnsLabel
    """Name of the proposer, as used in a GitSource's `spec.proposer.name`."""
    keys: Annotated[tuple[PlainKey, ...], Field(min_length=1, max_length=8)]
    """The proposer's signing keys."""
    paths: Annotated[tuple[PathGlob, ...], Field(min_length=1, max_length=100)]
    """Glob patterns of the paths that the proposer may change."""


class Revocation(StrictModel):
    """A key that is distrusted from a given commit or time."""

    fingerprint: Annotated[str, Field(max_length=50, pattern=patterns.ANY_FINGERPRINT)]
    """Fingerprint of the key: `SHA256:...` for SSH, 40 hex digits for OpenPGP."""
    distrust_from: Annotated[CommitOrTime | None, Field(alias="from")] = None
    """A commit ID or a time.

    A commit ID distrusts that commit and all that are not its ancestors; a time distrusts commits first seen at or
    after it.
    """
    after: Annotated[str, Field(min_length=40, max_length=40, pattern=patterns.COMMIT)] | None = None
    """A commit ID, in place of `from`. That commit and its ancestors stay trusted, and no other commit does."""

    @rule("has(self.from) != has(self.after)", message="name exactly one of from and after")
    def _has_one_start(self) -> bool:
        return (self.distrust_from is None) != (self.after is None)


class TrustPolicyDocument(StrictModel):
    """Defines who may sign which changes."""

    api_version: Literal["gitops-ctl.dev/v1alpha1"]
    """Version of the document's schema."""
    kind: Literal["TrustPolicy"]
    """Kind of the document."""
    metadata: DisplayMeta | None = None
    people: Annotated[tuple[Person, ...], Field(min_length=1, max_length=500)]
    """The people who sign commits."""
    roles: Annotated[dict[DnsLabel, Annotated[tuple[DnsLabel, ...], Field(max_length=500)]], Field(max_length=100)]
    """Members of each role, by person name. A role may be empty."""
    rules: Annotated[tuple[PolicyRule, ...], Field(min_length=1, max_length=500)]
    """Authorization rules, evaluated in order."""
    require_review: bool = False
    """Accept a change only if a second person has approved it, in a pull request or with `gitops-ctl review approve`."""
    allow_branch_updates: bool = False
    """Let anyone with a role merge the main branch into a work branch, without the verb `merge`."""
    merges: Merges | None = None
    """Requirements for merges performed by the forge. If omitted, no forge merge is accepted."""
    proposers: Annotated[tuple[ProposerIdentity, ...], Field(max_length=16)] = ()
    """Identities that may propose changes but not authorize them."""
    revoked: Annotated[tuple[Revocation, ...], Field(max_length=1000)] = ()
    """Revoked keys."""


class ConsentDocument(StrictModel):
    """One person's signed agreement to a change that another person commits later."""

    api_version: Literal["gitops-ctl.dev/v1alpha1"]
    """Version of the document's schema."""
    kind: Literal["Consent"]
    """Kind of the document."""
    metadata: DisplayMeta | None = None
    verb: ConsentVerb
    """Verb that the consent is given for."""
    path: Annotated[
        FilePath,
        ValueRule("!self.matches('[*?]')", "must be one path, no glob", lambda text: not set(text) & set("*?")),
    ]
    """Path of the file that will change."""
    blob: Annotated[str, Field(min_length=40, max_length=40, pattern=patterns.COMMIT)]
    """Git blob ID of the file after the change, or 40 zeros if the file is deleted."""
    not_after: Timestamp
    """Time at which the consent expires."""


def parse_consent(obj: JsonObject) -> ConsentDocument:
    """Parse a Consent document.

    Raises:
        Refused: with SCHEMA; the message lists each invalid field by path.
    """
    return parse(ConsentDocument, obj)
