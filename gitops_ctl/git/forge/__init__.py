"""Clients for forges, the Git hosting services such as GitHub: pull requests, reviews and commit statuses.

Start at `adapter`, the protocol, and `model`, its values. `registry` chooses one of the `providers`, which send their
requests through `rest` and `http`. `file_edits`, `messages` and `marker` build the content of a proposal.
"""
