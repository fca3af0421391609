"""Read the credentials that an object refers to, and detect those that expire.

The check of an object raises GitopsError if it cannot tell.
"""

from base64 import b64decode
from collections.abc import Awaitable, Callable, Iterable
from dataclasses import replace
from datetime import datetime
from urllib.parse import urlsplit

from gitops_ctl.api.gitops.git_source import GitSource
from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.people import EXPIRES_ANNOTATION, PEOPLE_NAMESPACE, PERSON_LABEL, ROLE_LABEL
from gitops_ctl.api.view import view_as
from gitops_ctl.clusters.talos.talosconfig import parse_talosconfig
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.http import HttpClient
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_fields import get_time
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_str
from gitops_ctl.git.forge.credentials import read_ca_bundle
from gitops_ctl.git.forge.registry import build_rest_client
from gitops_ctl.git.forge.token_expiry import fetch_token_end, guess_provider
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.config import load_remote_cluster
from gitops_ctl.kube.resources import SECRET, SERVICE_ACCOUNT
from gitops_ctl.kube.telemetry.logs import get_logger
from gitops_ctl.notify.model import NotificationSubject
from gitops_ctl.notify.trouble.expiry import find_expiry, parse_certificate_ends, parse_login_end, parse_token_end
from gitops_ctl.notify.trouble.model import SERVER, Trouble

CredentialCheck = Callable[[KubeClient, JsonObject], Awaitable[list[Trouble]]]

log = get_logger(__name__)


async def check_each(
    client: KubeClient, objects: Iterable[JsonObject], check: CredentialCheck
) -> tuple[list[Trouble], set[NamespacedName]]:
    """Return the trouble of all objects, and the objects that could not be checked."""
    found: list[Trouble] = []
    unknown: set[NamespacedName] = set()
    for obj in objects:
        try:
            found += await check(client, obj)
        except GitopsError as error:
            key = NamespacedName.from_object(obj)
            unknown.add(key)
            log.warning("expiry of credentials not checked", about=str(key), code=error.code.label, error=error.message)
    return found, unknown


async def check_people(client: KubeClient) -> list[Trouble]:
    """Return the trouble of the logins that `server grant` gave out. An expired one stops no work of the server."""
    found: list[Trouble] = []
    for account in (await client.list_all(SERVICE_ACCOUNT.path(PEOPLE_NAMESPACE), label_selector=PERSON_LABEL)).items:
        name = get_str(account, "metadata", "labels", PERSON_LABEL)
        role = get_str(account, "metadata", "labels", ROLE_LABEL)
        end = get_time(get_object(account, "metadata", "annotations"), EXPIRES_ANNOTATION)
        fix = f"on the server, run `gitops-ctl server grant {name} --role {role}`, or `gitops-ctl server revoke {name}`"
        found += find_expiry(SERVER, f"the login of {name}", end, fix=fix, now=client.clock.wall())
    return [replace(trouble, is_error=False) for trouble in found]


async def check_source_ca(client: KubeClient, obj: JsonObject) -> list[Trouble]:
    """Return the trouble of a GitSource's CA bundle. A renewed CA often stands beside the old one, so the last counts."""
    source = view_as(GitSource, obj)
    if source.spec.ca_config_map_ref is None:
        return []

    end = max(parse_certificate_ends(await read_ca_bundle(client, source=source) or b""), default=None)
    what = f"the Git server's CA in ConfigMap {source.spec.ca_config_map_ref.name}"
    fix = "add the new CA to its key ca.crt"
    return find_expiry(NotificationSubject.from_object(obj), what, end, fix=fix, now=client.clock.wall())


async def check_source_tokens(client: KubeClient, obj: JsonObject, *, http: HttpClient) -> list[Trouble]:
    """Return the trouble of a GitSource's tokens. Each is sent only to the server that gets it anyway."""
    subject = NotificationSubject.from_object(obj)
    source = view_as(GitSource, obj)
    forge = source.spec.forge
    if source.spec.suspend:
        return []

    found: list[Trouble] = []
    forge_token = ""
    if forge is not None and forge.credentials_secret_ref is not None:
        name = forge.credentials_secret_ref.name
        forge_token = await _read_token(client, subject, name, "token")
        end = await _fetch_end(client, source, forge_token, provider=forge.provider, url=forge.base_url, http=http)
        fix = "create a new token, and run `gitops-ctl forge connect --token-file FILE`"
        found += find_expiry(subject, f"the forge token in Secret {name}", end, fix=fix, now=client.clock.wall())

    if source.spec.credentials_secret_ref is not None and source.spec.url.startswith("https://"):
        name = source.spec.credentials_secret_ref.name
        token = await _read_token(client, subject, name, "bearerToken", "password")
        if token != forge_token:
            url = _get_forge_url(source)
            end = await _fetch_end(client, source, token, provider=guess_provider(token), url=url, http=http)
            fix = "store a new token in that Secret; see docs/howto/server.md#renew-the-git-token"
            found += find_expiry(subject, f"the Git token in Secret {name}", end, fix=fix, now=client.clock.wall())
    return found


async def check_sync(client: KubeClient, obj: JsonObject) -> list[Trouble]:
    """Return the trouble of the kubeconfig with which a Sync reaches another cluster."""
    reference = view_as(Sync, obj).spec.kube_config_secret_ref
    if reference is None:
        return []
    return await _check_kubeconfig(client, NotificationSubject.from_object(obj), reference.name, reference.key)


async def check_talos_cluster(client: KubeClient, obj: JsonObject) -> list[Trouble]:
    """Return the trouble of a TalosCluster's talosconfig and kubeconfig. The manager may not read them."""
    subject = NotificationSubject.from_object(obj)
    found: list[Trouble] = []

    name = get_str(obj, "spec", "talosconfigSecretRef", "name")
    if text := await _read_value(client, subject, name, "talosconfig"):
        end = parse_talosconfig(text).not_after
        fix = "create a new one with `talosctl config new`, and store it in that Secret"
        found += find_expiry(subject, f"the talosconfig in Secret {name}", end, fix=fix, now=client.clock.wall())

    if name := get_str(obj, "spec", "kubeconfigSecretRef", "name"):
        found += await _check_kubeconfig(client, subject, name, "kubeconfig")
    return found


async def _check_kubeconfig(client: KubeClient, subject: NotificationSubject, name: str, key: str) -> list[Trouble]:
    text = await _read_value(client, subject, name, key)
    if not text:
        return []

    end = parse_login_end(await load_remote_cluster(text))
    fix = "store a new kubeconfig in that Secret"
    return find_expiry(subject, f"the kubeconfig in Secret {name}", end, fix=fix, now=client.clock.wall())


def _get_forge_url(source: GitSource) -> str:
    """Return the start page of the server that a GitSource fetches from. A forge may be installed below a path."""
    forge = source.spec.forge
    if forge is not None and source.spec.url.startswith(f"{forge.base_url.rstrip('/')}/"):
        return forge.base_url
    return f"https://{urlsplit(source.spec.url).netloc}"


async def _fetch_end(
    client: KubeClient, source: GitSource, token: str, *, provider: str, url: str, http: HttpClient
) -> datetime | None:
    if not token or provider not in ("github", "gitlab"):
        return parse_token_end(token)

    ca = await read_ca_bundle(client, source=source)
    rest = build_rest_client(provider, base_url=url, token=token, http=http, ca=ca)
    return await fetch_token_end(provider, rest, now=client.clock.wall())


async def _read_token(client: KubeClient, subject: NotificationSubject, name: str, *keys: str) -> str:
    return (await _read_value(client, subject, name, *keys)).decode(errors="replace").strip()


async def _read_value(client: KubeClient, subject: NotificationSubject, name: str, *keys: str) -> bytes:
    """Return the first of `keys` that a Secret has, or b"". The subject's status reports a missing Secret."""
    secret = await client.find(SECRET.path(subject.key.namespace, name)) or EMPTY
    values = (get_str(secret, "data", key) for key in keys)
    return b64decode(next(filter(None, values), ""))
