"""Gives the user of the practice site what a member of a team has: two logins at the forge, a checkout, a kubeconfig."""

import hashlib
import shlex
from base64 import b64encode
from pathlib import Path
from typing import Final

import yaml
from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from gitops_ctl.core.bounded_yaml import load_all
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.sandbox.interpreter import build_python_argv
from gitops_ctl.core.system.private_file import write_private
from gitops_ctl.lab.demo.cni.repository import CLUSTER
from gitops_ctl.lab.demo.environment import DemoCluster
from gitops_ctl.lab.demo.forge import DemoForgeRepository
from gitops_ctl.lab.demo.repository import DEVICE_NAMESPACE, NETWORK
from gitops_ctl.lab.git.checkout import DemoCheckout
from gitops_ctl.lab.git.server import GitLogin
from gitops_ctl.lab.site.state import SiteDirectory, SiteForge
from gitops_ctl.server.certificates import build_kubeconfig
from gitops_ctl.server.forge.gitea import PEOPLE, GiteaDirectory
from gitops_ctl.server.service.people import Role, grant_access, install_roles

_TOKEN_DAYS: Final = 365
_MERGE_COMMITS_ONLY: Final[JsonObject] = {
    "has_pull_requests": True,
    "allow_squash_merge": False,
    "allow_rebase": False,
    "allow_rebase_explicit": False,
    "allow_fast_forward_only_merge": False,
}
_PROTECTION: Final[JsonObject] = {
    "rule_name": "main",
    "enable_push": True,
    "enable_status_check": True,
    "status_check_contexts": ["gitops-ctl/check"],
    "dismiss_stale_approvals": True,
}


async def open_forge(repository: DemoForgeRepository, cluster: DemoCluster) -> SiteForge:
    """Let both people push and merge, and allow only the merges that the controller accepts."""
    for person in PEOPLE:
        await repository.call_forge("PUT", f"/collaborators/{person}", {"permission": "write"})
    await repository.call_forge("PATCH", "", _MERGE_COMMITS_ONLY)
    await repository.call_forge("POST", "/branch_protections", _PROTECTION)

    gitea = GiteaDirectory(cluster.directory.forge)
    passwords = {person: gitea.password(person) for person in PEOPLE}
    return SiteForge(repository.url.removesuffix(".git"), str(gitea.ca_file), passwords)


def configure_checkout(git: DemoCheckout, site: SiteDirectory, forge: SiteForge) -> None:
    """Make plain Git sign and push as the network author, with the hook that resolves the switches' data."""
    git.login = GitLogin(NETWORK, forge.passwords[NETWORK])
    git.configure_author(NETWORK)
    git.run("branch", "--quiet", "--set-upstream-to=origin/main")

    hook = git.checkout / ".git" / "hooks" / "pre-commit"
    resolve = shlex.join(build_python_argv("gitops_ctl", "nac", "resolve", "--staged"))
    write_private(hook, f"#!/bin/sh\nexec {resolve}\n".encode())
    hook.chmod(0o700)

    # Most of these override what the user may have set for all repositories.
    settings = {
        "commit.gpgSign": "true",
        "core.hooksPath": str(hook.parent),
        "http.proxy": "",
        "log.showSignature": "false",
        "pull.rebase": "true",
        "gitops-ctl.kubeconfig": str(site.kubeconfig),
        "gitops-ctl.history": str(site.system.get_history_path(DEVICE_NAMESPACE)),
        # The variable GIT_SSL_CAINFO overrides any CA of a repository. So the forge's key is checked instead.
        f"http.{forge.url}.git.pinnedPubkey": _compute_pin(Path(forge.ca_file).with_name("gitea.crt")),
        f"http.{forge.url}.git.sslVerify": "false",
    }
    for name, value in settings.items():
        git.run("config", name, value)
    # An empty helper drops the user's own, which would store this login or offer that of an earlier site.
    helper = git.run("config", "credential.helper").strip()
    git.run("config", "credential.helper", "")
    git.run("config", "--add", "credential.helper", helper)


def _compute_pin(certificate: Path) -> str:
    """Return the digest of a server's public key, in the form that Git passes to curl."""
    key = x509.load_pem_x509_certificate(certificate.read_bytes()).public_key()
    encoded = key.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)
    return f"sha256//{b64encode(hashlib.sha256(encoded).digest()).decode()}"


async def write_kubeconfig(site: SiteDirectory, cluster: DemoCluster, talos: DemoCluster) -> None:
    """Write the user's kubeconfig, and link kubectl beside it.

    Its context `site` has the role that `server grant` gives an operator, so a change needs a commit. The second
    context is that of the Talos cluster's administrator.
    """
    await install_roles(cluster.client)
    token = await grant_access(cluster.client, NETWORK, Role.OPERATOR, days=_TOKEN_DAYS)
    ca = cluster.directory.certs / "ca.crt"
    sources = {
        "site": (
            build_kubeconfig(server=cluster.state.url, ca=ca, user=NETWORK, login={"token": token}),
            DEVICE_NAMESPACE,
        ),
        CLUSTER: (talos.kubeconfig.read_bytes(), "kube-system"),
    }

    entries: dict[str, list[JsonObject]] = {"clusters": [], "users": [], "contexts": []}
    for name, (text, namespace) in sources.items():
        (source,) = load_all(text)
        entries["clusters"].append({**source["clusters"][0], "name": name})
        entries["users"].append({**source["users"][0], "name": name})
        entries["contexts"].append({"name": name, "context": {"cluster": name, "user": name, "namespace": namespace}})
    config = {"apiVersion": "v1", "kind": "Config", "current-context": "site", **entries}
    write_private(site.kubeconfig, yaml.safe_dump(config, sort_keys=False).encode())

    site.kubectl.parent.mkdir(exist_ok=True)
    site.kubectl.symlink_to(cluster.state.kubectl)
