"""The consent to outages: its text, when it counts, and which outages still lack one. No I/O.

It is an annotation on each configuration whose write causes an outage:

    config.cisco.vk/allow-outage: access-2:vlan-10 access-2:vlan-20; spec sha256:…; after 3f2a9c1d7b44

It names the outages, and the spec that it is for. The last part, the commit on which it was given, only makes each
consent differ from the one before: a consent that the device's present version already had is used up.
"""

from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from functools import cache
from typing import Final, NamedTuple

from gitops_ctl.api.base import digest_spec
from gitops_ctl.api.cisco.config_kinds import CONFIG_SPECS
from gitops_ctl.api.cisco.network_checks import is_undoing
from gitops_ctl.api.names import ANNOTATION_ALLOW_OUTAGE, ANNOTATION_ALLOW_OUTSIDE_WINDOW
from gitops_ctl.core.canonical import digest
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.devices.consequences.model import Consequence, Level

CONSENT_COMMAND: Final = "gitops-ctl consent waiting --only outage"
_MAX_NAMES_LENGTH: Final = 64 * 1024
"""A longer list of outages is named by its digest, so that the annotation stays within the limit of Kubernetes."""


class WriteTerms(NamedTuple):
    """Whether the controller holds the write of a device for an outage, and the outages that its consent names.

    Attributes:
        is_return: tells whether it brings back the data from before the last write, so that no doubt holds it. That
            reads Git's history, so it is asked only for a doubt.
    """

    is_guarded: bool = False
    consented: frozenset[str] = frozenset()
    is_return: Callable[[], bool] | None = None

    def guards(self, outage: Consequence) -> bool:
        if outage.level is Level.OUTAGE or self.is_return is None:
            return self.is_guarded
        return self.is_guarded and not self.is_return()


def is_guarded(config: JsonObject) -> bool:
    """Return True if a configuration is written, and its write waits for a consent if it would cause an outage."""
    is_enforced = get_str(config, "spec", "driftPolicy") == "revert"
    is_checked = is_undoing(get_str(config, "spec", "checks", "mode"))
    return is_enforced and is_checked and get_str(config, "spec", "checks", "outages") != "report"


def get_consent(config: JsonObject) -> str:
    """Return the consent annotation of a configuration, valid or not; "" if it has none."""
    return get_str(config, "metadata", "annotations", ANNOTATION_ALLOW_OUTAGE)


def has_window_consent(config: JsonObject) -> bool:
    """Return True if a configuration names its own spec in a consent to be written outside the window."""
    consent = get_str(config, "metadata", "annotations", ANNOTATION_ALLOW_OUTSIDE_WINDOW)
    return bool(consent) and consent == _digest_spec(config)


def format_consent(outages: Iterable[Consequence], config: JsonObject, *, parent: str) -> str:
    """Return the annotation by which a configuration consents to outages. `parent` is the commit that it builds on."""
    return f"{' '.join(_list_names(outages))}; spec {_digest_spec(config)}; after {parent[:12]}"


def repeat_consent(text: str, spec_digest: str, *, parent: str) -> str:
    """Return a consent to the same outages as `text`, for the spec with this digest."""
    return f"{text.partition('; spec ')[0]}; spec {spec_digest}; after {parent[:12]}"


def list_consented(text: str) -> frozenset[str]:
    """Return the outages that a consent names."""
    return frozenset(text.partition("; spec ")[0].split())


def read_terms(old: JsonObject, new: JsonObject, *, is_signed: bool = True) -> WriteTerms:
    """Return the terms of the write that takes a device from the configuration `old` to `new`."""
    text = get_consent(new)
    rest = text.partition("; spec ")[2]
    is_valid = is_signed and text not in ("", get_consent(old)) and rest.partition(";")[0] == _digest_spec(new)
    return WriteTerms(is_guarded(new), list_consented(text) if is_valid else frozenset())


def join_terms(terms: Iterable[tuple[str, WriteTerms]]) -> dict[str, WriteTerms]:
    """Return the terms of each device from those of its configurations."""
    by_device: dict[str, list[WriteTerms]] = defaultdict(list)
    for device, own in terms:
        by_device[device].append(own)
    return {device: _join_configs(own) for device, own in by_device.items()}


def _join_configs(terms: Sequence[WriteTerms]) -> WriteTerms:
    return WriteTerms(
        is_guarded=any(own.is_guarded for own in terms),
        consented=frozenset(name for own in terms for name in own.consented),
        is_return=cache(lambda: all(own.is_return is not None and own.is_return() for own in terms)),
    )


def list_culprits(outage: Consequence, written: Collection[str]) -> list[str]:
    """Return the written devices that cause an outage. If its causes name none of them, each may be the one."""
    return sorted({cause.device for cause in outage.causes if cause.device in written} or written)


def group_by_culprit(outages: Iterable[Consequence], written: Collection[str]) -> dict[str, list[Consequence]]:
    """Return for each written device the outages that its consent has to name."""
    grouped = defaultdict(list)
    for outage in outages:
        for device in list_culprits(outage, written):
            grouped[device].append(outage)
    return dict(grouped)


def select_guarded(outages: Iterable[Consequence], terms: Mapping[str, WriteTerms]) -> list[Consequence]:
    """Return the outages that need a consent. `terms` has the devices whose write may make something worse."""
    return [item for item in outages if any(terms[device].guards(item) for device in list_culprits(item, terms))]


def select_unconsented(outages: Sequence[Consequence], terms: Mapping[str, WriteTerms]) -> list[Consequence]:
    """Return the outages that need a consent, and that none of the devices which cause them names."""
    guarded = select_guarded(outages, terms)
    consented: set[str] = set()
    for device, own in group_by_culprit(guarded, terms).items():
        given = terms[device].consented
        has_all = given.issuperset(_list_names(own))
        consented |= {name_in_consent(item) for item in own if has_all or is_covered(item, given)}
    return [item for item in guarded if not is_covered(item, consented)]


def name_in_consent(outage: Consequence) -> str:
    """Return what a consent calls an outage or a doubt, such as `access-2:vlan-10:unknown`."""
    return outage.name if outage.level is Level.OUTAGE else f"{outage.name}:{outage.level}"


def is_covered(outage: Consequence, names: Collection[str]) -> bool:
    """Return True if some names accept a loss. Who accepts a doubt has not accepted the outage that it turns into."""
    return outage.name in names or name_in_consent(outage) in names


def _list_names(outages: Iterable[Consequence]) -> list[str]:
    names = sorted(set(map(name_in_consent, outages)))
    return names if len(" ".join(names)) <= _MAX_NAMES_LENGTH else [digest(names)]


def _digest_spec(config: JsonObject) -> str:
    return digest_spec(CONFIG_SPECS[get_str(config, "kind")], config)
