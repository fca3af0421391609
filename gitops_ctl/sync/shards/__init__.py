"""What a Sync needs to know about the Syncs that other replicas of the manager reconcile."""
