"""Compare a checkout with the cluster for `diff`.

Start at `dry_run`, which runs the manager's own steps without writing. `cluster_uid` finds the cluster's ID for a user
who may not read it directly.
"""
