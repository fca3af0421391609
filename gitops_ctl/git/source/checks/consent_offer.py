"""Show on the forge what a person must sign: each due annotation with its file, and one patch that adds them all.

A value is shown whole or not at all, because a part of it is of no use.
"""

import json
import re
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from typing import Final

import pygit2

from gitops_ctl.api.names import ANNOTATION_ALLOW_HALTED_CHANGE, ANNOTATION_ALLOW_OUTSIDE_WINDOW
from gitops_ctl.core.conditions import format_list, pluralize
from gitops_ctl.core.redact import redact_text
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import find_entry
from gitops_ctl.documents.edit.editor import SpliceRefused
from gitops_ctl.documents.edit.flow import splice_any_style
from gitops_ctl.documents.edit.location import build_annotation_edits, list_documents
from gitops_ctl.git.forge.messages import MAX_BODY, MAX_LINE, format_code, format_code_block
from gitops_ctl.git.source.checks.previews import ConsentFile, ConsentOffer
from gitops_ctl.jobs.change import DueAnnotation

_MAX_LISTED: Final = 5
_MIN_ROOM: Final = 15_000
_FRAME: Final = 2_000
"""The characters of the section apart from its entries and its patch."""
_UNSAFE: Final = re.compile(r"<!--|[\x00-\x08\x0b-\x1f\x7f\u200b-\u200f\u2028-\u202e\u2060-\u2069\ufeff]")
_EFFECTS: Final = {
    ANNOTATION_ALLOW_OUTSIDE_WINDOW: (
        "is optional: the change goes on by itself. With it, a device is written at once, outside its maintenance "
        "window and ahead of its stage."
    ),
    ANNOTATION_ALLOW_HALTED_CHANGE: (
        "writes a change that has failed, or that is held after a restore, so no patch adds it. For a failed change, "
        "choose one device: the same value counts in the file of each halted one."
    ),
}
"""The consents that lift a safeguard which the rest of the comment does not describe."""
_PATCH_END: Final = "# end of the patch"
"""Git refuses a patch whose last line is unfinished, and a forge's copy button drops the last line break."""


def build_offer(store: ObjectStore, commit: str, due: Iterable[DueAnnotation]) -> ConsentOffer:
    """Return the due annotations by file, each file with its patch for `commit`."""
    by_file: dict[str, list[DueAnnotation]] = {}
    for item in dict.fromkeys(due):
        by_file.setdefault(item.file, []).append(item)

    files = []
    room = MAX_BODY
    for path, own in sorted(by_file.items()):
        if sum(len(item.value) for item in own) > room:
            continue
        annotations = tuple((f"{item.object.kind} {item.object.name}", item.key, item.value) for item in own)
        file = ConsentFile(path, annotations, _build_patch(store, commit, path, own))
        files.append(file)
        room -= len(file.patch or _format_entry(file))
    return ConsentOffer(tuple(files), len(by_file))


def _build_patch(store: ObjectStore, commit: str, path: str, due: Sequence[DueAnnotation]) -> str:
    """Return the patch that annotates one file, or "" if there is none that a comment can carry unchanged."""
    entry = find_entry(store, store.links(commit).tree, path) if path else None
    if entry is None or not entry.is_file or any(item.key == ANNOTATION_ALLOW_HALTED_CHANGE for item in due):
        return ""

    old = store.blob(entry.id)
    new = old
    for item in due:
        # A configuration is large, and its metadata usually ends where its spec begins.
        start, spec, rest = new.partition(b"\nspec:")
        if spec and (edited := _annotate(start + b"\n", item)):
            new = edited.removesuffix(b"\n") + spec + rest
        elif edited := _annotate(new, item):
            new = edited
        else:
            return ""

    # Among several documents, the context has to name the right one. Otherwise less of it lets more files fit.
    context = 3 if b"\n---" in old else 1
    text = pygit2.Patch.create_from(old, new, old_as_path=path, new_as_path=path, context_lines=context).text or ""
    _, header, hunks = text.partition("\n--- ")
    patch = re.sub(r"(?m)^(@@ .*? @@).*", r"\1", f"{header}{hunks}".lstrip("\n"))
    quoted = "\n".join(line for line in patch.splitlines() if not line.startswith(("+", "@@", "--- ")))
    return "" if _UNSAFE.search(patch) or redact_text(quoted) != quoted else patch


def _annotate(text: bytes, due: DueAnnotation) -> bytes:
    """Return YAML with the annotation, or b"" if it does not declare the object or cannot be edited."""
    wanted = (due.object, due.object._replace(namespace=""))
    document = next((item for item in list_documents(Path(due.file), text) if item.id in wanted), None)
    if document is None:
        return b""
    try:
        return splice_any_style(text, build_annotation_edits(document, name=due.key, value=due.value)).text
    except SpliceRefused:
        return b""


def format_offer(offer: ConsentOffer, *, place: str, room: int) -> list[str]:
    """Return the Markdown blocks of an offer. `place` says where to commit it, and `room` is what the comment has left."""
    if not offer.count:
        return []
    room = max(room, _MIN_ROOM) - _FRAME

    listed = []
    for file in offer.files:
        if (offer.count <= _MAX_LISTED or not file.patch) and len(_format_entry(file)) < room:
            listed.append(file)
            room -= len(_format_entry(file)) + 2

    patched = []
    for file in offer.files:
        if file.patch and len(file.patch) < room:
            patched.append(file)
            room -= len(file.patch)

    blocks = ["### What to sign", f"If you mean it, add this to `metadata.annotations` in a signed commit {place}."]
    keys = {key for file in offer.files for _, key, _ in file.annotations}
    blocks += (f"`{key}` {effect}" for key, effect in _EFFECTS.items() if key in keys)
    blocks += map(_format_entry, listed)
    blocks += _format_patch(patched, lacks_listed=not set(listed) <= set(patched))
    if left := offer.count - len({*listed, *patched}):
        blocks.append(
            f"There is no room for {pluralize(left, 'more file')}. This comment shows the next ones once these are "
            "signed. `gitops-ctl consent` has all of them."
        )
    return blocks


def _format_entry(file: ConsentFile) -> str:
    place = format_code(file.path, limit=MAX_LINE) if file.path else "the document that declares it"
    blocks: list[str] = []
    for name, key, value in file.annotations:
        # In JSON's quotes, any value is one line of YAML, and can hide no marker.
        line = f"{key}: {json.dumps(value)}".replace("<", "\\u003c")
        blocks += (f"For {format_code(name)}, in {place}:", format_code_block([line], language="yaml"))
    return "\n\n".join(blocks)


def _format_patch(files: Sequence[ConsentFile], *, lacks_listed: bool) -> Iterator[str]:
    if not files:
        return
    keys = sorted({format_code(key) for file in files for _, key, _ in file.annotations})
    others = " Edit the other files above by hand." if lacks_listed else ""
    yield (
        f"This patch adds {format_list(keys)}. Save it as `../consent.patch`, and run `git apply ../consent.patch` in "
        f"the top directory of your clone.{others}"
    )
    block = format_code_block(["".join(file.patch for file in files) + _PATCH_END], language="diff")
    yield f"<details><summary>The patch for {pluralize(len(files), 'file')}</summary>\n\n{block}\n\n</details>"
