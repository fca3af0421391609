"""Replace files as a whole, above all those that hold keys, tokens or state."""

import os
import stat
from contextlib import suppress
from pathlib import Path


def write_private(path: Path, data: bytes, *, durable: bool = False) -> None:
    """Replace a file atomically, readable only by its owner. A `durable` one survives a power failure."""
    path.parent.mkdir(parents=True, exist_ok=True, mode=0o700)
    replace_file(path, data, mode=0o600, durable=durable)


def replace_file(path: Path, data: bytes, *, mode: int | None = None, durable: bool = False) -> None:
    """Replace a file atomically. Without a `mode`, it keeps the one that it has.

    Raises:
        OSError: with the name of `path`. The file is as it was, and no temporary file is left.
    """
    if mode is None and path.is_file():
        mode = stat.S_IMODE(path.stat().st_mode)

    temporary = path.with_name(f".{path.name[-200:]}.{os.getpid()}")
    try:
        descriptor = os.open(temporary, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o666 if mode is None else mode)
        with os.fdopen(descriptor, "wb") as stream:
            if mode is not None:
                os.fchmod(descriptor, mode)  # whatever the umask
            stream.write(data)
        if durable:
            _sync(temporary)
        temporary.replace(path)
    except OSError as error:
        raise OSError(error.errno, error.strerror, str(path)) from error
    finally:
        with suppress(OSError):
            temporary.unlink()
    if durable:
        _sync(path.parent)


def _sync(path: Path) -> None:
    descriptor = os.open(path, os.O_RDONLY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)
