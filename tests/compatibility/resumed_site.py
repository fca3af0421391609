"""Start today's manager, workers and commands on a whole site that a release left behind (see README.md)."""

import asyncio
import contextlib
import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from gitops_ctl.core.conditions import get_condition
from gitops_ctl.kube.resources import IOSXE_CONFIG
from tests.compatibility.releases import FIXTURES, extract_archive, read_json, restore_objects
from tests.support.devices.campus.system import NAMESPACE, CampusSystem, _call, open_campus_system
from tests.support.devices.config.worker import WRITES

CONFIGS = (IOSXE_CONFIG.gvk.group, "iosxeconfigs")
TWO_COMPARISONS_S = 700
_RESTART_S = 60
_MANAGER_START_S = 3


@contextlib.contextmanager
def resume_site(moment: str, home: Path, build: Any, get_switches: Any) -> Iterator[Any]:
    """Yield a running system, as after an upgrade of gitops-ctl. A bug in any reconcile fails the test."""
    with open_campus_system(home, 1, build) as system:
        stored = _unpack_home(moment, home)
        system.loop.now_s = stored["elapsedSeconds"]
        for name, switch in get_switches(system).items():
            _restore_switch(switch, stored["switches"][name])
        restore_objects(system.api, stored)

        system.loop.now_s += _RESTART_S
        _delay_workers(system)
        system.loop.run_until_complete(_call(system._start, home / "gitops-ctl" / "local" / "admin.kubeconfig"))
        try:
            yield system
        except BaseException:
            print("\n".join(line for line in system.transcript if "    info: " not in line))
            raise
    assert system.errors == []


def resume_campus(moment: str, home: Path, build: Any = CampusSystem) -> contextlib.AbstractContextManager[Any]:
    """Resume a recording of the campus of six switches."""
    return resume_site(moment, home, build, lambda system: system.network.switches)


def list_written(system: Any) -> list[str]:
    """Return the switches of the campus that were written since the upgrade."""
    return [name for name, switch in system.network.switches.items() if WRITES & set(switch.requests)]


def read_reasons(system: Any) -> dict[str, str]:
    """Return the reason of each configuration's condition `Ready`."""
    configs = read_stored(system, CONFIGS)
    return {name: (get_condition(config["status"], "Ready") or {})["reason"] for name, config in configs.items()}


def read_recorded(home: Path, collection: tuple[str, str]) -> dict[str, Any]:
    """Return objects by name, as the release left them."""
    return {item["metadata"]["name"]: item for item in read_json(home / "stored.json")["objects"]["/".join(collection)]}


def read_stored(system: Any, collection: tuple[str, str]) -> dict[str, Any]:
    """Return objects by name, in the form in which the API server has them."""
    return {name: obj for (_, name), obj in system.api.store.all(collection, NAMESPACE)}


def _delay_workers(system: Any) -> None:
    """Let the manager update the recorded Deployments first. The simulation's campus never restarts its worker."""
    run_workers = system._run_worker

    async def run_later() -> None:
        await asyncio.sleep(_MANAGER_START_S)
        await run_workers()

    system._run_worker = run_later


def _unpack_home(moment: str, home: Path) -> Any:
    """The checkout's settings and the GitSource name the directory in which they were recorded."""
    (archive,) = FIXTURES.glob(f"*/state/sites/{moment}.tar.xz")
    text = (extract_archive(archive, home) / "stored.json").read_text()
    former = json.loads(text)["home"]
    settings = home / "network" / ".git" / "config"
    settings.write_text(settings.read_text().replace(former, str(home)))
    return json.loads(text.replace(former, str(home)))


def _restore_switch(switch: Any, stored: Any) -> None:
    switch.operational = stored["software"]
    switch.advance_software()
    trees = {}
    for source in ("startup", "running"):
        with switch.access() as datastores:
            datastores.running = {}
        switch.edit(stored[source])
        trees[source] = switch.peek_running()
    with switch.access() as datastores:
        datastores.startup = trees["startup"]
    switch.set_power(is_on=stored["isPowered"])
