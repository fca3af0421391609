"""The embedded server: etcd, Kubernetes, the manager and its workers as ordinary processes on one machine.

`gitops-ctl up` runs it for one user, and `server install` as a systemd service (`service/`). Start at `system.py`,
which finds the programs (`programs/`) and starts the supervisor. `process_system.py` is what that keeps running: the
control plane (`cluster/`), the manager, a process for each worker Pod (`workers/`) and an optional Gitea (`forge/`).
`state.py` lists the files of a system.
"""
