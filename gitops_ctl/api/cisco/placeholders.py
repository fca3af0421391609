"""Placeholder values with a special meaning in a rollout plan.

They are kept apart from the models, so that the loader need not import the models.
"""

from typing import Final

UNSPECIFIED: Final = "unspecified"
"""The image family and the cohort of a plan for one device, which takes both from the device's labels."""
