"""Threads whose XML is safe from what the main thread parses meanwhile.

libxml2 keeps the names of elements in a table without a lock, and lxml parses without the interpreter lock. If the first
thing that a thread does with lxml is to build or copy an element, it looks all later names up in the main thread's table.
While that one grows, a look-up can return another name. A correct reply is then "not well-formed", or an empty element
such as `<shutdown/>` changes its name without an error. See `_getThreadDict` in lxml's parser.pxi.
"""

import sys
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor  # noqa: TID251 - the one place
from importlib import import_module


def separate_xml_names() -> None:
    """Give this thread a table of its own. A thread that works with XML outside a `ThreadPool` calls this first."""
    if "lxml.etree" in sys.modules:  # most commands never load it
        import_module("lxml.etree").fromstring("<first/>")  # a thread keeps the table of its first parser


class ThreadPool(ThreadPoolExecutor):
    """A pool whose jobs may work with XML."""

    def submit[**P, T](self, function: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> Future[T]:
        def run() -> T:
            separate_xml_names()  # before each job, because the thread can be older than the import of lxml
            return function(*args, **kwargs)

        return super().submit(run)
