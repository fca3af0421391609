"""Postpone loading the system's CAs into the TLS contexts that a library creates on import.

aiohttp creates two default contexts. Parsing the CAs for them takes longer than the rest of its import, although our
clients bring their own contexts.
"""

import ssl
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any, Final

_load_system_cas: Final = ssl.SSLContext.set_default_verify_paths


class _ContextWithoutCas(ssl.SSLContext):
    """A context that loads the system's CAs before its first connection, and is an ordinary one from then on."""

    def wrap_bio(self, *arguments: Any, **options: Any) -> ssl.SSLObject:
        return _complete_context(self).wrap_bio(*arguments, **options)

    def wrap_socket(self, *arguments: Any, **options: Any) -> ssl.SSLSocket:
        return _complete_context(self).wrap_socket(*arguments, **options)


def _defer_loading(context: ssl.SSLContext) -> None:
    if type(context) is ssl.SSLContext:
        context.__class__ = _ContextWithoutCas
    else:  # a subclass would lose its own methods
        _load_system_cas(context)


def _complete_context(context: ssl.SSLContext) -> ssl.SSLContext:
    _load_system_cas(context)
    context.__class__ = ssl.SSLContext
    return context


@contextmanager
def defer_system_cas() -> Iterator[None]:
    """Make each TLS context that asks for the system's CAs in the block load them at its first connection."""
    previous = ssl.SSLContext.set_default_verify_paths
    ssl.SSLContext.set_default_verify_paths = _defer_loading  # type: ignore[method-assign, assignment]
    try:
        yield
    finally:
        ssl.SSLContext.set_default_verify_paths = previous  # type: ignore[method-assign]
