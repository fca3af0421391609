"""Let the kernel notice a peer that has gone away without closing its TCP connection."""

import socket


def enable_keepalive(sock: socket.socket) -> None:
    """Make a silent connection fail about a minute after its peer stops answering."""
    sock.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
    for option, value in (("TCP_KEEPIDLE", 30), ("TCP_KEEPINTVL", 10), ("TCP_KEEPCNT", 3)):
        if hasattr(socket, option):
            sock.setsockopt(socket.IPPROTO_TCP, getattr(socket, option), value)
