"""Read the objects that a user may see, and ask their jobs for the rows of `status` and for what is wrong."""

from collections.abc import Sequence
from typing import TYPE_CHECKING, Final

from gitops_ctl.api.names import LABEL_OWNER
from gitops_ctl.core.errors import Forbidden, NotFound
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.jobs import registry
from gitops_ctl.jobs.holds import add_hold
from gitops_ctl.jobs.judgement import add_wrong_values, encode_consents
from gitops_ctl.jobs.registry import RegisteredKind
from gitops_ctl.jobs.state import Key, LiveObjects, get_key
from gitops_ctl.jobs.verdict import judge_objects
from gitops_ctl.kube.resources import GIT_SOURCE, SYNC, Resource
from gitops_ctl.workflows.foreign_crds import has_foreign_crd

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient

_REQUIRED: Final = (GIT_SOURCE, SYNC)


async def list_installed_objects(client: KubeClient, path: str) -> tuple[JsonObject, ...]:
    """List the objects at `path`; none if the kind is not installed. Raises Forbidden if the user may not list it."""
    try:
        return tuple((await client.list_all(path)).items)
    except NotFound:
        return ()


async def list_visible_objects(client: KubeClient, path: str) -> tuple[JsonObject, ...]:
    """List objects that only add a detail, such as a link; none if the user may not. No result may rest on them."""
    try:
        return await list_installed_objects(client, path)
    except Forbidden:
        return ()


async def are_foreign(client: KubeClient, resource: Resource, objects: Sequence[JsonObject]) -> bool:
    """Return True if the objects of a kind are another program's, because the cluster has that program's CRD."""
    if any(get_str(obj, "metadata", "labels", LABEL_OWNER) for obj in objects):
        return False  # what a Sync has applied is shown in any case
    return bool(objects) and await has_foreign_crd(client, resource)


async def fetch_live_objects(
    client: KubeClient, *namespaces: str, kinds: Sequence[RegisteredKind] | None = None
) -> LiveObjects:
    """List the objects of `kinds`, and what their descriptions read. "" stands for all namespaces.

    The default is every kind, without the cluster-scoped ones if a namespace is named.

    Raises:
        GitopsError: the cluster is unreachable, or by default the user may not list GitSources and Syncs.
    """
    objects: dict[str, dict[Key, JsonObject]] = {}
    forbidden: list[Resource] = []

    async def read(resource: Resource) -> None:
        if resource.gvk.kind in objects or resource in forbidden:
            return
        try:
            paths = dict.fromkeys(map(resource.path, namespaces or [""]))
            listed = [obj for path in paths for obj in (await client.list_all(path)).items]
        except (Forbidden, NotFound) as error:
            if kinds is None and resource in _REQUIRED:
                raise
            forbidden.extend([resource] if isinstance(error, Forbidden) else [])
        else:
            if not await are_foreign(client, resource, listed):
                objects[resource.gvk.kind] = {get_key(obj): obj for obj in listed}

    every = [kind for kind in registry.KINDS if kind.resource.namespaced or not any(namespaces)]
    for kind in every if kinds is None else kinds:
        await read(kind.resource)
        if objects.get(kind.resource.gvk.kind):
            for resource in kind.related:
                await read(resource)
    return LiveObjects(client.clock.wall(), objects, tuple(forbidden))


def list_rows(live: LiveObjects) -> list[JsonObject]:
    """Return the rows of `status`. One that is not ready has the commands that a person can run next."""
    rows = []
    for description, obj, verdict in judge_objects(live):
        row = add_hold(description.summarize(obj, live), description.resource, obj, live)
        if "nextSteps" not in row and verdict.ready != "True":
            usable = (step for step in verdict.steps if step.words and not step.needs_file)  # the message has a consent
            row = {**row, "nextSteps": [{"text": step.text, "command": step.format_command()} for step in usable]}
        if verdict.consents:
            message = add_wrong_values(get_str(row, "message"), verdict.consents)
            row = {**row, "message": message, "consents": encode_consents(verdict.consents)}
        rows.append(row)
    return rows


def is_acceptable(row: JsonObject) -> bool:
    """Return True if a row is no error for `status`: it is ready, or its job says that it is under way."""
    return get_str(row, "ready") == "True" or registry.get_description(get_str(row, "kind")).is_under_way(row)
