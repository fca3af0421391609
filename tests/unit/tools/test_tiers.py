"""Which tests `make test` runs, and which it leaves to `make test-all`."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.runner.tiers import require_every_package

ROOT = Path(__file__).parents[3]
FILES = {
    "pytest.ini": "[pytest]\nmarkers =\n  slow\n  quick\n  needs\n",
    "conftest.py": "from tests.support.runner.tiers import *\n@pytest.fixture\ndef gitea(): ...\n",
    "tests/unit/test_a.py": "import pytest, subprocess\n"
    "def test_plain(): assert subprocess.run(['gcc']).returncode == 127\n"
    "@pytest.mark.slow\ndef test_marked(): ...\n"
    "@pytest.mark.needs('kueue')\ndef test_needs(): ...\n"
    "@pytest.mark.needs('newest')\ndef test_newest(): ...\n"
    "def test_fixture(gitea): ...\n",
    "tests/cluster/test_b.py": "def test_cluster(): ...\n",
    "tests/e2e/test_c.py": "import pytest\n@pytest.mark.quick\ndef test_chosen(): ...\ndef test_other(): ...\n",
}


def run_tier(directory: Path, tier: str) -> tuple[set[str], str]:
    command = [sys.executable, "-m", "pytest", "-rp", "--tier", tier, "tests"]
    environment = {**os.environ, "PYTHONPATH": str(ROOT), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    output = subprocess.run(command, cwd=directory, env=environment, capture_output=True, text=True, check=True).stdout
    return {line.partition("::test_")[2] for line in output.splitlines() if line.startswith("PASSED")}, output


def test_each_test_is_in_one_tier_and_the_quick_one_counts_the_rest(tmp_path: Path) -> None:
    for name, text in FILES.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    quick, output = run_tier(tmp_path, "quick")
    assert quick == {"plain", "chosen"}
    assert "\n6 test functions" in output
    assert run_tier(tmp_path, "slow")[0] == {"marked", "needs", "fixture", "cluster", "other"}
    assert run_tier(tmp_path, "newest")[0] == {"newest", "fixture"}


def test_a_package_without_a_quick_test_is_named(tmp_path: Path) -> None:
    for name in ("core", "sync"):
        (tmp_path / "gitops_ctl" / name).mkdir(parents=True)
        (tmp_path / "gitops_ctl" / name / "__init__.py").touch()
    tests = {"tests/unit/core/test_a.py::a", "tests/compatibility/test_b.py::b", "tests/e2e/test_readme.py::c"}
    require_every_package(tmp_path, {*tests, "tests/unit/sync/test_d.py::d"})
    with pytest.raises(pytest.UsageError, match="in tests/unit/sync/:"):
        require_every_package(tmp_path, tests)
