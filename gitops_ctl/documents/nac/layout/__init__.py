"""Lays imported configurations out as data files: global, groups and devices."""
