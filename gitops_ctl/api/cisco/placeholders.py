"""Values with a special meaning in a plan. They are apart from the models, so that the loader need not import those."""

from typing import Final

UNSPECIFIED: Final = "unspecified"
"""The image family and the cohort of a plan for one device, which takes both from the device's labels."""
