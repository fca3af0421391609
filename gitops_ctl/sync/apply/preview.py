"""Server-side dry runs that predict a Sync's apply. Used by the Sync, its drift report and `diff`."""

from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass
from typing import Final

from gitops_ctl.api.names import FIELD_MANAGER
from gitops_ctl.core.ids import get_resource_version
from gitops_ctl.core.json_value import JsonObject, get_object
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.errors import ServerRefused
from gitops_ctl.sync.apply.field_path import find_values
from gitops_ctl.sync.apply.nulls import send_with_accepted_nulls
from gitops_ctl.sync.apply.unions import FieldPath, find_leftovers, replace_at, switch_union
from gitops_ctl.sync.drift.diff import is_same, is_unchanged

_MAX_REREADS: Final = 4


@dataclass(frozen=True, slots=True)
class ApplyPreview:
    """Predicts the result of applying the object at one API path, with server-side dry runs.

    Attributes:
        may_take: a field that prevents a union from switching case, such as a Deployment's `rollingUpdate`, may be
            removed even if another manager owns it.
    """

    client: KubeClient
    path: str
    account: str | None
    may_take: bool = False

    async def apply(self, body: JsonObject, *, force: bool = False) -> JsonObject:
        """Return the object as it would be after an apply.

        Raises:
            GitopsError: the server rejects the object or is unreachable.
        """
        try:
            return await self._send(body, force=force)
        except ServerRefused as error:
            live = await self.client.find(self.path, account=self.account) if error.fields else None
            if live is None or not (leftovers := find_leftovers(error, body=body, live=live, may_take=self.may_take)):
                raise
            return await self.apply_without(leftovers, body=body, live=live)

    async def apply_without(self, leftovers: Sequence[FieldPath], *, body: JsonObject, live: JsonObject) -> JsonObject:
        """Return the object as it would be after an apply that also removes the fields in `leftovers`.

        Those are live fields that prevent a union from switching case, such as a Deployment's `rollingUpdate`. No
        single dry run can do both: a patch changes the unions, and an apply changes everything else.
        """
        parents = sorted({path[:-1] for path in leftovers})
        patch: list[JsonObject] = [
            {
                "op": "replace",
                "path": format_pointer(parent),
                "value": switch_union(parent, leftovers, body=body, live=live),
            }
            for parent in parents
        ]
        switched = await self.client.patch_json(
            self.path, patch, manager=FIELD_MANAGER, dry_run=True, account=self.account
        )
        for parent in parents:
            body = replace_at(body, parent, get_object(live, *parent))
        result = await self._send(body, force=True)
        for parent in parents:
            result = replace_at(result, parent, get_object(switched, *parent))
        return result

    async def take_over(self, applied: JsonObject, *, left: JsonObject) -> JsonObject:
        """Return the object as it would be after its fields are taken over from another tool.

        `applied` is the result of a dry-run apply, and `left` is that object without the fields that the takeover
        removes. A dry-run patch from one to the other lets the server reapply defaults.
        """
        metadata = {name: value for name, value in get_object(left, "metadata").items() if name != "resourceVersion"}
        left = {**left, "metadata": metadata}
        patch: list[JsonObject] = [
            {"op": "add", "path": format_pointer([name]), "value": left.get(name)}
            for name in applied
            if name != "status"
        ]
        return await self.client.patch_json(self.path, patch, manager=FIELD_MANAGER, dry_run=True, account=self.account)

    async def find_changed(self, fields: Sequence[str], *, body: JsonObject, live: JsonObject) -> Sequence[str]:
        """Return the fields whose values a forced apply would change, or all of them if the server rejects it.

        The server detects conflicts before it sets defaults, so an unchanged atomic field conflicts if it contains a
        default.
        """
        try:
            result = await self.apply(body, force=True)
        except ServerRefused:
            return fields
        return [field for field in fields if not _is_kept(field, live, result)]

    async def _send(self, body: JsonObject, *, force: bool) -> JsonObject:
        async def send(obj: JsonObject) -> JsonObject:
            return await self.client.apply(
                self.path, obj, manager=FIELD_MANAGER, force=force, dry_run=True, account=self.account
            )

        return await send_with_accepted_nulls(send, body)


async def preview_same_version(
    live: JsonObject | None,
    *,
    read: Callable[[], Awaitable[JsonObject | None]],
    preview: Callable[[], Awaitable[JsonObject]],
) -> tuple[JsonObject | None, JsonObject]:
    """Return the live object and a dry-run result, repeating both a few times if the object changed in between.

    Otherwise, a controller's write between the read and the dry run would appear as a change that the apply makes.
    """
    result = await preview()
    for _ in range(_MAX_REREADS):
        if live is None or get_resource_version(live) == get_resource_version(result) or is_unchanged(live, result):
            break
        live = await read()
        result = await preview()
    return live, result


def _is_kept(field: str, live: JsonObject, result: JsonObject) -> bool:
    before = list(find_values(live, field))
    return bool(before) and is_same(before, list(find_values(result, field)))
