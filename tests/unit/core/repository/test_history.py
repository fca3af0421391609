"""Commit graph walks: first parents, ranges, ancestors, merge bases and shallow clones."""

import random
from contextlib import suppress

import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import NotFound, Refused
from gitops_ctl.core.repository.history import (
    find_merge_bases,
    find_missing_parents,
    is_ancestor,
    list_commits_between,
    list_first_parents,
    list_reachable,
)
from gitops_ctl.core.repository.store import ObjectStore
from tests.support.core.repository.graphs import ShallowHistory, build_random_parents, collect_ancestors
from tests.support.core.repository.repositories import RepoBuilder

pytestmark = pytest.mark.ci


class Graph:
    """Builds commits as raw objects, which is cheap, and refers to them by name."""

    def __init__(self, repo: RepoBuilder) -> None:
        self.repo = repo
        self.ids: dict[str, str] = {}
        self.tree = repo.write_object("tree", b"")

    def commit(self, name, *parents, time=None):
        when = 1767225600 + (len(self.ids) if time is None else time)
        person = f"A <a@example.net> {when} +0000"
        lines = [
            f"tree {self.tree}",
            *(f"parent {self.ids[p]}" for p in parents),
            f"author {person}",
            f"committer {person}",
        ]
        self.ids[name] = self.repo.write_object("commit", ("\n".join(lines) + f"\n\n{name}\n").encode())

    def names(self, ids):
        by_id = {oid: name for name, oid in self.ids.items()}
        return [by_id[oid] for oid in ids]


@pytest.fixture
def graph(repo):
    """Main line a-b-c-f-g; d-e is a branch from a, merged into f."""
    graph = Graph(repo)
    for name, parents in {"a": (), "b": "a", "c": "b", "d": "a", "e": "d", "f": ("c", "e"), "g": "f"}.items():
        graph.commit(name, *parents)
    return graph


@pytest.fixture
def store(repo, open_store):
    return open_store(repo)


def without(repo, *ids):
    """Return a store that lacks these commits, as after a shallow fetch."""
    for oid in ids:
        (repo.git_dir / "objects" / oid[:2] / oid[2:]).unlink()
    return ObjectStore.open(repo.git_dir)


def test_the_first_parent_line_is_oldest_first_and_leaves_out_its_start(graph, store):
    ids = graph.ids
    assert graph.names(list_first_parents(store, ids["g"], stop=ids["a"])) == ["b", "c", "f", "g"]
    assert list_first_parents(store, ids["g"], stop=ids["g"]) == ()


def test_a_tip_that_reaches_the_start_only_through_a_merge_is_malformed(graph, store):
    with pytest.raises(Refused, match="only through the second parent") as caught:
        list_first_parents(store, graph.ids["g"], stop=graph.ids["e"])
    assert caught.value.code is ErrorCode.MALFORMED_OBJECT
    assert "rebase" in caught.value.hint


def test_a_tip_that_does_not_descend_from_the_start_is_a_rewritten_history(graph, store):
    with pytest.raises(Refused, match="does not descend") as caught:
        list_first_parents(store, graph.ids["c"], stop=graph.ids["d"])
    assert caught.value.code is ErrorCode.HISTORY_REWRITTEN


def test_the_range_holds_merged_in_commits_and_every_commit_stands_after_its_parents(graph, store):
    ids = graph.ids
    result = graph.names(list_commits_between(store, ids["b"], ids["g"]))
    assert sorted(result) == ["c", "d", "e", "f", "g"]
    assert result.index("d") < result.index("e") < result.index("f")
    assert result[-1] == "g"
    assert list_commits_between(store, ids["g"], ids["g"]) == ()
    assert list_commits_between(store, ids["g"], ids["b"]) == ()


def test_ancestors_and_merge_bases(graph, store):
    ids = graph.ids
    assert is_ancestor(store, ids["a"], ids["g"])
    assert is_ancestor(store, ids["g"], ids["g"])
    assert not is_ancestor(store, ids["g"], ids["a"])
    assert graph.names(find_merge_bases(store, ids["c"], ids["e"])) == ["a"]
    assert graph.names(find_merge_bases(store, ids["b"], ids["g"])) == ["b"]


def test_a_criss_cross_has_two_merge_bases_and_unrelated_histories_none(repo, store):
    graph = Graph(repo)
    for name, parents in {"a": (), "b": "a", "c": "a", "d": ("b", "c"), "e": ("c", "b"), "x": ()}.items():
        graph.commit(name, *parents)
    assert sorted(graph.names(find_merge_bases(store, graph.ids["d"], graph.ids["e"]))) == ["b", "c"]
    assert find_merge_bases(store, graph.ids["a"], graph.ids["x"]) == ()


def test_a_shallow_edge_is_a_missing_parent_and_never_a_root(graph, repo):
    ids = graph.ids
    with without(repo, ids["a"]) as store:
        assert graph.names(find_missing_parents(store, [ids["b"], ids["d"], ids["g"]])) == ["a"]
        for question in (
            lambda: list_first_parents(store, ids["g"], stop="0" * 40),
            lambda: is_ancestor(store, "0" * 40, ids["g"]),
            lambda: find_merge_bases(store, ids["c"], ids["e"]),
            lambda: list_commits_between(store, ids["a"], ids["g"]),
        ):
            with pytest.raises(NotFound) as caught:
                question()
            assert caught.value.code is ErrorCode.HISTORY_UNAVAILABLE


def test_a_range_is_complete_as_soon_as_what_lies_below_its_start_does_not_matter(graph, repo):
    ids = graph.ids
    with without(repo, ids["a"], ids["b"], ids["d"]) as store:
        assert graph.names(list_commits_between(store, ids["f"], ids["g"])) == ["g"]
        assert sorted(graph.names(list_reachable(store, [ids["g"]]))) == ["c", "e", "f", "g"]


def test_a_library_view_of_a_shallow_clone_is_not_used(graph, repo):
    ids = graph.ids
    repo.git_dir.joinpath("shallow").write_text(f"{ids['c']}\n")
    with ObjectStore.open(repo.git_dir) as store:
        assert graph.names(store.links(ids["c"]).parents) == ["b"]


def seeds(count):
    """A third of them every day."""
    return [pytest.param(seed, marks=pytest.mark.soak if seed >= count // 3 else ()) for seed in range(count)]


@pytest.mark.slow
@pytest.mark.parametrize("seed", seeds(12))
def test_answers_are_those_of_git_in_random_histories(repo, open_store, seed):
    dice = random.Random(seed)
    graph = Graph(repo)
    for number in range(40):
        known = list(graph.ids)
        parents = dice.sample(known[-8:], min(len(known), dice.choice((1, 1, 1, 2)))) if known else []
        graph.commit(f"c{number}", *parents)
    store = open_store(repo)
    for _ in range(25):
        one, other = dice.sample(list(graph.ids.values()), 2)
        bases = find_merge_bases(store, one, other)
        assert set(bases) == set(repo.git("merge-base", "--all", one, other).split() if bases else ())
        assert set(list_commits_between(store, one, other)) == set(repo.git("rev-list", other, f"^{one}").split())
        assert is_ancestor(store, one, other) == (one in repo.git("rev-list", other).split())


def answer(question, store, *commits):
    try:
        return question(store, *commits)
    except Refused as error:
        return error.code


@pytest.mark.parametrize("question", [is_ancestor, lambda store, old, new: list_first_parents(store, new, stop=old)])
def test_a_clone_with_gaps_gives_the_response_of_the_whole_history_or_none(question):
    dice, told_in_spite_of_gaps = random.Random(1), 0
    for _ in range(300):
        names = [str(number) for number in range(12)]
        parents = {
            name: tuple(dice.sample(names[:at][-4:], min(at, dice.choice((1, 1, 2))))) for at, name in enumerate(names)
        }
        times = {name: at + dice.randint(-3, 3) for at, name in enumerate(names)}
        whole = ShallowHistory(parents, times=times, held=set(names))
        part = ShallowHistory(parents, times=times, held=set(names[dice.randint(1, 4) :]) - {dice.choice(names)})
        for _ in range(10):
            old, new = dice.sample(names, 2)
            with suppress(NotFound):
                result = answer(question, part, old, new)
                assert result == answer(question, whole, old, new)
                told_in_spite_of_gaps += result in (False, ErrorCode.HISTORY_REWRITTEN)
    assert told_in_spite_of_gaps > 300


def test_one_merge_base_needs_nothing_of_what_lies_below_it(graph, repo):
    graph.commit("h", "g")
    graph.commit("i", "g")
    with without(repo, graph.ids["a"], graph.ids["f"]) as store:
        assert graph.names(find_merge_bases(store, graph.ids["h"], graph.ids["i"])) == ["g"]


@pytest.mark.parametrize("merge", ["0", "9"])
def test_a_merge_without_a_date_needs_no_more_history_than_any_other(merge):
    parents = {"2": ("1",), "3": ("2",), "4": ("2",), merge: ("3", "4")}
    store = ShallowHistory(parents, times={"2": 2, "3": 3, "4": 4, merge: 0}, held=set(parents))
    assert list_commits_between(store, "3", merge) == ("4", merge)


@pytest.mark.parametrize("length", [1, 40])
def test_a_slow_clock_brings_no_older_commit_into_the_range_of_a_merge(repo, open_store, length):
    graph = Graph(repo)
    graph.commit("c0", time=100)
    for number in range(1, length):
        graph.commit(f"c{number}", f"c{number - 1}", time=100 + number)
    graph.commit("side", f"c{length - 1}", time=200)
    graph.commit("main", f"c{length - 1}", time=0)
    graph.commit("merge", "main", "side", time=201)

    result = list_commits_between(open_store(repo), graph.ids["main"], graph.ids["merge"])

    assert graph.names(result) == ["side", "merge"]


def list_clocks(dice: random.Random, names: list[str]) -> list[dict[str, int]]:
    """Right, equal, backward and random times, and right ones with a few that are far off."""
    return [
        {name: int(name) for name in names},
        dict.fromkeys(names, 7),
        {name: -int(name) for name in names},
        {name: dice.randrange(1000) for name in names},
        {name: int(name) + dice.choices((0, -1000, 1000), weights=(15, 2, 1))[0] for name in names},
    ]


def ask_all(store, old, new):
    """The range, the merge bases and the ancestry of two commits, with None where the clone is too short to tell."""
    answers = []
    for question in (list_commits_between, find_merge_bases, is_ancestor):
        try:
            answers.append(question(store, old, new))
        except NotFound:
            answers.append(None)
    return answers


@pytest.mark.parametrize("seed", seeds(6))
@pytest.mark.parametrize("is_shallow", [False, True])
def test_every_clock_gives_the_plain_difference_of_sets(seed, is_shallow):
    dice = random.Random(seed)
    told = 0
    for _ in range(25):
        parents = build_random_parents(dice, 80)
        names = list(parents)
        reached = collect_ancestors(parents)
        held = set(names[dice.randint(1, 20) :]) - {dice.choice(names)} if is_shallow else set(names)
        stores = [ShallowHistory(parents, times=times, held=held) for times in list_clocks(dice, names)]
        for _ in range(10):
            old, new = dice.sample(names, 2)
            first, *others = [ask_all(store, old, new) for store in stores]
            assert others == [first] * len(others)
            assert is_shallow or None not in first

            between, bases, descends = first
            common = reached[old] & reached[new]
            best = common.difference(*(reached[name] - {name} for name in common))
            assert between is None or set(between) == reached[new] - reached[old]
            assert bases in (None, tuple(sorted(best)))
            assert descends in (None, old in reached[new])
            told += between is not None
    assert told > 15


def test_a_slow_clock_on_the_main_line_does_not_bring_an_accepted_commit_into_a_later_merge():
    parents = {"0": (), **{str(number): (str(number - 1),) for number in range(1, 41)}}
    parents |= {"first": ("40",), "ann": ("40",), "second": ("ann",), "slow": ("ann",), "left": ("slow",)}
    parents |= {"merge-1": ("left", "first"), "merge-2": ("merge-1", "second")}
    times = {name: at for at, name in enumerate(parents)} | {"slow": -1000}
    store = ShallowHistory(parents, times=times, held=set(parents))

    assert list_commits_between(store, "merge-1", "merge-2") == ("second", "merge-2")


@pytest.mark.parametrize("wrong", ["", "main", "side", "merge", "tip", "all"])
@pytest.mark.parametrize("time", [0, 10**9])
def test_the_walks_for_a_new_merge_read_no_more_of_a_long_history_than_of_a_short_one(wrong, time):
    def count_read(length):
        parents = {"0": (), **{str(number): (str(number - 1),) for number in range(1, length + 1)}}
        parents |= {"side": (str(length - 3),), "main": (str(length),), "merge": ("main", "side"), "tip": ("merge",)}
        times = {name: time if wrong in (name, "all") else 1 + at for at, name in enumerate(parents)}
        store = ShallowHistory(parents, times=times, held=set(parents))
        assert list_commits_between(store, "main", "merge") == ("side", "merge")
        assert list_commits_between(store, "merge", "tip") == ("tip",)
        assert find_merge_bases(store, "main", "side") == (str(length - 3),)
        return len(store.read)

    assert count_read(1000) == count_read(100)
