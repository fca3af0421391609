"""Render the HTML templates in `templates/`. Values are escaped, and strings redacted, unless they are markup."""

import functools
import json
from datetime import datetime
from importlib.resources import files
from typing import TYPE_CHECKING

from gitops_ctl.core.json_value import get_int, get_object, get_objects, get_str
from gitops_ctl.core.redact import REDACTED, redact_text
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.documents.nac.model import KEPT_SECRET

if TYPE_CHECKING:
    import jinja2

_AGE_UNITS = (("d", 86400), ("h", 3600), ("min", 60))


def render_template(name: str, **context: object) -> str:
    """Render a template, which can read JSON objects with `get_str` and its siblings."""
    return _build_environment().get_template(name).render(context)


def read_asset(name: str) -> str:
    """Return the text of a style sheet, script or image that lies beside the templates."""
    return (files("gitops_ctl.web") / "templates" / name).read_text(encoding="utf-8")


@functools.cache
def _build_environment() -> jinja2.Environment:
    import jinja2  # noqa: PLC0415 - only pages need it

    environment = jinja2.Environment(
        loader=jinja2.PackageLoader("gitops_ctl.web"),
        autoescape=True,
        finalize=_clean_text,
        undefined=jinja2.StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
        keep_trailing_newline=True,
    )
    environment.globals.update(get_int=get_int, get_object=get_object, get_objects=get_objects, get_str=get_str)
    environment.filters["age"] = _format_age
    # A form shows what its viewer has typed. Redacted, it would send another text the next time.
    environment.filters["as_typed"] = environment.filters["escape"]
    environment.filters["change_line"] = _format_change_line
    environment.policies["json.dumps_kwargs"] = {}  # `tojson` would otherwise sort the keys
    return environment


def _clean_text(value: object) -> object:
    """Redact credentials in a string, and escape invisible characters, which could disguise a name.

    Markup and values that are not strings are returned unchanged.
    """
    if not isinstance(value, str) or hasattr(value, "__html__"):
        return value
    return _spell_out(redact_text(value))


def _format_change_line(line: str) -> object:
    """Prepare a line of a device diff for a template.

    A line in which the diff has already named or hidden a secret is only escaped, because redacting
    it again would garble it. Any other line is redacted around its fingerprints, which show that a secret has changed.
    """
    from markupsafe import escape  # noqa: PLC0415 - only pages need it

    from gitops_ctl.devices.yang.secret_mask import split_masked  # noqa: PLC0415 - it loads cryptography

    if not any(mark in line for mark in (REDACTED, KEPT_SECRET, "<secret ")):
        line = "".join(map(redact_text, split_masked(line)))
    return escape(_spell_out(line))


def _spell_out(text: str) -> str:
    if text.isprintable():
        return text
    hidden = {character for character in text if not character.isprintable() and character not in "\n\t"}
    return text.translate({ord(character): json.dumps(character)[1:-1] for character in hidden} | {0x7F: "\\u007f"})


def _format_age(timestamp: str, now: datetime) -> str:
    try:
        seconds = (now - from_rfc3339(timestamp)).total_seconds()
    except ValueError:
        return timestamp
    if seconds < -60:
        return timestamp
    return next((f"{int(seconds // size)} {unit} ago" for unit, size in _AGE_UNITS if seconds >= size), "just now")
