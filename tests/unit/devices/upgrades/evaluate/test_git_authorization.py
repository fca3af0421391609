"""Authorization of a rollout's blocks from Git."""

from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
import yaml

from gitops_ctl.api.names import ANNOTATION_OWNER_ID, ANNOTATION_RECREATE
from gitops_ctl.core.errors import NotFound
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.upgrades.evaluate.approval import ApprovalState, evaluate_approval
from gitops_ctl.devices.upgrades.evaluate.git_authorization import APPROVAL, CONTROL, GitAuthorizer, read_block
from gitops_ctl.documents.loader import load
from gitops_ctl.trust.attribution.declared import GitDeclaration
from gitops_ctl.trust.provenance import AcceptedRevision, Provenance
from tests.support.devices.upgrades.authorization import by

HASH = f"sha256:{'a' * 64}"
TREE: Any = {
    "apiVersion": "ops.cisco.vk/v1alpha1",
    "kind": "IOSXESoftwareRollout",
    "metadata": {"name": "spring", "namespace": "prod"},
    "spec": {"approval": {"planHash": HASH}, "control": {"revision": 1, "pause": True}},
}
LIVE: Any = {"spec": TREE["spec"], "status": {"frozenPlan": {"hash": HASH}}}


def declared(**provenance: Any) -> GitDeclaration:
    """The document of the accepted revision; `provenance` is by pointer."""
    loaded = load(yaml.safe_dump(TREE).encode(), file="rollouts/spring.yaml")
    (document,) = loaded.documents
    fields = {(document.place, pointer): who for pointer, who in provenance.get("fields", {}).items()}
    void = {(document.place, pointer): why for pointer, why in provenance.get("void", {}).items()}
    lost = frozenset((document.place, pointer) for pointer in provenance.get("lost", ()))
    revision = AcceptedRevision(
        source=NamespacedName("flux", "network"),
        uid="source-uid",
        url="https://git.example.net/network",
        ref="refs/heads/main",
        commit="c0ffee" * 6,
        tree="",
        store_path=Path("store"),
        provenance=Provenance(fields=fields, void=void, lost=lost),
        generation=1,
        trusted=True,
        effects_allowed=True,
    )
    return GitDeclaration(document, revision)


def test_a_block_has_its_value_and_who_introduced_it() -> None:
    result = declared(fields={"/spec/approval": by("approve")})
    approval, control = read_block(result, APPROVAL), read_block(result, CONTROL)
    assert approval.declared == {"planHash": HASH}
    assert approval.introduced == by("approve")
    assert (control.declared, control.introduced) == ({"revision": 1, "pause": True}, None)
    assert evaluate_approval(LIVE, approval).state is ApprovalState.APPROVED


def test_without_a_document_it_is_said_why_and_nothing_is_proven() -> None:
    block = read_block(GitDeclaration(message="no Sync applied this IOSXESoftwareRollout"), APPROVAL)
    assert block.known
    result = evaluate_approval(LIVE, block)
    assert (result.state, result.reason) == (ApprovalState.REQUIRED, "NotFromGit")
    assert result.message.endswith("no Sync applied this IOSXESoftwareRollout")


def test_whatever_keeps_the_document_away_halts_and_ends_nothing() -> None:
    block = read_block(GitDeclaration(message="SourceNotFound"), APPROVAL)
    assert block.halted
    taken: Any = {"planHash": HASH, "valid": True, "reason": "ExactPlanApproved", "person": "change-approver"}
    assert (
        evaluate_approval({**LIVE, "status": {**LIVE["status"], "approval": taken}}, block).state
        is ApprovalState.APPROVED
    )


@pytest.mark.parametrize("is_in_doubt", [False, True])
def test_only_an_accepted_commit_without_the_document_is_a_revert(is_in_doubt: bool) -> None:
    absent = replace(declared(), document=None, message="it is not there", is_in_doubt=is_in_doubt)
    assert read_block(absent, APPROVAL).is_reverted is not is_in_doubt


def test_before_anybody_looked_nothing_is_known() -> None:
    block = read_block(GitDeclaration(), APPROVAL)
    assert (block.known, block.halted) == (False, False)


@pytest.mark.parametrize("lost", [False, True], ids=["since a new root", "a revoked key"])
def test_only_a_revocation_ends_what_was_accepted(lost: bool) -> None:
    pointers = ("/spec/approval",)
    result = declared(void={"/spec/approval": "it authorises nothing any more"}, lost=pointers if lost else ())
    block = read_block(result, APPROVAL)
    assert block.revoked is lost
    taken: Any = {"planHash": HASH, "valid": True, "reason": "ExactPlanApproved", "person": "change-approver"}
    live = {**LIVE, "status": {**LIVE["status"], "approval": taken}}
    expected = ApprovalState.REQUIRED if lost else ApprovalState.APPROVED
    assert evaluate_approval(live, block).state is expected


class Reader:
    """What the accepted revision has; the same for every object."""

    def __init__(self, result: GitDeclaration) -> None:
        self.found = result

    async def read(self, _obj: Any) -> GitDeclaration:
        return self.found


TAKEN: Any = {
    "planHash": HASH,
    "valid": True,
    "reason": "ExactPlanApproved",
    "person": "change-approver",
    "commit": "c0ffee" * 6,
    "validatedAt": "2026-11-02T12:00:00Z",
}
RUNNING: Any = {
    "metadata": {"uid": "rollout-uid"},
    "spec": TREE["spec"],
    "status": {"frozenPlan": {"hash": HASH}, "approval": TAKEN},
}


@pytest.mark.parametrize("is_withdrawn", [True, False], ids=["revoked since", "not revoked"])
async def test_an_approval_below_a_new_root_ends_when_its_person_is_revoked(is_withdrawn: bool) -> None:
    asked: list[Any] = []

    def withdrawn(_revision: Any, taken: Any) -> bool:
        asked.append(taken)
        return is_withdrawn

    result = declared(void={"/spec/approval": "it has not changed since the pinned root, so it has no introducer"})
    authority = GitAuthorizer(Reader(result), withdrawn=withdrawn)  # type: ignore[arg-type]
    for _ in range(3):
        block = (await authority.authorize(RUNNING)).approval
    assert block.revoked is is_withdrawn
    assert [(item.commit, item.person) for item in asked] == [("c0ffee" * 6, "change-approver")]
    expected = ApprovalState.REQUIRED if is_withdrawn else ApprovalState.APPROVED
    assert evaluate_approval(RUNNING, block).state is expected


async def test_a_reverted_approval_halts_until_git_has_it_again() -> None:
    (document,) = load(yaml.safe_dump({**TREE, "spec": {}}).encode(), file="rollouts/spring.yaml").documents
    reader = Reader(replace(declared(), document=document))
    authority = GitAuthorizer(reader, withdrawn=lambda _revision, _taken: False)  # type: ignore[arg-type]
    blocks = await authority.authorize(RUNNING)
    assert (blocks.approval.halted, blocks.activation.halted) == (True, False)
    assert blocks.is_reverted
    reader.found = declared()
    assert not (await authority.authorize(RUNNING)).halt_message


async def test_an_approval_whose_commit_is_evaluated_needs_no_second_check() -> None:
    def withdrawn(_revision: Any, _taken: Any) -> bool:
        raise AssertionError("nobody asks")

    result = declared(fields={"/spec/approval": by("approve")})
    block = (await GitAuthorizer(Reader(result), withdrawn=withdrawn).authorize(RUNNING)).approval  # type: ignore[arg-type]
    assert not block.revoked


@pytest.mark.parametrize("is_withdrawn", [True, False], ids=["revoked since", "not revoked"])
async def test_an_activation_below_a_new_root_ends_when_its_person_is_revoked(is_withdrawn: bool) -> None:
    asked: list[Any] = []

    def withdrawn(_revision: Any, taken: Any) -> bool:
        asked.append(taken)
        return is_withdrawn and taken.person == "window-owner"

    result = declared(
        void={"/spec/activationApproval": "it has not changed since the pinned root, so it has no introducer"}
    )
    activation = {**TAKEN, "reason": "ActivationAuthorized", "person": "window-owner", "commit": "d0ffee" * 6}
    running = {**RUNNING, "status": {**RUNNING["status"], "activation": activation}}
    authority = GitAuthorizer(Reader(result), withdrawn=withdrawn)  # type: ignore[arg-type]
    for _ in range(3):
        blocks = await authority.authorize(running)
    assert blocks.activation.revoked is is_withdrawn
    assert not blocks.approval.revoked
    assert sorted((item.commit[:6], item.person) for item in asked) == [
        ("c0ffee", "change-approver"),
        ("d0ffee", "window-owner"),
    ]


async def test_a_revocation_that_cannot_be_looked_up_halts_and_ends_nothing() -> None:
    def withdrawn(_revision: Any, _taken: Any) -> bool:
        raise NotFound("the copy has been replaced")

    result = await GitAuthorizer(Reader(declared()), withdrawn=withdrawn).authorize(RUNNING)  # type: ignore[arg-type]
    assert result.halt_message.endswith("cannot check whether change-approver is revoked: the copy has been replaced")
    assert not result.approval.revoked


async def test_a_refused_commit_that_is_pinned_is_asked_again_who_is_revoked() -> None:
    pinned = declared()
    assert pinned.revision is not None
    reader = Reader(GitDeclaration(revision=replace(pinned.revision, effects_allowed=False), message="refused"))
    authority = GitAuthorizer(reader, withdrawn=lambda revision, _taken: revision.effects_allowed)  # type: ignore[arg-type]
    assert not (await authority.authorize(RUNNING)).approval.revoked
    reader.found = pinned
    assert (await authority.authorize(RUNNING)).approval.revoked


def declare_device(serial: str = "SPARE0001", **annotations: str) -> GitDeclaration:
    tree = {
        "apiVersion": "cisco.vk/v1alpha1",
        "kind": "CiscoDevice",
        "metadata": {"name": "a", "annotations": annotations},
        "spec": {"physicalIdentity": serial},
    }
    (document,) = load(yaml.safe_dump(tree).encode(), file="a.yaml").documents
    return GitDeclaration(document, declared().revision)


@pytest.mark.parametrize(
    ("declaration", "is_deleted", "is_owned", "expected"),
    [
        (declare_device(**{ANNOTATION_RECREATE: "old-uid"}), False, True, True),
        (declare_device(**{ANNOTATION_RECREATE: "earlier-uid"}), False, True, False),
        (declare_device("OLD0001", **{ANNOTATION_RECREATE: "old-uid"}), False, True, False),
        (declare_device(), True, True, False),
        (GitDeclaration(message="not declared"), True, True, True),
        (GitDeclaration(message="rejected", is_in_doubt=True), True, True, False),
        (GitDeclaration(), True, True, False),
        (GitDeclaration(message="no Sync"), True, False, False),
    ],
    ids=[
        "replaced",
        "replaced before",
        "erased before",
        "kubectl",
        "retired",
        "in doubt",
        "not read",
        "not from Git",
    ],
)
async def test_only_the_accepted_revision_gives_up_a_device(declaration, is_deleted, is_owned, expected) -> None:
    metadata: Any = {"name": "a", "namespace": "prod", "uid": "old-uid"}
    if is_deleted:
        metadata["deletionTimestamp"] = "2026-11-02T12:00:00Z"
    if is_owned:
        metadata["annotations"] = {ANNOTATION_OWNER_ID: "cluster/prod/network/main:cisco.vk/CiscoDevice:prod/a"}
    device = {
        "apiVersion": "cisco.vk/v1alpha1",
        "kind": "CiscoDevice",
        "metadata": metadata,
        "spec": {"physicalIdentity": "OLD0001"},
    }
    assert await GitAuthorizer(Reader(declaration)).is_device_removed(device) is expected  # type: ignore[arg-type]
