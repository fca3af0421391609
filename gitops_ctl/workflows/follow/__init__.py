"""Follow a commit through its GitSource and Syncs to each device.

Start at `follower` for `gitops-ctl follow`. The manager uses the same judgment in `app.delivery_monitor`.
"""
