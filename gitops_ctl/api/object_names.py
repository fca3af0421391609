"""Build the name of an object, and validate a name or a namespace before it becomes part of a URL."""

import re

from gitops_ctl.api import patterns
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused

_NAME_LENGTH = 253
_LABEL_LENGTH = 63


def validate_name(name: str) -> str:
    """Return `name` if it is a valid object name.

    Raises:
        Refused: USAGE, the name is invalid.
    """
    if len(name) > _NAME_LENGTH or not re.fullmatch(patterns.NAME, name):
        hint = (
            f"use up to {_NAME_LENGTH} lower-case letters, digits, '-' and '.', starting and ending with a letter or "
            "digit"
        )
        raise Refused(f"{name!r} is not a valid object name", code=ErrorCode.USAGE, hint=hint)
    return name


def validate_namespace(namespace: str) -> str:
    """Return `namespace` if it is empty or a valid namespace name.

    Raises:
        Refused: USAGE, the name is invalid.
    """
    if len(namespace) > _LABEL_LENGTH or not re.fullmatch(patterns.OPTIONAL_LABEL, namespace):
        hint = (
            f"use up to {_LABEL_LENGTH} lower-case letters, digits and '-', starting and ending with a letter or digit"
        )
        raise Refused(f"{namespace!r} is not a valid namespace name", code=ErrorCode.USAGE, hint=hint)
    return namespace


def build_object_name(name: str) -> str:
    """Turn a device name into the name of a Kubernetes object: `FUSION_1` becomes `fusion-1`. May be empty."""
    labels = (re.sub(r"[^a-z0-9-]+", "-", label).strip("-") for label in name.lower().split("."))
    object_name = ".".join(filter(None, labels))
    return object_name if len(object_name) <= _NAME_LENGTH else ""
