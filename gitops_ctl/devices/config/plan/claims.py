"""Decides which configuration object of a device owns each top-level Network as Code key, if several declare it.

Only what Git declares counts. An object that merely reports drift never wins over one that is enforced, because anyone
with `edit` on any path can point it at the device.
"""

from collections.abc import Iterable, Mapping
from typing import NamedTuple

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.grant_reasons import GrantReason
from gitops_ctl.devices.config.model import ConfigState, DeclaredConfig


class _Claim(NamedTuple):
    """The top-level keys that one object wants on one device."""

    config: ConfigState
    device: NamespacedName
    keys: frozenset[str]
    is_enforced: bool
    commit: str | None

    @property
    def rank(self) -> tuple[object, ...]:
        """The sort key by which claims win: enforced objects, then those that have their keys, then older ones."""
        grant = self.config.grant
        has_lost = grant is not None and grant.reason == GrantReason.CONFLICT
        return not self.is_enforced, has_lost, self.config.current_grant is None, self.config.created, self.config.key


class KeyClaims:
    """Assigns each top-level configuration key of a device to one of the objects that declare it.

    `conflicts` has a message for each object that lost a key. Such an object gets none of its keys.
    """

    def __init__(self, configs: Iterable[ConfigState], declarations: Mapping[NamespacedName, DeclaredConfig]) -> None:
        claims = filter(None, (_find_claim(config, declarations.get(config.key)) for config in configs))
        self.conflicts: dict[NamespacedName, str] = {}
        self._claims = {claim.config.key: claim for claim in claims}
        self._by_device: dict[NamespacedName, list[_Claim]] = {}

        by_key: dict[NamespacedName, dict[str, _Claim]] = {}
        for claim in sorted(self._claims.values(), key=lambda claim: claim.rank):
            self._by_device.setdefault(claim.device, []).append(claim)
            holders = by_key.setdefault(claim.device, {})
            if taken := sorted(claim.keys & holders.keys()):
                holder = holders[taken[0]].config
                self.conflicts[claim.config.key] = (
                    f"{holder.kind} {holder.key} also configures {format_list(taken)} on this device, "
                    "and comes first; keep each key in one object"
                )
            else:
                holders |= dict.fromkeys(claim.keys, claim)

    def list_sibling_keys(self, config: ConfigState) -> tuple[str, ...]:
        """Return the top-level keys that other objects of the device have, which this one must not remove from it.

        An object in report mode counts only if its spec is from the same commit, which then moves the key.
        """
        own = self._claims.get(config.key)
        if own is None or len(self._by_device[own.device]) == 1:  # most devices have one object
            return ()
        others = (other for other in self._by_device[own.device] if other.is_enforced or other.commit == own.commit)
        return tuple(sorted({key for other in others for key in other.keys} - own.keys))


def _find_claim(config: ConfigState, declaration: DeclaredConfig | None) -> _Claim | None:
    """Return the device and the top-level keys that a configuration claims, or None if Git does not declare it.

    If the live spec differs, the one in Git counts. If Git is not read yet, the live spec counts if its last grant
    names a commit.
    """
    is_enforced = config.drift_policy == "revert"
    if declaration is None:  # its source has not been read yet, so the last grant tells whether it came from Git
        if config.grant is None or not config.grant.commit:
            return None
        return _Claim(config, config.device, config.keys, is_enforced, config.grant.commit)

    if not declaration.file:
        return None
    if not declaration.problem:
        return _Claim(config, config.device, config.keys, is_enforced, declaration.commit)

    device = NamespacedName(config.key.namespace, declaration.device or config.device.name)
    return _Claim(config, device, declaration.keys, declaration.drift_policy == "revert", declaration.commit)
