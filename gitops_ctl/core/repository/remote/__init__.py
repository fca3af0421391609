"""Fetch and push, each in a short-lived child process with limits (ADR 0003).

Start at `transport`, which the manager calls. `fetch` and `push` are the messages between parent and child, and
`fetch_child` and `push_child` run libgit2.
"""
