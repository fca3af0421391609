"""The ways in which a team commits a change, and answers a hold."""

import enum


class Manner(enum.StrEnum):
    """How the team commits. The last two give a consent if one is needed."""

    COMMIT = "commit --yes"
    PLAIN_GIT = "git commit"
    ALLOW_OUTAGE = "commit --allow-outage"
    AT_THE_PROMPT = "commit, with yes to each question"


class Answer(enum.StrEnum):
    """What the team does about a held commit."""

    CONSENT = "consent"
    REVERT = "revert"
    COMMIT_ON_TOP = "commit on top"
