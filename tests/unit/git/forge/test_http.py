"""The HTTP client: limits, redirects, retries, rate limits and redaction of errors."""

import asyncio
import traceback
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from datetime import UTC, datetime

import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, GitopsError, RateLimited, Refused, ReplyLost, Unavailable
from gitops_ctl.core.http import HttpRequestLimits, HttpResponse
from gitops_ctl.core.http_session import (
    ConnectionBroken,
    HttpRequest,
    HttpSession,
    InvalidHeader,
    NotSent,
    StreamedResponse,
)
from gitops_ctl.git.forge.errors import AnswerRefused, RedirectRefused
from gitops_ctl.git.forge.http import ForgeHttpClient
from gitops_ctl.git.forge.rate_limit import ForgeRateLimiter, parse_rate_limit, parse_retry_after
from tests.support.clocks import JumpingClock
from tests.support.core.repository.servers import Authority

HERE = "https://git.example.net/api"
TOKEN = "not-for-anybody-5f1c"
SECONDARY = b'{"message": "You have exceeded a secondary rate limit."}'
Answer = HttpResponse | Exception | None


class Script(HttpSession):
    """Gives scripted answers in order, repeating the last one, and records the requests. None never answers."""

    def __init__(self, *answers: Answer) -> None:
        super().__init__()
        self.answers = list(answers)
        self.asked: list[HttpRequest] = []

    @asynccontextmanager
    async def send(self, request, *, tls, proxy=None):
        self.asked.append(request)
        answer = self.answers.pop(0) if len(self.answers) > 1 else self.answers[0]
        if answer is None:
            await asyncio.Event().wait()
        if isinstance(answer, Exception):
            raise answer
        yield StreamedResponse(answer.status, answer.headers, split(answer.body))


def says(status: int, body: bytes = b"{}", **headers: str) -> Answer:
    return HttpResponse(status, {name.replace("_", "-").lower(): value for name, value in headers.items()}, body)


async def split(body: bytes) -> AsyncIterator[bytes]:
    for start in range(0, len(body), 1000):
        yield body[start : start + 1000]


def client(*answers: Answer) -> tuple[ForgeHttpClient, Script, JumpingClock]:
    script, clock = Script(*answers), JumpingClock()
    return ForgeHttpClient(clock=clock, jitter=lambda: 0.5, session=script), script, clock


async def test_a_response_has_status_headers_and_body():
    http, script, _ = client(says(404, b"no", X_Next_Page="2"))
    response = await http.request("GET", HERE, headers={"Authorization": f"token {TOKEN}"})
    assert (response.status, response.body, response.headers["x-next-page"]) == (404, b"no", "2")
    assert script.asked[0].headers == {"Authorization": f"token {TOKEN}"}


def test_connecting_and_reading_have_limits():
    timeout = ForgeHttpClient(clock=JumpingClock())._session._timeout
    assert (timeout.connect, timeout.sock_read) == (10.0, 30.0)


async def test_a_reading_request_is_repeated_three_times_with_jitter():
    http, script, clock = client(says(502))
    with pytest.raises(Unavailable) as caught:
        await http.request("GET", HERE)
    assert len(script.asked) == 4
    assert clock.slept == [0.5, 1.0, 2.0]
    assert caught.value.code is ErrorCode.FORGE_UNAVAILABLE


async def test_a_repeat_that_works_is_the_response():
    http, script, _ = client(ConnectionBroken("x"), says(503), says(200, b"good"))
    assert (await http.request("GET", HERE)).body == b"good"
    assert len(script.asked) == 3


@pytest.mark.parametrize("failure", [says(500), says(502), ConnectionBroken("x")])
async def test_a_post_is_never_repeated_and_its_outcome_is_unknown(failure):
    http, script, _ = client(failure)
    with pytest.raises(ReplyLost) as caught:
        await http.request("POST", HERE, body=b"{}")
    assert len(script.asked) == 1
    assert caught.value.code is ErrorCode.FORGE_UNAVAILABLE


async def test_what_was_never_sent_did_not_happen():
    http, script, _ = client(NotSent())
    with pytest.raises(Unavailable):
        await http.request("POST", HERE, body=b"{}")
    assert len(script.asked) == 1


async def test_a_caller_may_say_that_a_request_can_be_repeated():
    http, script, _ = client(says(502), says(201))
    assert (await http.request("PUT", HERE, body=b"{}", idempotent=True)).status == 201
    assert len(script.asked) == 2


async def test_the_whole_exchange_has_a_deadline():
    http, _, _ = client(None)
    with pytest.raises(ReplyLost, match=r"within 0\.05 s"):
        await http.request("POST", HERE, limits=HttpRequestLimits(deadline_s=0.05))


async def test_one_byte_too_many_fails():
    http, _, _ = client(says(200, b"x" * 5000))
    assert len((await http.request("GET", HERE, limits=HttpRequestLimits(max_bytes=5000))).body) == 5000
    with pytest.raises(AnswerRefused) as caught:
        await http.request("GET", HERE, limits=HttpRequestLimits(max_bytes=4999))
    assert caught.value.code is ErrorCode.ANSWER_REFUSED


async def test_a_compressed_answer_is_rejected_since_what_it_unpacks_to_has_no_limit():
    http, _, _ = client(says(200, b"bomb", Content_Encoding="gzip"))
    with pytest.raises(AnswerRefused, match="compressed"):
        await http.request("GET", HERE)


@pytest.mark.parametrize(
    "target",
    [
        "https://elsewhere.example.net/api",
        "http://git.example.net/api",
        "https://git.example.net:8443/api",
        "//elsewhere.example.net/",
        "ftp://git.example.net/",
        "https://git.example.net.evil.example/",
        "https://[",
    ],
)
async def test_a_redirect_to_another_place_is_rejected_and_takes_no_token_along(target):
    http, script, _ = client(says(302, Location=target))
    with pytest.raises(RedirectRefused) as caught:
        await http.request("GET", HERE, headers={"Authorization": f"token {TOKEN}"})
    assert len(script.asked) == 1
    assert caught.value.code is ErrorCode.REDIRECT_REFUSED


async def test_reading_follows_a_redirect_within_the_place():
    http, script, _ = client(says(301, Location="/repositories/7?x=1"), says(200, b"there"))
    response = await http.request("GET", HERE, headers={"Authorization": f"token {TOKEN}"})
    assert response.body == b"there"
    assert str(script.asked[1].url) == "https://git.example.net/repositories/7?x=1"
    assert script.asked[1].headers["Authorization"] == f"token {TOKEN}"


async def test_writing_follows_no_redirect():
    http, script, _ = client(says(307, Location="/repositories/7"))
    with pytest.raises(RedirectRefused, match="only reads follow redirects"):
        await http.request("POST", HERE, body=b"{}")
    assert len(script.asked) == 1


async def test_redirects_in_a_circle_end():
    http, script, _ = client(says(302, Location="/api"))
    with pytest.raises(RedirectRefused, match="more than 3"):
        await http.request("GET", HERE)
    assert len(script.asked) == 4


@pytest.mark.parametrize(
    ("status", "headers", "body", "pause"),
    [
        (429, {"retry-after": "17"}, b"", 17.0),
        (403, {"retry-after": "5"}, b"", 5.0),
        (429, {}, b"", 60.0),
        (403, {}, b'{"message": "You have exceeded a Secondary Rate Limit. Please wait"}', 60.0),
        (403, {"x-ratelimit-remaining": "0", "x-ratelimit-reset": "1767226600"}, b"", 1000.0),
        (429, {"ratelimit-remaining": "0", "ratelimit-reset": "1767225700"}, b"", 100.0),
        (403, {"x-ratelimit-remaining": "4990", "x-ratelimit-reset": "1767229000"}, SECONDARY, 60.0),
        (429, {"x-ratelimit-remaining": "4990", "x-ratelimit-reset": "1767229000"}, b"", 60.0),
        (403, {"x-ratelimit-reset": "1767229000"}, SECONDARY, 60.0),
        (403, {"x-ratelimit-remaining": "0", "x-ratelimit-reset": "1767226600"}, SECONDARY, 1000.0),
        (429, {"retry-after": "86400"}, b"", 3600.0),
        (429, {"retry-after": "Thu, 01 Jan 2026 00:01:00 GMT"}, b"", 60.0),
        (429, {"retry-after": "soon"}, b"", 60.0),
        (429, {"x-ratelimit-reset": "1"}, b"", 1.0),
        (403, {"x-ratelimit-remaining": "4999"}, b'{"message": "Resource not accessible"}', None),
        (200, {"retry-after": "5", "x-ratelimit-remaining": "0"}, b"", None),
    ],
)
def test_how_long_a_forge_asks_us_to_wait(status, headers, body, pause):
    now = datetime(2026, 1, 1, tzinfo=UTC)
    assert parse_rate_limit(HttpResponse(status, headers, body), now=now) == pause


def test_a_date_without_a_zone_is_no_reason_to_fail():
    now = datetime(2026, 1, 1, tzinfo=UTC)
    assert parse_retry_after({"retry-after": "Thu, 01 Jan 2026 00:01:00"}, now=now) is None


async def test_P13_a_pause_counts_for_all_calls_of_the_token_and_is_not_tried_meanwhile():
    http, script, clock = client(says(429, Retry_After="40"), says(200))
    mine, other = {"Authorization": f"token {TOKEN}"}, {"Authorization": "token of-another-source"}
    with pytest.raises(RateLimited) as caught:
        await http.request("GET", HERE, headers=mine)
    assert (caught.value.retry_after_s, caught.value.code) == (40.0, ErrorCode.FORGE_RATE_LIMITED)
    clock.now_s += 30
    with pytest.raises(RateLimited) as caught:
        await http.request("POST", HERE, headers=mine)
    assert caught.value.retry_after_s == 10.0
    assert len(script.asked) == 1
    assert (await http.request("GET", HERE, headers=other)).status == 200
    clock.now_s += 11
    assert (await http.request("GET", HERE, headers=mine)).status == 200


async def test_a_secondary_limit_that_lasts_doubles_the_pause_until_it_has_been_quiet():
    http, _, clock = client(HttpResponse(403, {"x-ratelimit-remaining": "4990"}, SECONDARY))
    pauses = []
    for quiet_s in (0, 0, 0, 0, 0, 0, 0, 601, 0):
        with pytest.raises(RateLimited) as caught:
            await http.request("POST", HERE)
        pauses.append(caught.value.retry_after_s)
        clock.now_s += pauses[-1] + quiet_s
    assert pauses == [60, 120, 240, 480, 960, 1920, 3600, 3600, 60]


def test_requests_that_were_under_way_together_count_as_one_limit():
    limiter = ForgeRateLimiter(JumpingClock())
    assert [limiter.record("forge", {}, HttpResponse(403, {}, SECONDARY)) for _ in range(3)] == [60, 60, 60]


async def test_a_server_that_is_down_says_when_to_come_back():
    http, script, _ = client(says(503, Retry_After="120"))
    with pytest.raises(Unavailable) as caught:
        await http.request("GET", HERE)
    assert (caught.value.retry_after_s, len(script.asked)) == (120.0, 1)


async def test_P13_calls_that_create_keep_their_distance_per_host():
    http, _, clock = client(says(201))
    gap = HttpRequestLimits(gap_s=1.0)
    for _ in range(3):
        await http.request("POST", HERE, limits=gap)
    await http.request("POST", "https://other.example.net/", limits=gap)
    await http.request("GET", HERE)
    assert clock.slept == [1.0, 1.0]
    clock.now_s += 5
    await http.request("POST", HERE, limits=gap)
    assert clock.slept == [1.0, 1.0]


@pytest.mark.parametrize(
    "url", ["ftp://git.example.net/", "https://user:pw@git.example.net/", "git.example.net", "https://"]
)
async def test_an_odd_address_is_rejected_before_anything_is_sent(url):
    http, script, _ = client(says(200))
    with pytest.raises(Refused) as caught:
        await http.request("GET", url)
    assert caught.value.code is ErrorCode.URL_REFUSED
    assert "pw" not in str(caught.value)
    assert script.asked == []


@pytest.mark.parametrize(
    "failure",
    [
        says(502),
        says(429),
        says(302, Location=f"https://{TOKEN}@elsewhere.example.net/?t={TOKEN}"),
        says(200, b"x" * 20_000_000),
        ConnectionBroken("x"),
        NotSent(),
        InvalidHeader(),
    ],
)
async def test_guarantee_09_no_error_text_holds_the_token_or_a_query(failure):
    http, _, _ = client(failure)
    with pytest.raises(GitopsError) as caught:
        await http.request("POST", f"{HERE}?private_token={TOKEN}", headers={"Authorization": f"token {TOKEN}"})
    assert TOKEN not in f"{caught.value} {caught.value.subject} {caught.value.hint}"
    assert TOKEN not in "".join(traceback.format_exception(caught.value))


async def test_an_invalid_header_is_a_rejected_token():
    http, _, _ = client(InvalidHeader())
    with pytest.raises(Refused) as caught:
        await http.request("GET", HERE)
    assert caught.value.code is ErrorCode.TOKEN_REJECTED


async def test_an_untrusted_certificate_is_reported_as_such():
    http, script, _ = client(NotSent(is_untrusted=True))
    with pytest.raises(BlockedError) as caught:
        await http.request("GET", HERE)
    assert caught.value.code is ErrorCode.CERTIFICATE_REFUSED
    assert len(script.asked) == 1


async def test_a_bundle_without_a_certificate_is_reported_as_such():
    http, _, _ = client(says(200))
    with pytest.raises(BlockedError) as caught:
        await http.request("GET", HERE, limits=HttpRequestLimits(ca=b"no certificate"))
    assert caught.value.code is ErrorCode.CERTIFICATE_REFUSED


async def test_cas_are_forgotten_when_there_are_too_many():
    http, _, _ = client(says(200))
    for _ in range(40):
        await http.request("GET", HERE, limits=HttpRequestLimits(ca=Authority().pem))
    assert http._get_tls_context.cache_info().currsize == 32
