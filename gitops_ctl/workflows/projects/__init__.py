"""The Network as Code projects of a repository, for all devices and controllers.

`trees` reads the files of a commit or a working tree, and `resolve` turns their data into resolved files, as
`controllers` does for network controllers. `stale` finds resolved files that no longer match their data, and `check`
reports all problems of the projects. For the `nac` commands, `on_disk` writes resolved files, `revisions` loads the
devices to compare, and `secret_sources` finds the values that must not be shown.
"""
