"""The rules by which each outcome on the campus is judged."""

import enum


class Rule(enum.StrEnum):
    GREEN_HAS_GIT = "green means that the switches have what Git says"
    GREEN_LIST_EQUALS_GIT = "green means that each declared list equals Git"
    GREEN_IS_REACHABLE = "green means that each switch that was reachable still is"
    ADMINISTRATOR_LOGS_IN = "without a consent, an administrator at another address can still log in to each switch"
    HOSTS_KEEP_GATEWAY = "each host still reaches its gateway, unless a consent named it"
    HELD_IS_NOT_WRITTEN = "nothing of a held commit is written"
    SOUND_IS_NOT_HELD = "a commit that cuts nobody off, and puts nobody in doubt, is never held"
    CONSENT_IS_EXACT = "a consent names exactly the hosts that are cut off"
    PREVIEW_IS_EXACT = "the switches change exactly as the preview said"
    HARMLESS_LANDS = "a harmless commit on a healthy campus lands"
    STEP_WORKS = "each printed next step works"
    CAMPUS_RECOVERS = "once the troubles have ended, every switch gets what Git says"
    HAND_MADE_STAYS = "what Git never had stays on the switch, unless it is in a declared list"
    NO_BUG = "the product reports no bug of its own"


class BrokenRule(AssertionError):
    def __init__(self, rule: Rule, detail: object) -> None:
        super().__init__(f"{rule}: {detail}")
        self.rule = rule


def require(rule: Rule, holds: object, detail: object) -> None:
    if not holds:
        raise BrokenRule(rule, detail)
