"""Determine which shared clones and objects the GitSources need (docs/explanation/manager.md).

The functions are pure and take GitSources from the informer cache.
"""

from collections.abc import Iterable, Iterator
from contextlib import suppress

from gitops_ctl.api.gitops.kinds import GitSource
from gitops_ctl.api.view import view_as
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.repository.clones.cache import get_proposal_tenant, get_source_tenant
from gitops_ctl.core.repository.clones.layout import get_local_ref
from gitops_ctl.core.repository.remote.fetch import Ref
from gitops_ctl.core.repository.url import GitUrl, parse_url


def get_tenant(source: GitSource) -> str:
    """Return the key that separates this GitSource's clone from others: its namespace and credentials Secret."""
    secret = source.spec.credentials_secret_ref
    return get_source_tenant(source.metadata.namespace, secret=secret.name if secret else "")


def get_ref(source: GitSource) -> Ref:
    """Return the ref that this source follows.

    Raises:
        Refused: the name is not a valid ref.
    """
    ref = source.spec.ref
    return Ref("branch", ref.branch) if ref.branch else Ref("tag", ref.tag or "")


def list_clones(sources: Iterable[JsonObject]) -> Iterator[tuple[GitUrl, str]]:
    """Yield the URL and tenant of every clone that these sources or their Proposals may use."""
    for obj in sources:
        source = view_as(GitSource, obj)
        with suppress(Refused):
            url = parse_url(source.spec.url, allow_file=True)
            yield url, get_tenant(source)
            yield url, get_proposal_tenant(source.metadata.namespace, source=source.metadata.name)


def list_needed_objects(sources: Iterable[JsonObject], *, tenant: str) -> tuple[str, ...]:
    """Return what garbage collection must keep for the GitSources of `tenant`: refs, trust roots and accepted objects.

    The result covers all their URLs. Garbage collection skips the entries that a clone does not have.
    """
    needed = set()
    for obj in sources:
        source = view_as(GitSource, obj)
        if get_tenant(source) == tenant:
            if trust := source.spec.trust:
                needed.add(trust.root.commit)
            if accepted := source.status.accepted:
                needed.update((accepted.revision, accepted.tag or ""))
            with suppress(Refused):
                needed.add(get_local_ref(get_ref(source)))
    return tuple(sorted(needed - {""}))
