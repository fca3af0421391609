"""Which of several objects of one name a Flux HelmRelease means: a repository may hold the objects of many clusters.

What kustomize puts together is not worked out; namespaces and folders decide, and what they leave open stays open.
"""

from collections.abc import Iterator
from dataclasses import dataclass

from gitops_ctl.cni.values_charts import is_kustomization
from gitops_ctl.cni.values_files import Document, Repository, folder_of
from gitops_ctl.core.jsonvalue import JsonObject, object_at, objects_at, text_at


@dataclass(frozen=True, slots=True)
class Named:
    """An object, or the generator in a kustomization that makes it; `namespace` is empty where it is not told."""

    document: Document
    namespace: str
    generator: JsonObject | None = None


def meant_by(repository: Repository, release: Document, reference: JsonObject) -> list[Named]:
    """The nearest object that fits the kind, name and namespace of a reference; several when none of them is nearer."""
    kind, name = text_at(reference, "kind"), text_at(reference, "name")
    namespace = text_at(reference, "namespace") or release.namespace
    found = [Named(one, one.namespace) for one in repository.objects(kind, name)]
    found += _generators(repository, release, name) if kind == "ConfigMap" else ()
    nearest = _nearest(release, [one for one in found if not _contradict(one.namespace, namespace)])
    return [] if len(nearest) == 1 and _is_anothers(repository, release, nearest[0].document) else nearest


def _generators(repository: Repository, release: Document, name: str) -> Iterator[Named]:
    for document in repository.naming("configMapGenerator", name):
        for generator in objects_at(document.tree, "configMapGenerator") if is_kustomization(document) else ():
            if text_at(generator, "name") == name:
                # A kustomization above the release gives its namespace to both.
                given = text_at(document.tree, "namespace")
                namespace = "" if given and _is_above(document, release) else given or text_at(generator, "namespace")
                yield Named(document, namespace, generator)


def _contradict(one: str, other: str) -> bool:
    """A namespace that is left out or substituted later may be any."""
    return bool(one and other) and one != other and "${" not in one + other


def _nearest(release: Document, found: list[Named]) -> list[Named]:
    """Most folders in common win.  One in a folder aside may be another cluster's: it does not win over one above."""
    above = _closest(release, [one for one in found if _is_above(one.document, release)])
    closest = _closest(release, found)
    if not above or any(one in above for one in closest):
        return above or closest
    return closest + ([] if all(_is_above(release, one.document) for one in closest) else above)


def _closest(release: Document, found: list[Named]) -> list[Named]:
    most = max((_shared(release, one.document) for one in found), default=0)
    return [one for one in found if _shared(release, one.document) == most]


def _is_anothers(repository: Repository, release: Document, document: Document) -> bool:
    """Whether it lies aside, and nearer to a namesake of the release that is no patch."""
    return not _is_above(document, release) and any(
        _shared(other, document) > _shared(release, document)
        and {"chart", "chartRef"} & object_at(other.tree, "spec").keys()
        for other in repository.objects(release.kind, release.name)
    )


def _is_above(one: Document, other: Document) -> bool:
    """Whether the folder of `one` holds `other`, at any depth."""
    return _shared(one, other) == len(_folders(one))


def _shared(one: Document, other: Document) -> int:
    """How many folders from the root they have in common."""
    pairs = list(zip(_folders(one), _folders(other), strict=False))
    return next((place for place, (mine, theirs) in enumerate(pairs) if mine != theirs), len(pairs))


def _folders(document: Document) -> list[str]:
    folder = folder_of(document.file)
    return folder.split("/") if folder else []
