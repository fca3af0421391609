"""Finds what a directory already has, and makes a draft of the next commit beside it.

The draft is a temporary clone. So a failure leaves the directory as it was, and uncommitted edits stay uncommitted:
committing one could change an enforced device. Only the first run takes the data as it is in the working tree.
"""

import posixpath
import shutil
import tempfile
from collections.abc import Collection, Iterable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Final

from gitops_ctl.api.cisco.iosxe_config import IOSXEConfig
from gitops_ctl.api.names import DRIVER_BY_CONFIG_KIND, GROUP, POLICY_PATH
from gitops_ctl.api.view import view_as
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.repository.git_cli import list_git_ignored, run_git
from gitops_ctl.documents.files.ignore import IGNORE_FILE
from gitops_ctl.documents.files.nac_data import KIND_BY_PRODUCT, is_data_file
from gitops_ctl.documents.files.selection import select_files
from gitops_ctl.documents.files.worktree import read_entry, scan_worktree
from gitops_ctl.documents.loader import Document, load
from gitops_ctl.documents.nac.controllers.products import list_file_products, select_device_files
from gitops_ctl.documents.nac.export import find_source, is_same_source
from gitops_ctl.documents.nac.files import DirectoryFiles
from gitops_ctl.documents.nac.terraform import guess_root
from gitops_ctl.documents.nac.writer import format_yaml
from gitops_ctl.workflows.checkout.repository import UserRepository, find_user_repository
from gitops_ctl.workflows.projects.resolve import resolve_files

_KIND_MARKS: Final = (b"CiscoDevice", b"Sync", *map(str.encode, DRIVER_BY_CONFIG_KIND))
_VARIABLE_FILES: Final = (".tfvars", ".tfvars.json")
"""Terraform's variable files often hold passwords, so they are never added to Git."""


@dataclass(frozen=True, slots=True)
class RepositoryContents:
    """The CiscoDevices (by name), device configurations and Syncs that `onboard` found in a repository.

    `roots` has the directory of the Network as Code project of each product, such as `iosxe`, that has data.
    """

    roots: Mapping[str, str]
    devices: Mapping[str, Document]
    configs: tuple[Document, ...]
    syncs: tuple[Document, ...]

    def list_roots(self) -> list[str]:
        """Return the path of each Network as Code project, once."""
        return list(dict.fromkeys(self.roots.values()))

    def choose_root(self, product: str) -> str:
        """Return the project directory for new data of a product: its own, else another product's, else ""."""
        return self.roots.get(product, next(iter(self.roots.values()), ""))

    def list_enforced(self) -> dict[str, Document]:
        """Return the configurations that are written to their devices, by the name of the device."""
        specs = ((item, view_as(IOSXEConfig, item.tree).spec) for item in self.configs)
        return {spec.device_ref.name: item for item, spec in specs if spec.drift_policy == "revert"}


@dataclass(frozen=True, slots=True)
class DraftRepository(UserRepository):
    """A user's checkout, which may not be a Git repository yet, and the temporary clone that `onboard` edits.

    Attributes:
        draft: the directory of that clone.
        adopted: uncommitted files of the user that were copied into the draft.
    """

    draft: Path
    contents: RepositoryContents
    adopted: frozenset[str]

    def list_changes(self) -> dict[str, bytes]:
        """Return the content of the draft's new and modified files by path, except Terraform variable files.

        Raises:
            Refused: USAGE, writing one to the checkout would overwrite an uncommitted edit.
        """
        names = _list_names(self.draft, "ls-files", "-z", "--others", "--modified")
        changes = {
            name: (self.draft / name).read_bytes() for name in sorted(names) if not name.endswith(_VARIABLE_FILES)
        }
        tracked = _list_names(self.draft, "ls-files", "-z")
        edited = _list_names(self.checkout, "diff", "-z", "--name-only", "HEAD") if self.head else set()
        for name in changes.keys() - self.adopted:
            file = self.checkout / name
            if file.exists() and (name in edited or name not in tracked) and file.read_bytes() != changes[name]:
                message = "onboarding has to write this file, which has uncommitted changes; nothing was written"
                hint = "commit them with `gitops-ctl commit`, or move the file away, and run this command again"
                raise Refused(message, code=ErrorCode.USAGE, subject=str(file), hint=hint)
        return changes

    def list_secret_users(self, directory: str) -> list[JsonObject]:
        """Return the documents of the draft's YAML files in `directory` that contain `secretRefs`."""
        contents = ((file.name, file.read_bytes()) for file in (self.draft / directory).glob("*.yaml"))
        return [
            item.tree for name, data in contents if b"secretRefs:" in data for item in load(data, file=name).documents
        ]

    def require_committed_data(self, names: Collection[str]) -> None:
        """Raise Refused if the checkout's uncommitted data defines one of the devices to import, `names`.

        It would otherwise be defined twice. Nothing is checked while the repository has no CiscoDevice.
        """
        if not self.contents.devices or not run_git("status", "--porcelain", directory=self.checkout):
            return
        projects = (resolve_files(DirectoryFiles(self.checkout), root) for root in self.contents.list_roots())
        defined = (device for project in projects for device in project.devices if device.object_name in names)
        if device := next(defined, None):
            message = f"the data of {device.name} is not committed"
            hint = "commit it with `gitops-ctl commit`, or remove it to have the device imported"
            raise Refused(message, code=ErrorCode.USAGE, subject=str(device.origin), hint=hint)

    def write(self, name: str, text: str) -> None:
        """Write a file into the draft."""
        (self.draft / name).parent.mkdir(parents=True, exist_ok=True)
        (self.draft / name).write_text(text, encoding="utf-8")

    def write_new(self, name: str, document: JsonObject) -> None:
        """Write a document into a new file of the draft. Raise Refused if the path is taken."""
        if (self.draft / name).exists():
            message = f"this file is needed for a {document['kind']}, and holds something else"
            raise Refused(message, code=ErrorCode.USAGE, subject=name, hint="rename it, and commit that")
        self.write(name, format_yaml(document))

    def ignore(self, patterns: Iterable[str]) -> None:
        """Add the patterns that it lacks to the draft's ignore file."""
        file = self.draft / IGNORE_FILE
        before = file.read_text(encoding="utf-8").splitlines() if file.is_file() else []
        if added := [pattern for pattern in dict.fromkeys(patterns) if pattern not in before]:
            self.write(IGNORE_FILE, "".join(f"{line}\n" for line in (*before, *added)))

    def adopt(self, names: Iterable[str]) -> DraftRepository:
        """Copy these files into the draft as they are in the working tree, with the trust policy and the ignore file."""
        copied = frozenset(_copy_edited(self.checkout, self.draft, (POLICY_PATH, IGNORE_FILE, *names)))
        return replace(self, adopted=self.adopted | copied)


@contextmanager
def open_draft(directory: Path, *, adopts_devices: bool = True) -> Iterator[DraftRepository]:
    """Yield the repository that contains `directory`, with a temporary clone in which to prepare its next commit.

    An empty directory is a new repository of its own. With `adopts_devices`, and if no CiscoDevice is committed
    yet, the uncommitted data and documents of devices are copied into the clone.
    """
    found = find_user_repository(directory)
    checkout = found.checkout
    with tempfile.TemporaryDirectory(prefix="gitops-ctl-onboard-") as temporary:
        draft = Path(temporary).resolve()
        settings = ("-c", "core.hooksPath=/dev/null", "-c", "core.autocrlf=false")
        command = ("clone", "--quiet", "--shared", *settings, str(checkout), ".") if found.head else ("init", "--quiet")
        run_git(*command, directory=draft)
        contents = read_contents(draft)
        adopted = frozenset(() if contents.devices or not adopts_devices else _adopt_working_tree(checkout, draft))
        if adopted:
            contents = read_contents(draft)
        yield DraftRepository(checkout, found.branch, found.head, draft, contents, adopted)


def _list_names(directory: Path, *arguments: str) -> set[str]:
    return set(run_git(*arguments, directory=directory).split("\0")) - {""}


def _adopt_working_tree(checkout: Path, draft: Path) -> Iterator[str]:
    """Copy uncommitted data, device documents and the trust policy into the draft, and yield their paths."""
    contents = read_contents(checkout)
    names = {
        POLICY_PATH,
        IGNORE_FILE,
        *(item.file for item in (*contents.devices.values(), *contents.configs, *contents.syncs)),
    }
    for root in contents.list_roots():
        names.update(resolve_files(DirectoryFiles(checkout), root).input_files)
    return _copy_edited(checkout, draft, names)


def _copy_edited(checkout: Path, draft: Path, names: Iterable[str]) -> Iterator[str]:
    for name in names:
        file = checkout / name
        copy = draft / name
        if file.is_file() and not (copy.is_file() and copy.read_bytes() == file.read_bytes()):
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(file, copy)
            yield name


def read_contents(root: Path) -> RepositoryContents:
    """Find the Network as Code projects, CiscoDevices, device configurations and Syncs below a directory."""
    entries = scan_worktree(root, excluded=frozenset(list_git_ignored(root)))
    data_files: list[str] = []
    documents: list[Document] = []
    for entry in select_files(entries, path="", read=lambda entry: read_entry(entry, root=root)).files:
        content = read_entry(entry, root=root)
        if is_data_file(entry.path, content):
            data_files.append(entry.path)
        elif any(mark in content for mark in _KIND_MARKS):
            documents += load(content, file=entry.path).documents
    configs = tuple(item for item in documents if item.id.kind in DRIVER_BY_CONFIG_KIND)
    return RepositoryContents(
        _find_projects(DirectoryFiles(root), data_files, configs),
        {item.id.name: item for item in documents if item.id.kind == "CiscoDevice"},
        configs,
        tuple(item for item in documents if item.id.group_kind == (GROUP, "Sync")),
    )


def _guess_roots(files: DirectoryFiles, data_files: list[str], *, has_resolved: bool) -> dict[str, set[str]]:
    """Return the project directories that the data files suggest, by product."""
    own = {
        name: list_file_products(files, name) & KIND_BY_PRODUCT.keys()
        for name in select_device_files(files, data_files)
    }
    if not has_resolved and not any(own.values()):  # nothing names a product
        own = {name: {"iosxe"} for name in own}

    directories = {posixpath.dirname(name) for name in own}
    guessed: dict[str, set[str]] = {}
    for name, products in own.items():
        for product in products:
            guessed.setdefault(product, set()).add(guess_root(files, name, directories))
    return guessed


def _find_projects(files: DirectoryFiles, data_files: list[str], configs: Iterable[Document]) -> dict[str, str]:
    products = {kind: product for product, kind in KIND_BY_PRODUCT.items()}
    resolved: dict[str, set[str]] = {}
    for item in configs:
        if (root := find_source(item.file, item.tree)) is not None:
            resolved.setdefault(products[item.id.kind], set()).add(root)
    guessed = _guess_roots(files, data_files, has_resolved=bool(resolved))
    # A resolved project may be named by its data directory, and may hold the other product too.
    named = {root for roots in resolved.values() for root in roots}
    for product in guessed.keys() - resolved.keys():
        resolved[product] = {next((old for old in named if is_same_source(old, new)), new) for new in guessed[product]}
    for roots in resolved.values():
        if len(roots) > 1:
            listed = format_list(sorted(root or "." for root in roots))
            raise Refused(
                f"the repository has several Network as Code projects: {listed}",
                code=ErrorCode.USAGE,
                hint="add devices to one of them with `gitops-ctl nac import`, or onboard them in a new directory",
            )
    return {product: min(resolved[product]) for product in KIND_BY_PRODUCT if product in resolved}
