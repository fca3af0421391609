"""The check of a pull request that passes a switch's configuration from one Sync to another."""

import json

import pytest

from gitops_ctl.app.checks.rights_checker import RightsChecker
from gitops_ctl.core.errors import Unavailable
from gitops_ctl.git.source.checks.check import check_pull
from gitops_ctl.kube.resources import IOSXE_CONFIG
from tests.support.devices.config.configs import a_config
from tests.support.git.source.checks import CheckHarness
from tests.support.git.source.live_checks import CheckedCluster
from tests.support.trust.scenario import DEFAULT_RULES

pytestmark = pytest.mark.ci

RULES = (
    {"paths": ["clusters/**"], "verbs": ["enforce"], "roles": ["admin"]},
    {"paths": ["clusters/**"], "verbs": ["edit", "delete"], "roles": ["author", "admin"]},
    *DEFAULT_RULES,
)
IGNORE = {"clusters/.gitops-ctlignore": "configs/\n"}


def declare_sync(name="switches", path="clusters/configs", file="clusters/switches.yaml", **spec):
    usual = {"sourceRef": {"name": "network"}, "serviceAccountName": "applier", "path": path}
    head = {"apiVersion": "gitops-ctl.dev/v1alpha1", "kind": "Sync", "metadata": {"name": name, "namespace": "demo"}}
    return {file: json.dumps({**head, "spec": usual | spec})}


@pytest.fixture
def harness(tmp_path):
    harness = CheckHarness.make(tmp_path / "takeover", rules=RULES)
    config = json.dumps(a_config(metadata={"namespace": "demo"}))
    harness.accept(
        {"clusters/configs/a.yaml": config, **declare_sync("site", "clusters", "clusters/site.yaml")}, by="adm"
    )
    return harness


def check(harness, files, *, by="adm", delete=()):
    report = check_pull(harness.order(harness.head(files, signer=harness.team[by], delete=delete)))
    errors = [finding.code.split()[1] for finding in report.findings if finding.severity == "error"]
    return errors, [(takeover.sync, takeover.object[3]) for takeover in report.takeovers]


def test_a_takeover_and_its_revert_pass(harness):
    assert check(harness, IGNORE | declare_sync()) == ([], [("switches", "access-1")])

    harness.accept(IGNORE | declare_sync(), by="adm")
    assert check(harness, {}, delete=(*IGNORE, *declare_sync())) == ([], [("site", "access-1")])


def test_an_ignore_line_in_other_words_still_hides_its_files(harness):
    (path,) = IGNORE
    draft = path.rpartition("/")[0] + "/drafts/notes.yaml"
    harness.accept({path: "drafts/\n", draft: "not: a manifest\n"}, by="adm")
    head = harness.head({path: "/drafts/*.yaml\n"}, signer=harness.team["adm"])

    assert check_pull(harness.order(head)).errors == 0


@pytest.mark.parametrize("ignore", [None, "drafts/\n"], ids=["file deleted", "line removed"])
def test_the_preview_of_a_revert_removes_no_configuration(harness, ignore):
    harness.accept(dict.fromkeys(IGNORE, "drafts/\nconfigs/\n") | declare_sync(), by="adm")
    files = dict.fromkeys(IGNORE, ignore) if ignore else {}
    head = harness.head(files, signer=harness.team["adm"], delete=(*declare_sync(), *IGNORE.keys() - files.keys()))

    report = check_pull(harness.order(head))

    assert [(item.action, item.object.rpartition("/")[2]) for item in report.touched] == [("removed", "switches")]


@pytest.mark.parametrize(
    ("files", "error"),
    [
        (declare_sync(), "owned-elsewhere"),
        (IGNORE, "hidden-in-git"),
        (IGNORE | declare_sync(path="clusters/config"), "hidden-in-git"),
        (IGNORE | declare_sync(sourceRef={"name": "other"}), "hidden-in-git"),
    ],
    ids=["not ignored", "no Sync", "wrong path", "other source"],
)
def test_a_switch_that_would_have_two_syncs_or_none_fails_the_check(harness, files, error):
    assert check(harness, files) == ([error], [])


@pytest.mark.parametrize(("file", "error"), [(*IGNORE, "owned-elsewhere"), (*declare_sync(), "hidden-in-git")])
def test_half_a_revert_fails_the_check(harness, file, error):
    harness.accept(IGNORE | declare_sync(), by="adm")
    assert check(harness, {}, delete=(file,))[0] == [error]


def test_an_author_who_may_not_take_the_switches_fails_the_check(harness):
    assert check(harness, IGNORE | declare_sync(), by="ann")[0] == ["authority-missing"]


def test_a_sync_for_another_cluster_may_read_the_same_files(harness):
    assert check(harness, declare_sync(kubeConfigSecretRef={"name": "south"})) == ([], [])


@pytest.mark.parametrize("may_apply", [True, False, None])
async def test_the_account_of_the_new_sync_needs_the_rights(harness, tmp_path, may_apply):
    cluster = CheckedCluster(tmp_path)
    cluster.served.append(IOSXE_CONFIG)
    cluster.sync_may_apply = may_apply
    if may_apply is None:

        async def fail(*_, **__):
            raise Unavailable("no answer")

        cluster.create = fail
    head = harness.head(IGNORE | declare_sync(serviceAccountName="other"), signer=harness.team["adm"])

    report = await RightsChecker(cluster, cluster, "system").check(harness.order(head))

    assert (report.errors, report.failed_read is not None) == (may_apply is False, may_apply is None)
