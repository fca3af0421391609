"""The manager's local clones, shared by the GitSources of one tenant and URL.

Start at `cache`. `layout` has the directories and locks, and `gc` repacks a clone into a new directory.
"""
