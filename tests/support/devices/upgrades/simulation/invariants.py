"""Invariants that must hold after every write, before every change to a switch, and at the end of a run."""

import json
from collections.abc import Mapping
from functools import lru_cache
from typing import TYPE_CHECKING, Any

from gitops_ctl.core.conditions import is_true
from gitops_ctl.devices.access.journal.records import JournalStep
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.ledger.codec import Ledger, decode_ledger
from tests.support.devices.upgrades.admission_harness import CONFIG_MAPS, DEVICES, ROLLOUTS, SYSTEM

if TYPE_CHECKING:
    from tests.support.devices.upgrades.simulation.environment import RolloutSimulation

_decoded = lru_cache(decode_ledger)


class InvariantBroken(AssertionError):
    """An invariant was violated."""


class RolloutInvariants:
    """Checks the invariants of a simulation.

    Attributes:
        is_restored: the store went back, so that a switch may be at work without a reservation.
    """

    def __init__(self, harness: RolloutSimulation) -> None:
        self._harness = harness
        policy: Any = harness.api.store.get(CONFIG_MAPS, (SYSTEM, "topology-policy"))
        self._fleet_budget = json.loads(policy["data"]["policy.json"])["globalMaxUnavailable"]
        self.remember({"sent": (), "is_restored": False})

    def memory(self) -> Mapping[str, Any]:
        """For a checkpoint."""
        return {"sent": self._sent, "is_restored": self.is_restored}

    def remember(self, memory: Mapping[str, Any]) -> None:
        """Reset after the state was replaced: its existing claims and reservations are not new."""
        self._sent: tuple[tuple[str, ...], ...] = memory["sent"]
        self.is_restored: bool = memory["is_restored"]
        self._claims = {upgrade["metadata"]["uid"]: stages_of(upgrade) for upgrade in self._harness.upgrades()}
        self._reserved = {record.topology_lock_id for record in self._ledger.reservations}
        self._broken: list[str] = []

    def require(self, holds: object, text: str) -> None:
        # Kept too, because an error in the middle of a process may be lost with it.
        if not holds:
            self._broken.append(text)
            raise InvariantBroken(text)

    @property
    def _ledger(self) -> Ledger:
        obj: Any = self._harness.api.store.get(CONFIG_MAPS, (SYSTEM, "topology-ledger"))
        return _decoded(obj["data"]["ledger.json"], "ledger-uid")

    def _parse_rollout(self, upgrade: Any) -> Any:
        return self._harness.stored(ROLLOUTS, upgrade["metadata"]["annotations"][names.ROLLOUT_NAME_KEY])

    # ---- after every write ----

    def after_write(self, actor: str) -> None:
        """Called after every write that the server took."""
        ledger = self._ledger
        self._reservations(ledger)
        self._budgets(ledger)
        for upgrade in self._harness.upgrades():
            self._grant(upgrade, ledger)
            self._new_claims(upgrade, actor)

    def _reservations(self, ledger: Ledger) -> None:
        """One reservation for a chassis, each with its lock."""
        records = ledger.reservations
        self.require(
            len({record.physical_id for record in records}) == len(records), "two reservations for one chassis"
        )
        for record in records:
            name = record.device_uid.removesuffix("-uid")
            lock = self._harness.stored(DEVICES, name)["status"].get("topologyLock", {})
            same = (lock.get("reservationID"), lock.get("acquisitionID")) == (record.id, record.topology_lock_id)
            self.require(same, f"the reservation of {name} has no lock of its own")

    def _budgets(self, ledger: Ledger) -> None:
        """A new reservation fits the budget of its rollout, and that of the fleet in its epoch."""
        records, known = ledger.reservations, self._reserved
        self._reserved = {record.topology_lock_id for record in records}
        for record in (record for record in records if record.topology_lock_id not in known):
            rollout = self._harness.stored(ROLLOUTS, record.child_name.partition("-")[0])
            own = sum(item.campaign_uid == record.campaign_uid for item in records)
            self.require(own <= rollout["spec"]["plan"]["budgets"]["maxUnavailable"], f"{own} of one campaign")
            allowed = self._fleet_budget if record.policy_epoch == 1 else 1
            self.require(len(records) <= allowed, f"{len(records)} reservations, {allowed} allowed")

    def _grant(self, upgrade: Any, ledger: Ledger) -> None:
        """No grant without the reservation that it rests on; a claim keeps its reservation until its outcome."""
        name, admission = upgrade["metadata"]["name"], upgrade.get("status", {}).get("managerAdmission", {})
        record = ledger.get(admission.get("reservationID", ""))
        mine = (
            record is not None
            and record.child_uid == upgrade["metadata"]["uid"]
            and record.topology_lock_id == admission.get("topologyLockID")
        )
        if mine or _is_done(upgrade):
            return
        self.require(admission.get("state") != "Granted", f"{name} is granted without a reservation")
        self.require(self.is_restored or not stages_of(upgrade), f"{name} has claims, and its reservation is gone")

    def _new_claims(self, upgrade: Any, actor: str) -> None:
        """A claim is made under a grant, in its epoch, and never while a pause, a cancellation, a fence or a failure is in force."""
        uid, name = upgrade["metadata"]["uid"], upgrade["metadata"]["name"]
        had, self._claims[uid] = self._claims.get(uid, frozenset()), stages_of(upgrade)
        self.require(had <= self._claims[uid], f"{name} lost a claim")
        new = self._claims[uid] - had - (self._journalled(upgrade).keys() if self.is_restored else set())
        if not new:
            return
        status, claims = upgrade["status"], f"{name} claims {sorted(new)}"
        admission, control = status["managerAdmission"], status["managerControl"]
        self.require(actor == "worker", f"{actor} claims on {name}")
        self.require(admission["state"] == "Granted", f"{claims} while {admission['state']}")
        self.require(not control.get("pause") and not control.get("cancel"), f"{claims} while stopped")
        epochs = {item["policyEpoch"] for item in status["managedMutationClaims"] if item["stage"] in new}
        self.require(epochs == {admission["policyEpoch"]}, f"{claims} in another epoch")
        self.require(self._parse_rollout(upgrade), f"{claims}, and its campaign is gone")
        spec, shown = (self._parse_rollout(upgrade)[part] for part in ("spec", "status"))
        self.require(shown["phase"] not in {"Failed", "Cancelling", "Cancelled"}, f"{claims} while {shown['phase']}")
        asked, effective = spec.get("control", {}), shown.get("control", {}).get("effectiveRevision")
        self.require(not (asked.get("pause") and asked["revision"] == effective), f"{claims} in an effective pause")
        self.require(had or not is_true(shown, "PolicyChanged"), f"{claims} behind the fence of the policy")
        self.require(had or epochs == {shown["effectivePolicy"]["epoch"]}, f"{claims} in an epoch that is over")

    def _journalled(self, upgrade: Any) -> dict[str, int]:
        """Stages of the upgrade's reservation that the journal says may have been sent, with the numbers of their records."""
        reservation = upgrade["metadata"]["annotations"][names.RESERVATION_ID]
        return {
            key.stage: claim.sequence
            for key, claim in self._harness.worker.journal.claims.items()
            if key.reservation_id == reservation and claim.step is not JournalStep.INTENT
        }

    # ---- switches ----

    def before_mutation(self, device: str, stages: set[str]) -> None:
        """A call of one of these stages reaches a switch: claimed in upgrade and journal, under reservation and maintenance, for the first time."""
        harness, sent = self._harness, f"{' or '.join(sorted(stages))} is sent to {device}"
        record = next(
            (reservation for reservation in self._ledger.reservations if reservation.device_uid == f"{device}-uid"),
            None,
        )
        upgrade = next(
            (item for item in harness.upgrades(device) if record and item["metadata"]["uid"] == record.child_uid), {}
        )
        self.require(upgrade, f"{sent} without a reservation")
        journalled, status = self._journalled(upgrade), harness.stored(DEVICES, device)["status"]
        stage = max(journalled, key=journalled.__getitem__, default="")
        request = stage.partition("/")[0]  # a later attempt has its number
        self.require(request in stages, f"{sent}, and the journal ends with {stage or 'nothing'}")
        marker = {"InstallCommit": "installCommit", "InstallAbort": "installAbort"}.get(request)
        self.require(marker in upgrade["status"] if marker else request in stages_of(upgrade), f"{sent} unclaimed")
        self.require(_is_in_maintenance(status) or (marker and self.is_restored), f"{sent} outside of maintenance")
        reported = status["workerReport"]["journal"]
        self.require((reported["id"], reported["state"]) == (harness.worker.journal.id, "Ready"), f"{sent}: {reported}")
        call = (upgrade["metadata"]["annotations"][names.RESERVATION_ID], stage)
        self.require(call not in self._sent, f"{stage} is sent to {device} a second time")
        self._sent += (call,)

    def after_turn(self) -> None:
        """A switch that is not at rest is reserved, and nothing else was found broken in between."""
        self.require(not self._broken, "; ".join(self._broken))
        reserved = {record.device_uid.removesuffix("-uid") for record in self._ledger.reservations}
        for name in self._in_service():
            self.require(name in reserved or self.is_restored or self._is_at_rest(name), f"{name} works unreserved")

    def _in_service(self) -> list[str]:
        return [
            name for name in self._harness.switches if "retired" not in self._harness.stored(DEVICES, name)["status"]
        ]

    def _is_at_rest(self, name: str) -> bool:
        device = self._harness.switches[name].read()
        is_adding = (device["operation"] or {}).get("by") == "netconf"
        return not is_adding and not (
            device["autoAbort"] or any(device["gnoi"][due] for due in ("reboot", "standbyReboot", "later"))
        )

    # ---- the end ----

    @property
    def held(self) -> list[str]:
        """Devices with a reservation, a lock, a maintenance session, a holder of their Lease or a claim without an outcome."""
        harness, result = (
            self._harness,
            {reservation.device_uid.removesuffix("-uid") for reservation in self._ledger.reservations},
        )
        for name in harness.switches:
            status = harness.stored(DEVICES, name)["status"]
            has_holder = "retired" not in status and harness.lease(name)["spec"].get("holderIdentity")
            has_claim = any(stages_of(upgrade) and not _is_done(upgrade) for upgrade in harness.upgrades(name))
            if "topologyLock" in status or _is_in_maintenance(status) or has_holder or has_claim:
                result.add(name)
        return sorted(result)

    @property
    def is_idle(self) -> bool:
        """Whether no deadline and no timer runs."""
        return not self.held and all(map(self._is_at_rest, self._in_service()))

    def at_the_end(self) -> None:
        """What is called done is done; whatever else there is says what it waits for."""
        self.after_turn()
        rollouts = [obj for _, obj in self._harness.api.store.all(ROLLOUTS)]
        waiting = [
            rollout["status"] for rollout in rollouts if rollout["status"]["phase"] not in {"Succeeded", "Cancelled"}
        ]
        self.require(waiting or not self.held, f"ended, and {self.held} are held")
        self.require(
            all(map(self._parse_rollout, self._harness.upgrades())), "a leaf stays although its campaign is gone"
        )
        for status in waiting:
            self.require(status.get("message"), f"{status['phase']} without a reason")
            mute = [item for item in status.get("targets", ()) if item["phase"] == "Blocked" and not item.get("reason")]
            self.require(not mute, f"blocked without a reason: {mute}")
        for name, switch in self._harness.switches.items():
            ended = [
                upgrade for upgrade in self._harness.upgrades(name) if "completionTime" in upgrade.get("status", {})
            ]
            if ended:
                self._is_as_reported(max(ended, key=lambda upgrade: upgrade["status"]["completionTime"]), switch.read())

    def _is_as_reported(self, upgrade: Any, device: Any) -> None:
        status, target = upgrade["status"], upgrade["spec"]["targetVersion"]
        running = [device["committed"], *(item["running"] for item in device["supervisors"])]
        is_so = {
            "Succeeded": all(version.startswith(target) for version in running),
            "RolledBack": device["running"] == device["committed"] == status.get("previousVersion"),
            "Prepared": any(item["version"].startswith(target) for item in device["packages"]),
            "StagedForNextBoot": device["pending"].startswith(target),
        }
        self.require(is_so.get(status["phase"], True), f"{upgrade['metadata']['name']} is {status['phase']}: {running}")


def stages_of(upgrade: Any) -> frozenset[str]:
    """Those that a stored upgrade has claimed."""
    return frozenset(item["stage"] for item in upgrade.get("status", {}).get("managedMutationClaims", ()))


def _is_done(upgrade: Any) -> bool:
    status = upgrade.get("status", {})
    is_proven = "completionTime" in status and (is_true(status, "DeviceMutationSettled") or not stages_of(upgrade))
    return is_proven or status.get("managerRecovery", {}).get("outcome") == "DeviceRetired"


def _is_in_maintenance(status: Any) -> bool:
    return bool(status.get("maintenanceSession", {}).get("phase", "Settled") != "Settled")
