"""Evaluate the health of applied objects.

Start at `wait`; `kstatus` has the built-in rules, and `cel` those of the user.
"""
