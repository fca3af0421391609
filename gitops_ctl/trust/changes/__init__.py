"""Classify the changes of a commit into policy verbs.

Start at `classify`. The verbs of each kind are in `kind_verbs`.
"""
