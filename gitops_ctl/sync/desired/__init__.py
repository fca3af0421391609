"""Build the desired state of a Sync from an accepted revision.

Start at `index`, which caches it for all Syncs. `loader` validates the documents, `build` turns them into objects or
holds them, and `order` sorts them into batches. `rendered` has the holds that depend on who changed a render's inputs.
"""
