"""Parse and format Kubernetes timestamps. Use a `Clock` to get the current time."""

from datetime import UTC, datetime


def to_rfc3339(timestamp: datetime) -> str:
    """Format a time as Kubernetes stores it: UTC, whole seconds, with a `Z` suffix."""
    # strftime would not zero-pad early years, such as the server's zero time 0001-01-01T00:00:00Z.
    return f"{timestamp.astimezone(UTC).replace(tzinfo=None).isoformat(timespec='seconds')}Z"


def from_rfc3339(text: str) -> datetime:
    """Parse a timestamp into an aware UTC datetime. Other ISO 8601 forms than RFC 3339 are accepted too.

    Raises:
        ValueError: it is malformed, has no offset, or is outside the years 1 to 9999 in UTC.
    """
    # Python 3.14 reads hour 24 as the next midnight; RFC 3339 and the API server reject it.
    if text[11:13] == "24":
        raise ValueError(f"invalid hour 24 in {text!r}")
    timestamp = datetime.fromisoformat(text)
    if timestamp.tzinfo is None:
        raise ValueError(f"no offset in {text!r}")
    try:
        return timestamp if timestamp.tzinfo is UTC else timestamp.astimezone(UTC)
    except OverflowError:
        raise ValueError(f"the year of {text!r} is out of range in UTC") from None


def format_micro_time(timestamp: datetime) -> str:
    """Format a UTC time as a MicroTime, which needs exactly six fractional digits."""
    return timestamp.strftime("%Y-%m-%dT%H:%M:%S.%fZ")
