"""Read the trust policy of any commit, parsing each blob once."""

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.lru import LruCache
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import find_entry
from gitops_ctl.trust.policy.model import POLICY_LIMIT_BYTES, TrustPolicy
from gitops_ctl.trust.policy.parser import load_policy

PolicyCache = LruCache[tuple[str, str], TrustPolicy]
"""Policies by (path, blob ID)."""


class PolicyReader:
    """Reads and caches the trust policy at one path from the commits of one Git object store."""

    def __init__(self, store: ObjectStore, *, path: str, cache: PolicyCache) -> None:
        self._store = store
        self._path = path
        self._cache = cache
        self.override: TrustPolicy | None = None
        """If set, replaces the policy of every commit. Used to test a policy against history."""
        self._blobs: LruCache[str, str] = LruCache(1024)

    def get(self, commit: str) -> TrustPolicy:
        """Return the parsed trust policy of a commit, or `override` if that is set.

        Raises:
            Refused: POLICY_INVALID if it is missing, not a regular file, or invalid.
            NotFound: the commit or one of its trees is missing.
        """
        if self.override is not None:
            return self.override
        blob = self.get_blob_id(commit)
        if blob is None:
            raise Refused(
                f"the tree of {commit} has no trust policy at {self._path}",
                code=ErrorCode.POLICY_INVALID,
                subject=self._path,
                hint=f"restore {self._path}",
            )
        cached = self._cache.get((self._path, blob))
        return cached or self._cache.put((self._path, blob), self._read(blob))

    def get_blob_id(self, commit: str) -> str | None:
        """Return the blob ID of a commit's policy file, or None if it is missing or not a regular file."""
        cached = self._blobs.get(commit)
        if cached is None:
            entry = find_entry(self._store, self._store.links(commit).tree, self._path)
            cached = self._blobs.put(commit, entry.id if entry is not None and entry.is_file else "")
        return cached or None

    def _read(self, blob: str) -> TrustPolicy:
        size = self._store.size(blob)
        if size > POLICY_LIMIT_BYTES:
            raise Refused(
                f"the policy has {size} bytes; the limit is {POLICY_LIMIT_BYTES}",
                code=ErrorCode.POLICY_INVALID,
                subject=self._path,
            )
        return load_policy(self._store.blob(blob), path=self._path)
