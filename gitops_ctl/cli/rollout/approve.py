"""`gitops-ctl rollout approve`: write an approval into a checkout, for the user to sign and commit."""

from pathlib import Path

import click

from gitops_ctl.cli.namesakes import ApproveCommand
from gitops_ctl.cli.output import sanitize
from gitops_ctl.cli.prepare_change import apply_edits
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.documents.edit.location import DocumentLocation, build_block_edits, find_document
from gitops_ctl.documents.rules.approvals import ApprovalBlock, get_approvals


@click.command(cls=ApproveCommand)
@click.argument("file", type=click.Path(exists=True, dir_okay=False, path_type=Path))
@click.argument("values", nargs=-1, metavar="[NAME=VALUE]...")
@click.option("--verb", default="approve", show_default=True, help="Verb of the approval block.")
@click.option("--block", "block_name", default="", metavar="NAME", help="Name of the block, if the verb has several.")
@click.option("--name", default="", metavar="NAME", help="Name of the object, if the file declares several.")
def approve(file: Path, values: tuple[str, ...], *, verb: str, block_name: str, name: str) -> int:
    """Add an approval block to the rollout in FILE.

    The NAME=VALUE arguments identify what is approved. For a list, repeat the argument for each entry and separate the
    fields of an entry with slashes. Nothing is committed or sent. Your name and the time are taken from your signature
    later.

    To approve a colleague's change, use `gitops-ctl review approve`.

    Exit code: 2 if the checkout was changed, 0 if the approval already exists, 1 on error.
    """
    document = find_document(file, kind="", name=name)
    chosen = _select_block(document, verb=verb, block_name=block_name)
    given = _parse_values(values)
    value, problem = chosen.build(given)
    if problem:
        raise Refused(problem, code=ErrorCode.USAGE, subject=str(file), hint="pass each value as NAME=VALUE")
    edits = build_block_edits(document, pointer=chosen.pointer, value=value)
    summary = ", ".join(f"{key} {sanitize(entry)}" for key, entries in given.items() for entry in entries)
    action = "approves" if chosen.verb == "approve" else f"authorizes the verb {chosen.verb} on"
    return apply_edits(
        document,
        edits,
        meaning=f"This {action} {document.id}: {summary}.",
        unchanged_message=f"{document.id} already has this block",
    )


def _select_block(document: DocumentLocation, *, verb: str, block_name: str) -> ApprovalBlock:
    """Return the approval block of the document's kind with the given name or, without a name, the one for `verb`.

    Raises Refused unless exactly one matches.
    """
    blocks = get_approvals(document.id.group_kind)
    matches = [block for block in blocks.values() if (block.name == block_name if block_name else block.verb == verb)]
    if len(matches) == 1:
        return matches[0]
    requested = f"block {block_name}" if block_name else f"block for the verb {verb}"
    known = ", ".join(f"{block.name} (verb {block.verb})" for block in blocks.values())
    if matches:
        problem = f"has several matching blocks: {', '.join(block.name for block in matches)}"
    else:
        problem = f"has no {requested}: {f'its blocks are {known}' if blocks else 'this kind takes no approvals'}"
    other = "use `gitops-ctl consent change` to consent to a change of any other file"
    hint = "choose one with --block NAME" if blocks else other
    raise Refused(f"{document.id} {problem}", code=ErrorCode.USAGE, subject=str(document.file), hint=hint)


def _parse_values(values: tuple[str, ...]) -> dict[str, list[str]]:
    given: dict[str, list[str]] = {}
    for key, sign, value in (text.partition("=") for text in values):
        if not sign:
            raise click.BadParameter("must be NAME=VALUE", param_hint="NAME=VALUE")
        given.setdefault(key, []).append(value)
    return given
