"""On Python 3.15, short commands import lazily. The other tests run on a Python that cannot do that."""

import shutil
import subprocess
from pathlib import Path

import pytest

pytestmark = pytest.mark.ci

EXAMPLES = Path(__file__).parents[2] / "examples-repo"
RUN_AND_DESCRIBE = """
import atexit, sys
atexit.register(lambda: print(sys.get_lazy_imports(), len(sys.modules), file=sys.stderr))
"""
AS_INSTALLED = "from gitops_ctl.__main__ import main; main()"
EAGERLY = "from gitops_ctl.cli.main import run; sys.exit(run())"


@pytest.fixture
def run(latest_python_programs, tmp_path):
    def run_command(start, *arguments):
        command = [latest_python_programs / "python", "-c", RUN_AND_DESCRIBE + start, *arguments]
        environment = {"HOME": str(tmp_path / str(len(list(tmp_path.iterdir())))), "PATH": "/usr/bin:/bin"}
        done = subprocess.run(command, check=False, cwd=tmp_path, env=environment, capture_output=True, text=True)
        assert done.returncode == 0, done.stderr
        mode, modules = done.stderr.splitlines()[-1].split()
        return done.stdout, mode, int(modules)

    return run_command


def test_a_short_command_gives_the_same_result_with_fewer_modules(run, tmp_path):
    shutil.copytree(EXAMPLES, tmp_path / "checkout")
    lazy_result, mode, lazy_modules = run(AS_INSTALLED, "check", "checkout", "-o", "json")
    eager_result, _, eager_modules = run(EAGERLY, "check", "checkout", "-o", "json")

    assert (lazy_result, mode) == (eager_result, "all")
    assert lazy_modules < eager_modules


def test_a_template_is_rendered_with_lazy_imports(run):
    start = "from gitops_ctl.core.system.lazy_imports import make_imports_lazy; make_imports_lazy()"
    result, mode, _ = run(f"{start}; import jinja2; print(jinja2.Template('{{{{ 6 * 7 }}}}').render())")
    assert (result, mode) == ("42\n", "all")


@pytest.mark.parametrize("command", ["manager", "worker", "onboard", "nac import"])
def test_a_server_and_a_command_that_logs_in_to_switches_import_at_their_start(run, command):
    _, mode, _ = run(AS_INSTALLED, *command.split(), "--help")
    assert mode == "normal"
