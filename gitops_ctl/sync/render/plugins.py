"""Find the render plugins that the operator installed, and run one as Argo CD would (ADR 53).

The repository only names a plugin. Its commands come from a ConfigManagementPlugin file in the operator's directory.
"""

import json
import os
import re
import stat
import tempfile
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from gitops_ctl.api.gitops.render import PluginOptions
from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.names import ENV_RENDER_PLUGINS
from gitops_ctl.core.canonical import digest
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, get_list, get_object, get_str
from gitops_ctl.core.redact import redact_object, redact_text
from gitops_ctl.core.sandbox.child import ChildOutput
from gitops_ctl.core.sandbox.commands import Commands, run_commands
from gitops_ctl.core.sandbox.confinement import can_isolate
from gitops_ctl.documents.parsing.yaml_parser import ParseLimits, parse_yaml
from gitops_ctl.sync.render.errors import build_render_error
from gitops_ctl.sync.render.programs import HELM, KUSTOMIZE, Programs
from gitops_ctl.sync.render.workspace import Mount, Workspace

PLUGIN_KIND: Final = "ConfigManagementPlugin"
UNSET_VARIABLE: Final = re.compile(r"ARGOCD_APP_(?:REVISION|PROJECT_NAME|SOURCE_(?:REPO_URL|TARGET_REVISION))\w*")
"""What Argo CD sets and a Sync does not. With the commit as an input, every signer could change the objects."""
_KUBE_VERSION: Final = "1.36.0"
_SYSTEM_PATH: Final = "/usr/local/bin:/usr/bin:/bin"
LIMITS_HINT: Final = (
    "a plugin has no network and no credentials, sees only spec.path and render.plugin.inputs, "
    "writes only there and in $TMPDIR, and its programs must be executable"
)


class PluginMissing(Refused):
    """No plugin of that name is installed."""


@dataclass(frozen=True, slots=True)
class Plugin:
    """An installed render plugin. `spec` is that of its ConfigManagementPlugin, and `directory` holds its `bin/`."""

    name: str
    spec: JsonObject
    directory: Path

    def compute_digest(self) -> str:
        """Return a value that changes with the definition and with the programs in `bin/`."""
        found = ((file.name, file.stat()) for file in sorted(self.directory.glob("bin/*")) if file.is_file())
        return digest([self.spec, [[name, status.st_size, str(status.st_mtime_ns)] for name, status in found]])


def get_plugin_name(name: str, spec: JsonObject) -> str:
    """Return the name under which Argo CD knows a plugin."""
    return f"{name}-{spec['version']}" if spec.get("version") else name


def list_commands(spec: JsonObject) -> list[list[str]]:
    """Return the `init` command, if there is one, and the `generate` command."""
    steps = (step for step in ("init", "generate") if get_list(spec, step, "command"))
    return [[str(word) for part in ("command", "args") for word in get_list(spec, step, part)] for step in steps]


def find_plugin(name: str) -> Plugin:
    """Read a plugin from the directory of `--render-plugins`. A file that is broken affects no other plugin.

    Raises:
        Refused: it is not installed (PluginMissing), or cannot be used.
    """
    directory = os.environ.get(ENV_RENDER_PLUGINS, "")
    files = dict(_read_definitions(Path(directory))) if directory else {}
    found = [file for file, (own, _) in files.items() if own == name]
    if not found:
        problem = f"is not a {PLUGIN_KIND} with a list in spec.generate.command"
        others = "".join(f"; {file} {f'defines {own}' if own else problem}" for file, (own, _) in files.items())
        hint = "the operator puts its file where `gitops-ctl --render-plugins DIRECTORY` or the chart's render.plugins points"
        raise PluginMissing(
            f"the render plugin {name} is not installed{others}", code=ErrorCode.RENDER_FAILED, hint=hint
        )
    if len(found) > 1:
        raise build_render_error(f"the plugin {name} is defined in {' and '.join(found)}", hint="remove one of them")
    spec = files[found[0]][1]
    if unset := UNSET_VARIABLE.search(str(list_commands(spec))):
        hint = "commit the value, and pass it in render.plugin.env"
        raise build_render_error(f"the plugin {name} uses {unset[0]}, which a Sync does not set", hint=hint)
    if not can_isolate():
        hint = "use Linux 6.12 or later on x86-64 or ARM64, with Landlock and seccomp; or commit the plugin's output"
        raise build_render_error(f"this machine cannot isolate the plugin {name}, so it is not run", hint=hint)
    return Plugin(name, spec, Path(directory).resolve())


def _read_definitions(directory: Path) -> Iterator[tuple[str, tuple[str, JsonObject]]]:
    """Yield the name of each plugin file with the plugin's name and spec, which are empty if the file is invalid."""
    for file in sorted((*directory.glob("*.yaml"), *directory.glob("*.yml"))):
        obj: JsonObject = {}
        with suppress(OSError):
            parsed = parse_yaml(file.read_bytes(), limits=ParseLimits(size=2**20), relaxed=True)
            obj = parsed.value if isinstance(parsed.value, Mapping) and not parsed.diagnostics else {}
        spec = get_object(obj, "spec")
        is_valid = obj.get("kind") == PLUGIN_KIND and get_list(spec, "generate", "command")
        yield file.name, (get_plugin_name(get_str(obj, "metadata", "name"), spec), spec) if is_valid else ("", {})


def build_environment(sync: Sync, options: PluginOptions, *, path: str) -> dict[str, str]:
    """Return the environment variables that Argo CD would set for a render plugin.

    Names that the Sync chooses always get a prefix, so it cannot set a variable such as LD_PRELOAD.
    """
    parameters = [item.to_dict() for item in options.parameters] or None
    variables = {
        "ARGOCD_APP_NAME": options.app_name or sync.metadata.name,
        "ARGOCD_APP_NAMESPACE": sync.spec.target_namespace or "",
        "ARGOCD_APP_SOURCE_PATH": path or ".",
        "ARGOCD_APP_PARAMETERS": json.dumps(parameters, separators=(",", ":"), sort_keys=True, ensure_ascii=False),
        "KUBE_VERSION": options.kube_version or _KUBE_VERSION,
        "KUBE_API_VERSIONS": ",".join(options.api_versions),
        **{f"ARGOCD_ENV_{name}": value for name, value in options.env.items()},
    }
    for item in options.parameters:
        values = {} if item.string is None else {"": item.string}
        values |= {f"_{key}": value for key, value in (*(item.map or {}).items(), *enumerate(item.array or ()))}
        variables |= {re.sub(r"[^A-Z0-9]", "_", f"PARAM_{item.name}{key}".upper()): values[key] for key in values}
    return variables


@dataclass(frozen=True, slots=True)
class PluginRun:
    """One run of a plugin. `place` is its working directory in the workspace."""

    name: str
    workspace: Workspace
    place: str
    environment: Mapping[str, str]

    def run(self, plugin: Plugin, programs: Programs, *, root: Path) -> bytes:
        """Run the plugin's `init` and `generate` commands in a fresh copy of the workspace, and return the output.

        `root` has the inputs, whose secret values an error must not quote. Raises Refused if the plugin fails.
        """
        own: dict[str, Path] = {}
        for name in (HELM, KUSTOMIZE):
            with suppress(Refused):  # a plugin may do without them
                own[name] = programs.locate(name)

        def attempt(report: Callable[[int], None]) -> ChildOutput:
            # A copy for each attempt: nothing that a plugin wrote is read by the manager, or by a later attempt.
            with tempfile.TemporaryDirectory(prefix="gitops-ctl-plugin-") as scratch:
                copy = Path(scratch).resolve()
                commands = self._prepare(copy, plugin, own)
                output = run_commands(commands, root=copy, limits=programs.limits, report_memory=report)
            shown = redact_object(self.environment)
            hidden = tuple(value for name, value in self.environment.items() if shown[name] != value)
            errors = output.stderr.replace(bytes(copy), bytes(root)).decode(errors="replace")
            return ChildOutput(output.returncode, output.stdout, redact_text(errors, known=hidden).encode())

        return programs.supervise(f"the plugin {self.name}", attempt, root=root, hint=LIMITS_HINT)

    def _prepare(self, root: Path, plugin: Plugin, own: Mapping[str, Path]) -> Commands:
        self.workspace.write(root, runs_scripts=plugin.spec.get("preserveFileMode") is True)
        for name in (self.place, "home", "bin"):
            (root / name).mkdir(parents=True, exist_ok=True)
        for name, program in own.items():
            (root / "bin" / name).symlink_to(program)
        system = {
            "PATH": f"{plugin.directory}/bin:{root}/bin:{_SYSTEM_PATH}",
            "LC_ALL": "C.UTF-8",
            **dict.fromkeys(("HOME", "TMPDIR"), f"{root}/home"),
        }
        readable = [str(path) for path in (plugin.directory, *own.values())]
        return Commands(list_commands(plugin.spec), str(root / self.place), {**self.environment, **system}, readable)


def add_plugin(workspace: Workspace, sync: Sync, options: PluginOptions, *, source: tuple[Mount, str]) -> PluginRun:
    """Add a plugin's directory and declared inputs to the workspace, and return the run.

    Nobody knows which of these files the plugin uses, so each one counts as an input.
    """
    mount, directory = source
    for path in (directory, *options.inputs):
        entry = mount.find(path)
        if entry is None or (path == directory and not stat.S_ISDIR(entry.mode)):
            hint = "correct the path, or render.plugin.inputs"
            raise build_render_error(f"the plugin's input {path} does not exist or is not a directory", hint=hint)
        if stat.S_ISDIR(entry.mode):
            mount.add_directory(entry.path)
        else:
            mount.add(entry)
    return PluginRun(options.name, workspace, mount.locate(directory), build_environment(sync, options, path=directory))
