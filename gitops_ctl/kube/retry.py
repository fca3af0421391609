"""Optimistic concurrency: conditional patches, and retries when they conflict."""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import TYPE_CHECKING, Final, Self

from gitops_ctl.core.errors import Conflict, GitopsError
from gitops_ctl.core.json_value import JsonObject, get_object, get_str

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient


@dataclass(frozen=True, slots=True)
class ConflictRetry:
    """A retry policy for `retry_on_conflict`.

    Attributes:
        delays_s: the delay before each retry, so there is one more attempt than there are delays.
        jitter: each delay grows by a random fraction of itself, up to this one.
        errors: the errors to retry.
    """

    delays_s: tuple[float, ...]
    jitter: float = 0.0
    errors: tuple[type[GitopsError], ...] = (Conflict,)

    @classmethod
    def immediately(cls, *, attempts: int) -> Self:
        """Return a policy without delays."""
        return cls((0.0,) * (attempts - 1))


DEFAULT_RETRY: Final = ConflictRetry((0.01, 0.05, 0.25), jitter=0.1)


def with_preconditions(obj: JsonObject, change: JsonObject) -> JsonObject:
    """Return the merge patch `change` with the UID and resourceVersion of `obj`, so that it fails if `obj` changed."""
    metadata = {name: get_str(obj, "metadata", name) for name in ("uid", "resourceVersion")}
    return {**change, "metadata": {**get_object(change, "metadata"), **metadata}}


async def retry_on_conflict[T](
    client: KubeClient, attempt: Callable[[], Awaitable[T]], policy: ConflictRetry = DEFAULT_RETRY
) -> T:
    """Call `attempt` and return its result, retrying on a conflict as often and with the delays that `policy` says.

    Each call must read the object again before it writes. `client` supplies the clock and the jitter.

    Raises:
        Conflict: the last attempt conflicted too.
    """
    for delay_s in policy.delays_s:
        try:
            return await attempt()
        except policy.errors:
            if delay_s:
                await client.clock.sleep(delay_s * (1.0 + policy.jitter * client.draw()))
    return await attempt()
