"""Send one message from a child process, which is killed at a deadline.

Name lookups, TLS and the chat library thus never use the manager's event loop, threads or memory.
"""

import json
import logging
import os
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import TransientError
from gitops_ctl.core.json_value import JsonObject, get_int, get_str
from gitops_ctl.core.sandbox.child import Child, start_child
from gitops_ctl.notify.messages import build_chat_text, build_payload, get_message_id, sign_payload
from gitops_ctl.notify.model import Notification
from gitops_ctl.notify.options import Endpoint

SEND_MODULE: Final = "gitops_ctl.notify.send_child"
_VARIABLES: Final = ("HTTPS_PROXY", "HTTP_PROXY", "NO_PROXY", "SSL_CERT_FILE", "SSL_CERT_DIR")
_MAX_RESPONSE_BYTES: Final = 4096
_MEMORY_DIRECTORY: Final = Path("/dev/shm")  # noqa: S108 - the child gets a private directory in it
_LOG: Final = logging.getLogger(__name__)
"""Not structlog, which would write to the standard output of a command."""


@dataclass(frozen=True, slots=True)
class ChildSender:
    """Sends notifications to a webhook or chat endpoint from a child process, which is killed after `timeout_s`."""

    clock: Clock
    timeout_s: float = 20.0

    async def __call__(self, endpoint: Endpoint, notifications: Sequence[Notification], cluster: str) -> None:
        """Send the notifications as one message.

        Raises:
            TransientError: NOTIFICATION_FAILED. It names the endpoint, never its URL.
        """
        response = await self._run_child(self._build_request(endpoint, notifications, cluster))
        if problem := get_str(response, "problem"):
            raise TransientError(
                f"not delivered to the endpoint {endpoint.name}: {problem}",
                code=ErrorCode.NOTIFICATION_FAILED,
                retry_after_s=get_int(response, "retryAfter") or None,
            )

    async def is_invalid_chat(self, endpoint: Endpoint) -> bool:
        """Return True if the chat library rejects the endpoint's URL. Nothing is sent."""
        response = await self._run_child({"chat": endpoint.chat})
        if "isInvalid" in response:
            return True
        if problem := get_str(response, "problem"):
            _LOG.warning("the chat URL of %s was not checked: %s", endpoint.name, problem)
        return False

    def _build_request(self, endpoint: Endpoint, notifications: Sequence[Notification], cluster: str) -> JsonObject:
        common: JsonObject = {
            "ca": endpoint.ca,
            "environment": {name: value for name, value in os.environ.items() if name.upper() in _VARIABLES},
        }
        if endpoint.chat:
            return {**common, "chat": endpoint.chat, "body": build_chat_text(notifications, cluster=cluster)}
        body = build_payload(notifications, cluster=cluster)
        headers = sign_payload(body, message_id=get_message_id(notifications), key=endpoint.key, now=self.clock.wall())
        return {**common, "webhook": endpoint.webhook, "body": body, "headers": headers}

    async def _run_child(self, request: JsonObject) -> JsonObject:
        try:
            child = await _start_sender()
        except OSError as error:
            return {"problem": f"cannot start a process: {error.strerror}"}
        try:
            document = json.dumps(request).encode()
            output = await child.run(document, timeout_s=self.timeout_s, max_bytes=_MAX_RESPONSE_BYTES)
            response: JsonObject = json.loads(output.stdout)
        except TimeoutError:
            return {"problem": f"no response within {self.timeout_s:g} s"}
        except ValueError:
            return {"problem": f"the sending process ended with code {child.process.returncode}"}
        finally:
            await child.close()
        return response


async def _start_sender() -> Child:
    """Start the child without its stderr, where a traceback could quote the URL."""
    try:
        return await start_child(SEND_MODULE, name="notify", capture_stderr=False)
    except OSError:
        # A full disk has no room for its home directory, and may be what the message is about.
        return await start_child(SEND_MODULE, name="notify", capture_stderr=False, scratch=_MEMORY_DIRECTORY)
