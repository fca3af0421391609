"""The files that the programs get to see: collected first, and written to disk only if the output is not cached.

A file that was not collected does not exist for the programs, so the collected files are all that can affect the
output. The workspace has the repository in `repository/`, and each remote Git base in a directory of its own.
"""

import posixpath
import stat
from collections.abc import Iterator
from dataclasses import dataclass, field
from itertools import accumulate
from pathlib import Path
from typing import Final

from gitops_ctl.core.canonical import digest_bytes, digest_lines
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.documents.files.selection import TreeFile, is_symlink
from gitops_ctl.documents.parsing.yaml_parser import ParseLimits, parse_yaml
from gitops_ctl.sync.render.errors import build_render_error
from gitops_ctl.sync.render.trees import MAX_BYTES, MAX_FILES, FileTree

REPOSITORY: Final = "repository"
_MAX_LINKS: Final = 16
_MAX_DEPTH: Final = 64
_MAX_PARSED_BYTES: Final = 2**20


def join_path(directory: str, relative: str) -> str | None:
    """Return the normalized path within a tree, or None if it is absolute or leaves the tree."""
    path = posixpath.normpath(posixpath.join(directory, relative))
    return None if path.partition("/")[0] in ("", "..") else "" if path == "." else path


@dataclass
class Mount:
    """Collects the files that a render reads from one tree. They appear under the directory `name` in the workspace.

    Attributes:
        files: the files and symlinks, by path in the tree.
        resources: the files that a kustomization lists as resources, as opposed to patches or data.
        links: the target of each symlink, as a path in the tree.
        directories: the directories that are read as a whole.
        scanned: the directories whose kustomization is generated from what they contain.
        lists: files that decide which other files are read, whether they exist or not.
    """

    name: str
    tree: FileTree
    files: dict[str, TreeFile] = field(default_factory=dict)
    resources: set[str] = field(default_factory=set)
    links: dict[str, str] = field(default_factory=dict)
    directories: set[str] = field(default_factory=set)
    scanned: set[str] = field(default_factory=set)
    lists: set[str] = field(default_factory=set)
    _size: int = 0
    _visited: int = 0

    def locate(self, path: str) -> str:
        """Return the path in the workspace, its "place", of a path in this tree."""
        return f"{self.name}/{path}".rstrip("/")

    def find(self, path: str, *, hops: int = 0) -> TreeFile | None:
        """Return the file or directory at a normalized path, or None. Symlinks are followed and recorded as inputs."""
        entry: TreeFile | None = TreeFile("", stat.S_IFDIR)
        if not path:  # the root
            return entry
        for name in path.split("/"):
            if entry is None or not stat.S_ISDIR(entry.mode):
                return None
            entry = self.tree.list_directory(entry.path).get(name)
            if entry is not None and is_symlink(entry):
                entry = self._follow(entry, hops=hops + 1)
            elif entry is not None and not (stat.S_ISREG(entry.mode) or stat.S_ISDIR(entry.mode)):
                raise build_render_error(f"{entry.path} is a submodule or a special file, which is not read")
        return entry

    def _follow(self, link: TreeFile, *, hops: int) -> TreeFile | None:
        target = join_path(posixpath.dirname(link.path), self.tree.read(link).decode(errors="replace"))
        if target is None or hops > _MAX_LINKS:
            problem = "leaves the repository" if target is None else "is part of a loop"
            raise build_render_error(f"the symlink {link.path} {problem}", hint="replace it with the files themselves")
        self.files[link.path] = link
        self.links[link.path] = target
        self.lists.add(link.path)
        if (found := self.find(target, hops=hops)) is None:
            # Whoever deleted the target, or a link on the way to it, decided what is read in its place.
            self.lists.update(accumulate(target.split("/"), posixpath.join))
        return found

    def add(self, entry: TreeFile) -> None:
        """Record a regular file as an input of the render. Raise Refused if the inputs then exceed `MAX_BYTES`."""
        if entry.path not in self.files:
            self.files[entry.path] = entry
            self._size += self.tree.get_size(entry)
            if self._size > MAX_BYTES:
                raise build_render_error(f"the inputs exceed {MAX_BYTES // 2**20} MiB at {entry.path}")

    def require_file(self, path: str) -> TreeFile:
        """Record a file as an input of the render and return its entry. Raise Refused if it does not exist."""
        entry = self.find(path)
        if entry is None or not stat.S_ISREG(entry.mode):
            raise build_render_error(f"the file {path} does not exist", hint="commit it, or correct the path")
        self.add(entry)
        return entry

    def add_directory(self, directory: str) -> None:
        """Record everything below a directory, and all that its symlinks point to, as inputs of the render."""
        pending = [directory]
        while pending:
            if (current := pending.pop()) in self.directories:
                continue
            self.directories.add(current)
            for child in self.list_children(current):
                entry = self.find(child.path)
                if entry is not None and stat.S_ISDIR(entry.mode):
                    pending.append(entry.path)
                elif entry is not None:
                    self.add(entry)

    def list_children(self, directory: str) -> list[TreeFile]:
        """List a directory. Raise Refused once too many entries were listed in total, or if it is nested too deeply.

        A few Git objects can describe a billion files.
        """
        children = self.tree.list_directory(directory)
        self._visited += len(children)
        if self._visited > MAX_FILES or directory.count("/") > _MAX_DEPTH:
            raise build_render_error(f"the inputs exceed {MAX_FILES} files or {_MAX_DEPTH} levels at {directory}")
        return list(children.values())

    def parse(self, entry: TreeFile) -> JsonObject:
        """Record a file as an input of the render and return the YAML mapping in it. Raise Refused if it is invalid."""
        self.add(entry)
        data = self.tree.read(entry)
        if len(data) > _MAX_PARSED_BYTES:
            raise build_render_error(f"{entry.path} is larger than {_MAX_PARSED_BYTES // 2**20} MiB")
        parsed = parse_yaml(data, limits=ParseLimits(size=16 * len(data) + 2**16), relaxed=True)
        if parsed.diagnostics:
            problem = parsed.diagnostics[0]
            raise build_render_error(f"{entry.path}:{problem.line}: {problem.message}", hint=problem.hint)
        if not isinstance(parsed.value, dict | None):
            raise build_render_error(f"{entry.path} does not contain a YAML mapping")
        return parsed.value or {}


@dataclass
class Workspace:
    """All inputs of one render.

    Attributes:
        generated: files that gitops-ctl writes. They replace collected files at the same place.
        fetched: downloaded files, whose names contain their digests.
        aliases: symlinks that gitops-ctl adds, with the places that they point to.
    """

    repository: Mount
    bases: dict[str, Mount] = field(default_factory=dict)
    generated: dict[str, bytes] = field(default_factory=dict)
    fetched: dict[str, Path] = field(default_factory=dict)
    aliases: dict[str, str] = field(default_factory=dict)

    def compute_digest(self) -> str:
        """Return a digest of all inputs. It reads no file that has a Git ID."""
        lines = [
            f"{mount.locate(entry.path)} {entry.mode} {entry.id or digest_bytes(mount.tree.read(entry))}"
            for mount, entry in self._list_entries()
        ]
        lines += [f"{place} {digest_bytes(data)}" for place, data in self.generated.items()]
        lines += [f"{place} {target}" for place, target in (*self.fetched.items(), *self.aliases.items())]
        return digest_lines(lines)

    def write(self, root: Path, *, runs_scripts: bool = False) -> None:
        """Write the inputs into an empty directory. Symlinks come last, so that nothing is written through one.

        With `runs_scripts`, a file that starts with `#!` is executable. Not every tree has file modes.
        """
        links = dict(self.aliases)
        for mount, entry in self._list_entries():
            place = mount.locate(entry.path)
            if entry.path in mount.links:
                links[place] = mount.locate(mount.links[entry.path])
            elif place not in self.generated:
                write_file(root / place, data := mount.tree.read(entry))
                if runs_scripts and data.startswith(b"#!"):
                    (root / place).chmod(0o700)
        for place, data in self.generated.items():
            write_file(root / place, data)
        for place, file in self.fetched.items():
            write_file(root / place, file.read_bytes())
        for place in links:
            (root / place).parent.mkdir(parents=True, exist_ok=True)
        for place, target in links.items():
            (root / place).symlink_to(root / target)

    def _list_entries(self) -> Iterator[tuple[Mount, TreeFile]]:
        return ((mount, entry) for mount in (self.repository, *self.bases.values()) for entry in mount.files.values())


def write_file(path: Path, data: bytes) -> None:
    """Create a file and its directories. An existing file is an error."""
    path.parent.mkdir(parents=True, exist_ok=True)
    with path.open("xb") as file:
        file.write(data)
