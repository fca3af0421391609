"""Decides what the write of an emergency revert may pass on each device. The manager and the previews both ask here.

The revert is a whole spec, so its write also brings each earlier commit that the device lacks. Those must not pass
their windows and consents with it. So only a device that has all before the revert gets the exemptions.
"""

from dataclasses import replace
from itertools import pairwise
from typing import NamedTuple

from gitops_ctl.api.cisco.iosxe_config_status import GrantedConsent
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.devices.config.model import ConfigState, DeclaredConfig, EmergencyWrite
from gitops_ctl.devices.config.outages.files import NetworkFiles
from gitops_ctl.devices.config.outages.status import read_status
from gitops_ctl.devices.config.outages.versions import ConfigVersion, ConfigWrite
from gitops_ctl.trust.emergency.declaration import PERIOD, Emergency
from gitops_ctl.trust.emergency.switch_data import get_generated


class EmergencyQuestion(NamedTuple):
    """The configuration that an emergency has left, and what its device has had.

    Attributes:
        base: the commit whose spec the device has.
        writes: `ConfigState.past_writes`.
    """

    emergency: Emergency
    version: ConfigVersion
    base: str
    writes: tuple[tuple[str, str], ...]


def build_question(emergency: Emergency, version: ConfigVersion, config: ConfigState) -> EmergencyQuestion:
    """Return the question about the live configuration `config`."""
    return EmergencyQuestion(emergency, version, read_status(config).base, config.past_writes)


def judge_emergency_write(files: NetworkFiles, question: EmergencyQuestion) -> EmergencyWrite | None:
    """Return what the write may pass; None if it would carry another commit, or Git does not show what the device has."""
    emergency, version, base, _ = question
    links = files.store.links(emergency.commit)
    had = files.find_version(base, version, tree=links.tree) if base else None
    before = files.find_version(links.parents[0], version, tree=links.tree)
    if had is None or before is None:
        return None

    # A device that never got the reverted change has nothing to be written.
    if all(files.compare(ConfigWrite(had, other)).changes_spec for other in (before, version)):
        return None
    return EmergencyWrite(emergency.person, emergency.passes_deny, is_return=_has_run(files, question, tree=links.tree))


def _has_run(files: NetworkFiles, question: EmergencyQuestion, *, tree: str) -> bool:
    """Return True if the device ran the data of the revert at some time in the 72 hours before it."""
    emergency, version, _, writes = question
    for (later, ended_at), (commit, _) in pairwise(writes):
        if from_rfc3339(ended_at) < emergency.at - PERIOD:
            return False
        if commit:
            earlier = files.find_version(commit, version, tree=tree)
            if earlier is not None and _has_same_data(files, earlier, version):
                return True
        elif files.is_return(ConfigWrite(version, version), [later]):  # to what it had before its first write
            return True
    return False


def _has_same_data(files: NetworkFiles, first: ConfigVersion, second: ConfigVersion) -> bool:
    return get_generated(files.read_object(first)) == get_generated(files.read_object(second))


def add_exemptions(declaration: DeclaredConfig, config: ConfigState, write: EmergencyWrite | None) -> DeclaredConfig:
    """Return a declaration with the exemptions of its emergency. A return gets the consents that its plan needs.

    They end with that write, so a later repair needs its own.
    """
    plan = config.plan
    if write is None or not write.is_return or plan is None or declaration.problem or config.is_settled:
        return replace(declaration, emergency=write)

    given = [GrantedConsent(type=kind, digest=plan.digest, signer=write.person) for kind in plan.consents_needed]
    kept = [consent for consent in declaration.consents if consent.type not in plan.consents_needed]
    return replace(declaration, emergency=write, consents=(*kept, *given))
