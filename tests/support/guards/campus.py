"""The inputs of the guards of a switch's configuration, each with the way to take it away from a campus."""

import asyncio
import shutil
from collections.abc import Callable, Iterable
from typing import Any

from gitops_ctl.api.names import DEVICE_RECORDS
from gitops_ctl.kube.resources import CONFIG_MAP, DEVICE, GIT_SOURCE, INVENTORY, IOSXE_CONFIG, SYNC, Resource
from tests.support.guards.losses import Loss, create_again, delete, erase_status, list_objects

SETTLE_S = 330
"""More than the manager keeps what it has read, and than a worker takes to compare a switch again."""


def _replace(kind: Resource, *, force: bool = False) -> Loss:
    """Nothing in the cluster creates a GitSource or the first Sync, so a person does, some minutes later."""

    def lose(system: Any) -> None:
        (former,) = list_objects(system.api, kind)
        delete(kind, force=force)(system)
        system.wait(SETTLE_S)
        create_again(system.api, kind, former)

    return lose


def _while_manager_is_down(lose: Loss) -> Loss:
    """A running manager would put it back from its memory."""

    def lose_unseen(system: Any) -> None:
        system.stop_manager()
        lose(system)
        system.start_manager()

    return lose_unseen


def _delete_clone(system: Any) -> None:
    shutil.rmtree(system._home / "cache")


def _replace_worker_volume(system: Any) -> None:
    worker = system._processes.pop()
    worker.cancel()
    system.loop.run_until_complete(asyncio.wait([worker]))
    shutil.rmtree(system._home / "journal")
    system._processes.append(system.loop.create_task(system._run_worker()))


INPUTS: dict[str, Loss] = {
    "Sync status": erase_status(SYNC),
    "GitSource status": _while_manager_is_down(erase_status(GIT_SOURCE)),
    "GitSource": _replace(GIT_SOURCE),
    "clone": _delete_clone,
    "manager's volume": _while_manager_is_down(_delete_clone),
    "samples": erase_status(DEVICE, "healthObservation"),
    "samples, unseen": _while_manager_is_down(erase_status(DEVICE, "healthObservation")),
    "records of the switches": _while_manager_is_down(delete(CONFIG_MAP, DEVICE_RECORDS)),
    "neighbor's configuration": delete(IOSXE_CONFIG, "access-2"),
    "neighbor's CiscoDevice": delete(DEVICE, "access-2", force=True),
    "CiscoDevice status": erase_status(DEVICE),
    "configuration status": erase_status(IOSXE_CONFIG),
    "configuration": delete(IOSXE_CONFIG),
    "worker's volume": _replace_worker_volume,
    "CiscoDevice": delete(DEVICE, force=True),
    "Inventory": _while_manager_is_down(delete(INVENTORY)),
    "Sync": _replace(SYNC),
    "Sync, by force": _replace(SYNC, force=True),
}


def take_away_in_turn(system: Any, inputs: Iterable[str], list_written: Callable[[], list[str]]) -> None:
    """Take each input away, and fail with its name if a held change has reached a switch."""
    system.wait(SETTLE_S)
    assert list_written() == [], "it was never held"
    for name in inputs:
        system.note(f"lost: {name}")
        INPUTS[name](system)
        system.wait(SETTLE_S)
        assert list_written() == [], name
