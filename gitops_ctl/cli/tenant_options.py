"""The options that describe a GitSource and its Sync, for `bootstrap` and the commands that do its work too."""

import re
from dataclasses import dataclass
from pathlib import Path

from gitops_ctl.api import patterns
from gitops_ctl.api.object_names import validate_name, validate_namespace
from gitops_ctl.cli.connection import require_namespace
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.workflows.bootstrap.install import (
    Tenant,
)


@dataclass(frozen=True, slots=True)
class GitAccess:
    """How the cluster logs in to a repository, and which server it trusts."""

    username: str | None = None
    password_file: Path | None = None
    bearer_token_file: Path | None = None
    ssh_key_file: Path | None = None
    known_hosts_file: Path | None = None
    ca_file: Path | None = None


@dataclass(frozen=True, slots=True)
class TenantOptions:
    """What to follow and where to apply it, not checked yet. `name` is that of the GitSource and of the Sync."""

    namespace: str
    name: str
    url: str
    branch: str
    path: str
    service_account: str
    policy_path: str


def parse_tenant(options: TenantOptions, access: GitAccess) -> Tenant:
    """Build the settings of a GitSource and its Sync from the options of `bootstrap`, reading the credential files.

    The root and the policy digest stay empty until the fetch. Raises Refused for an invalid option.
    """
    secret = _build_secret_data(access)
    require_namespace(options.namespace)
    path = patterns.normalize_directory(options.path)
    if not re.fullmatch(patterns.DIRECTORY_PATH, path):
        hint = "use a path relative to the repository root, without . or .., such as clusters/lab"
        raise Refused(f"--path {path!r} is not a valid directory path", code=ErrorCode.USAGE, hint=hint)
    return Tenant(
        namespace=validate_namespace(options.namespace),
        source=validate_name(options.name),
        sync=options.name,
        url=options.url,
        branch=options.branch,
        path=path,
        service_account=validate_name(options.service_account),
        root="",
        policy_digest="",
        policy_path=options.policy_path,
        credentials=secret,
        ca=_read_option_file(access.ca_file),
        known_hosts=_read_option_file(access.known_hosts_file),
    )


def _read_option_file(path: Path | None) -> str:
    try:
        return path.read_text(encoding="utf-8") if path else ""
    except UnicodeDecodeError:
        # Drop the cause: it contains bytes of a secret.
        raise Refused(
            "the file is not valid UTF-8", code=ErrorCode.USAGE, subject=str(path), hint="save it as UTF-8"
        ) from None


def _build_secret_data(access: GitAccess) -> dict[str, str]:
    """Return the data of the Git Secret. At most one kind of credential may be given."""
    username = access.username
    logins = {
        "--username": username,
        "--bearer-token-file": access.bearer_token_file,
        "--ssh-key-file": access.ssh_key_file,
    }
    given = [flag for flag, value in logins.items() if value]
    if len(given) > 1:
        names = " and ".join(given)
        raise Refused(f"{names} are mutually exclusive", code=ErrorCode.USAGE, hint="pass only one of them")
    if bool(username) != bool(access.password_file):
        raise Refused("--username and --password-file must be used together", code=ErrorCode.USAGE, hint="pass both")
    if username:
        return {"username": username, "password": _read_option_file(access.password_file).strip("\r\n")}
    if access.bearer_token_file:
        return {"bearerToken": _read_option_file(access.bearer_token_file).strip()}
    return {"identity": _read_option_file(access.ssh_key_file)} if access.ssh_key_file else {}
