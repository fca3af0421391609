"""Reads devices from the REST API of NetBox."""

import re
from collections.abc import Mapping, Sequence
from dataclasses import replace
from http import HTTPStatus
from typing import Any, Final
from urllib.parse import parse_qsl, urlsplit

import pynetbox
import requests

from gitops_ctl.core.backoff import compute_backoff_s
from gitops_ctl.core.clock import Clock, SystemClock
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.tasks import run_loop
from gitops_ctl.core.tls import relax_requests_checks
from gitops_ctl.devices.onboarding.lists.model import (
    DeviceList,
    build_device,
    build_refusal,
    describe_skipped,
    is_other_system,
    names_ios,
    require_within_limit,
)

TOKEN_VARIABLE: Final = "NETBOX_TOKEN"  # noqa: S105
_TIMEOUT_S: Final = 60
_PAGE_SIZE: Final = 250
_MAX_READS: Final = 3
_MAX_TRIES: Final = 6
_URL_HINT: Final = "give the address of NetBox as in the browser, such as https://netbox.example.net"


class _NetBoxSession(requests.Session):
    """Gives pynetbox a timeout, waits when the rate is limited, and keeps every request at the given address."""

    def __init__(self, base: str, clock: Clock) -> None:
        super().__init__()
        self._base = base
        self._clock = clock

    def request(self, *args: Any, **options: Any) -> requests.Response:
        for attempt in range(1, _MAX_TRIES + 1):
            response = super().request(*args, **{**options, "timeout": _TIMEOUT_S})
            if response.status_code != HTTPStatus.TOO_MANY_REQUESTS:
                return response
            asked = response.headers.get("Retry-After", "").strip()
            wait_s = float(asked) if asked.isdecimal() else compute_backoff_s(attempt, first_s=2, cap_s=_TIMEOUT_S)
            if wait_s > _TIMEOUT_S or attempt == _MAX_TRIES:
                break
            run_loop(self._clock.sleep(wait_s))
        hint = f"try again in {max(wait_s, _TIMEOUT_S):.0f} s, or add a filter"
        raise build_refusal("NetBox limits the rate of requests (HTTP 429)", self._base, hint)

    def rebuild_auth(self, prepared_request: requests.PreparedRequest, response: requests.Response) -> None:
        """Refuse a redirect to another host or port, or from HTTPS to HTTP."""
        if self.should_strip_auth(response.url, prepared_request.url or ""):
            target = urlsplit(prepared_request.url or "")
            address = f"{target.scheme}://{target.netloc.rpartition('@')[2]}{target.path}"[:200]
            hint = "the token is sent only to the address that you give; if that is your NetBox, give it instead"
            raise build_refusal(f"NetBox redirects to {address}", self._base, hint)


def read_netbox(
    url: str, filters: Sequence[str], environ: Mapping[str, str], *, clock: Clock | None = None
) -> DeviceList:
    """Read from NetBox the devices that match `filters`, such as `site=ams`, and the filters in the query of `url`.

    The token is `NETBOX_TOKEN` of `environ`. Devices of other systems or without a primary IP address are skipped with
    a note, and so are inactive ones unless a filter names a status.
    """
    base, query = _parse_query(url, filters)
    token = environ.get(TOKEN_VARIABLE, "").strip()
    if not re.fullmatch(r"[!-~]*", token):
        raise build_refusal(f"{TOKEN_VARIABLE} is not a token", base, "set it to the token alone, without `Token`")
    relax_requests_checks()
    api = pynetbox.api(base, token=token or None)
    try:
        with _NetBoxSession(base, clock or SystemClock()) as api.http_session:
            endpoint = api.dcim.devices
            records = _read_stable_list(endpoint, query, base)
            total = endpoint.count() if query else 0
            idle = [name for name, values in query.items() if total and endpoint.count(**{name: values}) == total]
    except (pynetbox.RequestError, pynetbox.ContentError, requests.RequestException) as error:
        raise _describe_failure(error, base) from None
    devices = []
    skipped: dict[str, list[str]] = {}
    for record in records:
        place = f"NetBox device {record['id']}"
        if reason := _find_skip_reason(record, any_status=any(name.startswith("status") for name in query)):
            skipped.setdefault(reason, []).append(record["name"] or place)
            continue
        role = _get_slug(record, "role") or _get_slug(record, "device_role")
        site = _get_slug(record, "site")
        device = build_device(record["name"] or "", _get_address(record), place, groups=filter(None, (role, site)))
        devices.append(replace(device, site=site))
    notes = [f"The filter {name} excludes no device. NetBox ignores a filter that it does not know." for name in idle]
    return DeviceList(tuple(devices), (*notes, *describe_skipped(skipped)))


def _read_stable_list(endpoint: Any, query: Mapping[str, list[str]], base: str) -> list[dict[str, Any]]:
    """Read all pages of NetBox's device list, and start again if it changed meanwhile. Refuse after three tries."""
    for _ in range(_MAX_READS):
        if (records := _read_pages(endpoint, query, base)) is not None:
            return records
    message = f"the list changed while it was read, {_MAX_READS} times, so devices would be missing"
    raise build_refusal(message, base, "try again when nobody edits the devices, or add a filter")


def _read_pages(endpoint: Any, query: Mapping[str, list[str]], base: str) -> list[dict[str, Any]] | None:
    """Read all pages of the device list. Return None if they do not add up, because the list changed meanwhile.

    Pages are requested by offset, since the link `next` can name any address.
    """
    records: dict[object, dict[str, Any]] = {}
    total = None
    while total is None or len(records) < total:
        # Without `exclude`, NetBox computes the configuration context of every device. In the order of the ids, a new
        # device comes last, so only a removal shifts the pages.
        found = endpoint.filter(limit=_PAGE_SIZE, offset=len(records), ordering="id", exclude="config_context", **query)
        page = [dict(record) for record in found]
        count = found.request.count
        if not isinstance(count, int) or not all("id" in record and "device_type" in record for record in page):
            raise build_refusal("the reply is not a list of NetBox devices", base, _URL_HINT)
        require_within_limit(count, base)
        expected = len(records) + len(page)
        records |= {record["id"]: record for record in page}
        if total not in (None, count) or len(records) != expected or (count and not page):
            return None
        total = count
    return list(records.values())


def _parse_query(url: str, filters: Sequence[str]) -> tuple[str, dict[str, list[str]]]:
    try:
        parts = urlsplit(url.strip() if "://" in url else f"https://{url.strip()}")
    except ValueError:
        parts = None
    if parts is None or parts.scheme not in ("http", "https") or not parts.hostname or "@" in parts.netloc:
        raise build_refusal("the URL of NetBox is not valid", "", f"{_URL_HINT}; the token goes in {TOKEN_VARIABLE}")
    path = re.sub(r"(/api)?(/dcim/devices)?/*$", "", parts.path)
    pairs = parse_qsl(parts.query)
    for text in filters:
        name, _, value = (part.strip() for part in text.partition("="))
        if not re.fullmatch(r"\w+", name) or not value:
            raise build_refusal(f"the filter {text!r} is not NAME=VALUE", "", "write it like site=ams or role=access")
        pairs.append((name, value))
    query: dict[str, list[str]] = {}
    for name, value in pairs:
        if name not in (
            "limit",
            "offset",
            "page",
            "per_page",
            "start",
            "sort",
            "ordering",
            "exclude",
            "brief",
            "fields",
        ):
            query.setdefault(name, []).append(value)
    return f"{parts.scheme}://{parts.netloc}{path}", query


def _describe_failure(error: Exception, base: str) -> Refused:
    if isinstance(error, requests.exceptions.SSLError):
        hint = "check the URL; for a private CA, set REQUESTS_CA_BUNDLE to its certificate file"
        return build_refusal("the TLS connection to NetBox failed", base, hint)
    if isinstance(error, requests.RequestException):
        return build_refusal("NetBox does not answer", base, "check the URL, and the proxy in HTTPS_PROXY")
    status = error.req.status_code  # type: ignore[attr-defined]
    if status in (401, 403):
        return build_refusal("NetBox denies access", base, f"set {TOKEN_VARIABLE} to a token that may view devices")
    if status == 400:
        cause = re.sub(r"[\[\]{}\"]", "", error.error)[:300]  # type: ignore[attr-defined]
        return build_refusal(f"NetBox refuses a filter: {cause}", base, "use the slug of a site, role or tag")
    if status >= 500:
        return build_refusal(f"NetBox failed with HTTP {status}", base, "try again, or read the log of NetBox")
    return build_refusal(f"the reply (HTTP {status}) is not from the API of NetBox", base, _URL_HINT)


def _get_slug(record: Mapping[str, Any], name: str) -> str:
    return str((record.get(name) or {}).get("slug", ""))


def _get_address(record: Mapping[str, Any]) -> str:
    return str((record.get("primary_ip") or {}).get("address", ""))


def _find_skip_reason(record: Mapping[str, Any], *, any_status: bool) -> str:
    platform = _get_slug(record, "platform")
    maker = _get_slug(record["device_type"], "manufacturer")
    if is_other_system(platform):
        return f"the platform is {platform}"
    if "cisco" not in maker and not names_ios(platform):
        return f"the manufacturer is {maker}"
    if not any_status and (status := record["status"]["value"]) != "active":
        return f"the status is {status}"
    return "" if _get_address(record) else "no primary IP address"
