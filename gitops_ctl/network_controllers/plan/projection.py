"""Decide which Secret keys the configs' `secretRefs` mount into a worker, and under which file names."""

import hashlib
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Final

from gitops_ctl.api.cisco.network_controller import IntentSecretSource
from gitops_ctl.api.cisco.network_controller_config import IntentSecretRef

MAX_PROJECTIONS: Final = 256


@dataclass(frozen=True, slots=True)
class SecretProjection:
    """One key of a Secret to mount into a worker, and its file path below the directory for configs' secrets."""

    secret: str
    key: str
    path: str


@dataclass(frozen=True, slots=True)
class ProjectionPlan:
    """The Secret keys to mount into one worker, and the references that are skipped."""

    projections: tuple[SecretProjection, ...]
    skipped: Mapping[str, int]
    """Number of references with an unknown alias or beyond the limit, by config name."""


def build_intent_secret_path(config_name: str, ref: IntentSecretRef, source: IntentSecretSource) -> str:
    """Return the relative path, `config/section/digest`, at which a config's secret is mounted in the worker.

    The digest covers the Secret and key that the alias stands for, so a Pod with old mounts cannot read an old value
    for a new meaning.
    """
    digest = hashlib.sha256("\0".join((ref.path, ref.source, source.name, source.key)).encode()).hexdigest()
    return f"{config_name}/{ref.section}/{digest}"


def plan_projections(
    sources: Iterable[IntentSecretSource], refs_by_config: Mapping[str, Iterable[IntentSecretRef]]
) -> ProjectionPlan:
    """Return the Secret keys to mount, in a stable order.

    References with an unknown alias or over the limit are skipped.
    """
    by_alias = {source.alias: source for source in sources}
    projections: list[SecretProjection] = []
    skipped: dict[str, int] = {}
    for name in sorted(refs_by_config):
        for ref in sorted(refs_by_config[name], key=lambda ref: (ref.section, ref.path, ref.source)):
            source = by_alias.get(ref.source)
            if source is None or len(projections) >= MAX_PROJECTIONS:
                skipped[name] = skipped.get(name, 0) + 1
            else:
                projections.append(
                    SecretProjection(source.name, source.key, build_intent_secret_path(name, ref, source))
                )
    return ProjectionPlan(tuple(projections), skipped)
