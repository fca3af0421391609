"""A Python child finds what its parent has installed, and imports nothing from the directory of the command."""

import json
import os
import shutil
import subprocess
import sys
import sysconfig
from pathlib import Path

import pytest

import gitops_ctl

BASE_PYTHON = Path(sys.base_prefix, "bin", f"python{sysconfig.get_python_version()}")
"""Outside of the virtual environment, so it has a user site and no gitops-ctl."""

REPORT = """
import importlib.util, json, sys
import gitops_ctl
found = {name: importlib.util.find_spec(name) for name in ("library", "planted")}
origins = {name: spec and spec.origin for name, spec in found.items()}
print(json.dumps({"product": gitops_ctl.__file__, "arguments": sys.argv[1:], **origins}))
"""
# Its child gets no environment at all. The parent changes its directory first, as `check -C` does.
PARENT = """
import os, subprocess, sys
from gitops_ctl.core.sandbox.interpreter import build_python_argv
os.chdir(sys.argv[1])
sys.exit(subprocess.call(build_python_argv(*sys.argv[2:]), env={}))
"""


def install_product(directory: Path) -> Path:
    """Copy the part of the product that starts a child, add a parent and a child to it, and return the package."""
    package = directory / "gitops_ctl"
    (package / "core/sandbox").mkdir(parents=True)
    for name in ("core/sandbox/interpreter.py", "core/sandbox/launcher.py", "__init__.py"):
        shutil.copy(Path(gitops_ctl.__file__).parent / name, package / name)
    (package / "parent.py").write_text(PARENT)
    (package / "report.py").write_text(REPORT)
    return package


def install_module(directory: Path, name: str) -> Path:
    (directory / f"{name}-1.dist-info").mkdir(parents=True)
    (directory / f"{name}.py").touch()
    return directory / f"{name}.py"


def get_user_site(home: Path) -> Path:
    return Path(sysconfig.get_path("purelib", "posix_user", vars={"userbase": str(home / ".local")}))


def run_parent(*arguments: str, home: Path, cwd: Path, path: str = "") -> dict[str, object]:
    environment = {"HOME": str(home), "PYTHONPATH": path}
    argv = (BASE_PYTHON, "-m", "gitops_ctl.parent", *arguments)
    return json.loads(subprocess.check_output(argv, cwd=cwd, env=environment))


@pytest.mark.parametrize("installation", ["user", "target", "editable"])
def test_a_child_and_its_child_find_the_product_and_the_libraries_of_the_parent(tmp_path: Path, installation: str):
    packages = tmp_path / "target" if installation == "target" else get_user_site(tmp_path)
    library = install_module(packages, "library")
    product = install_product(tmp_path / "source" if installation == "editable" else packages)
    if installation == "editable":
        (packages / "product.pth").write_text(str(product.parent))
    path = str(packages) if installation == "target" else ""

    arguments = (".", "gitops_ctl.parent", ".", "gitops_ctl.report", "-m", "text")
    report = run_parent(*arguments, home=tmp_path, cwd=tmp_path, path=path)

    assert report["product"] == str(product / "__init__.py")
    assert report["library"] == str(library)
    assert report["arguments"] == ["-m", "text"]


def test_a_child_and_its_child_find_an_editable_library_of_the_user(tmp_path: Path):
    packages = install_module(get_user_site(tmp_path), "other").parent
    install_product(packages)
    library = tmp_path / "driver" / "library.py"
    library.parent.mkdir()
    library.touch()
    (packages / "library.pth").write_text(str(library.parent))

    report = run_parent(".", "gitops_ctl.parent", ".", "gitops_ctl.report", home=tmp_path, cwd=tmp_path)

    assert report["library"] == str(library)


@pytest.mark.parametrize(
    ("path", "directory"),
    [("", "."), (".", "."), (os.pathsep, ".."), ("../checkout", ".."), ("{checkout}", ".")],
    ids=["current directory", "dot", "empty entry", "relative entry", "absolute current directory"],
)
def test_a_child_imports_nothing_from_the_checkout(tmp_path: Path, path: str, directory: str):
    library = install_module(get_user_site(tmp_path), "library")
    install_product(library.parent)
    checkout = tmp_path / "checkout"
    install_module(checkout, "planted")
    install_module(checkout, "library")
    (checkout / "sitecustomize.py").write_text("import sys; 'gitops_ctl.parent' in sys.orig_argv or print('planted')")

    report = run_parent(
        directory, "gitops_ctl.report", home=tmp_path, cwd=checkout, path=path.format(checkout=checkout)
    )

    assert report["planted"] is None
    assert report["library"] == str(library)


def test_a_child_runs_the_product_of_its_parent_whatever_directory_it_starts_in(tmp_path: Path):
    product = install_product(tmp_path / "source")
    (product.parent / "planted.py").touch()
    install_product(tmp_path / "checkout")

    report = run_parent("../checkout", "gitops_ctl.report", home=tmp_path, cwd=product.parent)

    assert report["product"] == str(product / "__init__.py")
    assert report["planted"] is None


@pytest.mark.ci
def test_no_module_of_the_product_starts_python_in_another_way():
    package = Path(gitops_ctl.__file__).parent
    marks = ('"-P"', '"-I"', 'get_context("spawn")', 'get_context("forkserver")')
    starters = {file.name for file in package.rglob("*.py") if any(map(file.read_text().__contains__, marks))}

    # `processes` runs a script that needs only the standard library.
    assert starters == {"interpreter.py", "processes.py"}
