"""Run a module in an isolated interpreter that can import gitops-ctl and its libraries.

`interpreter.build_python_argv` runs this file by its path, as `python -I launcher.py [--user-site=DIRECTORY]
[DIRECTORY ...] -m MODULE [ARGUMENT ...]`. It imports only the standard library, because nothing else can be found yet.
"""

import os
import runpy
import site
import sys
from importlib.machinery import PathFinder
from importlib.util import module_from_spec

_PACKAGE = "gitops_ctl"
_USER_SITE_OPTION = "--user-site="


def main() -> None:
    """Make the libraries and the product importable, and run the module as `python -m` would."""
    separator = sys.argv.index("-m")
    directories = sys.argv[1:separator]
    user_site = ""
    if directories and directories[0].startswith(_USER_SITE_OPTION):
        user_site = directories.pop(0).removeprefix(_USER_SITE_OPTION)

    _add_library_directories(directories)
    if user_site:
        # Its .pth files lead to editable installs, such as a driver. This process passes it on to its own children.
        site.addsitedir(user_site)
        site.USER_SITE = user_site
    _import_product()

    del sys.argv[: separator + 1]
    runpy.run_module(sys.argv[0], run_name="__main__", alter_sys=True)


def _add_library_directories(directories: list[str]) -> None:
    """Search these directories after the standard library, and before the interpreter's own packages."""
    own = site.getsitepackages()
    position = next((index for index, entry in enumerate(sys.path) if entry in own), len(sys.path))
    sys.path[position:position] = directories


def _import_product() -> None:
    """Import the package that contains this file, without making the files beside that package importable."""
    parent = __file__.rpartition(f"{os.sep}{_PACKAGE}{os.sep}")[0]
    spec = PathFinder.find_spec(_PACKAGE, [parent or os.sep])
    assert spec is not None
    assert spec.loader is not None
    package = module_from_spec(spec)
    sys.modules[_PACKAGE] = package
    spec.loader.exec_module(package)


if __name__ == "__main__":
    main()
