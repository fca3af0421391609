"""Untrusted text never becomes a branch name or markup, and secrets never leak."""

import re

import hypothesis.strategies as st
import pytest
from hypothesis import given

from gitops_ctl.api.gitops.kinds import parse_proposal
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.repository.remote.fetch import Ref
from gitops_ctl.documents.edit.editor import EmbeddedLocation, SpliceRefused, YamlEdit
from gitops_ctl.git.forge.file_edits import CompletedCommit, Ratification, apply_edits, parse_edits
from gitops_ctl.git.forge.marker import (
    BEGIN,
    Marker,
    MarkerState,
    format_marker,
    get_search_text,
    is_same_body,
    read_marker,
    replace_block,
)
from gitops_ctl.git.forge.messages import (
    MAX_BODY,
    MAX_TITLE,
    MessageInputs,
    format_body,
    format_code,
    format_commit_message,
    format_completing_text,
    format_diff,
    format_manual_steps,
    format_title,
)
from gitops_ctl.git.forge.proposal_request import DesiredProposal, build_proposal
from gitops_ctl.git.proposal.branch_name import PREFIX, add_suffix, build_branch_name, parse_suffix
from tests.support.api.proposals import a_proposal
from tests.support.git.proposal.harness import ADD, PURPOSE, REPLACE, SUBJECT, TEXT, VALUES

pytestmark = pytest.mark.ci

HEX, COMMIT = "sha256:" + "0a" * 32, "5f2b" * 10
MARKER = Marker(PURPOSE, "7f1c", HEX, COMMIT, COMMIT, (HEX,))
HOSTILE = [
    "..",
    "@{",
    "a b",
    "x" * 300,
    "-x",
    "refs/heads/main",
    "a..b",
    "ü/ñ",
    "$(touch /tmp/x)",
    "\x00\n",
    "",
    ".lock",
    "~^:?*[\\",
]
SECRET = "ghp_" + "a1B2" * 9


@pytest.mark.parametrize("name", HOSTILE)
def test_P14_a_branch_name_comes_from_a_hash_whatever_the_subject_is_called(name: str):
    branch = build_branch_name(ObjectId("g", "Kind", "ns", name), purpose=name)
    assert re.fullmatch(r"gitops-ctl/[a-z0-9]([a-z0-9-]{0,38}[a-z0-9])?-[0-9a-f]{16}", branch)
    Ref("branch", branch)
    assert branch != build_branch_name(ObjectId("g", "Kind", "ns", name + "x"), purpose=name)
    assert branch != build_branch_name(ObjectId("g", "Kind", "ns", name), purpose=name + "x")


@pytest.mark.property
@given(st.text(), st.text(), st.text())
def test_P14_every_text_gives_a_safe_name_and_always_the_same(kind: str, name: str, purpose: str):
    branch = build_branch_name(ObjectId("g", kind, "ns", name), purpose=purpose)
    assert len(branch) <= len(PREFIX) + 40 + 17
    assert re.fullmatch(r"[a-z0-9/-]+", branch)
    assert branch == build_branch_name(ObjectId("g", kind, "ns", name), purpose=purpose)


def test_suffixes_are_counted_and_only_those_of_the_subject():
    first = build_branch_name(SUBJECT, purpose=PURPOSE)
    assert [parse_suffix(add_suffix(first, n), first=first) for n in (1, 2, 9, 10, 123)] == [1, 2, 9, 10, 123]
    assert [parse_suffix(name, first=first) for name in ("main", f"{first}-02", f"{first}x", f"{first}-1", "")] == [
        0
    ] * 5


def test_a_marker_is_read_back_and_holds_no_two_hyphens():
    marker = Marker("a--b/---->", "u--1", HEX, COMMIT, COMMIT)
    line = format_marker(marker)
    assert "--" not in line.removeprefix("<!--").removesuffix("-->")
    assert line.count(">") == 1
    assert read_marker(f"text\n\n{line}\n") == marker
    assert get_search_text("a--b/---->") in line


@pytest.mark.parametrize(
    "change",
    [
        lambda line: line.replace('"v":1', '"v":2'),
        lambda line: line.replace('"op":"7f1c",', ""),
        lambda line: line.replace(COMMIT, "HEAD"),
        lambda line: line.replace("}", ',"x":1}'),
        lambda line: line.replace("{", "{{"),
        lambda line: line + "\n" + line,
        lambda line: line.replace(HEX, "md5:0"),
        lambda line: line[:-4],
        lambda line: line.replace('"v":1', f'"v":{"[" * 60_000}'),
    ],
)
def test_a_marker_that_someone_edited_is_damaged(change):
    assert read_marker(f"{BEGIN}\nx\n\n{change(format_marker(MARKER))}") is MarkerState.DAMAGED


def test_a_body_without_our_words_has_no_marker():
    assert read_marker("Just a change.") is MarkerState.ABSENT
    assert read_marker("") is MarkerState.ABSENT


@pytest.mark.property
@given(st.text(max_size=200), st.text(max_size=200))
def test_peoples_text_around_the_block_stays(before: str, after: str):
    first = replace_block("", text="one", marker=MARKER)
    body = f"{before}\n{first}\n{after}"
    second = replace_block(body, text="two", marker=MARKER)
    if "gitops-ctl" in before + after:
        return
    normal = body.replace("\r\n", "\n").replace("\r", "\n")
    assert second == normal.replace("one", "two", 1) or "one" in before + after
    assert read_marker(second) == MARKER


def test_line_ends_that_a_forge_changes_are_no_difference():
    body = replace_block("Hello.", text="one\ntwo", marker=MARKER)
    assert is_same_body(body, body.replace("\n", "\r\n") + "\r\n")
    assert not is_same_body(body, body.replace("two", "three"))


def reported(why: str = "site-1 waits", **changes: object) -> MessageInputs:
    least = {
        "subject": SUBJECT,
        "purpose": PURPOSE,
        "edits": (REPLACE, ADD),
        "notes": (),
        "branch": "gitops-ctl/x-0123456789abcdef",
        "base": "main",
        "expires": None,
    }
    return MessageInputs(explanation=why, **{**least, **changes})  # type: ignore[arg-type]


def test_the_body_says_what_waits_the_exact_values_where_how_to_merge_and_what_comes_next():
    body = format_body(reported())
    for words in (
        "TalosCluster.ichor.maesh.dev/team-a/site-1",
        VALUES,
        "`/kubeProxyReplacement`: `false` becomes `true`",
        "`/k8sServicePort`: add `7445`",
        "**Deadline:** none",
        "git merge --no-ff -S FETCH_HEAD",
        "a fast-forward is rejected",
        "Next steps",
        "Manual alternative",
    ):
        assert words in body


def test_nothing_waits_for_a_ratification():
    assert "waiting" not in format_body(reported("Ratify it", edits=Ratification(COMMIT))).lower()


@pytest.mark.parametrize("before", ["", "x\n", "x\r", "x\x85", "x\u2028", "x" * 5000], ids=range(6))
def test_a_subject_stays_one_short_line_of_a_completing_commit_and_is_no_trailer(before):
    lines = format_completing_text([CompletedCommit(COMMIT, f"{before}Gitops-Emergency: down")]).splitlines()
    assert (len(lines), len(lines[0]) <= MAX_TITLE, max(map(len, lines)) < 2 * MAX_TITLE) == (4, True, True)
    assert not any(line.startswith("Gitops-") for line in lines)


def test_a_branch_that_is_not_verified_takes_any_merge():
    body = format_body(reported(is_verified=False))
    assert "in any way" in body
    assert [words for words in ("rejected", "allowSquash", "git merge") if words in body] == []


INJECTIONS = [
    "# Title",
    "@admins please",
    "closes #1",
    "[x](https://evil.example.net)",
    "<img src=x>",
    "```\n# out",
    "<!-- gitops-ctl {}",
    "![](x)",
]


@pytest.mark.parametrize("text", INJECTIONS)
def test_P15_markup_from_objects_and_files_stays_inside_code(text: str):
    edit = ("a`b.yaml", YamlEdit(0, "/k", "replace", text, text))
    body = format_body(reported(why=f"first\n{text}", edits=(edit,), notes=(text,)))
    outside = _without_code(body)
    for part in ("# Title", "@admins", "closes #1", "evil.example.net", "<img", "# out", "gitops-ctl {", "![]("):
        assert part not in outside
    assert read_marker(replace_block("", text=body, marker=MARKER)) == MARKER
    title = format_title(reported(why=text))
    assert not set(title) & set("@#<>[]!`*")


def _without_code(body: str) -> str:
    body = re.sub(r"^(`{3,})[^\n]*\n.*?^\1$", "", body, flags=re.MULTILINE | re.DOTALL)
    return re.sub(r"(?<!`)(`+)(?!`)(.+?)(?<!`)\1(?!`)", "", body)


def test_P15_a_secret_is_shown_nowhere():
    edit = (VALUES, YamlEdit(0, "/auth/password", "replace", "hunter2hunter2", "hunter3hunter3"))
    token = (VALUES, YamlEdit(0, "/x", "add", after=f"https://u:{SECRET}@git.example.net"))
    texts = reported(why=f"use {SECRET}", edits=(edit, token), notes=(f"line 3: {SECRET}",))
    everything = (
        format_body(texts)
        + format_title(texts)
        + format_manual_steps(texts.edits)
        + format_commit_message(texts, operation="o", content=HEX)
    )
    for secret in (SECRET, "hunter2", "hunter3"):
        assert secret not in everything
    after = apply_edits(
        lambda _: (0o100644, f"a: 1\ntoken: {SECRET}\n".encode()), (("a.yaml", YamlEdit(0, "/a", "replace", 1, 2)),)
    )
    assert SECRET not in format_diff(after)
    assert "+a: 2" in format_diff(after)


def test_P15_the_diff_shows_no_neighbouring_line():
    text = b"env:\n- name: DB_PASSWORD\n  value: hunter2hunter2\na: 1\n"
    diff = format_diff(apply_edits(lambda _: (0o100644, text), (("a.yaml", YamlEdit(0, "/a", "replace", 1, 2)),)))
    assert diff.splitlines()[2:] == ["@@ -4 +4 @@", "-a: 1", "+a: 2"]


@pytest.mark.slow
def test_P15_long_texts_are_cut():
    edits = tuple((f"f{n}.yaml", YamlEdit(0, "/k", "replace", "a" * 5000, "b" * 5000)) for n in range(64))
    texts = reported(why="x" * 100_000, edits=edits, notes=("n" * 9000,) * 300)
    assert len(format_body(texts)) <= MAX_BODY
    assert "and 24 more" in format_body(texts)
    assert len(format_title(texts)) <= MAX_TITLE


@pytest.mark.property
@given(st.text())
def test_P15_a_code_span_has_one_line_and_is_closed(text: str):
    span = format_code(text)
    assert "\n" not in span
    fence = re.match(r"`+", span)
    assert fence is not None
    assert span.endswith(fence[0])
    assert fence[0] not in span[len(fence[0]) : -len(fence[0])]


def test_the_commit_message_names_operation_and_content():
    message = format_commit_message(reported(), operation="7f1c", content=HEX)
    assert message.splitlines()[-3:] == [
        f"Gitops-Ctl-Purpose: {PURPOSE}",
        "Gitops-Ctl-Operation: 7f1c",
        f"Gitops-Ctl-Content: {HEX}",
    ]


NESTED = (
    "spec:\n  source:\n    helm:\n      values: |\n        a: |\n          kubeProxyReplacement: false\n        b: 1\n"
)


@pytest.mark.parametrize(
    ("text", "edits", "after"),
    [
        (
            TEXT,
            (REPLACE, ADD),
            TEXT.replace("false", "true").replace("# for now\n", "# for now\nk8sServicePort: 7445\n"),
        ),
        (
            "metadata:\n  name: site-1\n  annotations:\n    ichor.maesh.dev/confirm-kube-proxy-switch: replaced\n",
            (
                (
                    VALUES,
                    YamlEdit(
                        0, "/metadata/annotations/ichor.maesh.dev~1confirm-kube-proxy-switch", "remove", "replaced"
                    ),
                ),
            ),
            "metadata:\n  name: site-1\n",
        ),
        (
            NESTED,
            ((VALUES, YamlEdit(0, "/spec/source/helm/values", "replace", 1, 2, (EmbeddedLocation(0, "/b"),))),),
            NESTED.replace("b: 1", "b: 2"),
        ),
        (
            NESTED,
            (
                (
                    VALUES,
                    YamlEdit(
                        0,
                        "/spec/source/helm/values",
                        "replace",
                        False,
                        True,
                        (EmbeddedLocation(0, "/a"), EmbeddedLocation(0, "/kubeProxyReplacement")),
                    ),
                ),
            ),
            NESTED.replace("false", "true"),
        ),
    ],
    ids=["replace and add", "clean-up of a consent", "one level inside", "two levels inside"],
)
def test_changes_become_exactly_these_lines(text: str, edits: tuple[tuple[str, YamlEdit], ...], after: str):
    done = apply_edits(lambda path: (0o100644, text.encode()) if path == VALUES else None, edits)
    assert done.files[VALUES][1].decode() == after
    assert apply_edits(lambda _: done.files[VALUES], edits).changed == frozenset()
    assert parse_edits([]) == ()


@pytest.mark.parametrize(
    ("change", "reported"),
    [
        ({"op": "add", "from": 1, "to": 2}, "an add must not have a from value"),
        ({"op": "remove", "from": 1, "to": 2}, "a remove must not have a to value"),
    ],
)
def test_a_change_that_says_two_things_is_rejected(change: dict[str, object], reported: str):
    changes = parse_proposal(a_proposal(changes=[{"file": VALUES, "pointer": "/a", **change}])).spec.changes
    with pytest.raises(Refused, match=reported) as error:
        parse_edits(changes)
    assert error.value.code is ErrorCode.CHANGE_INVALID
    assert error.value.subject == "changes[0]"


def test_what_a_domain_asks_for_is_what_the_controller_reads():
    edits = (REPLACE, ADD, (VALUES, YamlEdit(1, "/a", "remove", "x", inner=(EmbeddedLocation(0, "/b"),))))
    desired = DesiredProposal("team-a", "site-1-cni", "network", a_proposal()["spec"]["subject"], PURPOSE, "why", edits)
    tree = build_proposal(desired, owner={"uid": "u"})
    proposal = parse_proposal(tree)
    assert parse_edits(proposal.spec.changes) == edits
    assert proposal.metadata.annotations == {"gitops-ctl.dev/why": "why"}
    assert tree["metadata"]["ownerReferences"] == [{"uid": "u"}]  # type: ignore[index,call-overload]


def test_a_file_that_is_not_there_is_rejected_unless_something_is_only_taken_away():
    with pytest.raises(SpliceRefused, match="there is no such file"):
        apply_edits(lambda _: None, (REPLACE,))
    assert apply_edits(lambda _: None, ((VALUES, YamlEdit(0, "/a", "remove", 1)),)).files == {}
