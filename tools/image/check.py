"""Fail if an installation lacks something that the product needs. Needs no network."""

import ast
import asyncio
import base64
import io
import json
import subprocess
import sys
import tempfile
import zoneinfo
from collections.abc import Iterator
from importlib import import_module
from pathlib import Path

import gitops_ctl
from gitops_ctl.api.schemas.generate import render_files
from gitops_ctl.core.progress import open_progress
from gitops_ctl.kube.config import load_cluster
from gitops_ctl.server.processes import build_child_argv
from gitops_ctl.sync.render.programs import HELM, KUSTOMIZE, find_installed

_SOURCE = Path(__file__).parents[2] / "gitops_ctl"
_CONFIG_MAP = "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: {}\n"


def list_imports(source: Path) -> Iterator[tuple[str, list[str]]]:
    """Yield each module that a file imports, also inside functions, with the names that it takes from it."""
    for node in ast.walk(ast.parse(source.read_bytes())):
        if isinstance(node, ast.Import):
            yield from ((alias.name, []) for alias in node.names)
        elif isinstance(node, ast.ImportFrom) and node.module and not node.level:
            yield node.module, [alias.name for alias in node.names if alias.name != "*"]


def check_imports(package: Path) -> None:
    for source in sorted(package.rglob("*.py")):
        import_module(".".join(source.relative_to(package.parent).with_suffix("").parts).removesuffix(".__init__"))
        for name, members in list_imports(source):
            if name.partition(".")[0] not in (package.name, "_typeshed"):
                module = import_module(name)
                for member in members:
                    if not hasattr(module, member):
                        import_module(f"{name}.{member}")


def check_files_of_source(package: Path) -> None:
    """Use each function that needs a source file or a docstring, and not only bytecode."""
    for name, content in render_files().items():
        assert content == (package / "manifests" / name).read_text(encoding="utf-8"), name
    subprocess.run(build_child_argv((sys.executable, "-c", "")), check=True)


def check_progress_bar() -> None:
    class Terminal(io.StringIO):
        def isatty(self) -> bool:
            return True

    with open_progress(Terminal()) as progress:
        progress.update("step", done=1, total=2)


def check_logins(directory: Path) -> None:
    """Log in as each kind of user that is left to the `kubernetes` package."""
    token = f"e30.{base64.b64encode(b'{}').decode()}.signature"
    for user, expected in (
        ({"username": "user", "password": "word"}, "Basic dXNlcjp3b3Jk"),
        ({"auth-provider": {"name": "oidc", "config": {"id-token": token}}}, f"Bearer {token}"),
        ({"auth-provider": {"name": "gcp", "config": {"access-token": token}}}, f"Bearer {token}"),
    ):
        sections = {
            "cluster": {"server": "https://example.net"},
            "user": user,
            "context": {"cluster": "a", "user": "a"},
        }
        kubeconfig = {f"{kind}s": [{"name": "a", kind: section}] for kind, section in sections.items()}
        (directory / "kubeconfig").write_text(json.dumps(kubeconfig))
        cluster = asyncio.run(load_cluster(directory / "kubeconfig", "a", allow_exec=True))
        assert cluster.credentials.authorization == expected, user


def check_renderers(directory: Path) -> None:
    """Run them without the sandbox, which an emulated build cannot set up."""
    (directory / "templates").mkdir()
    (directory / "Chart.yaml").write_text("apiVersion: v2\nname: a\nversion: 1.0.0\n")
    (directory / "templates/map.yaml").write_text(_CONFIG_MAP.format("{{ .Release.Name }}-map"))
    (directory / "map.yaml").write_text(_CONFIG_MAP.format("map"))
    (directory / "kustomization.yaml").write_text("namePrefix: rendered-\nresources: [map.yaml]\n")
    for name, arguments in ((HELM, ("template", "rendered", ".")), (KUSTOMIZE, ("build", "."))):
        output = subprocess.check_output([find_installed(name), *arguments], cwd=directory, env={"HOME": directory})
        assert b"name: rendered-map\n" in output, name
    script = "import _gojsonnet; print(_gojsonnet.evaluate_snippet('a', '1 + 1'), end='')"
    assert subprocess.check_output([sys.executable, "-B", "-c", script]) == b"2\n"


def check_chat_services() -> None:
    """Apprise skips a service that it cannot load, without an error."""
    plugins = Path(import_module("apprise.plugins").__file__).parent
    for path in plugins.glob("[a-z]*"):
        import_module(f"apprise.plugins.{path.stem}")
    assert import_module("apprise").Apprise().add("ntfys://example.net/topic")


def check_archived_data() -> None:
    """These load files and modules by name, from the archive that `shrink.py` makes."""
    zoneinfo.reset_tzpath(())
    assert zoneinfo.ZoneInfo("Europe/Rome").key in zoneinfo.available_timezones()
    assert import_module("dns.rdata").from_text("IN", "A", "192.0.2.1").address == "192.0.2.1"


def check_command_line(examples: Path, directory: Path) -> None:
    """`check` reads the schemas, the CEL rules and the mapping tables."""
    command = [sys.executable, "-B", "-m", "gitops_ctl", "check", "-C", examples]
    subprocess.run(command, cwd=directory, env={"HOME": directory}, check=True)


def main() -> None:
    package = Path(gitops_ctl.__file__).parent
    check_imports(_SOURCE)
    check_files_of_source(package)
    check_chat_services()
    check_archived_data()
    check_progress_bar()
    with tempfile.TemporaryDirectory() as name:
        check_logins(Path(name))
        check_renderers(Path(name))
        check_command_line(package / "manifests/examples-repo", Path(name))


if __name__ == "__main__":
    main()
