"""`status.verdict`: what `gitops-ctl status` says of an object, stored by the manager for kubectl.

It is in the CRDs but in no status model. So every other writer is blind to it.
"""

from typing import Annotated, Literal

from pydantic import Field

from gitops_ctl.api.base import Model
from gitops_ctl.api.fields import DueConsents, Generation
from gitops_ctl.core.conditions import MESSAGE_LIMIT


class StoredVerdict(Model):
    """What `gitops-ctl status` says of the object. Only the manager writes it, and nothing acts on it."""

    ready: Literal["True", "False", "Unknown"]
    """`True` if the object is as Git says. `Unknown` while that is under way or not known."""
    reason: Annotated[str, Field(min_length=1, max_length=128)]
    """The cause in one word. `gitops-ctl explain REASON` explains it."""
    message: Annotated[str, Field(max_length=MESSAGE_LIMIT)] = ""
    """The cause, and the next command if a person has to act."""
    observed_generation: Generation = 0
    """Generation of the object that was judged."""
    consents: DueConsents | None = None
    """The consents that are due, each with the key and the value of its annotation."""
