"""Prepare the hooks in the input and output of a render for a Sync that runs them. No I/O."""

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Final

from gitops_ctl.api.gitops.render import Render
from gitops_ctl.api.names import ANNOTATION_DEPENDS_ON, ANNOTATION_HOOK, ANNOTATION_HOOK_INSTALL
from gitops_ctl.core.canonical import canonical_json, digest
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.documents.loader import Document, split_texts
from gitops_ctl.documents.parsing.yaml_parser import ParseLimits, parse_yaml
from gitops_ctl.documents.rules.hooks import RUN_EVENTS, list_hook_events
from gitops_ctl.kube.merge_patch import build_merge_patch

_MAX_PREFIX: Final = 58
"""Maximum length of a `generateName` prefix, as in Kubernetes, so that the name of a Job fits into a label."""


def name_hooks(data: bytes, *, settings: Render, place: str) -> bytes:
    """Return the YAML with `generateName` of each hook replaced by a stable name; unchanged if `hooks` is `Hold`.

    The name's suffix is derived from `place`, which says where the YAML comes from. Kustomize rejects an object without
    a name, and a Sync finds a hook by its name after a restart.
    """
    if settings.hooks == "Hold" or b"generateName" not in data:
        return data
    seen = Counter[str]()

    def rename(text: bytes) -> bytes:
        parsed = parse_yaml(text, limits=ParseLimits(size=2**22), relaxed=True)
        obj = parsed.value if isinstance(parsed.value, Mapping) and not parsed.diagnostics else {}
        metadata = dict(get_object(obj, "metadata"))
        prefix = metadata.pop("generateName", None)
        if not isinstance(prefix, str) or not list_hook_events(obj):
            return text
        seen[prefix] += 1
        name = metadata.get("name") or prefix[:_MAX_PREFIX] + digest([place, prefix, seen[prefix]])[-5:]
        return b"---\n" + canonical_json({**obj, "metadata": {**metadata, "name": name}}) + b"\n"

    return b"".join(rename(text) if b"generateName" in text else text for text in split_texts(data))


def find_copies(documents: Sequence[Document]) -> list[Document]:
    """Return the hooks that repeat an ordinary object, as charts do to give a hook its Secret or ServiceAccount."""
    ordinary = {item.id for item in documents if not list_hook_events(item.tree)}
    return [item for item in documents if item.id in ordinary and list_hook_events(item.tree)]


def build_hook_annotations(document: Document, *, copies: Sequence[Document], is_random: bool) -> dict[str, str]:
    """Return the annotations that mark a document as a hook to run; empty if it has no event at which hooks run.

    `copies` are hooks that repeat an ordinary object. The hook is made to depend on those objects if it shares an event
    with the copy. `is_random` means that its content differs between renders.
    """
    events = list_hook_events(document.tree) & RUN_EVENTS
    if not events:
        return {}
    annotations = {ANNOTATION_HOOK: "Random" if is_random else "Run"}
    if needed := [str(item.id) for item in copies if events & list_hook_events(item.tree)]:
        own = get_str(document.tree, "metadata", "annotations", ANNOTATION_DEPENDS_ON)
        annotations[ANNOTATION_DEPENDS_ON] = ",".join(filter(None, (own, *needed)))
    return annotations


def attach_install_form(document: Document, install: Document | None = None) -> Document:
    """Return the hook with an annotation that holds the merge patch to `install`, its content at an install.

    Without `install`, it gets no such annotation. One in the input is always dropped, because no check has seen its
    content.
    """
    metadata = get_object(document.tree, "metadata")
    annotations = dict(get_object(metadata, "annotations"))
    if annotations.pop(ANNOTATION_HOOK_INSTALL, None) is None and install is None:
        return document
    if install is not None:
        patch = build_merge_patch(_with_labels(document.tree), _with_labels(install.tree))
        annotations[ANNOTATION_HOOK_INSTALL] = canonical_json(patch).decode()
    return replace(document, tree={**document.tree, "metadata": {**metadata, "annotations": annotations}})


def _with_labels(obj: JsonObject) -> JsonObject:
    """Return the object with an empty `metadata.labels` if it has none.

    A merge patch between two such objects then removes single labels, and leaves those that the Sync adds.
    """
    return {**obj, "metadata": {"labels": {}, **get_object(obj, "metadata")}}
