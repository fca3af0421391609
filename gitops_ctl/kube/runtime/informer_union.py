"""One cache for several kinds that share their names, of which a cluster may serve only some."""

import asyncio
from collections.abc import Callable, Sequence

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.kube.runtime.cache import Cache, CacheChange, diff_relist
from gitops_ctl.kube.runtime.informer import Handler, Informer, InformerState


class InformerUnion[T]:
    """Merges the caches of informers, which the caller runs.

    Of two objects with the same name only the older is in `cache`, so a new object never displaces another.
    """

    def __init__(self, members: Sequence[Informer[T]], *, get_created: Callable[[T], str]) -> None:
        self.members = members
        self.cache: Cache[T] = Cache()
        self._get_created = get_created
        self._handlers: list[Handler[T]] = []
        for member in members:
            member.add_handler(self._merge)

    @property
    def is_settled(self) -> bool:
        """True once each informer has listed its kind, or found it absent, forbidden or unreadable."""
        return all(member.settled.is_set() for member in self.members)

    @property
    def usable(self) -> bool:
        """True if an object's absence from the cache can be trusted."""
        in_use = self._list_in_use()
        return bool(in_use) and all(member.usable for member in in_use)

    @property
    def listed_s(self) -> float:
        """The boot-clock time at which the oldest of the informers' latest lists started. Earlier writes are cached."""
        return min(member.listed_s for member in self._list_in_use() or self.members)

    def add_handler(self, handler: Handler[T]) -> None:
        """Call `handler` for each later change of `cache`."""
        self._handlers.append(handler)

    async def wait_until_settled(self) -> None:
        await asyncio.gather(*(member.settled.wait() for member in self.members))

    def _list_in_use(self) -> list[Informer[T]]:
        """Return the informers, except empty ones whose kind is not served or is forbidden.

        An installation from before a kind existed has neither its CRD nor the permission to list it.
        """
        unused = (InformerState.ABSENT, InformerState.FORBIDDEN)
        return [member for member in self.members if member.cache or member.health.state not in unused]

    def _merge(self, change: CacheChange[T]) -> None:
        key: NamespacedName = change.key
        entries = filter(None, (member.cache.get_entry(key) for member in self.members))
        old = self.cache.get_entry(key)
        new = min(entries, key=lambda item: self._get_created(item.value), default=None)
        for merged in diff_relist(cached={key: old} if old else {}, listed={key: new} if new else {}):
            self.cache.apply_change(merged)
            for handler in self._handlers:
                handler(merged)
