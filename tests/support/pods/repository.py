"""A user's clone of a repository on a Git server that Pods reach."""

import os
import sysconfig
import venv
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml

from gitops_ctl.lab.git.server import GitServer
from tests.support.pods.cluster import DEADLINE_S, PodCluster, is_ready
from tests.support.waiting import until


def install_command(source: Path, directory: Path) -> Path:
    """Install the `gitops-ctl` of another checkout, with our dependencies, and return the directory of the command.

    PYTHONPATH would not do: the child processes of a release ignore that, and would run our code.
    """
    venv.create(directory, symlinks=True)
    packages = Path(sysconfig.get_path("purelib", "venv", vars={"base": str(directory)}))
    (packages / "source.pth").write_text(f"{source}\n{sysconfig.get_path('purelib')}\n")
    command = directory / "bin/gitops-ctl"
    command.write_text(f'#!/bin/sh\nexec {directory}/bin/python -P -m gitops_ctl "$@"\n')
    command.chmod(0o755)
    return command.parent


@dataclass(frozen=True)
class Repository:
    """`home` has the user's settings, signing key and password, and the work tree `path`.

    `programs` has another `gitops-ctl` for the user to run.
    """

    cluster: PodCluster
    home: Path
    url: str
    programs: Path | None = None

    @classmethod
    def create(cls, cluster: PodCluster, home: Path, server: GitServer, ca: Path) -> Repository:
        (home / "network").mkdir(parents=True)
        (home / "password").write_text(server.login.password)
        (home / "ca.crt").write_bytes(ca.read_bytes())
        helper = f"!f() {{ echo username={server.login.user}; echo password={server.login.password}; }}; f"
        (home / "gitconfig").write_text(f'[credential]\nhelper = "{helper}"\n')
        return cls(cluster, home, server.create(home.parent.name))

    @property
    def path(self) -> Path:
        return self.home / "network"

    @property
    def login_options(self) -> str:
        """What `bootstrap` needs for the server."""
        return f"--username controller --password-file {self.home}/password --ca-file {self.home}/ca.crt"

    async def run(self, line: str, *, stdin: str = "", code: int | None = 0) -> str:
        environment = {
            "XDG_CONFIG_HOME": str(self.home / "config"),
            "XDG_STATE_HOME": str(self.home / "state"),
            "GIT_CONFIG_GLOBAL": str(self.home / "gitconfig"),
            "GIT_CONFIG_NOSYSTEM": "1",
            "GIT_SSL_CAINFO": str(self.home / "ca.crt"),
        }
        if self.programs:
            line = f"PATH={self.programs}:$PATH; {line}"
        return await self.cluster.run(line, cwd=self.path, stdin=stdin, code=code, environment=environment)

    async def init(self, namespace: str, *options: str) -> None:
        """Push what `gitops-ctl init` writes: a trust policy, the Sync `main` and the ConfigMap `hello`."""
        await self.run(f"gitops-ctl init -n {namespace} {' '.join(options)}")
        await self.run(f"git remote add origin {self.url} && git push -u origin main")

    async def run_and_confirm(self, line: str) -> str:
        """Run a line on a terminal, at which the user answers yes."""
        keyboard, terminal = os.openpty()
        try:
            os.write(keyboard, b"y\n" * 6)
            return await self.run(f"{line} <{os.ttyname(terminal)}")
        finally:
            os.close(keyboard)
            os.close(terminal)

    async def push(self, files: Mapping[str, str | None], *, message: str = "Change") -> str:
        """Write files, or delete them for None, and return the signed commit of the whole work tree."""
        for name, text in files.items():
            if text is None:
                (self.path / name).unlink()
            else:
                (self.path / name).parent.mkdir(parents=True, exist_ok=True)
                (self.path / name).write_text(text)
        commit = await self.run("git add -A && git commit -q -F - && git push -q && git rev-parse HEAD", stdin=message)
        return commit.strip()

    async def bootstrap(self, namespace: str, *options: str) -> None:
        """Create the GitSource and the Sync `main`, with permissions for the pushed objects. Add `--wait` to wait."""
        line = f"gitops-ctl bootstrap {self.url} -n {namespace} --no-install --grant {self.login_options}"
        await self.run_and_confirm(f"{line} {' '.join(options)}")

    async def wait_until_applied(self, namespace: str, commit: str, *, sync: str = "main") -> Any:
        """Have the source fetched now, and return the Sync once it is Ready at the commit."""
        await self.run(f"gitops-ctl reconcile gsrc/main -n {namespace} --no-wait")

        async def find() -> Any:
            obj = await self.cluster.get(f"syncs.gitops-ctl.dev {sync} -n {namespace}")
            return obj if is_ready(obj) and obj["status"].get("lastAppliedRevision") == commit else None

        return await until(find, what=f"Sync {namespace}/{sync} is Ready at {commit}", timeout_s=DEADLINE_S)


def format_config_map(name: str, namespace: str, **data: str) -> str:
    metadata = {"name": name, "namespace": namespace}
    return yaml.safe_dump({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": data})


def format_sync(name: str, namespace: str, **spec: Any) -> str:
    """A further Sync of the source and the account that `bootstrap` creates."""
    spec = {
        "sourceRef": {"name": "main"},
        "serviceAccountName": "gitops-ctl-sync",
        "targetNamespace": namespace,
        **spec,
    }
    metadata = {"name": name, "namespace": namespace}
    return yaml.safe_dump({"apiVersion": "gitops-ctl.dev/v1alpha1", "kind": "Sync", "metadata": metadata, "spec": spec})
