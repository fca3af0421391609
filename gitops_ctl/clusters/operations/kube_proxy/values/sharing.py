"""Find the clusters that an edit of Cilium's values affects.

A repository does not declare its clusters. Instead, the references of kustomize, Flux and Argo CD are followed upwards
from the deployment: each separate chain of references deploys the values once more.
"""

import posixpath
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from itertools import islice
from pathlib import PurePosixPath
from typing import Final

from gitops_ctl.clusters.operations.kube_proxy.values.files import RepositoryFiles, YamlDocument
from gitops_ctl.clusters.operations.kube_proxy.values.helm import KUSTOMIZATIONS, is_kustomization
from gitops_ctl.clusters.operations.kube_proxy.values.model import CiliumDeployment
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.json_value import JsonObject, get_bool, get_list, get_object, get_objects, get_str

_MAX_CHAINS: Final = 200

_Chain = tuple[tuple[str, str], ...]
"""Title and file of a deployment, and of each object above it."""


def find_consumers(repository: RepositoryFiles, deployments: Iterable[CiliumDeployment]) -> list[str]:
    """Return a sorted title for each separate chain of references that deploys one of the Cilium `deployments`.

    Each chain probably stands for a cluster. The result is empty if there is only one and no ApplicationSet is in it.
    """
    references = _ReferenceIndex(repository)
    starts = [(deployment.title, deployment.file) for deployment in deployments]
    chains = list(islice(references.walk(starts), _MAX_CHAINS))
    # A kustomization that nothing deploys, such as an index of all bases, is not a cluster.
    deployed = [chain for chain in chains if any(title in references.deployers for title, _ in chain)]
    if deployed:
        reached = {chain[0] for chain in deployed}
        chains = deployed + [chain for chain in chains if chain[0] not in reached]
    uses = Counter(link for chain in chains for link in chain)
    titles = {_name_chain(chain, uses) for chain in chains}
    is_generated = any(title.startswith("ApplicationSet ") for chain in chains for title, _ in chain)
    return sorted(titles) if len(titles) > 1 or is_generated else []


def _name_chain(chain: _Chain, uses: Counter[tuple[str, str]]) -> str:
    """Return a title for a chain of references, made of the links that no other chain has, or else its last link.

    `uses` counts the chains that each link is in. Any of the unique links may carry the cluster's name.
    """
    own = [link[0] for link in chain if uses[link] == 1] or [chain[-1][0]]
    return own[0] if len(own) == 1 else f"{own[0]} (below {format_list(own[1:])})"


class _ReferenceIndex:
    """Index of the kustomizations, Flux Kustomizations and Argo CD Applications that include each file or directory.

    Attributes:
        deployers: the titles of the Flux and Argo CD objects among them.
    """

    def __init__(self, repository: RepositoryFiles) -> None:
        self._repository = repository
        self._directories = {str(directory) for file in repository.paths for directory in PurePosixPath(file).parents}
        self._by_path: dict[str, list[tuple[tuple[str, str], bool]]] = defaultdict(list)
        self.deployers: set[str] = set()
        files = {
            item.file for word in ("resources", "bases", "components", "path") for item in repository.containing(word)
        }
        for file in sorted(files):
            for document in repository.documents(file):
                self._add(document)

    def walk(self, starts: Sequence[tuple[str, str]]) -> Iterator[_Chain]:
        """Yield each chain of including objects, from one of `starts` up to an object that nothing else includes.

        Each start and each link of a chain is a title and a file.
        """
        stack: list[_Chain] = [(start,) for start in starts]
        while stack:
            chain = stack.pop()
            # Flux deploys the directory that contains its own Kustomization, so references form cycles.
            parents = [link for link in dict.fromkeys(self._find_parents(chain[-1][1])) if link not in chain]
            stack += [(*chain, link) for link in parents]
            if not parents:
                yield chain

    def _find_parents(self, file: str) -> Iterator[tuple[str, str]]:
        yield from (link for link, _ in self._by_path.get(file, ()))
        is_entry = posixpath.basename(file) in KUSTOMIZATIONS
        for depth, directory in enumerate(map(str, PurePosixPath(file).parents)):
            has_kustomization = any(_join(directory, name) in self._repository for name in KUSTOMIZATIONS)
            if has_kustomization and not (is_entry and depth == 0):
                return  # a kustomization lists its resources explicitly
            yield from (link for link, recurses in self._by_path.get(directory, ()) if recurses or depth == 0)

    def _add(self, document: YamlDocument) -> None:
        if is_kustomization(document):
            for field_name in ("resources", "bases", "components"):
                for path in get_list(document.obj, field_name):
                    target = _join(posixpath.dirname(document.file), str(path))
                    self._by_path[target].append(((document.file, document.file), False))
            return
        title = f"{document.kind} {document.name} in {document.file}"
        for path, recurses in _read_paths(document):
            self.deployers.add(title)
            self._by_path[self._resolve(document.file, path)].append(((title, document.file), recurses))

    def _resolve(self, file: str, path: str) -> str:
        """Return the repository path that a Flux or Argo CD object in `file` means by `path`.

        The path is relative to the repository, or to a parent directory of `file` that is packaged as an artifact.
        """
        candidates = [_join(str(root), path.lstrip("/")) for root in reversed(PurePosixPath(file).parents)]
        return next((candidate for candidate in candidates if candidate in self._directories), candidates[0])


def _read_paths(document: YamlDocument) -> Iterator[tuple[str, bool]]:
    """Yield the directories that a Flux or Argo CD object deploys, and whether it recurses into them."""
    spec: JsonObject = get_object(document.obj, "spec")
    if document.kind == "Kustomization" and (path := get_str(spec, "path")):
        # Every repository has a root: that path means this one only with the source that `flux bootstrap` creates.
        if _join(".", path.lstrip("/")) != "." or get_str(spec, "sourceRef", "name") == "flux-system":
            yield path, True
        yield from ((posixpath.join(path, str(item)), False) for item in get_list(spec, "components"))
    elif document.kind in ("Application", "ApplicationSet"):
        spec = get_object(spec, "template", "spec") or spec
        for source in get_objects(spec, "sources") or (get_object(spec, "source"),):
            if path := get_str(source, "path"):
                yield path, get_bool(source, "directory", "recurse")


def _join(directory: str, path: str) -> str:
    return posixpath.normpath(posixpath.join(directory, path))
