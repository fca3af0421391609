"""Pure planning for one device: what to send, what is owned, and what to restore.

Start with `diff.compute_plan`. `ownership` has the stored record, and `review` judges what a device made of a write.
"""
