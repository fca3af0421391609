"""A client for forges: pull requests, reviews and commit statuses behind one protocol.

Start at `adapter`, the protocol, and `model`, its values. `registry` chooses one of the `providers`, which send their
requests through `rest` and `http`. `file_edits`, `messages` and `marker` build the content of a proposal.
"""
