"""Reads the IOS-XE YANG modules, which are not part of this repository."""
