"""The GitSource controller: fetch a ref, verify its history and publish the accepted revision to the Syncs.

Start at `reconciler`. It verifies in `verify`, changes the snapshot of a source with the pure functions of
`acceptance`, and writes `status`, from which `restore` rebuilds the state after a restart. `checks` reports on pull
requests.
"""
