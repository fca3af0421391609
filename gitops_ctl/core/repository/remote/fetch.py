"""Fetch requests and results, and their JSON encoding between the manager and its child.

Secrets are passed only on stdin, never as arguments or environment variables, and no `repr` shows them.
"""

import base64
import re
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final, Literal, Self

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import (
    BlockedError,
    GitopsError,
    InternalError,
    NotFound,
    RateLimited,
    Refused,
    TransientError,
    Unavailable,
)
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_bool, get_int, get_object, get_str
from gitops_ctl.core.proxy import Proxy, parse_proxy
from gitops_ctl.core.repository.url import GitUrl, parse_url

MIB: Final = 1024 * 1024
MAX_REF_CHARACTERS: Final = 250

_REF_PREFIXES: Final[dict[str, str]] = {"branch": "heads/", "tag": "tags/", "pull": "", "notes": "notes/"}
_INVALID_IN_REF: Final = re.compile(r"[\0-\x20\x7f~^:?*\[\\]|\.\.|@\{|^@$")

_ERRORS: Final[dict[str, type[GitopsError]]] = {
    kind.__name__: kind
    for kind in (TransientError, Unavailable, RateLimited, BlockedError, NotFound, Refused, InternalError)
}


@dataclass(frozen=True, slots=True)
class FetchLimits:
    """Limits for one fetch, across all of its rounds.

    Attributes:
        objects: objects received.
        bytes: bytes received; also the largest file that the child may write.
        memory_bytes: the child's address space.
        timeout_s: wall time until the child responds.
        commits: commits in the clone between the tip and the known commit.
    """

    objects: int = 2_000_000
    bytes: int = 2048 * MIB
    memory_bytes: int = 1024 * MIB
    timeout_s: float = 60.0
    commits: int = 1_000_000


@dataclass(frozen=True, slots=True, repr=False)
class Credentials:
    """A username and password, a bearer token, or an ssh key. `repr` hides all fields."""

    username: str = ""
    password: str = ""
    bearer_token: str = ""
    ssh_private_key: str = ""
    passphrase: str = ""

    def __repr__(self) -> str:
        return "Credentials(…)"

    @property
    def secrets(self) -> tuple[str, ...]:
        """The values to redact from any output."""
        values = (self.password, self.bearer_token, self.ssh_private_key, self.passphrase)
        basic = base64.b64encode(f"{self.username}:{self.password}".encode()).decode() if self.password else ""
        return tuple(value for value in (*values, basic) if value)


@dataclass(frozen=True, slots=True)
class Ref:
    """A branch, tag or notes by short name, a pull request head such as `pull/7/head`, or a commit by its ID.

    Raises:
        Refused: REF_NOT_FOUND if the name is not a valid ref, such as a glob or revision expression.
    """

    kind: Literal["branch", "tag", "pull", "commit", "notes"]
    name: str

    def __post_init__(self) -> None:
        bad_part = any(
            part.startswith((".", "-")) or part.endswith((".", ".lock")) or not part for part in self.name.split("/")
        )
        bad_id = self.kind == "commit" and not re.fullmatch("[0-9a-f]{40}", self.name)
        if bad_part or bad_id or _INVALID_IN_REF.search(self.name) or len(self.name) > MAX_REF_CHARACTERS:
            raise Refused(f"{self.name!r} is not a valid {self.kind} name", code=ErrorCode.REF_NOT_FOUND)

    @property
    def full(self) -> str:
        return self.name if self.kind == "commit" else f"refs/{_REF_PREFIXES[self.kind]}{self.name}"


NOTES_REF: Final = Ref("notes", "gitops-ctl")
"""Where the controller stores the approvals of merges."""


@dataclass(frozen=True, slots=True)
class FetchRequest:
    """A request to fetch one ref.

    Attributes:
        repository: the bare repository to fetch into; created if missing.
        known: the last accepted commit or the root. History is fetched back to it, with all
            parents and merge bases that verification needs. None fetches only the tip.
        ca: PEM certificates that replace the system CAs, for https.
        known_hosts: in OpenSSH format; required for ssh.
        shallow_only: fetch only the tip, even if `known` is set.
        proxy: the transport sets it.
    """

    url: GitUrl
    repository: Path
    ref: Ref
    known: str | None = None
    credentials: Credentials | None = None
    ca: bytes | None = None
    known_hosts: bytes | None = None
    limits: FetchLimits = field(default_factory=FetchLimits)
    shallow_only: bool = False
    proxy: Proxy | None = None

    @property
    def secrets(self) -> tuple[str, ...]:
        """The values to redact from any output."""
        own = self.credentials.secrets if self.credentials else ()
        return (*own, self.proxy.password) if self.proxy else own

    def to_json(self) -> JsonObject:
        """Encode the request for the child. The result contains secrets."""
        credentials = self.credentials
        return {
            "url": self.url.normalised,
            "allowFile": self.url.scheme == "file",
            "repository": str(self.repository),
            "ref": {"kind": self.ref.kind, "name": self.ref.name},
            "known": self.known,
            "credentials": {name: getattr(credentials, name) for name in Credentials.__slots__}
            if credentials
            else None,
            "ca": self.ca.decode(errors="replace") if self.ca else None,
            "knownHosts": self.known_hosts.decode(errors="replace") if self.known_hosts else None,
            "limits": {name: getattr(self.limits, name) for name in FetchLimits.__slots__},
            "shallowOnly": self.shallow_only,
            "proxy": self.proxy.url if self.proxy else None,
        }

    @classmethod
    def from_json(cls, obj: JsonObject) -> Self:
        """Decode the request in the child."""
        limits = get_object(obj, "limits")
        credentials = get_object(obj, "credentials")
        timeout = limits.get("timeout_s")
        return cls(
            url=parse_url(get_str(obj, "url"), allow_file=get_bool(obj, "allowFile")),
            repository=Path(get_str(obj, "repository")),
            ref=_ref(get_str(obj, "ref", "kind"), get_str(obj, "ref", "name")),
            known=get_str(obj, "known") or None,
            credentials=Credentials(**{name: get_str(credentials, name) for name in Credentials.__slots__})
            if credentials
            else None,
            ca=get_str(obj, "ca").encode() or None,
            known_hosts=get_str(obj, "knownHosts").encode() or None,
            limits=FetchLimits(
                objects=get_int(limits, "objects"),
                bytes=get_int(limits, "bytes"),
                memory_bytes=get_int(limits, "memory_bytes"),
                timeout_s=float(timeout) if isinstance(timeout, (int, float)) else 0.0,
                commits=get_int(limits, "commits"),
            ),
            shallow_only=get_bool(obj, "shallowOnly"),
            proxy=parse_proxy(proxy) if (proxy := get_str(obj, "proxy")) else None,
        )


def _ref(kind: str, name: str) -> Ref:
    match kind:
        case "tag" | "pull" | "commit" | "notes":
            return Ref(kind, name)
        case _:
            return Ref("branch", name)


@dataclass(frozen=True, slots=True)
class RemoteTip:
    """The commit that a ref points to on the server; None if the ref is missing.

    `tag` is the ID of the tag object for an annotated tag, and otherwise None.
    """

    commit: str | None
    tag: str | None


@dataclass(frozen=True, slots=True)
class FetchResult:
    """The state of the clone after a fetch.

    Attributes:
        tip: the commit that the ref points to.
        tag: the ID of the annotated tag; None for a branch or lightweight tag.
        changed: the ref differs from the previous fetch into this clone, or this is the first.
        shallow: the clone is shallow.
        received_bytes: the total over all rounds; 0 if nothing was fetched.
        complete: the clone has all history needed to verify `tip` from `known`. False if the
            server does not provide it.
    """

    tip: str
    tag: str | None
    changed: bool
    shallow: bool
    received_bytes: int
    complete: bool


def error_to_json(error: GitopsError) -> JsonObject:
    """Encode an error as JSON for the child's response. A type that the parent cannot decode becomes TransientError."""
    kind = type(error).__name__
    return {
        "kind": kind if kind in _ERRORS else "TransientError",
        "code": error.code.name,
        "message": error.message,
        "subject": error.subject,
        "hint": error.hint,
        "retryAfter": getattr(error, "retry_after_s", None),
    }


def error_from_json(obj: JsonObject) -> GitopsError:
    """Return the exception that `error_to_json` encoded in a child process. An unknown type becomes InternalError."""
    kind = _ERRORS.get(get_str(obj, "kind"), InternalError)
    code = ErrorCode.__members__.get(get_str(obj, "code"), ErrorCode.FETCH_FAILED)
    message = get_str(obj, "message")
    subject = get_str(obj, "subject")
    hint = get_str(obj, "hint")
    if issubclass(kind, TransientError):
        wait: JsonValue = obj.get("retryAfter")
        seconds = float(wait) if isinstance(wait, (int, float)) else None
        return kind(message, code=code, subject=subject, hint=hint, retry_after_s=seconds)
    return kind(message, code=code, subject=subject, hint=hint)
