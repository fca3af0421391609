"""What the sources need of the local copies, which they share (ADR 0012).  Pure; sources come as the informer has them."""

from collections.abc import Iterable, Iterator
from contextlib import suppress

from gitops_ctl.core.errors import Refused
from gitops_ctl.core.jsonvalue import JsonObject, text_at
from gitops_ctl.git.fetching import Ref
from gitops_ctl.git.layout import kept_ref
from gitops_ctl.git.repository import proposals_tenant, source_tenant
from gitops_ctl.git.url import GitUrl, parse_url


def tenant_of(source: JsonObject) -> str:
    """Whose copy this source uses."""
    secret = text_at(source, "spec", "credentialsSecretRef", "name")
    return source_tenant(text_at(source, "metadata", "namespace"), secret=secret)


def ref_of(source: JsonObject) -> Ref:
    """What this source follows.

    Raises:
        Refused: no server can have a ref of this name.
    """
    branch = text_at(source, "spec", "ref", "branch")
    return Ref("branch", branch) if branch else Ref("tag", text_at(source, "spec", "ref", "tag"))


def copies_of(sources: Iterable[JsonObject]) -> Iterator[tuple[GitUrl, str]]:
    """Address and tenant of every copy that these sources, or their proposals, may use."""
    for source in sources:
        with suppress(Refused):
            url = parse_url(text_at(source, "spec", "url"), allow_file=True)
            namespace, name = (text_at(source, "metadata", member) for member in ("namespace", "name"))
            yield url, tenant_of(source)
            yield url, proposals_tenant(namespace, source=name)


def needed_by(sources: Iterable[JsonObject], *, tenant: str) -> tuple[str, ...]:
    """Refs, roots and accepted revisions that a collection has to keep; it passes over those of other addresses."""
    needed = set()
    for source in sources:
        if tenant_of(source) == tenant:
            needed.add(text_at(source, "spec", "trust", "root", "commit"))
            needed.update(text_at(source, "status", "accepted", member) for member in ("revision", "tag"))
            with suppress(Refused):
                needed.add(kept_ref(ref_of(source)))
    return tuple(sorted(needed - {""}))
