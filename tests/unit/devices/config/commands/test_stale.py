"""Data that was committed without `nac resolve` is not green in `verify` or in the pull request check."""

import shlex
import shutil
from pathlib import Path

import pytest

from gitops_ctl.app.checks import pull_request
from gitops_ctl.app.stale_files.check import check_commit
from gitops_ctl.app.wiring.shared import STALE_CHECK_MODULE
from gitops_ctl.cli.commands.status import warn_of_edited_data
from gitops_ctl.git.source.checks.check import check_pull
from gitops_ctl.git.source.resolved_files import StaleSandbox
from gitops_ctl.git.source.stale_request import StaleRequest
from gitops_ctl.workflows.checkout.cluster import CheckoutCluster, record_checkout_cluster
from gitops_ctl.workflows.projects import resolve
from gitops_ctl.workflows.projects.resolve_cache import is_checkout_unchanged
from gitops_ctl.workflows.projects.stale import find_stale_in_checkout, find_stale_in_commit
from tests.support.devices.config.nac_checkout import DEVICES, GROUP, PROJECT, TEMPLATE
from tests.support.git.source.checks import CheckHarness
from tests.support.trust.scenario import DEFAULT_RULES

pytestmark = pytest.mark.ci

BOTH = ("site/sw1.yaml", "site/sw2.yaml")
RENAMED = {GROUP: PROJECT[GROUP].replace("users", "staff")}


@pytest.mark.parametrize(
    ("files", "stale"),
    [
        (RENAMED, BOTH),
        ({TEMPLATE: PROJECT[TEMPLATE].replace("${id}", "1${id}")}, BOTH),
        ({"nac/data/new.yaml": "iosxe: {devices: [{name: sw3}]}"}, ("site/sw3.yaml",)),
        ({DEVICES: PROJECT[DEVICES].replace("    - name: sw2\n", "")}, ("site/sw2.yaml",)),
    ],
)
def test_the_command_that_is_given_fixes_stale_files(resolved, files, stale):
    resolved.write(files)
    (found,) = find_stale_in_checkout(resolved.root)
    assert (found.files, find_stale_in_commit(resolved.root, "HEAD")) == (stale, [])
    resolved.commit()
    assert find_stale_in_commit(resolved.root, "HEAD") == [found]
    assert resolved.run(*shlex.split(found.command)[1:]).code == 0
    assert find_stale_in_checkout(resolved.root) == []


def test_data_that_is_broken_or_gone_makes_every_file_stale(resolved):
    resolved.write({GROUP: "iosxe: ["})
    (broken,) = find_stale_in_checkout(resolved.root)
    (resolved.root / "nac").rename(resolved.root / "moved")
    (gone,) = find_stale_in_checkout(resolved.root)
    assert (broken.files, broken.error.split(":")[0], gone.files, gone.error.split(":")[0]) == (
        BOTH,
        GROUP,
        BOTH,
        "nac",
    )


def test_ignored_files_and_data_in_another_repository_are_not_checked(resolved):
    resolved.write({**RENAMED, ".gitops-ctlignore": "site/\n"})
    assert find_stale_in_checkout(resolved.root) == []
    resolved.write({".gitops-ctlignore": ""})
    for path in BOTH:
        resolved.edit(path, "../nac", "../../elsewhere")
    assert find_stale_in_checkout(resolved.root) == []


def test_a_linked_data_file_is_read_in_a_commit_too(resolved):
    (resolved.root / GROUP).rename(resolved.root / "shared.txt")
    (resolved.root / GROUP).symlink_to("../../shared.txt")
    resolved.commit()
    assert find_stale_in_commit(resolved.root, "HEAD") == []


def test_the_resolved_file_of_a_controller_is_compared_too(checkout):
    for directory in ("catalyst-center", "clusters/controllers/configs"):
        shutil.copytree(Path(__file__).parents[5] / "examples-repo" / directory, checkout.root / directory)
    assert find_stale_in_checkout(checkout.root) == []
    for file in (checkout.root / "catalyst-center").rglob("*.yaml"):
        file.write_text(file.read_text().replace("hq-voice", "hq-phones"))
    (found,) = find_stale_in_checkout(checkout.root)
    assert (found.directory, found.error) == ("clusters/controllers/configs", "")
    assert checkout.run(*shlex.split(found.command)[1:]).code == 0
    assert find_stale_in_checkout(checkout.root) == []


@pytest.fixture
def forge(resolved, tmp_path):
    made = CheckHarness.make(
        tmp_path / "forge", rules=[{"paths": ["nac/**"], "verbs": ["edit"], "roles": ["author"]}, *DEFAULT_RULES]
    )
    made.accept({**PROJECT, **resolved.read_files("site")})
    return made


def test_verify_fails_on_an_accepted_commit_with_stale_files(resolved, forge):
    arguments = ("verify", "commits", "--root", forge.base, "-C", str(forge.directory / "repo"), "-o", "json")
    forge.accept({GROUP: f"# a remark\n{PROJECT[GROUP]}"})
    assert resolved.run(*arguments).code == 0
    forge.accept(RENAMED)
    done = resolved.run(*arguments)
    command = "gitops-ctl nac resolve nac --write site"
    assert (done.code, done.json["verdict"], done.json["stale"][0]["command"]) == (1, "Accepted", command)
    assert command in done.err


def test_files_that_the_base_left_stale_fail_each_pull_request(forge):
    pull_request.register_device_checks()
    forge.accept(RENAMED)
    edits = {"data": {GROUP: PROJECT[GROUP].replace("users", "guests")}, "other": {"README.md": "text"}}
    heads = [forge.head(files, signer=forge.team["ann"], branch=name) for name, files in edits.items()]
    reports = [check_pull(forge.order(head)) for head in heads]
    assert [(report.errors, report.warnings) for report in reports] == [(2, 0), (2, 0)]


@pytest.mark.slow
async def test_the_managers_child_process_finds_stale_files_and_is_stopped_at_its_limit(forge):
    request = StaleRequest(str(forge.scenario.repo.git_dir), forge.accept(RENAMED))
    report = await StaleSandbox(STALE_CHECK_MODULE).find_stale_files(request)
    assert report.messages == tuple(item.message for item in find_stale_in_commit(forge.directory / "repo", "HEAD"))
    assert report.configs == ("sw1", "sw2")
    assert (len(report.messages), "staff" in report.cache, "sw2" in report.cache) == (1, False, True)
    assert await StaleSandbox(STALE_CHECK_MODULE, deadline_s=0).find_stale_files(request) is None


def test_the_manager_finds_stale_files_without_validating_the_devices(forge, monkeypatch):
    monkeypatch.delattr(resolve, "list_findings")
    repository = str(forge.scenario.repo.git_dir)

    first = check_commit(StaleRequest(repository, forge.base))
    second = check_commit(StaleRequest(repository, forge.accept(RENAMED), first.cache))

    assert (first.configs, second.configs) == ((), ("sw1", "sw2"))


def test_status_warns_of_an_uncommitted_edit_in_an_onboarded_checkout(resolved, capsys):
    def warns():
        capsys.readouterr()
        warn_of_edited_data(resolved.root / "site")
        return "gitops-ctl commit" in capsys.readouterr().err

    resolved.write(RENAMED)
    assert not warns()
    record_checkout_cluster(resolved.root, CheckoutCluster(resolved.root / "kubeconfig", "", "network"))
    assert warns()
    resolved.write({GROUP: PROJECT[GROUP]})
    assert not warns()


@pytest.mark.quick
@pytest.mark.parametrize(
    "files",
    [
        RENAMED,
        {GROUP: "iosxe: ["},
        {TEMPLATE: PROJECT[TEMPLATE].replace("${id}", "1${id}")},
        {"nac/data/new.yaml": "iosxe: {devices: [{name: sw3}]}"},
        {"nac/data/new.yaml": "iosxr: {devices: [{name: r1}]}"},
        {DEVICES: PROJECT[DEVICES].replace("    - name: sw2\n", "")},
        {DEVICES: PROJECT[DEVICES].replace("operator", "night-shift")},
    ],
)
def test_an_edit_of_the_data_is_not_taken_for_the_last_resolve(resolved, files):
    assert find_stale_in_checkout(resolved.root) == []
    assert is_checkout_unchanged(resolved.root)

    resolved.write(files)
    assert not is_checkout_unchanged(resolved.root)

    assert find_stale_in_checkout(resolved.root) != []
    assert not is_checkout_unchanged(resolved.root)


@pytest.mark.quick
@pytest.mark.parametrize(("path", "old", "new"), [("site/sw2.yaml", "users", "staff"), ("site/sw3.yaml", "sw2", "sw3")])
def test_an_edited_or_surplus_resolved_file_is_not_taken_for_the_last_resolve(resolved, path, old, new):
    assert find_stale_in_checkout(resolved.root) == []

    resolved.write({path: (resolved.root / "site/sw2.yaml").read_text().replace(old, new)})
    assert not is_checkout_unchanged(resolved.root)
