"""Resolve a HelmRelease's reference when a multi-cluster repository has several objects of that name.

Kustomize builds are not evaluated. Namespaces and directories decide, and if they do not, the reference stays
ambiguous.
"""

import posixpath
from collections.abc import Iterator
from dataclasses import dataclass

from gitops_ctl.clusters.operations.kube_proxy.values.files import RepositoryFiles, YamlDocument
from gitops_ctl.clusters.operations.kube_proxy.values.helm import is_kustomization
from gitops_ctl.core.json_value import JsonObject, get_object, get_objects, get_str


@dataclass(frozen=True, slots=True)
class ReferencedObject:
    """An object, or the kustomize generator that creates it. `namespace` is empty if unspecified."""

    document: YamlDocument
    namespace: str
    generator: JsonObject | None = None


def resolve_reference(
    repository: RepositoryFiles, release: YamlDocument, reference: JsonObject
) -> list[ReferencedObject]:
    """Return the objects that a HelmRelease's reference may mean: those that match and are in the nearest directory.

    Kind, name and namespace must match; a kustomize generator counts as its ConfigMap. The result has several if there
    is a tie, and none if nothing matches or the only match belongs to another release.
    """
    kind = get_str(reference, "kind")
    name = get_str(reference, "name")
    namespace = get_str(reference, "namespace") or release.namespace
    candidates = [ReferencedObject(item, item.namespace) for item in repository.objects(kind, name)]
    candidates += _generators(repository, release, name) if kind == "ConfigMap" else ()
    nearest = _nearest(
        release, [candidate for candidate in candidates if not _namespaces_conflict(candidate.namespace, namespace)]
    )
    return [] if len(nearest) == 1 and _belongs_to_other_release(repository, release, nearest[0].document) else nearest


def _generators(repository: RepositoryFiles, release: YamlDocument, name: str) -> Iterator[ReferencedObject]:
    for document in repository.containing("configMapGenerator", name):
        if not is_kustomization(document):
            continue
        for generator in get_objects(document.obj, "configMapGenerator"):
            if get_str(generator, "name") == name:
                # A kustomization above the release sets the namespace of both.
                given = get_str(document.obj, "namespace")
                namespace = "" if given and _is_above(document, release) else given or get_str(generator, "namespace")
                yield ReferencedObject(document, namespace, generator)


def _namespaces_conflict(first: str, other: str) -> bool:
    """Return True if two namespaces differ. One that is omitted or substituted later matches any."""
    return bool(first and other) and first != other and "${" not in first + other


def _nearest(release: YamlDocument, candidates: list[ReferencedObject]) -> list[ReferencedObject]:
    """Return the candidates that share the longest path with the release; several if that is ambiguous.

    A sibling directory may be another cluster's, so it never wins over a parent directory.
    """
    above = _closest(release, [candidate for candidate in candidates if _is_above(candidate.document, release)])
    closest = _closest(release, candidates)
    if not above or any(item in above for item in closest):
        return above or closest
    return closest + ([] if all(_is_above(release, item.document) for item in closest) else above)


def _closest(release: YamlDocument, candidates: list[ReferencedObject]) -> list[ReferencedObject]:
    depth = max((_common_depth(release, candidate.document) for candidate in candidates), default=0)
    return [candidate for candidate in candidates if _common_depth(release, candidate.document) == depth]


def _belongs_to_other_release(repository: RepositoryFiles, release: YamlDocument, document: YamlDocument) -> bool:
    """Return True if the document is in a sibling directory and closer to another release of the same name."""
    return not _is_above(document, release) and any(
        _common_depth(other, document) > _common_depth(release, document)
        and {"chart", "chartRef"} & get_object(other.obj, "spec").keys()
        for other in repository.objects(release.kind, release.name)
    )


def _is_above(first: YamlDocument, other: YamlDocument) -> bool:
    """Return True if the file of `other` is in the directory of `first`, or in a directory below it."""
    return _common_depth(first, other) == len(_path_parts(first))


def _common_depth(first: YamlDocument, other: YamlDocument) -> int:
    """Return the number of leading directories that two documents share."""
    pairs = list(zip(_path_parts(first), _path_parts(other), strict=False))
    return next((index for index, (mine, theirs) in enumerate(pairs) if mine != theirs), len(pairs))


def _path_parts(document: YamlDocument) -> list[str]:
    directory = posixpath.dirname(document.file)
    return directory.split("/") if directory else []
