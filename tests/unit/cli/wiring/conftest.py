"""A small site on which commands run in this process.

These tests type a command and assert what it writes, so they fail if an option does not reach the code that it steers.
"""

from dataclasses import dataclass
from pathlib import Path

import pytest
import yaml

from gitops_ctl.api.names import ANNOTATION_MODEL, POLICY_PATH
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.kube.resources import DEVICE_CONFIGS, GIT_SOURCE, NAMESPACE, SYNC, UPGRADE
from tests.support.api.documents import a_source, a_sync
from tests.support.cluster.memory_cluster import MemoryCluster, run_memory_cluster
from tests.support.cluster.scripted_manager import APPLIED_KINDS, ScriptedManager
from tests.support.devices.config.nac_checkout import NacCheckout
from tests.support.trust.scenario import DEFAULT_RULES, usual_team

DATA = """\
iosxe:
  device_groups:
    - name: access
      devices: [sw1, sw2]
      configuration: {vlan: {vlans: [{id: 10, name: users}]}}
    - name: core
      devices: [sw3]
      configuration: {vlan: {vlans: [{id: 20, name: servers}]}}
  devices:
    - name: sw1
      configuration:
        system:
          hostname: sw1
    - name: sw2
    - name: sw3
"""
ROLES = {role: ["ann", "bob"] for role in ("author", "approver", "admin")}
RULES = [
    *DEFAULT_RULES,
    {"paths": ["data/**"], "verbs": ["edit", "delete"], "roles": ["author"]},
    {
        "paths": ["clusters/**"],
        "verbs": ["enforce", "secret", "topology", "unconfirmed", "endpoint"],
        "roles": ["admin"],
    },
    {
        "paths": ["clusters/**"],
        "verbs": ["plan", "approve", "control"],
        "roles": ["admin"],
        "distinctFromAuthor": False,
    },
]


@dataclass
class Site:
    """The switches sw1, sw2 and sw3, which are only compared with Git. Ann signs, and Bob has the same rights."""

    checkout: NacCheckout
    remote: Path
    cluster: MemoryCluster
    manager: ScriptedManager

    def run(self, *words, code=0):
        done = self.checkout.run(*map(str, words))
        assert done.code == code, done.out + done.err
        return done

    def refuse(self, *words):
        """Run a command that must fail, and leave the checkout and the remote as they are."""
        before = self._read_repositories()
        done = self.run(*words, code=1)
        assert self._read_repositories() == before
        return done

    def git(self, *words):
        return run_git(*words, directory=self.checkout.root)

    def read_spec(self, path):
        """Return the spec of a committed document below `clusters`."""
        return yaml.safe_load(self.git("show", f"HEAD:clusters/{path}.yaml"))["spec"]

    def read_pushed_commit(self):
        return (self.remote / "refs/heads/main").read_text().strip()

    def list_live(self, resource):
        self.manager.reconcile()
        return self.cluster.list_objects(resource)

    def _read_repositories(self):
        return self.git("show-ref", "--heads"), self.git("status", "--short"), self.git("ls-remote")


@pytest.fixture
def cluster(tmp_path, monkeypatch):
    """An empty cluster that KUBECONFIG names, for a user without any other settings."""
    for name in ("HOME", "XDG_CONFIG_HOME", "XDG_STATE_HOME", "XDG_CACHE_HOME"):
        monkeypatch.setenv(name, str(tmp_path))
    monkeypatch.setenv("GIT_CONFIG_GLOBAL", str(tmp_path / "gitconfig"))
    monkeypatch.chdir(tmp_path)
    with run_memory_cluster(tmp_path) as made:
        monkeypatch.setenv("KUBECONFIG", str(made.kubeconfig))
        made.put(NAMESPACE, {"metadata": {"name": "network"}})
        yield made


@pytest.fixture
def site(cluster, tmp_path, monkeypatch, capsys):
    remote = tmp_path / "remote.git"
    checkout = NacCheckout(tmp_path / "network", capsys)
    made = Site(checkout, remote, cluster, ScriptedManager(cluster, remote))
    (tmp_path / "gitconfig").write_text(
        f"[user]\nname = ann\nemail = ann@example.net\nsigningKey = {usual_team()['ann'].path}\n"
        "[gpg]\nformat = ssh\n[init]\ndefaultBranch = main\n"
    )
    run_git("init", "--quiet", "--bare", "--template=", str(remote), directory=tmp_path)
    run_git("clone", "--quiet", "--template=", str(remote), str(checkout.root), directory=tmp_path)
    monkeypatch.chdir(checkout.root)

    checkout.write({POLICY_PATH: usual_team().policy(ROLES, rules=RULES), "data/site.nac.yaml": DATA})
    checkout.write({f"clusters/inventory/{name}.yaml": format_device(name) for name in ("sw1", "sw2", "sw3")})
    made.run("nac", "resolve", ".", "--write", "clusters/configs", "-n", "network")
    checkout.commit()
    made.git("push", "--quiet", "--set-upstream", "origin", "main")

    cluster.install_open_kinds({GIT_SOURCE, SYNC, UPGRADE, *APPLIED_KINDS.values(), *DEVICE_CONFIGS.values()})
    trust = {"root": {"commit": made.read_pushed_commit()}}
    cluster.put(GIT_SOURCE, a_source(namespace="network", url=remote.as_uri(), trust=trust))
    cluster.put(SYNC, a_sync(namespace="network", path="clusters"))
    cluster.reconcile = made.manager.reconcile
    return made


def format_device(name):
    metadata = {
        "name": name,
        "namespace": "network",
        "labels": {"topology.cisco.vk/managed": "true"},
        "annotations": {ANNOTATION_MODEL: "C9300-48P"},
    }
    spec = {
        "driver": "XE",
        "address": f"{name}.invalid",
        "physicalIdentity": f"FOC-{name}",
        "credentialSecretRef": {"name": f"{name}-login"},
    }
    return yaml.safe_dump(
        {"apiVersion": "cisco.vk/v1alpha1", "kind": "CiscoDevice", "metadata": metadata, "spec": spec}
    )
