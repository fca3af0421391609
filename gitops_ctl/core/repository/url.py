"""Parse and validate repository URLs.

Only https and ssh are allowed, and file if the caller permits it. A URL may not contain a password, query or fragment,
or any part that a program could mistake for an option. Validation happens before anything is started, so no other
parser ever sees an unusual URL.
"""

import re
from dataclasses import dataclass
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused

MAX_URL_CHARACTERS: Final = 2048

_PORTS: Final = {"https": 443, "ssh": 22, "file": 0}
_FORM: Final = re.compile(
    r"(?P<scheme>[a-zA-Z][a-zA-Z0-9+.-]*)://(?:(?P<user>[^@/]*)@)?"
    r"(?P<host>\[[0-9a-fA-F:.]+\]|[^:/@\[\]]*)(?::(?P<port>[^/]*))?(?P<path>/.*)?"
)
_HOST: Final = re.compile(r"\[[0-9a-fA-F:.]+\]|[a-zA-Z0-9](?:[a-zA-Z0-9._-]*[a-zA-Z0-9])?")
_MAX_LABEL: Final = 63
_USER: Final = re.compile(r"[a-zA-Z0-9_][a-zA-Z0-9._+-]*")
_PATH: Final = re.compile(r"(?:/[A-Za-z0-9._~+@=:,%-]+)+/?")
_SCP_FORM: Final = re.compile(r"[\w.-]+@[\w.-]+:\S+")


@dataclass(frozen=True, slots=True)
class GitUrl:
    """A validated repository URL.

    Attributes:
        user: set only for ssh.
        port: the scheme's default if the URL has none; 0 for file.
        path: includes the leading slash.
        normalised: the form for comparisons. It ignores host case, a default port and a trailing slash.
    """

    scheme: str
    user: str
    host: str
    port: int
    path: str
    normalised: str

    @property
    def display(self) -> str:
        """The URL for messages, without the user or a default port."""
        return self.normalised.replace(f"//{self.user}@", "//", 1) if self.user else self.normalised

    def __str__(self) -> str:
        return self.display


def parse_url(text: str, *, allow_file: bool = False) -> GitUrl:
    """Parse and validate a repository URL.

    Raises:
        Refused: URL_REFUSED. The message never includes a password from the URL.
    """
    if len(text) > MAX_URL_CHARACTERS or not text.isascii() or not text.isprintable() or " " in text:
        raise _url_error("it is too long, or contains characters other than visible ASCII")
    if _SCP_FORM.fullmatch(text):
        raise _url_error("the short form user@host:path is not supported", hint="write ssh://user@host/path")
    match = _FORM.fullmatch(text)
    scheme = match["scheme"].lower() if match else ""
    if match is None or scheme not in _PORTS or (scheme == "file" and not allow_file):
        raise _url_error("only https://host/path and ssh://user@host/path are allowed")
    user = match["user"] or ""
    host = match["host"].lower()
    path = (match["path"] or "").rstrip("/")
    _require_path(path)
    if scheme == "file":
        if user or host or match["port"]:
            raise _url_error("a file URL must have three slashes and no host")
        return GitUrl(scheme, "", "", 0, path, f"file://{path}")
    if not _HOST.fullmatch(host) or not all(0 < len(label) <= _MAX_LABEL for label in host.split(".")):
        raise _url_error("the host is not a valid host name or IP address")
    _require_user(scheme, user)
    port = _parse_port(match["port"], _PORTS[scheme])
    netloc = host if port == _PORTS[scheme] else f"{host}:{port}"
    return GitUrl(
        scheme, user, host, port, path, f"{scheme}://{user}@{netloc}{path}" if user else f"{scheme}://{netloc}{path}"
    )


def _require_path(path: str) -> None:
    if not _PATH.fullmatch(path):
        raise _url_error("the path is missing, or contains a character that must be escaped")
    for part in path.split("/")[1:]:
        if part in (".", "..") or part.startswith("-"):
            raise _url_error("a part of the path is a dot, two dots, or starts with a hyphen")
    if re.search(r"%(?![2-7][0-9a-fA-F])|%2[fF]|%5[cC]|%7[fF]", path):
        raise _url_error("the path has an escape that is not a visible file name character")


def _require_user(scheme: str, user: str) -> None:
    if scheme == "https" and user:
        raise _url_error("an https URL must not contain a user", hint="remove it; credentials come from the Secret")
    if scheme == "ssh" and ":" in user:
        raise _url_error("it contains a password", hint="remove it; credentials come from the Secret")
    if scheme == "ssh" and not _USER.fullmatch(user):
        raise _url_error("an ssh URL must contain a valid user", hint="write ssh://git@host/path")


def _parse_port(text: str | None, default: int) -> int:
    if text is None:
        return default
    if not re.fullmatch(r"[1-9][0-9]{0,4}", text) or int(text) > 65535:
        raise _url_error("the port is not a number from 1 to 65535")
    return int(text)


def _url_error(detail: str, *, hint: str = "") -> Refused:
    return Refused(f"invalid repository URL: {detail}", code=ErrorCode.URL_REFUSED, hint=hint)


def get_repository_key(url: str) -> str:
    """Return a Git URL's host and path, without `.git` or a trailing slash, so that https and ssh URLs match."""
    parsed = parse_url(url, allow_file=True)
    return f"{parsed.host}{parsed.path.removesuffix('/').removesuffix('.git')}"
