"""Fixtures of the walks."""

from tests.support.cli.installed import wheel_programs

__all__ = ["wheel_programs"]
