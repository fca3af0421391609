"""Look up what a condition reason or a phase means, and what to do about it.

`python -m tools.generate_reference` extracts the data from the manual.
"""

from collections import defaultdict
from functools import cache
from importlib.resources import files

import msgspec

from gitops_ctl.core.codes import ErrorCode


class ReasonMeaning(msgspec.Struct, frozen=True):
    """What one or more reasons or phases mean, from one table row of the manual.

    Attributes:
        words: the reasons or phases that the row explains, or an error code, which has no `where` and no `action`.
        where: the kind and the field in which they appear.
        see: the pages that say more.
    """

    words: tuple[str, ...]
    where: str
    meaning: str
    action: str
    see: tuple[str, ...]


@cache
def load_meanings() -> dict[str, list[ReasonMeaning]]:
    """Return the meanings of each reason and phase, those of devices first."""
    meanings = defaultdict(list)
    data = files("gitops_ctl.core").joinpath("reasons.jsonl").read_bytes()
    for row in msgspec.json.Decoder(ReasonMeaning).decode_lines(data):
        for word in row.words:
            meanings[word].append(row)
    return dict(meanings)


def find_action(reason: str, *, kind: str) -> str:
    """Return the manual's advice for a reason on this kind of object, else the fix of its error code, else ""."""
    actions = [item.action for item in load_meanings().get(reason, ()) if kind in item.where]
    return next(iter([*actions, *(code.fix for code in ErrorCode if code.reason == reason)]), "")
