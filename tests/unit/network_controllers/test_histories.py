"""Random edits, reverts, renames and 5xx replies, on a controller that also has another team's objects.

After each green commit, the controller has changed exactly as the plan said. The other team's objects never change.
"""

import copy
import json
import re
from importlib import import_module
from random import Random, SystemRandom

import pytest

from gitops_ctl.api.names import PRODUCT_BY_ADAPTER
from gitops_ctl.lab.simulators.controllers.server import Fault
from tests.support.network_controllers.commits import OWN
from tests.support.network_controllers.conformance import is_mutation
from tests.support.network_controllers.engine import start_on_double, summarize

HISTORIES = [
    import_module(f"tests.support.network_controllers.histories.{name}").HISTORY for name in PRODUCT_BY_ADAPTER
]
PRODUCTS = pytest.mark.parametrize("product", HISTORIES)


def list_planned(plan, history):
    """Return the sign of each object that the plan adds, changes or deletes."""
    lines = (re.fullmatch(r"([-+~]) (\S+) (.+?)( \(.*\))?", line) for line in plan.effects)
    return {f"{line[2]} {line[3]}": line[1] for line in lines if line and line[2] not in history.pushes}


def list_changed(before, after):
    signs = dict.fromkeys(after.keys() - before.keys(), "+") | dict.fromkeys(before.keys() - after.keys(), "-")
    return signs | {name: "~" for name in before.keys() & after.keys() if before[name] != after[name]}


class Engineer:
    """Commits changes, follows the hints until each has landed, and judges the controller."""

    def __init__(self, engine, history, policy):
        self.engine = engine
        self.history = history
        self.policy = policy
        self.requests = 0
        self.theirs = self.read_theirs()
        assert len(self.theirs) > 1

    def read(self):
        return copy.deepcopy(self.history.read_objects(self.engine.simulator))

    def read_theirs(self):
        return {name: value for name, value in self.read().items() if "theirs" in name}

    async def settle(self):
        for _ in range(20):
            state = summarize(await self.engine.reconcile())
            assert self.read_theirs() == self.theirs
            if state[0] in ("InSync", "Drifted"):
                return state[0]
            assert state == ("Failed", "ApplyFailed")
            await self.answer_failure()
        pytest.fail(json.dumps(await self.engine.read_status(), indent=1))

    async def answer_failure(self):
        """Wait for the retry, or ask for one. Waiting does not repeat a create or a push."""
        if self.history.random.random() < 0.5:
            self.engine.clock.now_s += 3600
            return
        self.requests += 1
        await self.engine.request_reconcile(str(self.requests))

    async def land(self, sections):
        before = self.read()
        self.history.list_pushed(self.engine.simulator)
        plan = await self.engine.commit(sections, **self.policy)
        assert await self.settle() == "InSync", (await self.engine.read_status())["drift"]

        after = self.read()
        text = "\n".join(plan.effects)
        assert list_changed(before, after) == list_planned(plan, self.history), text
        assert [item for item in self.history.list_pushed(self.engine.simulator) if item not in text] == [], text
        old, new, data = (json.dumps(item) for item in (before, after, sections))
        for value in self.history.values:
            assert (value in new) == (value in data), (value, text)
            assert value in text or (value not in new) or (value in old), (value, text)

    async def fail_and_revert(self, sections, earlier):
        before = self.read()
        await self.engine.commit(sections, **self.policy)
        assert await self.settle() == "Drifted"
        assert set(list_changed(before, self.read()).values()) <= {"+"}

        stopped = self.read()
        plan = await self.engine.commit(earlier, **self.policy)
        assert (await self.settle(), self.read()) == ("InSync", before)
        planned = {name: sign for name, sign in list_planned(plan, self.history).items() if sign != "~"}
        assert list_changed(stopped, before) == planned, plan.effects


async def run_history(product, seed, commits, directory, policy=OWN):
    random = Random(seed)
    history = product(random)
    async with start_on_double(history.case, directory) as engine:
        await engine.commit(**policy)
        await engine.converge(most=1)
        history.add_other_team(engine.simulator)
        engineer = Engineer(engine, history, policy)

        revisions = [history.case.sections]
        for _ in range(commits):
            sections = copy.deepcopy(revisions[-1])
            action = random.choices(("edit", "revert", "rename"), (5, 3, 2 if policy == OWN else 0))[0]
            engine.simulator.clear_faults()
            if random.random() < 0.4:
                engine.simulator.inject(
                    Fault.SERVER_ERROR, is_mutation, times=random.randint(1, 2), skip=random.randrange(3)
                )

            if action == "revert" and len(revisions) > 1:
                sections = revisions[-2]
            elif action == "rename" and not history.rename(sections):
                await engineer.fail_and_revert(sections, revisions[-1])
                continue
            else:
                for _ in range(random.randint(1, 2)):
                    history.edit(sections)
            await engineer.land(sections)
            revisions.append(sections)


@pytest.mark.slow
@PRODUCTS
async def test_the_controller_changes_as_each_plan_says(product, tmp_path):
    await run_history(product, 1, 30, tmp_path)


@pytest.mark.slow
@PRODUCTS
async def test_values_and_parts_follow_each_plan_without_a_prune_policy(product, tmp_path):
    await run_history(product, 2, 20, tmp_path, policy={})


@pytest.mark.soak
@PRODUCTS
async def test_the_controller_changes_as_each_plan_says_with_new_seeds(product, tmp_path):
    seed = SystemRandom().randrange(10**9)
    print(f"seed {seed}")
    await run_history(product, seed, 100, tmp_path)
