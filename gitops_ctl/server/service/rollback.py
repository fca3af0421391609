"""Puts the files of an installation back if the next one fails."""

import os
from collections.abc import Callable, Iterable, Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from pathlib import Path


@contextmanager
def put_back_on_failure(
    files: Iterable[Path], *, act_as_user: Callable[[], AbstractContextManager[None]] = nullcontext
) -> Iterator[None]:
    """Undo the block's changes of these files if it raises. The block must replace a file, and not write into it.

    A hard link keeps each old file with its owner. It needs no space, so this also works on a full disk.
    """
    kept = {file: file.with_name(f".{file.name}.previous") for file in files}
    with act_as_user():
        for file, link in kept.items():
            link.unlink(missing_ok=True)
            if file.exists():
                os.link(file, link, follow_symlinks=False)

    has_failed = True
    try:
        yield
        has_failed = False
    finally:
        with act_as_user():
            for file, link in kept.items():
                if has_failed and link.exists():
                    link.replace(file)
                elif has_failed:
                    file.unlink(missing_ok=True)
                link.unlink(missing_ok=True)
