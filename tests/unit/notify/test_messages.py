"""Signatures, and chat text that stays text."""

import base64
import json
import unicodedata
from datetime import UTC, datetime

import pytest

from gitops_ctl.jobs.notices import Topic
from gitops_ctl.notify.messages import build_chat_text, build_payload, neutralize, sign_payload
from tests.support.notify.endpoints import a_notification


def test_the_signature_is_that_of_the_standard_webhooks_example():
    headers = sign_payload(
        '{"test": 2432232314}',
        message_id="msg_p5jXN8AQM9LWM0D4loKWxJek",
        key=base64.b64decode("MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"),
        now=datetime.fromtimestamp(1614265330, UTC),
    )
    assert headers["webhook-signature"] == "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE="


@pytest.mark.parametrize(
    ("text", "markup"),
    [
        ("@everyone <@U123> <!channel> <at>all</at>", "@ < >"),
        ("[click](https://example.net) www.example.net", "[ ] :// www."),
        ("*a* _b_ __c__ ~d~ ||e|| #general \\n", "* _ ~ | # \\"),
        ("&#64;all &commat;all :tada: $x$", "& :tada: $x$"),
    ],
)
def test_markup_is_replaced_by_characters_that_read_the_same(text, markup):
    result = neutralize(text)
    assert [part for part in markup.split() if part in result] == []
    assert unicodedata.normalize("NFKC", result) == text


def test_text_cannot_start_a_line_or_a_code_block_or_turn_the_direction():
    assert neutralize("a\n> b\r\n```\u202ec") == "a \uff1e b ''' c"


def test_a_command_can_still_be_copied():
    command = "gitops-ctl consent prune sha256:0123abcd sites/dc_1/sync.yaml --name core-1"
    assert neutralize(command) == command


def test_a_flood_is_one_short_message_with_the_most_urgent_first():
    drifted = [a_notification("x" * 2000, name=f"switch-{number}") for number in range(199)]
    text = build_chat_text([*drifted, a_notification(topic=Topic.ROLLOUT_FAILED, name="core")], cluster="c" * 63)
    assert len(text) <= 2000
    assert "team-a/core" in text.splitlines()[1]
    assert "195" in text.splitlines()[-1]


def test_only_a_plain_url_of_a_pull_request_is_a_link():
    plain = "https://git.example.net/network/site/pulls/7"
    assert build_chat_text([a_notification(url=plain)], cluster="").endswith(f" {plain}")
    assert "example.net" not in build_chat_text([a_notification(url=f"{plain}|<!here>")], cluster="")


def test_a_credential_in_a_message_is_redacted():
    notifications = [a_notification("cannot fetch https://bot:planted-word@git.example.net/a")]
    payload = build_payload(notifications, cluster="north")
    assert "planted-word" not in payload + build_chat_text(notifications, cluster="north")
    assert json.loads(payload)["notifications"][0]["object"]["name"] == "site"
