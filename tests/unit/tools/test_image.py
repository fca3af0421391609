"""What the Containerfile has to agree with, and its steps.  The build itself is in `make test-pods`."""

import re
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest

from gitops_ctl.core.json_value import get_int
from gitops_ctl.server.programs.renderers import PACKAGES, RECIPES, locate_renderer
from gitops_ctl.workflows.bootstrap.manifests import load_product_objects
from tools.image import check, shrink

pytestmark = pytest.mark.ci

ROOT = Path(__file__).parents[3]
RECIPE = (ROOT / "Containerfile").read_text()


def test_the_image_is_built_by_the_uv_that_made_the_lock_file() -> None:
    (version,) = re.findall(r"^UV_VERSION=(\S+)$", (ROOT / "tools/setup.sh").read_text(), re.MULTILINE)
    assert f" uv=={version}\n" in RECIPE


def test_the_build_is_given_everything_that_goes_into_the_package() -> None:
    project = tomllib.loads((ROOT / "pyproject.toml").read_text())
    wheel = project["tool"]["hatch"]["build"]["targets"]["wheel"]
    paths = (*wheel["packages"], *wheel["force-include"], *project["project"]["license-files"])
    given = {line[1:] for line in (ROOT / ".dockerignore").read_text().splitlines() if line.startswith("!")}
    assert given == {Path(path).parts[0] for path in paths} | {
        project["project"]["readme"],
        "pyproject.toml",
        "tools/image",
        "uv.lock",
    }


def test_the_user_of_the_image_is_that_of_the_pod() -> None:
    (manager,) = (obj for obj in load_product_objects() if obj["kind"] == "Deployment")
    assert f"\nUSER {get_int(manager, 'spec', 'template', 'spec', 'securityContext', 'runAsUser')}:" in RECIPE


def test_no_runtime_package_has_to_be_compiled_on_arm64() -> None:
    locked = tomllib.loads((ROOT / "uv.lock").read_text())["package"]
    needed = {"gitops-ctl"}
    for _ in locked:
        for package in (package for package in locked if package["name"] in needed):
            groups = (package.get("dependencies", []), *package.get("optional-dependencies", {}).values())
            needed |= {dependency["name"] for group in groups for dependency in group}
    fits = re.compile(r"-none-any\.whl|-(cp314-cp314|cp3(\d|1[0-4])-abi3)-manylinux.*aarch64")
    with_wheel = {
        package["name"] for package in locked if any(fits.search(w["url"]) for w in package.get("wheels", ()))
    }
    assert needed - with_wheel == {"gitops-ctl"}


@pytest.mark.parametrize("name", PACKAGES)
def test_both_architectures_render_with_the_same_version(name: str) -> None:
    assert RECIPES[name].version == "v" + PACKAGES[name].name.split("-")[-2]


def test_a_program_with_debug_data_between_its_segments_gets_smaller_and_still_runs(tmp_path: Path) -> None:
    original, stripped = locate_renderer("kustomize"), tmp_path / "kustomize"
    stripped.write_bytes(shrink.strip_elf(original.read_bytes()))
    stripped.chmod(0o755)
    assert stripped.stat().st_size < 0.8 * original.stat().st_size
    assert subprocess.check_output([stripped, "version"]) == subprocess.check_output([original, "version"])


def test_modules_load_from_bytecode_and_only_help_texts_and_descriptions_stay(tmp_path: Path) -> None:
    names = ("gitops_ctl/cli/main.py", "gitops_ctl/api/kinds.py", "apprise/service.py", "library/part.py")
    for name in names:
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text('"Text"\nprint(repr(__doc__), __debug__)')
    shrink.compile_modules(tmp_path)
    script = "import " + ", ".join(name.removesuffix(".py").replace("/", ".") for name in names)
    printed = subprocess.check_output([sys.executable, "-S", "-c", script], cwd=tmp_path, text=True)
    assert printed.splitlines() == ["'Text' True", "'Text' True", "'' True", "'' True"]
    assert {path.name: bool(path.read_text()) for path in tmp_path.rglob("*.py")} == {
        "kinds.py": True,
        "service.py": False,
    }


def test_an_archived_package_keeps_its_modules_and_data(tmp_path: Path) -> None:
    for name, text in {"zones/__init__.py": "COUNT = 1", "zones/Etc/UTC": "0"}.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(text)
    shrink.compile_modules(tmp_path)
    shrink.archive_packages(tmp_path, ("zones",))
    assert not (tmp_path / "zones").exists()

    script = (
        "import site; site.addsitedir('.'); import zones, importlib.resources as resources;"
        "print(zones.COUNT, (resources.files(zones) / 'Etc/UTC').read_text())"
    )
    assert subprocess.check_output([sys.executable, "-S", "-c", script], cwd=tmp_path, text=True) == "1 0\n"


def test_a_pattern_that_a_newer_package_outdates_fails_the_build(tmp_path: Path) -> None:
    with pytest.raises(SystemExit, match="kubernetes"):
        shrink.remove_unused(tmp_path)


@pytest.mark.parametrize("statement", ["import json.removed", "from json import removed"])
def test_the_check_finds_a_removed_module_that_only_a_function_imports(
    statement: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / tmp_path.name).mkdir()
    (tmp_path / tmp_path.name / "late.py").write_text(f"def run():\n    {statement}\n")
    monkeypatch.syspath_prepend(tmp_path)
    with pytest.raises(ModuleNotFoundError) as caught:
        check.check_imports(tmp_path / tmp_path.name)
    assert caught.value.name == "json.removed"


@pytest.mark.slow
def test_logins_load_none_of_the_api_classes_of_the_kubernetes_package(tmp_path: Path) -> None:
    script = (
        "import pathlib, sys; from tools.image.check import check_logins; assert 'kubernetes' not in sys.modules;"
        "check_logins(pathlib.Path(sys.argv[1])); print(*sys.modules)"
    )
    loaded = subprocess.check_output([sys.executable, "-c", script, tmp_path], cwd=ROOT, text=True).split()
    assert "kubernetes.aio.config.kube_config" in loaded
    assert [name for name in loaded if re.match(r"kubernetes\.(aio\.)?client\.(api|models)\.", name)] == []
