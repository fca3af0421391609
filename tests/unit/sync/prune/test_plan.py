"""Prune decisions: classification of entries, the guards and the consent digest."""

import hashlib
from collections.abc import Mapping
from dataclasses import replace

import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.sync.desired.order import Deletion
from gitops_ctl.sync.model import UNSEEN, DesiredState, HeldObject, InventoryEntry, LiveObservation, LiveView
from gitops_ctl.sync.prune.plan import (
    PruneInputs,
    PruneSpec,
    check_size_guard,
    classify_candidates,
    compute_set_digest,
    find_candidates,
    find_in_doubt,
    get_propagation,
    list_hidden,
    list_ignored,
)
from tests.support.sync.builders import OTHER, OWNER, config_map, desired, entry, state_of

BROKEN = HeldObject(ObjectId("", "File", "", "bad.yaml"), ErrorCode.YAML_SYNTAX, "no YAML", "bad.yaml", 1)


def stale(name: str, *, kind: str = "ConfigMap", group: str = "", uid: str = "") -> InventoryEntry:
    return InventoryEntry(ObjectId(group, kind, "lab", name), "v1", uid or f"uid-{name}", "sha256:d", "sha256:live")


def live(result: InventoryEntry, **changes: object) -> LiveView:
    members = {
        "uid": result.uid,
        "version": "1",
        "digest": "sha256:live",
        "owner": OWNER.format_annotation(result.id),
        **changes,
    }
    return LiveView(**members)  # type: ignore[arg-type]


def sort(shown: Mapping[InventoryEntry, LiveObservation], *, listed: frozenset[ObjectId] = frozenset(), **more: object):  # type: ignore[no-untyped-def]
    seen = {item.id: value for item, value in shown.items()}
    facts = PruneInputs(OWNER, lambda item: seen[item.id], lambda item: item in listed, **more)  # type: ignore[arg-type]
    return classify_candidates(shown, inputs=facts)


def test_only_entries_that_nothing_in_git_stands_behind_are_candidates() -> None:
    one = desired()
    gone, hidden, broken = stale("gone"), stale("hidden"), stale("broken")
    state = DesiredState({one.id: one}, hidden=frozenset({hidden.id}), broken_files={"bad.yaml": BROKEN})
    entries = [entry(one), gone, hidden, InventoryEntry(broken.id, "v1", "u", file="bad.yaml")]
    assert find_candidates(state, entries) == (gone,)
    assert list_hidden(state, {item.id: item for item in entries}) == (hidden.id,)


def test_an_ignored_object_is_listed_and_never_pruned() -> None:
    state = state_of(config_map(annotations={"gitops-ctl.dev/apply": "Ignore"}))
    (item,) = state.objects
    held = {item: InventoryEntry(item, "v1", "u")}
    assert find_candidates(state, held.values()) == ()
    assert list_ignored(state, held) == (item,)


def test_each_entry_has_one_outcome() -> None:
    doomed, gone, taken, kept, blind, going = (
        stale(name) for name in ("doomed", "gone", "taken", "kept", "blind", "going")
    )
    result = sort(
        {
            doomed: live(doomed),
            gone: None,
            taken: live(taken, owner=OTHER.format_annotation(taken.id)),
            kept: live(kept, prune_disabled=True),
            blind: UNSEEN,
            going: live(going, terminating=True),
        }
    )
    assert [item.entry for item in result.to_delete] == [doomed]
    assert set(result.released) == {gone.id, taken.id}
    assert result.kept == {kept.id: "its annotation disables prune"}
    assert result.unknown == (blind.id,)
    assert result.terminating == (going.id,)


def test_an_entry_whose_apply_nobody_saw_is_ours_only_by_our_mark() -> None:
    mine, plain, theirs = (InventoryEntry(stale(name).id, "v1") for name in ("mine", "plain", "theirs"))
    shown = {
        mine: live(mine, uid="u1"),
        plain: live(plain, uid="u2", owner=""),
        theirs: live(theirs, uid="u3", owner=OTHER.format_annotation(theirs.id)),
    }
    result = sort(shown)
    assert [item.entry for item in result.to_delete] == [mine]
    assert set(result.released) == {plain.id, theirs.id}


def test_D08_without_prune_everything_is_kept_and_says_so() -> None:
    item = stale("a")
    assert sort({item: live(item)}, enabled=False).kept == {item.id: "spec.prune.enabled is not set"}


def test_R07_what_another_sync_lists_is_let_go_once_that_one_has_taken_it_over() -> None:
    item = stale("shared")
    listed = frozenset({item.id})
    waiting = sort({item: live(item)}, listed=listed)
    assert (waiting.to_delete, waiting.released) == ((), ()), "our mark is still on it: it stays in our inventory"
    assert waiting.kept == {item.id: "another Sync declares it and has not adopted it yet"}
    assert sort({item: live(item, owner=OTHER.format_annotation(item.id))}, listed=listed).released == (item.id,)


def test_R11_one_uid_under_two_groups_is_one_object() -> None:
    old = stale("web", kind="Ingress", group="extensions", uid="same")
    assert sort({old: live(old)}, live_uids=frozenset({"same"})).released == (old.id,)


def test_an_object_that_somebody_made_anew_is_not_ours_unless_it_carries_our_mark() -> None:
    item = stale("a")
    assert sort({item: live(item, uid="new", owner="")}).released == (item.id,)
    assert [item.entry for item in sort({item: live(item, uid="new")}).to_delete] == [item]


def _set(count: int) -> tuple[Deletion, ...]:
    return tuple(Deletion(stale(f"n{number}")) for number in range(count))


@pytest.mark.parametrize(
    ("doomed", "remaining", "total", "spec", "blocked"),
    [
        pytest.param(0, 0, 0, PruneSpec(), False, id="nothing goes"),
        pytest.param(5, 1, 6, PruneSpec(), False, id="five are few"),
        pytest.param(6, 18, 24, PruneSpec(), False, id="a quarter"),
        pytest.param(6, 17, 23, PruneSpec(), True, id="R02 more than a quarter"),
        pytest.param(6, 17, 23, PruneSpec(max_percent=30), False, id="R02 a higher limit"),
        pytest.param(1, 0, 1, PruneSpec(), True, id="R01 the last document"),
        pytest.param(1, 0, 1, PruneSpec(allow_empty=True), False, id="R01 allowed to be empty"),
        pytest.param(6, 0, 6, PruneSpec(allow_empty=True), True, id="allowEmpty does not lift the share"),
    ],
)
def test_the_guard(doomed: int, remaining: int, total: int, spec: PruneSpec, blocked: bool) -> None:
    assert bool(check_size_guard(_set(doomed), remaining=remaining, total=total, spec=spec).message) is blocked


def test_R02_a_consent_fits_exactly_one_set() -> None:
    result = _set(8)
    spec = PruneSpec(consent=compute_set_digest(result))
    evaluated = check_size_guard(result, remaining=1, total=9, spec=spec)
    assert evaluated.consented
    assert not evaluated.message
    assert check_size_guard(result[1:], remaining=1, total=8, spec=spec).message


def test_the_message_names_objects_digest_and_the_way_out() -> None:
    result = _set(12)
    evaluated = check_size_guard(result, remaining=0, total=12, spec=PruneSpec())
    assert "ConfigMap/lab/n0" in evaluated.message
    assert "and 2 more" in evaluated.message
    assert f"gitops-ctl.dev/allow-prune: {evaluated.digest}" in evaluated.message


def test_the_digest_is_over_sorted_lines_with_uids() -> None:
    text = "/ConfigMap/lab/n0/uid-n0\n/ConfigMap/lab/n1/uid-n1\n"
    assert compute_set_digest(reversed(_set(2))) == f"sha256:{hashlib.sha256(text.encode()).hexdigest()}"


@pytest.mark.parametrize(
    ("kind", "asked", "expected"),
    [
        ("Deployment.apps", "", "Foreground"),
        ("CronJob.batch", "", "Foreground"),
        ("CiscoDevice.cisco.vk", "", "Foreground"),
        ("ConfigMap", "", "Background"),
        ("Namespace", "", "Background"),
        ("Deployment.apps", "Orphan", "Orphan"),
        ("ConfigMap", "Foreground", "Foreground"),
    ],
)
def test_R10_propagation_is_chosen_per_kind_and_by_annotation(kind: str, asked: str, expected: str) -> None:
    name, _, group = kind.partition(".")
    item = stale("x", kind=name, group=group)
    assert get_propagation(item, live(item, propagation=asked)) == expected


SPACE = InventoryEntry(ObjectId("", "Namespace", "", "lab"), "v1", "uid-lab")
DEFINITION = InventoryEntry(
    ObjectId("apiextensions.k8s.io", "CustomResourceDefinition", "", "vlans.example.net"), "v1", "uid-d"
)
VLAN = stale("ten", kind="Vlan", group="example.net")


@pytest.mark.parametrize("holder", [SPACE, DEFINITION], ids=["namespace", "definition"])
@pytest.mark.parametrize("why", ["annotated", "annotated-and-unseen", "declared"])
def test_what_would_take_along_an_object_that_stays_is_kept(holder: InventoryEntry, why: str) -> None:
    shown: dict[InventoryEntry, LiveObservation] = {holder: live(holder)}
    if why != "declared":
        shown[replace(VLAN, prune_disabled=True)] = live(VLAN) if why == "annotated" else UNSEEN
    result = sort(shown, declared=[VLAN.id] if why == "declared" else [], get_plural=lambda _kind: "vlans")
    assert result.to_delete == ()
    assert result.kept[holder.id] == f"deleting it would also delete {VLAN.id}, which is kept"


def test_a_namespace_and_a_definition_go_when_all_that_they_hold_goes() -> None:
    elsewhere = ObjectId("", "ConfigMap", "other", "a")
    shown = {item: live(item) for item in (SPACE, DEFINITION, VLAN)}
    result = sort(shown, declared=[elsewhere], get_plural=lambda kind: f"{kind.kind.lower()}s")
    assert {item.entry for item in result.to_delete} == shown.keys()


def test_a_failed_render_keeps_everything_but_rbac_objects() -> None:
    kinds = (("apps", "Deployment"), ("rbac.authorization.k8s.io", "RoleBinding"))
    entries = [InventoryEntry(ObjectId(*kind, "lab", "a"), "v1", "uid", "", "", "site/a.yaml") for kind in kinds]
    assert find_in_doubt(entries, states=[DesiredState({}, is_unrendered=True)]) == {entries[0].id}
