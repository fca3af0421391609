"""Prepare a user's change of a repository, from the edit to the commit. Nothing here prints or prompts.

`draft` builds the unsigned commit, and `shared_data` checks who changed its data. `forecast` says what it will do to
the devices, from what `cluster_view` has read.

For the `device` commands, `device_files` edits the documents of a device, and `live_devices` reads its objects.
`secret_values` stores the values that the data refers to.
"""
