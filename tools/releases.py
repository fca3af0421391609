"""The code of an earlier release, from the Git history of this checkout."""

import subprocess
from pathlib import Path

_ROOT = Path(__file__).resolve().parents[1]


def extract_release(commit: str, directory: Path, *, part: str = "gitops_ctl") -> None:
    """Write one directory of a release into a new directory. The part `.` is the whole release."""
    archive = subprocess.run(["git", "archive", commit, part], cwd=_ROOT, capture_output=True, check=False)
    if archive.returncode:
        raise RuntimeError(f"commit {commit} is not in this checkout; run `git fetch --unshallow`")
    directory.mkdir(parents=True)
    subprocess.run(["tar", "-xf", "-"], cwd=directory, input=archive.stdout, check=True)
