"""One change of some devices: finds their files, collects the edits, and commits them through the flow of `commit`."""

import functools
import re
from collections.abc import Callable, Collection, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any, Final

from gitops_ctl.api.names import DRIVER_BY_CONFIG_KIND
from gitops_ctl.api.object_names import validate_namespace
from gitops_ctl.app.projects.trees import RepositoryTree, find_resolved_files, open_work_tree
from gitops_ctl.cli.commit.command import commit_options
from gitops_ctl.cli.commit.draft import require_plain_head
from gitops_ctl.cli.commit.flow import CommitRequest, commit_change
from gitops_ctl.cli.nac.options import report_problems
from gitops_ctl.cli.output import echo
from gitops_ctl.cli.prepare_change import DocumentLocation, list_documents
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import NotFound, Refused
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonValue, get_str
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.devices.onboarding.data_edit import FileEdits, ProjectEditor
from gitops_ctl.documents.edit.editor import ABSENT, SpliceRefused, YamlEdit, read_value, splice
from gitops_ctl.documents.edit.flow import splice_addition
from gitops_ctl.documents.nac.device import build_object_name
from gitops_ctl.documents.nac.export import find_source
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.trust.checkout import Checkout, open_checkout

_DOCUMENT_START: Final = re.compile(rb"^(?=---(?:\s|$))", re.MULTILINE)


@dataclass(frozen=True, slots=True)
class DeclaredDevice:
    """What the repository has of one device. Any part may be missing if it was removed by hand.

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
        """Return the CiscoDevice and the editor; raises Refused if one is missing."""
        if self.inventory is None or self.data is None:
            hint = f"run `gitops-ctl onboard {self.name}=ADDRESS` with its address, then this command again"
            what = "address" if self.inventory is None else "data"
            raise Refused(f"the repository has no {what} for {self.name}", code=ErrorCode.USAGE, hint=hint)
        return self.inventory, self.data


class DeviceChange:
    """The working tree with the edits of one command. No file changes before `commit`."""

    def __init__(self, checkout: Checkout, request: CommitRequest) -> None:
        self.checkout, self.request = checkout, request
        self.parent = require_plain_head(checkout)
        self.tree: RepositoryTree = open_work_tree(checkout.path)
        self.edits: FileEdits = {}
        roots = sorted({target.root for target in find_resolved_files(self.tree).devices})
        self._projects = [ProjectEditor(self.tree.files, root, self.edits) for root in roots]
        problems = [problem for editor in self._projects for problem in editor.project.problems if problem.is_error]
        report_problems(problems, checkout.path)

    def find_device(self, given: str) -> DeclaredDevice | None:
        """Return the device with this name, which may be spelt as in the data."""
        if not (name := build_object_name(given)):
            return None
        wanted = self.request.target.namespace
        documents = [item for item in self.list_documents(name) if not wanted or item.id.namespace in ("", wanted)]
        found = [item for item in documents if (item.id.kind, item.id.name) == ("CiscoDevice", name)]
        configs = tuple(
            item
            for item in documents
            if item.id.kind in DRIVER_BY_CONFIG_KIND and get_str(item.obj, "spec", "deviceRef", "name") == name
        )
        if len(found) > 1:
            files, hint = format_list([str(item.file) for item in found]), "choose one with -n"
            raise Refused(f"several devices are named {name}", code=ErrorCode.USAGE, subject=files, hint=hint)
        entry = next((item.id.name for item in configs if is_resolved(item)), name)
        data = next((editor for editor in self._projects if editor.has_device(entry)), None)
        if not (found or configs or data):
            return None
        namespace = next(filter(None, (item.id.namespace for item in (*found, *configs))), wanted)
        key = NamespacedName(validate_namespace(namespace), name)
        return DeclaredDevice(key, next(iter(found), None), configs, data, entry)

    def require_device(self, given: str) -> DeclaredDevice:
        """Like `find_device`; raises NotFound."""
        if (device := self.find_device(given)) is None:
            raise NotFound(f"the repository has no device {given}", hint="`gitops-ctl status` lists the devices")
        return device

    def list_documents(self, text: str) -> Iterator[DocumentLocation]:
        """Yield the documents of the files that contain a text, as they were before the edits."""
        word = re.compile(rb"(?<![\w-])%b(?![\w-])" % re.escape(text.encode()))
        for path in self.tree.manifests:
            if (
                b"apiVersion" in (data := self.tree.files.read_file(path))
                and text.encode() in data
                and word.search(data)
            ):
                yield from list_documents(Path(path), data)

    def read(self, document: DocumentLocation) -> bytes:
        """Return the file of a document with the edits so far."""
        return self.edits.get(document.file.as_posix()) or document.text

    def set_field(self, document: DocumentLocation, path: tuple[str, ...], value: JsonValue) -> None:
        """Set a field of a document, with the mappings above it. None removes it."""
        text = self.read(document)

        def read(steps: tuple[str, ...]) -> object:
            return read_value(text, document=document.index, pointer=format_pointer(steps))

        if read(path) == (ABSENT if value is None else value):
            return
        try:
            if read(path) is not ABSENT:
                edit = YamlEdit(
                    document.index, format_pointer(path), "remove" if value is None else "replace", after=value
                )
                text = splice(text, [edit])
            else:
                while read(path[:-1]) is ABSENT:
                    path, value = path[:-1], {path[-1]: value}
                text = splice_addition(text, YamlEdit(document.index, format_pointer(path), "add", after=value))
        except SpliceRefused as error:
            error.subject = str(document.file)
            raise
        self.edits[document.file.as_posix()] = text

    def annotate(self, document: DocumentLocation, name: str, value: str | None) -> None:
        """Set an annotation of a document. None removes it."""
        self.set_field(document, ("metadata", "annotations", name), value)

    def remove_document(self, document: DocumentLocation) -> None:
        """Remove a document, and its file if it has no other."""
        parts = _DOCUMENT_START.split(self.read(document))
        kept = b"".join(
            part for part in parts if all(item.id != document.id for item in list_documents(document.file, part))
        )
        self.edits[document.file.as_posix()] = kept if list_documents(document.file, kept) else None

    def print_mentions(self, name: str, own: Collection[str]) -> None:
        """Name the files in which the name of a device is still written after the edits, apart from `own`."""
        with suppress(Refused):  # Git fails if nothing matches
            found = run_git("grep", "-lzIiF", "--", name, directory=self.checkout.path).split("\0")
            word = re.compile(rb"(?<![\w-])%b(?![\w-])" % re.escape(name.encode()), re.IGNORECASE)
            generated = {path for paths in find_resolved_files(self.tree).devices.values() for path in paths}
            files = [
                path
                for path in sorted({*found} - {"", *own} - generated)
                if word.search(
                    (self.edits[path] or b"") if path in self.edits else (self.checkout.path / path).read_bytes()
                )
            ]
            if files:
                echo(f"The text {name} stays in {format_list(files)}, for example in the description of a port.")

    def commit(self, message: str, *, enforced: Collection[str] | None = None) -> str:
        """Show the change, ask and sign it. `message` is used if the user gave none."""
        echo("")
        request = replace(self.request, message=self.request.message.strip() or message)
        return commit_change(self.checkout, self.tree, request, edits=self.edits, enforced=enforced)

    @contextmanager
    def undo_unless_signed(self, undo: Callable[[], None]) -> Iterator[None]:
        """Call `undo` if the block fails before a commit or a proposal exists. A failed push comes after that."""

        def list_tips() -> str:
            return run_git("rev-parse", "HEAD", "--branches", directory=self.checkout.path)

        before = list_tips()
        try:
            yield
        except BaseException:
            if list_tips() == before:
                undo()
            raise


def is_resolved(config: DocumentLocation) -> bool:
    """Return True for a configuration that was written from the data."""
    return find_source(config.file.as_posix(), config.obj) is not None


def device_command(function: Callable[..., None]) -> Callable[..., None]:
    """Add the options of `commit` to a command, which receives a `DeviceChange` as its first argument."""

    @commit_options
    @functools.wraps(function)
    def run(*, directory: Path, **options: Any) -> None:
        request = CommitRequest(
            **{name: options.pop(name) for name in ("message", "yes", "push", "policy_path", "target")}
        )
        with open_checkout(directory) as checkout:
            function(DeviceChange(checkout, request), **options)

    return run
