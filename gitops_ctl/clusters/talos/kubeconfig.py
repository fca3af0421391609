"""Extract the kubeconfig from the archive that a control plane sends.

The server never closes the tar archive inside the compressed stream, so its padding and end markers are missing.
Therefore only the first member is read, and the members are never listed.
"""

import io
import tarfile
import zlib
from typing import Final

MAX_BYTES: Final = 2**20
"""Size limit for both the compressed archive and the kubeconfig in it."""

_GZIP: Final = 31


def extract_kubeconfig(archive: bytes) -> bytes:
    """Return the kubeconfig in `archive`.

    Raises:
        ValueError: the archive contains no kubeconfig. The message never quotes its content.
    """
    try:
        unpacked = zlib.decompressobj(_GZIP).decompress(archive, MAX_BYTES)
        with tarfile.open(fileobj=io.BytesIO(unpacked), mode="r:") as tar:
            member = tar.next()
            stream = None if member is None or member.name != "kubeconfig" else tar.extractfile(member)
            content = b"" if stream is None else stream.read(MAX_BYTES)
            complete = member is not None and len(content) == member.size
    except (tarfile.TarError, zlib.error, EOFError):
        raise ValueError("the response is not a valid archive") from None
    if not content or not complete:
        raise ValueError("the archive contains no complete kubeconfig")
    return content
