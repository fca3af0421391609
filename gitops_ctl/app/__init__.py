"""The long-running processes: the manager and the workers.

Start at `manager`, or at `device_worker` and `controller_worker`. `domains` registers the rules for each domain's
documents, and `wiring` builds its controllers when its kinds are first used. `sharding` divides the work among several
managers. `checks` and `stale_files` have the child processes of the manager.
"""
