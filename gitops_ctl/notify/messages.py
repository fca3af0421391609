"""Format notifications as a signed webhook request or as a chat message."""

import base64
import hmac
import json
import re
from collections import Counter
from collections.abc import Sequence
from datetime import datetime
from typing import Final

from gitops_ctl.core.conditions import MESSAGE_LIMIT, truncate
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.redact import redact_text
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.jobs.notices import Topic
from gitops_ctl.notify.model import Notification, shorten_digest

CHAT_LIMIT: Final = 1700
"""Characters for the listed notifications. Discord takes 2,000 in all."""
CHAT_LINES: Final = 5

_TITLES: Final = {
    Topic.EMERGENCY: "Emergency revert",
    Topic.ROLLOUT_FAILED: "Rollout failed",
    Topic.COMMIT_REFUSED: "Commit refused",
    Topic.TROUBLE: "Trouble",
    Topic.APPROVAL_WAITING: "Approval waiting",
    Topic.DRIFT: "Drift",
    Topic.TEST: "Test",
}
_MARKUP: Final = re.compile(
    r"[@<>\[\]*~|#\\]|&(?=#|\w+;)|(?<![^\W_])_|_(?![^\W_])|:(?=//|[\w+-]+:)|(?<=www)\.|\$(?=.*\$)"
)
"""Mentions, tags, links, emphasis, entities, emoji and formulas in any of the services' dialects."""
_FULLWIDTH_OFFSET: Final = 0xFEE0
_PLAIN_URL: Final = re.compile(r"https?://[\w.:-]+(?:/[\w.%-]+)*", re.ASCII)
_URL_LIMIT: Final = 200


def build_payload(notifications: Sequence[Notification], *, cluster: str) -> str:
    """Return the JSON body of a webhook request."""
    return json.dumps({"version": 1, "cluster": cluster, "notifications": [_encode(item) for item in notifications]})


def _encode(notification: Notification) -> JsonObject:
    subject = notification.subject
    problem = notification.problem
    return {
        "id": notification.id,
        "fingerprint": notification.fingerprint,
        "time": to_rfc3339(notification.time),
        "topic": problem.topic.value,
        "reason": problem.reason,
        "ended": problem.is_ended,
        "message": truncate(redact_text(problem.message), limit=MESSAGE_LIMIT),
        "url": problem.url,
        "object": {
            "apiVersion": subject.api_version,
            "kind": subject.kind,
            "namespace": subject.key.namespace,
            "name": subject.key.name,
            "uid": subject.uid,
        },
    }


def get_message_id(notifications: Sequence[Notification]) -> str:
    """Return an ID that is the same whenever the same notifications are sent together."""
    return f"msg_{shorten_digest([item.id for item in notifications])}"


def sign_payload(payload: str, *, message_id: str, key: bytes, now: datetime) -> dict[str, str]:
    """Sign a webhook body with HMAC-SHA256, and return the ID, timestamp and signature headers of Standard Webhooks."""
    timestamp = str(int(now.timestamp()))
    signature = base64.b64encode(hmac.digest(key, f"{message_id}.{timestamp}.{payload}".encode(), "sha256")).decode()
    return {"webhook-id": message_id, "webhook-timestamp": timestamp, "webhook-signature": f"v1,{signature}"}


def build_chat_text(notifications: Sequence[Notification], *, cluster: str) -> str:
    """Return one chat message: a line for each of the five most urgent notifications, and counts of the rest."""
    ordered = sorted(notifications, key=lambda item: list(Topic).index(item.problem.topic))
    listed = ordered[:CHAT_LINES]
    rest = Counter(item.problem.topic for item in ordered[CHAT_LINES:])
    lines = [neutralize(f"gitops-ctl {cluster}")]
    lines += [_format_line(item, limit=CHAT_LIMIT // len(listed)) for item in listed]
    if rest:
        lines.append("Also: " + ", ".join(f"{_TITLES[topic]} ({count})" for topic, count in rest.items()))
    return "\n".join(lines)


def _format_line(notification: Notification, *, limit: int) -> str:
    subject = notification.subject
    problem = notification.problem
    link = f" {problem.url}" if len(problem.url) <= _URL_LIMIT and _PLAIN_URL.fullmatch(problem.url) else ""
    title = "Trouble ended" if problem.is_ended else _TITLES[problem.topic]
    text = f"{title}: {subject.kind} {subject.key} ({problem.reason}): {redact_text(problem.message)}"
    return truncate(neutralize(text), limit=limit - len(link)) + link


def neutralize(text: str) -> str:
    """Return the text as one line in which no chat service finds a mention or markup.

    The services share no way of escaping, so such characters are replaced with their fullwidth forms, and backticks
    with apostrophes.
    """
    line = " ".join("".join(char if char.isprintable() else " " for char in text).split())
    return _MARKUP.sub(lambda match: chr(ord(match[0]) + _FULLWIDTH_OFFSET), line.replace("`", "'"))
