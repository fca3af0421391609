"""Choose the test files of each level, and run those of the areas that a change touched.

`tests/levels.toml` defines the levels and areas, and CONTRIBUTING.md explains them. Start at `selection`.
"""
