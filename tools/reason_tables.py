"""Extract the texts of `gitops-ctl explain REASON` from the manual, so that each is written once.

A table is extracted if the comment `<!-- explain: WHERE -->` or `<!-- explain: WHERE | ACTION -->` precedes it. WHERE
says where its words appear, and ACTION serves the rows that have no action of their own. The words are the names in
backticks of the column whose title starts with "Reason", or else of the first column that has any.

The meaning of an error code is the first paragraph of its page.
"""

import json
import posixpath
import re
from collections.abc import Iterator
from pathlib import Path

_MARKED_TABLE = re.compile(r"^<!-- explain: ([^|\n]+?)(?: \| (.+?))? -->\n\n((?:\|.*\n?)+)", re.MULTILINE)
_WORD = re.compile(r"`(?:(?:True|False|Unknown)[ /])?(?!True`|False`)([A-Z][A-Za-z0-9]+)`")
_LINK = re.compile(r"\[([^\]]+)\]\(([^)#]*)(#[^)]*)?\)")
_ORDER = ("where", "meaning", "action")
_FIELDS = {
    **dict.fromkeys(("Meaning", "Cause", "What happens", "What holds"), "meaning"),
    **dict.fromkeys(("Action", "Fix", "Next"), "action"),
}


def render_catalog(docs: Path) -> str:
    """Return the rows of all marked tables as JSON lines, first those of docs/reference/reasons.md, then the codes."""
    pages = sorted(docs.rglob("*.md"), key=lambda page: (page.name != "reasons.md", page))
    rows = (row for page in pages for row in extract_rows(page.read_text("utf-8"), page.relative_to(docs.parent)))
    codes = (_extract_code(page, page.relative_to(docs.parent)) for page in sorted(docs.glob("errors/GC*.md")))
    return "".join(json.dumps(row, ensure_ascii=False) + "\n" for row in (*rows, *codes))


def _extract_code(file: Path, page: Path) -> dict[str, object]:
    _, *paragraphs = file.read_text("utf-8").split("\n\n")
    meaning = " ".join(paragraphs[:2] if paragraphs[0].endswith(":") else paragraphs[:1])
    meaning = _LINK.sub(r"\1", " ".join(meaning.split()))
    return {"words": [page.stem], "where": "", "meaning": meaning, "action": "", "see": [page.as_posix()]}


def extract_rows(text: str, page: Path) -> Iterator[dict[str, object]]:
    """Yield the rows of the marked tables of one page.

    Raises:
        ValueError: a table has no words, or a row lacks its meaning or its action.
    """
    for where, default_action, table in _MARKED_TABLE.findall(text):
        titles, _, *rows = (_split_cells(line) for line in table.splitlines())
        named = [title for index, title in enumerate(titles) if any(_WORD.search(row[index]) for row in rows)]
        if not named:
            raise ValueError(f"{page}: the table of {where} names no reason")
        key = next((title for title in named if title.startswith("Reason")), named[0])
        for row in rows:
            cells = dict(zip(titles, row, strict=True))
            if words := _WORD.findall(cells.pop(key)):
                fields = {"action": default_action} | _read_cells(cells, where=where)
                if not all(fields.values()):
                    raise ValueError(f"{page}: the row of {words[0]} needs a meaning and an action")
                yield {"words": words, **_replace_links({name: fields[name] for name in _ORDER}, page)}


def _split_cells(line: str) -> list[str]:
    return [cell.strip().replace("\\|", "|") for cell in re.split(r"(?<!\\)\|", line)[1:-1]]


def _read_cells(cells: dict[str, str], *, where: str) -> dict[str, str]:
    """Sort the cells into the three fields. A phase or a condition belongs to the place, any other to the meaning."""
    fields = {"where": where}
    details = []
    for title, cell in cells.items():
        if not cell:
            continue
        if title in ("Phase", "State", "Condition", "Severity"):
            fields["where"] += f", {title.lower()} {cell.replace('`, `', ' or ').replace('`', '')}"
        elif title in _FIELDS:
            fields[_FIELDS[title]] = cell
        else:
            details.append(f"{title}: {cell.removesuffix('.')}.")
    return fields | {"meaning": " ".join((fields.get("meaning", ""), *details)).strip()}


def _replace_links(fields: dict[str, str], page: Path) -> dict[str, object]:
    """Keep the text of each link, and list the targets after the page itself."""
    targets = [
        posixpath.normpath(page.parent / (path or page.name)) + anchor
        for text in fields.values()
        for _, path, anchor in _LINK.findall(text)
    ]
    return {name: _LINK.sub(r"\1", text) for name, text in fields.items()} | {"see": targets or [page.as_posix()]}
