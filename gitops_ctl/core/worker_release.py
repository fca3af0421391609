"""Compare the release of a worker with the manager's.

The terms of a grant change between releases, and a worker ignores those that it does not know. So a worker of another
release gets no new grant. It may finish the write that it has one for.
"""

from typing import Final

from gitops_ctl import __version__

WORKER_RELEASE_DIFFERS: Final = "WorkerReleaseDiffers"


def describe_other_release(reported: str) -> str:
    """Say why a worker that reports this release gets no new grant, or return "" if it is the manager's."""
    if reported == __version__:
        return ""
    release = f"release {reported}" if reported else "an earlier release"
    return f"the worker runs {release}, and the manager {__version__}; nothing new starts until the worker is replaced"
