"""Network controllers such as Catalyst Center: compare their configuration with Git, and apply it.

The manager never holds a controller's credentials. For each NetworkController it runs a worker with only that Secret
(`reconciler`, `plan`), and grants the configs whose spec is the one in Git (`authorization`). The `worker` does all that
is common to the products, and an adapter in `adapters` translates for one of them. `validation` checks the documents.

Start with `worker/reconciler.py`, or with `adapters/base.py` to add a product.
"""
