"""Turn a Proposal, a change that a controller wants in Git, into a branch and a pull request.

Start at `executor`: it observes the forge and Git, asks `plan` for one action and takes it. `reconciler` connects that
to the Kubernetes object, and `branch` does the Git work.
"""
