"""Threads that load a mapping table at once."""

from concurrent.futures import ThreadPoolExecutor
from threading import Barrier

from gitops_ctl.devices.yang.tables.syntax import Vocabulary
from gitops_ctl.devices.yang.tables.table import TableSet


def test_threads_that_both_parse_a_table_get_the_same_one(tmp_path):
    both_parsing = Barrier(2, timeout=30)

    class MeetingTables(TableSet):
        def parse(self, key, source):
            both_parsing.wait()
            return super().parse(key, source)

    (tmp_path / "system.yaml").write_text("hostname: hostname\n")
    tables = MeetingTables(tmp_path, Vocabulary())
    with ThreadPoolExecutor(2) as threads:
        first, second = threads.map(tables.load, ["system"] * 2)
    assert first is second is tables.load("system")
