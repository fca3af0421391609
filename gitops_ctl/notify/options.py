"""Load the settings file that lists the notification endpoints. URLs and keys are secrets, so errors omit values."""

import base64
import binascii
from pathlib import Path
from typing import Annotated, Final, Self
from urllib.parse import urlsplit

from pydantic import AfterValidator, Field, field_validator, model_validator

from gitops_ctl.api.base import StrictModel, parse
from gitops_ctl.api.fields import DnsLabel
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.tls import build_client_context
from gitops_ctl.documents.loader import remove_empty_documents
from gitops_ctl.documents.parsing.yaml_parser import ParseLimits, parse_yaml
from gitops_ctl.jobs.notices import Topic
from gitops_ctl.notify.model import Notification

MAX_ENDPOINTS: Final = 8
"""The limit exists because all endpoints may have a child process at the same time."""
MIN_KEY_BYTES: Final = 24

_Secret = Annotated[str, Field(repr=False), AfterValidator(str.strip)]
"""A secret text. It is stripped, because a YAML block scalar ends with a line break."""


class Endpoint(StrictModel):
    """A webhook or a chat service, and the filters that select its notifications. An empty filter lets all pass."""

    name: DnsLabel
    webhook: _Secret = ""
    signing_key: _Secret = ""
    chat: _Secret = ""
    ca: str = ""
    topics: tuple[Topic, ...] = ()
    namespaces: tuple[DnsLabel, ...] = ()

    @property
    def key(self) -> bytes:
        """The decoded signing key; empty if it is not valid base64."""
        try:
            # openssl wraps a long key.
            return base64.b64decode("".join(self.signing_key.split()).removeprefix("whsec_").encode(), validate=True)
        except binascii.Error:
            return b""

    def accepts(self, notification: Notification) -> bool:
        """Return True if the filters let a notification pass."""
        return self.wants(notification.problem.topic, notification.subject.key.namespace)

    def wants(self, topic: Topic, namespace: str) -> bool:
        has_topic = not self.topics or topic in self.topics or topic is Topic.EMERGENCY
        return has_topic and (not self.namespaces or namespace in self.namespaces)

    @field_validator("webhook")
    @classmethod
    def _check_webhook(cls, text: str) -> str:
        try:
            url = urlsplit(text)
            is_valid = url.scheme in ("http", "https") and url.hostname and url.port != 0
        except ValueError:
            is_valid = False
        if not is_valid or not text.isprintable() or " " in text:
            raise ValueError("must be an http or https URL")
        return text

    @field_validator("ca")
    @classmethod
    def _check_ca(cls, text: str) -> str:
        try:
            build_client_context(text.encode(errors="ignore"))
        except OSError, ValueError:
            raise ValueError("must contain a PEM certificate: the text itself, not the name of a file") from None
        return text

    @model_validator(mode="after")
    def _check_type(self) -> Self:
        if bool(self.webhook) == bool(self.chat):
            raise ValueError("set either webhook or chat")
        if self.webhook and len(self.key) < MIN_KEY_BYTES:
            raise ValueError(
                f"a webhook needs a signingKey of at least {MIN_KEY_BYTES} bytes in base64; "
                "`openssl rand -base64 32` makes one"
            )
        if self.chat and self.signing_key:
            raise ValueError("only a webhook has a signingKey")
        return self


class NotificationSettings(StrictModel):
    """The settings file for notifications: the endpoints, and the `cluster` name that each message carries."""

    cluster: Annotated[str, Field(max_length=63)] = ""
    endpoints: Annotated[tuple[Endpoint, ...], Field(max_length=MAX_ENDPOINTS)]

    @field_validator("endpoints")
    @classmethod
    def _check_names(cls, endpoints: tuple[Endpoint, ...]) -> tuple[Endpoint, ...]:
        if len({endpoint.name for endpoint in endpoints}) < len(endpoints):
            raise ValueError("two endpoints have the same name")
        return endpoints


def load_settings(path: Path) -> NotificationSettings:
    """Read and validate the settings file that lists the notification endpoints.

    Raises:
        Refused: NOTIFICATIONS_INVALID.
    """
    return parse_settings(read_settings_file(path), path=path)


def read_settings_file(path: Path) -> bytes:
    """Return the content of a settings file. Raises Refused if it cannot be read."""
    try:
        return path.read_bytes()
    except OSError as error:
        raise _build_error(f"cannot read the file: {error.strerror}", str(path)) from None


def parse_settings(content: bytes, *, path: Path) -> NotificationSettings:
    """Validate the content of a settings file. Raises Refused, with `path` as the place."""
    parsed = parse_yaml(remove_empty_documents(content), limits=ParseLimits())
    if parsed.diagnostics:
        # The parser's message may quote the line.
        raise _build_error("the file is not valid YAML", f"{path}:{parsed.diagnostics[0].line}")
    document = parsed.value
    if not isinstance(document, dict):
        raise _build_error("the file must be a mapping with the key endpoints", str(path), hint=_describe_form())
    try:
        return parse(NotificationSettings, document)
    except Refused as error:
        raise _build_error(error.message.replace("Value error, ", ""), str(path), hint=_describe_form()) from None


def _describe_form() -> str:
    keys = ", ".join(field.alias or name for name, field in Endpoint.model_fields.items())
    return f"correct the file; `endpoints` is a list, with the keys {keys}; see docs/howto/monitoring.md#notifications"


def _build_error(message: str, subject: str, *, hint: str = "") -> Refused:
    return Refused(message, code=ErrorCode.NOTIFICATIONS_INVALID, subject=subject, hint=hint)
