"""`gitops-ctl render`: print the objects of a Sync from a checkout, without a cluster."""

import re
from collections.abc import Iterator
from pathlib import Path
from typing import Final

import click
import yaml

from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.cli.checkout_options import checkout_option
from gitops_ctl.cli.output import echo
from gitops_ctl.cli.render.checkout import open_checkout_renderer
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import NotFound, Refused
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.redact import redact_object
from gitops_ctl.documents.files.worktree import find_repository_root
from gitops_ctl.documents.loader import Document, load
from gitops_ctl.sync.render.checkout import CheckoutRenderer
from gitops_ctl.sync.render.declared import SYNC_MARKER, DeclaredSync, list_declared_syncs, require_no_nulls
from gitops_ctl.sync.render.trees import FileTree, walk_documents


class _ObjectDumper(yaml.SafeDumper):
    """A YAML dumper for kubectl: multi-line strings become blocks, and strings such as `y` and `1e3` are quoted.

    kubectl would read those as other types.
    """

    def represent_text(self, text: str) -> yaml.ScalarNode:
        style = "|" if "\n" in text else '"' if _AMBIGUOUS.fullmatch(text) else None
        return self.represent_scalar("tag:yaml.org,2002:str", text, style)


_AMBIGUOUS: Final = re.compile(r"[yYnN]|[-+.]?[0-9][-+._0-9a-fA-FoOxX]*")
_ObjectDumper.add_representer(str, _ObjectDumper.represent_text)


@click.command()
@click.argument("name", metavar="[SYNC]", required=False, default="")
@checkout_option
@click.option("--revision", default="", help="Commit to render. Default: the work tree.")
@click.option("--pin", is_flag=True, help="Look up and print the digests and commits that the Sync lacks.")
@click.option("--show-secrets", is_flag=True, help="Print the values of Secrets.")
def render(*, name: str, directory: Path, revision: str, pin: bool, show_secrets: bool) -> int:
    """Print the objects that a Sync with `spec.render` applies.

    SYNC is the name of a Sync in the checkout, its file, or FILE:NAME. It may be omitted if only one
    renders. Remote inputs are fetched once, with logins from ~/.netrc.

    Exit code: 1 if the render fails or holds an object, otherwise 0.
    """
    renderer = open_checkout_renderer(find_repository_root(directory))
    with renderer.open_tree(revision) as tree:
        sync = _select_sync(list(_find_rendering_syncs(tree)), name.removeprefix("gsync/").removeprefix("sync/"))
    if pin:
        return _print_pins(renderer, sync, revision=revision)
    documents = renderer.render(sync, commit=revision)
    objects = [item for item in documents.documents if item.id not in documents.held]
    shown = [_get_shown(item, show_secrets=show_secrets) for item in objects]
    echo(*yaml.dump_all(shown, Dumper=_ObjectDumper, sort_keys=False).splitlines())
    for problem in documents.problems:
        echo(f"{problem.object or problem.file}: {problem.code.label}: {problem.message}; {problem.advice}", err=True)
    return 1 if documents.problems else 0


def _get_shown(document: Document, *, show_secrets: bool) -> JsonObject:
    is_hidden = document.id.kind == "Secret" and not show_secrets
    return redact_object(document.tree_with_nulls) if is_hidden else document.tree_with_nulls


def _find_rendering_syncs(tree: FileTree) -> Iterator[DeclaredSync]:
    for entry in walk_documents(tree):
        if SYNC_MARKER in (data := tree.read(entry)):
            declared = list_declared_syncs(load(data, file=entry.path).documents)
            yield from (item for item in declared if item.sync.spec.render is not None)


def _select_sync(syncs: list[DeclaredSync], name: str) -> Sync:
    by_place = {f"{item.document.file}:{item.sync.metadata.name}": item for item in syncs}
    matches = {
        place: item
        for place, item in by_place.items()
        if name in ("", place, item.document.file, item.sync.metadata.name)
    }
    if len(matches) > 1:
        message = f"several Syncs match: {', '.join(sorted(matches))}"
        raise Refused(message, code=ErrorCode.USAGE, hint="pass one of these")
    if not matches:
        names = ", ".join(sorted({item.sync.metadata.name for item in syncs}))
        hint = f"available: {names}" if names else "add spec.render to a Sync, or run `gitops-ctl check` for its errors"
        raise NotFound(f"the checkout declares no valid Sync {f'{name} ' if name else ''}with spec.render", hint=hint)
    (chosen,) = matches.values()
    require_no_nulls(chosen.document)
    return chosen.sync


def _print_pins(renderer: CheckoutRenderer, sync: Sync, *, revision: str) -> int:
    settings = sync.spec.render
    assert settings is not None
    helm = settings.helm
    pins = dict[str, object]()
    if settings.remote is not None and (remote := renderer.pin_directory(settings.remote)) != settings.remote:
        pins["remote"] = remote.to_dict(minimal=True)
        spec = sync.spec.model_copy(update={"render": settings.model_copy(update={"remote": remote})})
        sync = sync.model_copy(update={"spec": spec})
    charts, remotes = renderer.find_missing_pins(sync, commit=revision)
    if helm is not None and helm.chart is not None and helm.chart.digest is None:
        pins["helm"] = {"chart": charts.pop(0).to_dict()}
    pins |= {
        key: [item.to_dict() for item in items] for key, items in (("charts", charts), ("remotes", remotes)) if items
    }
    if pins:
        echo(*yaml.safe_dump({"spec": {"render": pins}}, sort_keys=False).splitlines())
    else:
        echo("every remote input is pinned", err=True)
    return 0
