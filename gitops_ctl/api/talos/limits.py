"""Limits and defaults of Talos patch rollouts. They are kept out of the models, so that `check` needs no pydantic."""

MAX_PATCHES = 256
MAX_PATCH_MACHINES = 500
DEFAULT_MIN_READY_SECONDS = 30
DEFAULT_DRAIN_TIMEOUT_SECONDS = 300
MAX_ADDED_SETTINGS = 5000
MAX_EARLIER_LENGTH = 1024
