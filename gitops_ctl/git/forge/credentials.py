"""Read the credentials, CAs, host keys, forge token and signing key that a GitSource references.

They are all in the GitSource's namespace and are read on every use, so a rotated key takes effect at the next poll. A
missing object or key raises an error that names it; it never becomes an empty value.
"""

from base64 import b64decode
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Final
from urllib.parse import urlsplit

from gitops_ctl.api.gitops.kinds import GitSource
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, NotFound, Refused
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.core.repository.remote.transport import Credentials
from gitops_ctl.core.repository.url import parse_url
from gitops_ctl.git.forge.github_app import AppLogin, GithubAppTokens
from gitops_ctl.git.forge.registry import get_api_url
from gitops_ctl.kube.client import KubeClient

WEBHOOK_KEY: Final = "token"
TOKEN_USER: Final = "x-access-token"  # noqa: S105  a user name
"""The user name sent with a token over https. Forges ignore it."""
APP_ID = "githubAppID"
APP_INSTALLATION = "githubAppInstallationID"
APP_KEY = "githubAppPrivateKey"
"""The keys of a GitHub App's Secret, named as in Flux and Argo CD."""


@dataclass(frozen=True, slots=True)
class SecretData:
    """The decoded data of one Kubernetes Secret, by key. `subject` names the Secret in errors."""

    data: Mapping[str, bytes] = field(repr=False)
    subject: str

    @property
    def is_app(self) -> bool:
        return APP_ID in self.data or APP_KEY in self.data

    def decode(self, key: str, *, default: str = "", strip: bool = True) -> str:
        if key not in self.data:
            return default
        try:
            text = self.data[key].decode()
        except UnicodeDecodeError:
            # The cause would show bytes of the secret.
            raise _build_error(f"the key {key} is not valid UTF-8", self.subject, "store it as text") from None
        return text.strip() if strip else text


async def read_credentials(
    client: KubeClient, *, source: GitSource, apps: GithubAppTokens | None = None
) -> Credentials | None:
    """Return the Git credentials from a GitSource's Secret, or None if it references no Secret.

    The first of these is used: a bearer token, an SSH key, a user name and password, or a GitHub App, for which `apps`
    supplies a token.

    Raises:
        BlockedError: the Secret or a required key is missing, or a value cannot be used.
        Forbidden: the manager may not read the Secret.
    """
    reference = source.spec.credentials_secret_ref
    if reference is None:
        return None
    secret = await _read_secret(client, source, reference.name)
    if "bearerToken" in secret.data:
        token = secret.decode("bearerToken")
        if not (token.isascii() and token.isprintable()):
            message = "the key bearerToken contains a line break or a character other than printable ASCII"
            raise _build_error(message, secret.subject, "store only the token")
        return Credentials(bearer_token=token)
    if "identity" in secret.data:
        return _decode_identity(secret)
    if "username" in secret.data and "password" in secret.data:
        return Credentials(username=secret.decode("username"), password=secret.decode("password"))
    if secret.is_app:
        if source.spec.url.startswith("ssh://"):
            raise _build_error("a GitHub App cannot log in over ssh", secret.subject, "use the repository's https URL")
        return Credentials(TOKEN_USER, await _log_in_as_app(client, secret, source=source, apps=apps))
    message = f"the Secret has none of: username and password; bearerToken; identity; {APP_ID} and {APP_KEY}"
    raise _build_error(message, secret.subject, "add the keys that the server requires")


async def read_ca_bundle(client: KubeClient, *, source: GitSource) -> bytes | None:
    """Return the GitSource's PEM CA bundle, or None to use the system CAs."""
    reference = source.spec.ca_config_map_ref
    return None if reference is None else await _read_config_map_key(client, source, reference.name, "ca.crt")


async def read_known_hosts(client: KubeClient, *, source: GitSource) -> bytes | None:
    """Return the GitSource's known_hosts data, or None if it has none."""
    reference = source.spec.known_hosts_config_map_ref
    return None if reference is None else await _read_config_map_key(client, source, reference.name, "known_hosts")


async def read_webhook_secret(client: KubeClient, *, source: GitSource) -> bytes | None:
    """Return the webhook's shared secret (key `token`), or None if there is no webhook."""
    forge = source.spec.forge
    if forge is None or forge.webhook_secret_ref is None:
        return None
    secret = await _read_secret(client, source, forge.webhook_secret_ref.name)
    if WEBHOOK_KEY not in secret.data:
        raise _missing_key_error(secret.subject, key=WEBHOOK_KEY)
    return secret.data[WEBHOOK_KEY].strip()


async def read_forge_token(client: KubeClient, *, source: GitSource, apps: GithubAppTokens | None = None) -> str:
    """Return the forge API token (key `token`, or that of a GitHub App), or an empty string if no Secret is referenced.

    Raises:
        BlockedError: the Secret or key is missing.
    """
    forge = source.spec.forge
    if forge is None or forge.credentials_secret_ref is None:
        return ""
    secret = await _read_secret(client, source, forge.credentials_secret_ref.name)
    return await _read_token(client, secret, source=source, apps=apps)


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
    secret = await _read_secret(client, source, forge.credentials_secret_ref.name)
    if not source.spec.url.startswith("ssh://"):
        token = await _read_token(client, secret, source=source, apps=apps)
        return Credentials(username=secret.decode("username", default=TOKEN_USER), password=token)
    if "identity" not in secret.data:
        return await read_credentials(client, source=source, apps=apps)
    return _decode_identity(secret)


async def read_signing_key(client: KubeClient, *, source: GitSource) -> SecretData:
    """Return the Secret with the key that signs proposal commits, which `spec.proposer` of the GitSource names.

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
    return await _read_secret(client, source, proposer.signing_key_secret_ref.name)


def _decode_identity(secret: SecretData) -> Credentials:
    return Credentials(passphrase=secret.decode("password"), ssh_private_key=secret.decode("identity", strip=False))


async def _read_token(
    client: KubeClient, secret: SecretData, *, source: GitSource, apps: GithubAppTokens | None
) -> str:
    if "token" in secret.data:
        return secret.decode("token")
    if not secret.is_app:
        raise _missing_key_error(secret.subject, key="token")
    return await _log_in_as_app(client, secret, source=source, apps=apps)


async def _log_in_as_app(
    client: KubeClient, secret: SecretData, *, source: GitSource, apps: GithubAppTokens | None
) -> str:
    """Return a GitHub App installation token, using the App's ID and private key in `secret`.

    It is for the repository in `spec.forge` if the provider is `github`, else for that in `spec.url`. Raises
    BlockedError if a key is missing, `apps` is None, or the provider is neither `github` nor `plain`.
    """
    for key in (APP_ID, APP_KEY):
        if not secret.data.get(key, b"").strip():
            raise _missing_key_error(secret.subject, key=key)
    forge = source.spec.forge
    if apps is None or (forge is not None and forge.provider not in ("github", "plain")):
        hint = "store a token, or set spec.forge.provider to github"
        raise _build_error("a GitHub App cannot log in here", secret.subject, hint)
    if forge is not None and forge.provider == "github":
        base_url = forge.base_url
        project = forge.project
    else:
        url = urlsplit(parse_url(source.spec.url).normalised)
        base_url = f"https://{url.netloc}"
        project = url.path.strip("/").removesuffix(".git")
    login = AppLogin(
        api_url=get_api_url("github", base_url),
        project=project,
        app_id=secret.decode(APP_ID),
        installation_id=secret.decode(APP_INSTALLATION),
        private_key=secret.data[APP_KEY],
        ca=await read_ca_bundle(client, source=source),
        subject=secret.subject,
    )
    return await apps.get(login)


async def _read_secret(client: KubeClient, source: GitSource, name: str) -> SecretData:
    data, subject = await _read_data(client, source, "Secret", name)
    try:
        return SecretData({key: b64decode(str(value), validate=True) for key, value in data.items()}, subject)
    except ValueError as error:
        raise Refused("the Secret's data is not base64", subject=subject) from error


async def _read_config_map_key(client: KubeClient, source: GitSource, name: str, key: str) -> bytes:
    data, subject = await _read_data(client, source, "ConfigMap", name)
    if not get_str(data, key).strip():
        raise _missing_key_error(subject, key=key)
    return get_str(data, key).encode()


async def _read_data(client: KubeClient, source: GitSource, kind: str, name: str) -> tuple[JsonObject, str]:
    """Return the `data` of a Secret or ConfigMap in the GitSource's namespace, and `Kind/namespace/name` for errors.

    Raises BlockedError if it does not exist.
    """
    namespace = source.metadata.namespace
    subject = f"{kind}/{namespace}/{name}"
    try:
        return get_object(await client.get(f"/api/v1/namespaces/{namespace}/{kind.lower()}s/{name}"), "data"), subject
    except NotFound as error:
        raise _build_error(f"the {kind} does not exist", subject) from error


def _missing_key_error(subject: str, *, key: str) -> BlockedError:
    return _build_error(f"the key {key} is missing or empty", subject, f"add the key {key}")


def _build_error(message: str, subject: str, hint: str = "") -> BlockedError:
    return BlockedError(message, code=ErrorCode.CREDENTIALS_MISSING, subject=subject, hint=hint)
