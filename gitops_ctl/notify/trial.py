"""Try the endpoints of a settings file: check the URLs of chats, or send a test message."""

import asyncio
from collections.abc import Collection

from gitops_ctl.api.names import API_VERSION
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.errors import TransientError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.jobs.notices import NotifiedProblem, Topic
from gitops_ctl.notify.model import Notification, NotificationSubject
from gitops_ctl.notify.options import Endpoint, NotificationSettings
from gitops_ctl.notify.sender import ChildSender


async def list_invalid_chats(settings: NotificationSettings, *, clock: Clock) -> list[str]:
    """Return the names of the endpoints whose `chat` no message could be sent to. No service is contacted."""
    sender = ChildSender(clock)
    chats = [endpoint for endpoint in settings.endpoints if endpoint.chat]
    results = await asyncio.gather(*map(sender.is_invalid_chat, chats))
    return [endpoint.name for endpoint, is_invalid in zip(chats, results, strict=True) if is_invalid]


async def send_trial(settings: NotificationSettings, names: Collection[str], *, clock: Clock) -> dict[str, str]:
    """Send to the named endpoints, or to all. Return by name why each failed, or "" if it was delivered."""
    subject = NotificationSubject(API_VERSION, "Sync", NamespacedName("example", "example"), "")
    problem = NotifiedProblem(Topic.TEST, "Test", "notifications reach this endpoint")

    async def send(endpoint: Endpoint) -> tuple[str, str]:
        try:
            await ChildSender(clock)(endpoint, [Notification(subject, problem, clock.wall())], settings.cluster)
        except TransientError as error:
            return endpoint.name, error.message
        return endpoint.name, ""

    chosen = [endpoint for endpoint in settings.endpoints if not names or endpoint.name in names]
    return dict(await asyncio.gather(*map(send, chosen)))
