"""The SSH subsystem for netconfd: `python netconfd_subsystem.py LOG COMMAND...`.

netconfd never answers if it reads a client's hello together with the bytes before or after it, which happens on a
busy machine. This relay passes the hello on its own and then only copies bytes.
"""

import os
import re
import subprocess
import sys
import time

_END_OF_MESSAGE = b"]]>]]>"
_ACTIVATION_TIMEOUT_S = 30


def _read_hello(descriptor: int, chunk_size: int) -> bytes:
    hello = b""
    while _END_OF_MESSAGE not in hello:
        chunk = os.read(descriptor, chunk_size)
        if not chunk:
            sys.exit(1)
        hello += chunk
    return hello


def main(log_file: str, *command: str) -> None:
    with open(log_file, "rb") as log:
        log.seek(0, os.SEEK_END)
        server = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)
        hello = _read_hello(server.stdout.fileno(), 65536)
        sys.stdout.buffer.write(hello)
        sys.stdout.buffer.flush()
        server.stdin.write(_read_hello(0, 1))
        activation = b"Session %s for " % re.search(rb"session-id>(\d+)<", hello)[1]
        deadline = time.monotonic() + _ACTIVATION_TIMEOUT_S
        logged = b""
        while activation not in (logged := logged + log.read()) and time.monotonic() < deadline:
            time.sleep(0.001)
    subprocess.Popen(["cat"], stdout=server.stdin, stderr=subprocess.DEVNULL)
    os.dup2(server.stdout.fileno(), 0)
    os.execvp("cat", ["cat"])


if __name__ == "__main__":
    main(*sys.argv[1:])
