"""Tell whether a switch answers, for the web view and for the verdict on its CiscoDevice. No I/O."""

from collections.abc import Iterable
from typing import Final

from gitops_ctl.api.names import VERDICT_FIELD
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.devices.config.explain.live_config import LiveConfig
from gitops_ctl.devices.config.explain.progress import DerivedReason
from gitops_ctl.devices.config.reasons import TransactionReason
from gitops_ctl.devices.config.wait_reasons import NOT_CONTACTED, REFUSALS
from gitops_ctl.devices.model.neighbors import is_empty_sample
from gitops_ctl.jobs.state import Finding

UNKNOWN_REACHABILITY: Final[JsonObject] = {"ready": "neutral", "text": "unknown"}
MAY_BE_OFF: Final = "the device does not answer, and may be off"


def assess_reachability(live: LiveConfig) -> JsonObject:
    """Return `ready` and `text` of the answer to "is it reachable?", by what the worker last reported."""
    reason = live.last_ready.reason
    is_failed = live.status.phase == "Failed"
    answer = "no" if reason == TransactionReason.MANAGEMENT_LOST else REFUSALS.get(reason)
    if answer and not (is_failed and live.last_outcome.result == "RolledBack"):
        return {"ready": "False", "text": answer}
    is_compared = any(blocker.reason == reason for blocker in live.plan.blockers or ())
    if not live.status.last_device_check or (reason in NOT_CONTACTED and not is_compared):
        return UNKNOWN_REACHABILITY
    # The status goes on reporting a failed write, whatever later connections find.
    return {"ready": "neutral", "text": "at last check"} if is_failed else {"ready": "True", "text": "yes"}


def summarize_contact(live: LiveConfig) -> tuple[str, ...]:
    """Return all that the verdict on a CiscoDevice takes from a configuration. An ordinary change leaves it equal."""
    answer = get_str(assess_reachability(live), "ready")
    judged = get_str(live.json, "status", VERDICT_FIELD, "reason")
    is_unwatched = judged in (DerivedReason.WORKER_DOWN, DerivedReason.STALE)
    return answer, live.last_ready.reason if answer == "False" else "", judged if is_unwatched else ""


def find_lost_contact(device: JsonObject, configs: Iterable[JsonObject]) -> Finding | None:
    """Return why the worker gets no session with a CiscoDevice, or None. `configs` are those of that device."""
    answers = set()
    for live in map(LiveConfig, configs):
        answer = get_str(assess_reachability(live), "ready")
        if answer == "False":
            reason = live.last_ready.reason
            cause = MAY_BE_OFF if reason == TransactionReason.UNREACHABLE else "the worker cannot use the device"
            return Finding(reason, f"{cause}; {live.kind} {live.metadata.name} has the details")
        answers.add(answer)

    # A comparison is more frequent than a sample. So the sample counts only where no configuration tells.
    sample = get_object(device, "status", "healthObservation", "network")
    if "True" in answers or not is_empty_sample(sample):
        return None
    message = f"the last read of its ports failed, so it may be off: {get_str(sample, 'unknownReason')}"
    return Finding(TransactionReason.UNREACHABLE.value, message)
