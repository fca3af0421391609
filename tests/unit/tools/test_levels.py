"""The level of a test comes from its marks alone, and a whole run can continue after a failure."""

import ast
import os
import re
import subprocess
import sys
from functools import cache
from pathlib import Path

import pytest

from tests.support.runner.levels import LEVELS, find_module_level, may_have_level

pytestmark = pytest.mark.ci

ROOT = Path(__file__).parents[3]
CONFTEST = """
import pytest
pytest_plugins = [f"tests.support.runner.{name}" for name in ("components", "levels", "resumption", "sampling", "turns")]
@pytest.fixture
def github_interface(): ...
"""
MARKED_FILES = {
    "test_plain.py": """
import subprocess
def test_plain(pytestconfig):
    assert not pytestconfig.getoption("level") or subprocess.run(["gcc"]).returncode == 127
@pytest.mark.slow
def test_slow_function(): ...
@pytest.mark.slow
@pytest.mark.needs("newest")
def test_newest(): ...
""",
    "test_marked.py": """
pytestmark = [pytest.mark.filterwarnings("error"), pytest.mark.ci]
def test_ci_file(): ...
@pytest.mark.quick
def test_guard(): ...
@pytest.mark.slow
@pytest.mark.parametrize("case", [pytest.param("first", marks=pytest.mark.quick), "second"])
def test_sweep(case): ...
""",
}


def write_suite(directory, files):
    markers = "".join(f"  {name}\n" for name in (*LEVELS, "needs", "cluster", "exclusive", "soak", "sampled"))
    (directory / "pytest.ini").write_text(f"[pytest]\nmarkers =\n{markers}")
    (directory / "conftest.py").write_text(CONFTEST)
    for name, text in files.items():
        (directory / name).write_text(f"import pytest\n{text}")


def run_pytest(directory, *options):
    """Return the exit code and the names of the tests that passed."""
    command = [sys.executable, "-m", "pytest", "-p", "xdist.plugin", "-rp", *options]
    environment = {**os.environ, "PYTHONPATH": str(ROOT), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    done = subprocess.run(command, cwd=directory, env=environment, capture_output=True, text=True, check=False)
    return done.returncode, set(re.findall(r"(?m)^PASSED \S+::test_(\S+)", done.stdout))


def test_the_closest_mark_gives_each_test_one_level(tmp_path):
    write_suite(tmp_path, MARKED_FILES)
    expected = {
        "quick": {"plain", "guard", "sweep[first]"},
        "ci": {"ci_file"},
        "slow": {"slow_function", "sweep[second]"},
    }

    for level, tests in expected.items():
        assert run_pytest(tmp_path, "--level", level) == (0, tests)
    assert run_pytest(tmp_path) == (0, set().union(*expected.values()))


def test_a_test_that_needs_more_than_its_level_has_fails(tmp_path):
    tests = """
def test_plain(): ...
@pytest.mark.needs("kueue")
def test_compiled(): ...
@pytest.mark.quick
def test_not_fetched(github_interface): ...
@pytest.mark.cluster
def test_without_a_level(): ...
"""
    write_suite(tmp_path, {"test_needs.py": tests})
    assert run_pytest(tmp_path, "--level", "quick") == (1, {"plain"})


def test_a_second_run_takes_only_the_files_that_have_not_passed(tmp_path):
    broken = "import os\ndef test_before(): ...\ndef test_mended(): assert os.path.exists('mended')\n"
    other = "def test_other(): ...\n@pytest.mark.soak\ndef test_full_size(): ...\n"
    write_suite(tmp_path, {"test_a.py": broken, "test_b.py": other})
    options = ("-n1", "--dist=loadfile", "-m", "not soak", "--passed=build/passed.txt")

    assert run_pytest(tmp_path, *options, "-k", "before") == (pytest.ExitCode.USAGE_ERROR, set())
    assert run_pytest(tmp_path, *options) == (1, {"before", "other"})
    (tmp_path / "mended").touch()
    assert run_pytest(tmp_path, *options) == (0, {"before", "mended"})
    assert run_pytest(tmp_path, *options) == (0, set())


def test_a_seed_selects_the_same_sample_in_each_worker(tmp_path):
    tests = """
def test_plain(): ...
@pytest.mark.sampled(2)
@pytest.mark.parametrize("case", [*range(9), pytest.param("largest", marks=pytest.mark.sampled(0))])
def test_many(case): ...
"""
    write_suite(tmp_path, {"test_a.py": tests})
    _, first = run_pytest(tmp_path, "--sample=1")
    _, every = run_pytest(tmp_path)

    assert (len(first), len(every), first & {"plain", "many[largest]"}) == (3, 11, {"plain"})
    assert run_pytest(tmp_path, "--sample=1", "-n2") == (0, first)
    assert run_pytest(tmp_path, "--sample=2")[1] != first


def test_an_exclusive_file_holds_its_lock_from_its_first_test_to_its_last(tmp_path):
    check = """
from gitops_ctl.core.system.file_lock import lock_path
@pytest.mark.parametrize("case", range(2))
def test_{name}(tmp_path_factory, case):
    with lock_path(tmp_path_factory.getbasetemp().parent / "nodes.exclusive", blocking=False) as is_free:
        assert is_free == {is_free}
"""
    exclusive = 'pytestmark = pytest.mark.exclusive("nodes")' + check.format(name="held", is_free=False)
    write_suite(tmp_path, {"test_a.py": exclusive, "test_b.py": check.format(name="free", is_free=True)})
    passed = {"held[0]", "held[1]", "free[0]", "free[1]"}
    assert run_pytest(tmp_path, "-n1", "--dist=loadfile", "--no-loadscope-reorder") == (0, passed)


@cache
def read_test_files():
    paths = sorted(ROOT.glob("tests/**/test_*.py"))
    return {path.relative_to(ROOT).as_posix(): path.read_text() for path in paths if path != Path(__file__)}


def list_quick_guarantees(source):
    """Return the numbers of the guarantees that have a quick case in this file."""
    module_level = find_module_level(source)
    numbers = set()
    for node in ast.parse(source).body:
        if found := re.match(r"test_guarantee_(\d+)", getattr(node, "name", "")):
            decorators = " ".join(map(ast.unparse, node.decorator_list))
            levels = re.findall(r"mark\.(quick|ci|slow)\b", decorators)
            if "quick" in (levels or [module_level]):
                numbers.add(int(found[1]))
    return numbers


@pytest.mark.quick
def test_make_test_has_a_case_of_each_guarantee():
    page = (ROOT / "docs/explanation/guarantees.md").read_text()
    numbers = {int(number) for number in re.findall(r"(?m)^(\d+)\. \*\*", page)}
    sources = [source for source in read_test_files().values() if "def test_guarantee_" in source]

    assert len(numbers) >= 10
    assert set().union(*map(list_quick_guarantees, sources)) == numbers


def test_make_test_has_tests_of_every_package():
    quick = [file for file, source in read_test_files().items() if may_have_level(source, "quick")]
    places = [f"tests/unit/{path.parent.name}/" for path in ROOT.glob("gitops_ctl/*/__init__.py")]
    assert [place for place in places if not any(file.startswith(place) for file in quick)] == []


def test_every_file_that_runs_a_device_controller_on_the_shared_server_is_exclusive():
    runs_controller = re.compile(r"ManagedTopology(Options|Controller)\b|import .*OneDeviceFleet\b")
    sources = read_test_files()
    files = [file for file in sources if file.startswith("tests/cluster/") and runs_controller.search(sources[file])]

    assert files
    assert [file for file in files if 'mark.exclusive("device nodes")' not in sources[file]] == []
