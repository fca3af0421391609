"""Fixtures of the walks."""

from tests.support.cli.installed import latest_python_programs, wheel_programs

__all__ = ["latest_python_programs", "wheel_programs"]
