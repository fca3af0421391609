"""Find the GitSources of a cluster that read the repository of a checkout."""

from pathlib import Path
from typing import TYPE_CHECKING
from urllib.parse import unquote

from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.kube.resources import GIT_SOURCE
from gitops_ctl.trust.checkout import Checkout

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient

_COMMIT_FIELDS = (("spec", "trust", "root", "commit"), ("status", "accepted", "revision"))


async def list_checkout_sources(client: KubeClient, checkout: Checkout, *, namespace: str) -> list[JsonObject]:
    """Return the GitSources whose trust root or accepted commit is in the checkout.

    URLs are not compared, because one repository has many.
    """
    return [
        source
        for source in (await client.list_all(GIT_SOURCE.path(namespace))).items
        if any((commit := get_str(source, *field)) and checkout.store.contains(commit) for field in _COMMIT_FIELDS)
    ]


def reads_checkout(source: JsonObject, checkout: Checkout) -> bool:
    """Return True if a source reads the checkout itself, so that a commit needs no push."""
    scheme, _, path = get_str(source, "spec", "url").partition("://")
    places = (checkout.path, Path(checkout.repository.path))
    return scheme == "file" and Path(unquote(path)).resolve() in (place.resolve() for place in places)


def describe_ref(source: JsonObject) -> str:
    """Return what a source follows, such as `the branch main`."""
    tag = get_str(source, "spec", "ref", "tag")
    return f"the tag {tag}" if tag else f"the branch {get_str(source, 'spec', 'ref', 'branch')}"
