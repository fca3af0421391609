"""Build the command line of a Python child. Every module of the product that runs as a process starts this way.

The current directory may be an untrusted checkout, so a child runs in isolated mode (`-I`). That mode also hides the
user's site-packages and `PYTHONPATH`, where pip may have put the product. So `launcher` gets those places as arguments,
which also works with a replaced environment.
"""

import os
import site
import sys
from contextlib import suppress
from pathlib import Path
from typing import Final

PRODUCT_PARENT: Final = Path(__file__).parents[3]
"""The directory that contains the running `gitops_ctl` package."""
_LAUNCHER: Final = Path(__file__).with_name("launcher.py")


def build_python_argv(module: str, *arguments: str) -> tuple[str, ...]:
    """Return the command that runs `module` with this process's gitops-ctl and libraries, and nothing of a checkout."""
    directories = list_library_directories()
    options = [f"--user-site={site.USER_SITE}"] if site.USER_SITE in directories else []
    return (sys.executable, "-I", str(_LAUNCHER), *options, *directories, "-m", module, *arguments)


def list_library_directories() -> list[str]:
    """Return the directories with installed packages that this process searches and an isolated one would not."""
    own = site.getsitepackages()
    return [entry for entry in sys.path if entry not in own and _is_trusted(entry) and _has_installed_packages(entry)]


def _is_trusted(entry: str) -> bool:
    """Return False for an entry of `sys.path` that may be there only because of where the command was typed."""
    if not os.path.isabs(entry):
        return False
    if sys.flags.isolated or Path(entry) == PRODUCT_PARENT or entry == site.USER_SITE:
        return True

    # Python has made the relative entries absolute, and the directory may have changed since. So compare with the text.
    is_named = entry in map(os.path.normpath, os.environ.get("PYTHONPATH", "").split(os.pathsep))
    with suppress(OSError):
        return is_named and not os.path.samefile(entry, os.curdir)
    return False


def _has_installed_packages(directory: str) -> bool:
    with suppress(OSError):
        return any(name.endswith((".dist-info", ".egg-info")) for name in os.listdir(directory))
    return False
