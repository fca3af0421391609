"""The child process in which the manager checks the resolved files of a commit. Start at `child`.

It runs for each commit, and imports are half of its time. So it is apart from `checks`, and loads nothing of the manager.
"""
