"""The delay before the next attempt after failures."""


def compute_backoff_s(failures: int, *, first_s: float, cap_s: float) -> float:
    """Return `first_s` after the first failure, and twice as much after each further one, up to `cap_s`.

    Callers add their own jitter. The exponent is limited, because a power of two overflows after a long outage.
    """
    return min(cap_s, first_s * 2.0 ** min(failures - 1, 30))
