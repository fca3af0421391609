"""Write `!env KEY` with the YAML editor, which neither writes a tag nor changes a value that has one.

While a file is edited, a plain string stands in for each tagged value. `restore_env_tags` then turns it into the tag.
"""

import re
from typing import Final

_MARK: Final = "gitops-ctl-env-"


def build_env_placeholder(key: str) -> str:
    """Return the string that stands in for `!env KEY`."""
    return _MARK + key


def hide_env_tags(text: bytes) -> bytes:
    """Replace each `!env KEY` with its placeholder, so that the editor can change that value."""
    return re.sub(rb"!env +(?=\w)", _MARK.encode(), text)


def restore_env_tags(text: bytes) -> bytes:
    """Replace each placeholder, with any quotes around it, with `!env KEY`."""
    return re.sub(rf"""(["']?){_MARK}(\w+)\1""".encode(), rb"!env \2", text)
