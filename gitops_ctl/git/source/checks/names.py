"""The names under which a GitSource posts its statuses and comments.

Two GitSources of one branch must not share them, or the success of one would replace the failure of the other.
"""

import re

from gitops_ctl.api.names import ANNOTATION_CHECK_NAME
from gitops_ctl.core.json_value import JsonObject, get_str


def qualify_context(context: str, source: JsonObject) -> str:
    """Return the name of a commit status, such as `gitops-ctl/check/topology`."""
    name = _read_name(source)
    return f"{context}/{name}" if name else context


def qualify_marker(marker: str, source: JsonObject) -> str:
    """Return the HTML comment by which a source finds its own comment again."""
    name = _read_name(source)
    return marker.replace(" -->", f":{name} -->") if name else marker


def _read_name(source: JsonObject) -> str:
    words = re.findall("[a-z0-9]+", get_str(source, "metadata", "annotations", ANNOTATION_CHECK_NAME).lower())
    return "-".join(words)[:63]
