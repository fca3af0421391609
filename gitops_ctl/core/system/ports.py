"""Pick free ports on the loopback address.

Another process can take a port before it is used, so callers must be able to retry. A caller can ask for the ports of
its previous run, because existing kubeconfigs and shells still refer to them.
"""

import secrets
import socket
from collections.abc import Sequence
from contextlib import ExitStack

LOOPBACK = "127.0.0.1"

PORT_RANGE = range(15_000, 30_000)
"""The ports to pick from. They lie below the ephemeral range, where an outgoing connection could take one first."""

_TRIES = 20


def format_url(host: str, port: int) -> str:
    """Return the HTTPS URL of a name or an address."""
    return f"https://[{host}]:{port}" if ":" in host else f"https://{host}:{port}"


def pick_ports(count: int, *, preferred: Sequence[int] = ()) -> tuple[int, ...]:
    """Return `count` distinct free ports, using the preferred ones if possible."""
    with ExitStack() as stack:
        return tuple(_bind(stack, preferred[i] if i < len(preferred) else 0) for i in range(count))


def _bind(stack: ExitStack, port: int) -> int:
    candidates = [secrets.choice(PORT_RANGE) for _ in range(_TRIES)]
    if port:
        candidates.insert(0, port)
    for candidate in (*candidates, 0):
        holder = stack.enter_context(socket.socket())
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            holder.bind((LOOPBACK, candidate))
            # Two sockets with this option may share a port until one of them listens.
            holder.listen(1)
        except OSError:
            continue
        return int(holder.getsockname()[1])
    raise OSError("no free port on the loopback address")
