"""The part of a config that the worker keeps in memory, and the election of section owners."""

from collections.abc import Collection, Iterable
from dataclasses import dataclass

from gitops_ctl.api.predicates import get_reconcile_request
from gitops_ctl.core.json_value import JsonObject, get_int, get_list, get_str


@dataclass(frozen=True, slots=True)
class CachedConfig:
    """The fields of a NetworkControllerConfig that the worker caches, without its document and status.

    `rank` orders configs by age, then name, then UID. `request` is its latest request for a reconcile.
    """

    name: str
    rank: tuple[str, str, str]
    generation: int
    controller: str
    scope: str
    sections: tuple[str, ...]
    config_map: str
    request: str


def trim_config(obj: JsonObject) -> CachedConfig:
    """Return the cache entry of a config."""
    name = get_str(obj, "metadata", "name")
    return CachedConfig(
        name=name,
        rank=(get_str(obj, "metadata", "creationTimestamp"), name, get_str(obj, "metadata", "uid")),
        generation=get_int(obj, "metadata", "generation"),
        controller=get_str(obj, "spec", "controllerRef", "name"),
        scope=get_str(obj, "spec", "scope", default="global"),
        sections=tuple(map(str, get_list(obj, "spec", "managedSections"))),
        config_map=get_str(obj, "spec", "source", "configMapRef", "name"),
        request=get_reconcile_request(obj),
    )


def find_other_owners(
    config: CachedConfig, peers: Iterable[CachedConfig], declared: Collection[str] = ()
) -> dict[str, str]:
    """Return the sections of `config` that another config owns, each with that config's name.

    Of the configs with the same controller and scope that manage a section, the oldest owns it. Those named in
    `declared`, which Git declares, come before all others, whatever their age.
    """

    def rank(item: CachedConfig) -> tuple[object, ...]:
        return item.name not in declared, item.rank

    owners: dict[str, str] = {}
    for peer in sorted(peers, key=rank):
        is_rival = peer.name != config.name and (peer.controller, peer.scope) == (config.controller, config.scope)
        takes_precedence = is_rival and rank(peer) < rank(config)
        if not takes_precedence:
            continue
        for section in peer.sections:
            if section in config.sections:
                owners.setdefault(section, peer.name)
    return owners
