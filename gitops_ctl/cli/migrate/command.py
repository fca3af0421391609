"""`gitops-ctl migrate`: write Syncs for the Flux and Argo CD objects of a checkout."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import groupby
from pathlib import Path

import click

from gitops_ctl.api import patterns
from gitops_ctl.cli.checkout_options import checkout_option
from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, echo, output_option, write_result
from gitops_ctl.cli.render.checkout import open_checkout_renderer, open_user_remotes
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.repository.checkout import find_repository
from gitops_ctl.sync.migrate.checkout import join_path
from gitops_ctl.sync.migrate.files import FileAction, write_files
from gitops_ctl.sync.migrate.model import ClusterMigration, MigrateOptions, MigrationFinding
from gitops_ctl.sync.migrate.run import Migration, RenderTools, plan_migration
from gitops_ctl.sync.migrate.steps import list_steps
from gitops_ctl.sync.render.remotes import RemoteStore
from gitops_ctl.trust.checkout import find_checkout_root

_DEFAULTS = MigrateOptions()


@click.command()
@click.argument("paths", nargs=-1)
@checkout_option
@click.option("--into", default=_DEFAULTS.output, show_default=True, help="Directory for the Syncs of all clusters.")
@click.option("-n", "--namespace", default=_DEFAULTS.namespace, show_default=True, help="Namespace of the Syncs.")
@click.option("--source", default=_DEFAULTS.source, show_default=True, help="Name of the GitSource.")
@click.option(
    "--service-account", default=_DEFAULTS.service_account, show_default=True, help="ServiceAccount of the Syncs."
)
@click.option("--url", "urls", multiple=True, help="A URL of this repository, besides those of its Git remotes.")
@click.option("--kube-version", default="", help="Kubernetes version that charts see.")
@click.option("--api-version", "api_versions", multiple=True, help="An additional API version that charts see.")
@click.option("--plain-plugin", "plugins", multiple=True, help="An Argo CD plugin that only runs Kustomize or Helm.")
@click.option(
    "--variable", "variables", multiple=True, help="NAME=VALUE of a Flux variable that is not in Git. It is committed."
)
@click.option("--offline", is_flag=True, help="Contact no chart repository, registry or other Git repository.")
@click.option("--dry-run", is_flag=True, help="Write no file.")
@click.option("--force", is_flag=True, help="Also replace edited Syncs, and extend ignore files that you wrote.")
@output_option
def migrate(  # noqa: PLR0913 - one parameter per option
    *,
    paths: tuple[str, ...],
    directory: Path,
    into: str,
    namespace: str,
    source: str,
    service_account: str,
    urls: tuple[str, ...],
    kube_version: str,
    api_versions: tuple[str, ...],
    plugins: tuple[str, ...],
    variables: tuple[str, ...],
    offline: bool,
    dry_run: bool,
    force: bool,
    output: OutputFormat,
) -> int:
    """Write Syncs for the Flux and Argo CD objects of a checkout.

    Each of PATHS is one cluster: the directory that Flux reads, or a file or directory of Argo CD Applications. By
    default they are detected. The command contacts no cluster.

    Exit code: 1 if a file that you wrote or edited needs a change, otherwise 0.
    """
    root = find_checkout_root(directory)
    names = _require_name(namespace), _require_name(source), _require_name(service_account)
    remotes, branch = describe_repository(root)
    output_directory = _resolve_output(root, into)
    options = MigrateOptions(output_directory, *names, (*urls, *remotes), branch, kube_version, api_versions, plugins)
    options = replace(options, variables=parse_variables(variables))
    tools = build_tools(root, replace(open_user_remotes(), is_offline=offline))
    entries = [_resolve_entry(root, path) for path in paths]
    migration = plan_migration(root, paths=entries, options=options, tools=tools, force=force)
    if not dry_run:
        write_files(root, migration.files)
    write_result(_build_result(migration, options, dry_run=dry_run), form=output)
    if output.is_table:
        echo(*_format_details(migration, options, dry_run=dry_run))
    return int(any(change.action is FileAction.KEPT for change in migration.files))


def build_tools(root: Path, remotes: RemoteStore) -> RenderTools:
    """Return the functions with which a migration renders Syncs, in the checkout `root` or in a scratch directory."""
    renderer = open_checkout_renderer(root, remotes)
    return RenderTools(
        lambda place, sync: (renderer if place == root else open_checkout_renderer(place, remotes)).render(sync),
        renderer.find_missing_pins,
        remotes,
    )


def parse_variables(texts: Sequence[str]) -> dict[str, str]:
    """Return the values of `--variable` by name."""
    if not all(re.match(r"[A-Za-z_]\w*=", text) for text in texts):
        raise Refused("a --variable has no name", code=ErrorCode.USAGE, hint="write it as NAME=VALUE")
    return {name: value for name, _, value in (text.partition("=") for text in texts)}


def _require_name(name: str) -> str:
    if len(name) > 63 or not re.fullmatch(patterns.LABEL, name):
        hint = "use at most 63 lowercase letters, digits and hyphens"
        raise Refused(f"{name!r} is not a valid name", code=ErrorCode.USAGE, hint=hint)
    return name


def _resolve_entry(root: Path, path: str) -> str:
    relative = join_path("", path)
    if relative is None or not (root / relative).exists():
        hint = "give a path relative to the repository root"
        raise Refused(f"{path} is not in the checkout", code=ErrorCode.USAGE, subject=str(root), hint=hint)
    return relative


def _resolve_output(root: Path, path: str) -> str:
    relative = join_path("", path) or ""
    is_visible = not any(name.startswith(".") for name in relative.split("/")) and not path.startswith("/")
    if not relative or not is_visible or not (root / relative).resolve().is_relative_to(root.resolve()):
        hint = "name a directory of its own inside the repository that does not begin with a dot"
        raise Refused(f"the Syncs cannot be written into {path!r}", code=ErrorCode.USAGE, hint=hint)
    return relative


def describe_repository(root: Path) -> tuple[list[str], str]:
    """Return the URLs of the Git remotes that are not local paths, and the current branch, or "" if there is none."""
    repository = find_repository(root)
    if repository is None:
        return [], ""
    urls = [remote.url for remote in repository.remotes if remote.url and ":" in remote.url.removeprefix("file:")]
    return urls, "" if repository.head_is_unborn or repository.head_is_detached else repository.head.shorthand


def _build_result(migration: Migration, options: MigrateOptions, *, dry_run: bool) -> CommandResult:
    data: JsonObject = {
        "dryRun": dry_run,
        "clusters": [_cluster_to_json(cluster, options) for cluster in migration.clusters],
        "findings": [_finding_to_json(item) for item in migration.findings],
        "files": [
            {"path": change.path, "action": change.action.value, "content": change.content}
            for change in migration.files
        ],
    }
    rows = tuple((change.action.value, change.path) for change in migration.files)
    return CommandResult("Migration", data, Table(("ACTION", "FILE"), rows), tuple(path for _, path in rows))


def _cluster_to_json(cluster: ClusterMigration, options: MigrateOptions) -> JsonObject:
    return {
        "name": cluster.name,
        "directory": cluster.directory,
        "syncs": [
            {
                "name": item.name,
                "replaces": str(item.origin),
                "file": item.file,
                "line": item.line,
                "blocked": item.is_blocked,
            }
            for item in cluster.drafts
        ],
        "findings": [_finding_to_json(item) for item in cluster.findings],
        "steps": list(list_steps(cluster, options)),
    }


def _finding_to_json(item: MigrationFinding) -> JsonObject:
    return {
        "severity": item.severity.value,
        "message": item.message,
        "file": item.file,
        "line": item.line,
        "object": item.object,
    }


def _format_details(migration: Migration, options: MigrateOptions, *, dry_run: bool) -> Iterator[str]:
    if any(change.action is FileAction.KEPT for change in migration.files):
        yield from (
            "",
            "kept: you wrote or edited the file; `--dry-run -o json` shows its new content, --force writes it",
        )
    yield from _format_findings(migration.findings)
    for cluster in migration.clusters:
        blocked = sum(draft.is_blocked for draft in cluster.drafts)
        yield from ("", f"Cluster {cluster.name}: {len(cluster.drafts) - blocked} Syncs complete, {blocked} pending")
        yield from _format_findings(cluster.findings)
        yield from ("", f"Switch {cluster.name} in this order:")
        yield from (f"  {number}. {step}" for number, step in enumerate(list_steps(cluster, options), start=1))
    if dry_run:
        yield from ("", "dry run: no file was written")


def _format_findings(findings: Sequence[MigrationFinding]) -> Iterator[str]:
    for (severity, message), items in groupby(findings, key=lambda item: (item.severity, item.message)):
        yield from ("", f"{severity}: {message}")
        yield from (f"  {item.file}:{item.line}  {item.object}".rstrip() for item in items)
