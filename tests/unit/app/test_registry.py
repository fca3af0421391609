"""Domain rules are installed by `register_domains`, never by an import.

Each test uses a new process, because tests/conftest.py has already registered the domains in this one.
"""

import subprocess
import sys
from pathlib import Path

import pytest

from gitops_ctl.app import domains
from gitops_ctl.app.registry import DOMAINS

PROBE = """
from gitops_ctl.documents.rules.annotations import _CHECKS as annotations
from gitops_ctl.documents.rules.holds import _CHECKS as holds
def count():
    return sum(map(len, holds.values())), len(annotations)
"""


def run(code: str) -> None:
    done = subprocess.run(
        [sys.executable, "-c", PROBE + code], capture_output=True, text=True, check=False, timeout=120
    )
    assert done.returncode == 0, done.stderr


def test_every_domain_module_is_listed() -> None:
    modules = {path.stem for path in Path(domains.__file__).parent.glob("*.py")} - {"__init__"}
    assert modules == set(DOMAINS)


@pytest.mark.slow
def test_only_the_first_call_registers_and_imports_do_not() -> None:
    run("""
from importlib import import_module
from gitops_ctl.app.registry import DOMAINS, register_domains
before = count()
for name in DOMAINS:
    import_module(f"gitops_ctl.app.domains.{name}")
assert count() == before
register_domains()
registered = count()
assert all(now > then for now, then in zip(registered, before))
register_domains()
assert count() == registered
""")


@pytest.mark.ci
def test_importing_the_check_command_loads_no_domain() -> None:
    run("""
import sys
import gitops_ctl.cli.commands.check
assert not [name for name in sys.modules if name.startswith("gitops_ctl.app.domains")]
""")
