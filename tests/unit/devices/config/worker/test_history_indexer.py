"""How long the search index waits for the end of a change."""

import asyncio

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.worker.history_indexer import HistoryIndexer
from tests.support.simulation.loop import LoopClock, run_virtually


def test_the_index_waits_through_the_pauses_of_a_large_change_for_half_an_hour():
    async def scenario():
        clock = LoopClock()
        began_s = clock.boot_s()
        times = []
        indexer = HistoryIndexer(lambda _device: times.append(round(clock.boot_s() - began_s)), clock)
        running = asyncio.create_task(indexer.run())
        for step in range(40):
            for number in range(10):
                indexer.note_read(NamespacedName("network", f"access-{step}-{number}"), is_changed=True)
            await clock.sleep(47)
        await clock.sleep(60)
        running.cancel()
        return times

    assert run_virtually(scenario()) == [1800] * 390 + [39 * 47 + 60] * 10
