"""The set-up in examples-repo/README.md leads to a Ready GitSource and Sync. No Secret exists, so nothing is contacted."""

import re
import shutil

import pytest

from gitops_ctl.lab.demo.repository import PLATFORM, load_example_documents
from gitops_ctl.server.certificates import write_ssh_key
from tests.support.cli.installed import ROOT
from tests.support.cli.terminal import open_terminal
from tests.support.cluster.site import open_empty_site

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(600)]

POLICY = ".gitops-ctl/trust.yaml"


def test_one_sync_applies_the_whole_example(tmp_path):
    checkout = shutil.copytree(ROOT / "examples-repo", tmp_path / "network")
    write_ssh_key(tmp_path / ".ssh/id_ed25519")
    (placeholder,) = next(item for item in load_example_documents(POLICY)[0]["people"] if item["name"] == PLATFORM)[
        "keys"
    ]
    own_key = (tmp_path / ".ssh/id_ed25519.pub").read_text().strip()
    (checkout / POLICY).write_text((checkout / POLICY).read_text().replace(placeholder["ssh"], own_key))

    terminal = open_terminal(tmp_path, typed="y\n" * 3)
    with open_empty_site(terminal):
        for line in re.findall(r"(?m)^ +\$ (.*)", (checkout / "README.md").read_text()):
            if line.startswith("export KUBECONFIG"):
                terminal.environment["KUBECONFIG"] = str(tmp_path / ".local/state/gitops-ctl/local/admin.kubeconfig")
                continue
            terminal.enter(line.replace("you@", f"{PLATFORM}@"))

        terminal.enter("kubectl -n campus wait gsrc/network gsync/network --for=condition=Ready --timeout=2m")
        assert terminal.enter("kubectl -n campus get taloscluster/north -o jsonpath='{..sourceRef.name}'") == "network"
        assert terminal.run("trust", "test", PLATFORM, "edit", "topology/nodes.yaml").code == 0
