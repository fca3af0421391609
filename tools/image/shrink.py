"""Remove from an installation what the product never reads, and compile the rest. `check.py` tests the result."""

import ast
import marshal
import shutil
import struct
import sys
import sysconfig
import zipfile
from importlib.util import MAGIC_NUMBER, cache_from_source
from pathlib import Path

UNUSED = (
    # The generated API classes, which load on demand. A kubeconfig login needs none.
    "kubernetes/**/client/api",
    "kubernetes/**/client/models/v*.py",
    "kubernetes/**/*_test.py",
    "cel_expr_python/ext/ext_bindings.*",
    "cel_expr_python/ext/ext_encoders.*",
    "cel_expr_python/ext/ext_proto.*",
    "lxml/html",
    "lxml/includes",
    "lxml/objectify.*",
    "lxml/isoschematron",
    # Only for highlighting and Markdown on a terminal, of which the progress bars use neither.
    "pygments*",
    "markdown_it*",
    "mdurl*",
    "invoke*",  # for `Match exec` in an SSH configuration, which the product does not read
    "cffi",  # with pycparser, for building extensions; built ones need only _cffi_backend
    "pycparser*",
    "apprise/i18n",  # translated labels for forms
    "apprise/assets/**/*.ico",  # for the desktop of Windows
    "*/tests",
    "*.dist-info/RECORD",  # no longer true
    "*.dist-info/INSTALLER",
    "*.dist-info/WHEEL",
    "**/*.pyi",
    "**/*.pyx",
    "**/*.pxi",
    "**/*.h",
)
WITH_SOURCE = (
    "gitops_ctl/api",  # the docstrings of its fields become the descriptions in schemas
    "gitops_ctl/core/sandbox/launcher.py",  # is run by its path
    "gitops_ctl/server/child.py",  # so is this
    "certifi",  # MPL
    "paramiko",  # LGPL
)
# Descriptions in schemas, and help texts.
WITH_DOCSTRINGS = ("gitops_ctl/api", "gitops_ctl/cli")
WITH_EMPTY_SOURCE = ("apprise",)  # finds its services by the names of their source files
ARCHIVED = (
    "dateutil",
    "dns",
    "jinja2",
    "kubernetes",
    "markdown",
    "oauthlib",
    "packaging",
    "pynetbox",
    "requests",
    "rich",
    "tzdata",
)
"""Packages of many small files that load on demand, have no extension, and open no file by its path."""

_UNCHECKED_HEADER = MAGIC_NUMBER + struct.pack("<I8x", 1)
"""Bytecode that is used without a look at its source (PEP 552), whose time stamp an image builder may change."""
_DOCUMENTED = (ast.Module, ast.ClassDef, ast.FunctionDef, ast.AsyncFunctionDef)
_ELF_64_LITTLE_ENDIAN = b"\x7fELF\x02\x01"
_FILE_HEADER_SIZE = 64
_PROGRAM_HEADER_SIZE = 56


def remove_unused(packages: Path) -> None:
    for pattern in UNUSED:
        paths = list(packages.glob(pattern))
        if not paths:
            raise SystemExit(f"{pattern} matches nothing in {packages}; update UNUSED in {__file__}")
        for path in paths:
            shutil.rmtree(path) if path.is_dir() else path.unlink()


def strip_elf(content: bytes) -> bytes:
    """Return a program or library without the symbols and debug data, which lie outside of its segments.

    The base image has no `strip`. The format is described in `man 5 elf`.
    """
    if not content.startswith(_ELF_64_LITTLE_ENDIAN):
        return content
    (table,) = struct.unpack_from("<Q", content, 32)
    (count,) = struct.unpack_from("<H", content, 56)
    if table != _FILE_HEADER_SIZE:
        return content  # kernels before 5.18 derive the address of a moved table from its place in the file
    fields = [table + index * _PROGRAM_HEADER_SIZE + 8 for index in range(count)]
    segments = sorted((*struct.unpack_from("<Q16xQ8xQ", content, field), field) for field in fields)
    alignment = max(align for _, _, align, _ in segments)
    end = table + count * _PROGRAM_HEADER_SIZE
    stripped = bytearray(content[:end])
    removed = 0
    for offset, size, _, field in segments:
        # A segment moves by whole pages only.
        gap = max(offset - end, 0) // alignment * alignment
        stripped += content[end + gap : offset + size]
        end = max(end, offset + size)
        removed = removed + gap
        struct.pack_into("<Q", stripped, field, offset - removed)
    struct.pack_into("<Q", stripped, 40, 0)  # there is no section table any more
    struct.pack_into("<HH", stripped, 60, 0, 0)
    return bytes(stripped)


def compile_source(source: Path, *, keeps_docstrings: bool) -> bytes:
    """Return the content of a `.pyc` file. Unlike `-OO`, this keeps assertions, and each `__doc__` stays a string."""
    tree = ast.parse(source.read_bytes(), source)
    if not keeps_docstrings:
        for node in ast.walk(tree):
            if isinstance(node, _DOCUMENTED) and ast.get_docstring(node, clean=False):
                node.body[0].value.value = ""
    return _UNCHECKED_HEADER + marshal.dumps(compile(tree, source, "exec", dont_inherit=True))


def compile_modules(packages: Path) -> None:
    """The root file system of a Pod is read-only: what is not compiled here is compiled at each start of a process."""
    for cache in list(packages.rglob("__pycache__")):
        shutil.rmtree(cache)
    for source in list(packages.rglob("*.py")):
        name = source.relative_to(packages)
        bytecode = compile_source(source, keeps_docstrings=any(map(name.is_relative_to, WITH_DOCSTRINGS)))
        is_kept, is_emptied = (any(map(name.is_relative_to, paths)) for paths in (WITH_SOURCE, WITH_EMPTY_SOURCE))
        target = Path(cache_from_source(source)) if is_kept or is_emptied else source.with_suffix(".pyc")
        target.parent.mkdir(exist_ok=True)
        target.write_bytes(bytecode)
        if not is_kept:
            source.unlink()
        if is_emptied:
            source.touch()


def archive_packages(packages: Path, names: tuple[str, ...]) -> None:
    """Move packages into one compressed archive on the import path. As a file, each module takes whole disk blocks."""
    with zipfile.ZipFile(packages / "archived.zip", "w") as archive:
        for name in names:
            for path in sorted(path for path in (packages / name).rglob("*") if path.is_file()):
                # Without the file's time, so that two builds are equal.
                entry = zipfile.ZipInfo(str(path.relative_to(packages)))
                archive.writestr(entry, path.read_bytes(), zipfile.ZIP_DEFLATED)
            shutil.rmtree(packages / name)
    (packages / "archived.pth").write_text("archived.zip\n")


def main() -> None:
    packages = Path(sysconfig.get_path("purelib"))
    if not (packages / "gitops_ctl").is_dir():
        raise SystemExit(f"{sys.prefix} is not an installation for the image; run this only from the Containerfile")
    remove_unused(packages)
    for path in (*packages.rglob("*.so"), *packages.rglob("*.so.*"), *Path(sys.prefix).glob("libexec/*/*")):
        content = strip_elf(path.read_bytes())
        mode = path.stat().st_mode
        path.unlink()  # it may be mapped by this process, or be a hard link into a cache
        path.write_bytes(content)
        path.chmod(mode)
    compile_modules(packages)
    archive_packages(packages, ARCHIVED)


if __name__ == "__main__":
    main()
