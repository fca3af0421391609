"""Operations on a Talos cluster: the migration in `kube_proxy`, and the patches and upgrades in `maintenance`.

Both are TalosOperations, so they share one lock, one controller and one worker. Start at `plan.operation`, which decides
the next write, and `plan.sequence`, which lists the steps. The `reconciler` runs in the manager and only records
requests. The `worker` holds the credentials and executes each request once.
"""
