"""Execute a program so that it is killed when its parent dies.

Run by path as `python -I -S child.py PARENT_PID PROGRAM [ARGUMENT ...]`, so it imports nothing from gitops_ctl and
starts in milliseconds. It replaces `preexec_fn`, which can deadlock when the parent has threads.

`GITOPS_CTL_TIMER_SLACK_NS` in the environment sets the program's timer slack. `GITOPS_CTL_PIN_TO_CORE=1` keeps all its
threads on one core: that of `GITOPS_CTL_CORE`, or else its present one. The program then finds the cores for its own
children in `GITOPS_CTL_CHILD_CORES`.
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
    core = os.environ.pop("GITOPS_CTL_CORE", "")
    if os.environ.pop("GITOPS_CTL_PIN_TO_CORE", "") == "1":
        _pin_to_core(int(core) if core.isdecimal() else libc.sched_getcpu())
    try:
        os.execv(argv[0], argv)  # noqa: S606 - replacing this process is what it is for
    except OSError as error:
        sys.exit(f"{argv[0]}: {error.strerror}")


def _pin_to_core(core: int) -> None:
    """Keep this process and its later threads on one core, where a thread that wakes does not preempt another."""
    try:
        os.environ["GITOPS_CTL_CHILD_CORES"] = " ".join(map(str, os.sched_getaffinity(0)))
        os.sched_setaffinity(0, {core})
        os.sched_setscheduler(0, os.SCHED_BATCH, os.sched_param(0))
    except (OSError, ValueError) as error:
        sys.stderr.write(f"the scheduling on one core was not set, so large changes take longer: {error}\n")


if __name__ == "__main__":
    main()
