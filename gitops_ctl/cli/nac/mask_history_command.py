"""`gitops-ctl nac mask-history`: rewrites the configuration history without the values of Secrets."""

import os
import sys
import tempfile
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import TextIO

import click

from gitops_ctl.api.names import WORKER_KEY_SECRET
from gitops_ctl.api.object_names import build_object_name
from gitops_ctl.cli.checkout_options import checkout_option
from gitops_ctl.cli.connection import ClusterTarget, cluster_options, connect, run_async
from gitops_ctl.cli.nac.history_source import location_option, require_locations
from gitops_ctl.cli.output import confirm, echo
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import NotFound, Refused
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.devices.config.explain.device_spec import read_device_specs
from gitops_ctl.devices.config.history.branches import format_ref
from gitops_ctl.devices.config.history.location import open_location
from gitops_ctl.devices.config.history.model import DAMAGE_MESSAGE, REPAIR_HINT, HistoryDamaged
from gitops_ctl.devices.config.history.repair import LOST_DIRECTORY
from gitops_ctl.devices.config.history.repository import HistoryRepository
from gitops_ctl.devices.config.history.rewrite import plan_rewrite
from gitops_ctl.devices.config.secret_origins import SecretOrigins, SecretPlaces
from gitops_ctl.devices.config.worker.masking import KEY_FILE
from gitops_ctl.devices.worker.secret_reader import SecretReader
from gitops_ctl.documents.revision_cache import load_per_sync
from gitops_ctl.trust.checkout import open_checkout
from gitops_ctl.workflows.projects.secret_sources import fetch_origins, select_places


@dataclass(frozen=True, slots=True, repr=False)
class _BranchRewrite:
    """A planned rewrite of one device's history branch: `contents` has the masked content by entry id.

    `remote` is the URL to push to. It is empty for a worker's own repository, which is edited in place. A branch
    that `is_damaged` is left as it is.
    """

    repository: HistoryRepository
    remote: str
    device: NamespacedName
    tip: str
    contents: dict[str, bytes]
    is_damaged: bool = False


@dataclass(frozen=True, slots=True, repr=False)
class _SecretSources:
    """The cluster, the checkout and the further values that say what to mask. `gaps` collects what stays unknown."""

    target: ClusterTarget
    directory: Path
    values: Sequence[str]
    gaps: list[str] = field(default_factory=list)


@click.command("mask-history")
@click.argument("device", required=False, default="")
@location_option
@checkout_option
@cluster_options
@click.option(
    "--values",
    "values_file",
    type=click.File(encoding="utf-8-sig"),
    help="More values to mask, one per line; - is stdin.",
)
@click.option("--dry-run", is_flag=True, help="List the entries that have a secret, and change nothing.")
@click.option("--yes", is_flag=True, help="Do not ask.")
def command(  # noqa: PLR0913 - one parameter per option
    *,
    device: str,
    values_file: TextIO | None,
    dry_run: bool,
    yes: bool,
    location: str,
    directory: Path,
    target: ClusterTarget,
) -> int:
    """Rewrite the configuration history of a device, or of all, without the values of Secrets.

    It masks the values that the Secrets have now, and whatever stood at a place that the data fills from a Secret or
    did in an applied commit. Entries keep their time and cause, and get new ids. A history on a Git server is
    replaced by a forced push, with your Git credentials. No device is contacted.

    Exit code: 1 if a value may be left, as in a damaged history or with an unreadable Secret. The rest is masked.
    """
    values = [line.strip() for line in values_file or ()]
    wanted = NamespacedName(target.namespace or "*", build_object_name(device) if device else "")
    sources = _SecretSources(target, directory, values)
    with tempfile.TemporaryDirectory(prefix="gitops-ctl-history-") as scratch:
        rewrites = []
        for place in require_locations(location, directory, target.kubeconfig):
            repository, remote = _open_for_rewrite(place, wanted, Path(scratch))
            if not remote and (lost := repository.path / LOST_DIRECTORY).exists():
                sources.gaps.append(f"the files that a repair left in {lost} are not masked; delete them")
            rewrites += _plan_rewrites(repository, remote, wanted, sources)
        if not rewrites:
            raise NotFound(
                f"the history has no device {device}".strip(), hint="check the name, --namespace and --history"
            )

        damaged = [str(rewrite.device) for rewrite in rewrites if rewrite.is_damaged]
        due = [rewrite for rewrite in rewrites if rewrite.contents]
        echo(*(f"{item.device}: a secret is in {', '.join(entry[:12] for entry in item.contents)}" for item in due))
        if not (due or damaged or sources.gaps):
            echo(f"No entry has the value of a Secret. Devices checked: {len(rewrites)}.")
        if not dry_run:
            _rewrite(due, yes=yes)
            # Also without a rewrite, to finish one that was interrupted.
            for repository in {rewrite.repository for rewrite in rewrites if not rewrite.remote}:
                repository.purge_replaced()

    echo(*(f"error: a secret may be left: {gap}" for gap in dict.fromkeys(sources.gaps)), err=True)
    if damaged:
        message = f"the history of {format_list(damaged)} was left out: {DAMAGE_MESSAGE}"
        raise HistoryDamaged(message, hint=f"{REPAIR_HINT}; then run this command again")
    return 1 if sources.gaps else 0


def _open_for_rewrite(location: str, wanted: NamespacedName, scratch: Path) -> tuple[HistoryRepository, str]:
    """Open a history for rewriting, and return it with the URL to push it to.

    A worker's own repository is edited in place, and has no URL. Any other is fetched into `scratch`.
    """
    if (repository := HistoryRepository(Path(location))).is_of_worker:
        if (owner := repository.path.stat().st_uid) != os.geteuid():
            message = "the history belongs to another user, who could not write to it afterwards"
            hint = f"run the command as that user, with `sudo -u '#{owner}'`"
            raise Refused(message, code=ErrorCode.USAGE, subject=location, hint=hint)
        return repository, ""
    if os.path.isdir(Path(location, ".git")):
        hint = "give the URL that the worker pushes to, and clone it again afterwards"
        raise Refused("this is a clone of the history", code=ErrorCode.USAGE, subject=location, hint=hint)
    remote = Path(location).resolve().as_uri() if os.path.isdir(location) else location
    return open_location(remote, wanted if wanted.name else NamespacedName("*", ""), scratch, run_git), remote


def _plan_rewrites(
    repository: HistoryRepository,
    remote: str,
    wanted: NamespacedName,
    sources: _SecretSources,
) -> list[_BranchRewrite]:
    devices = [
        device
        for device in repository.list_devices()
        if wanted.namespace in ("*", device.namespace) and wanted.name in ("", device.name)
    ]
    places = _load_applied_places(repository, devices, sources)
    rewrites = []
    for namespace in sorted({device.namespace for device in devices}):
        key, origins = run_async(_fetch_secrets(sources, namespace, wanted.name))
        for device in devices:
            if device.namespace != namespace:
                continue
            known = origins.get(device.name, SecretOrigins()).extend(sources.values, places[device])
            tip = repository.find_tip(device)
            try:
                contents = plan_rewrite(repository, device, known, key=key)
            except HistoryDamaged:
                rewrites.append(_BranchRewrite(repository, remote, device, tip, {}, is_damaged=True))
            else:
                rewrites.append(_BranchRewrite(repository, remote, device, tip, contents))
    return rewrites


async def _fetch_secrets(
    sources: _SecretSources, namespace: str, device: str
) -> tuple[bytes, dict[str, SecretOrigins]]:
    """Return the key with which the worker fingerprints secrets, and by device the values that come from Secrets.

    With that key, the rewritten history entries get the same fingerprints as later ones. An empty `device` means all.
    Raises NotFound if the cluster lacks the key.
    """
    async with connect(sources.target) as client:
        origins, unread = await fetch_origins(client, namespace, device)
        secret = await SecretReader(client, namespace=namespace).read(WORKER_KEY_SECRET)
    sources.gaps.extend(f"{name} cannot be read, so its value is masked only at its place" for name in unread)
    if secret is None or not secret.data.get(KEY_FILE):
        message = f"Secret {namespace}/{WORKER_KEY_SECRET} does not have the key of the fingerprints"
        raise NotFound(message, hint="use the cluster whose worker writes this history, or choose one with --namespace")
    return secret.data[KEY_FILE], origins


def _load_applied_places(
    repository: HistoryRepository, devices: Sequence[NamespacedName], sources: _SecretSources
) -> dict[NamespacedName, list[SecretPlaces]]:
    """Return, by device, which configuration keys were filled from Secrets in the commits that its history names.

    The current data may no longer have those keys. A commit that the checkout lacks is a gap.
    """
    applied: dict[str, set[NamespacedName]] = {}
    for device, entries, _ in repository.walk_branches(devices, since=None, limit=sys.maxsize):
        for commit in filter(None, (entry.origin.commit for entry in entries)):
            applied.setdefault(commit, set()).add(device)
    places: dict[NamespacedName, list[SecretPlaces]] = {device: [] for device in devices}
    try:
        with open_checkout(sources.directory) as checkout:
            for commit in [commit for commit in applied if commit in checkout.repository]:
                specs = read_device_specs(
                    load_per_sync(checkout.store, tree=checkout.store.links(commit).tree, root="")
                )
                for device in applied.pop(commit):
                    places[device] += select_places(specs, device.name)
    except NotFound as error:
        echo(f"warning: {error.message}", err=True)
    if applied:
        problem = f"applied commits such as {min(applied)[:12]} are not here, so keys that only they filled are missed"
        sources.gaps.append(f"{problem}; run this in an up-to-date checkout of the data")
    return places


def _rewrite(rewrites: Sequence[_BranchRewrite], *, yes: bool) -> None:
    if not rewrites:
        return
    if not yes:
        confirm("Replace these entries, and give all later ones new ids?", hint="add --yes")
    for rewrite in rewrites:
        rewrite.repository.replace_contents(rewrite.device, rewrite.contents)
        if rewrite.remote:
            ref = format_ref(rewrite.device)
            hint = "allow forced pushes to history/*, and run the command again"
            lease = f"--force-with-lease={ref}:{rewrite.tip}"
            run_git("push", "--quiet", lease, "--", rewrite.remote, ref, directory=rewrite.repository.path, hint=hint)
        echo(f"Rewrote the history of {rewrite.device}.")
    echo("Change these secrets, because readers of the history have seen them.")
    if any(rewrite.remote for rewrite in rewrites):
        echo("Restart the network worker, so that it drops its copy, and let the Git server collect its garbage.")
