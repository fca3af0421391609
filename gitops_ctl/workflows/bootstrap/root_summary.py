"""Summarize a trust root for confirmation: its commit, signer, policy digest, people and keys."""

import tempfile
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, NotFound, Refused
from gitops_ctl.core.repository.objects import RawCommit
from gitops_ctl.core.repository.remote.transport import (
    Credentials,
    FetchLimits,
    FetchRequest,
    FetchResult,
    GitTransport,
    Ref,
)
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import find_entry
from gitops_ctl.core.repository.url import parse_url
from gitops_ctl.trust.policy.parser import TrustPolicy, load_policy
from gitops_ctl.trust.verdict import CommitRefused
from gitops_ctl.trust.verify.signers import VerificationTimes, verify_signer


@dataclass(frozen=True, slots=True)
class RemoteBranch:
    """A branch of a remote repository, with the settings to fetch it."""

    url: str
    branch: str
    policy_path: str
    credentials: Credentials | None = None
    ca: bytes | None = None
    known_hosts: bytes | None = None
    allow_file: bool = False
    timeout_s: float = 60.0


@dataclass(frozen=True, slots=True)
class RootSummary:
    """A commit that is to be pinned as the trust root, with its policy, for the user to confirm.

    `signer` describes who signed it, or why the signature is not accepted. `store` is the temporary clone.
    """

    commit: RawCommit
    signer: str
    policy: TrustPolicy
    store: Path

    @property
    def digest(self) -> str:
        return self.policy.digest

    def format_lines(self) -> list[str]:
        """Return lines that show the root commit, its signer, the policy digest, and the people with roles and keys.

        A second person compares the commit ID and digest with their own clone.
        """
        lines = [
            f"root commit    {self.commit.id}",
            f"  subject      {self.commit.subject}",
            f"  committer    {self.commit.committer_name} <{self.commit.committer_email}>",
            f"  signed by    {self.signer}",
            f"trust policy   {self.policy.path}",
            f"  digest       {self.digest}",
            "people",
        ]
        keys = self.policy.fingerprints
        for name in sorted(self.policy.people):
            roles = ", ".join(self.policy.list_roles(name)) or "no role"
            lines.append(f"  {name} ({roles})")
            lines += [f"    {fingerprint}" for fingerprint in keys.get(name, ())]
        others = sorted(owner for owner in keys if owner not in self.policy.people)
        for owner in others:
            lines.append(f"key of the {owner}")
            lines += [f"    {fingerprint}" for fingerprint in keys[owner]]
        return lines


@asynccontextmanager
async def fetch_root_summary(
    remote: RemoteBranch, *, transport: GitTransport, now: datetime
) -> AsyncIterator[RootSummary]:
    """Fetch a branch's tip into a temporary directory, and yield its summary as a proposed trust root.

    Raises:
        NotFound: the branch or the trust policy does not exist.
        Refused: the URL or the policy is invalid.
        TransientError: the server is unreachable or rejects the credentials.
    """
    with tempfile.TemporaryDirectory(prefix="gitops-ctl-bootstrap-") as directory:
        repository = Path(directory) / "repository"
        request = FetchRequest(
            url=parse_url(remote.url, allow_file=remote.allow_file),
            repository=repository,
            ref=Ref("branch", remote.branch),
            credentials=remote.credentials,
            ca=remote.ca,
            known_hosts=remote.known_hosts,
            limits=FetchLimits(timeout_s=remote.timeout_s),
            shallow_only=True,
        )
        fetched = await _fetch(transport, request)
        with ObjectStore.open(repository) as store:
            commit = store.commit(fetched.tip)
            policy = _load_root_policy(store, commit, path=remote.policy_path)
            signer = _describe_signer(store, commit, policy=policy, now=now)
        yield RootSummary(commit, signer, policy, repository)


async def _fetch(transport: GitTransport, request: FetchRequest) -> FetchResult:
    try:
        return await transport.fetch(request)
    except GitopsError as error:
        if error.code is ErrorCode.REF_NOT_FOUND:  # the default hint refers to a GitSource, which does not exist yet
            error.hint = "push the branch, or choose another with --branch"
        raise


def _load_root_policy(store: ObjectStore, commit: RawCommit, *, path: str) -> TrustPolicy:
    entry = find_entry(store, commit.tree, path)
    if entry is None:
        raise NotFound(
            f"the tip {commit.id} has no trust policy",
            code=ErrorCode.POLICY_INVALID,
            subject=path,
            hint="create one with `gitops-ctl trust init`, then sign, commit and push it",
        )
    result = store.read(entry.id)
    if result.kind != "blob":
        raise Refused("the trust policy is not a regular file", code=ErrorCode.POLICY_INVALID, subject=path)
    return load_policy(result.data, path=path)


def _describe_signer(store: ObjectStore, commit: RawCommit, *, policy: TrustPolicy, now: datetime) -> str:
    """Describe who signed the root. This is informational: the root is trusted because the user confirms it."""
    try:
        signer = verify_signer(store, commit, policy=policy, revoked=policy.revoked, times=VerificationTimes(now, now))
    except CommitRefused as error:
        if error.details.person:
            return f"a key in the policy, but the commit would be rejected ({error.message})"
        return f"no key in the policy ({error.message})"
    return f"{signer.key.owner}, key {signer.fingerprint}"
