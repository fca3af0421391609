"""The step of `gitops-ctl demo rollout` in which a signed commit releases a switch from management."""

from typing import Final

import yaml

from gitops_ctl.core.bounded_yaml import load_all
from gitops_ctl.core.conditions import is_true
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.model.handoff import NODE_MARKER, RECORD, REQUEST, HandoffPhase
from gitops_ctl.devices.nodes.lifecycle.plan.handoff import RELEASED
from gitops_ctl.kube.resources import DEVICE, NODE
from gitops_ctl.lab.demo.driver import require
from gitops_ctl.lab.demo.repository import PLATFORM
from gitops_ctl.lab.demo.rollout.environment import RolloutDriver
from gitops_ctl.lab.demo.rollout.repository import NAMESPACE, TEAM

LEAVING: Final = "access-b3"


async def release_switch(demo: RolloutDriver) -> None:
    """Hand one switch off to another owner, and check that its Node remains and that the switch was not changed."""
    path = DEVICE.path(NAMESPACE, LEAVING)
    calls = demo.switches.count_mutations()
    uid = get_str(await demo.client.get(path), "status", "nodeIdentity", "nodeUID")
    _write_request(demo, uid)
    demo.show(f"+    {REQUEST}: {uid}")
    await demo.commit(f"Release {LEAVING}", author=PLATFORM)

    async def is_waiting() -> bool:
        return get_str(await demo.client.get(path), "status", RECORD, "phase") == HandoffPhase.SHARED_WRITER_PENDING

    await demo.wait_until(f"{LEAVING} waits for its next owner", is_waiting)
    demo.show("the demo stands in for the next owner, and reports the Node as Ready")

    async def is_released() -> bool:
        await _send_heartbeat(demo)
        return is_true(get_object(await demo.client.get(path), "status"), RELEASED)

    await demo.wait_until(f"{LEAVING} is released", is_released)
    marker = get_str(await demo.client.get(NODE.path("", LEAVING)), "metadata", "annotations", NODE_MARKER)
    message = "its Node is left for the next owner, and the switch received no mutating call"
    require(marker == uid and demo.switches.count_mutations() == calls, message)
    demo.show(message)


async def _send_heartbeat(demo: RolloutDriver) -> None:
    now = to_rfc3339(demo.client.clock.wall())
    ready: JsonObject = {"type": "Ready", "status": "True", "reason": "KubeletReady", "lastHeartbeatTime": now}
    await demo.client.patch_merge(NODE.path("", LEAVING), {"status": {"conditions": [ready]}}, subresource="status")


def _write_request(demo: RolloutDriver, uid: str) -> None:
    checkout = demo.git.checkout
    for file in (checkout / TEAM.directory / "inventory").glob("*.yaml"):
        documents = load_all(file.read_text(encoding="utf-8"))
        for document in documents:
            if document["metadata"]["name"] == LEAVING:
                document["metadata"].setdefault("annotations", {})[REQUEST] = uid
                demo.repository.write(str(file.relative_to(checkout)), yaml.safe_dump_all(documents, sort_keys=False))
