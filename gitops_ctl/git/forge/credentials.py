"""Read the credentials, CAs, host keys, forge token and signing key that a GitSource references.

They are all in the GitSource's namespace and are read on every use, so a rotated key takes effect at the next poll. A
missing object or key raises an error that names it; it never becomes an empty value.
"""

from base64 import b64decode
from collections.abc import Mapping
from typing import Final
from urllib.parse import urlsplit

from gitops_ctl.api.gitops.kinds import GitSource
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, NotFound, Refused
from gitops_ctl.core.json_value import get_object, get_str
from gitops_ctl.core.repository.remote.transport import Credentials
from gitops_ctl.core.repository.url import parse_url
from gitops_ctl.git.forge.github_app import AppLogin, GithubAppTokens
from gitops_ctl.git.forge.registry import get_api_url
from gitops_ctl.kube.client import KubeClient

WEBHOOK_KEY: Final = "token"
TOKEN_USER: Final = "x-access-token"  # noqa: S105  a user name
"""The user name sent with a token over https. Forges ignore it."""
APP_ID, APP_INSTALLATION, APP_KEY = "githubAppID", "githubAppInstallationID", "githubAppPrivateKey"
"""The keys of a GitHub App's Secret, named as in Flux and Argo CD."""


async def read_credentials(
    client: KubeClient, *, source: GitSource, apps: GithubAppTokens | None = None
) -> Credentials | None:
    """Return the GitSource's credentials, or None if it references no Secret.

    Raises:
        BlockedError: the Secret or a required key is missing.
        Forbidden: the manager may not read the Secret.
    """
    reference = source.spec.credentials_secret_ref
    if reference is None:
        return None
    data = await _read_secret(client, namespace=source.metadata.namespace, name=reference.name)
    subject = f"Secret/{source.metadata.namespace}/{reference.name}"
    if "bearerToken" in data:
        return Credentials(bearer_token=_decode_bearer_token(data, subject=subject))
    if "identity" in data:
        passphrase = _decode(data, "password", subject=subject) if "password" in data else ""
        key = _decode(data, "identity", subject=subject, strip=False)
        return Credentials(ssh_private_key=key, passphrase=passphrase)
    if "username" in data and "password" in data:
        username, password = (_decode(data, key, subject=subject) for key in ("username", "password"))
        return Credentials(username=username, password=password)
    if _is_app(data):
        if source.spec.url.startswith("ssh://"):
            message, hint = "a GitHub App cannot log in over ssh", "use the repository's https URL"
            raise BlockedError(message, code=ErrorCode.CREDENTIALS_MISSING, subject=subject, hint=hint)
        return Credentials(TOKEN_USER, await _log_in_as_app(client, data, source=source, apps=apps, subject=subject))
    raise BlockedError(
        f"the Secret has none of: username and password; bearerToken; identity; {APP_ID} and {APP_KEY}",
        code=ErrorCode.CREDENTIALS_MISSING,
        subject=subject,
        hint="add the keys that the server requires",
    )


async def read_ca_bundle(client: KubeClient, *, source: GitSource) -> bytes | None:
    """Return the GitSource's PEM CA bundle, or None to use the system CAs."""
    reference = source.spec.ca_config_map_ref
    if reference is None:
        return None
    return await _read_config_map_key(client, namespace=source.metadata.namespace, name=reference.name, key="ca.crt")


async def read_known_hosts(client: KubeClient, *, source: GitSource) -> bytes | None:
    """Return the GitSource's known_hosts data, or None if it has none."""
    reference = source.spec.known_hosts_config_map_ref
    if reference is None:
        return None
    return await _read_config_map_key(
        client, namespace=source.metadata.namespace, name=reference.name, key="known_hosts"
    )


async def read_webhook_secret(client: KubeClient, *, source: GitSource) -> bytes | None:
    """Return the webhook's shared secret (key `token`), or None if there is no webhook."""
    forge = source.spec.forge
    if forge is None or forge.webhook_secret_ref is None:
        return None
    name = forge.webhook_secret_ref.name
    data = await _read_secret(client, namespace=source.metadata.namespace, name=name)
    if WEBHOOK_KEY not in data:
        raise _missing_key_error(f"Secret/{source.metadata.namespace}/{name}", key=WEBHOOK_KEY)
    return data[WEBHOOK_KEY].strip()


async def read_forge_token(client: KubeClient, *, source: GitSource, apps: GithubAppTokens | None = None) -> str:
    """Return the forge API token (key `token`, or that of a GitHub App), or an empty string if no Secret is referenced.

    Raises:
        BlockedError: the Secret or key is missing.
    """
    forge = source.spec.forge
    if forge is None or forge.credentials_secret_ref is None:
        return ""
    name = forge.credentials_secret_ref.name
    data = await _read_secret(client, namespace=source.metadata.namespace, name=name)
    subject = f"Secret/{source.metadata.namespace}/{name}"
    return await _read_token(client, data, source=source, apps=apps, subject=subject)


async def read_push_credentials(
    client: KubeClient, *, source: GitSource, apps: GithubAppTokens | None = None
) -> Credentials | None:
    """Return the credentials for pushing proposals: the forge's Secret, or else the GitSource's.

    Over https, the forge's `token` is the password and `username` is optional. Over ssh, the forge Secret's `identity`
    (decrypted with `password`) is used if present.

    Raises:
        BlockedError: a Secret or a required key is missing.
    """
    forge = source.spec.forge
    if forge is None or forge.credentials_secret_ref is None:
        return await read_credentials(client, source=source, apps=apps)
    name = forge.credentials_secret_ref.name
    data = await _read_secret(client, namespace=source.metadata.namespace, name=name)
    subject = f"Secret/{source.metadata.namespace}/{name}"
    if not source.spec.url.startswith("ssh://"):
        token = await _read_token(client, data, source=source, apps=apps, subject=subject)
        username = _decode(data, "username", subject=subject) if "username" in data else TOKEN_USER
        return Credentials(username=username, password=token)
    if "identity" not in data:
        return await read_credentials(client, source=source, apps=apps)
    passphrase = _decode(data, "password", subject=subject) if "password" in data else ""
    return Credentials(ssh_private_key=_decode(data, "identity", subject=subject, strip=False), passphrase=passphrase)


async def read_signing_key(client: KubeClient, *, source: GitSource) -> tuple[Mapping[str, bytes], str]:
    """Return the data and name of the proposer's key Secret. Nothing else reads this Secret.

    Raises:
        BlockedError: the GitSource has no proposer, or the Secret does not exist.
    """
    proposer = source.spec.proposer
    if proposer is None:
        raise BlockedError(
            "the GitSource has no spec.proposer to sign the commit",
            code=ErrorCode.PROPOSER_MISSING,
            subject=f"GitSource/{source.metadata.namespace}/{source.metadata.name}",
        )
    name = proposer.signing_key_secret_ref.name
    data = await _read_secret(client, namespace=source.metadata.namespace, name=name)
    return data, f"Secret/{source.metadata.namespace}/{name}"


async def _read_token(
    client: KubeClient, data: Mapping[str, bytes], *, source: GitSource, apps: GithubAppTokens | None, subject: str
) -> str:
    if "token" in data:
        return _decode(data, "token", subject=subject)
    if not _is_app(data):
        raise _missing_key_error(subject, key="token")
    return await _log_in_as_app(client, data, source=source, apps=apps, subject=subject)


def _is_app(data: Mapping[str, bytes]) -> bool:
    return APP_ID in data or APP_KEY in data


async def _log_in_as_app(
    client: KubeClient, data: Mapping[str, bytes], *, source: GitSource, apps: GithubAppTokens | None, subject: str
) -> str:
    """Return an installation token for the repository in `spec.forge`, or else for that in `spec.url`."""
    for key in (APP_ID, APP_KEY):
        if not data.get(key, b"").strip():
            raise _missing_key_error(subject, key=key)
    forge = source.spec.forge
    if apps is None or (forge is not None and forge.provider not in ("github", "plain")):
        message, hint = "a GitHub App cannot log in here", "store a token, or set spec.forge.provider to github"
        raise BlockedError(message, code=ErrorCode.CREDENTIALS_MISSING, subject=subject, hint=hint)
    if forge is not None and forge.provider == "github":
        base_url, project = forge.base_url, forge.project
    else:
        url = urlsplit(parse_url(source.spec.url).normalised)
        base_url, project = f"https://{url.netloc}", url.path.strip("/").removesuffix(".git")
    login = AppLogin(
        api_url=get_api_url("github", base_url),
        project=project,
        app_id=_decode(data, APP_ID, subject=subject),
        installation_id=_decode(data, APP_INSTALLATION, subject=subject) if APP_INSTALLATION in data else "",
        private_key=data[APP_KEY],
        ca=await read_ca_bundle(client, source=source),
        subject=subject,
    )
    return await apps.get(login)


async def _read_secret(client: KubeClient, *, namespace: str, name: str) -> Mapping[str, bytes]:
    path = f"/api/v1/namespaces/{namespace}/secrets/{name}"
    try:
        obj = await client.get(path)
    except NotFound as error:
        raise BlockedError(
            "the Secret does not exist",
            code=ErrorCode.CREDENTIALS_MISSING,
            subject=f"Secret/{namespace}/{name}",
        ) from error
    try:
        return {key: b64decode(str(value), validate=True) for key, value in get_object(obj, "data").items()}
    except ValueError as error:
        raise Refused("the Secret's data is not base64", subject=f"Secret/{namespace}/{name}") from error


async def _read_config_map_key(client: KubeClient, *, namespace: str, name: str, key: str) -> bytes:
    subject = f"ConfigMap/{namespace}/{name}"
    try:
        obj = await client.get(f"/api/v1/namespaces/{namespace}/configmaps/{name}")
    except NotFound as error:
        raise BlockedError(
            "the ConfigMap does not exist", code=ErrorCode.CREDENTIALS_MISSING, subject=subject
        ) from error
    text = get_str(obj, "data", key)
    if not text.strip():
        raise _missing_key_error(subject, key=key)
    return text.encode()


def _missing_key_error(subject: str, *, key: str) -> BlockedError:
    return BlockedError(
        f"the key {key} is missing or empty",
        code=ErrorCode.CREDENTIALS_MISSING,
        subject=subject,
        hint=f"add the key {key}",
    )


def _decode_bearer_token(data: Mapping[str, bytes], *, subject: str) -> str:
    """Return the token, which must be valid in a header without escaping."""
    token = _decode(data, "bearerToken", subject=subject)
    if not (token.isascii() and token.isprintable()):
        raise BlockedError(
            "the key bearerToken contains a line break or a character other than printable ASCII",
            code=ErrorCode.CREDENTIALS_MISSING,
            subject=subject,
            hint="store only the token",
        )
    return token


def _decode(data: Mapping[str, bytes], key: str, *, subject: str, strip: bool = True) -> str:
    try:
        text = data[key].decode()
    except UnicodeDecodeError:
        raise BlockedError(
            f"the key {key} is not valid UTF-8",
            code=ErrorCode.CREDENTIALS_MISSING,
            subject=subject,
            hint="store it as text",
        ) from None  # the cause would show bytes of the secret
    return text.strip() if strip else text
