"""Write an edit of one document into a checkout, print its diff, and print how to sign it.

Nothing is committed or sent: users sign with their own Git setup.
"""

import difflib
import io
import re
import shlex
import sys
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress
from pathlib import Path

import click

from gitops_ctl.cli.output import echo, sanitize
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.documents.edit.editor import YamlEdit
from gitops_ctl.documents.edit.flow import splice_any_style
from gitops_ctl.documents.edit.location import (
    DocumentLocation,
    replace_file,
)

EXIT_UNCHANGED = 0
EXIT_CHANGED = 2
_CONTROL = re.compile(r"(?!\t|\r\Z)[\x00-\x1f\x7f-\x9f\ud800-\udfff]")


def shorten_path(file: Path) -> Path:
    """Return `file` relative to the current directory if it is below it."""
    here = Path.cwd()
    return file.relative_to(here) if here in file.parents else file


def apply_edits(
    document: DocumentLocation,
    edits: Sequence[YamlEdit],
    *,
    meaning: str,
    unchanged_message: str,
    check: Callable[[bytes], None] = lambda _content: None,
) -> int:
    """Apply YAML edits to a document's file, and print the diff, `meaning` and how to sign it. Return exit code 2.

    Without edits, print `unchanged_message` and return 0. `check` gets the new content before it is written, and may
    raise.

    Raises:
        SpliceRefused: the text cannot be edited in place. Nothing was written.
    """
    if not edits:
        echo(f"nothing to do: {unchanged_message}")
        return EXIT_UNCHANGED
    changed = splice_any_style(document.text, edits).text
    check(changed)
    return write_document(document, changed, meaning=meaning)


def write_document(document: DocumentLocation, changed: bytes, *, meaning: str) -> int:
    """Replace a document's file with `changed`, print the diff, `meaning` and how to sign it, and return 2.

    That is the exit code for a changed checkout.
    """
    replace_file(document.file, changed, before=document.text)
    print_change(document.file, before=document.text, after=changed)
    print_signing_steps(document.file, meaning=meaning)
    return EXIT_CHANGED


def format_unified_diff(file: str, *, before: bytes, after: bytes) -> Iterator[str]:
    """Yield the lines of a unified diff for `git apply`. As in Git, only a line feed ends a line."""
    old, new = ([line.decode(errors="replace") for line in io.BytesIO(data)] for data in (before, after))
    for line in difflib.unified_diff(old, new, f"a/{file}" if before else "/dev/null", f"b/{file}"):
        yield line.removesuffix("\n")
        if not line.endswith("\n"):
            yield "\\ No newline at end of file"


def print_file_lines(lines: Iterable[str]) -> None:
    """Print lines of a file with control characters other than tabs replaced."""
    for line in lines:
        click.echo("\t".join(map(sanitize, line.removesuffix("\r").split("\t"))))  # noqa: TID251


def print_patch(lines: Iterable[str]) -> None:
    """Print a diff that is meant for `git apply`.

    A pipe or file gets carriage returns, byte order marks and unusual spaces as they are; other control characters are blanked.
    """
    if sys.stdout.isatty():
        print_file_lines(lines)
        return
    for line in lines:
        click.echo(_CONTROL.sub(" ", line))  # noqa: TID251


def print_change(file: Path, *, before: bytes, after: bytes) -> None:
    """Print a change as a unified diff."""
    print_file_lines(format_unified_diff(str(file), before=before, after=after))


def print_signing_steps(file: Path, *, meaning: str, root: Path | None = None) -> None:
    """Print what the change means and the commands to sign it.

    `file` is relative to `root`, or to the current directory. Users paste these commands and file names are untrusted,
    so the names are quoted.
    """
    git = "git" if root is None else f"git -C {shlex.quote(str(root))}"
    name = shlex.quote(f"./{file}" if str(file).startswith("-") else str(file))
    commit = f"{git} commit -S"
    if _is_review_on(root or Path()):
        commit = "gitops-ctl commit" + git.removeprefix("git")
    print_file_lines(
        ("", *meaning.split("\n"), "Review the change, then sign it:", f"  {git} add {name}", f"  {commit}")
    )


def _is_review_on(directory: Path) -> bool:
    """Return True if a plain Git commit would be rejected, because the trust policy requires an approval."""
    from gitops_ctl.trust.checkout import open_checkout  # noqa: PLC0415
    from gitops_ctl.trust.review_branches import requires_review  # noqa: PLC0415 - it loads Git

    with suppress(GitopsError), open_checkout(directory) as checkout:  # without a policy, there is no review
        return not checkout.repository.head_is_unborn and requires_review(checkout)
    return False
