"""Execute a program so that it is killed when its parent dies.

Run by path as `python -I -S child.py PARENT_PID PROGRAM [ARGUMENT ...]`, so it imports nothing from gitops_ctl and
starts in milliseconds. It replaces `preexec_fn`, which can deadlock when the parent has threads.

`GITOPS_CTL_TIMER_SLACK_NS` in the environment sets the program's timer slack.
"""

import ctypes
import os
import signal
import sys

_PR_SET_PDEATHSIG = 1
_PR_SET_TIMERSLACK = 29


def main() -> None:
    """Request SIGKILL on the parent's death, then replace this process with the program."""
    parent = int(sys.argv[1])
    argv = sys.argv[2:]
    libc = ctypes.CDLL(None, use_errno=True)
    if libc.prctl(_PR_SET_PDEATHSIG, int(signal.SIGKILL), 0, 0, 0) != 0:
        sys.exit(f"prctl: {os.strerror(ctypes.get_errno())}")
    # If the parent died before prctl took effect, the signal would never be sent.
    if os.getppid() != parent:
        sys.exit("the parent has exited")
    if slack_ns := os.environ.pop("GITOPS_CTL_TIMER_SLACK_NS", ""):
        libc.prctl(_PR_SET_TIMERSLACK, ctypes.c_ulong(int(slack_ns)), 0, 0, 0)
    try:
        os.execv(argv[0], argv)  # noqa: S606 - replacing this process is what it is for
    except OSError as error:
        sys.exit(f"{argv[0]}: {error.strerror}")


if __name__ == "__main__":
    main()
