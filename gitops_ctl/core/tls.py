"""Build the TLS context of a client.

`ssl.create_default_context` is not used, because it writes the session keys to a file if SSLKEYLOGFILE is set.
"""

import ssl
from pathlib import Path
from typing import Final

from gitops_ctl.core.system.linux import memory_file

_NO_FLAGS: Final = ssl.VERIFY_DEFAULT
PYTHON_FLAGS: Final = ssl.VERIFY_X509_STRICT | ssl.VERIFY_X509_PARTIAL_CHAIN
"""What Python adds by default: certificates must follow RFC 5280, and a trusted CA need not be a root."""
PRIVATE_CA_FLAGS: Final = PYTHON_FLAGS & ~ssl.VERIFY_X509_STRICT
"""For the clusters, Git servers and endpoints of a site: not strict, as their CAs often lack what RFC 5280 requires."""


def build_client_context(ca: bytes | Path | None, *, flags: ssl.VerifyFlags = _NO_FLAGS) -> ssl.SSLContext:
    """Return a context for TLS 1.2 or newer that verifies the server's certificate and name.

    Args:
        ca: PEM certificates, or a file of them, that replace the system's CAs; None keeps those.
        flags: further rules for the verification.

    Raises:
        OSError, ValueError: `ca` cannot be read or contains no certificate.
    """
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)  # noqa: TID251 - the one place
    context.minimum_version = max(context.minimum_version, ssl.TLSVersion.TLSv1_2)
    context.verify_flags |= flags
    if ca is None:
        context.load_default_certs()
    elif isinstance(ca, Path):
        context.load_verify_locations(ca)
    else:
        # Bundles may name their CAs in non-ASCII comments.
        context.load_verify_locations(cadata=ca.decode("ascii", "ignore"))
    return context


def relax_requests_checks() -> None:
    """Make the library requests verify with PRIVATE_CA_FLAGS in this process. Apprise takes no context of ours."""
    from urllib3.util import ssl_  # noqa: PLC0415 - only requests needs it

    vars(ssl_)["VERIFY_X509_STRICT"] = _NO_FLAGS


def load_client_certificate(context: ssl.SSLContext, chain: bytes, key: bytes) -> None:
    """Add a PEM certificate chain and its key, without writing the key to a disk.

    Raises:
        OSError: they are invalid or do not match, or the key is encrypted.
    """
    with memory_file(chain + b"\n" + key) as path:
        # Without a password, OpenSSL asks the terminal for that of an encrypted key.
        context.load_cert_chain(path, password="")
