"""Times searches in a process of its own. The arguments are a history and the texts."""

import json
import sys
import time
from pathlib import Path

from gitops_ctl.devices.config.history.queries import search_configurations
from gitops_ctl.devices.config.history.repository import HistoryRepository


def time_search(repository: HistoryRepository, text: str) -> dict[str, float]:
    began_s = time.monotonic()
    began_cpu_s = time.process_time()
    answer = search_configurations(repository, repository.list_devices(), text)
    return {
        "wall_s": time.monotonic() - began_s,
        "cpu_s": time.process_time() - began_cpu_s,
        "searched": len(answer.searched),
        "matching": answer.matching_devices,
    }


def main(history: str, *texts: str) -> None:
    repository = HistoryRepository(Path(history))
    search_configurations(repository, repository.list_devices()[:1], "no-such-word")  # a worker has loaded its tables
    searches = {text: time_search(repository, text) for text in texts}
    print(json.dumps(searches))


if __name__ == "__main__":
    main(*sys.argv[1:])
