"""Split the GitSources among the replicas of the manager, with Leases as the only coordination (ADR 41)."""
