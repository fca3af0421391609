"""The web UI: live, read-only pages with the viewer's own permissions, and the templates of `report`.

Start at `server`. It serves the `pages`, which are built from one `snapshot` of the cluster.
"""
