"""The objects of a cabled network that one repository manages, with the status that the workers would write."""

from typing import Any

from gitops_ctl.api.names import ANNOTATION_MODEL, ANNOTATION_NAC_SOURCE, ANNOTATION_OWNER_ID, ANNOTATION_SITE
from tests.support.api.documents import a_condition, a_sync, with_status
from tests.support.api.rollouts import a_device
from tests.support.devices.config.configs import DIGEST, MOMENT, a_checked_config, a_plan, an_outcome

Cables = list[tuple[str, str]]
STAR: Cables = [("dist-1", f"access-{number}") for number in range(1, 5)]


def list_campus_cables(pairs: int, access: int) -> Cables:
    """Two cores, pairs of distribution switches, and access switches that are cabled to both of a pair."""
    cables = [("core-1", "core-2")]
    for pair in range(1, pairs + 1):
        cables += [(f"core-{core}", f"dist-{pair}{side}") for core in (1, 2) for side in "ab"]
        cables.append((f"dist-{pair}a", f"dist-{pair}b"))
    for number in range(access):
        pair, floor = number % pairs + 1, number // pairs + 1
        cables += [(f"dist-{pair}{side}", f"access-{pair}-{floor}") for side in "ab"]
    return cables


class Campus:
    """All devices are enforced and in sync, until a method says otherwise. `now` is the time of their last check."""

    def __init__(self, cables: Cables, *, now: str = MOMENT) -> None:
        neighbors: dict[str, list[str]] = {}
        for left, right in cables:
            neighbors.setdefault(left, []).append(right)
            neighbors.setdefault(right, []).append(left)
        self._now = now
        self.devices = {name: _build_device(name, neighbors[name], number) for number, name in enumerate(neighbors, 1)}
        self.configs: dict[str, dict[str, Any]] = {}
        for name in neighbors:
            self.set_status(name)
        counts = {"objects": 2 * len(neighbors) + 1}
        self.sync = with_status(a_sync(devicesAtOnce="25%"), conditions=[a_condition()], counts=counts)

    def list_objects(self) -> list[dict[str, Any]]:
        return [self.sync, *self.devices.values(), *self.configs.values()]

    def set_status(self, name: str, **status: Any) -> None:
        config = a_checked_config(name, **{"lastDeviceCheck": self._now, "devicePlatform": "C9000", **status})
        owner = f"cluster/team-a/network/fabric:config.cisco.vk/IOSXEConfig:team-a/{name}"
        config["metadata"]["annotations"] = {ANNOTATION_OWNER_ID: owner, ANNOTATION_NAC_SOURCE: "../data"}
        self.configs[name] = config

    def start_change(self, commit: str, *, done: list[str], writing: list[str]) -> None:
        """Let all devices but these wait for their turn."""
        for name in self.configs:
            grant = {"generation": 1, "state": "Granted", "reason": "Canary", "commit": commit, "since": self._now}
            if name in done:
                self.set_status(name, grant=grant, outcome=an_outcome("Applied"), lastAppliedCommit=commit)
                continue
            is_writing = name in writing
            grant |= {} if is_writing else {"state": "Waiting", "reason": "BudgetExhausted", "message": "not its turn"}
            ready = a_condition(status="Unknown", reason="Applying" if is_writing else "BudgetExhausted")
            phase = "Applying" if is_writing else "Pending"
            self.set_status(name, grant=grant, phase=phase, plan=a_plan(), conditions=[ready])

    def roll_back(self, name: str, commit: str) -> None:
        lost = {**an_outcome("RolledBack"), "reason": "ManagementPathLost", "message": "no login after the write"}
        self.set_status(
            name,
            phase="Failed",
            grant={"generation": 1, "state": "Granted", "reason": "RetryAllowed", "commit": commit},
            outcome=lost,
            history=[{**an_outcome("RolledBack"), "reason": lost["reason"], "commit": commit}],
            conditions=[a_condition(status="False", reason=lost["reason"])],
        )


def _build_device(name: str, neighbors: list[str], number: int) -> dict[str, Any]:
    device = a_device(name=name, address=f"10.0.{number // 250}.{number % 250 + 1}", physicalIdentity=f"FOC{number:08}")
    building = name.split("-")[1].rstrip("ab")
    model = "C9300-48P" if name.startswith("access") else "C9500-24Y4C"
    device["metadata"]["annotations"] = {ANNOTATION_SITE: f"building-{building}", ANNOTATION_MODEL: model}
    seen = [
        {"identity": f"cdp/{port}", "id": f"{peer}.example.net", "interface": f"Te1/1/{port}", "source": "cdp"}
        for port, peer in enumerate(neighbors[:64], 1)
    ]
    sample = {
        **dict.fromkeys(("collectionStartedAt", "collectionEndedAt", "observedAt"), MOMENT),
        "workerPodUID": "worker",
        "sampleSequence": 1,
        "producerRevision": "1",
        "neighbors": seen,
        **({"complete": True} if len(seen) == len(neighbors) else {"complete": False, "unknownReason": "too many"}),
    }
    return with_status(
        device, healthObservation={"observedAt": MOMENT, "deviceConditionsHash": DIGEST, "network": sample}
    )
