"""What the steps of every demo do: run what a person runs and show it, and wait for what they claim."""

import shlex
from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import ClassVar, Final

from gitops_ctl.api.names import ANNOTATION_REQUESTED_AT
from gitops_ctl.cli.demo.repository import Repository
from gitops_ctl.cli.demo.stage import DEMO_MANAGER, Cluster, Stage
from gitops_ctl.cli.kinds import GIT_SOURCE, SYNC
from gitops_ctl.cli.status import show_status
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import is_true
from gitops_ctl.core.errors import TerminalError
from gitops_ctl.core.jsonvalue import EMPTY, JsonObject, object_at, objects_at, text_at
from gitops_ctl.local.workshop import run_kubectl

Claim = Callable[[], Awaitable[bool]]
_DEADLINE_S: Final = 180.0
_FIRST_POLL_S: Final = 0.02
_LAST_POLL_S: Final = 0.5


def require(holds: object, otherwise: str) -> None:
    """End the demo unless something holds.

    Raises:
        TerminalError: it does not (LOCAL_SYSTEM).
    """
    if not holds:
        raise TerminalError(otherwise, code=ErrorCode.LOCAL_SYSTEM)


async def comes_true(holds: Claim, *, clock: Clock) -> bool:
    """Whether it does before the deadline; the longer it takes, the more seldom it is asked."""
    start_s = clock.boot_s()
    while not await holds():
        waited_s = clock.boot_s() - start_s
        if waited_s > _DEADLINE_S:
            return False
        await clock.sleep(min(_LAST_POLL_S, _FIRST_POLL_S + waited_s / 20))
    return True


class World:
    """What the steps act on and look at."""

    kinds: ClassVar[str] = "gsrc,gsync"
    """What kubectl is to show to somebody who looks around."""
    collections: ClassVar[tuple[str, ...]] = ()
    """Paths of the objects that say why something did not come, beside source and Sync."""

    def __init__(self, stage: Stage, cluster: Cluster, repository: Repository) -> None:
        self.cluster, self.repository = cluster, repository
        self.say, self.client, self.workshop = stage.say, cluster.client, repository.workshop
        team = repository.team
        self._source, self._sync = (kind.path(team.namespace, team.name) for kind in (GIT_SOURCE, SYNC))

    # -- what people do ----------------------------------------------------------------------------------------------

    def show(self, text: str) -> None:
        """Write lines below the title of the step."""
        for line in text.splitlines():
            self.say(f"   {line}".rstrip())

    def kubectl(self, *arguments: str, on: Cluster | None = None) -> None:
        """Run kubectl, and show command and output; `on` is another cluster than the product's."""
        cluster = on or self.cluster
        self.show(f"$ kubectl {shlex.join(arguments)}")
        self.show(run_kubectl(Path(cluster.state.kubectl), *arguments, kubeconfig=cluster.kubeconfig))

    def product(self, *arguments: str, code: int = 0, with_cluster: bool = True) -> None:
        """Run `gitops-ctl` in the checkout, and show command and output; it has to end with `code`."""
        self.show(f"$ gitops-ctl {shlex.join(arguments)}")
        cluster = ("--kubeconfig", str(self.cluster.kubeconfig)) if with_cluster else ()
        ended, text = self.workshop.product(*arguments, *cluster)
        self.show(text)
        require(ended == code, f"it ended with {ended}, not {code}")

    async def status(self, *, everywhere: bool = False) -> None:
        """Show the status of the team's namespace, or of the whole cluster."""
        namespace = "" if everywhere else self.repository.team.namespace
        self.show(f"$ gitops-ctl status -n {namespace}" if namespace else "$ gitops-ctl status")
        await show_status(self.client, namespace=namespace)

    async def commit(self, message: str, *, author: str) -> str:
        """Sign and push what is changed in the checkout; gives the commit."""
        self.show("$ git commit -S && git push")
        commit = self.workshop.commit(message, author=author)
        await self.push()
        return commit

    async def push(self) -> None:
        """Show and push the last commit; the source is asked to fetch, as by a webhook, so that nobody waits for its interval."""
        self.show("$ git log -1 --format='%h %an: %s'")
        self.show(self.workshop.git("log", "-1", "--format=%h %an: %s"))
        self.workshop.push()
        request: JsonObject = {"metadata": {"annotations": {ANNOTATION_REQUESTED_AT: self.head()}}}
        await self.client.patch_merge(self._source, request, manager=DEMO_MANAGER)

    # -- what is looked at -------------------------------------------------------------------------------------------

    def head(self) -> str:
        """The commit that the checkout is at."""
        return self.workshop.git("rev-parse", "HEAD").strip()

    async def source(self) -> JsonObject:
        return await self.client.find(self._source) or EMPTY

    async def sync(self) -> JsonObject:
        return await self.client.find(self._sync) or EMPTY

    async def until(self, claim: str, holds: Claim) -> float:
        """Wait until the claim holds, and say it; gives the seconds that it took.

        Raises:
            TerminalError: it did not come in time; the message names what the objects say instead.
        """
        clock = self.client.clock
        start_s = clock.boot_s()
        if not await comes_true(holds, clock=clock):
            said = "; ".join(map(_said_by, await self.witnesses()))
            raise TerminalError(f"{claim}: not within {_DEADLINE_S:g} s; {said}", code=ErrorCode.LOCAL_SYSTEM)
        self.show(claim)
        return clock.boot_s() - start_s

    async def until_applied(self, claim: str = "the repository is accepted and applied") -> None:
        """Wait until source and Sync are Ready at the commit of the checkout."""
        commit = self.head()

        async def is_applied() -> bool:
            source, sync = object_at(await self.source(), "status"), object_at(await self.sync(), "status")
            accepted = text_at(source, "accepted", "revision") == commit and is_true(source, "Ready")
            return accepted and text_at(sync, "lastAppliedRevision") == commit and is_true(sync, "Ready")

        await self.until(claim, is_applied)

    async def witnesses(self) -> list[JsonObject]:
        """The objects that say why something did not come."""
        others = [one for path in self.collections for one in (await self.client.list_all(path)).items]
        return [await self.source(), await self.sync(), *others]


def _said_by(tree: JsonObject) -> str:
    conditions = objects_at(tree, "status", "conditions")
    told = (f"{text_at(one, 'reason')} {text_at(one, 'message')}".strip() for one in conditions)
    said = ", ".join(filter(None, (text_at(tree, "status", "phase"), *dict.fromkeys(told))))
    return f"{text_at(tree, 'kind')}/{text_at(tree, 'metadata', 'name')}: {said or 'nothing yet'}"
