"""Takes devices into a repository, and edits their entries when one is replaced, renamed, regrouped or retired.

`lists` reads the lists of devices, and `identity` matches them with the repository. `host_keys` fetches their keys,
`reading` reads each device, and `cluster_objects` builds its CiscoDevice and Secrets. `raw_import` serves `nac import`.
`data_edit` changes the Network as Code data, and `replacement` compares it with a new chassis.
"""
