"""The steps of `gitops-ctl onboard` that concern the repository and the cluster. `devices.onboarding` reads the devices.

`repository` opens a draft of the next commit, `layout` decides where the files go, and `device_files` writes them.
`policy_rules` finds what the trust policy lacks. After the commit, `installation` makes the cluster follow the
repository, and `comparison` waits for the first result of each device. The modules `controller_*` do the same for a
network controller. `storage` turns packed storage on for a new installation.
"""
