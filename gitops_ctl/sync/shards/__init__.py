"""What a Sync needs to know about the Syncs that other replicas reconcile.

`view` is the interface; start at `neighbours`.
"""
