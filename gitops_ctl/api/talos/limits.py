"""Limits and defaults of Talos rollouts, apart from the models, so that `check` need not import pydantic."""

MAX_PATCHES = 256
MAX_PATCH_MACHINES = 500
DEFAULT_MIN_READY_SECONDS = 30
