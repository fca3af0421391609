"""The patch in a comment is one that Git applies, and gives exactly the due annotations."""

from dataclasses import replace

import pytest
import yaml

from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.git.source.checks.consent_offer import build_offer
from gitops_ctl.git.source.checks.messages import MAX_COMMENT_LENGTH, format_comment
from gitops_ctl.git.source.checks.model import PullDiagnostic, PullReport
from gitops_ctl.git.source.checks.previews import ConsentFile, ConsentOffer
from gitops_ctl.jobs.change import DueAnnotation
from tests.support.core.repository.repositories import RepoBuilder
from tests.support.git.source.completed_pulls import ACCESS, DATA, CompletedPulls, build_data
from tests.support.git.source.patches import apply_patch

pytestmark = pytest.mark.ci

KEY = "config.cisco.vk/allow-outage"
VALUE = f"access-1:vlan-20 access-2:vlan-20; spec sha256:{'a' * 64}; after {'b' * 12}"
START = "apiVersion: v1\nkind: ConfigMap\n"


def a_document(name, more=""):
    return f"{START}metadata:\n  name: {name}\n{more}spec:\n  vlan: 10\n"


def a_due(file, name="a", key=KEY, value=VALUE):
    return DueAnnotation(ObjectId("", "ConfigMap", "net", name), key, value, file)


def comment_on(directory, files, due):
    repo = RepoBuilder(directory)
    commit = repo.commit(files)
    with ObjectStore.open(repo.git_dir) as store:
        offer = build_offer(store, commit, due)
    return format_comment(PullReport(trusted=True, consents=offer), head=commit, base_branch="main")


def read_annotations(file):
    documents = yaml.safe_load_all(file.read_text())
    return {item["metadata"]["name"]: item["metadata"].get("annotations") for item in documents}


def test_each_layout_of_a_file_gets_its_annotations_and_nothing_else(tmp_path):
    files = {
        "plain.yaml": a_document("a"),
        "a dir/größe.yaml": a_document("a", "  namespace: net\n"),
        "used.yaml": a_document("a", f"  annotations:\n    {KEY}: old\n"),
        "flow.yaml": f"{START}metadata: {{name: a}}\n",
        "last.yaml": f"{START}spec: {{}}\nmetadata:\n  name: a",
        "fence.yaml": a_document("a", "  # ```\n"),
        "several.yaml": "---\n".join(map(a_document, "bac")),
    }
    due = [*map(a_due, files), a_due("several.yaml", "c"), a_due("several.yaml", "c", "other", "1")]

    apply_patch(comment_on(tmp_path, files, due), tmp_path)

    several = read_annotations(tmp_path / "several.yaml")
    assert several == {"b": None, "a": {KEY: VALUE}, "c": {KEY: VALUE, "other": "1"}}
    assert all(read_annotations(tmp_path / file)["a"] == {KEY: VALUE} for file in files)
    assert (tmp_path / "plain.yaml").read_text().endswith("\nspec:\n  vlan: 10\n")


@pytest.mark.parametrize(
    "text",
    [
        a_document("a").replace("\n", "\r\n"),
        a_document("a", "  # <!-- gitops-ctl:delivery -->\n"),
        a_document("a", "  # password: hunter2-not-real\n"),
        f"{START}metadata: {{name: a, labels: {{password: hunter2-not-real}}}}\n",
        a_document("other"),
    ],
    ids=["line ends that a forge changes", "marker", "secret", "secret in the edited line", "not on the branch"],
)
def test_a_file_that_no_patch_can_carry_is_listed_with_its_value(tmp_path, text):
    files = {"odd.yaml": text, **{f"{number}.yaml": a_document("a") for number in range(9)}}
    comment = comment_on(tmp_path, files, map(a_due, files))

    assert (comment.count("```yaml"), comment.count("odd.yaml"), comment.count("\n+++ ")) == (1, 1, 9)
    assert f'```yaml\n{KEY}: "{VALUE}"\n```' in comment
    assert not any(word in comment for word in ("hunter2", "<!--", "\r"))


def test_files_beyond_the_size_of_a_comment_are_counted_and_the_patch_stays_whole(tmp_path):
    files = {f"clusters/network/configs/access-{number}.yaml": a_document("a") for number in range(300)}
    comment = comment_on(tmp_path, files, map(a_due, files))
    apply_patch(comment, tmp_path)

    signed = sum(KEY in (tmp_path / file).read_text() for file in files)
    assert 150 < signed < 300
    assert f"{300 - signed} more files" in comment
    assert len(comment) < MAX_COMMENT_LENGTH
    assert comment.endswith("after the merge.")


async def test_the_patch_ends_the_hold_of_a_pull_request_that_the_controller_has_completed(tmp_path):
    port = (
        ", interfaces: {ethernets: [{type: GigabitEthernet, id: 1/0/1, switchport: {mode: access, access_vlan: 20}}]}"
    )
    site = await CompletedPulls.start(tmp_path)
    await site.change_main({DATA: build_data(10, 20, more=port)})
    repo = site.remote.person
    repo.git("reset", "--hard", "main")
    await site.change_main({ACCESS: site.read(ACCESS).replace("driftPolicy: report", "driftPolicy: revert")})
    repo.git("reset", "--hard", "main")
    site.commit({DATA: build_data(10, more=port)})

    assert (await site.check_pull()).commit
    assert site.report.network.adds_hold
    site.pull_branch()
    apply_patch(site.forge.comments[1], repo.path)
    signed = site.commit({})
    await site.check_pull()
    site.approve()
    await site.check_pull()

    assert (site.report.network.is_held, site.report.consents.count) == (False, 0)
    assert (site.status_of(signed)[0], len(site.git.pushes)) == ("success", 1)


async def test_an_error_that_stale_files_hide_is_shown_with_its_annotation(tmp_path):
    site = await CompletedPulls.start(tmp_path)
    head = site.commit({DATA: build_data(10, 30)})
    errors = tuple(PullDiagnostic("error", "GC2210", f"switch {number} moves") for number in range(2))
    offer = ConsentOffer(tuple(ConsentFile(path, (("a", KEY, path),)) for path in ("inventory.yaml", ACCESS)), 2)
    check = site.check.check

    async def refuse_move(request):
        report = await check(request)
        return report if request.head == head else replace(report, findings=errors, errors=2, consents=offer)

    site.check.check = refuse_move
    site.restart()
    await site.check_pull()

    assert (site.git.pushes, site.status_of(head)[0], site.report.findings) == ([], "failure", errors)
    assert site.report.consents == ConsentOffer(offer.files[:1], 1)


def test_a_value_is_never_cut(tmp_path):
    comment = comment_on(tmp_path, {"a.yaml": a_document("a")}, [a_due("a.yaml", value="x:vlan-1 " * 7000)])
    assert ("x:vlan-1" in comment, "1 more file" in comment) == (False, True)
