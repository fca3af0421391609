"""Check the GitHub workflows with actionlint from conda-forge."""

import asyncio
import shutil
import subprocess
import sys
from pathlib import Path

from gitops_ctl.cli.output import report_error
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.progress import stderr_progress
from gitops_ctl.server.programs.conda import CondaPackage, install_package, is_supported_platform

WORKFLOWS = Path(__file__).parent.parent / ".github" / "workflows"
ACTIONLINT = CondaPackage(
    "actionlint-1.7.12-h8bc977c_0.conda",
    "1fff5ee0d83045ef90104ca83f52b4c44feb4ab2036fc7903fe9733f50721209",
    2_131_192,
    ("bin/actionlint",),
)


def main() -> int:
    if is_supported_platform():
        try:
            program = str(asyncio.run(install_package(ACTIONLINT, progress=stderr_progress())) / "bin" / "actionlint")
        except GitopsError as error:
            report_error(error)
            return 1
    elif not (program := shutil.which("actionlint")):
        print("left out: the check of the workflows. On this platform, install actionlint")
        return 0
    return subprocess.run([program, *sorted(WORKFLOWS.glob("*.yml"))], check=False).returncode


if __name__ == "__main__":
    sys.exit(main())
