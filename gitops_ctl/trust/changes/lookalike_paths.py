"""Detect paths that some file systems confuse with the policy's path.

Git can store both `.GITOPS-CTL/trust.yaml` and `.gitops-ctl/trust.yaml`, but a case-insensitive checkout has one file
for both. A user who commits there could sign another person's text as the policy. Such a path is rejected, as is
everything in a directory that only resembles the policy's.
"""

from collections.abc import Iterable
from functools import lru_cache

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.folded_name import fold_name
from gitops_ctl.core.repository.tree import PathChange


def reject_lookalikes(paths: Iterable[PathChange], *, policy_path: str) -> None:
    """Raise Refused if an added or changed file could replace the trust policy on a case-insensitive file system.

    Deleting such a file is allowed.
    """
    for change in paths:
        if change.new is not None and is_lookalike(change.path, original=policy_path):
            raise Refused(
                f"some file systems treat {change.path!r} as the trust policy {policy_path} or its directory",
                code=ErrorCode.MALFORMED_OBJECT,
                hint="rename the file",
            )


def is_lookalike(path: str, *, original: str) -> bool:
    """Return True if the first differing segment differs only in case or invisible characters."""
    for segment, original_segment, folded_segment in zip(
        path.split("/"), original.split("/"), _fold_segments(original), strict=False
    ):
        if segment != original_segment:
            return fold_name(segment) == folded_segment
    return False


@lru_cache(maxsize=64)
def _fold_segments(path: str) -> tuple[str, ...]:
    return tuple(map(fold_name, path.split("/")))
