"""The record of the objects that a Sync may have created, and so may prune.

Start at `store`; `rebuild` restores a lost one.
"""
