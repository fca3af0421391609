"""Find the documents and the data of a device in a working tree, and plan edits of them. No file is written."""

import re
from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Final

from gitops_ctl.api.cisco.iosxe_config import IOSXEConfig
from gitops_ctl.api.names import DRIVER_BY_CONFIG_KIND
from gitops_ctl.api.object_names import build_object_name, validate_namespace
from gitops_ctl.api.view import view_as
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import NotFound, Refused
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonValue
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.devices.onboarding.data_edit import FileEdits, ProjectEditor
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.edit.editor import ABSENT, YamlEdit, splice
from gitops_ctl.documents.edit.fields import splice_field
from gitops_ctl.documents.edit.location import DocumentLocation, list_documents
from gitops_ctl.documents.nac.export import find_source
from gitops_ctl.trust.checkout import Checkout
from gitops_ctl.workflows.projects.named_devices import find_result
from gitops_ctl.workflows.projects.resolve_cache import open_resolve_cache
from gitops_ctl.workflows.projects.trees import RepositoryTree, find_resolved_files, open_work_tree

_DOCUMENT_START: Final = re.compile(rb"^(?=---(?:\s|$))", re.MULTILINE)
_OPT_IN_POINTER: Final = "/spec/allowUnconfirmedWrites"


@dataclass(frozen=True, slots=True)
class DeclaredDevice:
    """The documents and the Network as Code data that a repository has for one device. Any part may be missing.

    Attributes:
        inventory: its CiscoDevice.
        configs: the configurations that refer to it.
        data: the editor of the project that has its entry.
        entry: the object name of that entry. It differs from `name` only if deviceRef was edited by hand.
    """

    key: NamespacedName
    inventory: DocumentLocation | None
    configs: tuple[DocumentLocation, ...]
    data: ProjectEditor | None
    entry: str

    @property
    def name(self) -> str:
        return self.key.name

    def require_whole(self) -> tuple[DocumentLocation, ProjectEditor]:
        """Return the CiscoDevice and the editor of the data; raises Refused if the repository lacks one."""
        if self.inventory is None or self.data is None:
            hint = f"run `gitops-ctl onboard {self.name}=ADDRESS` with its address, then this command again"
            what = "address" if self.inventory is None else "data"
            raise Refused(f"the repository has no {what} for {self.name}", code=ErrorCode.USAGE, hint=hint)
        return self.inventory, self.data


class DeviceFiles:
    """Finds the documents and data of devices in a working tree, and collects edits of them without writing files.

    Attributes:
        tree, resolved: the working tree and its resolved files, before the edits.
        edits: the new content of each edited file. None deletes the file.
    """

    def __init__(self, checkout: Checkout, namespace: str) -> None:
        self.checkout = checkout
        self._namespace = namespace
        self.tree = open_work_tree(checkout.path)
        self.resolved = find_resolved_files(self.tree)
        self.edits: FileEdits = {}
        roots = sorted({target.root for target in self.resolved.devices})
        with open_resolve_cache(checkout.path) as cache:
            self._projects = [
                ProjectEditor(self.tree.files, root, self.edits, find_result(cache, root).inputs) for root in roots
            ]

    def list_errors(self) -> list[Diagnostic]:
        """Return the errors that the Network as Code projects had before the edits."""
        return [problem for editor in self._projects for problem in editor.project.problems if problem.is_error]

    def find_device(self, given: str) -> DeclaredDevice | None:
        """Return a device's documents and data, or None. `given` is its object name or its name in the data.

        Raises Refused if several CiscoDevices have that name.
        """
        if not (name := build_object_name(given)):
            return None
        wanted = self._namespace
        documents = [item for item in self.list_documents(name) if not wanted or item.id.namespace in ("", wanted)]
        found = [item for item in documents if (item.id.kind, item.id.name) == ("CiscoDevice", name)]
        configs = tuple(
            item
            for item in documents
            if item.id.kind in DRIVER_BY_CONFIG_KIND and view_as(IOSXEConfig, item.obj).spec.device_ref.name == name
        )
        if len(found) > 1:
            files = format_list([str(item.file) for item in found])
            hint = "choose one with -n"
            raise Refused(f"several devices are named {name}", code=ErrorCode.USAGE, subject=files, hint=hint)
        entry = next((item.id.name for item in configs if is_resolved(item)), name)
        data = next((editor for editor in self._projects if editor.has_device(entry)), None)
        if not (found or configs or data):
            return None
        namespace = next(filter(None, (item.id.namespace for item in (*found, *configs))), wanted)
        key = NamespacedName(validate_namespace(namespace), name)
        return DeclaredDevice(key, next(iter(found), None), configs, data, entry)

    def list_documents(self, text: str) -> Iterator[DocumentLocation]:
        """Yield all documents of the manifest files that contain `text` as a whole word, before any edits."""
        word = re.compile(rb"(?<![\w-])%b(?![\w-])" % re.escape(text.encode()))
        for path in self.tree.manifests:
            data = self.tree.files.read_file(path)
            if b"apiVersion" in data and text.encode() in data and word.search(data):
                yield from list_documents(Path(path), data)

    def read(self, document: DocumentLocation) -> bytes:
        """Return the content of a document's file, with the edits so far."""
        return self.edits.get(document.file.as_posix()) or document.text

    def set_field(self, document: DocumentLocation, path: tuple[str, ...], value: JsonValue) -> None:
        """Plan an edit that sets the field at `path` in a document, creating missing parents. None removes it."""
        before = self.read(document)
        after = splice_field(replace(document, text=before), path, value)
        if after != before:
            self.edits[document.file.as_posix()] = after

    def annotate(self, document: DocumentLocation, name: str, value: str | None) -> None:
        """Plan an edit that sets an annotation of a document. None removes it."""
        self.set_field(document, ("metadata", "annotations", name), value)

    def remove_document(self, document: DocumentLocation) -> None:
        """Plan an edit that removes a document, and its file if that has no other."""
        parts = _DOCUMENT_START.split(self.read(document))
        kept = b"".join(
            part for part in parts if all(item.id != document.id for item in list_documents(document.file, part))
        )
        self.edits[document.file.as_posix()] = kept if list_documents(document.file, kept) else None

    def list_mentions(self, name: str, own: Collection[str]) -> list[str]:
        """Return the tracked files that still have a device's name as a word after the edits, ignoring case.

        The paths in `own` and the generated (resolved) files are left out.
        """
        try:
            found = run_git("grep", "-lzIiF", "--", name, directory=self.checkout.path).split("\0")
        except Refused:  # Git fails if nothing matches
            return []
        word = re.compile(rb"(?<![\w-])%b(?![\w-])" % re.escape(name.encode()), re.IGNORECASE)
        generated = {path for paths in self.resolved.devices.values() for path in paths}

        def read(path: str) -> bytes:
            return (self.edits[path] or b"") if path in self.edits else (self.checkout.path / path).read_bytes()

        return [path for path in sorted({*found} - {"", *own} - generated) if word.search(read(path))]


def is_resolved(config: DocumentLocation) -> bool:
    """Return True for a configuration that was generated from Network as Code data, and not written by hand."""
    return find_source(config.file.as_posix(), config.obj) is not None


def plan_opt_ins(tree: RepositoryTree, devices: Iterable[str]) -> dict[str, bytes]:
    """Return the new content of the files that must change to give these devices `allowUnconfirmedWrites`.

    Raises:
        NotFound, Refused: no CiscoDevice or several have a name, or its file cannot be edited in place.
    """
    edited: dict[str, bytes] = {}
    for device in devices:
        name = build_object_name(device)
        texts = ((path, edited.get(path) or tree.files.read_file(path)) for path in tree.manifests)
        found = [
            document
            for path, text in texts
            if b"CiscoDevice" in text and name.encode() in text
            for document in list_documents(Path(path), text)
            if document.obj.get("kind") == "CiscoDevice" and document.id.name == name
        ]
        if not found:
            hint = "name a device that `gitops-ctl status` lists, or add it with `gitops-ctl onboard`"
            raise NotFound(f"the repository has no device {device}", hint=hint)
        if len(found) > 1:
            message = f"several devices are named {name}"
            files = format_list([str(item.file) for item in found])
            hint = "set allowUnconfirmedWrites: true in the file of the one that you mean"
            raise Refused(message, code=ErrorCode.USAGE, subject=files, hint=hint)
        document = found[0]
        current = found[0].get_value(_OPT_IN_POINTER)
        if current is not True:
            edit = YamlEdit(document.index, _OPT_IN_POINTER, "add" if current is ABSENT else "replace", after=True)
            edited[document.file.as_posix()] = splice(document.text, [edit])
    return edited
