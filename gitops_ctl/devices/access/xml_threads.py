"""Keeps a thread's XML safe from what the main thread parses meanwhile.

libxml2 keeps the names of elements in a table without a lock, and lxml parses without the interpreter lock. If the first
thing that a thread does with lxml is to build or copy an element, it looks all later names up in the main thread's table.
While that one grows, a look-up can return another name. A correct reply is then "not well-formed", or an empty element
such as `<shutdown/>` changes its name without an error. See `_getThreadDict` in lxml's parser.pxi.
"""

from lxml import etree


def separate_xml_names() -> None:
    """Give this thread a table of its own. Each thread that works with XML calls this first."""
    etree.fromstring("<first/>")  # a thread keeps the table of its first parser
