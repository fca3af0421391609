"""What the `device` commands share: their options, their cluster connection, and the commit of their edits."""

import functools
from collections.abc import Awaitable, Callable, Collection, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path

from gitops_ctl.cli.commit.command import commit_options
from gitops_ctl.cli.commit.flow import CommitRequest, commit_change
from gitops_ctl.cli.connection import require_namespace, run_with_client
from gitops_ctl.cli.nac.options import report_problems
from gitops_ctl.cli.output import echo
from gitops_ctl.cli.session import ClusterSession, open_cluster_session
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import NotFound
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.trust.checkout import Checkout, open_checkout
from gitops_ctl.workflows.changes.device_files import DeclaredDevice, DeviceFiles
from gitops_ctl.workflows.changes.draft import require_plain_head
from gitops_ctl.workflows.changes.hosted_apps import fetch_hosted_pods, require_no_apps
from gitops_ctl.workflows.changes.live_devices import LiveDevice, fetch_live_devices


class DeviceEdit(DeviceFiles):
    """The pending file edits of one `gitops-ctl device` command, with its connection to the cluster.

    No file changes until `commit` is called.
    """

    def __init__(self, checkout: Checkout, request: CommitRequest, cluster: ClusterSession) -> None:
        self.request = request
        self.cluster = cluster
        self.parent = require_plain_head(checkout)
        super().__init__(checkout, request.target.namespace)
        report_problems(self.list_errors(), checkout.path)

    def require_device(self, given: str) -> DeclaredDevice:
        """Return the device with this name; raises NotFound if the repository has nothing of it."""
        if (device := self.find_device(given)) is None:
            raise NotFound(f"the repository has no device {given}", hint="`gitops-ctl status` lists the devices")
        return device

    def fetch_live(self, devices: Sequence[DeclaredDevice]) -> list[LiveDevice]:
        """Read each device's objects from the cluster. Raises Refused if the namespace of a device is not known."""

        async def fetch(client: KubeClient) -> list[LiveDevice]:
            for device in devices:
                require_namespace(device.key.namespace, subject=device.name)
            return await fetch_live_devices(client, devices)

        return self.cluster.run(fetch)

    def require_no_apps(self, device: DeclaredDevice, live: LiveDevice, *, may_be_dead: bool) -> None:
        """Refuse if the switch runs Pods. With `may_be_dead`, only warn if it does not answer."""
        hosted = self.cluster.run(lambda client: fetch_hosted_pods(client, live.device))
        file = device.inventory.file.as_posix() if device.inventory else ""
        echo(*require_no_apps(hosted, file, may_be_dead=may_be_dead))

    def print_mentions(self, name: str, own: Collection[str]) -> None:
        """Print which files still contain the device name `name` after the edits, except `own` and resolved files."""
        if files := self.list_mentions(name, own):
            echo(f"The text {name} stays in {format_list(files)}, for example in the description of a port.")

    def commit(self, message: str, *, enforced: Collection[str] | None = None) -> str:
        """Show the edits, ask, and sign a commit of them. Return the commit, or "" if nothing changes.

        `message` is used unless the user gave one. `enforced` names the devices to write to from now on.
        """
        echo("")
        request = replace(self.request, message=self.request.message.strip() or message)
        return commit_change(self.checkout, request, edits=self.edits, enforced=enforced, tree=self.tree)

    @contextmanager
    def undo_unless_signed(self, undo: Callable[[KubeClient], Awaitable[None]]) -> Iterator[None]:
        """Run `undo` on the cluster if the block raises and has moved neither HEAD nor a branch, so made no commit.

        A failed push is no reason to undo. `undo` gets a new connection, because the old one may have broken while the
        user was asked to confirm.
        """

        def list_tips() -> str:
            return run_git("rev-parse", "HEAD", "--branches", directory=self.checkout.path)

        before = list_tips()
        try:
            yield
        except BaseException:
            if list_tips() == before:
                run_with_client(self.request.target, undo)
            raise


def device_command(function: Callable[..., None]) -> Callable[..., None]:
    """Add the options of `commit` to a command, which receives a `DeviceEdit` as its first argument."""

    @commit_options
    @functools.wraps(function)
    def run(*, directory: Path, request: CommitRequest, **others: object) -> None:
        with open_checkout(directory) as checkout, open_cluster_session(request.target) as cluster:
            function(DeviceEdit(checkout, request, cluster), **others)

    return run
