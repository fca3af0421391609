"""Split the GitSources and the devices among the replicas of the manager, with Leases as the only coordination (ADR 41).

Start at `coordinator`. `plan` assigns the shards, and `gate` keeps a controller to those that its replica holds.
"""
