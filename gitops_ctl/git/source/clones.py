"""Determine which shared clones and objects the GitSources need (ADR 0012).

The functions are pure and take GitSources from the informer cache.
"""

from collections.abc import Iterable, Iterator
from contextlib import suppress

from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.core.repository.clones.cache import get_proposal_tenant, get_source_tenant
from gitops_ctl.core.repository.clones.layout import get_local_ref
from gitops_ctl.core.repository.remote.fetch import Ref
from gitops_ctl.core.repository.url import GitUrl, parse_url


def get_tenant(source: JsonObject) -> str:
    """Return the tenant whose clone this source uses."""
    secret = get_str(source, "spec", "credentialsSecretRef", "name")
    return get_source_tenant(get_str(source, "metadata", "namespace"), secret=secret)


def get_ref(source: JsonObject) -> Ref:
    """Return the ref that this source follows.

    Raises:
        Refused: the name is not a valid ref.
    """
    branch = get_str(source, "spec", "ref", "branch")
    return Ref("branch", branch) if branch else Ref("tag", get_str(source, "spec", "ref", "tag"))


def list_clones(sources: Iterable[JsonObject]) -> Iterator[tuple[GitUrl, str]]:
    """Yield the URL and tenant of every clone that these sources or their Proposals may use."""
    for source in sources:
        with suppress(Refused):
            url = parse_url(get_str(source, "spec", "url"), allow_file=True)
            namespace, name = (get_str(source, "metadata", key) for key in ("namespace", "name"))
            yield url, get_tenant(source)
            yield url, get_proposal_tenant(namespace, source=name)


def list_needed_objects(sources: Iterable[JsonObject], *, tenant: str) -> tuple[str, ...]:
    """Return the refs, roots and revisions to keep. Garbage collection skips those of other URLs."""
    needed = set()
    for source in sources:
        if get_tenant(source) == tenant:
            needed.add(get_str(source, "spec", "trust", "root", "commit"))
            needed.update(get_str(source, "status", "accepted", key) for key in ("revision", "tag"))
            with suppress(Refused):
                needed.add(get_local_ref(get_ref(source)))
    return tuple(sorted(needed - {""}))
