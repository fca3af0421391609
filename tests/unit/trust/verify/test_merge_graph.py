"""Which first-parent commit has brought a commit in."""

import random
from collections import Counter

from gitops_ctl.core.errors import NotFound
from gitops_ctl.trust.verify.merge_graph import MergeGraph
from tests.support.core.repository.graphs import ShallowHistory, build_random_parents, collect_ancestors


def find_tip(graph, commit):
    try:
        step = graph.find_step(commit)
    except NotFound:
        return None
    assert commit in step
    return step.tip


def test_a_commit_belongs_to_its_oldest_descendant_and_a_clone_with_gaps_names_no_other():
    dice = random.Random(1)
    seen = Counter()
    for _ in range(200):
        parents = build_random_parents(dice, 20)
        ancestors = collect_ancestors(parents)
        line = [list(parents)[-1]]
        while parents[line[0]]:
            line.insert(0, parents[line[0]][0])
        line = line[len(line) // 3 :]

        times = {name: dice.randrange(20) for name in parents}
        held = set(parents) - set(dice.sample(sorted(parents), 3)) | set(line)
        whole = MergeGraph(ShallowHistory(parents, times=times, held=set(parents)), root=line[0], tip=line[-1])
        partial = MergeGraph(ShallowHistory(parents, times=times, held=held), root=line[0], tip=line[-1])

        for commit in parents:
            oldest = next((tip for tip in line if commit == tip or commit in ancestors[tip]), None)
            expected = None if oldest == line[0] else oldest
            found = find_tip(partial, commit)
            assert find_tip(whole, commit) == expected
            assert found in (expected, None)
            if expected not in (None, commit):
                seen["found" if found else "unknown"] += 1
    assert seen.keys() == {"found", "unknown"}


def test_the_steps_of_all_merged_commits_take_a_number_of_reads_that_grows_as_the_history(monkeypatch):
    def count_reads(merges):
        parents = {"main0": ()}
        for number in range(1, merges + 1):
            parents[f"topic{number}"] = (f"main{number - 1}",)
            parents[f"main{number}"] = (f"main{number - 1}", f"topic{number}")
        store = ShallowHistory(parents, times={name: time for time, name in enumerate(parents)}, held=set(parents))
        reads = []
        read = store.links
        monkeypatch.setattr(store, "links", lambda commit: reads.append(commit) or read(commit))

        graph = MergeGraph(store, root="main0", tip=f"main{merges}")
        for number in range(1, merges + 1):
            assert graph.find_step(f"topic{number}").tip == f"main{number}"
        return len(reads)

    assert count_reads(200) < 11 * count_reads(20)
