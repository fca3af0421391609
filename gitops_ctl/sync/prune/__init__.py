"""Decide which objects to prune, and delete them.

The decision is made in `plan.py`, which is pure. A prune runs these steps, starting at `step.prune`:

1. `plan.find_candidates` selects the inventory entries that Git does not declare, and `plan.explain_stop` stops the
   prune if a document has an error.
2. `plan.classify_candidates` decides for each candidate whether it is deleted, kept or only released.
3. `blockers` and `successors` defer the objects that are still in use or whose replacement is not ready.
4. `plan.check_size_guard` and `run.find_data_loss` require a consent for a large prune or one that destroys data.
5. `run.remove_unlisted` waits for `spec.prune.delay` and deletes in batches, using `delete.Remover`.

`run.plan_removal` combines steps 2 to 4 without writing anything, so `gitops-ctl diff` shows the same result.
"""
