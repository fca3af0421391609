"""Which devices a commit is followed to."""

import pygit2
import pytest

from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.view import view_as
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.repository.commit_builder import write_tree
from gitops_ctl.core.repository.store import EMPTY_TREE
from gitops_ctl.devices.config.explain.commit_specs import load_changed_specs
from gitops_ctl.trust.checkout import open_checkout
from gitops_ctl.workflows.follow.scope import build_scope

DEVICE = b"apiVersion: cisco.vk/v1alpha1\nkind: CiscoDevice\nmetadata:\n  name: s1\n"
LABEL = b"  labels: {operations.cisco.vk/image-family: cat9k}\n"
SYNC = view_as(Sync, {"metadata": {"name": "main", "namespace": "network"}, "spec": {"sourceRef": {"name": "main"}}})


@pytest.mark.parametrize(("added", "names"), [(LABEL, []), (LABEL + b"spec: {allowUnconfirmedWrites: true}\n", ["s1"])])
def test_the_labels_of_an_upgrade_alone_are_no_write_to_a_device(tmp_path, added, names):
    pygit2.init_repository(tmp_path)
    author = pygit2.Signature("author", "author@example.net")
    with open_checkout(tmp_path) as checkout:
        commits = []
        for text in (DEVICE, DEVICE + added):
            tree = write_tree(checkout.store, EMPTY_TREE, {"s1.yaml": text})
            commits.append(str(checkout.repository.create_commit(None, author, author, "edit", tree, commits)))
        changed = load_changed_specs(checkout.store, *commits)
        source = NamespacedName("network", "main")
        scope = build_scope(checkout.store, source, [SYNC], changed, base=commits[0], commit=commits[1])
    assert [device.name for device in scope.devices] == names
