"""Compare a checkout with the cluster for `diff`.

Start at `dry_run`, which runs the manager's own steps without writing.
"""
