"""The demos. Each sub-package has a scenario and an environment; shared code is in this package."""
