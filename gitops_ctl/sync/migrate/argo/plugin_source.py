"""Convert a source that needs a plugin into `render.plugin`, and report what that plugin would lack in a Sync.

A plugin is any program, so its needs are recognized from the words of its commands and files. `migrate` never runs a
definition that it finds in Git. It tries a plugin only if the user has installed it.
"""

import posixpath
import re
from collections.abc import Iterator, Mapping
from contextlib import suppress
from pathlib import PurePosixPath
from typing import Final

from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, get_list, get_str
from gitops_ctl.sync.migrate.checkout import Location, join_path
from gitops_ctl.sync.migrate.context import ClusterContext
from gitops_ctl.sync.migrate.model import PLUGIN_DIRECTORY, FindingSeverity, SyncDraft, drop_empty
from gitops_ctl.sync.migrate.source_object import SourceObject
from gitops_ctl.sync.render.plugins import UNSET_VARIABLE, find_plugin, list_commands

_PARENT_PATH: Final = re.compile(r"(?<![\w.-])\.\.(?:/[\w.@-]+)+")
_SECRET_PROGRAM: Final = re.compile(r"\b(?:avp|vault|k?sops|vals|helm secrets|kubectl (?:-\S+ \S+ )*get)\b")
_SECRET_REFERENCE: Final = re.compile(r"<path:[^#>\s]+#|\bref\+\w+://|\bviaduct\.ai/v1|\bavp\.kubernetes\.io/")
_DOWNLOAD: Final = re.compile(
    r"\b(?:curl|wget|git (?:clone|fetch)|helm (?:repo|pull)|(?:npm|yarn|pip3?|jb) (?:install|ci)|cdk8s import)\b"
)
_DEPENDENCY_FILE: Final = re.compile(
    r"flake\.nix|Kasanefile|helmfile.*|jsonnetfile\.json|chartfile\.yaml|(?:Chart|requirements|kustomization)\.ya?ml"
)
_REMOTE: Final = re.compile(
    r"""^[^#\n]*?(?:\b(?:url|repo|repository|remote|chart)["']?\s*[:=]|-)\s*["']?(?:(?:git::|git\+)?(?:https?|oci|ssh)://|github[:.])""",
    re.MULTILINE,
)
_VARIABLE: Final = re.compile(r"\$\{?([A-Z][A-Z0-9_]+)")
_PROVIDED: Final = re.compile(r"ARGOCD_(?:APP|ENV)_\w+|PARAM_\w+|KUBE_(?:API_)?VERSIONS?|HOME|PATH|PWD|TMPDIR|IFS")


def convert_plugin(
    context: ClusterContext, source: SourceObject, at: str, draft: SyncDraft, *, env: Mapping[str, str]
) -> None:
    """Set a draft's `render.plugin` from the Application's source at the field path `at`.

    Findings say to install the plugin, and name the secrets and downloads that it would lack. `env` has the plugin's
    expanded variables.
    """
    field = f"{at}.plugin"
    location = context.locate(draft)
    known = context.options.plugin_definitions
    name = source.take_text(f"{field}.name") or _discover(known, location)
    if not name:
        source.report(
            FindingSeverity.BLOCKED, field, "no single plugin in Git discovers this directory: set plugin.name"
        )
        return
    parameters = source.take(f"{field}.parameters")
    spec = known.get(name, {})
    with suppress(Refused):  # the preview reports why
        spec = find_plugin(name).spec
    commands = "\n".join(map(" ".join, list_commands(spec)))
    inputs, texts = _read_inputs(location, f"{commands} {env} {parameters}")
    options = {"name": name, "appName": source.id.name, "inputs": inputs, "env": dict(env), "parameters": parameters}
    draft.get_section("render")["plugin"] = drop_empty(options) | context.get_capabilities()
    file = f"{context.options.output}/{PLUGIN_DIRECTORY}/{name}.yaml"
    text = (
        f"install plugin {name} for the manager, with its programs: "
        f"{f'review and use {file}' if name in known else 'Git has no single definition, so copy it from Argo CD'}; "
        "it can read only spec.path and render.plugin.inputs"
    )
    source.report(FindingSeverity.TODO, field, text)
    for need in _list_secret_needs(name, commands, texts):
        text = (
            f"the plugin {name} needs {need}, which a render does not get: commit the value, or use an encrypted Secret"
        )
        source.report(FindingSeverity.BLOCKED, field, text)
    remote = (file for file in texts if _DEPENDENCY_FILE.fullmatch(posixpath.basename(file)))
    if causes := [*_DOWNLOAD.findall(commands), *(file for file in remote if _REMOTE.search(texts[file]))]:
        text = (
            f"the plugin {name} seems to download at render time ({', '.join(causes)}), and a render has no network: "
            "its Sync fails until you commit what it downloads, or install that with the plugin"
        )
        source.report(FindingSeverity.TODO, field, text)


def _discover(definitions: Mapping[str, JsonObject], location: Location) -> str:
    """Return the name of the only plugin whose discovery pattern matches a file at `location`, or an empty string.

    The result is also empty if any plugin decides by running a command, because that one might match too.
    """
    files, directory = location
    paths = [
        PurePosixPath("/", file) for file in files.all_paths[1] if not directory or file.startswith(f"{directory}/")
    ]

    def may_match(spec: JsonObject) -> bool:
        pattern = get_str(spec, "discover", "fileName") or get_str(spec, "discover", "find", "glob")
        pattern = pattern.removeprefix("**/") if pattern.startswith("**/") else posixpath.join("/", directory, pattern)
        return bool(spec.get("discover")) and any(path.match(pattern or "*") for path in paths)

    unknown = any(get_list(spec, "discover", "find", "command") for spec in definitions.values())
    names = [name for name, spec in definitions.items() if may_match(spec)]
    return names[0] if len(names) == 1 and not unknown else ""


def _read_inputs(location: Location, settings: str) -> tuple[list[str], dict[str, str]]:
    """Return the outside paths that a plugin's directory refers to with `../`, and the text of each file by path.

    References are followed from `settings` and from the files, transitively. The texts cover the directory and those
    paths, except Markdown files.
    """
    files, directory = location
    roots = [directory]
    texts = dict[str, str]()

    def follow(text: str, home: str) -> None:
        for path in filter(None, (join_path(home, found) for found in _PARENT_PATH.findall(text))):
            if (files.has_file(path) or files.has_directory(path)) and not any(_is_in(path, root) for root in roots):
                roots.append(path)

    follow(settings, directory)
    for root in roots:  # `follow` appends to `roots` during the loop
        for file in files.all_paths[1]:
            if _is_in(file, root) and not file.endswith(".md"):
                follow(texts.setdefault(file, files.read(file).decode(errors="replace")), posixpath.dirname(file))
    return sorted(roots[1:]), texts


def _is_in(path: str, root: str) -> bool:
    return not root or f"{path}/".startswith(f"{root}/")


def _list_secret_needs(name: str, commands: str, texts: Mapping[str, str]) -> Iterator[str]:
    """Yield descriptions of the secrets and variables that a plugin appears to need, judging by its commands and files.

    A variable that Argo CD's plugin sidecar had, often from a Secret, would silently be empty.
    """
    if program := _SECRET_PROGRAM.search(commands or name):
        yield f"Secrets or keys for {program[0]}"
    elif file := next((file for file, text in texts.items() if _SECRET_REFERENCE.search(text)), ""):
        yield f"the secret values that {file} refers to"
    text = "\n".join((commands, *(texts.values() if "envsubst" in f"{name} {commands}" else ())))
    own = set(re.findall(r"\b(\w+)(?:=| in )", commands))
    names = {item for item in _VARIABLE.findall(text) if not _PROVIDED.fullmatch(item)} - own
    if names := names.union(*map(UNSET_VARIABLE.findall, (commands, *texts.values()))):
        yield f"the variables {', '.join(sorted(names))}"
