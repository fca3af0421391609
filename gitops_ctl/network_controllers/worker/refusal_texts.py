"""Collects what a controller said about the failed operations of a config, with the secrets masked."""

import html
import re
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from typing import Final

import msgspec

from gitops_ctl.core.conditions import truncate
from gitops_ctl.core.json_value import JsonValue
from gitops_ctl.core.redact import REDACTED, redact_text
from gitops_ctl.network_controllers.adapters.api import ControllerError
from gitops_ctl.network_controllers.adapters.base import ConfigAdapter
from gitops_ctl.network_controllers.refusals import Refusal
from gitops_ctl.network_controllers.worker.client import translate_adapter_errors
from gitops_ctl.network_controllers.worker.dependencies import ControllerWorkerDependencies
from gitops_ctl.network_controllers.worker.plan.diff import find_write_only
from gitops_ctl.network_controllers.worker.plan.journal import OperationAttempt
from gitops_ctl.network_controllers.worker.plan.model import ReconcileProgress

MAX_REFUSALS: Final = 8
MAX_TEXT_LENGTH: Final = 1500
_SHORTEST_PRIVATE_TEXT: Final = 6
"""A shorter variable or line of CLI text, such as a site's number, is not masked. It would match all over a text."""
_CIPHERTEXT: Final = re.compile(r"\$CRYPT_CLUSTER\$[^\s\"']+", re.IGNORECASE)
_CONTROL: Final = re.compile(r"[\x00-\x09\x0b-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069]")


async def collect_refusals(
    deps: ControllerWorkerDependencies,
    progress: ReconcileProgress,
    error: ControllerError | None,
    secrets: Iterable[str],
) -> list[Refusal]:
    """Return the first failures of a config with the controller's words.

    `error` is what ended the last reconcile early, if anything did. `secrets` are the values from Secrets.
    """
    attempts = {**progress.journal.undelivered, **progress.journal.attempts}
    failed = [(name, item) for name, item in attempts.items() if item.phase == "Failed" or item.message]
    found = [("Last comparison", error.message, _decode(error.reply_text))] if error else []
    for entry_id, attempt in failed[:MAX_REFUSALS]:
        details = await _read_task_details(deps, attempt) or _decode(progress.replies.get(entry_id, ""))
        found.append((f"{attempt.change} {attempt.key}", attempt.message, details))

    assert isinstance(deps.adapter, ConfigAdapter)
    known = (*secrets, *_list_private_texts(deps.adapter, progress))
    return [Refusal(operation, message, _format_text(details, known)) for operation, message, details in found]


async def _read_task_details(deps: ControllerWorkerDependencies, attempt: OperationAttempt) -> JsonValue:
    assert isinstance(deps.adapter, ConfigAdapter)
    if not attempt.task_id:
        return None
    try:
        with translate_adapter_errors("read a task"):
            return (await deps.adapter.poll_task(deps.client, attempt.task_id)).details
    except ControllerError as error:
        return f"(the task cannot be read: {error.message})"


def _decode(text: str) -> JsonValue:
    with suppress(ValueError, msgspec.DecodeError, RecursionError):
        value: JsonValue = msgspec.json.decode(text)
        return value
    return text


def _format_text(details: JsonValue, known: tuple[str, ...]) -> str:
    """Return the texts in a reply, one on each line. They are masked before they are cut, which could split a secret."""
    lines = (redact_text(text, known=known) for text in dict.fromkeys(_list_texts(details)))
    text = _CIPHERTEXT.sub(REDACTED, "\n".join(filter(None, map(str.strip, lines))))
    return truncate(_CONTROL.sub(" ", text), limit=MAX_TEXT_LENGTH)


def _list_private_texts(adapter: ConfigAdapter, progress: ReconcileProgress) -> set[str]:
    """Return the write-only values of the document, and each value and line that may hold a password."""
    secrets = set[str]()
    private = set[str]()
    for key, entry in progress.desired.entries.items():
        for _, value in find_write_only(progress.policy.kinds[key.kind], entry.values):
            secrets.update(_list_texts(value))
        is_private = key.kind in adapter.private_keys
        private.update(_list_texts(entry.values) if is_private else _find_private(entry.values, adapter.private_keys))
    lines = {line.strip() for text in private for line in (text, *text.splitlines())}
    secrets |= {line for line in lines if len(line) >= _SHORTEST_PRIVATE_TEXT}
    # A text may be JSON within JSON, or come from a device as XML.
    return secrets | {form for text in secrets for form in (html.escape(text), _quote(_quote(text)))}


def _quote(text: str) -> str:
    return msgspec.json.encode(text).decode()[1:-1]


def _find_private(node: JsonValue, keys: frozenset[str]) -> Iterator[str]:
    if isinstance(node, Mapping):
        for name, child in node.items():
            yield from _list_texts(child) if name in keys else _find_private(child, keys)
    elif isinstance(node, (list, tuple)):
        for child in node:
            yield from _find_private(child, keys)


def _list_texts(node: JsonValue) -> Iterator[str]:
    if isinstance(node, (Mapping, list, tuple)):
        for child in node.values() if isinstance(node, Mapping) else node:
            yield from _list_texts(child)
    elif node is not None and not isinstance(node, bool):
        yield str(node)
