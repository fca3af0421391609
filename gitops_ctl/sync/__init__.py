"""The Sync controller, which applies an accepted revision to a cluster and keeps it there.

`controller` enqueues Syncs, `reconciler` handles one key, and `pipeline` runs the steps of a reconcile in this order:

- `desired` turns the documents of the revision into desired objects.
- `inventory` records which objects the Sync may have created, and `live` observes the cluster.
- `plan` decides which objects to apply, and `apply` sends them with server-side apply.
- `hooks` runs the hooks of Helm and Argo CD before, among and after the applies.
- `prune` deletes the objects that were removed from Git.
- `health` and `drift` evaluate the result, and `status` reports it.

`finalize` handles the deletion of a Sync itself, and `shards` the Syncs of other replicas. Three packages also serve
commands: `render` runs Helm and Kustomize, `explain` previews a reconcile, and `migrate` converts Flux and Argo CD.
"""
