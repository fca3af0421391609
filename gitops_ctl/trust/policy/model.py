"""The immutable model of a trust policy: who may do what, and where.

The policy in a commit authorizes that commit's children, not the commit itself. The `parser` module builds the model.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime

from gitops_ctl.api.names import CONFIG_GROUP, GROUP
from gitops_ctl.core.canonical import digest_bytes, digest_lines
from gitops_ctl.core.ids import GroupKind
from gitops_ctl.documents.single_upgrade import ROLLOUT, UPGRADE
from gitops_ctl.trust.policy.globs import Glob
from gitops_ctl.trust.policy.keys import KeyRing

POLICY_KIND = GroupKind(GROUP, "TrustPolicy")
ANY_DEVICE_CONFIG = GroupKind(CONFIG_GROUP, "AnyDeviceConfig")
"""In `kinds` of a rule, this name stands for every kind of device configuration."""
POLICY_LIMIT_BYTES = 1024 * 1024
ORDINARY_VERBS = frozenset({"edit", "delete"})
"""The verbs of files without documents, and of documents without special verbs."""
EMERGENCY_VERB = "emergency"
DISTINCT_BY_DEFAULT = frozenset({"approve", "activate", "recover"})


@dataclass(frozen=True, slots=True)
class TrustedPerson:
    """A person in the trust policy. `emails` are lower case; `accounts` are forge accounts, `login` or `login#id`."""

    name: str
    kubernetes_user: str
    emails: frozenset[str] = frozenset()
    accounts: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class PolicyRule:
    """One entry of a trust policy's `rules[]`: which roles may use which verbs on which paths and kinds.

    `number` is its position, starting at 1. None for `paths` or `kinds` matches all. `threshold` is the number of
    people needed. `distinct` excludes the author from that count; None selects the verb's default.
    """

    number: int
    paths: tuple[Glob, ...] | None
    kinds: frozenset[GroupKind] | None
    verbs: frozenset[str]
    roles: tuple[str, ...]
    threshold: int = 1
    distinct: bool | None = None
    passes_deny: bool = False
    text: str = field(init=False, repr=False, compare=False)
    """The rule's name in messages and records."""

    def __post_init__(self) -> None:
        text = f"rule {self.number} (verbs {', '.join(sorted(self.verbs))}; roles {', '.join(self.roles)})"
        object.__setattr__(self, "text", text)

    def matches(self, *, path: str, verb: str, kind: GroupKind | None) -> bool:
        """Return True if the rule applies to the verb, path and kind.

        A rule that lists the kind for software rollouts also matches the kind for a single software upgrade.
        """
        if verb not in self.verbs:
            return False
        if self.kinds is not None and kind not in self.kinds and not (kind == UPGRADE and ROLLOUT in self.kinds):
            return False
        return self.paths is None or any(glob.matches(path) for glob in self.paths)

    def is_distinct(self, verb: str) -> bool:
        """Return True if, for this verb, the author of a change does not count toward the rule's threshold."""
        return verb in DISTINCT_BY_DEFAULT if self.distinct is None else self.distinct

    def __str__(self) -> str:
        return self.text


class RuleIndex:
    """Finds the first matching rule without scanning all rules.

    Each rule is indexed by verb and by the literal directory of each of its patterns. A lookup tests only the rules
    indexed under the path's ancestors.
    """

    def __init__(self, rules: Sequence[PolicyRule]) -> None:
        self._buckets: dict[tuple[str, str], list[PolicyRule]] = {}
        ordinary = (rule.kinds or () for rule in rules if not rule.verbs.isdisjoint(ORDINARY_VERBS))
        self.ordinary_kinds = frozenset(kind.kind for kinds in ordinary for kind in kinds)
        """The kinds that have their own rule for an ordinary verb."""
        for rule in rules:
            directories = dict.fromkeys(glob.directory for glob in rule.paths) if rule.paths is not None else {"": None}
            for verb in rule.verbs:
                for directory in directories:
                    self._buckets.setdefault((verb, directory), []).append(rule)

    def find_first(self, *, path: str, verb: str, kind: GroupKind | None) -> PolicyRule | None:
        """Return the matching rule with the lowest number."""
        best: PolicyRule | None = None
        end = 0
        while True:
            for rule in self._buckets.get((verb, path[:end]), ()):
                if best is not None and best.number < rule.number:
                    break
                if rule.matches(path=path, verb=verb, kind=kind):
                    best = rule
                    break
            end = path.find("/", end) + 1
            if not end:
                return best


@dataclass(frozen=True, slots=True)
class ForgeMerges:
    """The policy for merges that the forge signs."""

    require_reviews: int
    reviewer_roles: tuple[str, ...]
    allow_verbs: frozenset[str]
    allow_squash: bool = False
    allow_forge_commits: bool = False
    has_keys: bool = True


@dataclass(frozen=True, slots=True)
class Proposer:
    """A key holder who may change `paths`, but whose changes count only through a merge."""

    name: str
    paths: tuple[Glob, ...]


@dataclass(frozen=True, slots=True)
class Revocation:
    """A key that is distrusted from a commit or a time onward. Exactly one of the two is set."""

    fingerprint: str
    commit: str | None = None
    time: datetime | None = None
    keeps_commit: bool = False
    """`commit` is the last trusted commit, and not the first distrusted one."""

    def __str__(self) -> str:
        if self.keeps_commit:
            return f"{self.fingerprint} after {self.commit}"
        return f"{self.fingerprint} from {self.commit or (self.time.isoformat() if self.time else '')}"


@dataclass(frozen=True, slots=True)
class TrustPolicy:
    """A parsed trust policy.

    Attributes:
        digest: the digest of the file's bytes, which the operator pins.
        key_set_digest: the digest of the fingerprints, roles and revocations.
    """

    digest: str
    key_set_digest: str
    path: str
    people: Mapping[str, TrustedPerson]
    roles: Mapping[str, frozenset[str]]
    rules: tuple[PolicyRule, ...]
    merges: ForgeMerges | None
    proposers: Mapping[str, Proposer]
    revoked: tuple[Revocation, ...]
    keys: KeyRing
    fingerprints: Mapping[str, tuple[str, ...]]
    """Key fingerprints by owner (`person`, `proposer x` or `forge`), for display."""
    requires_review: bool = False
    mentions_review: bool = False
    """The file sets `requireReview`, to either value."""
    allows_branch_updates: bool = False
    index: RuleIndex = field(init=False, repr=False, compare=False)

    def __post_init__(self) -> None:
        object.__setattr__(self, "index", RuleIndex(self.rules))

    @property
    def has_forge(self) -> bool:
        """True if the policy lists a key with which a forge signs its merges."""
        return self.merges is not None and self.merges.has_keys

    @property
    def allows_emergencies(self) -> bool:
        """True if a rule has the verb `emergency`."""
        return any(EMERGENCY_VERB in rule.verbs for rule in self.rules)

    def find_rule(self, *, path: str, verb: str, kind: GroupKind | None) -> PolicyRule | None:
        """Return the first matching rule. None means that the change is denied."""
        return self.index.find_first(path=path, verb=verb, kind=kind)

    def find_merge_rule(self) -> PolicyRule | None:
        """Return the first rule for the verb `merge`, whatever its paths, or None if there is none."""
        return next((rule for rule in self.rules if "merge" in rule.verbs), None)

    def has_role(self, person: str, roles: Iterable[str]) -> bool:
        return any(person in self.roles.get(role, ()) for role in roles)

    def has_any_role(self, person: str) -> bool:
        return any(person in members for members in self.roles.values())

    def list_roles(self, person: str) -> tuple[str, ...]:
        return tuple(sorted(role for role, members in self.roles.items() if person in members))


def policy_digest(data: bytes) -> str:
    """Return the digest of a policy file, as an operator pins it."""
    return digest_bytes(data)


def key_set_digest(
    *,
    fingerprints: Mapping[str, tuple[str, ...]],
    roles: Mapping[str, frozenset[str]],
    revoked: Iterable[Revocation],
) -> str:
    """Return the digest of the fingerprints with their owners, the roles and the revocations."""
    lines = [f"key {fingerprint} {owner}" for owner, values in fingerprints.items() for fingerprint in values]
    lines += [f"role {role} {','.join(sorted(members))}" for role, members in roles.items()]
    lines += [f"revoked {entry}" for entry in revoked]
    return digest_lines(lines)
