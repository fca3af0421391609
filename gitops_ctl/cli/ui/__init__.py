"""`gitops-ctl ui`: a live, read-only web view on loopback, with the user's own permissions (ADR 0039).

`server` serves the `pages`, which are built from one `snapshot` of the cluster.
"""
