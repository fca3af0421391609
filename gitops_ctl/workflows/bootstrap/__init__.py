"""Install the manager, and create a GitSource with a pinned trust root and its Sync, for `gitops-ctl bootstrap`."""
