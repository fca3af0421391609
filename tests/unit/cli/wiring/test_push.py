"""When `commit --push` asks the controller to fetch, and that the push never depends on it."""

import pytest

from gitops_ctl.api.predicates import get_reconcile_request
from gitops_ctl.cli.commit import publishing
from gitops_ctl.kube.resources import GIT_SOURCE
from gitops_ctl.workflows.checkout.cluster import CheckoutCluster, record_checkout_cluster
from tests.doubles.apiserver import Answer

pytestmark = pytest.mark.ci


def push(site):
    site.checkout.edit("data/site.nac.yaml", "users", "staff")
    done = site.run("commit", "--push", "--yes")
    assert site.git("rev-parse", "@{upstream}") == site.git("rev-parse", "HEAD")
    return done


def is_asked(site):
    return any(map(get_reconcile_request, site.cluster.list_objects(GIT_SOURCE)))


def write_other_kubeconfig(site, file):
    """Write the kubeconfig of a cluster whose server is never contacted."""
    file.write_text(site.cluster.kubeconfig.read_text().replace("memory", "own").replace("127.0.0.1", "own.invalid"))
    return file


@pytest.mark.parametrize("status", [403, 503])
def test_a_request_that_is_refused_or_unanswered_is_only_a_note(site, monkeypatch, status):
    handle = site.cluster.handle
    refusal = Answer(status, {"kind": "Status", "code": status, "message": "no"})
    monkeypatch.setattr(
        site.cluster, "handle", lambda request: refusal if request.method == "PATCH" else handle(request)
    )
    monkeypatch.setattr(publishing, "_REQUEST_TIMEOUT_S", 0.2)

    assert "next poll" in push(site).err
    assert not is_asked(site)


def test_without_a_controller_the_commit_is_pushed(site, monkeypatch, tmp_path):
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "missing"))
    assert "next poll" not in push(site).err


def test_a_work_branch_asks_for_nothing(site):
    site.git("switch", "--quiet", "--create", "work")
    push(site)
    assert not is_asked(site)


def test_another_cluster_that_follows_the_repository_is_not_asked(site, tmp_path):
    own = write_other_kubeconfig(site, tmp_path / "own.kubeconfig")
    record_checkout_cluster(site.checkout.root, CheckoutCluster(own, "own", "network"))
    push(site)
    assert not is_asked(site)
