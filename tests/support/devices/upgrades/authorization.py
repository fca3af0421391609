"""Fake provenance: who introduced each block of a rollout in the accepted revision."""

from gitops_ctl.trust.provenance import FieldOrigin
from tests.support.devices.upgrades.planning import NOW


def by(verb: str, person: str = "change-approver") -> FieldOrigin:
    """A commit by a person with that verb."""
    return FieldOrigin("c0ffee" * 6, person, verb, f"gitops-ctl:{person}", NOW, NOW, (person,))
