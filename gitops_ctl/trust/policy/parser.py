"""Parse and validate a trust policy file: its document, schema, keys and consistency.

The errors of a stage are collected, each with its line, so that one run reports them together.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field

from pydantic import ValidationError

from gitops_ctl.api.base import list_validation_errors
from gitops_ctl.api.gitops.trust_policy import Merges, PersonKey, PlainKey, TrustPolicyDocument
from gitops_ctl.api.gitops.trust_policy import PolicyRule as RuleModel
from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.core.canonical import canonical_json
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_causes
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import GroupKind
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.documents.loader import Document, load
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.trust.changes.config_verbs import DEVICE_CONFIG_KINDS
from gitops_ctl.trust.policy.globs import Glob
from gitops_ctl.trust.policy.keys import KeyOwner, KeyRing, OpenPgpKey, OwnerKind, TrustedKey
from gitops_ctl.trust.policy.model import (
    ANY_DEVICE_CONFIG,
    POLICY_KIND,
    POLICY_LIMIT_BYTES,
    ForgeMerges,
    PolicyRule,
    Proposer,
    Revocation,
    TrustedPerson,
    TrustPolicy,
    key_set_digest,
    policy_digest,
)
from gitops_ctl.trust.signatures.openpgp import CertificateRefused, list_lookup_names, load_certificate
from gitops_ctl.trust.signatures.ssh_key import SshFormatError, SshKey, SshUnsupported, parse_key_line

__all__ = ["TrustPolicy", "key_set_digest", "load_policy", "policy_digest"]

_MAX_SHOWN = 10


@dataclass(frozen=True, slots=True)
class _PolicyDiagnostic:
    pointer: str
    message: str


def load_policy(data: bytes, *, path: str = POLICY_PATH) -> TrustPolicy:
    """Parse and validate a policy file.

    Raises:
        Refused: POLICY_INVALID. The message lists up to ten invalid fields with their lines.
    """
    document = _load_document(data, path=path)
    try:
        model = TrustPolicyDocument.model_validate_json(canonical_json(document.tree), by_alias=True, by_name=False)
    except ValidationError as error:
        diagnostics = [
            _PolicyDiagnostic(format_pointer(location), message) for location, message in list_validation_errors(error)
        ]
        raise _invalid_error(document, diagnostics) from None
    parser = _PolicyParser(path=path)
    policy = parser.parse(model, data=data)
    if parser.diagnostics:
        raise _invalid_error(document, parser.diagnostics)
    return policy


def _load_document(data: bytes, *, path: str) -> Document:
    def refused(text: str, location: str = path) -> Refused:
        return Refused(text, code=ErrorCode.POLICY_INVALID, subject=location)

    if len(data) > POLICY_LIMIT_BYTES:
        raise refused(f"the policy has {len(data)} bytes; the limit is {POLICY_LIMIT_BYTES}")
    loaded = load(data, file=path)
    for problem in loaded.problems:
        if problem.is_error:
            raise refused(problem.message, problem.place)
    others = [document for document in loaded.documents if document.gvk.group_kind != POLICY_KIND]
    if others:
        line, column = others[0].where("/kind")
        raise refused(f"the policy file contains a document of kind {others[0].gvk.kind}", f"{path}:{line}:{column}")
    if len(loaded.documents) != 1:
        raise refused(f"the policy file contains {len(loaded.documents)} TrustPolicy documents; exactly one is needed")
    return loaded.documents[0]


def _invalid_error(document: Document, diagnostics: Iterable[_PolicyDiagnostic]) -> Refused:
    all_diagnostics = list(diagnostics)
    problems = []
    for diagnostic in all_diagnostics:
        line, column = document.where(diagnostic.pointer)
        problems.append((f"{document.file}:{line}:{column} {diagnostic.pointer or '/'}", diagnostic.message))
    line, column = document.where(all_diagnostics[0].pointer)
    return Refused(
        format_causes(problems, limit=_MAX_SHOWN),
        code=ErrorCode.POLICY_INVALID,
        subject=f"{document.file}:{line}:{column}",
    )


def _convert_merges(merges: Merges) -> ForgeMerges:
    return ForgeMerges(
        merges.require_reviews,
        merges.reviewer_roles,
        frozenset(merges.allow_verbs),
        allow_squash=merges.allow_squash,
        allow_forge_commits=merges.allow_forge_commits,
        has_keys=bool(merges.forge_keys),
    )


@dataclass(slots=True)
class _PolicyParser:
    """Builds a `TrustPolicy` from a schema-validated document, and collects errors in its keys, names and rules."""

    path: str
    diagnostics: list[_PolicyDiagnostic] = field(default_factory=list)
    ssh: dict[bytes, tuple[SshKey, TrustedKey]] = field(default_factory=dict)
    ssh_cas: dict[bytes, list[TrustedKey]] = field(default_factory=dict)
    openpgp: dict[str, OpenPgpKey] = field(default_factory=dict)
    owners: dict[str, str] = field(default_factory=dict)
    fingerprints: dict[str, list[str]] = field(default_factory=dict)

    def parse(self, model: TrustPolicyDocument, *, data: bytes) -> TrustPolicy:
        self._read_keys(model)
        self._check_names(model)
        rules = tuple(self._parse_rules(model))
        roles = {role: frozenset(names) for role, names in model.roles.items()}
        revoked = tuple(self._parse_revocations(model))
        fingerprints = {owner: tuple(sorted(values)) for owner, values in self.fingerprints.items()}
        policy = TrustPolicy(
            digest=policy_digest(data),
            key_set_digest=key_set_digest(fingerprints=fingerprints, roles=roles, revoked=revoked),
            path=self.path,
            people={
                person.name: TrustedPerson(
                    person.name,
                    person.user,
                    frozenset(email.lower() for email in person.emails),
                    person.forge_accounts,
                )
                for person in model.people
            },
            roles=roles,
            rules=rules,
            merges=None if model.merges is None else _convert_merges(model.merges),
            proposers={
                entry.name: Proposer(entry.name, self._parse_globs(entry.paths, "")) for entry in model.proposers
            },
            revoked=revoked,
            keys=self._build_key_ring(),
            fingerprints=fingerprints,
            requires_review=model.require_review,
            mentions_review="require_review" in model.model_fields_set,
            allows_branch_updates=model.allow_branch_updates,
        )
        if policy.find_rule(path=self.path, verb="trust", kind=POLICY_KIND) is None:
            self._report(
                "/rules", f"no rule grants the verb trust on {self.path}, so the policy could never be changed"
            )
        return policy

    def _report(self, pointer: str, message: str) -> None:
        self.diagnostics.append(_PolicyDiagnostic(pointer, message))

    def _build_key_ring(self) -> KeyRing:
        by_name: dict[str, list[OpenPgpKey]] = {}
        for key in self.openpgp.values():
            for name in list_lookup_names(key):
                by_name.setdefault(name, []).append(key)
        return KeyRing(
            ssh=self.ssh,
            ssh_cas={blob: tuple(entries) for blob, entries in self.ssh_cas.items()},
            openpgp={name: tuple(keys) for name, keys in by_name.items()},
        )

    def _read_keys(self, model: TrustPolicyDocument) -> None:
        for number, person in enumerate(model.people):
            owner = KeyOwner(OwnerKind.PERSON, person.name)
            for index, key in enumerate(person.keys):
                self._read_key(key, owner=owner, pointer=f"/people/{number}/keys/{index}")
        for number, proposer in enumerate(model.proposers):
            owner = KeyOwner(OwnerKind.PROPOSER, proposer.name)
            for index, plain in enumerate(proposer.keys):
                self._read_key(plain, owner=owner, pointer=f"/proposers/{number}/keys/{index}")
            self._parse_globs(proposer.paths, f"/proposers/{number}/paths")
        if model.merges:
            for index, plain in enumerate(model.merges.forge_keys):
                self._read_key(plain, owner=KeyOwner(OwnerKind.FORGE, ""), pointer=f"/merges/forgeKeys/{index}")

    def _read_key(self, key: PersonKey | PlainKey, *, owner: KeyOwner, pointer: str) -> None:
        ca = key.ssh_certificate_authority if isinstance(key, PersonKey) else None
        trusted = TrustedKey(
            owner=owner,
            valid_from=from_rfc3339(key.valid_from) if key.valid_from else None,
            valid_until=from_rfc3339(key.valid_until) if key.valid_until else None,
            require_user_verification=key.require_user_verification,
            namespaces=key.namespaces,
            principals=ca.principals if ca else (),
        )
        if trusted.valid_from and trusted.valid_until and trusted.valid_from >= trusted.valid_until:
            self._report(f"{pointer}/validUntil", "validUntil is not after validFrom")
        try:
            if ca is not None:
                self._add_ssh_ca(ca.key, trusted=trusted, pointer=f"{pointer}/sshCertificateAuthority")
            elif key.ssh is not None:
                self._add_ssh(key.ssh, trusted=trusted, pointer=f"{pointer}/ssh")
            elif key.openpgp is not None:
                self._reject_ssh_options(key, pointer=pointer)
                loaded = load_certificate(key.openpgp.certificate, fingerprint=key.openpgp.fingerprint, trusted=trusted)
                self._add_openpgp(loaded, pointer=f"{pointer}/openpgp")
        except SshUnsupported as error:
            self._report(f"{pointer}", f"the SSH key is not accepted: {error}")
        except SshFormatError as error:
            self._report(f"{pointer}", f"the SSH key cannot be read: {error}")
        except CertificateRefused as error:
            self._report(f"{pointer}/openpgp", f"the OpenPGP certificate is not accepted: {error}")

    def _reject_ssh_options(self, key: PersonKey | PlainKey, *, pointer: str) -> None:
        if key.require_user_verification:
            self._report(f"{pointer}/requireUserVerification", "only sk- keys and certified keys can verify their user")
        if "namespaces" in key.model_fields_set:
            self._report(f"{pointer}/namespaces", "only SSH keys have namespaces")

    def _add_ssh(self, line: str, *, trusted: TrustedKey, pointer: str) -> None:
        key = parse_key_line(line)
        if trusted.require_user_verification and not key.is_security_key:
            self._report(pointer, "requireUserVerification: only sk- keys and certified keys can verify their user")
        if self._claim(key.fingerprint, owner=trusted.owner, pointer=pointer):
            self.ssh[key.blob] = (key, trusted)

    def _add_ssh_ca(self, line: str, *, trusted: TrustedKey, pointer: str) -> None:
        key = parse_key_line(line)
        before = self.ssh_cas.setdefault(key.blob, [])
        if not before and key.fingerprint in self.owners:
            self._report(pointer, f"{key.fingerprint} is already the key of {self.owners[key.fingerprint]}")
            return
        for other in before:
            if shared := set(other.principals) & set(trusted.principals):
                self._report(pointer, f"principal {min(shared)} of this CA already belongs to {other.owner}")
        before.append(trusted)
        self.owners[key.fingerprint] = "a certificate authority"
        self.fingerprints.setdefault(str(trusted.owner), []).append(f"{key.fingerprint} (authority)")

    def _add_openpgp(self, key: OpenPgpKey, *, pointer: str) -> None:
        # A list, not a generator, so that every duplicate is reported.
        free = [self._claim(name, owner=key.trusted.owner, pointer=pointer) for name in (key.fingerprint, *key.subkeys)]
        if all(free):
            self.openpgp[key.fingerprint] = key

    def _claim(self, fingerprint: str, *, owner: KeyOwner, pointer: str) -> bool:
        if fingerprint in self.owners:
            self._report(pointer, f"key {fingerprint} already belongs to {self.owners[fingerprint]}")
            return False
        self.owners[fingerprint] = str(owner)
        shown = fingerprint if fingerprint.startswith("SHA256:") else fingerprint.upper()
        self.fingerprints.setdefault(str(owner), []).append(shown)
        return True

    def _check_names(self, model: TrustPolicyDocument) -> None:
        seen: set[str] = set()
        named = [(f"/people/{number}/name", person.name) for number, person in enumerate(model.people)]
        named += [(f"/proposers/{number}/name", entry.name) for number, entry in enumerate(model.proposers)]
        for pointer, name in named:
            if name in seen:
                self._report(pointer, f"the name {name} is used twice")
            seen.add(name)
        people = {person.name for person in model.people}
        for role, members in model.roles.items():
            for number, name in enumerate(members):
                if name not in people:
                    self._report(format_pointer(("roles", role, number)), f"there is no person {name}")
        if model.merges:
            for number, role in enumerate(model.merges.reviewer_roles):
                if role not in model.roles:
                    self._report(f"/merges/reviewerRoles/{number}", f"there is no role {role}")

    def _parse_rules(self, model: TrustPolicyDocument) -> Iterator[PolicyRule]:
        for number, rule in enumerate(model.rules):
            for index, role in enumerate(rule.roles):
                if role not in model.roles:
                    self._report(f"/rules/{number}/roles/{index}", f"there is no role {role}")
            members = {name for role in rule.roles for name in model.roles.get(role, ())}
            if rule.threshold > len(members):
                message = f"threshold {rule.threshold} can never be reached: the roles have {len(members)} people"
                self._report(f"/rules/{number}/threshold", message)
            yield self._parse_rule(rule, number=number)

    def _parse_rule(self, rule: RuleModel, *, number: int) -> PolicyRule:
        return PolicyRule(
            number=number + 1,
            paths=None if rule.paths is None else self._parse_globs(rule.paths, f"/rules/{number}/paths"),
            kinds=None if rule.kinds is None else _parse_kinds(rule.kinds),
            verbs=frozenset(rule.verbs),
            roles=rule.roles,
            threshold=rule.threshold,
            distinct=rule.distinct_from_author,
            passes_deny=rule.passes_deny,
        )

    def _parse_revocations(self, model: TrustPolicyDocument) -> Iterator[Revocation]:
        for number, entry in enumerate(model.revoked):
            fingerprint = entry.fingerprint if entry.fingerprint.startswith("SHA256:") else entry.fingerprint.lower()
            if entry.distrust_from is None:
                yield Revocation(fingerprint, commit=entry.after, keeps_commit=True)
                continue
            if "T" not in entry.distrust_from:
                yield Revocation(fingerprint, commit=entry.distrust_from)
                continue
            try:
                yield Revocation(fingerprint, time=from_rfc3339(entry.distrust_from))
            except ValueError, OverflowError:
                self._report(f"/revoked/{number}/from", f"{entry.distrust_from} is not a valid time")

    def _parse_globs(self, patterns: Iterable[str], pointer: str) -> tuple[Glob, ...]:
        globs = []
        for index, pattern in enumerate(patterns):
            try:
                globs.append(Glob(pattern))
            except ValueError as error:
                if pointer:
                    self._report(f"{pointer}/{index}", f"{pattern!r}: {error}")
        return tuple(globs)


def _parse_kinds(names: Iterable[str]) -> frozenset[GroupKind]:
    kinds = frozenset(map(GroupKind.parse, names))
    return kinds.union(DEVICE_CONFIG_KINDS) - {ANY_DEVICE_CONFIG} if ANY_DEVICE_CONFIG in kinds else kinds
