"""Follow a commit through its GitSource and Syncs to each device, for `gitops-ctl follow`. Start at `follower`."""
