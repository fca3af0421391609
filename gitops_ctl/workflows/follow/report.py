"""Turn the steps of a commit into its status, its pull request comment and the condition Delivered. No I/O."""

import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from typing import Final

from gitops_ctl.api.names import DELIVERED
from gitops_ctl.core.conditions import Condition, format_list, pluralize, truncate
from gitops_ctl.core.ids import split_numbers
from gitops_ctl.devices.model.names import ROLLOUT_KIND
from gitops_ctl.git.forge.messages import format_code, format_plain
from gitops_ctl.git.forge.model import StatusState
from gitops_ctl.git.source.checks.consent_offer import format_offer
from gitops_ctl.git.source.checks.previews import NO_OFFER, ConsentOffer
from gitops_ctl.git.source.delivery import Delivery, DeliveryReason, build_waiting_condition, name_commit
from gitops_ctl.jobs.state import CommitStage
from gitops_ctl.workflows.follow.steps import FollowResult, FollowStep, decide_result

_WORST_FIRST: Final = tuple(CommitStage)
_MAX_GROUPS: Final = 12
_MAX_DETAILED: Final = 3
_MAX_UNFOLDED: Final = 10
_MAX_NOTED: Final = 50
_MAX_TEXT: Final = 500
_MAX_OFFER: Final = 45_000
_MAX_COMMENT: Final = 60_000
"""GitHub accepts 65,536 characters."""

_PLAIN_ADVICE: Final = re.compile("([A-Za-z ,]{1,100}:?) `([^`]+)`")
_STATES: Final[dict[DeliveryReason, StatusState]] = {
    DeliveryReason.DELIVERED: "success",
    DeliveryReason.DELIVERING: "pending",
    DeliveryReason.NOT_WRITTEN: "pending",
    DeliveryReason.STOPPED: "failure",
}
_TITLES: Final = {
    DeliveryReason.DELIVERED: "the devices have this change",
    DeliveryReason.DELIVERING: "this change is in progress",
    DeliveryReason.NOT_WRITTEN: "this change is not written to every device",
    DeliveryReason.STOPPED: "this change has stopped",
}


def build_delivery(commit: str, steps: Sequence[FollowStep], offer: ConsentOffer = NO_OFFER) -> Delivery:
    """Return what the forge shows about a commit. `offer` is what a person must sign for it."""
    reason, text = _summarize(steps)
    # A rollout lists its devices only once it is planned.
    has_devices = any(step.is_target or step.kind == ROLLOUT_KIND for step in steps)
    has_news = has_devices or any(step.kind == "GitSource" and step.stage.is_failure for step in steps)
    comment = _format_comment(commit, steps, reason, offer) if has_news or offer.count else ""
    lacking = frozenset(_identify(step) for step in steps if not (step.has_commit or step.is_replaced or step.held_by))
    return Delivery(_STATES[reason], text, comment, has_devices, lacking=lacking)


def find_awaited_commit(tip: str, steps: Sequence[FollowStep], unfinished: Mapping[str, Delivery | None]) -> str:
    """Return the commit that the condition Delivered is about, or "" if none is known to be the cause.

    `steps` are those of the whole source, and `unfinished` its commits that have not succeeded, newest first.
    """
    reason, _ = _summarize(steps)
    if reason is DeliveryReason.DELIVERED or (reason is DeliveryReason.DELIVERING and tip in unfinished):
        return tip

    worst = _identify(_find_worst([step for step in steps if not step.has_commit]))
    causes = (commit for commit, delivery in unfinished.items() if delivery and worst in delivery.lacking)
    is_tip_uncertain = tip in unfinished and unfinished[tip] is None
    return next(causes, tip if is_tip_uncertain else "")


def _identify(step: FollowStep) -> tuple[str, str, str]:
    return step.kind, step.namespace, step.name


def build_condition(commit: str, steps: Sequence[FollowStep]) -> Condition:
    """Return the condition Delivered for the steps of all of a source's Syncs and devices. Its message names `commit`."""
    reason, text = _summarize(steps)
    if reason is DeliveryReason.DELIVERING:
        return build_waiting_condition(commit)
    if reason is DeliveryReason.DELIVERED:
        return Condition(DELIVERED, "True", reason, name_commit(commit, text))

    # A hold is only in the Sync's status. A device or another target has its cause in its own row.
    worst = _find_worst([step for step in steps if not step.has_commit])
    if worst.stage.is_failure and worst.message and not worst.is_target:
        text = f"{text}: {truncate(worst.message, limit=_MAX_TEXT)}"
    return Condition(DELIVERED, "False", reason, name_commit(commit, f"{text}; see `gitops-ctl status`"))


def _find_worst(lacking: Sequence[FollowStep]) -> FollowStep:
    return min([step for step in lacking if _has_stopped(step)] or lacking, key=_get_order)


def _has_stopped(step: FollowStep) -> bool:
    """Return True if a commit has failed there, or never arrives. Waiting behind another commit is no fault of its own."""
    return (step.stage.is_failure and not step.held_by) or step.stage is CommitStage.SUPERSEDED


def _summarize(steps: Sequence[FollowStep]) -> tuple[DeliveryReason, str]:
    lacking = [step for step in steps if not step.has_commit]
    result = decide_result(lacking, is_stale=False)
    if result is FollowResult.LANDED:
        count = len({(step.namespace, step.name) for step in steps if step.is_device})
        targets = [pluralize(count, "device")] if count else []
        targets += (format_plain(_get_name(step)) for step in steps if step.is_object)
        return (
            DeliveryReason.DELIVERED,
            f"delivered to {format_list(targets, limit=3)}" if targets else "accepted and applied",
        )

    worst = _find_worst(lacking)
    cause = format_plain(f"{_get_name(worst)}: {_format_result(worst)}")
    if _has_stopped(worst):
        return DeliveryReason.STOPPED, cause
    if worst.held_by:
        return DeliveryReason.DELIVERING, f"accepted; waiting behind commit {worst.held_by[0][:12]}, which is held"
    if result is FollowResult.NOT_WRITTEN:
        return (
            DeliveryReason.NOT_WRITTEN,
            cause if worst.stage is CommitStage.NOT_ASSESSED else f"not written to {cause}",
        )
    if any(step.is_device for step in steps):
        return DeliveryReason.DELIVERING, "accepted; waiting for the devices"
    return DeliveryReason.DELIVERING, f"accepted; {cause}"


def _format_comment(commit: str, steps: Sequence[FollowStep], reason: DeliveryReason, offer: ConsentOffer) -> str:
    """Group the devices by result, worst first. Long lists are folded, and cut if the comment would be too long."""
    shown = sorted((step for step in steps if step.is_target or not step.has_commit), key=_get_order)
    groups: dict[str, list[FollowStep]] = {}
    for step in shown:
        groups.setdefault(_format_result(step), []).append(step)

    totals = _format_totals(shown)
    blocks = [
        f"### gitops-ctl: {_TITLES[reason]}",
        f"Commit `{commit[:12]}`: {totals}.",
    ]
    to_sign = format_offer(offer, place="on top of the main branch, as a new pull request", room=_MAX_OFFER)
    listed = 0
    for result, members in list(groups.items())[:_MAX_GROUPS]:
        room = _MAX_COMMENT - sum(map(len, (*blocks, *to_sign)))
        block = "\n".join(_format_group(result, members, room=room * 3 // 4))
        if len(block) > room:
            break
        blocks.append(block)
        listed += len(members)
    if listed < len(shown):
        blocks.append(f"Not listed here: {len(shown) - listed} more.")
    blocks += to_sign
    blocks.append(f"To list every device, run `git fetch` and `gitops-ctl follow {commit[:12]}`.")
    return "\n\n".join(blocks)


def _format_totals(steps: Sequence[FollowStep]) -> str:
    """Count each listed entry. A GitSource or Sync that the commit passes through is counted by its kind."""
    targets = Counter(step.stage.value for step in steps if step.is_target)
    others = Counter(f"{step.kind} {step.stage.value}" for step in steps if not step.is_target)
    totals = [f"{count} {result}" for result, count in (targets + others).items()]
    return ", ".join(totals if targets else ["no device was changed", *totals])


def _format_group(result: str, steps: Sequence[FollowStep], *, room: int) -> Iterator[str]:
    yield f"**{format_code(result)}**: {len(steps)}\n"

    if steps[0].has_commit:
        noted = [step for step in steps if step.message and step.stage is CommitStage.APPLIED]
        yield from _format_notes(noted, room=room // 2)
        plain = [step for step in steps if not step.message or step.stage is not CommitStage.APPLIED]
        yield from _format_names(plain, "more" if noted else "devices", room=room // 2 if noted else room)
        return

    detailed = [] if steps[0].stage is CommitStage.WRITING else steps[:_MAX_DETAILED]
    for step in detailed:
        message = f": {format_code(step.message, limit=_MAX_TEXT)}" if step.message else ""
        yield f"- {format_code(_get_name(step))}{message}"
        yield from _format_next_steps((step.next_step, *step.other_steps))
    yield from _format_names(steps[len(detailed) :], "more" if detailed else "devices", room=room)


def _format_notes(steps: Sequence[FollowStep], *, room: int) -> Iterator[str]:
    """Yield each distinct note of the written devices, such as what the network check left out. The rarest is first."""
    groups: dict[tuple[str, ...], list[str]] = {}
    for step in steps:
        groups.setdefault((step.message, step.next_step, *step.other_steps), []).append(format_code(_get_name(step)))

    left = len(steps)
    for (message, *advice), names in sorted(groups.items(), key=lambda group: len(group[1])):
        lines = [f"- {format_list(names, limit=_MAX_NOTED)}: {format_code(message, limit=_MAX_TEXT)}"]
        lines += _format_next_steps(advice)
        room -= sum(len(line) + 1 for line in lines)
        if room < 0:
            yield f"- Not listed here: the notes of {pluralize(left, 'more device')}."
            return
        yield from lines
        left -= len(names)


def _format_next_steps(advice: Sequence[str]) -> Iterator[str]:
    for number, text in enumerate(filter(None, advice)):
        yield f"  - {'Or' if number else 'Next'}: {_format_advice(text)}"


def _format_names(steps: Sequence[FollowStep], noun: str, *, room: int) -> Iterator[str]:
    names = [format_code(_get_name(step)) for step in steps]
    if len(names) > _MAX_UNFOLDED:
        fitting = room // (max(map(len, names)) + len(", "))
        summary = f"{len(names)} {noun}"
        yield f"\n<details><summary>{summary}</summary>\n\n{format_list(names, limit=fitting)}\n\n</details>"
    elif names:
        yield f"- {', '.join(names)}"


def _format_advice(advice: str) -> str:
    """Set only the command as code, if the words before it can be no markup, mention or link."""
    if plain := _PLAIN_ADVICE.fullmatch(advice):
        return f"{plain[1]} {format_code(plain[2], limit=_MAX_TEXT)}"
    return format_code(advice, limit=_MAX_TEXT)


def _format_result(step: FollowStep) -> str:
    # A write passes through many reasons in a few seconds.
    has_reason = step.reason and step.stage is not CommitStage.WRITING
    return f"{step.stage.value} ({step.reason})" if has_reason else step.stage.value


def _get_name(step: FollowStep) -> str:
    if step.kind == ROLLOUT_KIND:
        return f"upgrade {step.name}"
    return step.name if step.is_device else f"{step.kind} {step.name}"


def _get_order(step: FollowStep) -> tuple[object, ...]:
    return _WORST_FIRST.index(step.stage), step.kind != ROLLOUT_KIND, step.namespace, split_numbers(step.name)
