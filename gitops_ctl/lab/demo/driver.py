"""Actions shared by all demo steps: run and show a user's commands, and wait for their results."""

import shlex
from collections.abc import Awaitable, Callable
from functools import partial
from pathlib import Path
from typing import ClassVar, Final

from gitops_ctl.api.names import ANNOTATION_REQUESTED_AT
from gitops_ctl.cli.commands.status import show_status
from gitops_ctl.cli.kinds import GIT_SOURCE, SYNC
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import is_true
from gitops_ctl.core.errors import TerminalError
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_objects, get_str
from gitops_ctl.lab.demo.environment import DEMO_MANAGER, DemoCluster, DemoEnvironment
from gitops_ctl.lab.demo.repository import DemoRepository
from gitops_ctl.lab.demo.verdicts import wait_for_verdicts
from gitops_ctl.lab.git.checkout import run_kubectl

Predicate = Callable[[], Awaitable[bool]]
_DEADLINE_S: Final = 180.0
_FIRST_POLL_S: Final = 0.02
_LAST_POLL_S: Final = 0.5


def require(condition: object, message: str) -> None:
    """Fail the demo with `message` unless `condition` is true.

    Raises:
        TerminalError: LOCAL_SYSTEM.
    """
    if not condition:
        raise TerminalError(message, code=ErrorCode.LOCAL_SYSTEM)


async def poll_until(condition: Predicate, *, clock: Clock) -> bool:
    """Poll at increasing intervals until `condition` holds, and return True. Return False after three minutes."""
    start_s = clock.boot_s()
    while not await condition():
        waited_s = clock.boot_s() - start_s
        if waited_s > _DEADLINE_S:
            return False
        await clock.sleep(min(_LAST_POLL_S, _FIRST_POLL_S + waited_s / 20))
    return True


class DemoDriver:
    """What a demo's steps use to run and show a user's commands, commit to the repository, and wait for the cluster."""

    kinds: ClassVar[str] = "gsrc,gsync"
    """Kinds to suggest for `kubectl get` after `--keep`."""
    collections: ClassVar[tuple[str, ...]] = ()
    """API paths of further objects whose status helps to explain a timeout."""

    def __init__(self, env: DemoEnvironment, cluster: DemoCluster, repository: DemoRepository) -> None:
        self.home = env.home
        self.cluster = cluster
        self.repository = repository
        self.write_line = env.write_line
        self.client = cluster.client
        self.git = repository.git
        team = repository.team
        self._source, self._sync = (kind.path(team.namespace, team.name) for kind in (GIT_SOURCE, SYNC))

    # User actions.

    def show(self, text: str) -> None:
        """Print text indented, so that it appears below the title of the demo's current step."""
        for line in text.splitlines():
            self.write_line(f"   {line}".rstrip())

    def kubectl(self, *arguments: str, on: DemoCluster | None = None) -> None:
        """Run kubectl and show the command and its output. `on` selects another cluster."""
        cluster = on or self.cluster
        kubectl = partial(run_kubectl, Path(cluster.state.kubectl), kubeconfig=cluster.kubeconfig)
        if on is None and arguments[0] == "get":
            wait_for_verdicts(kubectl, self.client.clock)
        self.show(f"$ kubectl {shlex.join(arguments)}")
        self.show(kubectl(*arguments))

    def run_cli(self, *arguments: str, code: int = 0, with_cluster: bool = True, is_shown: bool = True) -> None:
        """Run `gitops-ctl` in the checkout, show the command and its output, and require exit code `code`.

        `with_cluster` adds `--kubeconfig` for the demo's cluster. Without `is_shown`, only a failure shows the output.
        """
        self.show(f"$ gitops-ctl {shlex.join(arguments)}")
        cluster = ("--kubeconfig", str(self.cluster.kubeconfig)) if with_cluster else ()
        exit_code, text = self.git.run_cli(*arguments, *cluster)
        if is_shown or exit_code != code:
            self.show(text)
        require(exit_code == code, f"the command exited with {exit_code}, expected {code}")

    async def status(self, *, everywhere: bool = False) -> None:
        """Show `gitops-ctl status` for the demo's namespace or, with `everywhere`, for the whole cluster."""
        namespace = "" if everywhere else self.repository.team.namespace
        self.show(f"$ gitops-ctl status -n {namespace}" if namespace else "$ gitops-ctl status")
        await show_status(self.client, namespace=namespace)

    def show_diff(self, file: str, *, context: int) -> None:
        """Show the uncommitted changes of a file with `context` lines around them."""
        self.show(f"$ git diff {file}")
        self.show(self.git.run("diff", f"--unified={context}", file).partition(f"+++ b/{file}\n")[2])

    async def show_rejection(self) -> None:
        """Show why the source rejected a commit."""
        rejected = get_object(await self.get_source(), "status", "rejected")
        self.show("\n".join(f"{field}: {get_str(rejected, field)}" for field in ("path", "rule", "hint")))

    async def commit(self, message: str, *, author: str) -> str:
        """Sign and push the changes in the checkout, and return the commit id."""
        self.show("$ git commit -S && git push")
        commit = self.git.commit(message, author=author)
        await self.push()
        return commit

    async def push(self, *, is_shown: bool = True) -> None:
        """Show and push the last commit, then trigger a fetch as a webhook would."""
        if is_shown:
            self.show("$ git log -1 --format='%h %an: %s'")
            self.show(self.git.run("log", "-1", "--format=%h %an: %s"))
        self.git.push()
        request: JsonObject = {"metadata": {"annotations": {ANNOTATION_REQUESTED_AT: self.head()}}}
        await self.client.patch_merge(self._source, request, manager=DEMO_MANAGER)

    # Checks.

    def head(self) -> str:
        """Return the commit id of HEAD."""
        return self.git.run("rev-parse", "HEAD").strip()

    async def get_source(self) -> JsonObject:
        return await self.client.find(self._source) or EMPTY

    async def get_sync(self) -> JsonObject:
        return await self.client.find(self._sync) or EMPTY

    async def wait_until(self, description: str, condition: Predicate) -> float:
        """Wait until the condition holds, print `description`, and return the seconds waited.

        Raises:
            TerminalError: on timeout. The message includes the status of the relevant objects.
        """
        clock = self.client.clock
        start_s = clock.boot_s()
        if not await poll_until(condition, clock=clock):
            summary = "; ".join(map(_describe_status, await self.list_relevant_objects()))
            raise TerminalError(
                f"timed out after {_DEADLINE_S:g} s waiting until {description}; {summary}", code=ErrorCode.LOCAL_SYSTEM
            )
        self.show(description)
        return clock.boot_s() - start_s

    async def wait_until_applied(self, description: str = "the repository is accepted and applied") -> None:
        """Wait until the GitSource and the Sync are Ready at HEAD."""
        commit = self.head()

        async def is_applied() -> bool:
            source = get_object(await self.get_source(), "status")
            sync = get_object(await self.get_sync(), "status")
            accepted = get_str(source, "accepted", "revision") == commit and is_true(source, "Ready")
            return accepted and get_str(sync, "lastAppliedRevision") == commit and is_true(sync, "Ready")

        await self.wait_until(description, is_applied)

    async def wait_until_rejected(self, commit: str, *, accepted: str) -> None:
        """Wait until the GitSource has rejected `commit`, and its accepted revision is still `accepted`."""

        async def is_rejected() -> bool:
            status = get_object(await self.get_source(), "status")
            return (
                get_str(status, "rejected", "commit") == commit and get_str(status, "accepted", "revision") == accepted
            )

        await self.wait_until(f"{commit[:12]} is rejected and {accepted[:12]} stays in force", is_rejected)

    async def list_relevant_objects(self) -> list[JsonObject]:
        """Return the objects whose status helps to explain a timeout."""
        others = [item for path in self.collections for item in (await self.client.list_all(path)).items]
        return [await self.get_source(), await self.get_sync(), *others]


def _describe_status(obj: JsonObject) -> str:
    conditions = get_objects(obj, "status", "conditions")
    parts = (f"{get_str(condition, 'reason')} {get_str(condition, 'message')}".strip() for condition in conditions)
    summary = ", ".join(filter(None, (get_str(obj, "status", "phase"), *dict.fromkeys(parts))))
    return f"{get_str(obj, 'kind')}/{get_str(obj, 'metadata', 'name')}: {summary or 'nothing yet'}"
