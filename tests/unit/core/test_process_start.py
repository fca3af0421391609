"""A process that its supervisor starts early waits for the file that it names."""

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.system.process import START_AFTER_VARIABLE, wait_for_start


async def test_only_a_process_with_the_variable_waits_and_only_until_the_file_exists(tmp_path, monkeypatch):
    file, waits = tmp_path / "system.json", []

    class CreatingClock(SystemClock):
        async def sleep(self, seconds: float) -> None:
            waits.append(seconds)
            if len(waits) == 3:
                file.touch()

    await wait_for_start(CreatingClock())
    assert waits == []
    monkeypatch.setenv(START_AFTER_VARIABLE, str(file))
    await wait_for_start(CreatingClock())
    assert len(waits) == 3
