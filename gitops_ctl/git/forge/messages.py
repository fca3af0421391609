"""Format pull request titles and bodies, commit messages and manual instructions.

Text from objects and files is untrusted. It is truncated, redacted and placed in code spans, so that it cannot add
formatting, mentions or links, or close an issue.
"""

import difflib
import json
import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Final

from gitops_ctl.core.conditions import format_list, truncate
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.redact import REDACTED, redact_object, redact_text
from gitops_ctl.core.secret_names import is_secret_name
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.documents.edit.editor import Absent, YamlEdit
from gitops_ctl.documents.pointer import parse_pointer
from gitops_ctl.git.forge.comments import escape_quick_actions
from gitops_ctl.git.forge.file_edits import (
    CompletedCommit,
    EditedFiles,
    FileEdit,
    ProposedChange,
    Ratification,
    Resolve,
)
from gitops_ctl.trust.verify.completion_trailer import format_trailers

MAX_BODY: Final = 60_000
"""Maximum characters in a pull request body. Forges truncate or reject longer ones."""

TITLE_START: Final = "gitops-ctl: "
MAX_TITLE: Final = 120
MAX_DIFF: Final = 1200
MAX_VALUE: Final = 200
MAX_LINE: Final = 500
MAX_EXPLANATION_LINES: Final = 200
"""Maximum lines of the explanation in a body. A rollout plan in it can list up to 100 devices."""

MAX_SHOWN: Final = 40
"""Maximum number of changes or notes that a body lists before "and N more"."""

_TITLE: Final = re.compile(r"[^A-Za-z0-9 .,=+()'/_:-]+")
_CONTROL: Final = re.compile(r"[\x00-\x1f\x7f\u200b-\u200f\u2028-\u202e\u2060-\u2069\ufeff]+")


@dataclass(frozen=True, slots=True)
class MessageInputs:
    """The inputs for a proposal's texts.

    Attributes:
        explanation: multi-line text from the requesting controller.
        notes: unchanged lines that a reviewer should check.
        is_verified: whether the source verifies the commits of the base branch, which limits the ways to merge.
    """

    subject: ObjectId
    purpose: str
    explanation: str
    edits: ProposedChange
    notes: tuple[str, ...]
    branch: str
    base: str
    expires: datetime | None
    is_verified: bool = True


def format_code(text: str, *, limit: int = MAX_VALUE) -> str:
    """Return any text as a single-line Markdown code span, with secrets redacted and cut to `limit` characters."""
    line = format_plain(text, limit=limit)
    longest = max((len(run) for run in re.findall(r"`+", line)), default=0)
    fence = "`" * (longest + 1)
    padding = " " if longest or line != line.strip() or not line else ""
    return f"{fence}{padding}{line}{padding}{fence}"


def format_code_block(lines: Sequence[str], *, language: str) -> str:
    """Return lines as a Markdown code block that none of them can end."""
    text = "\n".join(lines)
    fence = "`" * max([3, *(len(run) + 1 for run in re.findall("`+", text))])
    return f"{fence}{language}\n{text}\n{fence}"


def format_plain(text: str, *, limit: int = MAX_LINE) -> str:
    """Return a text as one line of at most `limit` characters, with secrets redacted and `<!--` broken up.

    It adds no markup, so it suits conditions and commit messages.
    """
    # A comment that resembles the marker would invalidate the real one.
    return truncate(_CONTROL.sub(" ", redact_text(text)).replace("<!--", "<! --").strip(), limit=limit)


def format_value(edit: YamlEdit, value: object) -> str:
    """Return the old or new `value` of an edit as JSON with secrets redacted, or "(absent)" if there is none.

    The whole value is redacted if a key in the edit's pointer has a sensitive name.
    """
    steps = parse_pointer(edit.inner[-1].pointer if edit.inner else edit.pointer)
    if isinstance(value, Absent):
        return "(absent)"
    if any(is_secret_name(step) for step in steps):
        return REDACTED
    return json.dumps(redact_object({"value": value})["value"] if isinstance(value, dict | list) else value)


def format_location(edit: FileEdit) -> str:
    """Return an edit's file, document and pointer, plus any pointers into embedded text."""
    file, change = edit
    inner = "".join(f" → {level.pointer}" for level in change.inner)
    number = f" (document {change.document})" if change.document else ""
    return f"{file}{number} {change.pointer}{inner}"


def format_title(inputs: MessageInputs) -> str:
    """Return a pull request title: `gitops-ctl: ` and the first line of the explanation, or a default text.

    Secrets are redacted, characters that a forge would interpret are removed, and the length is limited.
    """
    first = (
        inputs.explanation.strip().split("\n", 1)[0]
        or f"Change asked for by {inputs.subject.kind} {inputs.subject.name}"
    )
    words = " ".join(_TITLE.sub(" ", _CONTROL.sub(" ", redact_text(first))).split())
    return truncate(TITLE_START + (words or inputs.purpose), limit=MAX_TITLE)


def format_body(inputs: MessageInputs) -> str:
    """Return the Markdown that gitops-ctl writes into a proposal's pull request.

    It names the waiting object, the changes and the deadline, and says how to merge and what happens next.
    """
    subject = format_code(str(inputs.subject))
    opening = f"**Waiting:** {subject} is waiting for this change"
    effect = "once the base branch has these values, the waiting object continues automatically"
    if isinstance(inputs.edits, Ratification):
        opening = f"**To ratify:** other changes go on, but {subject} warns of an emergency until this is merged"
        effect = "once the base branch has this file, the warning ends"

    lines = [
        f"{opening} (purpose {format_code(inputs.purpose)}).",
        "",
        *_format_fenced(inputs.explanation),
        "",
        "**Changes:**",
        "",
        *_limit_lines(_list_changes(inputs.edits, _format_change, prefix="- ")),
        "",
    ]
    if inputs.notes:
        lines += [
            "**Unchanged lines to review:**",
            "",
            *_limit_lines([f"- {format_code(note, limit=MAX_LINE)}" for note in inputs.notes]),
            "",
        ]
    until = f"{to_rfc3339(inputs.expires)}; after that this pull request is closed" if inputs.expires else "none"
    lines += [
        f"**Deadline:** {until}.",
        "",
        (
            "**Manual alternative:** make the same edits in your own commit; this pull request then closes "
            "automatically."
        ),
        "",
        *format_merge_help(inputs),
        "",
        (
            f"**Next steps:** {effect}. "
            "gitops-ctl never merges. If you close this pull request, the same change is not proposed again unless "
            "you reopen it here."
        ),
    ]
    return truncate("\n".join(lines), limit=MAX_BODY)


def format_merge_help(inputs: MessageInputs) -> list[str]:
    """Return the lines that warn against a fast-forward and show the command for a signed merge."""
    if not inputs.is_verified:
        return ["**Merging:** merge it in any way. The GitSource of this pull request verifies no signatures."]
    return [
        (
            "**Merging:** the commit is signed by the controller's proposer key, which authorizes nothing. Merge it "
            "with a **merge commit**, or squash and sign it yourself; a fast-forward is rejected. A squash at the "
            "forge needs `merges.allowSquash` in the trust policy."
        ),
        "",
        "```sh",
        f"git fetch origin {inputs.branch}",
        f"git merge --no-ff -S FETCH_HEAD   # on {inputs.base if _is_plain_ref(inputs.base) else 'the base branch'}",
        "```",
    ]


def format_manual_steps(edits: ProposedChange) -> str:
    """Return the edits as one line of instructions."""
    parts = _list_changes(edits, _format_instruction)
    return "; ".join(parts[:MAX_SHOWN]) + (f"; and {len(parts) - MAX_SHOWN} more" if len(parts) > MAX_SHOWN else "")


def format_diff(edited: EditedFiles) -> str:
    """Return a truncated unified diff of the changed files, with secrets redacted, for servers without pull requests.

    It has no context lines, because a line in isolation may not be recognizable as a secret.
    """
    lines: list[str] = []
    for path in sorted(edited.changed):
        sides = (edited.before[path], edited.files.get(path, (0, b""))[1])
        old, new = (side.decode(errors="replace").splitlines() for side in sides)
        lines += difflib.unified_diff(old, new, f"a/{path}", f"b/{path}", lineterm="", n=0)
    return truncate("\n".join(redact_text(line) for line in lines), limit=MAX_DIFF)


def format_commit_message(inputs: MessageInputs, *, operation: str, content: str) -> str:
    """Return a proposal's commit message: the title, the list of changes, and three trailers.

    The trailers hold the purpose, `operation` (the UID of the requesting operation) and `content` (the digest of the
    edited files).
    """
    heading = format_title(inputs)
    if isinstance(inputs.edits, Resolve):
        heading = format_completing_text(inputs.edits.completed)
    lines = [
        heading,
        "",
        *(f"- {format_plain(text)}" for text in _list_changes(inputs.edits, _format_instruction)[:MAX_SHOWN]),
        "",
    ]
    lines += [
        f"Gitops-Ctl-Purpose: {inputs.purpose}",
        f"Gitops-Ctl-Operation: {operation}",
        f"Gitops-Ctl-Content: {content}",
    ]
    completed = format_trailers(inputs.edits.commits) if isinstance(inputs.edits, Resolve) else ""
    return "\n".join(lines) + "\n" + completed


def format_completing_text(completed: Sequence[CompletedCommit]) -> str:
    """Return the message of a completing commit, without trailers. Its subject repeats those of `completed`.

    People wrote these subjects. So none of them starts a line, where it could be read as a trailer.
    """
    if not completed:
        return "Write the resolved files"

    subjects = [format_plain(" ".join(item.subject.split()), limit=MAX_TITLE) for item in completed]
    title = truncate(f"Resolved files for: {format_list(subjects, limit=2)}", limit=MAX_TITLE)
    named = [f"- {item.commit[:12]} {subject}" for item, subject in zip(completed, subjects, strict=True)]
    return "\n".join([title, "", "It completes these commits:", *_limit_lines(named)])


def _list_changes(edits: ProposedChange, format_edit: Callable[[FileEdit], str], *, prefix: str = "") -> list[str]:
    if isinstance(edits, Resolve):
        paths = [f"{prefix}resolve {format_code(file.path)}" for file in edits.files]
        return paths or [f"{prefix}run `gitops-ctl commit` in a checkout"]
    return list(map(format_edit, edits)) if isinstance(edits, tuple) else [f"{prefix}{edits}"]


def _format_change(edit: FileEdit) -> str:
    file, change = edit
    prefix = f"- {format_code(file)}, {format_code(format_location(edit).removeprefix(file).strip())}: "
    match change.op:
        case "add":
            return prefix + f"add {format_code(format_value(change, change.after))}"
        case "remove":
            return prefix + f"remove (now {format_code(format_value(change, change.before))})"
        case _:
            return (
                prefix
                + f"{format_code(format_value(change, change.before))} becomes {format_code(format_value(change, change.after))}"
            )


def _format_instruction(edit: FileEdit) -> str:
    _, change = edit
    location = format_plain(format_location(edit))
    if change.op == "remove":
        return f"in {location} remove the key"
    value = format_plain(format_value(change, change.after), limit=MAX_VALUE)
    return f"in {location} {'add' if change.op == 'add' else 'set'} {value}"


def _format_fenced(text: str) -> list[str]:
    """Return the non-empty lines of a text, redacted and truncated, in a Markdown fence that they cannot close.

    Without such lines, the result is empty.
    """
    lines = [escape_quick_actions(format_plain(line)) for line in text.strip().splitlines() if line.strip()][
        :MAX_EXPLANATION_LINES
    ]
    longest = max((len(run) for line in lines for run in re.findall(r"`+", line)), default=0)
    fence = "`" * max(3, longest + 1)
    return [f"{fence}text", *lines, fence] if lines else []


def _limit_lines(lines: list[str]) -> list[str]:
    more = len(lines) - MAX_SHOWN
    return lines[:MAX_SHOWN] + ([f"- and {more} more"] if more > 0 else [])


def _is_plain_ref(name: str) -> bool:
    return re.fullmatch(r"[A-Za-z0-9._/-]+", name) is not None
