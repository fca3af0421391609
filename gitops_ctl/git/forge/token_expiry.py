"""Ask a forge when an access token expires. The tokens of Gitea and Forgejo never do."""

from datetime import UTC, datetime, timedelta
from typing import Final

from gitops_ctl.core.json_value import get_str
from gitops_ctl.git.forge.errors import AnswerRefused, ForbiddenOrMissing
from gitops_ctl.git.forge.rest import RestClient

_PREFIXES: Final = {"ghp_": "github", "github_pat_": "github", "glpat-": "gitlab"}
_GITHUB_HEADER: Final = "github-authentication-token-expiration"
_CLOCK_SKEW: Final = timedelta(minutes=5)


def guess_provider(token: str) -> str:
    """Return the forge whose access tokens start like this one, or ""."""
    return next((provider for prefix, provider in _PREFIXES.items() if token.startswith(prefix)), "")


async def fetch_token_end(provider: str, rest: RestClient, *, now: datetime) -> datetime | None:
    """Return when the token of `rest` expires. None if it never does, or if the forge does not tell.

    Raises:
        GitopsError: the forge is unavailable, or rejects the token.
    """
    try:
        if provider == "github":
            return await _fetch_from_github(rest, now)
        if provider == "gitlab":
            return await _fetch_from_gitlab(rest)
    except ForbiddenOrMissing:  # an older release, or a kind of token that may not ask
        return None
    return None


async def _fetch_from_github(rest: RestClient, now: datetime) -> datetime | None:
    response = await rest.get("/user", permission="no permission")

    # The header ends in `UTC`, or in an offset such as `+0100`.
    end = _parse_time(response.headers.get(_GITHUB_HEADER, "").replace("UTC", "+0000"), "%Y-%m-%d %H:%M:%S %z")

    # For fine-grained tokens, GitHub has been seen to send the time of the request.
    return end if end is not None and end > now + _CLOCK_SKEW else None


async def _fetch_from_gitlab(rest: RestClient) -> datetime | None:
    response = await rest.get("/personal_access_tokens/self", permission="any scope")

    # The token stops working when that day begins in UTC.
    day = get_str(response.object, "expires_at")
    return _parse_time(day and f"{day} +0000", "%Y-%m-%d %z")


def _parse_time(text: str, form: str) -> datetime | None:
    if not text:
        return None
    try:
        return datetime.strptime(text, form).astimezone(UTC)
    except ValueError, OverflowError:
        raise AnswerRefused("the forge's expiry date of the token is not a date") from None
