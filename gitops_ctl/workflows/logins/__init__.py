"""The parts of `gitops-ctl device login` that neither print nor ask. Its steps are in `cli/device/rotation.py`.

`stored` reads and changes the logins that the controller has, and `probe` tries one on a device. `planner` decides how
each device gets the new password, with `users` and `data_edit`. `progress` says how far a device is.
"""
